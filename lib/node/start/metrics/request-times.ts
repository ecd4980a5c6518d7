/** Measures request latency per API, from the decoded request to its response, including long-poll waits. */
import type { Clock, Logger } from '../../../common/deps.ts'
import type { Sample } from '../../http/metrics/families.ts'
import type { ApiHandler } from '../../server/handler.ts'
import { observe } from '../../server/monitoring/observe.ts'

/** The inclusive upper bounds of the histogram buckets, in milliseconds. */
const boundsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000] as const

/** The latency histogram of one API. */
class Histogram {
  readonly counts = new Array<number>(boundsMs.length + 1).fill(0)
  sumMs = 0

  add(ms: number): void {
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

  /** Wraps a handler so that its requests are timed. */
  measure(api: ApiHandler, logger: Logger): ApiHandler {
    const histogram = new Histogram()
    this.#byApi.set(api.schema.name, histogram)
    return {
      ...api,
      handle: (request, context) => {
        const startedAt = this.#clock.monotonic()
        const end = (): void => histogram.add(this.#clock.monotonic() - startedAt)
        return observe(() => api.handle(request, context), { answered: end, failed: end }, logger)
      },
    }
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
