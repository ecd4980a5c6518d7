/**
 * Reserves disk space for use when the disk is full. Releasing the reserve lets the index database reopen, so that
 * deletions, votes and metadata can still be written and deleting a topic frees space. Available space is tested by
 * writing, because the number of free bytes does not account for quotas, inodes and other processes.
 */
import { mkdir, readdir, rm, stat, statfs, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { storageError } from '../leveldb/database.ts'

/** An amount of disk space. */
export interface Space {
  readonly bytes: number
  readonly inodes: number
}

/** The free space according to the file system. A write of that size may still fail. */
export interface FreeSpace {
  readonly total: Space
  /** The space that would be free if the whole reserve were held. It may be negative. */
  readonly aboveReserve: Space
}

/** A reserve of disk space. Tests implement this interface to simulate other disks. */
export interface SpaceReserve {
  /** Reserves the space if the disk has room for the reserve plus `spareBytes`. Returns false otherwise. */
  hold(spareBytes: number): Promise<boolean>
  /**
   * Frees the reserve so that the databases can reopen. Returns false if nothing was reserved and the disk is too full.
   */
  release(): Promise<boolean>
  free(): Promise<FreeSpace>
}

/** The reserve is split into several files so that it reserves inodes as well. */
const files = 16
/** The space that LevelDB needs to open, in addition to the tables that it builds from its write-ahead logs. */
const openingBytes = 1 << 20

const unlimited: Space = { bytes: Infinity, inodes: Infinity }

/** The reserve of an in-memory store, which always has space. */
export const unlimitedReserve: SpaceReserve = {
  hold: () => Promise.resolve(true),
  release: () => Promise.resolve(true),
  free: () => Promise.resolve({ total: unlimited, aboveReserve: unlimited }),
}

/** A reserve that consists of files in the data directory. */
export class DiskReserve implements SpaceReserve {
  readonly #directory: string
  readonly #folder: string
  readonly #fileBytes: number
  #isHeld = false

  constructor(directory: string, bytes: number) {
    this.#directory = directory
    this.#folder = join(directory, 'samsa-reserve')
    this.#fileBytes = Math.ceil(bytes / files)
  }

  async hold(spareBytes: number): Promise<boolean> {
    // Do not try to write if the file system reports too little space, because that would fill the disk for other
    // processes.
    if ((await this.free()).total.bytes < (await this.#missing()).bytes + spareBytes) return false
    if (spareBytes > 0 && !(await this.#canWrite(spareBytes))) return false
    if (this.#fileBytes === 0) return true
    this.#isHeld = await this.#writeFiles()
    return this.#isHeld
  }

  async release(): Promise<boolean> {
    const wasHeld = this.#isHeld
    this.#isHeld = false
    // Even if the reserve is not held, an earlier process may have left a part of it.
    await rm(this.#folder, { recursive: true, force: true })
    return wasHeld || this.#canWrite((await this.#logBytes()) + openingBytes)
  }

  async #writeFiles(): Promise<boolean> {
    // Avoid `recursive` here: with that option, Node.js reports exhausted inodes as ENOENT.
    const exists = await stat(this.#folder).catch(() => undefined)
    if (exists === undefined && !(await fits(mkdir(this.#folder), this.#folder))) return false
    for (let i = 0; i < files; i++) {
      const path = join(this.#folder, String(i))
      const stats = await stat(path).catch(() => undefined)
      if (stats?.size !== this.#fileBytes && !(await tryWrite(path, this.#fileBytes))) {
        await rm(this.#folder, { recursive: true, force: true })
        return false
      }
    }
    return true
  }

  /** Whether this many bytes can be written now. */
  async #canWrite(bytes: number): Promise<boolean> {
    const path = join(this.#directory, 'samsa-reserve.try')
    try {
      return await tryWrite(path, bytes)
    } finally {
      await rm(path, { force: true })
    }
  }

  /** Size of LevelDB's write-ahead log. */
  async #logBytes(): Promise<number> {
    const folder = join(this.#directory, 'index')
    let bytes = 0
    for (const file of await readdir(folder)) {
      if (!file.endsWith('.log')) continue
      // The database is still open, so a compaction may delete the file after it has been listed.
      const stats = await stat(join(folder, file)).catch(() => undefined)
      bytes += stats?.size ?? 0
    }
    return bytes
  }

  /** Returns the part of the reserve that is not on disk. The files survive a restart. */
  async #missing(): Promise<Space> {
    let [bytes, inodes] = [0, 0]
    for (let i = 0; i < files && this.#fileBytes > 0; i++) {
      const stats = await stat(join(this.#folder, String(i))).catch(() => undefined)
      bytes += Math.max(0, this.#fileBytes - (stats?.size ?? 0))
      if (stats === undefined) inodes++
    }
    // Without any file, the folder is missing too.
    return { bytes, inodes: inodes === files ? files + 1 : inodes }
  }

  async free(): Promise<FreeSpace> {
    const missing = this.#isHeld ? { bytes: 0, inodes: 0 } : await this.#missing()
    const stats = await statfs(this.#directory)
    // A file system without a limit on inodes reports a total of 0.
    const [bytes, inodes] = [stats.bavail * stats.bsize, stats.files > 0 ? stats.ffree : Infinity]
    return { total: { bytes, inodes }, aboveReserve: { bytes: bytes - missing.bytes, inodes: inodes - missing.inodes } }
  }
}

/** Pseudorandom file contents, so that a compressing file system still allocates the full size. */
const piece = Buffer.alloc(64 << 10)
for (let i = 0, x = 1; i < piece.length; i++) piece[i] = (x = Math.imul(x, 1_103_515_245) + 12_345) >>> 16

/** Writes a file of the given size. Returns false if the disk is full. */
async function tryWrite(path: string, bytes: number): Promise<boolean> {
  const pieces = Array.from({ length: Math.ceil(bytes / piece.length) }, (_, i) =>
    piece.subarray(0, Math.min(piece.length, bytes - i * piece.length)),
  )
  return fits(writeFile(path, pieces), path)
}

/** Waits for the creation of `path`. Returns false if it failed because the disk is full. */
async function fits(creating: Promise<unknown>, path: string): Promise<boolean> {
  try {
    await creating
    return true
  } catch (error) {
    const failure = storageError(error, `writing ${path}`)
    if (failure.kind === 'full') return false
    throw failure
  }
}
