/** Applies backpressure to `samsa produce`, and reports why producing is slow. */
import type { Millis } from '../../../common/ids.ts'
import { bytes } from '../../../common/quantities.ts'
import { SendWindow } from './send-window.ts'

/** The total delay after which the reason is reported to the user. */
const noticeableMs = 3000
/** Without a quota, a rate below this (in bytes per second) indicates a slow network or disk. */
const slowRate = 1e6

/** Paces one run of `samsa produce`. */
export class ProducePace {
  readonly #now: () => Millis
  readonly #say: (text: string) => void
  readonly #window: SendWindow
  #pausedMs = 0
  #waitedMs = 0
  #hasWarned = false

  /** `now` is a monotonic clock, and `say` prints a message. */
  constructor(now: () => Millis, say: (text: string) => void) {
    this.#now = now
    this.#say = say
    this.#window = new SendWindow(now)
  }

  /** Registers a sent record of about this size. If it returns a promise, await it before sending the next record. */
  sent(size: number): Promise<void> | undefined {
    const room = this.#window.sent(size)
    return room === undefined ? undefined : this.#waitFor(room)
  }

  /** Registers records that were acknowledged or have failed. */
  finished(records: number): void {
    this.#window.finished(records)
  }

  /** Registers time for which a broker throttled this client. */
  paused(ms: Millis): void {
    this.#pausedMs += ms
    if (this.#pausedMs >= noticeableMs)
      this.#warnOnce('this producer is being throttled by a quota; "samsa quota list" shows it.')
  }

  async #waitFor(room: Promise<void>): Promise<void> {
    const since = this.#now()
    await room
    this.#waitedMs += this.#now() - since
    const rate = this.#window.bytesPerSecond
    if (this.#waitedMs >= noticeableMs && this.#pausedMs === 0 && rate < slowRate)
      this.#warnOnce(`the cluster stores only ${bytes(rate)}/s: the network or a disk is slow.`)
  }

  #warnOnce(text: string): void {
    if (!this.#hasWarned) this.#say(`samsa: ${text}`)
    this.#hasWarned = true
  }
}
