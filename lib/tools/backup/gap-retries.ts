/** Decides when a backup reads its unreadable ranges again, because a repair or a new leader may bring them back. */
import type { Millis } from '../../common/ids.ts'
import { duration } from '../../common/quantities.ts'
import { type Checkpoint, gapsOf } from './manifest.ts'
import type { Reporter } from './reporter.ts'

const firstDelayMs: Millis = 250
/** Ends the retries on a disk that fails in new places all the time. */
const maxRetries = 30

/** The retries of one backup. */
export class GapRetries {
  readonly #maxOutageMs: Millis
  readonly #reporter: Pick<Reporter, 'warn'>
  /** The time at which each range was first found to be unreadable. */
  readonly #since = new Map<string, Millis>()
  #retries = 0

  constructor(maxOutageMs: Millis, reporter: Pick<Reporter, 'warn'>) {
    this.#maxOutageMs = maxOutageMs
    this.#reporter = reporter
  }

  /** Returns the delay before the next round, or undefined if the gaps of this round are final. */
  delayAfter(copied: Checkpoint): Millis | undefined {
    const now = performance.now()
    let remainingMs = 0
    for (const { topic, partition, from, reason } of gapsOf(copied)) {
      if (reason !== 'unreadable') continue
      const place = `${topic}/${partition} at offset ${from}`
      if (this.#since.size === 0)
        this.#reporter.warn(`cannot read ${place}. The backup retries for ${duration(this.#maxOutageMs)}.`)
      const since = this.#since.get(place) ?? now
      this.#since.set(place, since)
      remainingMs = Math.max(remainingMs, since + this.#maxOutageMs - now)
    }
    if (remainingMs <= 0 || this.#retries === maxRetries) return undefined
    // Every round pauses commits, so the delay grows.
    return Math.ceil(Math.min(firstDelayMs * 2 ** this.#retries++, this.#maxOutageMs / 4, remainingMs))
  }
}
