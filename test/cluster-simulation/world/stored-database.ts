/** A LevelDB database as it is on a disk: an ordered map, and what a power loss can undo. */
import type { Seeded } from '../../support/seed.ts'

/** A key and its value; undefined deletes it. */
export type Change = readonly [key: Buffer, value: Buffer | undefined]

/** Keys as text, in which order and equality are those of the bytes. */
const textOf = (key: Buffer): string => key.toString('latin1')

/** The entries outlast the process that wrote them. */
export class StoredDatabase {
  /** The process that has it open. */
  owner: { readonly isAlive: boolean } | undefined
  readonly #entries = new Map<string, readonly [Buffer, Buffer]>()
  /** The keys in order; undefined after one was added or deleted. */
  #order: string[] | undefined = []
  /** What undoes the writes since the last one that was flushed, each in reverse. */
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

  /** Up to `count` entries from `from` on, below `to`. */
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

  /** Answers with what undoes the changes. */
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
