/**
 * All committed entries, on which the replicas must agree. Offset and epoch identify an entry, as an epoch has only one
 * leader, which the checker verifies separately.
 */
import type { Epoch, Offset } from '../../../lib/common/ids.ts'
import type { Log } from '../../../raft/log.ts'
import type { VoterSetEntry } from '../../../raft/replica.ts'
import { Violation } from '../../support/violation.ts'

/** The committed entries, as held by the first replica whose high watermark passed them. */
export class Committed {
  readonly #epochs: Epoch[] = []
  /** The epochs in which entries were committed, and the first offset committed in each. */
  readonly #by: { readonly epoch: Epoch; readonly from: Offset }[] = []
  readonly voterSets: VoterSetEntry[] = []

  /** The end offset (exclusive) of the committed entries. */
  get endOffset(): Offset {
    return this.#epochs.length
  }

  /** Returns the epoch of a committed entry, or 0 for an offset before the first entry. */
  epochAt(offset: Offset): Epoch {
    return this.#epochs[offset] ?? 0
  }

  /**
   * Called when a replica's high watermark advanced from `from` to `to` in epoch `by`. The entries in between are
   * either newly committed or must match those of the other replicas.
   */
  advance(id: number, by: Epoch, log: Log, from: Offset, to: Offset): void {
    if (to > this.endOffset && by > (this.#by.at(-1)?.epoch ?? 0)) this.#by.push({ epoch: by, from: this.endOffset })
    for (let offset = Math.max(from, log.startOffset); offset < to; offset++) {
      const epoch = log.epochs.epochAt(offset)
      const seen = this.#epochs[offset]
      if (seen !== undefined) {
        if (seen !== epoch)
          throw new Violation(
            'R7',
            `node ${id} has an entry of epoch ${epoch} at ${offset}, where one of epoch ${seen} is committed`,
          )
        continue
      }
      if (offset !== this.#epochs.length)
        throw new Violation('R9', `node ${id} skips from ${this.#epochs.length} to ${offset}`)
      this.#epochs.push(epoch)
    }
    for (const set of log.voterSets) {
      const newest = this.voterSets.at(-1)?.offset ?? -1
      if (set.offset > newest && set.offset >= from && set.offset < to) this.voterSets.push(set)
    }
  }

  /**
   * Returns the end offset of the entries that were committed before `epoch`, which its leader must have. Later leaders
   * may have committed more before this leader learned that it was elected.
   */
  endBefore(epoch: Epoch): Offset {
    return this.#by.find((start) => start.epoch >= epoch)?.from ?? this.endOffset
  }

  /** Whether `log` has all committed entries from its start to `endOffset`. */
  isHeldBy(log: Log, endOffset: Offset): boolean {
    if (log.endOffset < endOffset) return false
    let run = endOffset
    while (run > log.startOffset) {
      // Epochs never decrease, so it is enough to compare the end offset of each epoch.
      if (log.epochs.epochAt(run - 1) !== this.epochAt(run - 1)) return false
      const epoch = this.epochAt(run - 1)
      while (run > log.startOffset && this.epochAt(run - 1) === epoch) run--
    }
    return true
  }
}
