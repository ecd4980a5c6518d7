/**
 * Restores local state from changelog topics: once before a task starts, and continuously for standby replicas. State
 * that is too old is discarded first, because tombstones that it has missed may have been compacted away, and deleted
 * keys would reappear (KIP-1259).
 */
import {
  type LeaderEpoch,
  type Millis,
  type Offset,
  type Timestamp,
  type TopicId,
  zeroUuid,
} from '../../../common/ids.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ConsumerOptions } from '../../../client/consumer/consumer-options.ts'
import { currentEpochEnd } from '../../../client/consumer/epoch-ends.ts'
import { Fetcher } from '../../../client/consumer/fetcher.ts'
import type { ConsumedRecord, RecordChunk } from '../../../client/consumer/fetched-batches.ts'
import { ResponseError } from '../../../client/errors.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { Operation } from '../../../../storage/leveldb/database.ts'
import { keyText } from '../../../common/key-text.ts'
import { rowAhead, storedRow } from '../core/rows-ahead.ts'
import {
  type ChangelogPosition,
  entryKey,
  entryPrefix,
  type StateDatabase,
  type StorePartition,
} from './state-database.ts'

/** An offset range of a changelog. The default is everything that the changelog currently contains. */
export interface Extent {
  /** The first offset. It is set only for look-ahead rows, which exclude earlier records. */
  readonly from?: Offset | undefined
  readonly to?: Offset | undefined
}

interface Restore extends StorePartition {
  readonly prefix: Buffer
  readonly extent: Extent
  topicId: TopicId
  /** Offset of the next record. */
  offset: Offset
  leaderEpoch?: LeaderEpoch | undefined
  /** The offset to stop at, or Infinity to follow the changelog. */
  end: Offset
  /** The time when the state was last up to date, or when its first record was read. */
  at: Timestamp
  /** Called when reading ends, because the state has reached `end` or is no longer needed. */
  stop: () => void
}

const timeoutMs: Millis = 30_000
/** Kafka's default of `delete.retention.ms`. */
const defaultRetentionMs: Millis = 86_400_000
/** Each write becomes a LevelDB table, and a few large tables compact three times as fast as many small ones. */
const writeBytes = 32 << 20

/**
 * Reads changelogs into the state database. It must be closed, and needs a dedicated `Cluster`, because its long polls
 * block the connections.
 */
export class ChangelogReader {
  readonly #cluster: Cluster
  readonly #database: StateDatabase
  readonly #consumer: Fetcher
  readonly #restores = new Map<string, Restore>()
  /** The restores that have advanced since the last write. Their pending changes are in `#operations`. */
  readonly #unwritten = new Set<Restore>()
  #operations: Operation[] = []
  #bytes = 0
  /** The most recent write. Reading continues while it is in flight. */
  #written: Promise<void> = Promise.resolve()
  readonly #onFailure: (error: unknown) => void
  #isClosed = false
  /** The number of records restored so far. */
  restored = 0

  constructor(
    cluster: Cluster,
    database: StateDatabase,
    onFailure: (error: unknown) => void,
    prepare?: ConsumerOptions['prepare'],
  ) {
    this.#cluster = cluster
    this.#database = database
    this.#onFailure = onFailure
    this.#consumer = new Fetcher(cluster, {
      isolation: 'readCommitted',
      maxBytes: 8 << 20,
      maxBufferedBytes: 16 << 20,
      prepare,
      retryTimeoutMs: Infinity,
      onOutOfRange: (partition) => this.#restart(partition),
    })
    void this.#run()
  }

  /**
   * Restores a store, and resolves when it has reached the end of `extent` or `stop` is called. By default it waits for
   * open transactions too, because a crashed process may have committed one whose markers are not written yet.
   */
  async restore(target: StorePartition, extent: Extent = {}): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#start(target, extent, resolve).catch(reject)
    })
  }

  /** Follows a changelog until `restore` or `stop` is called. */
  follow(target: StorePartition): Promise<void> {
    return this.#start(target, { to: Infinity }, () => undefined)
  }

  /** Stops restoring and following all changelogs. */
  stop(): void {
    for (const reading of this.#restores.values()) this.#end(reading)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  close(): void {
    this.#isClosed = true
    this.stop()
    this.#consumer.close()
  }

  async #start(target: StorePartition, extent: Extent, stop: () => void): Promise<void> {
    const { from, to } = extent
    const changelog = changelogOf(target)
    const key = partitionKey(changelog)
    const earlier = this.#restores.get(key)
    if (earlier !== undefined) this.#end(earlier)
    const reading: Restore = {
      ...target,
      prefix: entryPrefix(target),
      extent,
      stop,
      topicId: zeroUuid,
      offset: -1,
      end: Infinity,
      at: this.#cluster.deps.clock.now(),
    }
    this.#restores.set(key, reading)
    const { id: topicId } = await this.#cluster.retryTopic(timeoutMs, () => this.#cluster.topic(changelog.topic))
    const [start, last] = await this.#bounds(changelog)
    const first = Math.max(start, from ?? start)
    const tombstoneMs = await this.#tombstoneMs(changelog.topic)
    const stored = this.#database.position(target)
    const isOfHistory = stored?.topicId === topicId && (await this.#isOfCurrentHistory(changelog, stored))
    if (this.#restores.get(key) !== reading) return
    reading.topicId = topicId
    reading.end = to === undefined ? last : Math.max(to, first)
    const isUsable =
      isOfHistory &&
      stored.offset >= first &&
      stored.offset <= Math.min(reading.end, last) &&
      reading.at - stored.at < tombstoneMs
    if (!isUsable) await this.#database.clear(target)
    reading.offset = isUsable ? stored.offset : first
    reading.leaderEpoch = isUsable ? stored.leaderEpoch : undefined
    if (reading.offset < reading.end) {
      if (isUsable) reading.at = stored.at
      if (this.#restores.get(key) === reading) this.#consumer.assign([{ ...changelog, offset: reading.offset }])
      return
    }
    this.#unwritten.add(reading)
    this.#write()
    await this.#written
    this.#end(reading)
  }

  /** A recovered cluster keeps its topic ids, and writes other records at the offsets that it has lost. */
  async #isOfCurrentHistory(
    changelog: NamedPartition,
    { offset, leaderEpoch = -1 }: ChangelogPosition,
  ): Promise<boolean> {
    if (leaderEpoch < 0) return false
    const end = await currentEpochEnd(this.#cluster, changelog, leaderEpoch, timeoutMs)
    return end === undefined || (end.epoch === leaderEpoch && end.endOffset >= offset)
  }

  /** Restarts a restore after records of a table were deleted before they could be read. */
  #restart(partition: NamedPartition): void {
    const reading = this.#restores.get(partitionKey(partition))
    if (reading === undefined) return
    const { store, extent, stop } = reading
    reading.stop = () => undefined
    this.#start({ store, partition: partition.partition }, extent, stop).catch(this.#onFailure)
  }

  /** Returns the log start offset and the high watermark. */
  async #bounds(changelog: NamedPartition): Promise<readonly [Offset, Offset]> {
    return this.#cluster.retry(timeoutMs, async () => {
      const [bounds] = await partitionBounds(this.#cluster, [changelog], timeoutMs)
      if (bounds === undefined || bounds.start === null || bounds.end === null)
        throw new ResponseError('LEADER_NOT_AVAILABLE', '', null, changelog)
      return [bounds.start, bounds.end]
    })
  }

  async #tombstoneMs(topic: string): Promise<Millis> {
    const configs = await describeConfigs(this.#cluster, { type: 'topic', name: topic }, timeoutMs).catch(() => [])
    return Number(configs.find(({ name }) => name === 'delete.retention.ms')?.value ?? defaultRetentionMs)
  }

  #end(reading: Restore): void {
    const { topic, partition } = changelogOf(reading)
    if (this.#restores.get(partitionKey({ topic, partition })) === reading) {
      this.#restores.delete(partitionKey({ topic, partition }))
      this.#consumer.unassign(topic, partition)
    }
    if (this.#unwritten.has(reading)) this.#write()
    reading.stop()
  }

  async #run(): Promise<void> {
    try {
      for (;;) {
        const chunk = await this.#consumer.next()
        if (chunk === undefined) return
        const reading = this.#restores.get(partitionKey(chunk))
        if (reading !== undefined) await this.#add(reading, chunk)
      }
    } catch (error) {
      this.#onFailure(error)
    }
  }

  async #add(reading: Restore, { records, nextOffset, highWatermark, leaderEpoch }: RecordChunk): Promise<void> {
    for (const record of records) {
      if (record.offset >= reading.end) break
      const operation = toOperation(reading, record)
      if (operation === undefined) continue
      this.#operations.push(operation)
      this.#bytes += operation.key.length + (record.value?.length ?? 0)
    }
    this.#unwritten.add(reading)
    this.restored += records.length
    reading.offset = Math.min(nextOffset, reading.end)
    if (leaderEpoch >= 0) reading.leaderEpoch = leaderEpoch
    const isDone = nextOffset >= reading.end
    const isComplete = isDone || nextOffset >= highWatermark
    if (isComplete) reading.at = this.#cluster.deps.clock.now()
    if (isComplete || this.#bytes >= writeBytes) {
      await this.#written
      this.#write()
    }
    if (!isDone) return
    await this.#written
    this.#end(reading)
  }

  #write(): void {
    const operations = this.#operations
    const positions = Array.from(this.#unwritten, ({ store, partition, topicId, offset, leaderEpoch, at }) => ({
      store,
      partition,
      topicId,
      offset,
      leaderEpoch,
      at,
    }))
    this.#operations = []
    this.#bytes = 0
    this.#unwritten.clear()
    this.#written = this.#database.write(operations, positions).catch(this.#onFailure)
  }
}

function changelogOf({ store, partition }: StorePartition): NamedPartition {
  return { topic: store.changelog, partition }
}

/** Converts a changelog record to a database operation. Returns undefined for a record without a key. */
function toOperation({ store, prefix, extent }: Restore, record: ConsumedRecord): Operation | undefined {
  const { key, offset } = record
  const value = storedRow(store, record)
  if (key === null) return undefined
  const full = store.isTable ? entryKey(prefix, 0, keyText(key)) : Buffer.concat([prefix, key])
  if (value === null) return { type: 'del', key: full }
  return { type: 'put', key: full, value: extent.from === undefined ? value : rowAhead(offset, value) }
}
