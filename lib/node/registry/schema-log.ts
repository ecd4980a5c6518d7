/** Reads and appends to the partition of `_schemas` that this broker leads, during one leader epoch. */
import { setImmediate } from 'node:timers/promises'
import { releaseAll } from '../../common/buffer-pool.ts'
import type { Clock, Logger } from '../../common/deps.ts'
import { ApiError, type ErrorName, messageOf } from '../../common/errors.ts'
import type { LeaderEpoch, Millis, Offset, TopicPartition } from '../../common/ids.ts'
import { codecOf, isControl, nextOffset, partitionLeaderEpoch } from '../../common/record-batch.ts'
import { schemasTopic } from '../../common/topic-names.ts'
import { buildBatch } from '../../protocol/records/batch-builder.ts'
import { eachRecord, type LogRecord } from '../../protocol/records/batch-reader.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import { specialTimestamps } from '../broker/fetch/offsets.ts'
import type { Broker } from '../broker/types.ts'
import { Catalog } from './catalog.ts'
import type { StoredRecord } from './records.ts'
import { generationOf } from '../../common/generations.ts'
import { skipIdRecords } from './setting-routes.ts'

/**
 * The header that marks this registry's records. Its value is the topic's id, so records that a mirror copies from
 * another Samsa cluster count as foreign.
 */
const ownHeader = 'samsa.registry'
/** Loading yields to the event loop after each read of this size. */
const readBytes = 256 * 1024
const writeTimeoutMs: Millis = 15_000
const neverAborted = new AbortController().signal

/** Dependencies of the log. */
export interface SchemaLogDeps {
  readonly broker: Pick<Broker, 'fetch' | 'listOffset' | 'produce'>
  readonly clock: Clock
  readonly logger: Logger
}

/** The committed records of the partition as a catalog. Its methods reject with ApiError. */
export class SchemaLog {
  readonly catalog = new Catalog()
  readonly topicPartition: TopicPartition
  readonly leaderEpoch: LeaderEpoch
  readonly #deps: SchemaLogDeps
  #position: Offset = 0
  /** The latest recovery generation that the catalog's schema ids account for. See `#skipLostIds`. */
  #generation = 0
  /** The records that skip ids after a recovery. The catalog has them already, and the next append stores them. */
  #skips: readonly StoredRecord[] = []
  #reading: Promise<unknown> = Promise.resolve()

  constructor(topicPartition: TopicPartition, leaderEpoch: LeaderEpoch, deps: SchemaLogDeps) {
    this.topicPartition = topicPartition
    this.leaderEpoch = leaderEpoch
    this.#deps = deps
  }

  /** The offset after the last record that the catalog contains. */
  get position(): Offset {
    return this.#position
  }

  /** Applies all committed records. It fails until a new leader knows which records its predecessor committed. */
  catchUp(): Promise<void> {
    const done = this.#reading.then(() => this.#readToEnd()).then(() => this.#skipLostIds())
    this.#reading = done.catch(() => undefined)
    return done
  }

  /**
   * Appends records as one batch, and waits until they are committed. The broker rejects the batch unless the log ends
   * at `position`. That fences every writer that has not seen the whole log, so an id is never assigned twice.
   */
  async append(records: readonly StoredRecord[], position: Offset): Promise<void> {
    const timestamp = this.#deps.clock.now()
    const batch = buildBatch(
      [...this.#skips, ...records].map(({ key, value }) => ({
        key: Buffer.from(key),
        value: value === null ? null : Buffer.from(value),
        headers: [{ key: ownHeader, value: Buffer.from(this.topicPartition.topicId) }],
        timestamp,
      })),
    )
    const partitions = [{ topicPartition: this.topicPartition, records: batch, expectedOffset: position }]
    const [result] = await this.#deps.broker.produce({
      acks: -1,
      timeoutMs: writeTimeoutMs,
      transactionalId: null,
      partitions,
    })
    requireSuccess(result?.error, result?.message)
  }

  /** Skips a range of schema ids after a quorum recovery, because lost records may already have assigned them. */
  #skipLostIds(): void {
    if (this.#generation >= generationOf(this.leaderEpoch)) return
    const { state } = this.catalog
    this.#generation = generationOf(this.leaderEpoch)
    this.#skips = skipIdRecords(state.highestIds)
    for (const record of this.#skips) state.apply(record)
  }

  async #offset(timestamp: number): Promise<Offset> {
    const { error, offset } = await this.#deps.broker.listOffset(
      this.topicPartition,
      timestamp,
      this.leaderEpoch,
      'readUncommitted',
    )
    requireSuccess(error)
    return offset
  }

  async #readToEnd(): Promise<void> {
    const end = await this.#offset(specialTimestamps.latest)
    if (this.#position >= end) return
    this.#position = Math.max(this.#position, await this.#offset(specialTimestamps.earliest))
    while (this.#position < end) {
      const batches = await this.#fetch()
      // Compaction may have removed the last records below the end.
      if (batches.length === 0) this.#position = end
      for (const batch of batches) await this.#applyBatch(batch)
      if (this.#position < end) await setImmediate()
    }
  }

  /**
   * Fetches the next batches. It uses read_uncommitted isolation, as other registries do, so that all registries see
   * the same contents of the topic.
   */
  async #fetch(): Promise<readonly Buffer[]> {
    const { topicPartition, leaderEpoch: currentLeaderEpoch } = this
    const partitions = [
      { topicPartition, currentLeaderEpoch, fetchOffset: this.#position, lastFetchedEpoch: -1, maxBytes: readBytes },
    ]
    const [result] = await this.#deps.broker.fetch(
      { maxWaitMs: 0, minBytes: 0, maxBytes: readBytes, isolation: 'readUncommitted', rack: '', partitions },
      neverAborted,
    )
    requireSuccess(result?.error)
    const records = result?.records ?? []
    const { batches } = splitBatches(Buffer.concat(records))
    releaseAll(records)
    return batches
  }

  async #applyBatch(batch: Buffer): Promise<void> {
    if (codecOf(batch) !== 0) await loadCodecs()
    // A batch is applied without yielding, so that no request sees half of a change.
    for (const record of isControl(batch) ? [] : eachRecord(batch))
      if (record.offset >= this.#position) this.#apply(record)
    this.#position = nextOffset(batch)
    this.#generation = generationOf(partitionLeaderEpoch(batch))
    this.#skips = []
  }

  #apply({ offset, key, value, headers }: LogRecord): void {
    const { state } = this.catalog
    state.hasForeignOwner = !headers.some(
      (header) => header.key === ownHeader && header.value?.toString() === this.topicPartition.topicId,
    )
    try {
      state.apply({ key: key?.toString() ?? '', value: value?.toString() ?? null })
    } catch (error) {
      // One malformed record must not make all other schemas unavailable.
      this.#deps.logger.warn(
        { topic: schemasTopic, offset, reason: messageOf(error).slice(0, 200) },
        'skipped a malformed record of the schema registry',
      )
    }
  }
}

function requireSuccess(error: ErrorName = 'UNKNOWN_SERVER_ERROR', message?: string | null): void {
  if (error !== 'NONE') throw new ApiError(error, message ?? `The topic "${schemasTopic}" is unavailable (${error}).`)
}
