/** Decides for each dead letter of a topic whether, and where, it is sent. */
import type { Cluster, TopicInfo } from '../../client/cluster.ts'
import type { ConsumedRecord, RecordChunk } from '../../client/consumer/fetched-batches.ts'
import { readRanges, wholeRanges } from '../../client/consumer/ranges.ts'
import type { Millis, Offset } from '../../common/ids.ts'
import { type DeadLetter, readDeadLetter } from './dead-letter.ts'
import { digest, exists } from './ledger.ts'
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
  readonly target: { readonly topic: string; readonly partition: number | undefined }
  readonly content: Pick<ConsumedRecord, 'key' | 'value' | 'headers'>
  /** The ledger entry. Its key identifies the original record, and its value identifies the dead letter. */
  readonly entry: { readonly key: string; readonly value: string }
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
  readonly #cluster: Cluster
  readonly #topic: TopicInfo
  readonly #selection: Selection
  /** The entries of the ledger, plus those of the dead letters that have been planned so far. */
  readonly #sent: Set<string>
  readonly #timeoutMs: Millis
  readonly #originals: OriginalRecords
  readonly #existing = new Map<string, boolean>()

  constructor(cluster: Cluster, topic: TopicInfo, selection: Selection, sent: Set<string>, timeoutMs: Millis) {
    this.#cluster = cluster
    this.#topic = topic
    this.#selection = selection
    this.#sent = sent
    this.#timeoutMs = timeoutMs
    this.#originals = new OriginalRecords(cluster, timeoutMs)
  }

  /** Yields the decision for each dead letter. Throws KafkaError. */
  async *letters(): AsyncGenerator<Planned> {
    const { name: topic, partitions } = this.#topic
    const places = partitions.map(({ partition }) => ({ topic, partition }))
    const ranges = await wholeRanges(this.#cluster, places, this.#timeoutMs)
    for await (const chunk of readRanges(this.#cluster, ranges, false))
      for (const record of chunk.records) yield await this.#plan(record, chunk)
  }

  async #plan(record: ConsumedRecord, chunk: RecordChunk): Promise<Planned> {
    const letter = readDeadLetter(record)
    const { source } = letter
    const position = { partition: chunk.partition, offset: record.offset, letter }
    const letterId = `${this.#topic.id}/${chunk.partition}/${record.offset}`
    if (this.#sent.has(letterId)) return { ...position, outcome: 'alreadySent' }
    const content = await this.#contentOf(record, letter)
    const { key = null, value = null } = content ?? {}
    // The content is part of the identity, because a recreated topic uses the same offsets again.
    const recordId =
      source === undefined ? letterId : digest([source.topic, source.partition, source.offset, key, value])
    if (content !== undefined && this.#sent.has(recordId)) return { ...position, outcome: 'alreadySent' }
    if (!this.#selection.matches({ ...record, key, value }, chunk, letter))
      return { ...position, outcome: 'notSelected' }
    const target = await this.#targetOf(source)
    if (typeof target === 'string') return { ...position, outcome: 'impossible', problem: target }
    if (content === undefined)
      return {
        ...position,
        outcome: 'impossible',
        problem: 'it does not contain a copy of the record, and the original record no longer exists',
      }
    this.#sent.add(recordId)
    return { ...position, outcome: 'send', target, content, entry: { key: recordId, value: letterId } }
  }

  async #contentOf({ key, value }: ConsumedRecord, letter: DeadLetter): Promise<Sendable['content'] | undefined> {
    const { source, headers, isPartial } = letter
    if (!isPartial || source === undefined) return { key, value, headers }
    const original = (await this.#exists(source.topic)) ? await this.#originals.read(source) : undefined
    if (key === null && value === null) return original
    const isSame = (a: Buffer | null, b: Buffer | null): boolean => (a === null || b === null ? a === b : a.equals(b))
    return original !== undefined && isSame(original.key, key) && isSame(original.value, value)
      ? original
      : { key, value, headers }
  }

  /** Returns the partition to write to, or the reason why there is none. */
  async #targetOf(source: DeadLetter['source']): Promise<Sendable['target'] | string> {
    const { to } = this.#selection
    if (to !== undefined) return { topic: to, partition: undefined }
    if (source === undefined) return 'its headers do not name a source record'
    const { topic, partition } = source
    if (topic === this.#topic.name) return 'its source is the dead-letter topic itself'
    const info = (await this.#exists(topic)) ? this.#cluster.knownTopic(topic) : undefined
    if (info === undefined) return `its source topic "${topic}" does not exist`
    if (info.internal) return `its source "${topic}" is an internal topic`
    return { topic, partition: partition < info.partitions.length ? partition : undefined }
  }

  async #exists(topic: string): Promise<boolean> {
    if (this.#existing.size >= maxCachedTopics) this.#existing.clear()
    const isExisting = this.#existing.get(topic) ?? (await exists(this.#cluster, topic, this.#timeoutMs))
    this.#existing.set(topic, isExisting)
    return isExisting
  }
}
