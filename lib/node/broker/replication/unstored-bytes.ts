/**
 * Tracks the bytes that were fetched but are not stored yet, so that a follower with a slow disk does not buffer
 * without limit.
 */
import { assert } from '../../../common/assert.ts'
import type { Offset } from '../../../common/ids.ts'
import { addTo } from '../../../common/lists.ts'
import type { FetchPosition } from '../../replication/fetch-messages.ts'

interface Fetched {
  readonly endOffset: Offset
  readonly bytes: number
}

/**
 * Counts the records of each response until a replica's position shows that they are stored, or were dropped from its
 * log.
 */
export class UnstoredBytes<Key> {
  readonly #fetched = new Map<Key, Fetched[]>()
  #total = 0

  get total(): number {
    return this.#total
  }

  /** Records that a response has delivered `bytes` that end at `endOffset`. */
  add(key: Key, endOffset: Offset, bytes: number): void {
    addTo(this.#fetched, key, { endOffset, bytes })
    this.#total += bytes
  }

  /**
   * Releases the bytes that are no longer pending at `position`, which is undefined if the replica has stopped
   * fetching.
   */
  update(key: Key, position: FetchPosition | undefined): void {
    const fetched = this.#fetched.get(key)
    if (fetched === undefined) return
    const unstored: Fetched[] = []
    for (const chunk of fetched) {
      // Records that end above the log end were either never appended or have since been truncated.
      if (position !== undefined && chunk.endOffset > position.heldEndOffset && chunk.endOffset <= position.fetchOffset)
        unstored.push(chunk)
      else this.#total -= chunk.bytes
    }
    if (unstored.length > 0) this.#fetched.set(key, unstored)
    else this.#fetched.delete(key)
    assert(this.#fetched.size > 0 || this.#total === 0, 'unstored bytes must belong to a partition')
  }
}
