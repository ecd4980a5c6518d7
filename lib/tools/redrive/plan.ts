/** Decides for each dead letter of a topic whether, and where, it is sent. */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import type { ConsumedRecord, RecordChunk } from '../../client/consumer/fetched-batches.ts'
import { type Range, readRanges } from '../../client/consumer/ranges.ts'
import { Partitioner } from '../../client/producer/partitioner.ts'
import type { NamedPartition } from '../../client/topic-partition.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { type DeadLetter, readDeadLetter } from './dead-letter.ts'
import { digest, type Entry, entryKey, exists, type Ledger, positionOf } from './ledger.ts'
import { OriginalRecords } from './original-records.ts'

/** Which dead letters to send, and where. */
export interface Selection {
  /** The filter. It receives each dead letter with the key and value that would be sent. */
  readonly matches: (record: ConsumedRecord, chunk: RecordChunk, letter: DeadLetter) => boolean
  /** The topic to send all dead letters to, instead of their source topics. */
  readonly to: string | undefined
}

interface Position {
  /** The partition and offset in the dead-letter topic. */
  readonly partition: number
  readonly offset: Offset
  readonly letter: DeadLetter
}

/** A dead letter that can be sent. */
export interface Sendable extends Position {
  readonly outcome: 'send'
  readonly target: NamedPartition
  readonly content: Pick<ConsumedRecord, 'key' | 'value' | 'headers'>
  readonly entry: Entry
}

/** The decision for one dead letter. */
export type Planned =
  | Sendable
  | (Position & { readonly outcome: 'alreadySent' | 'notSelected' })
  | (Position & { readonly outcome: 'impossible'; readonly problem: string })

/** A limit for the cache of target topics, whose names come from untrusted headers. */
const maxCachedTopics = 1000

/** Plans the redrive of the records that a dead-letter topic currently contains. */
export class RedrivePlanner {
  /** The entries of dead letters that were skipped because another dead letter has the same record. */
  readonly duplicates: Entry[] = []
  readonly #cluster: Cluster
  readonly #topic: TopicInfo
  readonly #selection: Selection
  readonly #ledger: Ledger
  /** The entry values of the dead letters that this run has planned to send. */
  readonly #planned = new Set<string>()
  readonly #partitioner: Partitioner
  readonly #timeoutMs: Millis
  readonly #originals: OriginalRecords
  readonly #existing = new Map<string, boolean>()

  constructor(cluster: Cluster, topic: TopicInfo, selection: Selection, ledger: Ledger, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#topic = topic
    this.#selection = selection
    this.#ledger = ledger
    this.#partitioner = new Partitioner(cluster.deps.random)
    this.#timeoutMs = timeoutMs
    this.#originals = new OriginalRecords(cluster, timeoutMs)
  }

  /** Yields the decision for each dead letter. Throws KafkaError. */
  async *letters(ranges: readonly Range[]): AsyncGenerator<Planned> {
    for await (const chunk of readRanges(this.#cluster, ranges, false))
      for (const record of chunk.records) yield await this.#plan(record, chunk)
  }

  /** Returns the records that an earlier run meant to send, as far as they still exist. Throws KafkaError. */
  async reread(entries: readonly Entry[]): Promise<readonly Pick<Sendable, 'entry' | 'content'>[]> {
    const letters = new OriginalRecords(this.#cluster, this.#timeoutMs)
    const found: Pick<Sendable, 'entry' | 'content'>[] = []
    for (const entry of entries) {
      const { topicId, ...position } = positionOf(entry.key)
      const record =
        topicId === this.#topic.id ? await letters.read({ topic: this.#topic.name, ...position }) : undefined
      const content = record && (await this.#contentOf(record, readDeadLetter(record)))
      if (content !== undefined) found.push({ entry, content })
    }
    return found
  }

  async #plan(record: ConsumedRecord, chunk: RecordChunk): Promise<Planned> {
    const letter = readDeadLetter(record)
    const { source, sourceTopicId } = letter
    const position = { partition: chunk.partition, offset: record.offset, letter }
    const targetName = this.#selection.to ?? source?.topic ?? ''
    const letterKey = entryKey({ ...position, topicId: this.#topic.id }, targetName)
    if (this.#ledger.hasLetter(letterKey)) return { ...position, outcome: 'alreadySent' }
    const content = await this.#contentOf(record, letter)
    const { key = null, value = null } = content ?? {}
    // A recreated topic reuses offsets, so a record's identity includes the topic id, or else its key and value.
    const incarnation = sourceTopicId === undefined ? [key, value] : [sourceTopicId]
    const identity =
      source === undefined ? [letterKey] : [targetName, source.topic, source.partition, source.offset, ...incarnation]
    const entry = { key: letterKey, value: digest(identity) }
    if (this.#ledger.hasRecord(entry.value) || this.#planned.has(entry.value)) {
      this.duplicates.push(entry)
      return { ...position, outcome: 'alreadySent' }
    }
    if (!this.#selection.matches({ ...record, key, value }, chunk, letter))
      return { ...position, outcome: 'notSelected' }
    const target = await this.#targetOf(source, key)
    if (typeof target === 'string') return { ...position, outcome: 'impossible', problem: target }
    if (content === undefined)
      return {
        ...position,
        outcome: 'impossible',
        problem: 'it does not contain a copy of the record, and the original record no longer exists',
      }
    this.#planned.add(entry.value)
    return { ...position, outcome: 'send', target, content, entry }
  }

  async #contentOf(record: ConsumedRecord, letter: DeadLetter): Promise<Sendable['content'] | undefined> {
    const copy = { key: record.key, value: record.value, headers: letter.headers }
    if (!letter.isPartial) return copy
    const original = await this.#originalOf(record, letter)
    const content = original && { key: original.key, value: original.value, headers: original.headers }
    if (copy.key === null && copy.value === null) return content
    const isSame = (a: Buffer | null, b: Buffer | null): boolean => (a === null || b === null ? a === b : a.equals(b))
    return content !== undefined && isSame(content.key, copy.key) && isSame(content.value, copy.value) ? content : copy
  }

  /** Reads the original record of a dead letter. Returns undefined if it is gone or its topic was recreated. */
  async #originalOf(
    record: ConsumedRecord,
    { source, sourceTopicId }: DeadLetter,
  ): Promise<ConsumedRecord | undefined> {
    if (source === undefined || !(await this.#exists(source.topic))) return undefined
    const original = await this.#originals.read(source)
    const isSameTopic =
      sourceTopicId === undefined
        ? (original?.timestamp ?? 0) <= record.timestamp
        : sourceTopicId === this.#cluster.knownTopic(source.topic)?.id
    return isSameTopic ? original : undefined
  }

  /** Returns the partition to write to, or the reason why there is none. */
  async #targetOf(source: DeadLetter['source'], key: Buffer | null): Promise<Sendable['target'] | string> {
    const { to } = this.#selection
    const topic = to ?? source?.topic
    if (topic === undefined) return 'its headers do not name a source record'
    if (topic === this.#topic.name) return 'its source is the dead-letter topic itself'
    const role = to === undefined ? 'source' : 'target'
    const info = (await this.#exists(topic)) ? this.#cluster.knownTopic(topic) : undefined
    if (info === undefined) return `its ${role} topic "${topic}" does not exist`
    if (info.internal) return `its ${role} "${topic}" is an internal topic`
    if (to === undefined && source !== undefined && source.partition < info.partitions.length)
      return { topic, partition: source.partition }
    const partition = this.#partitioner.partition(info, key)
    // Spread records without a key over all partitions, so that all workers get some.
    this.#partitioner.batchClosed(info, partition)
    return { topic, partition }
  }

  async #exists(topic: string): Promise<boolean> {
    if (this.#existing.size >= maxCachedTopics) this.#existing.clear()
    const isExisting = this.#existing.get(topic) ?? (await exists(this.#cluster, topic, this.#timeoutMs))
    this.#existing.set(topic, isExisting)
    return isExisting
  }
}
