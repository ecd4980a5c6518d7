/**
 * Reports the CPU time of the turns of a node that loads this file with --import, apart from garbage collection; see
 * turn-meter.ts. Only Linux reports the CPU time of a thread.
 */
import { appendFileSync, readFileSync } from 'node:fs'
import { PerformanceObserver } from 'node:perf_hooks'
import { isMainThread } from 'node:worker_threads'

const minReportedMs = 10

function sample() {
  const [ranNs] = readFileSync(`/proc/self/task/${process.pid}/schedstat`, 'utf8').split(' ')
  return { at: performance.now(), ranMs: Number(ranNs) / 1e6 }
}

let collections: readonly PerformanceEntry[] = []
let [from, to] = [sample(), sample()]

/** Reports the interval before the last one, because Node.js announces a collection only in the turn after it. */
function report(): void {
  const within = collections.filter(({ startTime }) => startTime >= from.at && startTime < to.at)
  const collectingShare = within.reduce((sum, { duration }) => sum + duration, 0) / (to.at - from.at)
  const ms = Math.round((to.ranMs - from.ranMs) * (1 - collectingShare))
  if (ms >= minReportedMs) appendFileSync(process.env['TURNS_FILE'], `${process.pid} ${ms}\n`)
  ;[from, to] = [to, sample()]
}

if (isMainThread) {
  new PerformanceObserver((list) => {
    collections = [...collections.slice(-200), ...list.getEntries()]
  }).observe({ type: 'gc' })
  setInterval(report, 5).unref()
}
