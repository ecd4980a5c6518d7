/**
 * Decides which writes may block the event loop. A small write to the page cache is faster than a handoff to the thread
 * pool. However, when the disk stalls, as cloud volumes do for seconds, the kernel blocks writers. The event loop must
 * keep running then, because heartbeats, elections and cached reads do not need the disk.
 */
import type { Millis } from '../../lib/common/ids.ts'
import type { Clock } from '../../lib/common/deps.ts'

/**
 * Limits for synchronous writes. The kernel may throttle a write that is large or that is issued while a lot of data is
 * unsynced. The second limit is above the 128 MB of direct writes that start a checkpoint.
 */
const directBytes = 256 << 10
const directUnsyncedBytes = 144 << 20

/** The duration above which a write is considered slow. Even a fast write may take several ms on busy cores. */
const slowWriteMs: Millis = 25
const afterSlowWriteMs: Millis = 2000

/**
 * A write or fsync counts as a disk stall if it takes longer than this. An fsync is also allowed its transfer time. A
 * disk that stalled is likely to stall again, so all writes then use the thread pool for `afterStallMs`.
 */
const stallMs: Millis = 250
const afterStallMs: Millis = 15 * 60_000
const bytesPerMs = 100_000

/** Measures the writes and fsyncs of a journal, and avoids synchronous writes for a while after a slow one. */
export class DiskPace {
  readonly #clock: Clock
  /** All writes use the thread pool until this time. */
  #isSlowUntil: Millis = -Infinity

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Whether a write of `bytes` may block the event loop when `unsynced` bytes are waiting for an fsync. */
  mayBlock(bytes: number, unsynced: number, now: Millis): boolean {
    return bytes <= directBytes && unsynced < directUnsyncedBytes && now >= this.#isSlowUntil
  }

  /** Records the end of a synchronous write. */
  wrote(began: Millis): void {
    const tookMs = this.#clock.monotonic() - began
    if (tookMs > stallMs) this.#avoidFor(afterStallMs)
    else if (tookMs > slowWriteMs) this.#avoidFor(afterSlowWriteMs)
  }

  /** Records the end of an fsync that covered `bytes` of data. */
  synced(began: Millis, bytes: number): void {
    if (this.#clock.monotonic() - began > stallMs + bytes / bytesPerMs) this.#avoidFor(afterStallMs)
  }

  #avoidFor(ms: Millis): void {
    this.#isSlowUntil = Math.max(this.#isSlowUntil, this.#clock.monotonic() + ms)
  }
}
