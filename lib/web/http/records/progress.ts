/** Reports the progress of a record stream. Only server-sent event streams have progress events. */
import type { Range } from '../../../client/consumer/ranges.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { Clock } from '../../../common/deps.ts'
import { eventText, type Write } from '../stream.ts'

/** The interval between progress events. */
const progressMs: Millis = 500

/** Counts the records read and matched, and writes `progress` and `end` events. */
export class Progress {
  readonly #clock: Clock
  readonly #write: Write | undefined
  /** Returns a likely reason why no record matches. */
  readonly #hint: (matchCount: number) => string | undefined
  readonly #total: number
  /** The partitions that have not yet been read up to their end offset as of the start of the stream. */
  readonly #open: Map<number, Offset>
  #read = 0
  #found = 0
  #reportedAt: Millis

  constructor(
    clock: Clock,
    write: Write | undefined,
    ranges: readonly Range[],
    hint: (matchCount: number) => string | undefined,
  ) {
    this.#clock = clock
    this.#write = write
    this.#hint = hint
    this.#total = ranges.reduce((sum, { from, to }) => sum + to - from, 0)
    this.#open = new Map(ranges.filter(({ from, to }) => from < to).map(({ partition, to }) => [partition, to]))
    this.#reportedAt = clock.monotonic()
  }

  /** Sends the first event. `id` is the cursor from which a client would resume. */
  begin(id: string): Promise<void> {
    return this.#report('progress', id)
  }

  async add(
    chunk: { readonly partition: number; readonly nextOffset: Offset; readonly records: readonly unknown[] },
    found: number,
    id: string,
  ): Promise<void> {
    this.#read += chunk.records.length
    this.#found += found
    const isLast = chunk.nextOffset >= (this.#open.get(chunk.partition) ?? Infinity)
    if (isLast) this.#open.delete(chunk.partition)
    const isDone = isLast && this.#open.size === 0
    if (isDone || this.#clock.monotonic() - this.#reportedAt >= progressMs) await this.#report('progress', id)
  }

  finish(id: string): Promise<void> {
    this.#open.clear()
    return this.#report('end', id)
  }

  async #report(event: 'progress' | 'end', id: string): Promise<void> {
    this.#reportedAt = this.#clock.monotonic()
    const hint = this.#read > 0 ? this.#hint(this.#found) : undefined
    const data = { read: this.#read, found: this.#found, total: this.#total, done: this.#open.size === 0 }
    await this.#write?.(eventText(event, hint === undefined ? data : { ...data, hint }, id))
  }
}
