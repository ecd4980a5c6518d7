/** Kills or stops an application while it works through a batch, wherever its output goes. */
import type { Millis } from '../../../common/ids.ts'
import { type BatchPoint, describePoint } from '../core/application/crash-points.ts'
import { delay } from '../../../io/delay.ts'
import { type Attempt, type CrashPointDeps, HeldRequests } from './attempt.ts'
import type { HeldRequest } from './request-watch.ts'

/** How long fetch responses are collected, so that the records of all brokers arrive together. */
const gatherMs: Millis = 50

/** Creates an attempt that sends its signal `delayMs` after the application has received records. */
export function batchAttempt(point: BatchPoint, delayMs: Millis, deps: CrashPointDeps): Attempt {
  const { requests, processes, injector, clock } = deps
  const held = new HeldRequests<HeldRequest>()
  return {
    arm: () =>
      requests.arm('after-fetch', (request) =>
        request.partitions.some(({ delivered }) => delivered > 0) ? held.add(request) : request.release('continue'),
      ),
    async run(limitMs) {
      await held.first(deps, limitMs)
      await delay(clock, gatherMs)
      await requests.disarm()
      if (held.all.length === 0) return false
      await injector.during(point, describePoint(point), async () => {
        for (const request of held.all) request.release('continue')
        await delay(clock, delayMs)
        await processes.endAll(point === 'mid-batch:kill' ? 'kill' : 'stop')
        await processes.startAll()
      })
      return true
    },
  }
}
