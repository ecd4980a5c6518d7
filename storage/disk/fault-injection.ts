/** Injected disk faults: a database and a reserve that behave as on a full or slow disk. */
import type { Clock } from '../../lib/common/deps.ts'
import type { Database, KeyRange, Operation } from '../leveldb/database.ts'
import type { FreeSpace, SpaceReserve } from './disk-reserve.ts'
import { type DiskFault, type DiskFaults, StorageError } from '../types.ts'

/**
 * Wraps a database so that its writes fail or are delayed. Reads are not affected. Like LevelDB, the wrapper accepts
 * writes after a failed write, but loses them when it is closed.
 */
export class FaultyDatabase implements Database {
  readonly #database: Database
  readonly #name: string
  readonly #faults: DiskFaults
  readonly #clock: Clock
  /**
   * The operations that undo the writes since the first failed write, in order, or undefined if no write has failed.
   */
  #undo: Operation[][] | undefined

  constructor(database: Database, name: string, faults: DiskFaults, clock: Clock) {
    this.#database = database
    this.#name = name
    this.#faults = faults
    this.#clock = clock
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

  async write(operations: Operation[], sync: boolean): Promise<void> {
    await this.#applyFault()
    if (this.#undo !== undefined) this.#undo.push(await this.#undoOf(operations.map(({ key }) => key)))
    return this.#database.write(operations, sync)
  }

  scan(range: KeyRange, keysOnly: boolean): AsyncIterable<readonly (readonly [Buffer, Buffer])[]> {
    return this.#database.scan(range, keysOnly)
  }

  async clear(range: KeyRange): Promise<void> {
    await this.#applyFault()
    if (this.#undo !== undefined) {
      for await (const pairs of this.#database.scan(range, true))
        this.#undo.push(await this.#undoOf(pairs.map(([key]) => key)))
    }
    return this.#database.clear(range)
  }

  async close(): Promise<void> {
    for (const operations of this.#undo?.splice(0).reverse() ?? []) await this.#database.write(operations, true)
    return this.#database.close()
  }

  async #undoOf(keys: Buffer[]): Promise<Operation[]> {
    const values = await this.#database.getMany(keys)
    return keys.map((key, i) =>
      values[i] === undefined ? { type: 'del', key } : { type: 'put', key, value: values[i] },
    )
  }

  async #applyFault(): Promise<void> {
    const fault = this.#faults.write()
    if (typeof fault === 'object') await new Promise<void>((resolve) => void this.#clock.after(fault.delayMs, resolve))
    if (this.#faults.write() !== 'full') return
    this.#undo ??= []
    throw new StorageError('full', `writing ${this.#name}: no space left on the device (injected fault)`)
  }
}

/**
 * Simulates a full disk while the fault is active. The store then releases its reserve and reopens the index, as it
 * does on a real full disk.
 */
export class FaultyReserve implements SpaceReserve, DiskFaults {
  readonly #reserve: SpaceReserve
  readonly #faults: DiskFaults
  /** True if the reserve was released during the fault, which lets writes succeed again. */
  #isReleased = false

  constructor(reserve: SpaceReserve, faults: DiskFaults) {
    this.#reserve = reserve
    this.#faults = faults
  }

  write(): DiskFault {
    const fault = this.#faults.write()
    return fault === 'full' && this.#isReleased ? 'pass' : fault
  }

  get block(): DiskFaults['block'] {
    return this.#faults.block?.bind(this.#faults)
  }

  async hold(spareBytes: number): Promise<boolean> {
    if (this.#faults.write() === 'full') return false
    this.#isReleased = false
    return this.#reserve.hold(spareBytes)
  }

  free(): Promise<FreeSpace> {
    return this.#reserve.free()
  }

  async release(): Promise<boolean> {
    this.#isReleased = this.#faults.write() === 'full'
    return this.#isReleased || this.#reserve.release()
  }
}
