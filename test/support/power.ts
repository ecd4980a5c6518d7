/**
 * Simulates power loss for on-disk stores. A machine that loses power keeps all synced data and an arbitrary part of
 * the unsynced data. Wrappers around the index and the folders therefore record how much of each file is synced, and
 * `losePower` removes some of the rest after the process is killed. LevelDB syncs its own tables and manifests before
 * it depends on them.
 */
import { closeSync, openSync, statSync, writeSync } from 'node:fs'
import { open, readdir, readFile, rm, stat, truncate, writeFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { unreachable } from '../../lib/common/assert.ts'
import type { Database, KeyRange, Operation } from '../../storage/leveldb/database.ts'
import { changedFile, type FileFolder, wrapFolder } from '../../storage/disk/folder.ts'
import type { Seeded } from './seed.ts'

/** Returns the path of the file that records how much of each file in the data directory is synced. */
export function syncedFile(dataDir: string): string {
  return `${dataDir}.synced`
}

/** Returns the path of the file that holds the simulated boot id. */
export function bootFile(dataDir: string): string {
  return `${dataDir}.boot`
}

/** Returns the name and length of each LevelDB write-ahead log, journal file or segment file in the directory. */
async function logLengths(directory: string): Promise<[string, number][]> {
  const lengths: [string, number][] = []
  for (const name of (await readdir(directory, { recursive: true }))
    .map((one) => one.replaceAll('\\', '/'))
    .filter((one) => /\.(log|journal)$/.test(one))
    .sort()) {
    // If a log has been deleted in the meantime, LevelDB has moved its contents into a table.
    const found = await stat(join(directory, name)).catch(() => undefined)
    if (found !== undefined) lengths.push([name, found.size])
  }
  return lengths
}

/** Wraps the LevelDB index of a data directory, and records how much of its log is synced. */
export class NotingDatabase implements Database {
  readonly #database: Database
  readonly #directory: string
  readonly #notes: number
  #writing: Promise<unknown> = Promise.resolve()

  constructor(database: Database, dataDir: string) {
    this.#database = database
    this.#directory = join(dataDir, 'index')
    this.#notes = openSync(syncedFile(dataDir), 'a')
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return this.#database.get(key)
  }

  getSync(key: Buffer): Buffer | undefined {
    return this.#database.getSync(key)
  }

  getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    return this.#database.getMany(keys)
  }

  write(operations: Operation[], sync: boolean): Promise<void> {
    return this.#alone(async () => {
      await this.#database.write(operations, sync)
      // LevelDB syncs only its current log.
      if (sync) this.#note((await logLengths(this.#directory)).slice(-1))
    })
  }

  scan(range: KeyRange, keysOnly: boolean): AsyncIterable<readonly (readonly [Buffer, Buffer])[]> {
    return this.#database.scan(range, keysOnly)
  }

  clear(range: KeyRange): Promise<void> {
    return this.#alone(() => this.#database.clear(range))
  }

  async close(): Promise<void> {
    await this.#database.close()
    closeSync(this.#notes)
  }

  /** Serializes writes, so that the length of a log after a write shows exactly which data it contains. */
  #alone(write: () => Promise<void>): Promise<void> {
    const done = this.#writing.then(write)
    this.#writing = done.catch(() => undefined)
    return done
  }

  #note(lengths: readonly (readonly [string, number])[]): void {
    writeSync(this.#notes, lengths.map(([name, length]) => `index/${name} ${length}\n`).join(''))
  }
}

/** Prefix of an entry for a new file. It invalidates earlier entries with the same file name. */
const newFile = 'new:'

/** Wraps the folder `root` of a data directory, and records how much of each file is synced. */
export function notingFolder(folder: FileFolder, dataDir: string, root: 'journal' | 'segments'): FileFolder {
  const notes = openSync(syncedFile(dataDir), 'a')
  const lengths = new Map<string, number>()
  let writes = 0
  const wrapped = wrapFolder(folder, (file, name) =>
    changedFile(file, {
      write(parts, offset, now) {
        const end = offset + parts.reduce((sum, part) => sum + part.length, 0)
        // Make some writes asynchronous, so that they can complete after a sync that started later.
        const writing = file.write(parts, offset, now && ++writes % 3 > 0)
        if (writing !== undefined) return writing.then(() => void lengths.set(name, end))
        lengths.set(name, end)
        return undefined
      },
      async sync() {
        const length = lengths.get(name) ?? statSync(join(dataDir, root, name)).size
        await file.sync()
        writeSync(notes, `${root}/${name} ${length}\n`)
      },
      truncate(size) {
        file.truncate(size)
        lengths.set(name, size)
      },
    }),
  )
  return {
    ...wrapped,
    create(name) {
      writeSync(notes, `${newFile}${name} 0\n`)
      return wrapped.create(name)
    },
    createNested(name) {
      writeSync(notes, `${newFile}${name} 0\n`)
      return wrapped.createNested(name)
    },
    async rename(name, newName) {
      const file = await wrapped.rename(name, newName)
      const length = lengths.get(name) ?? 0
      lengths.delete(name)
      lengths.set(newName, length)
      writeSync(notes, `${newFile}${newName} 0\njournal/${newName} ${length}\n`)
      return file
    },
    async sync(subfolder) {
      const names = [...lengths.keys()].filter((name) => dirname(name) === (subfolder ?? '.'))
      await folder.sync(subfolder)
      writeSync(notes, names.map((name) => `created:${basename(name)} 0\n`).join(''))
    },
    close() {
      folder.close()
      closeSync(notes)
    },
  }
}

/**
 * The part of the unsynced data that survives a power loss. `beginning` keeps a prefix, because operating systems
 * usually flush pages in about the order in which they were written. That order is not guaranteed, so with `scattered`,
 * each log keeps an independently chosen part.
 */
export type Survival = 'nothing' | 'everything' | 'beginning' | 'scattered'

const pageBytes = 4096

interface Unsynced {
  readonly path: string
  readonly synced: number
  readonly length: number
}

/**
 * Applies a power loss to a data directory whose process was killed. A log may end in zeros afterwards. Returns the
 * number of bytes lost.
 */
export async function losePower(dataDir: string, survival: Survival, random: Seeded): Promise<number> {
  const synced = new Map<string, number>()
  for (const line of (await readFile(syncedFile(dataDir), 'utf8')).split('\n')) {
    const [name = '', length] = line.split(' ')
    if (name.startsWith(newFile)) {
      const path = name.slice(newFile.length)
      for (const key of [`journal/${path}`, `segments/${path}`, `created:${basename(path)}`]) synced.delete(key)
    } else synced.set(name, Math.max(synced.get(name) ?? 0, Number(length)))
  }
  let lost = 0
  for (const folder of ['journal', 'segments', 'index']) {
    const files = (await logLengths(join(dataDir, folder))).map(([name, length]): Unsynced => ({
      path: join(dataDir, folder, name),
      synced: Math.min(length, synced.get(`${folder}/${name}`) ?? 0),
      length,
    }))
    lost += await cutFiles(files, survival, random)
    if (folder === 'index' || survival === 'everything') continue
    for (const file of files) {
      // The directory has not been synced since the file was created.
      const isNew = file.synced === 0 && !synced.has(`created:${basename(file.path)}`)
      if (isNew && random.below(2) === 0) await rm(file.path)
      else if (survival === 'scattered') await dropPages(file, random)
    }
  }
  // Everything that survived the power loss is now durable.
  let notes = ''
  for (const folder of ['journal', 'segments', 'index'])
    for (const [name, length] of await logLengths(join(dataDir, folder)))
      notes += `${folder}/${name} ${length}\ncreated:${basename(name)} 0\n`
  await writeFile(syncedFile(dataDir), notes)
  await writeFile(bootFile(dataDir), `boot-${random.below(2 ** 31)}`)
  return lost
}

async function cutFiles(files: readonly Unsynced[], survival: Survival, random: Seeded): Promise<number> {
  const total = files.reduce((sum, { synced, length }) => sum + length - synced, 0)
  let [left, lost] = [random.below(total + 1), 0]
  for (const { path, synced, length } of files) {
    const most = length - synced
    const kept = survivors(survival, most, left, random)
    left -= kept
    await truncate(path, synced + kept)
    if ((survival === 'beginning' || survival === 'scattered') && random.below(4) === 0)
      await truncate(path, synced + kept + random.below(most - kept + 1))
    lost += most - kept
  }
  return lost
}

/** Zeroes random unsynced pages, because such pages can reach the disk in any order. */
async function dropPages({ path, synced }: Unsynced, random: Seeded): Promise<void> {
  const file = await open(path, 'r+')
  const { size } = await file.stat()
  for (let at = synced; at < size; at += pageBytes)
    if (random.below(8) === 0) await file.write(Buffer.alloc(Math.min(pageBytes, size - at)), 0, undefined, at)
  await file.close()
}

function survivors(survival: Survival, most: number, left: number, random: Seeded): number {
  switch (survival) {
    case 'nothing':
      return 0
    case 'everything':
      return most
    case 'beginning':
      return Math.min(most, Math.max(0, left))
    case 'scattered':
      return random.below(most + 1)
    default:
      return unreachable(survival)
  }
}
