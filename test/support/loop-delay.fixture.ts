/**
 * Reports event loop delays of a node that loads this file with --import. Whenever the loop is blocked for more than 10
 * ms, it appends a line to LOOP_DELAY_FILE with the delay and the part of it that the thread spent computing, without
 * garbage collection. For the rest of the delay, the thread was blocked. Time spent waiting for a CPU is subtracted, so
 * that a busy machine does not fail a test. Only Linux reports that time. On other systems, nothing is subtracted and
 * the whole delay counts as computing.
 */
import { appendFileSync, existsSync, readFileSync } from 'node:fs'
import { PerformanceObserver } from 'node:perf_hooks'

const file = process.env['LOOP_DELAY_FILE']
const schedule = `/proc/self/task/${process.pid}/schedstat`
const toldByLinux = existsSync(schedule)
const everyMs = 5

/** Cumulative times, in milliseconds. */
interface Sample {
  readonly wall: number
  /** Time that the thread spent running. `waited` is the time that it was runnable but had no CPU. */
  readonly ran: number
  readonly waited: number
  /** Steal time of each CPU, during which the hypervisor did not run it. Linux charges most of it to the thread. */
  readonly stolen: readonly number[]
  /** The time for which Linux has seen each CPU work or idle. */
  readonly observed: readonly number[]
}

function sample(): Sample {
  const wall = performance.now()
  if (!toldByLinux) return { wall, ran: wall, waited: 0, stolen: [], observed: [] }
  const [ran, waited] = readFileSync(schedule, 'utf8').split(' ')
  const processors = readFileSync('/proc/stat', 'utf8').match(/^cpu\d.*/gm) ?? []
  const times = processors.map((line) => line.match(/ \d+/g).map((ticks) => 10 * Number(ticks)))
  const observed = times.map((columns) => columns.slice(0, 7).reduce((sum, ms) => sum + ms))
  return { wall, ran: Number(ran) / 1e6, waited: Number(waited) / 1e6, stolen: times.map((all) => all[7]), observed }
}

/**
 * Returns for how long a CPU was stopped between two samples. Steal time omits the time in which the host blocks a CPU,
 * for example on a page fault, but that CPU misses its timer ticks. Ticks are coarse, so only a clear stop counts.
 */
function stoppedMs(from: Sample, to: Sample): number {
  const elapsed = to.wall - from.wall
  const missed = Math.max(0, ...to.observed.map((ms, at) => elapsed - (ms - from.observed[at])))
  return missed > Math.max(100, elapsed / 2) ? missed : 0
}

/** The latest garbage collections. Node.js reports each one in the turn after it. */
let collections: readonly PerformanceEntry[] = []

/** Returns the share of the time between two samples that garbage collection took. */
function collectingShare(from: Sample, to: Sample): number {
  const within = collections.filter(({ startTime }) => startTime >= from.wall && startTime < to.wall)
  return within.reduce((sum, { duration }) => sum + duration, 0) / (to.wall - from.wall)
}

if (file !== undefined) {
  new PerformanceObserver((list) => {
    collections = [...collections.slice(-200), ...list.getEntries()]
  }).observe({ type: 'gc' })
  let before = sample()
  let [from, to] = [before, before]
  const timer = setInterval(() => {
    // The hypervisor may pause the machine in the middle of a sample, so take steal time from the adjacent samples.
    const after = sample()
    const stolen = Math.max(stoppedMs(from, to), ...after.stolen.map((ms, at) => ms - (before.stolen[at] ?? ms)))
    const held = to.wall - from.wall - (to.waited - from.waited) - stolen - everyMs
    if (held > 10) {
      const computing = Math.min(held + everyMs, to.ran - from.ran) * (1 - collectingShare(from, to))
      appendFileSync(
        file,
        `${held.toFixed(1)} computing ${computing.toFixed(1)} after ${process.uptime().toFixed(2)} s in ${process.pid}\n`,
      )
    }
    ;[before, from, to] = [from, to, after]
  }, everyMs)
  timer.unref()
}
