/** The on-disk state of a simulated LevelDB database: an ordered map, and the writes that a power loss can undo. */
import { type Seeded, seeded } from './seed.ts'

/** A key and its value; undefined deletes it. */
export type Change = readonly [key: Buffer, value: Buffer | undefined]

/** Converts a key to a string that compares in the same way as its bytes. */
const textOf = (key: Buffer): string => key.toString('latin1')

/** The number of writes after which a write has reached a flushed table. */
const writesInLogs = 200

/** A database whose entries outlive the process that wrote them. */
export class StoredDatabase {
  /** The process that has the database open. */
  owner: { readonly isAlive: boolean } | undefined
  readonly #entries = new Map<string, readonly [Buffer, Buffer]>()
  /** The sorted keys. Reset to undefined when a key is added or deleted. */
  #order: string[] | undefined = []
  /** The writes since the oldest one that a power loss can undo, with the changes that revert them. */
  #recent: { readonly changes: readonly Change[]; readonly undo: Change[]; readonly isFlushed: boolean }[] = []

  get(key: Buffer): Buffer | undefined {
    return this.#entries.get(textOf(key))?.[1]
  }

  /** Writes atomically. A flush does not cover earlier writes, because LevelDB closes a full log without a flush. */
  write(changes: readonly Change[], isFlushed: boolean): void {
    this.#recent.push({ changes, undo: this.#apply(changes), isFlushed })
    while (this.#recent[0]?.isFlushed === true || this.#recent.length > writesInLogs) this.#recent.shift()
  }

  /** Opening a database moves its logs to a flushed table. */
  recover(): void {
    this.#recent = []
  }

  /** Returns up to `count` entries, starting at `from` and ending before `to`. */
  range(from: Buffer, isAfter: boolean, to: Buffer | undefined, count: number): (readonly [Buffer, Buffer])[] {
    const order = (this.#order ??= [...this.#entries.keys()].sort((a, b) => (a < b ? -1 : 1)))
    const [first, last] = [textOf(from), to && textOf(to)]
    let [low, high] = [0, order.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      const key = order[middle] as string
      if (isAfter ? key <= first : key < first) low = middle + 1
      else high = middle
    }
    const found: (readonly [Buffer, Buffer])[] = []
    for (let at = low; at < order.length && found.length < count; at++) {
      const key = order[at] as string
      if (last !== undefined && key >= last) break
      found.push(this.#entries.get(key) as readonly [Buffer, Buffer])
    }
    return found
  }

  /** Returns a flushed copy that no process has open. */
  copy(): StoredDatabase {
    const copy = new StoredDatabase()
    copy.write([...this.#entries.values()], true)
    return copy
  }

  /** Keeps any subset of the unflushed writes, because LevelDB skips the holes in its logs. */
  losePower(random: Seeded, share: number): void {
    const choice = seeded(random.below(2 ** 31))
    const recent = this.#recent.splice(0)
    for (const { undo } of recent.toReversed()) this.#apply(undo)
    for (const { changes, isFlushed } of recent)
      if (isFlushed || choice.below(1000) < 1000 * share) this.#apply(changes)
    this.owner = undefined
  }

  /** Applies changes, and returns the changes that revert them. */
  #apply(changes: readonly Change[]): Change[] {
    const undo: Change[] = []
    for (const [key, value] of changes) {
      const text = textOf(key)
      const before = this.#entries.get(text)
      undo.unshift([key, before?.[1]])
      if (value === undefined) this.#entries.delete(text)
      else this.#entries.set(text, [key, value])
      if ((before === undefined) !== (value === undefined)) this.#order = undefined
    }
    return undo
  }
}
