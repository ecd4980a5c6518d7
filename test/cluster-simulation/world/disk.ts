/** The disk of a simulated machine: files with a Linux-like page cache, directories, and LevelDB databases. */
import { dirname } from 'node:path'
import type { Millis } from '../../../lib/common/ids.ts'
import { CachedDisk, type CachedFile } from '../../support/page-cache.ts'
import type { Seeded } from '../../support/seed.ts'
import type { StoredDatabase } from '../../support/stored-database.ts'

/** Creates a file system error in the format of Node.js. */
export const fileError = (code: 'ENOENT' | 'ENOSPC' | 'EIO', call: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${reasons[code]}, ${call} '${path}'`), { code, syscall: call, path })

const reasons = { ENOENT: 'no such file or directory', ENOSPC: 'no space left on device', EIO: 'i/o error' } as const

/** A change to a directory entry, which a power loss can undo until the directory is synced. */
interface NameChange {
  readonly paths: readonly string[]
  readonly undo: () => void
}

/** A simulated disk and its contents. */
export class Disk {
  readonly files: CachedDisk
  readonly directories = new Set<string>(['/'])
  readonly databases = new Map<string, StoredDatabase>()
  /** Represents the inode numbers and birth times of the files, which a file-level copy does not preserve. */
  birthtimeMs: number
  /** Whether the disk was restored from a snapshot of a running node. The node cannot distinguish that from a crash. */
  isSnapshot = false
  /** Whether all writes fail with ENOSPC. */
  isFull = false
  /** Called for a synchronous write while the disk is stalled. */
  onStalledWrite: (() => void) | undefined
  /** Whether only the next write fails with ENOSPC. */
  isFullOnce = false
  /** Whether data has been corrupted or removed without the knowledge of the process that wrote it. */
  isDamaged = false
  /** The files that a fault has cut off, so that they lack bytes which their process has synced. */
  readonly cutFiles = new WeakSet<CachedFile>()
  /** Maximum latency of a flush. Writes take a tenth of it. */
  delayMs: Millis = 4
  readonly #random: Seeded
  readonly #waiting: (() => void)[] = []
  #stalls = 0
  readonly #stalled: (() => void)[] = []
  /** Directory changes that have not been synced, oldest first. */
  #unsyncedNames: NameChange[] = []

  constructor(random: Seeded) {
    this.#random = random
    this.files = new CachedDisk(random)
    this.birthtimeMs = random.below(2 ** 31)
  }

  /** Returns a random flush latency. */
  flushDelay(): Millis {
    return (this.delayMs * (100 + this.#random.below(900))) / 1000
  }

  /** Returns a random read or write latency. Some writes wait for earlier ones to reach the disk. */
  delay(): Millis {
    return (this.delayMs * this.#random.below(1000)) / (this.#random.below(12) === 0 ? 1000 : 10_000)
  }

  /** Opens a file. Throws ENOENT if it does not exist. */
  open(path: string, call: string): CachedFile {
    if (this.files.sizeOf(path) === undefined) throw fileError('ENOENT', call, path)
    return this.files.open(path)
  }

  /** Signals the start of a write. */
  beginWrite(): void {
    for (const begun of this.#waiting.splice(0)) begun()
  }

  /** Records a write. Returns false if the disk is full. */
  takeSpace(): boolean {
    this.beginWrite()
    if (this.isStalled) this.onStalledWrite?.()
    const hasSpace = !this.isFull && !this.isFullOnce
    this.isFullOnce = false
    return hasSpace
  }

  /** Calls back when the next write begins. */
  onWrite(begun: () => void): void {
    this.#waiting.push(begun)
  }

  get isStalled(): boolean {
    return this.#stalls > 0
  }

  /** Blocks all calls in the thread pool. Returns a function that ends the stall. */
  stall(): () => void {
    this.#stalls++
    return () => {
      if (--this.#stalls === 0) for (const resume of this.#stalled.splice(0)) resume()
    }
  }

  /** Calls back when the disk is no longer stalled. */
  onResume(resume: () => void): void {
    this.#stalled.push(resume)
  }

  /** Creates an empty file, replacing any existing file at this path. */
  create(path: string): CachedFile {
    this.#noteNames(path)
    return this.files.create(path)
  }

  rename(path: string, newPath: string): void {
    this.#noteNames(path, newPath)
    void this.files.rename(path, newPath)
  }

  remove(path: string): void {
    this.#noteNames(path)
    this.files.link(path, undefined)
  }

  createDirectory(path: string): void {
    this.directories.add(path)
    const undo = (): void => {
      for (const name of this.files.names) if (isWithin(name, path)) this.files.link(name, undefined)
      for (const directory of this.directories) if (isWithin(directory, path)) this.directories.delete(directory)
      for (const directory of this.databases.keys()) if (isWithin(directory, path)) this.databases.delete(directory)
    }
    this.#unsyncedNames.push({ paths: [path], undo })
  }

  removeDirectory(path: string): void {
    this.directories.delete(path)
    this.#unsyncedNames.push({ paths: [path], undo: () => void this.directories.add(path) })
  }

  #noteNames(...paths: readonly string[]): void {
    const before = paths.map((path) => this.files.find(path))
    this.#unsyncedNames.push({ paths, undo: () => paths.forEach((path, at) => this.files.link(path, before[at])) })
  }

  /** Returns a function that completes the sync. The sync covers only the changes before this call. */
  beginDirectorySync(directory: string): () => void {
    const covered = new Set(
      this.#unsyncedNames.filter(({ paths }) => paths.some((path) => dirname(path) === directory)),
    )
    return () => void (this.#unsyncedNames = this.#unsyncedNames.filter((change) => !covered.has(change)))
  }

  /** Explains why a power loss could lose the bytes [from, to) of a file. Returns undefined if they are durable. */
  whyVolatile(path: string, from: number, to: number): string | undefined {
    const name = this.#unsyncedNames.flatMap(({ paths }) => paths).find((one) => isWithin(path, one))
    if (name !== undefined) return `the directory entry of ${name} is not synced`
    const file = this.files.find(path)
    if (file !== undefined && file.isStored(from, this.cutFiles.has(file) ? Math.min(to, file.cached.size) : to))
      return undefined
    return `the disk lacks some of the bytes ${from} to ${to} of ${path}`
  }

  /** Evicts `share`, from 0 to 1, of the clean pages. Pages whose write has failed count as clean, and are lost. */
  evict(share: number): void {
    this.isDamaged ||= this.files.hasLostPages
    this.files.evict(share)
  }

  /** Discards unflushed data, except for the fraction `share` that the kernel has already written back. */
  losePower(share: number): void {
    // The changes of one directory persist in order, and independently of those of other directories.
    const changes = this.#unsyncedNames.splice(0)
    const directoryOf = ({ paths }: NameChange): string => dirname(paths[0] ?? '/')
    const lost = [...new Set(changes.map(directoryOf))].flatMap((directory) => {
      const own = changes.filter((change) => directoryOf(change) === directory)
      return own.slice(this.#random.below(Math.ceil(own.length * share) + 1))
    })
    for (const change of changes.reverse()) if (lost.includes(change)) change.undo()
    for (const name of this.files.names) if (!this.directories.has(dirname(name))) this.files.link(name, undefined)
    this.files.losePower(share)
    for (const database of this.databases.values()) database.losePower(this.#random, share)
  }

  /** Returns an atomic, flushed copy of everything that a process would read now. */
  copy(level: 'files' | 'blocks'): Disk {
    const copy = new Disk(this.#random)
    if (level === 'blocks') copy.birthtimeMs = this.birthtimeMs
    copy.isSnapshot = level === 'blocks'
    copy.isDamaged = this.isDamaged
    for (const directory of this.directories) copy.directories.add(directory)
    for (const [directory, database] of this.databases) copy.databases.set(directory, database.copy())
    for (const name of this.files.names) {
      const bytes = Buffer.alloc(this.files.sizeOf(name) ?? 0)
      this.files.open(name).readSync(bytes, 0)
      const file = copy.files.create(name)
      void file.write([bytes], 0, true)
      file.writeBack(() => true)
    }
    return copy
  }
}

const isWithin = (path: string, other: string): boolean => path === other || path.startsWith(`${other}/`)
