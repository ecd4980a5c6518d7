/**
 * An in-memory model of files on Linux, with separate contents in the page cache and on the disk.
 *
 * While the disk is failing, some page writes fail. Only the next sync reports the error. The pages are then marked
 * clean, so later syncs succeed without writing them. Reads return the cached pages until they are evicted. As on ext4,
 * these pages never reach the disk, even if they are written again.
 */
import { type FileFolder, type GrowingFile, readParts } from '../../storage/disk/folder.ts'
import type { Seeded } from './seed.ts'

const pageBytes = 4096

/** Content of a file; missing pages are zeros. */
interface Content {
  pages: Map<number, Buffer>
  size: number
}

const copyOf = ({ pages, size }: Content): Content => ({ pages: new Map(pages), size })

/** One file of a `CachedDisk`. */
export class CachedFile implements GrowingFile {
  readonly #disk: CachedDisk
  cached: Content = { pages: new Map(), size: 0 }
  stored: Content = { pages: new Map(), size: 0 }
  readonly #dirty = new Set<number>()
  readonly #unwritable = new Set<number>()
  #hasUnreportedFailure = false

  constructor(disk: CachedDisk) {
    this.#disk = disk
  }

  write(parts: readonly Buffer[], offset: number, now: boolean): Promise<void> | undefined {
    const bytes = Buffer.concat(parts)
    for (let at = 0; at < bytes.length;) {
      const [page, start] = [Math.floor((offset + at) / pageBytes), (offset + at) % pageBytes]
      const piece = bytes.subarray(at, at + pageBytes - start)
      const before = this.cached.pages.get(page) ?? Buffer.alloc(pageBytes)
      // A clean page shares its buffer with the disk, so copy it before changing it.
      const after = this.#dirty.has(page) ? before : Buffer.from(before)
      piece.copy(after, start)
      this.cached.pages.set(page, after)
      this.#dirty.add(page)
      at += piece.length
    }
    this.cached.size = Math.max(this.cached.size, offset + bytes.length)
    return now ? undefined : Promise.resolve()
  }

  read(parts: readonly Buffer[], offset: number): Promise<number> {
    return Promise.resolve(readParts(this, parts, offset))
  }

  readSync(target: Buffer, offset: number): number {
    const count = Math.max(0, Math.min(target.length, this.cached.size - offset))
    for (let at = 0; at < count;) {
      const start = (offset + at) % pageBytes
      const length = Math.min(pageBytes - start, count - at)
      const page = this.cached.pages.get(Math.floor((offset + at) / pageBytes))
      if (page === undefined) target.fill(0, at, at + length)
      else page.copy(target, at, start, start + length)
      at += length
    }
    return count
  }

  async sync(): Promise<void> {
    await new Promise<void>((resolve) => setImmediate(resolve))
    this.syncNow()
  }

  syncNow(): void {
    this.writeBack(() => true)
    if (!this.#hasUnreportedFailure) return
    this.#hasUnreportedFailure = false
    throw Object.assign(new Error('EIO: i/o error, fdatasync'), { code: 'EIO', syscall: 'fdatasync' })
  }

  async shorten(size: number): Promise<void> {
    this.truncate(size)
  }

  truncate(size: number): void {
    if (size >= this.cached.size) return
    for (const content of [this.cached, this.stored]) {
      content.size = Math.min(content.size, size)
      for (const [page, bytes] of content.pages) {
        const kept = Math.max(0, size - page * pageBytes)
        if (kept < pageBytes) content.pages.set(page, Buffer.concat([bytes.subarray(0, kept)], pageBytes))
      }
    }
  }

  /** Whether the disk has the same bytes in [from, to) as the page cache. */
  isStored(from: number, to: number): boolean {
    if (from < to && this.stored.size < to) return false
    for (let page = Math.floor(from / pageBytes); page * pageBytes < to; page++) {
      const [cached, stored] = [this.cached.pages.get(page), this.stored.pages.get(page)]
      if (cached === stored) continue
      const [start, end] = [Math.max(0, from - page * pageBytes), Math.min(pageBytes, to - page * pageBytes)]
      if (cached === undefined || stored?.compare(cached, start, end, start, end) !== 0) return false
    }
    return true
  }

  /** Flips one bit on the disk and in the page cache, without a write. */
  flipBit(offset: number, bit: number): void {
    const [page, at] = [Math.floor(offset / pageBytes), offset % pageBytes]
    for (const bytes of new Set([this.cached.pages.get(page), this.stored.pages.get(page)]))
      bytes?.writeUInt8(bytes.readUInt8(at) ^ (1 << bit), at)
  }

  /** Whether some pages are missing from the disk although they are marked clean, or will be after writeback. */
  get hasLostPages(): boolean {
    return [...this.cached.pages].some(
      ([page, bytes]) =>
        (!this.#dirty.has(page) || this.#unwritable.has(page)) && this.stored.pages.get(page)?.equals(bytes) !== true,
    )
  }

  /** Simulates kernel writeback of the dirty pages that `chooses` selects. */
  writeBack(chooses: (page: number) => boolean): void {
    const { random, isFailing } = this.#disk
    for (const page of [...this.#dirty].filter(chooses)) {
      this.#dirty.delete(page)
      if (isFailing && random.below(3) > 0) {
        this.#hasUnreportedFailure = true
        this.#unwritable.add(page)
      }
      if (this.#unwritable.has(page)) continue
      this.stored.pages.set(page, this.cached.pages.get(page) as Buffer)
      this.stored.size = Math.max(this.stored.size, Math.min(this.cached.size, (page + 1) * pageBytes))
    }
  }

  /** Simulates memory pressure by evicting the clean pages that `chooses` selects. */
  evict(chooses: (page: number) => boolean): void {
    for (const page of [...this.cached.pages.keys()].filter((one) => !this.#dirty.has(one) && chooses(one))) {
      const bytes = this.stored.pages.get(page)
      if (bytes === undefined) this.cached.pages.delete(page)
      else this.cached.pages.set(page, bytes)
    }
  }

  /** Simulates the eviction of a file that no process has open. Even its size reverts to the size on the disk. */
  forget(): void {
    this.writeBack(() => true)
    this.cached = copyOf(this.stored)
    this.#hasUnreportedFailure = false
  }

  losePower(share: number): void {
    this.writeBack(() => this.#disk.random.below(1000) < share * 1000)
    this.#dirty.clear()
    this.forget()
  }
}

/** A folder of `CachedFile`s. */
export class CachedDisk implements FileFolder {
  readonly random: Seeded
  /** While true, some page writes fail. */
  isFailing = false
  /** While true, creating a `.copy` file fails with ENOSPC. */
  isFull = false
  readonly #files = new Map<string, CachedFile>()

  constructor(random: Seeded) {
    this.random = random
  }

  list(): Promise<readonly { readonly name: string; readonly bytes: number }[]> {
    return Promise.resolve([...this.#files.keys()].map((name) => ({ name, bytes: this.sizeOf(name) ?? 0 })))
  }

  /** Returns the size in bytes, or undefined if the file does not exist. */
  sizeOf(name: string): number | undefined {
    return this.#files.get(name)?.cached.size
  }

  get names(): readonly string[] {
    return [...this.#files.keys()]
  }

  /** Returns the file with this name, if there is one. */
  find(name: string): CachedFile | undefined {
    return this.#files.get(name)
  }

  /** Links the name to `file`, or unlinks it if `file` is undefined. */
  link(name: string, file: CachedFile | undefined): void {
    if (file === undefined) this.#files.delete(name)
    else this.#files.set(name, file)
  }

  open(name: string): CachedFile {
    return this.#files.get(name) ?? this.create(name)
  }

  create(name: string): CachedFile {
    if (this.isFull && name.endsWith('.copy'))
      throw Object.assign(new Error('ENOSPC: no space left on device, open'), { code: 'ENOSPC' })
    const file = new CachedFile(this)
    this.#files.set(name, file)
    return file
  }

  async createNested(name: string): Promise<void> {
    this.create(name)
  }

  remove(name: string): Promise<void> {
    this.#files.delete(name)
    return Promise.resolve()
  }

  rename(name: string, newName: string): Promise<GrowingFile> {
    const file = this.#files.get(name) ?? new CachedFile(this)
    this.#files.delete(name)
    this.#files.set(newName, file)
    return Promise.resolve(file)
  }

  /** Always succeeds. File systems journal directory changes separately, and reject all changes once that fails. */
  sync(): Promise<void> {
    return Promise.resolve()
  }

  close(): void {
    // Another process may open the same files.
  }

  /** Whether some pages are marked clean but are missing from the disk. */
  get hasLostPages(): boolean {
    return [...this.#files.values()].some((file) => file.hasLostPages)
  }

  /** Simulates background writeback of a random half of the dirty pages. */
  writeSome(): void {
    for (const file of this.#files.values()) file.writeBack(() => this.random.below(2) === 0)
  }

  /** Evicts the fraction `share`, from 0 to 1, of the clean pages. */
  evict(share: number): void {
    for (const file of this.#files.values()) file.evict(() => this.random.below(100) < share * 100)
  }

  /** Drops the whole page cache, as can happen while no process is running. Only the data on the disk remains. */
  forget(): void {
    for (const file of this.#files.values()) file.forget()
  }

  /** Simulates a power loss. The fraction `share`, from 0 to 1, of the dirty pages reaches the disk first. */
  losePower(share = 0.5): void {
    for (const file of this.#files.values()) file.losePower(share)
  }
}
