/** Works on the records of several partitions at once, and on those of each partition in order. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/ports.ts'
import type { ChunkInWork } from '../consumer/chunk-in-work.ts'
import type { ConsumedRecord, RecordChunk } from '../consumer/fetched-batches.ts'
import type { GroupConsumer } from '../consumer/group-consumer.ts'
import { withTimeLimit } from '../time-limit.ts'

/** How long closing waits for records in work. Not without end, since their work may itself wait for the closing. */
const closeWaitMs: Millis = 1000

/** Works on a record; after an error no further ones are begun. */
export type RecordWork = (chunk: RecordChunk, record: ConsumedRecord) => Promise<void>

/** One call of `Consumer.forEach`. */
export class ForEach {
  readonly #consumer: GroupConsumer
  readonly #work: RecordWork
  readonly #signal: AbortSignal | undefined
  /** What is done for a chunk each. */
  readonly #lanes = new Set<Promise<void>>()
  #failure: { readonly error: unknown } | undefined
  #isStopped = false

  constructor(consumer: GroupConsumer, work: RecordWork, signal: AbortSignal | undefined) {
    this.#consumer = consumer
    this.#work = work
    this.#signal = signal
  }

  /** Until the consumer is closed. Throws the first error, after the work on other records has ended. */
  async run(concurrency: number): Promise<void> {
    const isOver = (): boolean => this.#isOver
    try {
      while (!isOver()) {
        const next = await this.#consumer.nextBeside(isOver)
        if (next === undefined) break
        const lane: Promise<void> = this.#workOn(next).finally(() => this.#lanes.delete(lane))
        this.#lanes.add(lane)
        if (this.#lanes.size >= concurrency) await Promise.race(this.#lanes)
      }
    } finally {
      await this.idle()
    }
    if (this.#failure !== undefined) throw this.#failure.error
  }

  /** Resolves when no record is in work. */
  async idle(): Promise<void> {
    await Promise.all(this.#lanes)
  }

  /** Begins no more records, and gives those in work a moment to end before others get their partitions. */
  async stop(clock: Clock): Promise<void> {
    this.#isStopped = true
    await withTimeLimit(clock, closeWaitMs, '', this.idle()).catch(() => undefined)
  }

  get #isOver(): boolean {
    return this.#isStopped || this.#failure !== undefined || this.#signal?.aborted === true
  }

  async #workOn(next: ChunkInWork): Promise<void> {
    try {
      for (const record of next.records()) {
        if (this.#isOver) break
        this.#consumer.progress(next)
        await this.#work(next.chunk, record)
      }
    } catch (error) {
      this.#failure ??= { error }
    } finally {
      this.#consumer.releaseBeside(next)
    }
  }
}
