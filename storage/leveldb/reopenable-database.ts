/**
 * A database that can be reopened while it is in use. After a failed write LevelDB accepts further writes, but silently
 * drops them when it is next opened, because its write-ahead log counts bytes that are not in the file. Writes
 * therefore run one at a time, and after a failure all writes are rejected until the database is reopened.
 */
import { type Database, type KeyRange, type Operation, storageError } from './database.ts'
import { StorageError } from '../types.ts'

/** Delegates to the current database; calls wait while it is reopened. */
export class ReopenableDatabase implements Database {
  readonly #open: () => Promise<Database>
  #onFailure: (error: StorageError) => void = () => undefined
  #current: Database | undefined
  #ready: Promise<void> = Promise.resolve()
  /** The last queued write or reopen operation. The next operation starts when it has finished. */
  #queue: Promise<unknown> = Promise.resolve()
  /** The first failed write since the database was opened. */
  #failure: StorageError | undefined

  constructor(database: Database, open: () => Promise<Database>) {
    this.#current = database
    this.#open = open
  }

  /** The error with which writes are rejected, or undefined if they are accepted. */
  get failure(): StorageError | undefined {
    return this.#failure
  }

  /** Calls `listener` for the first failed write each time the database has been opened. */
  onFailure(listener: (error: StorageError) => void): void {
    this.#onFailure = listener
    if (this.#failure !== undefined) listener(this.#failure)
  }

  /** Closes and opens the database. If that fails, all calls fail until the next attempt. */
  reopen(): Promise<void> {
    this.#ready = this.#enqueue(() => this.#reopen())
    return this.#ready
  }

  async get(key: Buffer): Promise<Buffer | undefined> {
    return (this.#current ?? (await this.#whenReady())).get(key)
  }

  getSync(key: Buffer): Buffer | undefined {
    return this.#opened().getSync(key)
  }

  async getMany(keys: Buffer[]): Promise<(Buffer | undefined)[]> {
    return (this.#current ?? (await this.#whenReady())).getMany(keys)
  }

  write(operations: Operation[], sync: boolean): Promise<void> {
    return this.#write((database) => database.write(operations, sync))
  }

  async *scan(range: KeyRange, keysOnly: boolean): AsyncGenerator<readonly (readonly [Buffer, Buffer])[]> {
    yield* (this.#current ?? (await this.#whenReady())).scan(range, keysOnly)
  }

  clear(range: KeyRange): Promise<void> {
    return this.#write((database) => database.clear(range))
  }

  close(): Promise<void> {
    return this.#enqueue(async () => {
      this.#failure = new StorageError('closed', 'the store is closed')
      await this.#current?.close()
    })
  }

  #write(write: (database: Database) => Promise<void>): Promise<void> {
    return this.#enqueue(async () => {
      if (this.#failure !== undefined) throw this.#failure
      try {
        await write(this.#opened())
      } catch (error) {
        this.#failure = storageError(error, 'writing the index')
        this.#onFailure(this.#failure)
        throw this.#failure
      }
    })
  }

  #enqueue(job: () => Promise<void>): Promise<void> {
    const done = this.#queue.then(job)
    this.#queue = done.catch(() => undefined)
    return done
  }

  async #reopen(): Promise<void> {
    const old = this.#current
    this.#current = undefined
    if (old !== undefined) await old.close()
    this.#current = await this.#open()
    this.#failure = undefined
  }

  async #whenReady(): Promise<Database> {
    await this.#ready
    return this.#opened()
  }

  #opened(): Database {
    if (this.#current === undefined) throw new StorageError('full', 'the database is being reopened')
    return this.#current
  }
}
