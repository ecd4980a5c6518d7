/** Compares another replica's copies with the index of a corrupt log, to find out how many of them the log can use. */
import { unpooled } from '../../lib/common/buffer-pool.ts'
import type { Offset } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import type { CompactionProgress, Copies, OffsetRange, SourceCompaction, WantedRange } from '../corruption.ts'
import type { IndexPage } from '../index/index-page.ts'
import { checkBatch } from '../journal/batch-check.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { LogFiles } from '../log/log-reader.ts'
import type { LogState } from '../log/log-state.ts'
import { inside } from '../log/ranges.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { isCorruption } from '../types.ts'
import { type Comparison, type ListedBatch, progressWithCopy } from './copy-rules.ts'
import { trackTransactions, transactionsOpenAt } from './open-transactions.ts'

/** The batches that replace the start of a range, up to `to`, and the progress that is valid for the log afterwards. */
export interface FittingPrefix extends CompactionProgress {
  readonly to: Offset
  readonly batches: readonly Buffer[]
}

/** Bounds the index entries that one replacement removes, because a gap in the source may span any number of them. */
const maxComparisons = 4096

/** Returns the longest start of a range for which the copies are intact and safe. It may be empty. */
export async function fittingPrefix(
  log: StoredLog,
  { host: files, mayPurge }: { readonly host: LogFiles; readonly mayPurge: () => boolean },
  wanted: WantedRange,
  copies: Copies,
): Promise<FittingPrefix> {
  const { state } = log
  const own = { cleanedTo: state.cleanedTo, purgedTo: state.purgedTo, mayPurge: mayPurge() }
  const source = hasSameHistory(state, copies.compaction) ? copies.compaction : undefined
  const offered = intactPrefix(copies.batches, wanted)
  const coveredTo = coveredEnd(offered, offered.length === copies.batches.length ? source : undefined, wanted)
  const prefix = { cleanedTo: own.cleanedTo, purgedTo: own.purgedTo, to: wanted.from, batches: [] as Buffer[] }
  let scan: ReturnType<typeof transactionsOpenAt> | undefined
  const progressWith = async (comparison: Comparison): Promise<CompactionProgress | undefined> => {
    const progress = progressWithCopy(comparison, own, source)
    const withoutMarker = progress ?? progressWithCopy({ ...comparison, needsNoMarker: true }, own, source)
    if (withoutMarker === progress) return progress
    // A small batch of data can have the size of a marker. Only then is it worth reading the whole log.
    const open = await (scan ??= transactionsOpenAt(log, wanted.from))
    return open !== undefined && trackTransactions(new Set(open), prefix.batches).size === 0 ? withoutMarker : undefined
  }
  for (let [count, nextCopy] = [0, 0]; prefix.to < wanted.to && count < maxComparisons; count++) {
    await files.pages.prefetch(state, prefix.to)
    if (state.dropped || prefix.to >= state.endOffset) break
    const page = state.index.pageAt(prefix.to, state.source)
    // The log passes its own gaps without the source, whose batches may be corrupt there.
    const isCovered = prefix.to < coveredTo
    const comparison = compareAt(
      state,
      page,
      { from: prefix.to, to: isCovered ? coveredTo : wanted.to },
      offered[nextCopy],
    )
    if (comparison === undefined) break
    const { listed, copy, to } = comparison
    // A batch that this log has removed is not added again, because its marker or its tombstones may be gone too.
    if (listed !== undefined || isUnlisted(state, comparison)) {
      if (!isCovered) break
      const location = listed && state.locationOf(page, page.find(prefix.to))
      const isEqual = copy !== undefined && location !== undefined && (await hasChecksumOf(copy, location, files))
      const progress = isEqual ? own : await progressWith(comparison)
      if (progress === undefined) break
      prefix.cleanedTo = Math.min(prefix.cleanedTo, progress.cleanedTo)
      prefix.purgedTo = Math.max(prefix.purgedTo, progress.purgedTo)
      if (copy !== undefined) prefix.batches.push(copy)
    }
    if (copy !== undefined) nextCopy++
    prefix.to = to
  }
  return prefix
}

/** After an unclean election, a source may have removed records in favour of later ones that the partition has lost. */
function hasSameHistory({ epochs }: LogState, source: SourceCompaction | undefined): boolean {
  if (source === undefined) return false
  return (epochs.endOffsetFor(source.committedEpoch, Infinity)?.endOffset ?? -1) >= source.committedTo
}

/** Returns the first copies that are intact, in order, and inside the range. The first one may span the log start. */
function intactPrefix(copies: readonly Buffer[], wanted: WantedRange): readonly Buffer[] {
  let next = wanted.from
  const end = copies.findIndex((copy, i) => {
    if (copy.length < recordBatch.batchHeaderBytes) return true
    const { baseOffset: base, nextOffset, leaderEpoch: epoch } = recordBatch.readHeader(copy)
    const follows = (base >= next || i === 0) && nextOffset > Math.max(base, next) && nextOffset <= wanted.to
    next = nextOffset
    return !follows || epoch > wanted.epoch || checkBatch(copy, { base, size: copy.length, epoch }) !== undefined
  })
  return end === -1 ? copies : copies.slice(0, end)
}

/** Returns the offset up to which the source has no other batches than `offered`. */
function coveredEnd(offered: readonly Buffer[], source: SourceCompaction | undefined, wanted: WantedRange): Offset {
  const last = offered.at(-1)
  return last === undefined ? Math.min(source?.coveredTo ?? wanted.from, wanted.to) : recordBatch.nextOffset(last)
}

/**
 * Returns the next batch that either log has within the range, or the gap that both have before it. Returns
 * undefined if the logs disagree on the bounds or the epoch of that batch.
 */
function compareAt(
  state: LogState,
  page: IndexPage,
  range: OffsetRange,
  next: Buffer | undefined,
): Comparison | undefined {
  const i = page.find(range.from)
  const listed: ListedBatch | undefined =
    i < page.count
      ? { from: page.bases[i] as Offset, to: page.ends[i] as Offset, size: page.sizes[i] as number }
      : undefined
  const [listedFrom, copyFrom] = [
    listed?.from ?? page.endOffset,
    next === undefined ? range.to : recordBatch.baseOffset(next),
  ]
  const from = Math.min(listedFrom, copyFrom)
  if (Math.min(from, range.from) < page.firstOffset || (from < range.from && range.from > state.startOffset))
    return undefined
  if (from > range.from) return { from: range.from, to: from, listed: undefined, copy: undefined }
  if (next === undefined || listedFrom < copyFrom)
    return listed !== undefined && listed.to <= copyFrom ? { from, to: listed.to, listed, copy: undefined } : undefined
  const to = recordBatch.nextOffset(next)
  if (listed === undefined || to <= listedFrom) return { from, to, listed: undefined, copy: next }
  const isSame =
    copyFrom === listedFrom && to === listed.to && recordBatch.partitionLeaderEpoch(next) === page.epochs[i]
  return isSame ? { from, to, listed, copy: next } : undefined
}

/** Whether the log may have had batches in a range without its index listing them. */
function isUnlisted({ unreadableRanges }: LogState, range: OffsetRange): boolean {
  return inside(unreadableRanges, range).some(({ isFileMissing }) => isFileMissing !== true)
}

/** Whether a corrupt batch proves that it was equal to `copy`, because either its checksum or its content is intact. */
async function hasChecksumOf(copy: Buffer, location: BatchLocation, { batches }: LogFiles): Promise<boolean> {
  if (location.size !== copy.length) return false
  const [stored] = await batches.read([location]).catch((error: unknown) => {
    if (!isCorruption(error)) throw error
    return []
  })
  const own = stored && unpooled(stored)
  if (own?.length !== copy.length) return false
  return [recordBatch.storedCrc(own), recordBatch.computedCrc(own)].includes(recordBatch.storedCrc(copy))
}
