/** Append-only files, in a directory or in memory. Operating system errors are passed through unchanged. */
import { type FileRange, isPooled } from '../../lib/common/buffer-pool.ts'
import { Later, laterOf } from '../../lib/io/later.ts'

/** A write in the thread pool. A Later saves the produce path its promises. */
export type Writing = Promise<void> | Later<void>

/** Returns a write as a Later. */
export function asLater(writing: Writing): Later<void> {
  return writing instanceof Later ? writing : laterOf(writing)
}

/** An open file that a socket may send from. */
export type LentFile = Pick<FileRange, 'descriptor' | 'release'>

/** An append-only file. */
export interface GrowingFile {
  /**
   * Writes the parts consecutively, starting at `offset`. With `now`, the write may block the event loop.
   * The method returns undefined if the write has already completed. A failed write may leave some bytes in the file.
   * Parts in pooled memory are overwritten after the write.
   */
  write(parts: readonly Buffer[], offset: number, now: boolean): Writing | undefined
  /** Reads into the parts until they are full or the file ends. Resolves with the number of bytes read. */
  read(parts: readonly Buffer[], offset: number): Promise<number>
  /** Reads into `target` until it is full or the file ends. Blocks the event loop. */
  readSync(target: Buffer, offset: number): number
  /** Keeps the file open for sendfile, if it is open already and the range is in the page cache. */
  lend?(offset: number, bytes: number): LentFile | undefined
  /** Makes everything written so far survive a power loss. */
  sync(): Promise<void>
  /** Truncates the file; blocks the event loop. */
  truncate(size: number): void
  /** Truncates the file in the thread pool. */
  shorten(size: number): Promise<void>
}

/** A file (`NAME` or `SUBFOLDER/NAME`) or a subfolder (`SUBFOLDER/`). */
export interface FolderEntry {
  readonly name: string
  readonly bytes: number
}

/** A folder of append-only files, with one level of subfolders. */
export interface FileFolder {
  list(): Promise<readonly FolderEntry[]>
  open(name: string): GrowingFile
  /** Creates a file; blocks the event loop. */
  create(name: string): GrowingFile
  /** Creates a file in the thread pool, and its subfolder if it has one that is missing. */
  createNested(name: string): Promise<void>
  /** Deletes a file, or a subfolder with its files, if it exists. */
  remove(name: string): Promise<void>
  /** Renames a file, replacing any existing file with the new name. Returns the renamed file. */
  rename(name: string, newName: string): Promise<GrowingFile>
  /** Makes file creations and deletions in this folder, or in one subfolder, survive a power loss. */
  sync(subfolder?: string): Promise<void>
  close(): void
}

/** Passes every file of a folder through `wrap`. */
export function wrapFolder(folder: FileFolder, wrap: (file: GrowingFile, name: string) => GrowingFile): FileFolder {
  return {
    list: () => folder.list(),
    open: (name) => wrap(folder.open(name), name),
    create: (name) => wrap(folder.create(name), name),
    createNested: (name) => folder.createNested(name),
    remove: (name) => folder.remove(name),
    rename: async (name, newName) => wrap(await folder.rename(name, newName), newName),
    sync: (subfolder) => folder.sync(subfolder),
    close: () => folder.close(),
  }
}

/** Wraps a file and overrides some of its methods. */
export function changedFile(file: GrowingFile, changes: Partial<GrowingFile>): GrowingFile {
  return {
    write: (parts, offset, now) => file.write(parts, offset, now),
    read: (parts, offset) => file.read(parts, offset),
    readSync: (target, offset) => file.readSync(target, offset),
    lend: (offset, bytes) => file.lend?.(offset, bytes),
    sync: () => file.sync(),
    truncate: (size) => file.truncate(size),
    shorten: (size) => file.shorten(size),
    ...changes,
  }
}

/** Reads into the parts until they are full or the file ends. Blocks the event loop. */
export function readParts(file: Pick<GrowingFile, 'readSync'>, parts: readonly Buffer[], offset: number): number {
  let filled = 0
  for (const part of parts) {
    const count = file.readSync(part, offset + filled)
    filled += count
    if (count < part.length) break
  }
  return filled
}

/** A FileFolder that keeps its files in memory. */
export class MemoryFolder implements FileFolder {
  readonly #files = new Map<string, MemoryFile>()

  list(): Promise<readonly FolderEntry[]> {
    return Promise.resolve([...this.#files].map(([name, { bytes }]) => ({ name, bytes })))
  }

  open(name: string): GrowingFile {
    return this.#files.get(name) ?? new MemoryFile()
  }

  create(name: string): GrowingFile {
    const file = new MemoryFile()
    this.#files.set(name, file)
    return file
  }

  createNested(name: string): Promise<void> {
    this.create(name)
    return Promise.resolve()
  }

  remove(name: string): Promise<void> {
    if (!this.#files.delete(name))
      for (const path of this.#files.keys()) if (path.startsWith(`${name}/`)) this.#files.delete(path)
    return Promise.resolve()
  }

  rename(name: string, newName: string): Promise<GrowingFile> {
    const file = this.#files.get(name) ?? new MemoryFile()
    this.#files.delete(name)
    this.#files.set(newName, file)
    return Promise.resolve(file)
  }

  sync(): Promise<void> {
    return Promise.resolve()
  }

  close(): void {
    // Keep the files, because another store may open the same folder.
  }

  /** Returns a copy of the folder that shares the buffers written so far. */
  copy(): MemoryFolder {
    const folder = new MemoryFolder()
    for (const [name, file] of this.#files) folder.#files.set(name, file.copy())
    return folder
  }
}

interface Part {
  readonly offset: number
  readonly bytes: Buffer
}

class MemoryFile implements GrowingFile {
  /** The contents of the file, ordered by offset and without gaps. */
  #parts: Part[] = []
  bytes = 0

  write(parts: readonly Buffer[], offset: number): undefined {
    this.truncate(offset)
    for (const bytes of parts) {
      this.#parts.push({ offset: this.bytes, bytes: isPooled(bytes) ? Buffer.from(bytes) : bytes })
      this.bytes += bytes.length
    }
  }

  read(parts: readonly Buffer[], offset: number): Promise<number> {
    return Promise.resolve(readParts(this, parts, offset))
  }

  readSync(target: Buffer, offset: number): number {
    let [low, high] = [0, this.#parts.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const part = this.#parts[middle] as Part
      if (part.offset + part.bytes.length > offset) high = middle
      else low = middle + 1
    }
    let filled = 0
    for (let i = low; filled < target.length && i < this.#parts.length; i++) {
      const part = this.#parts[i] as Part
      filled += part.bytes.copy(target, filled, offset + filled - part.offset)
    }
    return filled
  }

  sync(): Promise<void> {
    return Promise.resolve()
  }

  copy(): MemoryFile {
    const file = new MemoryFile()
    file.#parts = [...this.#parts]
    file.bytes = this.bytes
    return file
  }

  shorten(size: number): Promise<void> {
    this.truncate(size)
    return Promise.resolve()
  }

  truncate(size: number): void {
    if (size >= this.bytes) return
    const kept = this.#parts.filter(({ offset }) => offset < size)
    const last = kept.pop()
    if (last !== undefined) kept.push({ offset: last.offset, bytes: last.bytes.subarray(0, size - last.offset) })
    this.#parts = kept
    this.bytes = size
  }
}
