/** Records the application's inputs and results, keyed by the value that links a result to its input. */
import type { FetchedBatch, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { isTransactional, producerId } from '../../../common/record-batch.ts'
import { type Match, matchedValue } from '../core/application/match.ts'
import type { ApplicationRecorder } from './recorder.ts'

/** The input and output topics, and the rule that links their records. */
interface LinkedTopics {
  readonly in: readonly string[]
  readonly out: readonly string[]
  readonly match: Match
}

/** Collects the inputs and results of one run. */
export class Results {
  readonly #topics: LinkedTopics
  readonly #recorder: ApplicationRecorder
  /** The wall-clock time at which the run started. */
  readonly #wallClock: Timestamp
  /** The number of results that are linked to an input record. */
  linked = 0
  /** The number of output records that are missing the linking value. */
  unlinked = 0
  /** The value of the first such record. */
  example: string | null = null
  /** The time at which the last result was read. */
  lastAt: Millis = 0

  constructor(topics: LinkedTopics, recorder: ApplicationRecorder, wallClock: Timestamp) {
    this.#topics = topics
    this.#recorder = recorder
    this.#wallClock = wallClock
  }

  /** Records a batch from an input or output topic. */
  take(batch: FetchedBatch, { topic, partition, records }: RecordChunk): void {
    const { match, in: inputs, out } = this.#topics
    const t = this.#recorder.now()
    for (const record of records) {
      const { offset, timestamp, value } = record
      const key = record.key?.toString() ?? null
      if (inputs.includes(topic)) {
        const id = matchedValue(match.input, record)
        if (id !== undefined) this.#recorder.add({ e: 'input', t, id, key, topic, partition, offset })
      }
      if (!out.includes(topic)) continue
      const id = matchedValue(match.output, record)
      if (id === undefined) {
        this.unlinked++
        this.example ??= (value?.toString() ?? '').slice(0, 200)
        continue
      }
      this.linked++
      this.lastAt = t
      const location = { id, key, topic, partition, offset }
      const transactional = isTransactional(batch.bytes)
      const idempotent = producerId(batch.bytes) >= 0
      this.#recorder.add({ e: 'result', t, ...location, sent: timestamp - this.#wallClock, transactional, idempotent })
    }
  }
}
