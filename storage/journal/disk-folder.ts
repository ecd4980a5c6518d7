/** Append-only files in a directory. Only the most recently used ones are kept open. */
import { close, fdatasync, fsync, ftruncateSync, openSync, readSync, readv, writev, writevSync } from 'node:fs'
import { open, readdir, rename, rm, stat } from 'node:fs/promises'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { GrowingFile, FileFolder } from './folder.ts'

const maxOpenFiles = 64

/** Makes the names in a directory survive a power loss. */
export async function syncDirectory(path: string): Promise<void> {
  const directory = await open(path, 'r')
  // Not directory.sync(), which Yarn's Plug'n'Play lacks.
  await promisify(fsync)(directory.fd).finally(() => directory.close())
}

/** An existing directory. */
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
    await rm(join(this.#path, name), { force: true })
    this.#files.get(name)?.retire()
    this.#files.delete(name)
  }

  async rename(name: string, newName: string): Promise<GrowingFile> {
    await rename(join(this.#path, name), join(this.#path, newName))
    for (const one of [name, newName]) this.#files.get(one)?.retire()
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
  /** Pending calls in helper threads. Invariant: the descriptor stays open during a call. */
  #calls = 0
  /**
   * Invariant: the file stays open until everything written to it is synced. If no process has it open, the system may
   * forget that a write to the disk failed.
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
    const written = writevSync(this.descriptor(), parts, offset)
    const rest = remaining(parts, written)
    return rest.length === 0 ? undefined : this.write(rest, offset + written, true)
  }

  async #writeLater(parts: readonly Buffer[], offset: number): Promise<void> {
    const written = await this.#call<number>((descriptor, done) => writev(descriptor, parts, offset, done))
    // Only now: a sync during the write may not have included it.
    this.#isUnsynced = true
    const rest = remaining(parts, written)
    if (rest.length > 0) await this.#writeLater(rest, offset + written)
  }

  async read(parts: readonly Buffer[], offset: number): Promise<number> {
    let filled = 0
    let left = parts
    while (left.length > 0) {
      const [rest, at] = [left, offset + filled]
      const count = await this.#call<number>((descriptor, done) => readv(descriptor, rest, at, done))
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

  /** Opens the file if necessary, and closes others if there are too many. */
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
    // In a helper thread, because closing a deleted file frees its space, which takes up to 0.1 s. What must last was
    // synced before, so an error loses nothing.
    close(this.#descriptor, () => undefined)
    this.#descriptor = undefined
    this.#open.delete(this)
  }

  /** Closes the file after the pending calls. */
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

/** What is left after the first `written` bytes. */
function remaining(parts: readonly Buffer[], written: number): readonly Buffer[] {
  let left = written
  for (const [i, part] of parts.entries()) {
    if (left < part.length) return [part.subarray(left), ...parts.slice(i + 1)]
    left -= part.length
  }
  return []
}
