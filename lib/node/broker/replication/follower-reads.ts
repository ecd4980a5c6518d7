/**
 * Reads records for one follower. Cached records are returned immediately, and disk reads run in the background, so no
 * response waits for the disk and a lagging partition does not delay the others. The bytes that are read but not sent
 * yet are bounded.
 */
import type { LeaderEpoch, Offset } from '../../../common/ids.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import type { FetchPosition } from '../../replication/fetch-messages.ts'
import { type LogSlice, type ReadLimits, StorageError } from '../../../../storage/types.ts'
import type { Replica } from './replicator.ts'

/** A disk read. Its result is valid only while the follower's position is unchanged. */
interface DiskRead {
  readonly leaderEpoch: LeaderEpoch
  readonly from: Offset
  /** The bytes charged to the buffer limit: the requested size while the read is pending, and then the actual size. */
  bytes: number
  /** The result, or undefined until the read has finished. */
  slice: LogSlice | undefined
}

/** Size limits for disk reads. */
export interface DiskReadLimits {
  /** The maximum size of one read. */
  readonly readBytes: number
  /** The maximum total size of all reads that are pending or not sent yet. */
  readonly bufferedBytes: number
}

/** The backoff after a failed read. */
const backoffMs = 1000

/** The reads of one follower session. */
export class FollowerReads<Key extends object> {
  readonly #clock: Clock
  readonly #logger: Logger
  /** Called when `read` may return records of the partition. */
  readonly #wake: (key: Key) => void
  readonly #reads = new Map<Key, DiskRead>()
  /** The partitions that are backing off after a failed read. */
  readonly #paused = new Set<Key>()
  /** Partitions whose failure was logged. */
  readonly #logged = new Set<Key>()
  /** The partitions that cannot be read until the results of other reads have been sent. */
  #waiting = new Set<Key>()
  #bufferedBytes = 0
  #closed = false

  constructor(clock: Clock, logger: Logger, wake: (key: Key) => void) {
    this.#clock = clock
    this.#logger = logger
    this.#wake = wake
  }

  /** Returns the records that can be sent now. If it returns undefined, `wake` is called once records are available. */
  read(
    key: Key,
    replica: Replica,
    { fetchOffset: from, leaderEpoch }: FetchPosition,
    limits: ReadLimits,
    { readBytes, bufferedBytes }: DiskReadLimits,
  ): LogSlice | undefined {
    if (this.#paused.has(key)) return undefined
    const read = this.#reads.get(key)
    if (read !== undefined && read.from === from && read.leaderEpoch === leaderEpoch) {
      if (read.slice === undefined) return undefined
      this.#remove(key, read)
      if (read.slice.nextOffset <= limits.endOffset) return read.slice
    }
    const cached = this.#readCached(key, replica, from, limits)
    if (cached !== undefined || this.#paused.has(key)) return cached
    if (this.#reads.size > 0 && this.#bufferedBytes + readBytes > bufferedBytes) this.#waiting.add(key)
    else this.#readDisk(key, replica, { leaderEpoch, from, bytes: readBytes, slice: undefined }, limits.endOffset)
    return undefined
  }

  /** Drops all reads and stops calling `wake`. */
  close(): void {
    this.#closed = true
    this.#reads.clear()
    this.#waiting.clear()
  }

  /** Drops the state of a partition that the follower no longer fetches. */
  forget(key: Key): void {
    const read = this.#reads.get(key)
    if (read !== undefined) this.#remove(key, read)
    this.#waiting.delete(key)
    this.#logged.delete(key)
  }

  #readCached(key: Key, replica: Replica, from: Offset, limits: ReadLimits): LogSlice | undefined {
    try {
      return replica.readCached(from, limits)
    } catch (error) {
      this.#failed(key, replica, error)
      return undefined
    }
  }

  #readDisk(key: Key, replica: Replica, read: DiskRead, endOffset: Offset): void {
    const before = this.#reads.get(key)
    if (before !== undefined) this.#remove(key, before)
    this.#reads.set(key, read)
    this.#bufferedBytes += read.bytes
    replica.read(read.from, { maxBytes: read.bytes, endOffset, atLeastOne: true }).then(
      (slice) => {
        if (this.#reads.get(key) !== read) return
        this.#bufferedBytes += slice.sizeBytes - read.bytes
        read.bytes = slice.sizeBytes
        read.slice = slice
        this.#logged.delete(key)
        this.#wake(key)
      },
      (error: unknown) => {
        if (this.#reads.get(key) === read) this.#remove(key, read)
        if (!this.#closed) this.#failed(key, replica, error)
      },
    )
  }

  #remove(key: Key, read: DiskRead): void {
    this.#reads.delete(key)
    this.#bufferedBytes -= read.bytes
    const waiting = this.#waiting
    if (waiting.size === 0) return
    this.#waiting = new Set()
    for (const waitingKey of waiting) this.#wake(waitingKey)
  }

  #failed(key: Key, replica: Replica, error: unknown): void {
    if (!(error instanceof StorageError)) throw error
    // A closed log is about to be deleted or opened again.
    if (error.kind !== 'closed' && !this.#logged.has(key)) {
      this.#logged.add(key)
      const { topicName, topicPartition } = replica
      this.#logger.warn(
        { partition: `${topicName}-${topicPartition.partition}`, err: error },
        'could not read records for a follower, retrying',
      )
    }
    this.#paused.add(key)
    this.#clock.after(backoffMs, () => {
      this.#paused.delete(key)
      if (!this.#closed) this.#wake(key)
    })
  }
}
