/**
 * The minimum or maximum of values that can be removed again. A state store cannot scan keys in order, so the values
 * are kept in a hash trie whose inner nodes hold the best value below each child. A change reads one small entry per
 * level, and five levels hold millions of values. This is a stored format.
 */
import type { StepStore } from '../../streams/core/graph.ts'
import type { Value } from '../../../values/value.ts'
import { pack, unpack } from './stored-values.ts'
import { parseState, serializeState } from '../../streams/core/state-format.ts'
import { order } from '../../../sql/comparison.ts'
import { crc32c } from '../../../common/crc32c.ts'

/** A packed value as JSON text. */
type Entry = string
type TrieNode =
  | { readonly counts: readonly (readonly [Entry, number])[] }
  | { readonly best: readonly (Entry | null)[] }

const fanOut = 16
/** A leaf is split when it has more entries than this, or when its entries are longer than this in total. */
const [maxLeafEntries, maxLeafLength] = [32, 32_768]
/** The bucket of the nodes, which keeps them apart from the groups. */
const bucket = 1

/** The values of one aggregate in one group. */
export class ExtremeValues {
  readonly #store: StepStore
  readonly #prefix: string
  readonly #sign: number

  constructor(store: StepStore, prefix: string, kind: 'min' | 'max') {
    this.#store = store
    this.#prefix = prefix
    this.#sign = kind === 'min' ? -1 : 1
  }

  /** Returns the value of an entry that `change` has returned. */
  static valueOf(entry: Entry | null): Value {
    return entry === null ? null : (unpack(parseState(entry)) as Value)
  }

  /** Adds or removes one occurrence of a value. It takes the best entry before the change, and returns the new one. */
  change(best: Entry | null, value: Value, delta: number): Entry | null {
    const entry = serializeState(pack(value))
    return this.#change('', best, entry, hashOf(entry), delta)
  }

  #change(path: string, best: Entry | null, entry: Entry, hash: string, delta: number): Entry | null {
    const node = best === null ? { counts: [] } : (this.#store.get(this.#prefix + path, bucket) as TrieNode)
    let candidates: readonly (Entry | null)[]
    if ('best' in node) {
      const digit = hash.charAt(path.length)
      const index = parseInt(digit, fanOut)
      const below = this.#change(path + digit, node.best[index] ?? null, entry, hash, delta)
      if (below === node.best[index]) return best
      candidates = node.best.with(index, below)
      this.#put(path, candidates.some((other) => other !== null) ? { best: candidates } : undefined)
    } else {
      const count = (node.counts.find(([other]) => other === entry)?.[1] ?? 0) + delta
      const counts = node.counts.filter(([other]) => other !== entry)
      if (count > 0) counts.push([entry, count])
      this.#putLeaf(path, counts)
      candidates = counts.map(([other]) => other)
    }
    return delta > 0 ? this.#bestOf([best, entry]) : entry === best ? this.#bestOf(candidates) : best
  }

  #putLeaf(path: string, counts: readonly (readonly [Entry, number])[]): void {
    const length = counts.reduce((sum, [entry]) => sum + entry.length, 0)
    const isFull = counts.length > (length > maxLeafLength ? 1 : maxLeafEntries)
    if (!isFull || path.length === hashDigits) return this.#put(path, counts.length === 0 ? undefined : { counts })
    const digits = counts.map(([entry]) => hashOf(entry).charAt(path.length))
    const best = Array.from({ length: fanOut }, (_, index) => {
      const digit = index.toString(fanOut)
      const own = counts.filter((_count, position) => digits[position] === digit)
      if (own.length > 0) this.#putLeaf(path + digit, own)
      return this.#bestOf(own.map(([entry]) => entry))
    })
    this.#put(path, { best })
  }

  #put(path: string, node: TrieNode | undefined): void {
    this.#store.set(this.#prefix + path, node, bucket)
  }

  /** Equal values are ordered by their text, so that all levels agree on the best entry. */
  #bestOf(entries: readonly (Entry | null)[]): Entry | null {
    let best: Entry | null = null
    let bestValue: Value = null
    for (const entry of entries) {
      if (entry === null) continue
      const value = ExtremeValues.valueOf(entry)
      if (best !== null && (this.#sign * order(value, bestValue) || Number(entry > best)) <= 0) continue
      best = entry
      bestValue = value
    }
    return best
  }
}

const hashDigits = 8

function hashOf(entry: Entry): string {
  return (crc32c(Buffer.from(entry)) >>> 0).toString(fanOut).padStart(hashDigits, '0')
}
