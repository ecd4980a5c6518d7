/**
 * The local state of one process: a single LevelDB database for all its tasks. Each write also records the changelog
 * offsets that it covers, so that only the remainder has to be restored after a crash.
 */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import type { LeaderEpoch, Offset, Timestamp, TopicId } from '../../../common/ids.ts'
import type { Clock, Random } from '../../../common/deps.ts'
import {
  type Database,
  type DatabaseSizes,
  type KeyRange,
  openLevel,
  type Operation,
} from '../../../../storage/leveldb/database.ts'
import { StorageError } from '../../../../storage/types.ts'
import { keySize, keyText, writeKey } from '../../../common/key-text.ts'
import { lastBucket, type Store } from '../core/types.ts'
import { beginChain, type ChainedWrite } from './write-chain.ts'

/** One partition of a store, which corresponds to one partition of its changelog. */
export interface StorePartition {
  readonly store: Store
  readonly partition: number
}

/** The changelog position up to which the local state is complete. */
export interface ChangelogPosition {
  readonly topicId: TopicId
  readonly offset: Offset
  /** The leader epoch in which the changelog had this offset. Versions before 0.9 stored none. */
  readonly leaderEpoch?: LeaderEpoch | undefined
  /** The time when the state was last up to date with its changelog. */
  readonly at: Timestamp
}

/** The position of one partition of a store. */
export interface StoredPosition extends StorePartition, ChangelogPosition {}

/** LevelDB settings for a database of a few GB with low memory use. */
const sizes: DatabaseSizes = {
  writeBufferBytes: 4 << 20,
  blockCacheBytes: 16 << 20,
  blockBytes: 4096,
  maxFileBytes: 8 << 20,
  maxOpenFiles: 500,
}

const bucketBytes = 6
const idKey = Buffer.from('\0id')
const positionPrefix = '\0position\0'

/** Returns the key prefix of all entries of a store partition. */
export function entryPrefix({ store, partition }: StorePartition): Buffer {
  const prefix = Buffer.from(`${store.name}\0....`)
  prefix.writeUInt32BE(partition, prefix.length - 4)
  return prefix
}

/** Builds the database key of an entry. The changelog uses the same key without the prefix. */
export function entryKey(prefix: Buffer, bucket: number, key: string): Buffer {
  const bytes = Buffer.allocUnsafe(prefix.length + bucketBytes + keySize(key))
  prefix.copy(bytes)
  bytes.writeUIntBE(bucket, prefix.length, bucketBytes)
  writeKey(key, bytes, prefix.length + bucketBytes)
  return bytes
}

/** Parses a key that `entryKey` built. */
export function parseEntryKey(prefix: Buffer, bytes: Buffer): { readonly bucket: number; readonly key: string } {
  return {
    bucket: bytes.readUIntBE(prefix.length, bucketBytes),
    key: keyText(bytes.subarray(prefix.length + bucketBytes)),
  }
}

/** Returns the key range of the buckets in [from, to). */
export function bucketRange(prefix: Buffer, from: number, to = Infinity): KeyRange {
  return { gte: entryKey(prefix, from, ''), lt: entryKey(prefix, Math.min(to, lastBucket + 1), '') }
}

/** The state database. Only one process can open it at a time. */
export class StateDatabase {
  /** The database's id, used for static group membership. It starts with the creation time, so ids sort by age. */
  readonly id: string
  readonly folder: string
  readonly #database: Omit<Database, 'write' | 'clear'>
  readonly #write: ChainedWrite
  readonly #positions: Map<string, ChangelogPosition>
  /** Writes are serialized, so that a position is never stored before the entries that it covers. */
  #writing: Promise<void> = Promise.resolve()

  private constructor(
    folder: string,
    database: Database,
    write: ChainedWrite,
    id: string,
    positions: Map<string, ChangelogPosition>,
  ) {
    this.folder = folder
    this.#database = database
    this.#write = write
    this.id = id
    this.#positions = positions
  }

  /** Opens the first numbered folder in `parent` (0, 1, …) that no other process has locked. Throws StorageError. */
  static async openFree(parent: string, clock: Clock, random: Random): Promise<StateDatabase> {
    for (let number = 0; ; number++) {
      const folder = join(parent, String(number))
      await mkdir(folder, { recursive: true })
      try {
        return await StateDatabase.#load(folder, await openLevel(folder, true, sizes), clock, random)
      } catch (error) {
        if (!(error instanceof StorageError) || error.kind !== 'locked') throw error
      }
    }
  }

  static async #load(folder: string, database: Database, clock: Clock, random: Random): Promise<StateDatabase> {
    const id = (await database.get(idKey))?.toString() ?? `${clock.now().toString(36)}-${random.uuid().slice(0, 8)}`
    await database.write([{ type: 'put', key: idKey, value: Buffer.from(id) }], true)
    const positions = new Map<string, ChangelogPosition>()
    const all = { gte: Buffer.from(positionPrefix), lt: Buffer.from('\0position\x01') }
    // A store without a position is cleared, and restored from its changelog.
    const write = await beginChain(database, all)
    for await (const pairs of database.scan(all, false))
      for (const [key, value] of pairs) positions.set(key.toString(), JSON.parse(value.toString()) as ChangelogPosition)
    return new StateDatabase(folder, database, write, id, positions)
  }

  /** Returns the stored changelog position, or undefined if there is none. */
  position(target: StorePartition): ChangelogPosition | undefined {
    return this.#positions.get(positionKey(target))
  }

  getSync(key: Buffer): Buffer | undefined {
    return this.#database.getSync(key)
  }

  scan(range: KeyRange, keysOnly: boolean): AsyncIterable<readonly (readonly [Buffer, Buffer])[]> {
    return this.#database.scan(range, keysOnly)
  }

  /** Writes atomically but without fsync. Anything lost in a power failure is restored from the changelogs. */
  async write(operations: readonly Operation[], positions: readonly StoredPosition[]): Promise<void> {
    const all = [...operations]
    for (const position of positions) {
      const { topicId, offset, leaderEpoch, at } = position
      const value = Buffer.from(JSON.stringify({ topicId, offset, leaderEpoch, at }))
      all.push({ type: 'put', key: Buffer.from(positionKey(position)), value })
      this.#positions.set(positionKey(position), { topicId, offset, leaderEpoch, at })
    }
    await this.#enqueue(() => this.#write(all))
  }

  /** Deletes the state of a store partition. */
  async clear(target: StorePartition): Promise<void> {
    this.#positions.delete(positionKey(target))
    await this.#enqueue(async () => {
      await this.#write([{ type: 'del', key: Buffer.from(positionKey(target)) }])
      for await (const pairs of this.#database.scan(bucketRange(entryPrefix(target), 0), true))
        await this.#write(pairs.map(([key]) => ({ type: 'del', key })))
    })
  }

  #enqueue(work: () => Promise<void>): Promise<void> {
    return (this.#writing = this.#writing.then(work))
  }

  async close(): Promise<void> {
    await this.#writing.catch(() => undefined)
    await this.#database.close()
  }
}

function positionKey({ store, partition }: StorePartition): string {
  return `${positionPrefix}${store.name}\0${partition}`
}
