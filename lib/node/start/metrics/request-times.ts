/** Measures request latency per API, from the decoded request to its response, including long-poll waits. */
import type { Millis } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Sample } from '../../../common/metric-families.ts'
import type { ApiHandler, RequestTiming } from '../../server/handler.ts'

/** The inclusive upper bounds of the histogram buckets, in milliseconds. */
const boundsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000] as const

/** The latency histogram of one API. */
class Histogram implements RequestTiming {
  readonly now: () => Millis
  readonly counts = new Array<number>(boundsMs.length + 1).fill(0)
  sumMs = 0

  constructor(clock: Clock) {
    this.now = clock.monotonic.bind(clock)
  }

  finished(startedAt: Millis): void {
    const ms = this.now() - startedAt
    let bucket = 0
    while (bucket < boundsMs.length && ms > (boundsMs[bucket] as number)) bucket++
    this.counts[bucket] = (this.counts[bucket] as number) + 1
    this.sumMs += ms
  }
}

/** The latency histograms of all APIs. */
export class RequestTimes {
  readonly #clock: Clock
  readonly #byApi = new Map<string, Histogram>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns a handler whose requests are timed. */
  measure(api: ApiHandler): ApiHandler {
    const timing = new Histogram(this.#clock)
    this.#byApi.set(api.schema.name, timing)
    return { ...api, timing }
  }

  /** Yields the histogram samples in seconds, omitting APIs that have had no requests. */
  *samples(): Generator<Sample> {
    for (const [request, { counts, sumMs }] of this.#byApi) {
      const total = counts.reduce((sum, count) => sum + count, 0)
      if (total === 0) continue
      let count = 0
      for (const [bucket, le] of [...boundsMs, Infinity].entries()) {
        count += counts[bucket] as number
        yield { suffix: '_bucket', labels: { request, le: le === Infinity ? '+Inf' : le / 1000 }, value: count }
      }
      yield { suffix: '_sum', labels: { request }, value: sumMs / 1000 }
      yield { suffix: '_count', labels: { request }, value: total }
    }
  }
}
