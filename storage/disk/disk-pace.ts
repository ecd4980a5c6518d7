/**
 * Decides which writes may block the event loop, unless `samsa.blocking.writes.enable` is false.
 *
 * A small write to the page cache is faster than a handoff to the thread pool. However, when the disk stalls, as cloud
 * volumes do for seconds, the kernel blocks writers. The event loop should keep running then, because heartbeats,
 * elections and cached reads do not need the disk.
 *
 * Only writes are evidence. A slow fsync does not show that a write would have blocked, and writes use the thread pool
 * during an fsync anyway.
 */
import type { Millis } from '../../lib/common/ids.ts'
import type { Clock } from '../../lib/common/deps.ts'

/**
 * Limits for synchronous writes. The kernel may throttle a write that is large or that is issued while a lot of data is
 * unsynced. The second limit is above the 128 MB of direct writes that start a checkpoint.
 */
const directBytes = 256 << 10
const directUnsyncedBytes = 144 << 20

/**
 * A synchronous write that takes longer than `slowWriteMs` is slow. One such write proves nothing, because the process
 * may have lost its core in the middle, so the disk is slow only after `slowWrites` of them within `slowWindowMs`.
 */
const slowWriteMs: Millis = 25
const slowWrites = 3
const slowWindowMs: Millis = 10_000
const afterSlowWritesMs: Millis = 2000

/**
 * A write that takes longer than `stallMs` is a stall, after which writes avoid the event loop for a short time. That
 * time grows with each stall that follows within `relapseMs`, so that a disk that keeps stalling stops blocking it.
 */
const stallMs: Millis = 500
const firstAfterStallMs: Millis = 5000
const maxAfterStallMs: Millis = 320_000
const relapseFactor = 4
const relapseMs: Millis = 300_000

/** Measures the writes of a journal, and avoids synchronous writes while they are slow. */
export class DiskPace {
  readonly #clock: Clock
  readonly #runningClock: Clock
  /** All writes use the thread pool until this time. */
  #isSlowUntil: Millis = -Infinity
  /** The times of the latest slow writes. */
  #slowAt: readonly Millis[] = []
  #stalledAt: Millis = -Infinity
  #afterStallMs: Millis = 0

  /** `clock` is the real clock, because a blocked event loop does not advance `runningClock`. */
  constructor(clock: Clock, runningClock: Clock) {
    this.#clock = clock
    this.#runningClock = runningClock
  }

  /** Whether a write of `bytes` may block the event loop when `unsynced` bytes are waiting for an fsync. */
  mayBlock(bytes: number, unsynced: number, now: Millis): boolean {
    return bytes <= directBytes && unsynced < directUnsyncedBytes && now >= this.#isSlowUntil
  }

  /** Records the end of a synchronous write. */
  wrote(began: Millis): void {
    const now = this.#clock.monotonic()
    if (now - began <= slowWriteMs) return
    if (now - began > stallMs) this.#stalled(now)
    this.#slowAt = [...this.#slowAt.filter((at) => now - at < slowWindowMs), now].slice(-slowWrites)
    if (this.#slowAt.length === slowWrites) this.#avoidUntil(now + afterSlowWritesMs)
  }

  /** Measures a write of `bytes` in the thread pool. The kernel may throttle a large write on a healthy disk. */
  watch(writing: PromiseLike<void>, bytes: number): void {
    if (bytes > directBytes) return
    const began = this.#runningClock.monotonic()
    const ended = (): void => {
      if (this.#runningClock.monotonic() - began > stallMs) this.#stalled(this.#clock.monotonic())
    }
    writing.then(ended, ended)
  }

  #stalled(now: Millis): void {
    const isRelapse = now - this.#stalledAt < relapseMs
    this.#afterStallMs = isRelapse ? Math.min(maxAfterStallMs, this.#afterStallMs * relapseFactor) : firstAfterStallMs
    this.#stalledAt = now
    this.#avoidUntil(now + this.#afterStallMs)
  }

  #avoidUntil(time: Millis): void {
    this.#isSlowUntil = Math.max(this.#isSlowUntil, time)
  }
}
