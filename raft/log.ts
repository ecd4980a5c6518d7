/**
 * The log as the core sees it: offsets, epochs, voter sets, the newest snapshot, and how much of it is durable. The
 * driver has the bytes, and writes what `takeWrite` returns.
 */
import { assert } from '../lib/common/assert.ts'
import type { Epoch, Offset } from '../lib/common/ids.ts'
import { EpochTable, type EpochStart, type Position } from './epochs.ts'
import type { Entries, SnapshotId } from './messages.ts'
import type { VoterSet, VoterSetEntry } from './replica.ts'

/** The log as it is on disk at startup. */
export interface RestoredLog {
  readonly startOffset: Offset
  readonly endOffset: Offset
  /** Epochs of the entries. */
  readonly epochs: readonly EpochStart[]
  /** The voter sets among the entries. */
  readonly voterSets: readonly VoterSetEntry[]
  /** The newest complete snapshot, and the voter set at its end. */
  readonly snapshot: { readonly id: SnapshotId; readonly voterSet: VoterSetEntry } | undefined
  /** The voters that the replica was formatted with, which apply until the log or a snapshot has a voter set. */
  readonly bootstrapVoters: VoterSet
}

/** A log write, whose steps must be performed in field order. */
export interface LogWrite {
  /** Replace the whole log with this snapshot, which is fully downloaded. */
  readonly install: SnapshotId | undefined
  /** Truncate the log to this end offset. */
  readonly truncateTo: Offset | undefined
  readonly append: Entries | undefined
}

/** Whether a follower's log diverges from the leader's, and how the follower continues. */
export type Divergence =
  | { readonly kind: 'none' }
  | { readonly kind: 'diverging'; readonly end: Position }
  | { readonly kind: 'snapshot'; readonly snapshot: SnapshotId }

const noDivergence: Divergence = { kind: 'none' }

/**
 * Invariant: startOffset ≤ highWatermark ≤ endOffset, durableEndOffset ≤ endOffset, and if startOffset > 0 there is a
 * snapshot that reaches it.
 */
export class Log {
  #startOffset: Offset
  #endOffset: Offset
  #highWatermark: Offset
  #durableEndOffset: Offset
  /** The entries below this offset are durable or part of the write in progress. */
  #submittedEndOffset: Offset
  /**
   * The durable end offset once the current write completes. Truncation lowers it, so that a write that completes late
   * does not make the replacement entries count as durable.
   */
  #writingEndOffset: Offset | undefined
  #truncateTo: Offset | undefined
  #install: SnapshotId | undefined
  #snapshot: SnapshotId | undefined
  #voterSets: VoterSetEntry[]
  readonly #epochs: EpochTable

  constructor(restored: RestoredLog) {
    const { startOffset, endOffset, snapshot } = restored
    this.#startOffset = startOffset
    this.#endOffset = this.#durableEndOffset = this.#submittedEndOffset = endOffset
    this.#highWatermark = Math.max(startOffset, Math.min(snapshot?.id.endOffset ?? 0, endOffset))
    this.#snapshot = snapshot?.id
    this.#epochs = new EpochTable(restored.epochs)
    const base = snapshot?.voterSet ?? { offset: -1, voters: restored.bootstrapVoters }
    this.#voterSets = restored.voterSets.some((set) => set.offset <= base.offset)
      ? [...restored.voterSets]
      : [base, ...restored.voterSets]
    if (snapshot === undefined) return
    if (startOffset === snapshot.id.endOffset) this.#epochs.setEpochBeforeStart(snapshot.id.epoch, startOffset)
    // The process may have died between saving a downloaded snapshot and deleting the log that it replaces.
    const holdsSnapshot =
      endOffset >= snapshot.id.endOffset && this.#epochs.epochAt(snapshot.id.endOffset - 1) === snapshot.id.epoch
    if (!holdsSnapshot) this.#replaceBy(snapshot.id, snapshot.voterSet)
  }

  /** Offset of the first entry that is still in the log. */
  get startOffset(): Offset {
    return this.#startOffset
  }

  /** Offset of the next entry. */
  get endOffset(): Offset {
    return this.#endOffset
  }

  /** The offset below which all entries are committed. It never decreases. */
  get highWatermark(): Offset {
    return this.#highWatermark
  }

  /** The offset below which all entries are flushed to this replica's disk. */
  get durableEndOffset(): Offset {
    return this.#durableEndOffset
  }

  /** The newest snapshot. */
  get snapshot(): SnapshotId | undefined {
    return this.#snapshot
  }

  /** Epochs of the log. */
  get epochs(): EpochTable {
    return this.#epochs
  }

  /** The end of the log. */
  get position(): Position {
    return { offset: this.#endOffset, epoch: this.#epochs.last }
  }

  /** The current voters, which are the newest voter set in the log, even if it is not committed. */
  get voters(): VoterSet {
    return this.voterSet.voters
  }

  /** The current voters, with the offset of their entry. */
  get voterSet(): VoterSetEntry {
    const newest = this.#voterSets.at(-1)
    assert(newest !== undefined, 'a log must always have a voter set')
    return newest
  }

  /** The current voter set and the earlier sets that a truncation or a snapshot may still need, oldest first. */
  get voterSets(): readonly VoterSetEntry[] {
    return this.#voterSets
  }

  /** Whether the whole log is durable. */
  get isDurable(): boolean {
    return this.#durableEndOffset >= this.#endOffset
  }

  /** Whether `takeWrite` has anything to return. */
  get hasWrite(): boolean {
    return this.#install !== undefined || this.#truncateTo !== undefined || this.#submittedEndOffset < this.#endOffset
  }

  /** Appends `count` new entries in the leader's epoch; returns the offset of the first. */
  appendAsLeader(count: number, epoch: Epoch): Offset {
    const offset = this.#endOffset
    this.#epochs.append(epoch, offset)
    this.#endOffset += count
    return offset
  }

  /** Appends a new voter set. */
  appendVoters(voters: VoterSet, epoch: Epoch): Offset {
    const offset = this.appendAsLeader(1, epoch)
    this.#voterSets.push({ offset, voters })
    return offset
  }

  /** Appends fetched entries, which must start at the log end. */
  append(entries: Entries): void {
    assert(entries.from === this.#endOffset, `entries from ${entries.from} appended at ${this.#endOffset}`)
    if (entries.to === entries.from) return
    for (const start of entries.epochs) this.#epochs.append(start.epoch, Math.max(start.startOffset, entries.from))
    this.#voterSets.push(...entries.voterSets)
    this.#endOffset = entries.to
  }

  /** Truncates the log to end at `offset`, which also undoes later voter changes. Never below the high watermark. */
  truncateTo(offset: Offset): void {
    assert(offset >= this.#highWatermark, `truncation to ${offset} below the high watermark ${this.#highWatermark}`)
    if (offset >= this.#endOffset) return
    this.#endOffset = offset
    this.#epochs.truncateTo(offset)
    while (this.voterSet.offset >= offset) this.#voterSets.pop()
    this.#durableEndOffset = Math.min(this.#durableEndOffset, offset)
    if (this.#writingEndOffset !== undefined) this.#writingEndOffset = Math.min(this.#writingEndOffset, offset)
    if (offset < this.#submittedEndOffset) {
      this.#truncateTo = Math.min(this.#truncateTo ?? offset, offset)
      this.#submittedEndOffset = offset
    }
  }

  /** Replaces the whole log with a downloaded snapshot. */
  install(snapshot: SnapshotId, voterSet: VoterSetEntry): void {
    assert(
      snapshot.endOffset > this.#highWatermark,
      `snapshot ${snapshot.endOffset} is behind the high watermark ${this.#highWatermark}`,
    )
    this.#replaceBy(snapshot, voterSet)
  }

  #replaceBy(snapshot: SnapshotId, voterSet: VoterSetEntry): void {
    this.#startOffset = this.#endOffset = this.#highWatermark = this.#submittedEndOffset = snapshot.endOffset
    // Nothing is durable until the snapshot is written.
    this.#durableEndOffset = 0
    if (this.#writingEndOffset !== undefined) this.#writingEndOffset = 0
    this.#epochs.resetTo(snapshot.endOffset, snapshot.epoch)
    this.#snapshot = this.#install = snapshot
    this.#truncateTo = undefined
    this.#voterSets = [voterSet]
  }

  /** Records that a snapshot up to `endOffset` is durable, and that the entries below `startOffset` are deleted. */
  compact(endOffset: Offset, startOffset: Offset): void {
    assert(endOffset <= this.#highWatermark, `snapshot ${endOffset} above the high watermark ${this.#highWatermark}`)
    assert(endOffset <= this.#durableEndOffset, `snapshot ${endOffset} above the durable end ${this.#durableEndOffset}`)
    assert(endOffset > (this.#snapshot?.endOffset ?? 0), `snapshot ${endOffset} is not newer than the last`)
    assert(
      startOffset >= this.#startOffset && startOffset <= endOffset,
      `log start ${startOffset} outside of the snapshot ${endOffset}`,
    )
    this.#snapshot = { endOffset, epoch: this.#epochs.epochAt(endOffset - 1) }
    this.#startOffset = startOffset
    this.#epochs.deleteTo(startOffset)
    while ((this.#voterSets[1]?.offset ?? Infinity) < startOffset) this.#voterSets.shift()
  }

  /** Raises the high watermark, but not beyond the log end. Returns whether it has increased. */
  commitTo(offset: Offset): boolean {
    const committed = Math.min(offset, this.#endOffset)
    if (committed <= this.#highWatermark) return false
    this.#highWatermark = committed
    return true
  }

  /** Compares this log with one that ends at `position`. See follower.ts for an example. */
  divergence(position: Position): Divergence {
    if (position.offset === 0 && this.#startOffset === 0) return noDivergence
    const end = position.offset < this.#startOffset ? undefined : this.#epochs.endOf(position.epoch, this.#endOffset)
    if (end?.epoch === position.epoch && end.offset >= position.offset) return noDivergence
    if (this.#startOffset === 0) return { kind: 'diverging', end: end ?? { offset: 0, epoch: 0 } }
    if (end !== undefined && end.offset >= this.#startOffset) return { kind: 'diverging', end }
    assert(this.#snapshot !== undefined, 'a log that starts above 0 must have a snapshot')
    return { kind: 'snapshot', snapshot: this.#snapshot }
  }

  /**
   * Returns where to truncate, given an epoch of the leader and its end offset: the last offset up to which the logs
   * may agree.
   */
  truncationOffset(end: Position): Offset {
    const own = this.#epochs.endOf(end.epoch, this.#endOffset) ?? { offset: this.#startOffset, epoch: 0 }
    return own.epoch === end.epoch ? Math.min(own.offset, end.offset) : own.offset
  }

  /** The entries [from, to). */
  entries(from: Offset, to: Offset): Entries {
    const newest = this.voterSet.offset
    const voterSets = newest < from ? [] : this.#voterSets.filter((set) => set.offset >= from && set.offset < to)
    return { from, to, epochs: this.#epochs.slice(from, to), voterSets }
  }

  /** Returns the voter set that applies at `endOffset`, for a snapshot. */
  voterSetAt(endOffset: Offset): VoterSetEntry {
    const voterSet = this.#voterSets.findLast((set) => set.offset < endOffset)
    assert(voterSet !== undefined, `no voter set below ${endOffset}`)
    return voterSet
  }

  /** Returns the next write. `written` must be called before this method is called again. */
  takeWrite(): LogWrite {
    assert(this.#writingEndOffset === undefined, 'only one write may be in progress at a time')
    const append =
      this.#submittedEndOffset < this.#endOffset ? this.entries(this.#submittedEndOffset, this.#endOffset) : undefined
    const write = { install: this.#install, truncateTo: this.#truncateTo, append }
    this.#install = undefined
    this.#truncateTo = undefined
    this.#submittedEndOffset = this.#writingEndOffset = this.#endOffset
    return write
  }

  /** Records that the last write is durable. */
  written(): void {
    assert(this.#writingEndOffset !== undefined, 'no write is in progress')
    this.#durableEndOffset = Math.max(this.#durableEndOffset, this.#writingEndOffset)
    this.#writingEndOffset = undefined
  }
}
