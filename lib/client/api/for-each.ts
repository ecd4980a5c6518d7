/** Processes several partitions concurrently, and the records of each partition in order. */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { InFlightChunk } from '../consumer/in-flight-chunks.ts'
import type { ConsumedRecord, RecordChunk } from '../consumer/fetched-batches.ts'
import type { GroupConsumer } from '../consumer/group-consumer.ts'
import { withTimeLimit } from '../time-limit.ts'

/** How long `close` waits for in-flight handlers. The wait is bounded because a handler may itself await `close`. */
export const closeWaitMs: Millis = 1000

/** Processes one record. If it throws, no further records are started. */
export type RecordWork = (chunk: RecordChunk, record: ConsumedRecord) => Promise<void>

/** The state of one `Consumer.forEach` call. */
export class ForEach {
  readonly #consumer: GroupConsumer
  readonly #work: RecordWork
  readonly #signal: AbortSignal | undefined
  /** One pending promise for each chunk that is being processed. */
  readonly #lanes = new Set<Promise<void>>()
  #failure: { readonly error: unknown } | undefined
  #isStopped = false

  constructor(consumer: GroupConsumer, work: RecordWork, signal: AbortSignal | undefined) {
    this.#consumer = consumer
    this.#work = work
    this.#signal = signal
  }

  /** Runs until the consumer is closed. Rethrows the first handler error after the other handlers have finished. */
  async run(concurrency: number): Promise<void> {
    const isOver = (): boolean => this.#isOver
    try {
      while (!isOver()) {
        const next = await this.#consumer.nextConcurrent(isOver)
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

  /** Resolves when no handler is in flight. */
  async idle(): Promise<void> {
    await Promise.all(this.#lanes)
  }

  /** Stops starting records, and briefly waits for in-flight handlers before their partitions are released. */
  async stop(clock: Clock): Promise<void> {
    this.#isStopped = true
    await withTimeLimit(clock, closeWaitMs, '', this.idle()).catch(() => undefined)
  }

  get #isOver(): boolean {
    return this.#isStopped || this.#failure !== undefined || this.#signal?.aborted === true
  }

  async #workOn(next: InFlightChunk): Promise<void> {
    try {
      for (const record of next.records()) {
        if (this.#isOver) break
        this.#consumer.progress(next)
        await this.#work(next.chunk, record)
      }
    } catch (error) {
      this.#failure ??= { error }
    } finally {
      this.#consumer.releaseConcurrent(next)
    }
  }
}
