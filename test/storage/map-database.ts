/** A fast index database whose records a test can inspect, change and count the reads of. */
import { setImmediate as turn } from 'node:timers/promises'
import { checkpointLog } from '../../storage/checkpoint/log-checkpoint.ts'
import type { Database } from '../../storage/leveldb/database.ts'
import type { LogState } from '../../storage/log/log-state.ts'

/** A `Database` in a map, keyed by the Latin-1 text of the keys. */
export class MapDatabase implements Database {
  readonly records = new Map<string, Buffer>()
  /** The table of each record that was read: in upper case if the read blocked the event loop. */
  reads = ''
  /** The table of each scan, and whether it has asked for keys or values. */
  readonly scans: string[] = []
  /** Runs once, during the next asynchronous read. */
  duringRead: (() => unknown) | undefined

  async get(key: Buffer) {
    this.reads += key.toString('latin1', 0, 1).toLowerCase()
    const hook = this.duringRead
    this.duringRead = undefined
    await turn()
    await hook?.()
    return this.records.get(key.toString('latin1'))
  }

  getSync(key: Buffer) {
    this.reads += key.toString('latin1', 0, 1)
    return this.records.get(key.toString('latin1'))
  }

  getMany(keys: Buffer[]) {
    return Promise.all(keys.map((key) => this.get(key)))
  }

  async write(operations) {
    for (const { type, key, value } of operations) {
      if (type === 'put') this.records.set(key.toString('latin1'), value)
      else this.records.delete(key.toString('latin1'))
    }
  }

  async *scan({ gte, lt }, keysOnly = false) {
    this.scans.push(`${gte.toString('latin1', 0, 1)} ${keysOnly ? 'keys' : 'values'}`)
    await turn()
    const [from, to] = [gte.toString('latin1'), lt.toString('latin1')]
    const keys = [...this.records.keys()].filter((key) => key >= from && key < to).sort()
    if (keys.length > 0)
      yield keys.map((key) => [Buffer.from(key, 'latin1'), keysOnly ? Buffer.alloc(0) : this.records.get(key)] as const)
  }

  async clear(range) {
    for await (const pairs of this.scan(range)) for (const [key] of pairs) this.records.delete(key.toString('latin1'))
  }

  async close() {}

  /** Saves a log as a checkpoint does. */
  save(state: LogState, format: 3 | 4 = 4): void {
    const { operations, saved } = checkpointLog(state, format, 2)
    void this.write(operations)
    saved()
  }

  /** Returns the keys of a table, in order. */
  keysOf(letter: string): string[] {
    return [...this.records.keys()].filter((key) => key.startsWith(letter)).sort()
  }
}
