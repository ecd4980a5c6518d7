/**
 * Replaces the corrupt and lost batches of a log with copies from other replicas. It uses the atomic replacement of
 * compaction, so the old bytes stay on the disk until the verified copy is durable.
 */
import { unpooled } from '../../lib/common/buffer-pool.ts'
import { idOfEpoch } from '../../lib/common/epoch-ids.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { markReached } from '../../lib/common/mark.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import type { CopiesOf, OffsetRange, WantedRange } from '../corruption.ts'
import type { IndexPage } from '../index/index-page.ts'
import { checkBatch } from '../journal/batch-check.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { LogFiles } from '../log/log-reader.ts'
import type { LogState } from '../log/log-state.ts'
import { inside } from '../log/ranges.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { verifyFrom } from '../log/verification.ts'
import { isCorruption } from '../types.ts'

/** See `LogRepair.replaceBatches`. */
export async function replaceBatches(log: StoredLog, files: LogFiles, copiesOf: CopiesOf): Promise<void> {
  const nextFrom = (from: Offset): OffsetRange | undefined =>
    log.isDeleted ? undefined : inside(log.corruptRanges, { from, to: log.storedEndOffset })[0]
  for (let range = nextFrom(0); range !== undefined;) {
    const { from } = range
    // A read error may be temporary, and does not tell which of the batches that were read together is affected.
    await verifyFrom(log, files, from, 'one read')
    range = nextFrom(from)
    if (range?.from === from) range = nextFrom((await replaceStart(log, files, range, copiesOf)) ?? range.to)
  }
}

/** Replaces the first batches of a range. Returns their end, or undefined if no replica has a usable copy. */
async function replaceStart(
  log: StoredLog,
  files: LogFiles,
  { from, to }: OffsetRange,
  copiesOf: CopiesOf,
): Promise<Offset | undefined> {
  const { state, generation } = log
  const wanted = describe(state, { from, to })
  if (wanted === undefined) return undefined
  for await (const copies of copiesOf(wanted)) {
    await files.pages.prefetch(state, from)
    if (log.generation !== generation) return undefined
    const batches = await fittingPrefix(state, files, wanted, copies)
    const last = batches.at(-1)
    if (last === undefined) continue
    markReached('a repair has verified the copy of a batch')
    const end = recordBatch.nextOffset(last)
    if (await log.replaceIf(() => log.generation === generation, from, end, batches)) return end
  }
  return undefined
}

function describe(state: LogState, { from, to }: OffsetRange): WantedRange | undefined {
  const { epochs, lostRanges, endOffset } = state
  const anchor = epochs.firstEndingAbove(from, endOffset)
  if (anchor === undefined) return undefined
  const isLost = (offset: Offset): boolean => lostRanges.some((lost) => lost.from <= offset && offset < lost.to)
  const previous = from > state.startOffset && isLost(from) && !isLost(from - 1)
  return {
    from,
    to: Math.min(to, anchor.endOffset),
    epoch: anchor.epoch,
    epochId: idOfEpoch(epochs.ids, anchor.epoch),
    previousEpoch: (previous ? epochs.firstEndingAbove(from - 1, endOffset)?.epoch : undefined) ?? -1,
  }
}

/** Returns the first copies that are intact, leave no gap, and have exactly the records that the log had. */
async function fittingPrefix(
  state: LogState,
  files: LogFiles,
  { from, to, epoch: lastEpoch }: WantedRange,
  copies: readonly Buffer[],
): Promise<readonly Buffer[]> {
  const fitting: Buffer[] = []
  let next = from
  for (const copy of copies) {
    if (copy.length < recordBatch.batchHeaderBytes) break
    const { baseOffset: base, nextOffset: end, leaderEpoch: epoch, recordCount } = recordBatch.readHeader(copy)
    const follows = base === next || (base < next && next === state.startOffset)
    if (!follows || end <= next || end > to || epoch > lastEpoch) break
    await files.pages.prefetch(state, next)
    const page = state.index.pageAt(next, state.source)
    const own = locate(state, page, { from: next, to: end })
    if (base < page.firstOffset || checkBatch(copy, own ?? { base, size: copy.length, epoch }) !== undefined) break
    // Replicas compact independently. A copy with more records could bring back a deleted value, and a copy with fewer
    // could lack a tombstone or a marker that this log still needs.
    const isUncompacted = recordCount === end - base && Math.max(state.cleanedTo, state.purgedTo) <= next
    if (!isUncompacted && (own === undefined || !(await hasChecksumOf(copy, own, files)))) break
    fitting.push(copy)
    next = end
  }
  return fitting
}

/** Returns the first batch in a range, or undefined if the index has lost the range. */
function locate(state: LogState, page: IndexPage, { from, to }: OffsetRange): BatchLocation | undefined {
  const i = page.find(from)
  return (page.bases[i] ?? Infinity) < to ? state.locationOf(page, i) : undefined
}

/** Whether a corrupt batch proves that it was equal to `copy`, because either its checksum or its content is intact. */
async function hasChecksumOf(copy: Buffer, location: BatchLocation, { batches }: LogFiles): Promise<boolean> {
  const [stored] = await batches.read([location]).catch((error: unknown) => {
    if (!isCorruption(error)) throw error
    return []
  })
  const own = stored && unpooled(stored)
  if (own?.length !== copy.length) return false
  return [recordBatch.storedCrc(own), recordBatch.computedCrc(own)].includes(recordBatch.storedCrc(copy))
}
