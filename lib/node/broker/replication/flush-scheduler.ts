/**
 * Schedules the flushes that configs require, either before an acknowledgement (`flush.messages`,
 * `log.flush.before.ack`) or after a delay (`flush.ms`). The replicas of a node share flushes: one runs at a time, and
 * it serves all replicas that requested a flush before it started.
 */
import type { Millis } from '../../../common/ids.ts'
import type { Clock, Timer } from '../../../common/deps.ts'
import type { FlushMark } from '../../replication/flushed-end.ts'
import { type Deferred, deferred } from '../../../../storage/deferred.ts'
import { type LogStore, StorageError } from '../../../../storage/types.ts'

/** A replica that has unflushed records. */
export interface Flushable {
  /** Called before a flush begins. */
  flushMark(): FlushMark
  /** Called when the flush that started at `mark` has finished. */
  flushed(mark: FlushMark): void
}

/** The flush scheduler of a node. */
export class FlushScheduler {
  readonly #logs: LogStore
  readonly #clock: Clock
  #waiting = new Set<Flushable>()
  /** The promise that the next flush settles. */
  #next: Deferred | undefined
  #running = false
  /** The timer that starts a flush at `#flushAt`, which is the earliest deadline of any waiting replica. */
  #timer: Timer | undefined
  #flushAt: Millis = Infinity

  constructor(logs: LogStore, clock: Clock) {
    this.#logs = logs
    this.#clock = clock
  }

  /**
   * Resolves when everything that `replica` has stored so far would survive a power loss. Rejects with StorageError;
   * callers may ignore the promise.
   */
  flush(replica: Flushable): Promise<void> {
    this.#waiting.add(replica)
    return this.#begin()
  }

  /** Schedules a flush within `delayMs` for everything that `replica` has stored so far. */
  flushWithin(replica: Flushable, delayMs: Millis): void {
    this.#waiting.add(replica)
    const flushAt = this.#clock.monotonic() + delayMs
    if (flushAt >= this.#flushAt) return
    this.#timer?.cancel()
    this.#flushAt = flushAt
    this.#timer = this.#clock.after(delayMs, () => void this.#begin())
  }

  /** Retries the flushes that failed while the disk was full. */
  resume(): void {
    for (const replica of this.#waiting) void this.flush(replica)
  }

  close(): void {
    this.#timer?.cancel()
  }

  #begin(): Promise<void> {
    this.#next ??= deferred()
    if (!this.#running) {
      this.#running = true
      // Defer the flush, because one write may store records of many replicas, which then request a flush one by one.
      void Promise.resolve().then(() => this.#run())
    }
    return this.#next.promise
  }

  async #run(): Promise<void> {
    while (this.#next !== undefined) {
      const current = this.#next
      this.#next = undefined
      this.#timer?.cancel()
      this.#flushAt = Infinity
      const marks = new Map<Flushable, FlushMark>()
      for (const replica of this.#waiting) marks.set(replica, replica.flushMark())
      this.#waiting = new Set()
      try {
        await this.#logs.flush()
        for (const [replica, mark] of marks) replica.flushed(mark)
        current.resolve()
      } catch (error) {
        for (const replica of marks.keys()) this.#waiting.add(replica)
        current.reject(error)
        if (!(error instanceof StorageError)) throw error
      }
    }
    this.#running = false
  }
}
