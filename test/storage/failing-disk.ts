/** An in-memory disk that fails on command and survives the processes that use it. */
import { systemClock } from '../../lib/common/system-deps.ts'
import { type Database, openMemory, type Operation } from '../../storage/leveldb/database.ts'
import { type SpaceReserve, unlimitedReserve } from '../../storage/disk/disk-reserve.ts'
import { FaultyDatabase } from '../../storage/disk/fault-injection.ts'
import { changedFile, type FileFolder, MemoryFolder, wrapFolder } from '../../storage/disk/folder.ts'
import type { StoreOptions } from '../../storage/open.ts'
import { type Store, StorageError } from '../../storage/types.ts'
import { hurriedClock } from '../support/clock.ts'
import { immortal, openTestStore } from './stores.ts'

/** The current faults of the index or the journal. */
export interface Faults {
  write: StorageError | undefined
  sync: StorageError | undefined
  /** Whether a failed write still reaches the disk, which can happen on real disks. */
  writeAnyway: boolean
}

/**
 * Wraps a database so that it fails according to `faults`. As in LevelDB, writes that follow a failed write are lost
 * when the database is closed.
 */
export function failing(database: Database, faults: Faults): Database {
  const forgetful = new FaultyDatabase(
    database,
    'this',
    { write: () => (faults.write === undefined ? 'pass' : 'full') },
    systemClock,
  )
  const failed = async (write: () => Promise<void>): Promise<void> => {
    const { write: error } = faults
    await write().catch((other: unknown) => {
      throw error ?? other
    })
  }
  return {
    get: (key) => database.get(key),
    getSync: (key) => database.getSync(key),
    getMany: (keys) => database.getMany(keys),
    scan: (range, keysOnly) => database.scan(range, keysOnly),
    clear: (range) => failed(() => forgetful.clear(range)),
    close: () => forgetful.close(),
    async write(operations: Operation[], sync: boolean) {
      if (faults.write !== undefined && faults.writeAnyway) await database.write(operations, sync)
      await failed(() => forgetful.write(operations, sync))
    },
  }
}

/** Files that fail according to `faults`. Some bytes of a failed write may reach the disk. */
export function failingFolder(folder: FileFolder, faults: Faults): FileFolder {
  return wrapFolder(folder, (file) =>
    changedFile(file, {
      write(parts, offset, now) {
        if (faults.write === undefined) return file.write(parts, offset, now)
        if (faults.writeAnyway) void file.write(parts.slice(0, 3), offset, true)
        throw faults.write
      },
      sync: () => (faults.sync === undefined ? file.sync() : Promise.reject(faults.sync)),
    }),
  )
}

/** Counts down the remaining writes of a process. The process dies after the last one. */
export interface Process {
  writesLeft: number
}

const dead = new Promise<never>(() => undefined)

/**
 * Kills the process at this sync instead of at a later write, because it may wait for the sync and never write again.
 */
function withholdSync(process: Process): Promise<never> {
  process.writesLeft = -1
  return dead
}

/** Wraps a database so that writes never complete once the process has been killed. */
export function mortal(database: Database, process: Process): Database {
  return {
    ...immortal(database),
    write: (operations, sync) => (process.writesLeft-- > 0 ? database.write(operations, sync) : dead),
    clear: (range) => (process.writesLeft-- > 0 ? database.clear(range) : dead),
  }
}

/** Like `mortal`, but for files. */
export function mortalFolder(folder: FileFolder, process: Process): FileFolder {
  const mortalFiles = (files: FileFolder): FileFolder =>
    wrapFolder(files, (file) =>
      changedFile(file, {
        write: (parts, offset, now) => (process.writesLeft-- > 0 ? file.write(parts, offset, now) : dead),
        sync: () => (process.writesLeft > 0 ? file.sync() : withholdSync(process)),
        truncate: (size) => void (process.writesLeft > 0 && file.truncate(size)),
        shorten: (size) => (process.writesLeft-- > 0 ? file.shorten(size) : dead),
      }),
    )
  const own = mortalFiles(folder)
  // Files that a dead process creates never reach the disk.
  const nowhere = mortalFiles(new MemoryFolder())
  return {
    ...own,
    create: (name) => (process.writesLeft > 0 ? own : nowhere).create(name),
    createNested: (name) => (process.writesLeft-- > 0 ? folder.createNested(name) : dead),
    remove: (name) => (process.writesLeft-- > 0 ? folder.remove(name) : dead),
    rename: (name, newName) => (process.writesLeft-- > 0 ? own.rename(name, newName) : dead),
  }
}

/** The index, the journal and the segments of a store. */
export class Disk {
  readonly journal = new MemoryFolder()
  readonly segments = new MemoryFolder()
  readonly index: Database
  #opened: Database | undefined

  private constructor(index: Database) {
    this.index = index
  }

  static async make(): Promise<Disk> {
    return new Disk(immortal(await openMemory()))
  }

  /** Opens the index for a new process, which replaces the previous one. */
  async openIndex(faults: Faults = sound, process: Process = { writesLeft: Infinity }): Promise<Database> {
    await this.#opened?.close()
    this.#opened = failing(this.index, faults)
    return mortal(this.#opened, process)
  }

  openSegments(faults: Faults = sound, process: Process = { writesLeft: Infinity }): FileFolder {
    return mortalFolder(failingFolder(this.segments, faults), process)
  }

  openJournal(faults: Faults = sound, process: Process = { writesLeft: Infinity }): FileFolder {
    return mortalFolder(failingFolder(this.journal, faults), process)
  }
}

export const sound: Faults = { write: undefined, sync: undefined, writeAnyway: false }
export const noSpace = new StorageError('full', 'no space left on the device')

/** A space reserve that succeeds only while `hasSpace` returns true. */
export function reserveOf(hasSpace: () => boolean): SpaceReserve {
  const there = async (): Promise<boolean> => hasSpace()
  return { hold: there, release: there, free: unlimitedReserve.free }
}

/** A clock that shortens all delays. */
const quick = hurriedClock(2)

/** A store on a disk that may be full, opened by one process after another. */
export class MortalStore {
  readonly faults = { journal: { ...sound }, index: { ...sound } }
  readonly #disk: Disk
  readonly #options: Partial<StoreOptions>
  #process: Process = { writesLeft: 0 }

  private constructor(disk: Disk, options: Partial<StoreOptions>) {
    this.#disk = disk
    this.#options = options
  }

  static async make(options: Partial<StoreOptions>): Promise<MortalStore> {
    return new MortalStore(await Disk.make(), options)
  }

  /** Kills the previous process and opens the store for a new one. */
  open(): Promise<Store> {
    this.#process.writesLeft = 0
    const process = (this.#process = { writesLeft: Infinity })
    const { journal, index } = this.faults
    return openTestStore(undefined, {
      ...this.#options,
      clock: quick,
      reserve: reserveOf(() => (journal.write ?? index.write) === undefined),
      openIndex: () => this.#disk.openIndex(index, process),
      openJournal: () => this.#disk.openJournal(journal, process),
      openSegments: () => this.#disk.openSegments(journal, process),
    })
  }
}

/** A reserve that is held, on a disk that has `freeBytes()` free. */
export function reserveWith(freeBytes: () => number): SpaceReserve {
  const space = () => ({ bytes: freeBytes(), inodes: Infinity })
  return { ...unlimitedReserve, free: async () => ({ total: space(), aboveReserve: space() }) }
}
