/** Replays the journal entries since the last checkpoint, as after a crash. */
import type { Offset } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import { corruptIndex, formatOf, type Manifest } from '../index/index-writer.ts'
import { entryBytes, entryKind, type Position, type StoredEntry } from '../journal/entry.ts'
import type { Scanned } from '../journal/scan.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { type IndexPage, unpackPage } from '../index/index-page.ts'
import type { LiveBytes } from '../old-formats/format-3/live-bytes.ts'
import { LogState, unknownEnd } from '../log/log-state.ts'
import { truncateProducers } from '../log/producer-rebuild.ts'
import type { SavedLogs, SavedSource } from './saved-logs.ts'
import { CachedTail } from '../log/tail-cache.ts'
import { assert } from '../../lib/common/assert.ts'
import { markReached } from '../../lib/common/mark.ts'
import type { SegmentFile } from '../segment-files/segment-file.ts'
import type { ReferencedBatch } from './referenced-batches.ts'

/** The inputs of a replay. */
interface ReplaySource extends SavedSource {
  readonly manifest: Manifest
  readonly live?: LiveBytes | undefined
  /** Provides the batch of the reference that the scan has just yielded. Format 2 has no references. */
  readonly references?: { readonly current: ReferencedBatch | undefined }
  /** Marks the batches of a page as lost if they are missing from the journal. */
  readonly findMissing: (state: LogState, page: IndexPage) => void
}

/** The recovered state of all logs of a node. */
export interface RecoveryResult {
  /** The logs, keyed by log number. This includes deleted logs whose records are still in the index. */
  readonly logs: Map<LogNumber, LogState>
  /** The number of bytes still in use in each journal file. Only format 3 tracks this; it is undefined in format 4. */
  readonly live: LiveBytes | undefined
  /** The logs that have changed since they were last saved to the index. */
  readonly changed: Set<LogState>
  /** End of the journal. */
  readonly end: Position
  readonly nextLog: LogNumber
  /** True if journal entries are missing, which may have created or changed any log. */
  readonly lostEntries: boolean
  /** The numbers of the logs that are lost completely, because the entries that created them are missing. */
  readonly lostLogs: readonly LogNumber[]
  /** See `Store.closedCleanly`. */
  readonly closedCleanly: boolean
  /** True if any stored data is missing. */
  readonly hasLoss: boolean
}

/** Applies `entries` to the saved logs. @throws {StorageError} corrupt, if the index cannot be trusted */
export function replay(
  source: ReplaySource,
  saved: SavedLogs,
  entries: AsyncIterable<Scanned>,
): Promise<RecoveryResult> {
  return new Replay(source, saved).run(entries)
}

class Replay {
  readonly #source: ReplaySource
  readonly #saved: SavedLogs
  readonly #changed = new Set<LogState>()
  /** Logs whose end offset is known, because they have an entry after the last gap in the journal. */
  #confirmed = new Set<LogState>()
  /** Logs whose last batch is corrupt. */
  readonly #endDamaged = new Set<LogState>()
  #end: Position
  #nextLog: LogNumber
  #lostEntries: boolean
  #gaps = 0
  #closedCleanly = false

  constructor(source: ReplaySource, saved: SavedLogs) {
    this.#source = source
    this.#saved = saved
    // Mark the logs that were saved before format 4 as changed, so that the next checkpoint writes their page groups.
    if (formatOf(source.manifest) === 4) for (const state of saved.ungrouped.keys()) this.#changed.add(state)
    this.#end = source.manifest.applied
    this.#nextLog = source.manifest.nextLog
    this.#lostEntries = source.manifest.lostSteps
  }

  async run(entries: AsyncIterable<Scanned>): Promise<RecoveryResult> {
    for await (const scanned of entries) {
      this.#closedCleanly = false
      if (scanned.kind === 'gap') {
        this.#gap(scanned.position, scanned.to)
        this.#end = scanned.to
      } else {
        if (scanned.kind === 'damaged') this.#damaged(scanned.entry)
        else this.#apply(scanned.entry)
        this.#end = scanned.entry.position + entryBytes(scanned.entry.value.length)
      }
    }
    if (this.#gaps > 0) this.#markUncertainEnds()
    const lostLogs = this.#findLostLogs()
    const { logs } = this.#saved
    for (const state of this.#changed) state.forgetMissingGaps()
    const hasLostRange = [...logs.values()].some(({ lostRanges, dropped }) => lostRanges.length > 0 && !dropped)
    return {
      logs,
      live: this.#source.live,
      changed: this.#changed,
      end: this.#end,
      nextLog: this.#nextLog,
      lostEntries: this.#lostEntries,
      lostLogs,
      closedCleanly: this.#closedCleanly,
      hasLoss: this.#lostEntries || hasLostRange,
    }
  }

  #gap(from: Position, to: Position): void {
    this.#source.logger.error({ from, to }, 'part of the journal is missing or damaged')
    this.#gaps++
    this.#lostEntries = true
    this.#confirmed = new Set()
  }

  /** Handles an entry with a corrupt value. A batch affects only its own log, but a marker may have changed any log. */
  #damaged(entry: StoredEntry): void {
    const { kind, log, offset, position, value } = entry
    // If a replace marker later adds this batch to its log, reading the batch reports the corruption.
    if (kind === entryKind.staged) return
    const state = this.#saved.logs.get(log)
    const isBatch = kind === entryKind.batch || kind === entryKind.reference
    if (!isBatch || state === undefined) return this.#gap(position, position + entryBytes(value.length))
    if (position <= state.applied || state.dropped) return
    this.#source.logger.error({ ...state.topicPartition, offset }, 'a stored batch is damaged')
    state.lose(Math.min(state.endOffset, offset), offset + 1)
    state.applied = position
    this.#endDamaged.add(state)
    this.#changed.add(state)
  }

  #apply(entry: StoredEntry): void {
    if (entry.kind === entryKind.closed || entry.kind === entryKind.commit) return this.#committed(entry)
    if (entry.kind === entryKind.staged) return
    if (entry.kind === entryKind.create) return this.#create(entry)
    const state = this.#saved.logs.get(entry.log)
    if (state === undefined) {
      if (!this.#saved.gone.has(entry.log)) this.#lostEntries = true
      return
    }
    if (entry.position <= state.applied || state.dropped) return
    this.#changed.add(state)
    this.#change(state, entry)
    state.applied = entry.position
  }

  #change(state: LogState, entry: StoredEntry): void {
    switch (entry.kind) {
      case entryKind.batch:
        this.#batch(state, entry, entry.value, undefined)
        break
      case entryKind.reference: {
        const referenced = this.#source.references?.current
        assert(referenced !== undefined, 'the scan yields only references that have their batch')
        this.#batch(state, entry, referenced.batch, referenced.file)
        break
      }
      case entryKind.truncate:
        this.#truncate(state, entry.offset)
        break
      case entryKind.raiseStart:
        state.raiseStart(entry.offset)
        if (entry.value.length > 0) state.epochs.ids = JSON.parse(entry.value.toString()) as LogState['epochs']['ids']
        break
      case entryKind.drop:
        state.dropped = true
        this.#source.live?.removeLog(state.number)
        break
      case entryKind.roll:
        if (entry.offset === state.endOffset) state.segments.roll(entry.offset)
        break
      case entryKind.replace:
        this.#replace(state, unpackPage(entry.value), entry.offset)
        break
      default:
        // An unknown entry kind was written by a later version, so the state of the log is uncertain.
        state.lose(state.startOffset, unknownEnd)
    }
  }

  #batch(state: LogState, { offset, position }: StoredEntry, value: Buffer, file: SegmentFile | undefined): void {
    const end = recordBatch.nextOffset(value)
    // Compaction leaves gaps, even on followers. However, if journal entries are missing, the gap may be a lost batch.
    const isGap = (this.#gaps === 0 || this.#confirmed.has(state)) && !this.#endDamaged.has(state)
    if (offset > state.endOffset && !isGap) state.lose(state.endOffset, offset)
    if (!state.continuesWith(offset, end)) {
      this.#lostEntries = true
      state.lose(offset, unknownEnd)
      return
    }
    state.append(value, position, recordBatch.readHeader(value), file)
    state.recent.stored(end)
    this.#source.live?.add(state.number, position, value.length)
    this.#endDamaged.delete(state)
    this.#confirmed.add(state)
  }

  #replace(state: LogState, staged: IndexPage, purgedTo: Offset): void {
    // The missing entries may have removed the records that a tombstone deletes, or that a marker ends. Those records
    // are back, so the tombstones and markers must stay too. The old batches exist until the next checkpoint.
    if (this.#gaps > 0 && purgedTo > staged.firstOffset) return
    state.purgedTo = Math.max(state.purgedTo, purgedTo)
    if (staged.firstOffset < state.index.firstOffset || staged.endOffset > state.endOffset) {
      this.#lostEntries = true
      state.lose(staged.firstOffset, unknownEnd)
      return
    }
    const removed = state.replace(staged)
    if (removed === undefined) {
      state.lose(staged.firstOffset, staged.endOffset)
      return
    }
    this.#release(state, removed)
    this.#source.live?.addPage(state.number, staged)
    this.#source.findMissing(state, staged)
  }

  #truncate(state: LogState, offset: Offset): void {
    markReached('a recovery replays a truncation')
    const removed = state.truncateIndex(offset)
    truncateProducers(state, this.#source.index, this.#source.batches, new CachedTail())
    this.#release(state, removed)
    this.#confirmed.add(state)
  }

  #release(state: LogState, pages: readonly IndexPage[]): void {
    for (const page of pages) this.#source.live?.removePage(state.number, page)
  }

  #create({ log, offset, position, value }: StoredEntry): void {
    const { logs, gone, highWatermarks } = this.#saved
    this.#nextLog = Math.max(this.#nextLog, log + 1)
    if (logs.has(log) || gone.has(log)) return
    const { topicId, partition } = JSON.parse(value.toString()) as { topicId: string; partition: number }
    const state = new LogState({ topicId, partition }, log, offset, this.#source.pages)
    state.applied = position
    state.savedHighWatermark = highWatermarks.get(log)
    logs.set(log, state)
    this.#changed.add(state)
    this.#confirmed.add(state)
  }

  /**
   * Checks that the index has a commit that the journal recorded. LevelDB silently drops a corrupt end of its
   * write-ahead log, and this check reveals the loss.
   */
  #committed({ kind, offset: commit }: StoredEntry): void {
    const { manifest, where } = this.#source
    if (manifest.commit < commit)
      throw corruptIndex(where, `it ends at commit ${manifest.commit}, but commit ${commit} was stored`)
    this.#closedCleanly = kind === entryKind.closed && manifest.commit === commit
  }

  /** Marks the logs that have no entry after the last journal gap, because they may have lost their last batches. */
  #markUncertainEnds(): void {
    for (const state of this.#saved.logs.values()) {
      if (state.dropped || this.#confirmed.has(state)) continue
      state.lose(state.endOffset, unknownEnd)
      this.#changed.add(state)
    }
  }

  #findLostLogs(): LogNumber[] {
    const { logs, gone, highWatermarks } = this.#saved
    // A new log must not inherit the saved high watermark of a lost log by reusing its number.
    if (this.#lostEntries)
      for (const number of highWatermarks.keys()) this.#nextLog = Math.max(this.#nextLog, number + 1)
    const lost: LogNumber[] = []
    for (let number = 1; number < this.#nextLog; number++) if (!logs.has(number) && !gone.has(number)) lost.push(number)
    if (lost.length > 0 && !this.#lostEntries)
      throw corruptIndex(this.#source.where, `the record of log ${lost[0]} is missing`)
    return lost
  }
}
