/** Replaces the `level` package with databases on the disks of simulated machines. */
import { type Change, StoredDatabase } from '../../support/stored-database.ts'
import { currentWorld } from '../world/world.ts'
import { currentDisk, later, tryWrite } from './later.ts'

interface RangeOptions {
  readonly gte?: Buffer
  readonly gt?: Buffer
  readonly lt?: Buffer
  readonly values: boolean
}

const levelError = (code: string, message: string): Error => Object.assign(new Error(message), { code })

/** Implements the methods that storage/leveldb/database.ts calls, with buffers as keys and values. */
export class Level {
  readonly #directory: string
  readonly #createIfMissing: boolean
  readonly #disk = currentDisk()
  #database: StoredDatabase | undefined

  constructor(directory: string, { createIfMissing }: { readonly createIfMissing: boolean }) {
    this.#directory = directory
    this.#createIfMissing = createIfMissing
  }

  open(): Promise<void> {
    return later(() => {
      const found = this.#disk.databases.get(this.#directory)
      if (found === undefined && !this.#createIfMissing)
        throw levelError('LEVEL_DATABASE_NOT_OPEN', `${this.#directory} does not exist (create_if_missing is false)`)
      if (found?.owner?.isAlive === true)
        throw levelError('LEVEL_LOCKED', `IO error: lock ${this.#directory}/LOCK: already held by process`)
      const database = found ?? new StoredDatabase()
      this.#disk.databases.set(this.#directory, database)
      this.#disk.directories.add(this.#directory)
      database.recover()
      database.owner = currentWorld().events.current
      this.#database = database
    })
  }

  getProperty(): string {
    return ''
  }

  getSync(key: Buffer): Buffer | undefined {
    return this.#open().get(key)
  }

  get(key: Buffer): Promise<Buffer | undefined> {
    return later(() => this.#open().get(key))
  }

  getMany(keys: readonly Buffer[]): Promise<(Buffer | undefined)[]> {
    return later(() => keys.map((key) => this.#open().get(key)))
  }

  batch(): object {
    const changes: Change[] = []
    return {
      put: (key: Buffer, value: Buffer) => void changes.push([key, value]),
      del: (key: Buffer) => void changes.push([key, undefined]),
      write: ({ sync }: { readonly sync: boolean }) =>
        later(
          () => {
            if (!tryWrite())
              throw levelError('LEVEL_IO_ERROR', `IO error: ${this.#directory}/000005.log: No space left on device`)
            this.#open().write(changes, sync)
          },
          sync ? this.#disk.flushDelay() : this.#disk.delay(),
        ),
    }
  }

  iterator({ gte, gt, lt, values }: RangeOptions): object {
    let after = gt
    return {
      nextv: (count: number) =>
        later(() => {
          const pairs = this.#open().range(after ?? gte ?? Buffer.alloc(0), after !== undefined, lt, count)
          after = pairs.at(-1)?.[0] ?? after
          return values ? pairs : pairs.map(([key]) => [key, undefined])
        }),
      close: () => Promise.resolve(),
    }
  }

  /** Used only by earlier releases. */
  clear({ gte, gt, lt }: RangeOptions): Promise<void> {
    return later(() => {
      const pairs = this.#open().range(gt ?? gte ?? Buffer.alloc(0), gt !== undefined, lt, Infinity)
      this.#open().write(
        pairs.map(([key]) => [key, undefined]),
        false,
      )
    })
  }

  close(): Promise<void> {
    return later(() => {
      if (this.#database !== undefined) this.#database.owner = undefined
      this.#database = undefined
    })
  }

  #open(): StoredDatabase {
    if (this.#database === undefined) throw levelError('LEVEL_DATABASE_NOT_OPEN', 'Database is not open')
    return this.#database
  }
}
