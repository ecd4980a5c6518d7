/**
 * Tails a file. The file is identified by its inode, its first bytes and the last bytes read, because log rotation
 * changes its name and many logs start with the same lines.
 */
import { createWriteStream, type Stats } from 'node:fs'
import { type FileHandle, mkdtemp, open, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { createGunzip } from 'node:zlib'
import { crc32c } from '../../../../common/crc32c.ts'
import { flushDescriptor } from '../../../../platform/durable-files.ts'

/** A read position together with a fingerprint that identifies the file. */
export interface FileMark {
  readonly position: number
  /** Undefined in offsets written by Kafka Connect or by earlier versions of Samsa. */
  readonly inode?: number
  /** The length and checksum of the file's first bytes. They never extend past `position`. */
  readonly head?: string
  /** The length and checksum of the bytes just before `position`. */
  readonly tail?: string
  /** The file's modification time. */
  readonly changedMs?: number
}

/** The maximum length of the head and tail fingerprints. */
const fingerprintBytes = 1024
/** The minimum fingerprint length that identifies a file. Different files may well share a shorter prefix. */
export const minFingerprintBytes = 256

const nothing: Buffer = Buffer.alloc(0)

/** An open file and its read position, which starts at 0. */
export class FollowedFile {
  readonly inode: number
  readonly #handle: FileHandle
  #position = 0
  /** The first and the last `fingerprintBytes` of the data before the position. */
  #first = nothing
  #last = nothing
  /** The file's size and modification time when the fingerprint was last verified. */
  #compared = ''
  #changedMs: number
  /** The monotonic time at which the file was opened or last had new data. */
  activeAt: number

  private constructor(handle: FileHandle, { ino, mtimeMs }: Stats, now: number) {
    this.#handle = handle
    this.inode = ino
    this.#changedMs = mtimeMs
    this.activeAt = now
  }

  /** Opens a file, or returns undefined if it does not exist. */
  static async open(path: string, now: number): Promise<FollowedFile | undefined> {
    try {
      const handle = await open(path)
      const stats = await handle.stat()
      return new FollowedFile(path.endsWith('.gz') ? await decompress(handle) : handle, stats, now)
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === 'ENOENT') return undefined
      throw error
    }
  }

  get position(): number {
    return this.#position
  }

  get mark(): Required<FileMark> {
    const [head, tail] = [digest(this.#first), digest(this.#last)]
    return { position: this.#position, inode: this.inode, head, tail, changedMs: this.#changedMs }
  }

  /**
   * Resumes at a mark taken from this file or from the original of a copy. Returns false if the fingerprint differs.
   */
  async resume(mark: FileMark): Promise<boolean> {
    if (!(await this.#matches(mark))) return false
    // Keep the fingerprint, so that `read` detects it if the file is truncated later.
    const { position } = mark
    this.#first = await this.#bytes(0, Math.min(position, fingerprintBytes))
    this.#last = await this.#bytes(Math.max(0, position - fingerprintBytes), position)
    this.#position = position
    this.#compared = ''
    return true
  }

  /** Rewinds to the start of the file. */
  restart(): void {
    this.#position = 0
    this.#first = this.#last = nothing
  }

  /** Moves the position past these bytes, which must start at the current position. */
  advance(bytes: Buffer): void {
    this.#position += bytes.length
    if (this.#first.length < fingerprintBytes)
      this.#first = Buffer.concat([this.#first, bytes.subarray(0, fingerprintBytes - this.#first.length)])
    this.#last = Buffer.concat([this.#last, bytes.subarray(-fingerprintBytes)]).subarray(-fingerprintBytes)
  }

  /** Reads the bytes after the position. Returns undefined if the file was truncated, even if it has been refilled. */
  async read(buffer: Buffer): Promise<Buffer | undefined> {
    const { bytesRead } = await this.#handle.read(buffer, 0, buffer.length, this.#position)
    const { size, mtimeMs } = await this.#handle.stat()
    const state = `${size} ${mtimeMs}`
    if (state !== this.#compared) {
      if (!(await this.#matches(this.mark))) return undefined
      // A committed position must not cover bytes that a power loss can take back: the file would look new.
      await flushDescriptor(this.#handle.fd)
      this.#compared = state
      this.#changedMs = mtimeMs
    }
    return buffer.subarray(0, bytesRead)
  }

  /** Reads the first bytes of the file. */
  start(length: number): Promise<Buffer> {
    return this.#bytes(0, length)
  }

  /** Returns a mark for recognizing a copy. Its head includes bytes that have not been consumed yet. */
  async copyMark(): Promise<FileMark> {
    return { position: this.#position, head: digest(await this.start(fingerprintBytes)), tail: digest(this.#last) }
  }

  async isDeleted(): Promise<boolean> {
    return (await this.#handle.stat()).nlink === 0
  }

  close(): Promise<void> {
    return this.#handle.close()
  }

  /** Returns whether the file's content matches a mark's fingerprint. */
  async #matches({ position, head = none, tail = none }: FileMark): Promise<boolean> {
    const { size } = await this.#handle.stat()
    if (size < position) return false
    const [first, last] = [head, tail].map((fingerprint) => Number.parseInt(fingerprint)) as [number, number]
    return digest(await this.start(first)) === head && digest(await this.#bytes(position - last, position)) === tail
  }

  async #bytes(from: number, to: number): Promise<Buffer> {
    const { buffer, bytesRead } = await this.#handle.read(Buffer.alloc(to - from), 0, to - from, from)
    return buffer.subarray(0, bytesRead)
  }
}

/** Decompresses a gzip file into an unlinked temporary file. A corrupt archive yields its readable prefix. */
async function decompress(packed: FileHandle): Promise<FileHandle> {
  const folder = await mkdtemp(join(tmpdir(), 'samsa-'))
  const path = join(folder, 'log')
  try {
    await pipeline(packed.createReadStream(), createGunzip(), createWriteStream(path)).catch(() => undefined)
    return await open(path)
  } finally {
    await rm(folder, { recursive: true })
  }
}

function digest(bytes: Buffer): string {
  return `${bytes.length}:${crc32c(bytes)}`
}

const none = digest(nothing)
