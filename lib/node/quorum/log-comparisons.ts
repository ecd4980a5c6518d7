/** Collects the logs that brokers report to the active controller, and repeats their comparison while it is pending. */
import type { Millis } from '../../common/ids.ts'
import type { Clock, Timer } from '../../common/deps.ts'
import type { BrokerConfig } from '../../config/resolve.ts'
import { areReportsMissing, isComparisonPending } from '../controller/best-replica.ts'
import { LogReports, type ReportsOf } from '../controller/log-reports.ts'
import type { DecidedRequest } from '../controller/requests.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { delay } from '../../io/delay.ts'

/** Dependencies of `LogComparisons`. */
export interface LogComparisonDeps {
  readonly clock: Clock
  readonly config: BrokerConfig
  /** The image with all decisions applied; undefined while the controller is not active. */
  readonly image: () => MetadataImage | undefined
  /** Asks the controller to decide `compareLogs`. */
  readonly compare: () => void
}

const intervalMs: Millis = 250
/** Brokers repeat their reports every second, so a new controller has them within this time. */
const maxElectionWaitMs: Millis = 3000

/** Schedules the log comparisons on one node. */
export class LogComparisons {
  readonly #deps: LogComparisonDeps
  #reports = new LogReports()
  #timer: Timer | undefined

  constructor(deps: LogComparisonDeps) {
    this.#deps = deps
  }

  readonly reportsOf: ReportsOf = (image, topicPartition) =>
    this.#reports.of(image, topicPartition, this.#deps.clock.monotonic())

  /** Stores the reports of a request, before the request is decided. */
  receive(image: MetadataImage, request: DecidedRequest): void {
    if (request.kind === 'reportLogs') this.#reports.add(image, request.brokerId, request.brokerEpoch, request.logs)
  }

  /** Resolves when an unclean election has the logs that it needs, or has waited long enough for them. */
  async awaitReports(): Promise<void> {
    const { clock, config, image } = this.#deps
    const deadline = clock.monotonic() + maxElectionWaitMs
    for (let current = image(); current !== undefined && clock.monotonic() < deadline; current = image()) {
      if (!areReportsMissing(current, { config, reportsOf: this.reportsOf })) return
      await delay(clock, intervalMs)
    }
  }

  /** Schedules a check for pending comparisons. Call this after every metadata change. */
  schedule(): void {
    this.#timer ??= this.#deps.clock.after(intervalMs, () => {
      this.#timer = undefined
      const image = this.#deps.image()
      if (image === undefined) return
      this.#reports.prune(image)
      if (!isComparisonPending(image, this.#deps.config)) return
      this.#deps.compare()
      this.schedule()
    })
  }

  /** Discards all reports when the controller becomes inactive. */
  end(): void {
    this.#timer?.cancel()
    this.#timer = undefined
    this.#reports = new LogReports()
  }
}
