/**
 * Runs a source task. Records and their source offsets are committed in one transaction, so each record is written
 * exactly once. A newer task with the same transactional id fences this one.
 */
import type { Cluster } from '../../client/cluster.ts'
import type { BatchingProducer } from '../../client/producer/producer.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import { KafkaError } from '../../client/errors.ts'
import { formatJson } from '../../values/json.ts'
import { settingValues } from './settings.ts'
import { sourceTopics } from './source-topics.ts'
import { Task, type TaskSetup } from './task.ts'
import { newTopic } from './topic-creation.ts'
import { ensureTopic, maxBytes } from './topics.ts'
import type { Source, SourceCoordinates, SourceDefinition, SourceItem, SourceMark } from './types.ts'
import { firstOf } from './waiting.ts'

const timeoutMs = 60_000
/** Batches that are available without waiting share a transaction, up to this many records or `transactionMs`. */
const transactionRecords = 10_000
/**
 * A transaction lasts ten times as long as the previous commit took, within these limits, to keep commit overhead low.
 */
const transactionMs = { min: 100, max: 1000 }
/** Records up to this size are not checked against `max.message.bytes`, because few topics have a lower limit. */
const acceptedBytes = 100_000
/** The overhead of a record batch that contains one record. */
const batchOverhead = 100
/** The time that a source gets to stop reading before it is closed. */
const endMs = 5000

/** Creates a source's transactional producer. Its first transaction fences the source's previous task. */
export function sourceTransactions(cluster: Cluster, workerGroup: string, name: string): TransactionalProducer {
  return new TransactionalProducer(cluster, `${workerGroup}-${name}-0`, timeoutMs, {})
}

/** Runs a source task until `signal` is aborted. Throws ConfigError, KafkaError, and errors from the source. */
export async function runSource(definition: SourceDefinition, setup: TaskSetup, signal: AbortSignal): Promise<void> {
  const task = new Task(setup)
  try {
    await new SourceTask(task).run(definition, signal)
  } finally {
    task.cluster.close()
  }
}

class SourceTask {
  readonly #task: Task
  readonly #transactions: TransactionalProducer
  /** The latest position of each source partition in the open transaction. */
  readonly #positions = new Map<string, SourceMark['position']>()
  #records = 0

  constructor(task: Task) {
    const { workerGroup, name } = task.setup
    this.#task = task
    this.#transactions = sourceTransactions(task.cluster, workerGroup, name)
  }

  async run(definition: SourceDefinition, signal: AbortSignal): Promise<void> {
    const { name, texts, state, started, clock } = this.#task.setup
    // This aborts any transaction that the previous task left open, so the offsets read below are final.
    const producer = await this.#transactions.begin()
    const ending = new AbortController()
    let source: Source | undefined
    let batches: AsyncIterator<readonly SourceItem[]> | undefined
    try {
      // Wait for open transactions of other sources, which could otherwise hide this source's latest offset.
      await firstOf(state.refresh('readUncommitted'), clock, undefined, signal)
      if (signal.aborted) return
      source = await definition.open({
        ...this.#task.setup,
        config: settingValues(definition.settings, texts),
        offset: (partition) => state.offset(name, partition),
        offsets: () => state.offsets(name),
        topics: sourceTopics(this.#task),
        reject: (error) => this.#task.reject(error),
      })
      started()
      batches = source.read(AbortSignal.any([signal, ending.signal]))[Symbol.asyncIterator]()
      await this.#copy(producer, source, batches, signal)
    } finally {
      ending.abort()
      await this.#transactions.abort().catch(() => undefined)
      // Let a read in progress finish before closing the source, but do not wait indefinitely.
      await firstOf(
        Promise.resolve(batches?.return?.()).catch(() => undefined),
        clock,
        endMs,
      )
      await source?.close?.()
    }
  }

  /** Produces batches in a loop. The source reads the next batch while the current one is committed. */
  async #copy(
    first: BatchingProducer,
    source: Source,
    batches: AsyncIterator<readonly SourceItem[]>,
    signal: AbortSignal,
  ): Promise<void> {
    const { clock } = this.#task.setup
    let producer = first
    let begunAt = 0
    let lastingMs = transactionMs.min
    let next = batches.next()
    for (;;) {
      const batch = await firstOf(next, clock, this.#records === 0 ? undefined : 1, signal)
      if (batch !== undefined && batch.done !== true) {
        next = batches.next()
        // Prevent an unhandled rejection. The promise is awaited later, if at all.
        next.catch(() => undefined)
        if (this.#records === 0) begunAt = clock.monotonic()
        await this.#send(producer, batch.value)
        if (this.#records < transactionRecords && clock.monotonic() - begunAt < lastingMs) continue
      }
      if (this.#records > 0) {
        const positions = [...this.#positions.values()]
        const sentAt = clock.monotonic()
        await this.#commit(producer, positions)
        const commitMs = clock.monotonic() - sentAt
        lastingMs = Math.min(transactionMs.max, Math.max(transactionMs.min, 10 * commitMs))
        await source.stored?.(positions)
        producer = await this.#transactions.begin()
      }
      if (batch?.done === true || signal.aborted) return
    }
  }

  async #send(producer: BatchingProducer, records: readonly SourceItem[]): Promise<void> {
    const { name, task, state } = this.#task.setup
    const { cluster } = this.#task
    this.#records += records.length
    let partition: SourceCoordinates | undefined
    let key = ''
    for (const record of records) {
      if (record.position.partition !== partition) {
        partition = record.position.partition
        key = formatJson(partition)
      }
      this.#positions.set(key, record.position)
      if ('deletion' in record) await producer.append(record.deletion.topic, { ...record.deletion, value: null })
      if (!('topic' in record)) continue
      const encoded = await this.#task.encode(record)
      if (encoded === undefined) continue
      const { topic } = encoded
      if (cluster.knownTopic(topic) === undefined) {
        await this.#createTopic(topic)
        await state.putTopic(name, task, topic)
      }
      const size =
        (encoded.key?.length ?? 0) +
        (encoded.value?.length ?? 0) +
        encoded.headers.reduce((sum, header) => sum + header.key.length + (header.value?.length ?? 0), batchOverhead)
      if (size > acceptedBytes) {
        // Reject an oversized record here. The broker would otherwise fail every transaction that contains it.
        const limit = await maxBytes(cluster, topic)
        if (size > limit) {
          const about = `record ${String(encoded.key).slice(0, 200)} for ${topic}`
          await this.#task.reject(
            new Error(`${about} has ${size} bytes, but the topic's limit is ${limit}: raise its max.message.bytes`),
          )
          continue
        }
      }
      const room = producer.append(topic, encoded)
      if (room !== undefined) await room
    }
  }

  async #createTopic(name: string): Promise<void> {
    const { cluster, setup } = this.#task
    const topic = newTopic(setup.texts, name)
    try {
      await ensureTopic(cluster, topic)
    } catch (error) {
      if (
        !(error instanceof KafkaError) ||
        !/^(INVALID_(CONFIG|PARTITIONS|REPLICATION_FACTOR)|POLICY_VIOLATION)$/.test(error.code)
      )
        throw error
      // Samsa 0.6 used only the counts of the default group, and its configs must still work.
      const counts = [...setup.texts].filter(([key]) =>
        /^topic\.creation\.default\.(partitions|replication\.factor)$/.test(key),
      )
      await ensureTopic(cluster, newTopic(new Map(counts), name))
      setup.warn(`topic ${name} was created without its topic.creation configs: ${error.message}`)
    }
  }

  async #commit(producer: BatchingProducer, positions: readonly SourceMark['position'][]): Promise<void> {
    const { name, state } = this.#task.setup
    for (const { partition, offset } of positions) {
      const { topic, ...record } = state.offsetRecord(name, partition, offset)
      await producer.append(topic, record)
    }
    await this.#transactions.commit()
    this.#positions.clear()
    this.#records = 0
  }
}
