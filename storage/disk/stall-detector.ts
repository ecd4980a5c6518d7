/** Detects a disk that does not complete the reads, writes and flushes for which clients wait. */
import type { Millis } from '../../lib/common/ids.ts'
import type { Clock, Logger, Timer } from '../../lib/common/deps.ts'
import { type Deferred, deferred } from '../deferred.ts'

/**
 * The time after which an operation is considered stalled. The metadata quorum leader resigns after the same timeout.
 */
const stallMs: Millis = 5000
/** The interval at which the write in flight is sampled. A timer for each write would slow down the produce path. */
const sampleMs: Millis = 100

/** Watches the disk operations of one store. With the running clock, a pause of the process is not a stall. */
export class StallDetector {
  /** Called for each write to the journal that a sample finds in flight, with the time that it has taken so far. */
  onPendingWrite: ((write: Promise<void>, ageMs: Millis) => void) | undefined
  readonly #clock: Clock
  readonly #logger: Logger
  #stalledOperations = 0
  /** The start of the journal's write in flight, if there is one. */
  #writeBeganAt: Millis | undefined
  #sampledWrite: Deferred | undefined
  #sampling: Timer | undefined

  constructor(clock: Clock, logger: Logger) {
    this.#clock = clock
    this.#logger = logger
  }

  get isStalled(): boolean {
    return this.#stalledOperations > 0
  }

  /** Records the start of a write to the journal, which has at most one write in flight. */
  writeBegan(): void {
    this.#writeBeganAt = this.#clock.monotonic()
    this.#sampling ??= this.#clock.after(sampleMs, () => this.#sample())
  }

  writeEnded(): void {
    this.#sampledWrite?.resolve()
    this.#sampledWrite = this.#writeBeganAt = undefined
  }

  close(): void {
    this.#sampling?.cancel()
  }

  #sample(): void {
    this.#sampling = undefined
    if (this.#writeBeganAt === undefined) return
    const ageMs = this.#clock.monotonic() - this.#writeBeganAt
    const write = this.watch((this.#sampledWrite = deferred()).promise, ageMs)
    this.onPendingWrite?.(write, ageMs)
  }

  /** Returns `operation`, and reports a stall for as long as it is overdue. */
  watch<T>(operation: Promise<T>, ageMs: Millis = 0): Promise<T> {
    let isOverdue = false
    const timer = this.#clock.after(Math.max(0, stallMs - ageMs), () => {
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
