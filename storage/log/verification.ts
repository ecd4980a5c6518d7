/**
 * Verifies a log on disk. It checks every batch against its checksum and index entry, the index pages against each
 * other, and the recorded sizes. It reads one page at a time, so that appends and reads are not blocked.
 */
import { releaseAll } from '../../lib/common/buffer-pool.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { checkBatch } from '../journal/batch-check.ts'
import type { IndexPage } from '../index/index-page.ts'
import type { PageStore } from '../index/page-store.ts'
import type { BatchLocation } from '../journal/reading.ts'
import type { LogFault, VerifiedRange } from '../corruption.ts'
import { isCorruption } from '../types.ts'
import type { ReadableLog } from './log-reader.ts'
import type { StoredBatches } from './batch-reader.ts'
import { type LogState, unknownEnd } from './log-state.ts'

/** The log to verify. A change of `revision` means that batches were moved or removed, so a fault may be spurious. */
export interface VerifiedLog extends Pick<ReadableLog, 'state' | 'revision' | 'recordFindings'> {
  readonly storedEndOffset: Offset
}

/** Where batches and index pages are stored. */
export interface VerificationParts {
  readonly batches: StoredBatches
  readonly pages: PageStore
}

/** Maximum size of a read, unless a single batch is larger. */
const readBytes = 1 << 20
/** The verification stops after this many faults. */
const maxFaults = 1000

/** See `LogStore.verify`. */
export async function verifyLog(
  log: VerifiedLog,
  parts: VerificationParts,
  progress: (bytes: number) => void,
): Promise<readonly LogFault[]> {
  const faults: LogFault[] = log.state.unreadableRanges.map(({ from, to }) => ({
    from,
    to: to === unknownEnd ? log.state.endOffset : to,
    fault: 'batches that were stored are missing',
  }))
  let bytes = 0
  let offset = log.state.startOffset
  while (faults.length < maxFaults && !log.state.dropped && offset < log.state.index.endOffset) {
    const { unreadableRanges } = log.state
    const verified = await verifyFrom(log, parts, offset, 'page')
    faults.push(...verified.faults.filter((fault) => !isInHole(unreadableRanges, fault)))
    bytes += verified.bytes
    progress(bytes)
    offset = verified.endOffset
  }
  faults.push(...sumFaults(log.state))
  return faults.sort((a, b) => a.from - b.from)
}

/**
 * Verifies the index page that has `from`, with all its batches or the batches of one read, and records the findings.
 * If the log has changed in the meantime, a fault may be spurious, so the result is empty and ends where it began.
 */
export async function verifyFrom(
  log: VerifiedLog,
  parts: VerificationParts,
  from: Offset,
  extent: Extent,
): Promise<VerifiedRange> {
  const { state, revision } = log
  const [offset, { version }] = [Math.max(from, state.startOffset), state.index]
  if (state.dropped || offset >= state.index.endOffset) return { faults: [], bytes: 0, endOffset: Infinity }
  const verified = await verifyPage(log, parts, offset, extent)
  const hasChanged =
    log.revision !== revision || state.index.version !== version || state.startOffset > offset || log.state.dropped
  if (hasChanged && verified.faults.length > 0) return { faults: [], bytes: 0, endOffset: offset }
  const faults = verified.faults.filter((fault) => !isInHole(state.unreadableRanges, fault))
  if (!hasChanged) log.recordFindings(faults, { from: offset, to: verified.endOffset })
  return verified
}

type Extent = 'page' | 'one read'

/** Whether a fault is part of a range that is already reported as lost. */
function isInHole(lostRanges: LogState['lostRanges'], { from, to }: LogFault): boolean {
  return lostRanges.some((lost) => lost.from <= from && to <= lost.to)
}

async function verifyPage(
  log: VerifiedLog,
  parts: VerificationParts,
  offset: Offset,
  extent: Extent,
): Promise<VerifiedRange> {
  const { state } = log
  const { index, source } = state
  await parts.pages.prefetchDirectory(state, offset)
  const summary = index.closed.pageAfter(offset, source)
  const { firstOffset, endOffset } = summary ?? index.tail
  const before = index.closed.pageBefore(firstOffset, source)?.endOffset ?? firstOffset
  let page: IndexPage
  try {
    // Copy the last page, because appends may extend it during the verification.
    page =
      summary === undefined
        ? index.tail.slice(0, index.tail.count)
        : (index.unsaved.get(firstOffset) ?? (await parts.pages.pages.read(state, summary)))
  } catch (error) {
    if (!isCorruption(error)) throw error
    return { faults: [{ from: firstOffset, to: endOffset, fault: error.message }], bytes: 0, endOffset }
  }
  const faults: LogFault[] = []
  if (before !== firstOffset)
    faults.push({
      from: before,
      to: firstOffset,
      fault: `an index page ends at ${before}, but the next one begins at ${firstOffset}`,
    })
  faults.push(...orderFaults(page))
  const isWhole = extent === 'page' || faults.length > 0
  const first = isWhole ? 0 : page.find(offset)
  const last = isWhole ? page.count : endOfRead(page, first)
  const verified = await verifyBatches(log, parts, page, [first, last])
  return { faults: [...faults, ...verified.faults], bytes: verified.bytes, endOffset: page.bases[last] ?? endOffset }
}

/** Returns the index after the last entry that one read can include. */
function endOfRead({ sizes, count }: IndexPage, first: number): number {
  let end = first
  for (let sum = 0; end < count && (sum === 0 || sum + (sizes[end] as number) <= readBytes); end++)
    sum += sizes[end] as number
  return end
}

function* orderFaults(page: IndexPage): Generator<LogFault> {
  const seen = new Set<number>()
  let previousEnd = page.firstOffset
  for (let i = 0; i < page.count; i++) {
    const [base, end, position] = [page.bases[i] as Offset, page.ends[i] as Offset, page.positions[i] as number]
    if (base < previousEnd || end <= base)
      yield {
        from: base,
        to: end,
        fault: `the index has a batch from ${base} to ${end} after one that ends at ${previousEnd}`,
      }
    if (position >= 0 && seen.has(position))
      yield { from: base, to: end, fault: `the index has journal entry ${position} twice` }
    seen.add(position)
    previousEnd = end
  }
}

async function verifyBatches(
  { state, storedEndOffset }: VerifiedLog,
  { batches }: VerificationParts,
  page: IndexPage,
  [first, last]: readonly [number, number],
): Promise<Omit<VerifiedRange, 'endOffset'>> {
  const faults: LogFault[] = []
  let bytes = 0
  for (let i = first; i < last;) {
    const part: number[] = []
    for (const end = endOfRead(page, i); i < end; i++) {
      // Skip batches below the log start, which may already have been deleted.
      if ((page.ends[i] as Offset) > state.startOffset && (page.ends[i] as Offset) <= storedEndOffset) part.push(i)
    }
    const locations = part.map((entry) => state.locationOf(page, entry))
    for (const [n, fault] of (await faultsAt(locations, batches)).entries()) {
      const entry = part[n] as number
      if (fault !== missingBatch) bytes += page.sizes[entry] as number
      if (fault !== undefined) faults.push({ from: page.bases[entry] as Offset, to: page.ends[entry] as Offset, fault })
    }
  }
  return { faults, bytes }
}

const missingBatch = 'the batch is missing'

/** Returns the fault of each batch. After a read error, it bisects the batches to find those that are unreadable. */
async function faultsAt(locations: readonly BatchLocation[], batches: StoredBatches): Promise<(string | undefined)[]> {
  try {
    const stored = await batches.read(locations)
    const faults = locations.map((location, n) => (stored[n] ? checkBatch(stored[n], location) : missingBatch))
    releaseAll(stored)
    return faults
  } catch (error) {
    if (!isCorruption(error)) throw error
    if (locations.length === 1) return [error.message]
    const half = locations.length >> 1
    return [...(await faultsAt(locations.slice(0, half), batches)), ...(await faultsAt(locations.slice(half), batches))]
  }
}

/** Checks that the index, the segments and the log state agree on the size of the log. */
function sumFaults(state: LogState): readonly LogFault[] {
  // The three sizes account for lost batches differently, so they cannot be compared in a damaged log.
  if (state.dropped || state.lostRanges.length > 0) return []
  const { index, startOffset, endOffset, sizeBytes } = state
  const faults: LogFault[] = []
  const listed = index.bytesBetween(startOffset, Infinity, state.source)
  // A corrupt page has already been reported by `verifyPage`.
  if (listed !== sizeBytes && state.lostRanges.length === 0)
    faults.push({ from: -1, to: -1, fault: `the index has ${listed} bytes, but the log has ${sizeBytes}` })
  const inSegments = state.segments.list(endOffset).reduce((sum, segment) => sum + segment.sizeBytes, 0)
  if (inSegments !== sizeBytes)
    faults.push({ from: -1, to: -1, fault: `the segments have ${inSegments} bytes, but the log has ${sizeBytes}` })
  return faults
}
