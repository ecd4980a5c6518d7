/** Notices when the order that an increase of the partitions implies contradicts the timestamps of a key. */
import type { Timestamp } from '../../common/ids.ts'
import { keyHash } from './partitioners.ts'

const slots = 1 << 16

/** Remembers keys that were copied from another partition than their own. A slot keeps its latest timestamp. */
export class MovedKeys {
  readonly #timestamps = new Float64Array(slots).fill(-Infinity)
  /** Two hashes identify a key, because one would collide in a large topic. */
  readonly #hashes = new Int32Array(slots)
  readonly #checks = new Float64Array(slots)

  /** Remembers a record that is not in the partition of its key. */
  add(hash: number, key: Buffer | null, timestamp: Timestamp): void {
    const slot = hash % slots
    if (timestamp < (this.#timestamps[slot] as number)) return
    this.#timestamps[slot] = timestamp
    this.#hashes[slot] = hash
    this.#checks[slot] = checkOf(key)
  }

  /** Whether a record of this key with a later timestamp was added. */
  hasLater(hash: number, key: Buffer | null, timestamp: Timestamp): boolean {
    const slot = hash % slots
    const isLater = timestamp < (this.#timestamps[slot] as number)
    return isLater && this.#hashes[slot] === (hash | 0) && this.#checks[slot] === checkOf(key)
  }
}

function checkOf(key: Buffer | null): number {
  return keyHash('murmur2', key) + keyHash('crc32', key)
}
