/** Detects a disk that does not complete the reads, writes and flushes for which clients wait. */
import type { Millis } from '../../lib/common/ids.ts'
import type { Clock, Logger } from '../../lib/common/deps.ts'

/**
 * The time after which an operation is considered stalled. The metadata quorum leader resigns after the same timeout.
 */
const stallMs: Millis = 5000

/** Watches the disk operations of one store. With the running clock, a pause of the process is not a stall. */
export class StallDetector {
  /** Called with each write to the journal that does not complete synchronously. */
  onPendingWrite: ((write: Promise<void>) => void) | undefined
  readonly #clock: Clock
  readonly #logger: Logger
  #stalledOperations = 0

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  get isStalled(): boolean {
    return this.#stalledOperations > 0
  }

  /** Returns `operation`, and reports a stall for as long as it is overdue. */
  watch<T>(operation: Promise<T>): Promise<T> {
    let isOverdue = false
    const timer = this.#clock.after(stallMs, () => {
      isOverdue = true
      if (this.#stalledOperations++ === 0)
        this.#logger.error({ stallMs }, 'disk stalled: handing over the partitions that other replicas can lead')
    })
    const ended = (): void => {
      timer.cancel()
      if (isOverdue && --this.#stalledOperations === 0) this.#logger.info({}, 'disk is no longer stalled')
    }
    operation.then(ended, ended)
    return operation
  }
}
