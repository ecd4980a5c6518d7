/** The disk of a machine: files as Linux caches them, directories, and LevelDB's databases. */
import { dirname } from 'node:path'
import type { Millis } from '../../../lib/common/ids.ts'
import { CachedDisk, type CachedFile } from '../../support/page-cache.ts'
import type { Seeded } from '../../support/seed.ts'
import type { StoredDatabase } from './stored-database.ts'

/** An error as Node.js reports it. */
export const fileError = (code: 'ENOENT' | 'ENOSPC' | 'EIO', call: string, path: string): Error =>
  Object.assign(new Error(`${code}: ${reasons[code]}, ${call} '${path}'`), { code, syscall: call, path })

const reasons = { ENOENT: 'no such file or directory', ENOSPC: 'no space left on device', EIO: 'i/o error' } as const

/** A change of names that a power loss can undo until their directory is synced. */
interface NameChange {
  readonly paths: readonly string[]
  readonly undo: () => void
}

/** A disk, and what is on it. */
export class Disk {
  readonly files: CachedDisk
  readonly directories = new Set<string>(['/'])
  readonly databases = new Map<string, StoredDatabase>()
  /** Stands for the inode numbers and birth times of its files, which a copy of the files does not keep. */
  birthtimeMs: number
  /** It was restored from a snapshot of a running node, which the node cannot tell from a crash. */
  isSnapshot = false
  /** Nothing more can be written. */
  isFull = false
  /** The next write finds the disk full, and the one after it does not. */
  isFullOnce = false
  /** Data has changed or vanished behind the back of the process that wrote it. */
  isDamaged = false
  /** Flushes take up to this, writes a tenth. */
  delayMs: Millis = 4
  readonly #random: Seeded
  readonly #waiting: (() => void)[] = []
  #stalls = 0
  readonly #stalled: (() => void)[] = []
  /** Oldest first. */
  #unsyncedNames: NameChange[] = []

  constructor(random: Seeded) {
    this.#random = random
    this.files = new CachedDisk(random)
    this.birthtimeMs = random.below(2 ** 31)
  }

  /** A draw of how long a flush takes. */
  flushDelay(): Millis {
    return (this.delayMs * (100 + this.#random.below(900))) / 1000
  }

  /** A draw of how long a read or a write takes. Some writes wait until others are on the disk. */
  delay(): Millis {
    return (this.delayMs * this.#random.below(1000)) / (this.#random.below(12) === 0 ? 1000 : 10_000)
  }

  /** Raises an error like Node's if there is no such file. */
  open(path: string, call: string): CachedFile {
    if (this.files.sizeOf(path) === undefined) throw fileError('ENOENT', call, path)
    return this.files.open(path)
  }

  /** Notes that a write begins. */
  beginWrite(): void {
    for (const begun of this.#waiting.splice(0)) begun()
  }

  /** Notes that something is written. Returns false if the disk is full. */
  takeSpace(): boolean {
    this.beginWrite()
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

  /** Lets no call in a helper thread finish. Returns a function that ends the stall. */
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

  /** Creates an empty file, in place of any other with this path. */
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

  /** Explains why a power loss could take the bytes [from, to) of a file; undefined if they would survive. */
  whyVolatile(path: string, from: number, to: number): string | undefined {
    const name = this.#unsyncedNames.flatMap(({ paths }) => paths).find((one) => isWithin(path, one))
    if (name !== undefined) return `the directory entry of ${name} is not synced`
    if (this.files.find(path)?.isStored(from, to) === true) return undefined
    return `the disk lacks some of the bytes ${from} to ${to} of ${path}`
  }

  /** Evicts `share`, from 0 to 1, of the clean pages. Pages whose write has failed count as clean, and are lost. */
  evict(share: number): void {
    this.isDamaged ||= this.files.hasLostPages
    this.files.evict(share)
  }

  /** What was not flushed is lost, but for the `share`, from 0 to 1, that the system has written already. */
  losePower(share: number): void {
    // File systems write changes of names in order.
    const survivors = this.#random.below(Math.ceil(this.#unsyncedNames.length * share) + 1)
    for (const { undo } of this.#unsyncedNames.splice(0).slice(survivors).reverse()) undo()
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
