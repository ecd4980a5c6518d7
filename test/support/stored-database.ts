/** The on-disk state of a simulated LevelDB database: an ordered map, and the writes that a power loss can undo. */
import type { Seeded } from './seed.ts'

/** A key and its value; undefined deletes it. */
export type Change = readonly [key: Buffer, value: Buffer | undefined]

/** Converts a key to a string that compares in the same way as its bytes. */
const textOf = (key: Buffer): string => key.toString('latin1')

/** A database whose entries outlive the process that wrote them. */
export class StoredDatabase {
  /** The process that has the database open. */
  owner: { readonly isAlive: boolean } | undefined
  readonly #entries = new Map<string, readonly [Buffer, Buffer]>()
  /** The sorted keys. Reset to undefined when a key is added or deleted. */
  #order: string[] | undefined = []
  /** The undo log: for each write since the last flush, the changes that revert it. */
  #undo: Change[][] = []

  get(key: Buffer): Buffer | undefined {
    return this.#entries.get(textOf(key))?.[1]
  }

  /** Writes atomically. A flush includes all earlier writes. */
  write(changes: readonly Change[], isFlushed: boolean): void {
    const undo = this.#apply(changes)
    if (isFlushed) this.#undo = []
    else this.#undo.push(undo)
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

  /** LevelDB's log is written in order, so some writes since the last flush survive, and none after a lost one. */
  losePower(random: Seeded, share: number): void {
    const survivors = random.below(Math.ceil(this.#undo.length * share) + 1)
    for (const changes of this.#undo.splice(survivors).reverse()) this.#apply(changes)
    this.#undo = []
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
