/** Append-only files in a directory. Only the most recently used ones are kept open. */
import { close, fdatasync, ftruncateSync, openSync, readSync, readv, writev, writevSync } from 'node:fs'
import { readdir, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { removePath, renamePath, syncDirectory } from '../../lib/platform/files.ts'
import type { GrowingFile, FileFolder } from './folder.ts'

const maxOpenFiles = 64

/** A FileFolder that is backed by an existing directory. */
export class DiskFolder implements FileFolder {
  readonly #path: string
  /** Open files, the least recently used first. */
  readonly #open = new Set<DiskFile>()
  readonly #files = new Map<string, DiskFile>()

  constructor(path: string) {
    this.#path = path
  }

  async list(): Promise<readonly { readonly name: string; readonly bytes: number }[]> {
    const names = await readdir(this.#path)
    return Promise.all(names.map(async (name) => ({ name, bytes: (await stat(join(this.#path, name))).size })))
  }

  open(name: string): GrowingFile {
    return this.#file(name, 'r+')
  }

  create(name: string): GrowingFile {
    const file = this.#file(name, 'w+')
    file.descriptor()
    return file
  }

  async remove(name: string): Promise<void> {
    await removePath(join(this.#path, name), { force: true })
    this.#files.get(name)?.retire()
    this.#files.delete(name)
  }

  async rename(name: string, newName: string): Promise<GrowingFile> {
    // Close the files first, because Windows cannot replace an open file. On Windows, the rename is retried until they
    // are closed.
    for (const staleName of [name, newName]) this.#files.get(staleName)?.retire()
    await renamePath(join(this.#path, name), join(this.#path, newName))
    this.#files.delete(name)
    return this.open(newName)
  }

  sync(): Promise<void> {
    return syncDirectory(this.#path)
  }

  close(): void {
    for (const file of this.#open) file.retire()
  }

  #file(name: string, flags: string): DiskFile {
    const file = new DiskFile(join(this.#path, name), flags, this.#open)
    this.#files.set(name, file)
    return file
  }
}

class DiskFile implements GrowingFile {
  readonly #path: string
  #flags: string
  readonly #open: Set<DiskFile>
  #descriptor: number | undefined
  /** The number of calls in flight in the thread pool. Invariant: the descriptor stays open during a call. */
  #calls = 0
  /**
   * True if the file has unsynced writes. Invariant: the file stays open until they are synced, because the kernel may
   * discard a writeback error if no process has the file open.
   */
  #isUnsynced = false
  #isRetired = false

  constructor(path: string, flags: string, open: Set<DiskFile>) {
    this.#path = path
    this.#flags = flags
    this.#open = open
  }

  write(parts: readonly Buffer[], offset: number, now: boolean): Promise<void> | undefined {
    if (!now) return this.#writeLater(parts, offset)
    this.#isUnsynced = true
    // A file with unsynced writes stays open, so its place in the order of use does not matter.
    const written = writevSync(this.#descriptor ?? this.descriptor(), parts, offset)
    let bytes = 0
    for (const part of parts) bytes += part.length
    return written === bytes ? undefined : this.write(remaining(parts, written), offset + written, true)
  }

  async #writeLater(parts: readonly Buffer[], offset: number): Promise<void> {
    const written = await this.#call<number>((descriptor, done) => writev(descriptor, parts, offset, done))
    // Set the flag after the write, because an fsync that ran concurrently may not have covered the write.
    this.#isUnsynced = true
    const rest = remaining(parts, written)
    if (rest.length > 0) await this.#writeLater(rest, offset + written)
  }

  async read(parts: readonly Buffer[], offset: number): Promise<number> {
    let filled = 0
    let left = parts
    while (left.length > 0) {
      const [rest, position] = [left, offset + filled]
      const count = await this.#call<number>((descriptor, done) => readv(descriptor, rest, position, done))
      if (count === 0) break
      filled += count
      left = remaining(rest, count)
    }
    return filled
  }

  readSync(target: Buffer, offset: number): number {
    let filled = 0
    for (let count = -1; count !== 0 && filled < target.length; filled += count)
      count = readSync(this.descriptor(), target, filled, target.length - filled, offset + filled)
    return filled
  }

  sync(): Promise<void> {
    this.#isUnsynced = false
    return this.#call<void>((descriptor, done) => fdatasync(descriptor, done))
  }

  truncate(size: number): void {
    ftruncateSync(this.descriptor(), size)
  }

  /** Returns the file descriptor. Opens the file if necessary, and closes other files if too many are open. */
  descriptor(): number {
    const isOpen = this.#descriptor !== undefined
    this.#descriptor ??= openSync(this.#path, this.#flags)
    this.#flags = 'r+'
    this.#open.delete(this)
    this.#open.add(this)
    if (isOpen) return this.#descriptor
    for (const file of this.#open) {
      if (this.#open.size <= maxOpenFiles) break
      if (file !== this) file.closeIdle()
    }
    return this.#descriptor
  }

  closeIdle(): void {
    if (this.#calls > 0 || this.#descriptor === undefined || (this.#isUnsynced && !this.#isRetired)) return
    // Close asynchronously, because closing a deleted file frees its space, which takes up to 0.1 s. All data that must
    // be durable has already been synced, so an error can be ignored.
    close(this.#descriptor, () => undefined)
    this.#descriptor = undefined
    this.#open.delete(this)
  }

  /** Closes the file once the calls in flight have completed. */
  retire(): void {
    this.#isRetired = true
    this.closeIdle()
  }

  #call<T>(start: (descriptor: number, done: (error: Error | null, result?: T) => void) => void): Promise<T> {
    return new Promise((resolve, reject) => {
      const descriptor = this.descriptor()
      this.#calls++
      start(descriptor, (error, result) => {
        this.#calls--
        if (this.#isRetired) this.closeIdle()
        if (error === null) resolve(result as T)
        else reject(error)
      })
    })
  }
}

/** Returns the parts that remain after the first `written` bytes. */
function remaining(parts: readonly Buffer[], written: number): readonly Buffer[] {
  let left = written
  for (const [i, part] of parts.entries()) {
    if (left < part.length) return [part.subarray(left), ...parts.slice(i + 1)]
    left -= part.length
  }
  return []
}
