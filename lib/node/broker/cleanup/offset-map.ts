/**
 * Maps each key to its last offset, in bounded memory. A slot takes 24 bytes, and at most three quarters of the slots
 * are used. Keys are identified by their hash. The map consists of many small tables that grow independently, so that
 * growing never blocks the event loop.
 */
import type { Offset } from '../../../common/ids.ts'
import type { KeyHash } from './key-hash.ts'

const tableCount = 256
const initialSlots = 16
/** A slot holds four 32-bit words of hash and a 64-bit offset. */
const bytesPerSlot = 24
const maxLoad = 0.75

/** The minimum size of a map. A smaller configured size is raised to this. */
export const minMapBytes = 1 << 20

/** A hash table with open addressing and linear probing. It does not support removal. */
class Table {
  words: Int32Array
  offsets: Float64Array
  used = 0

  constructor(slots: number) {
    this.words = new Int32Array(4 * slots)
    this.offsets = new Float64Array(slots).fill(-1)
  }

  get slots(): number {
    return this.offsets.length
  }

  /** Returns the slot that holds this hash, or the free slot where it belongs. */
  find(a: number, b: number, c: number, d: number): number {
    const { words, offsets } = this
    const mask = offsets.length - 1
    let slot = (b >>> 0) & mask
    while ((offsets[slot] as number) >= 0) {
      const wordIndex = 4 * slot
      if (
        words[wordIndex] === a &&
        words[wordIndex + 1] === b &&
        words[wordIndex + 2] === c &&
        words[wordIndex + 3] === d
      )
        return slot
      slot = (slot + 1) & mask
    }
    return slot
  }

  set(slot: number, a: number, b: number, c: number, d: number, offset: Offset): void {
    if ((this.offsets[slot] as number) < 0) this.used++
    this.words[4 * slot] = a
    this.words[4 * slot + 1] = b
    this.words[4 * slot + 2] = c
    this.words[4 * slot + 3] = d
    this.offsets[slot] = offset
  }

  grown(): Table {
    const larger = new Table(2 * this.slots)
    for (let i = 0; i < this.slots; i++) {
      const offset = this.offsets[i] as number
      if (offset < 0) continue
      const [a, b, c, d] = [
        this.words[4 * i] as number,
        this.words[4 * i + 1] as number,
        this.words[4 * i + 2] as number,
        this.words[4 * i + 3] as number,
      ]
      larger.set(larger.find(a, b, c, d), a, b, c, d, offset)
    }
    return larger
  }
}

/** The offset map of one compaction round. */
export class OffsetMap {
  readonly #maxBytes: number
  readonly #hash: KeyHash
  readonly #tables: (Table | undefined)[] = new Array<Table | undefined>(tableCount).fill(undefined)
  #bytes = 0
  #size = 0

  constructor(maxBytes: number, hash: KeyHash) {
    this.#maxBytes = Math.max(maxBytes, minMapBytes)
    this.#hash = hash
  }

  /** Number of keys. */
  get size(): number {
    return this.#size
  }

  /** The memory that the map uses, in bytes. */
  get sizeBytes(): number {
    return this.#bytes
  }

  /** Maps a key to `offset`, which must increase from call to call. Returns false if the map is full. */
  put(bytes: Uint8Array, start: number, length: number, offset: Offset): boolean {
    this.#hash.hash(bytes, start, length)
    const { words } = this.#hash
    const [a, b, c, d] = [words[0] as number, words[1] as number, words[2] as number, words[3] as number]
    const number = (a >>> 0) % tableCount
    const table = this.#tables[number] ?? this.#addTable(number)
    if (table === undefined) return false
    const slot = table.find(a, b, c, d)
    if ((table.offsets[slot] as number) >= 0) {
      table.offsets[slot] = offset
      return true
    }
    if (table.used + 1 <= maxLoad * table.slots) {
      table.set(slot, a, b, c, d, offset)
    } else {
      const added = table.slots * bytesPerSlot
      if (this.#bytes + added > this.#maxBytes) return false
      this.#bytes += added
      const larger = table.grown()
      larger.set(larger.find(a, b, c, d), a, b, c, d, offset)
      this.#tables[number] = larger
    }
    this.#size++
    return true
  }

  #addTable(number: number): Table | undefined {
    const bytes = initialSlots * bytesPerSlot
    if (this.#bytes + bytes > this.#maxBytes) return undefined
    this.#bytes += bytes
    const table = new Table(initialSlots)
    this.#tables[number] = table
    return table
  }

  /** Returns the last offset of a key, or -1 if the key is not in the map. */
  get(bytes: Uint8Array, start: number, length: number): Offset {
    this.#hash.hash(bytes, start, length)
    const { words } = this.#hash
    const [a, b, c, d] = [words[0] as number, words[1] as number, words[2] as number, words[3] as number]
    const table = this.#tables[(a >>> 0) % tableCount]
    return table === undefined ? -1 : (table.offsets[table.find(a, b, c, d)] as Offset)
  }
}
