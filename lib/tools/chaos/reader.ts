/**
 * The readers of a run. `follow` reads everything once and then waits for new records; `replay` repeatedly reads from
 * the start; `random` reads from random offsets. Reads are recorded in the history as offset ranges.
 */
import type { Cluster } from '../../client/cluster.ts'
import { Fetcher } from '../../client/consumer/fetcher.ts'
import type { RecordChunk } from '../../client/consumer/fetched-batches.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import type { Clock, Random } from '../../common/deps.ts'
import type { ReadRun } from './core/events.ts'
import { decodeValue } from './core/record-value.ts'
import { delay } from '../../io/delay.ts'
import type { Recorder } from './recorder.ts'
import type { RunPace } from './pace.ts'
import type { ConsumerOptions } from '../../client/consumer/consumer-options.ts'

/** The access pattern of a reader. */
export type ReadingStyle = 'follow' | 'replay' | 'random'

/** The options of one reader. */
export interface ReaderSetting {
  readonly name: string
  readonly style: ReadingStyle
  readonly topic: string
  readonly partitions: number
  readonly pace: RunPace
  /** The rate limit of `replay` and `random`, in records per second. */
  readonly rereadRate: number
  /** Returns the highest end offset that any leader has reported. */
  readonly endOf: (partition: number) => Offset
}

/** Returns the options of a run's consumers. */
export const readingOptions = (pace: Pick<RunPace, 'fetchWaitMs'>): Partial<ConsumerOptions> => ({
  maxWaitMs: pace.fetchWaitMs,
  maxBytes: 512 * 1024,
  partitionMaxBytes: 128 * 1024,
  maxBufferedBytes: 1024 * 1024,
  retryTimeoutMs: 30_000,
})

/** A range of read records is written to the history when it reaches this age or size. */
const spanMs: Millis = 50
const spanRecords = 1000

interface Span {
  readonly from: Offset
  next: Offset
  highWatermark: Offset
  readonly runs: ReadRun[]
  records: number
  readonly begunAt: Millis
}

/** A job that reads until it is stopped. */
export class Reader {
  readonly #cluster: Cluster
  readonly #options: ReaderSetting
  readonly #recorder: Recorder
  readonly #clock: Clock
  readonly #random: Pick<Random, 'below'>
  readonly #positions = new Map<number, Offset>()
  readonly #spans = new Map<number, Span>()
  readonly #running: Promise<void>
  #consumer: Fetcher | undefined
  #stopped = false

  constructor(
    cluster: Cluster,
    options: ReaderSetting,
    recorder: Recorder,
    clock: Clock,
    random: Pick<Random, 'below'>,
  ) {
    this.#cluster = cluster
    this.#options = options
    this.#recorder = recorder
    this.#clock = clock
    this.#random = random
    for (let partition = 0; partition < options.partitions; partition++) this.#positions.set(partition, 0)
    this.#running = this.#run()
  }

  /** Reads until `stop` is called. Errors are recorded, and the read is retried. */
  async #run(): Promise<void> {
    while (!this.#stopped) {
      try {
        await this.#round()
      } catch (error) {
        if (!this.#stopped) this.#recorder.trouble(this.#options.name, error)
        await delay(this.#clock, 200)
      }
      for (const partition of [...this.#spans.keys()]) this.#write(partition)
    }
  }

  drain(): Promise<void> {
    return this.stop()
  }

  stop(): Promise<void> {
    this.#stopped = true
    this.#consumer?.close()
    return this.#running
  }

  /** Reads each partition from a new position to a goal offset. `follow` has no goals, and reads until `stop`. */
  async #round(): Promise<void> {
    const { style, topic, partitions, endOf, name } = this.#options
    const goals = new Map<number, Offset>()
    for (let partition = 0; partition < partitions; partition++) {
      if (style === 'follow') continue
      const end = endOf(partition)
      const from = style === 'random' ? this.#random.below(end + 1) : 0
      this.#positions.set(partition, from)
      const goal = style === 'random' ? Math.min(end, from + 500) : end
      if (goal > from) goals.set(partition, goal)
    }
    if (style !== 'follow' && goals.size === 0) return delay(this.#clock, 500)
    const consumer = new Fetcher(this.#cluster, {
      ...readingOptions(this.#options.pace),
      onRetry: (error) => this.#recorder.trouble(name, error),
    })
    this.#consumer = consumer
    const assignment = [...this.#positions].filter(([partition]) => style === 'follow' || goals.has(partition))
    consumer.assign(assignment.map(([partition, offset]) => ({ topic, partition, offset })))
    try {
      await this.#consume(consumer, goals)
    } finally {
      consumer.close()
    }
  }

  async #consume(consumer: Fetcher, goals: Map<number, Offset>): Promise<void> {
    const startedAt = this.#clock.monotonic()
    let records = 0
    while (!this.#stopped) {
      const chunk = await consumer.next()
      if (chunk === undefined) return
      this.#addToSpan(chunk)
      if (this.#options.style === 'follow') continue
      records += chunk.records.length
      if (chunk.nextOffset >= (goals.get(chunk.partition) ?? 0)) {
        goals.delete(chunk.partition)
        consumer.unassign(chunk.topic, chunk.partition)
        if (goals.size === 0) return
      }
      const aheadMs = (records / this.#options.rereadRate) * 1000 - (this.#clock.monotonic() - startedAt)
      if (aheadMs > 20) await delay(this.#clock, aheadMs)
    }
  }

  #addToSpan(chunk: RecordChunk): void {
    const { partition, nextOffset, highWatermark } = chunk
    const from = this.#positions.get(partition) ?? 0
    const now = this.#clock.monotonic()
    let span = this.#spans.get(partition)
    if (span === undefined || span.next !== from || nextOffset > highWatermark) {
      this.#write(partition)
      span = { from, next: from, highWatermark, runs: [], records: 0, begunAt: now }
      this.#spans.set(partition, span)
    }
    addRuns(span.runs, chunk)
    span.next = nextOffset
    span.highWatermark = highWatermark
    span.records += chunk.records.length
    this.#positions.set(partition, nextOffset)
    for (const [spanPartition, { begunAt, records }] of this.#spans)
      if (now - begunAt >= spanMs || records >= spanRecords) this.#write(spanPartition)
  }

  #write(partition: number): void {
    const span = this.#spans.get(partition)
    if (span === undefined) return
    this.#spans.delete(partition)
    const { from, next, highWatermark, runs } = span
    this.#recorder.read({ reader: this.#options.name, partition, from, next, highWatermark, runs })
  }
}

/** Adds a chunk's records, merging consecutive records into one run. */
export function addRuns(runs: ReadRun[], { partition, records }: Pick<RecordChunk, 'partition' | 'records'>): void {
  for (const { offset, value } of records) {
    const decoded = decodeValue(value)
    const name = decoded?.partition === partition ? decoded : { producer: -1, seq: 0 }
    const last = runs.at(-1)
    if (
      last !== undefined &&
      last[0] + last[3] === offset &&
      last[1] === name.producer &&
      name.producer >= 0 &&
      last[2] + last[3] === name.seq
    ) {
      runs[runs.length - 1] = [last[0], last[1], last[2], last[3] + 1]
    } else runs.push([offset, name.producer, name.seq, 1])
  }
}
