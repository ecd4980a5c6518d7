/**
 * The ledger: a compacted topic that records which dead letters have been redriven. A committed offset would not be
 * enough, because a filter selects dead letters out of order, and one record can have several dead letters.
 */
import { createHash } from 'node:crypto'
import { createTopics } from '../../client/admin/topics.ts'
import type { Cluster } from '../../client/cluster.ts'
import { type Range, readRanges, wholeRanges } from '../../client/consumer/ranges.ts'
import { ResponseError } from '../../client/errors.ts'
import type { ProducerIdentity } from '../../client/producer/batch-queue.ts'
import { TransactionalProducer } from '../../client/producer/transactional-producer.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset, TopicId } from '../../common/ids.ts'
import { maxTopicNameLength } from '../../common/topic-names.ts'
import { untilWritable } from '../common/writable-topics.ts'

const prefix = '_redriven.'
const transactionTimeoutMs: Millis = 60_000
/** Compaction only cleans closed segments, so short segments keep the topic small. */
const ledgerConfigs = { 'cleanup.policy': 'compact', 'segment.ms': '3600000', 'delete.retention.ms': '3600000' }
const roundKey = 'round'

/** An entry states that a dead letter has been sent to a target. */
export interface Entry {
  /** The result of `entryKey`. */
  readonly key: string
  /** A digest of the original record and the target, which several dead letters can have in common. */
  readonly value: string
}

/** Batches that a run is about to write. A partition's batch will have an offset of at least `from`. */
export interface Round {
  readonly producer: ProducerIdentity
  readonly batches: readonly (NamedPartition & {
    readonly topicId: TopicId
    readonly from: Offset
    readonly entries: readonly Entry[]
  })[]
}

/** The position of a dead letter. The topic id distinguishes a recreated dead-letter topic. */
export interface LetterPosition {
  readonly topicId: TopicId
  readonly partition: number
  readonly offset: Offset
}

/** Returns the key of the entry for a dead letter and a target topic. */
export function entryKey({ topicId, partition, offset }: LetterPosition, target: string): string {
  return [topicId, partition, offset, target].join(' ')
}

/** Returns the dead letter that the key of an entry refers to. */
export function positionOf(key: string): LetterPosition {
  const [topicId = '', partition, offset] = key.split(' ')
  return { topicId, partition: Number(partition), offset: Number(offset) }
}

/** Returns the name of the ledger of a dead-letter topic. */
function ledgerTopic(topic: string): string {
  return prefix + (prefix.length + topic.length <= maxTopicNameLength ? topic : digest([topic]))
}

/** Returns a short key for a list of values. */
export function digest(parts: readonly (string | number | Buffer | null)[]): string {
  const hash = createHash('sha256')
  for (const part of parts) {
    const bytes = part === null || Buffer.isBuffer(part) ? part : Buffer.from(String(part))
    hash.update(`${bytes?.length ?? -1}:`).update(bytes ?? '')
  }
  return hash.digest('base64url').slice(0, 22)
}

/** Creates the ledger unless it exists. Throws KafkaError and Failure. */
async function createLedger(cluster: Cluster, name: string, timeoutMs: Millis): Promise<void> {
  if (await exists(cluster, name, timeoutMs)) return
  const topic = { name, partitions: 1, replicationFactor: -1, configs: ledgerConfigs }
  const [outcome] = await createTopics(cluster, [topic], timeoutMs)
  if (outcome?.error !== undefined && outcome.error.error !== 'TOPIC_ALREADY_EXISTS') throw outcome.error
  await untilWritable(cluster, new Map([[name, 1]]), timeoutMs)
}

/** The ledger of one dead-letter topic. All methods throw KafkaError. */
export class Ledger {
  /** The last round that was announced, if it is not known to be complete. */
  round: Round | undefined
  readonly #cluster: Cluster
  readonly #name: string
  readonly #timeoutMs: Millis
  readonly #transactions: TransactionalProducer
  readonly #entries = new Map<string, string>()
  readonly #records = new Set<string>()
  /** The changes since the last commit. A null value deletes its key. */
  readonly #changes = new Map<string, string | null>()

  constructor(cluster: Cluster, deadLetterTopic: string, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#name = ledgerTopic(deadLetterTopic)
    this.#timeoutMs = timeoutMs
    this.#transactions = new TransactionalProducer(cluster, this.#name, transactionTimeoutMs, {})
  }

  /** Creates the ledger if necessary, and fences earlier runs, which then cannot announce another round. */
  async takeOver(): Promise<void> {
    await createLedger(this.#cluster, this.#name, this.#timeoutMs)
    await this.#transactions.initialize()
    await this.#read()
  }

  /** Reads the ledger if it exists, without changing anything. */
  async peek(): Promise<void> {
    if (await exists(this.#cluster, this.#name, this.#timeoutMs)) await this.#read()
  }

  async #read(): Promise<void> {
    const [cluster, timeoutMs] = [this.#cluster, this.#timeoutMs]
    const ranges = await cluster.retryTopic(timeoutMs, () =>
      wholeRanges(cluster, [{ topic: this.#name, partition: 0 }], timeoutMs),
    )
    for await (const { records } of readRanges(cluster, ranges, false)) {
      for (const { key, value } of records) {
        if (value === null) this.#entries.delete(String(key))
        else this.#entries.set(String(key), String(value))
      }
    }
    const round = this.#entries.get(roundKey)
    this.round = round === undefined ? undefined : (JSON.parse(round) as Round)
    this.#entries.delete(roundKey)
    for (const value of this.#entries.values()) this.#records.add(value)
  }

  /** Whether the dead letter with this entry key has been sent. */
  hasLetter(key: string): boolean {
    return this.#entries.has(key)
  }

  /** Whether the record with this entry value has been sent, for any of its dead letters. */
  hasRecord(value: string): boolean {
    return this.#records.has(value)
  }

  /** Adds entries. They are stored by the next commit. */
  add(entries: readonly Entry[]): void {
    for (const { key, value } of entries) {
      this.#entries.set(key, value)
      this.#records.add(value)
      this.#changes.set(key, value)
    }
  }

  /** Deletes the entries of dead letters that no longer exist, so the ledger never outgrows its dead-letter topic. */
  prune(currentTopicId: TopicId, ranges: readonly Range[]): void {
    const starts = new Map(ranges.map(({ partition, from }) => [partition, from]))
    for (const key of this.#entries.keys()) {
      const { topicId, partition, offset } = positionOf(key)
      if (topicId !== currentTopicId || offset < (starts.get(partition) ?? 0)) this.#changes.set(key, null)
    }
  }

  /** Stores the changes, and replaces the announced round, in one transaction. */
  async commit(round: Round | undefined): Promise<void> {
    if (round !== this.round) this.#changes.set(roundKey, round === undefined ? null : JSON.stringify(round))
    if (this.#changes.size === 0) return
    const records = Array.from(this.#changes, ([key, value]) => ({
      key: Buffer.from(key),
      value: value === null ? null : Buffer.from(value),
    }))
    await (await this.#transactions.begin()).sendAll(this.#name, records)
    await this.#transactions.commit()
    this.#changes.clear()
    this.round = round
  }

  /** Aborts the open transaction, if there is one. */
  close(): Promise<void> {
    return this.#transactions.close()
  }
}

/** Returns whether a topic exists. Throws KafkaError, for example if the user may not describe the topic. */
export async function exists(cluster: Cluster, name: string, timeoutMs: Millis): Promise<boolean> {
  try {
    await cluster.retry(timeoutMs, () => cluster.topic(name))
    return true
  } catch (error) {
    const code = error instanceof ResponseError ? error.error : undefined
    if (code === 'UNKNOWN_TOPIC_OR_PARTITION' || code === 'INVALID_TOPIC_EXCEPTION') return false
    throw error
  }
}
