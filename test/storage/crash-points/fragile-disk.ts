/**
 * A simulated data directory that numbers its operations, so that a test can inject a fault at each of them. In a power
 * loss, every unsynced page and every unsynced directory entry is lost or kept independently of the others.
 */
import { setImmediate as nextTurn } from 'node:timers/promises'
import type { FileFolder, GrowingFile } from '../../../storage/disk/folder.ts'
import type { Database } from '../../../storage/leveldb/database.ts'
import type { StoreOptions } from '../../../storage/open.ts'
import { CachedDisk, type CachedFile } from '../../support/page-cache.ts'
import type { Seeded } from '../../support/seed.ts'
import { StoredDatabase } from '../../support/stored-database.ts'
import { reserveOf } from '../failing-disk.ts'

interface Process {
  isAlive: boolean
}

const never = () => new Promise<never>(() => undefined)
const fileError = (code: string) => Object.assign(new Error(code), { code })
const parentOf = (path: string) => path.slice(0, path.lastIndexOf('/'))

export class FragileDisk {
  readonly files: CachedDisk
  readonly index = new StoredDatabase()
  /** Called before each operation that changes the disk, with a name such as "segments write". */
  onOperation: (name: string) => void = () => undefined
  isFull = false
  /** Returns the additional turns of the event loop that an operation takes. A write with a delay never blocks. */
  delayOf: (name: string | undefined) => number = () => 0
  readonly #random: Seeded
  readonly #folders = new Set<string>()
  /** For each unsynced directory entry, a function that restores its synced state. */
  readonly #unsyncedNames = new Map<string, () => void>()
  #process: Process = { isAlive: false }
  #boot = 0

  constructor(random: Seeded) {
    this.#random = random
    this.files = new CachedDisk(random)
  }

  /** Kills the previous process, and returns the store options of a new one. */
  start(): Partial<StoreOptions> {
    this.kill()
    const process = (this.#process = { isAlive: true })
    return {
      bootId: async () => `boot ${this.#boot}`,
      reserve: reserveOf(() => !this.isFull),
      openIndex: async () => this.#database(process),
      openJournal: () => this.#folder('journal', process),
      openSegments: () => this.#folder('segments', process),
    }
  }

  kill(): void {
    this.#process.isAlive = false
  }

  losePower(): void {
    this.kill()
    this.#boot++
    const share = this.#random.pick([0, 0.5, 0.9])
    for (const restore of this.#unsyncedNames.values()) if (this.#random.below(100) >= share * 100) restore()
    this.#unsyncedNames.clear()
    for (const path of this.files.names)
      if (path.startsWith('segments/') && !this.#folders.has(parentOf(path))) this.files.link(path, undefined)
    this.files.losePower(share)
    this.index.losePower(this.#random, share)
  }

  /** Returns the content of the files whose path matches, in the order of their names. */
  contentOf(pattern: RegExp): Buffer {
    const paths = this.files.names.filter((path) => pattern.test(path)).sort()
    return Buffer.concat(
      paths.map((path) => {
        const bytes = Buffer.alloc(this.files.sizeOf(path) ?? 0)
        this.files.open(path).readSync(bytes, 0)
        return bytes
      }),
    )
  }

  /** Announces an operation. Returns false if the process is dead, so that the operation must not happen. */
  #begin(process: Process, name: string): boolean {
    if (process.isAlive) this.onOperation(name)
    return process.isAlive
  }

  /** Runs an operation after a random delay. A read has no name, and is not announced. */
  async #later<T>(
    process: Process,
    name: string | undefined,
    run: () => T,
    delay = this.delayOf(name),
  ): Promise<Awaited<T>> {
    for (let turns = delay + this.#random.below(3); turns > 0; turns--) await nextTurn()
    return (name === undefined ? process.isAlive : this.#begin(process, name)) ? await run() : never()
  }

  #noteName(path: string): void {
    const [file, isFolder] = [this.files.find(path), this.#folders.has(path)]
    if (this.#unsyncedNames.has(path)) return
    this.#unsyncedNames.set(path, () => {
      this.files.link(path, file)
      if (isFolder) this.#folders.add(path)
      else this.#folders.delete(path)
    })
  }

  #create(path: string): void {
    if (this.isFull) throw fileError('ENOSPC')
    this.#noteName(path)
    this.files.create(path)
  }

  #remove(path: string): void {
    for (const name of [path, ...this.files.names.filter((one) => parentOf(one) === path)]) {
      this.#noteName(name)
      this.files.link(name, undefined)
    }
    this.#folders.delete(path)
  }

  #folder(root: string, process: Process): FileFolder {
    const open = (name: string) => this.#file(root, `${root}/${name}`, process)
    return {
      open,
      list: async () =>
        [...[...this.#folders].map((path) => `${path}/`), ...this.files.names]
          .filter((path) => path.startsWith(`${root}/`))
          .map((path) => ({ name: path.slice(root.length + 1), bytes: this.files.sizeOf(path) ?? 0 })),
      create: (name) => {
        if (this.#begin(process, `${root} create`)) this.#create(`${root}/${name}`)
        return open(name)
      },
      createNested: (name) =>
        this.#later(process, `${root} create`, () => {
          const folder = parentOf(`${root}/${name}`)
          if (!this.#folders.has(folder)) this.#noteName(folder)
          this.#folders.add(folder)
          this.#create(`${root}/${name}`)
        }),
      remove: (name) => this.#later(process, `${root} remove`, () => this.#remove(`${root}/${name}`)),
      rename: (name, newName) =>
        this.#later(process, `${root} rename`, () => {
          this.#noteName(`${root}/${newName}`)
          this.files.link(`${root}/${newName}`, this.files.find(`${root}/${name}`))
          this.#remove(`${root}/${name}`)
          return open(newName)
        }),
      sync: (subfolder) =>
        this.#later(process, `${root} sync names`, () => {
          const folder = subfolder === undefined ? root : `${root}/${subfolder}`
          for (const path of this.#unsyncedNames.keys()) if (parentOf(path) === folder) this.#unsyncedNames.delete(path)
        }),
      close: () => undefined,
    }
  }

  #file(root: string, path: string, process: Process): GrowingFile {
    const file = (): CachedFile => {
      const found = this.files.find(path)
      if (found === undefined) throw fileError('ENOENT')
      return found
    }
    const write = (parts: readonly Buffer[], offset: number): undefined => {
      const bytes = Buffer.concat(parts)
      void file().write([this.isFull ? bytes.subarray(0, this.#random.below(bytes.length)) : bytes], offset, true)
      if (this.isFull) throw fileError('ENOSPC')
    }
    return {
      write: (parts, offset, now) => {
        const delay = this.delayOf(`${root} write`)
        if (!now || delay > 0) return this.#later(process, `${root} write`, () => write(parts, offset), delay)
        return this.#begin(process, `${root} write`) ? write(parts, offset) : never()
      },
      read: (parts, offset) => this.#later(process, undefined, () => file().read(parts, offset)),
      readSync: (target, offset) => file().readSync(target, offset),
      // A file with unsynced writes is open, so its fsync succeeds even if it is deleted in the meantime.
      sync: async () => {
        const opened = process.isAlive ? file() : undefined
        await this.#later(process, `${root} sync`, () => opened?.syncNow())
      },
      truncate: (size) => void (this.#begin(process, `${root} truncate`) && file().truncate(size)),
      shorten: (size) => this.#later(process, `${root} truncate`, () => file().truncate(size)),
    }
  }

  #database(process: Process): Database {
    const { index } = this
    const read = <T>(run: () => T) => this.#later(process, undefined, run)
    return {
      get: (key) => read(() => index.get(key)),
      getSync: (key) => index.get(key),
      getMany: (keys) => read(() => keys.map((key) => index.get(key))),
      write: (operations, sync) =>
        this.#later(process, 'index write', () => {
          if (this.isFull) throw fileError('ENOSPC')
          index.write(
            operations.map((operation) => [operation.key, operation.type === 'put' ? operation.value : undefined]),
            sync,
          )
        }),
      async *scan({ gte, lt }) {
        const pairs = await read(() => index.range(gte, false, lt, Infinity))
        if (pairs.length > 0) yield pairs
      },
      clear: ({ gte, lt }) =>
        read(() =>
          index.write(
            index.range(gte, false, lt, Infinity).map(([key]) => [key, undefined]),
            false,
          ),
        ),
      close: () => Promise.resolve(),
    }
  }
}
