/**
 * The leader epochs of a log and their start offsets (KIP-101, KIP-279), which decide where a follower truncates after
 * a failover.
 */
import { assert } from '../../lib/common/assert.ts'
import type { IdentifiedEpoch } from '../../lib/common/epoch-ids.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'

/** A leader epoch and its start offset. */
export interface EpochStart {
  readonly epoch: LeaderEpoch
  readonly startOffset: Offset
  /**
   * The end of the preceding records (exclusive), if an offset gap precedes this epoch. The epoch really started
   * somewhere in that gap.
   */
  readonly after?: Offset
}

/** A leader epoch and the end of its records (exclusive). */
export interface EpochEnd {
  readonly epoch: LeaderEpoch
  readonly endOffset: Offset
}

const none: readonly never[] = []

/** The leader epoch cache of one log. Checkpoints save its `entries`. */
export class LeaderEpochs {
  /** Invariant: epochs and start offsets strictly increase. */
  entries: readonly EpochStart[]
  /** The ids of the latest epochs, in ascending order of the epochs. The last epochs may have no records yet. */
  ids: readonly IdentifiedEpoch[] = none

  constructor(entries: readonly EpochStart[] = none) {
    this.entries = entries
  }

  /** The latest epoch; undefined for a log that never had a batch. */
  get latest(): LeaderEpoch | undefined {
    return this.entries.at(-1)?.epoch
  }

  /**
   * Records a batch of `epoch` at `startOffset`; `after` is the log end before it. Returns true if the epoch is new.
   */
  assign(epoch: LeaderEpoch, startOffset: Offset, after = startOffset): boolean {
    const last = this.entries.at(-1)
    if (last !== undefined && last.epoch === epoch) return false
    assert(
      last === undefined || (epoch > last.epoch && startOffset >= last.startOffset),
      `leader epoch ${epoch} at ${startOffset} is out of order`,
    )
    // Start offsets must increase, so this replaces an epoch that began here but has no records.
    const kept = last !== undefined && last.startOffset === startOffset ? this.entries.slice(0, -1) : this.entries
    this.entries = [
      ...kept,
      after < startOffset && kept.length > 0 ? { epoch, startOffset, after } : { epoch, startOffset },
    ]
    return true
  }

  /**
   * Returns the largest epoch that is at most `epoch`, and its end offset. The latest epoch ends at `logEndOffset`. If
   * a gap follows the epoch, this is the highest possible end: a reader below it has not read any truncated records.
   * Returns undefined if there is no such epoch, in which case the two logs have no known common prefix.
   */
  endOffsetFor(epoch: LeaderEpoch, logEndOffset: Offset): EpochEnd | undefined {
    return this.#endOf(epoch, logEndOffset, (next) => next.startOffset)
  }

  /**
   * Like `endOffsetFor`, but returns the end of the epoch's remaining records, which is the lowest possible end.
   * Records that another replica has beyond that offset may have diverged.
   */
  recordsEndFor(epoch: LeaderEpoch, logEndOffset: Offset): EpochEnd | undefined {
    return this.#endOf(epoch, logEndOffset, (next) => next.after ?? next.startOffset)
  }

  #endOf(epoch: LeaderEpoch, logEndOffset: Offset, endBefore: (next: EpochStart) => Offset): EpochEnd | undefined {
    for (let i = this.entries.length - 1; i >= 0; i--) {
      const [entry, next] = [this.entries[i] as EpochStart, this.entries[i + 1]]
      if (entry.epoch <= epoch)
        return { epoch: entry.epoch, endOffset: next === undefined ? logEndOffset : endBefore(next) }
    }
    return undefined
  }

  /** Returns the epoch of the first record at or after `offset`, and the end of its records. */
  firstEndingAbove(offset: Offset, logEndOffset: Offset): EpochEnd | undefined {
    for (const [i, { epoch }] of this.entries.entries()) {
      const next = this.entries[i + 1]
      const endOffset = next?.after ?? next?.startOffset ?? logEndOffset
      if (endOffset > offset) return { epoch, endOffset }
    }
    return undefined
  }

  /** Adds what a scan of the batches has shown. Where compaction has left a gap, the existing entry is more exact. */
  complete(scanned: LeaderEpochs, startOffset: Offset): void {
    const byEpoch = new Map(this.entries.map((entry) => [entry.epoch, entry]))
    for (const entry of scanned.entries) {
      const known = byEpoch.get(entry.epoch)
      if (known === undefined || (entry.after === undefined && entry.startOffset <= known.startOffset))
        byEpoch.set(entry.epoch, entry)
    }
    this.restore(
      [...byEpoch.values()].sort((a, b) => a.epoch - b.epoch),
      startOffset,
    )
  }

  /** Restores an earlier list of entries, and trims it to the current log start `startOffset`. */
  restore(entries: readonly EpochStart[], startOffset: Offset): void {
    this.entries = entries
    this.deleteTo(startOffset)
  }

  /** Removes epochs that begin at `offset` or above. */
  truncateTo(offset: Offset): void {
    const first = this.entries.findIndex((entry) => entry.startOffset >= offset)
    if (first !== -1) this.entries = this.entries.slice(0, first)
  }

  /**
   * Removes epochs that end below the new log start. The epoch that contains the new log start now begins at that
   * offset.
   */
  deleteTo(offset: Offset): void {
    let first = 0
    while (first + 1 < this.entries.length && (this.entries[first + 1] as EpochStart).startOffset <= offset) first++
    const head = this.entries[first]
    if (head === undefined || (first === 0 && head.startOffset >= offset)) return
    this.entries = [
      { epoch: head.epoch, startOffset: Math.max(head.startOffset, offset) },
      ...this.entries.slice(first + 1),
    ]
  }
}
