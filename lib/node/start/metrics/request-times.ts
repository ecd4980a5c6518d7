/** How long requests take, by API: from the decoded request to its response, with long polls. */
import type { Clock, Logger } from '../../../common/ports.ts'
import type { Sample } from '../../http/metrics/families.ts'
import type { ApiHandler } from '../../server/handler.ts'
import { observe } from '../../server/monitoring/observe.ts'

/** Upper bounds in milliseconds, inclusive. */
const boundsMs = [1, 2, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10_000] as const

/** The times of one API. */
class Histogram {
  readonly counts = new Array<number>(boundsMs.length + 1).fill(0)
  sumMs = 0

  add(ms: number): void {
    let at = 0
    while (at < boundsMs.length && ms > (boundsMs[at] as number)) at++
    this.counts[at] = (this.counts[at] as number) + 1
    this.sumMs += ms
  }
}

/** The times of all APIs. */
export class RequestTimes {
  readonly #clock: Clock
  readonly #byApi = new Map<string, Histogram>()

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The same handler, timed. */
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

  /** In seconds; without APIs that nobody has used. */
  *samples(): Generator<Sample> {
    for (const [request, { counts, sumMs }] of this.#byApi) {
      const total = counts.reduce((sum, count) => sum + count, 0)
      if (total === 0) continue
      let count = 0
      for (const [at, le] of [...boundsMs, Infinity].entries()) {
        count += counts[at] as number
        yield { suffix: '_bucket', labels: { request, le: le === Infinity ? '+Inf' : le / 1000 }, value: count }
      }
      yield { suffix: '_sum', labels: { request }, value: sumMs / 1000 }
      yield { suffix: '_count', labels: { request }, value: total }
    }
  }
}
