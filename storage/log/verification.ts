/**
 * Verifies a log on disk. It checks every batch against its checksum and index entry, the index pages against each
 * other, and the recorded sizes. It reads one page at a time, so that appends and reads are not blocked.
 */
import type { Offset } from '../../lib/common/ids.ts'
import { checkBatch } from './batch-check.ts'
import type { Journal } from '../journal/journal.ts'
import { StorageError, type LogFault } from '../types.ts'
import { type IndexPage, pageEntries } from '../index/index-page.ts'
import { type LogState, unknownEnd } from './log-state.ts'
import type { PageStore } from '../index/page-store.ts'
import type { WriteQueue } from '../journal/write-queue.ts'

/** The log to verify. A change of `generation` means that batches were removed, so a detected fault may be spurious. */
export interface VerifiedLog {
  readonly state: LogState
  readonly generation: number
}

/** Where batches and index pages are stored. */
export interface VerificationParts {
  readonly journal: Journal
  readonly pages: PageStore
  /** The write queue. Entries at or after its `storedEnd` are not on disk yet. */
  readonly queue: WriteQueue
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
  const faults: LogFault[] = log.state.lostRanges.map(({ from, to }) => ({
    from,
    to: to === unknownEnd ? log.state.endOffset : to,
    fault: 'batches that were stored are missing',
  }))
  let bytes = 0
  let offset = log.state.startOffset
  while (faults.length < maxFaults && !log.state.dropped && offset < log.state.index.endOffset) {
    const [state, generation] = [log.state, log.generation]
    offset = Math.max(offset, state.startOffset)
    const verified = await verifyPage(state, parts, offset)
    // The log changed during the check, so a fault may be spurious. Verify the same offset again.
    if (log.state !== state || log.generation !== generation || state.startOffset > offset) continue
    faults.push(...verified.faults.filter((fault) => !isInHole(state, fault)))
    bytes += verified.bytes
    progress(bytes)
    offset = verified.endOffset
  }
  faults.push(...sumFaults(log.state, parts.pages))
  return faults.sort((a, b) => a.from - b.from)
}

/** Whether a fault is part of a range that is already reported as lost. */
function isInHole({ lostRanges }: LogState, { from, to }: LogFault): boolean {
  return lostRanges.some((lost) => lost.from <= from && to <= lost.to)
}

interface VerifiedPage {
  readonly faults: readonly LogFault[]
  readonly bytes: number
  readonly endOffset: Offset
}

async function verifyPage(state: LogState, parts: VerificationParts, offset: Offset): Promise<VerifiedPage> {
  const { index } = state
  const number = index.pageOf(offset)
  const pageSummary = index.summaryOf(number)
  const { firstOffset, endOffset } = pageSummary
  const before = number === 0 ? firstOffset : index.summaryOf(number - 1).endOffset
  const inMemory = index.inMemory(number)
  let page: IndexPage
  try {
    // Copy an in-memory page, because appends may extend it during the verification.
    page = inMemory?.slice(0, inMemory.count) ?? (await parts.pages.readPageUncached(state.number, firstOffset))
  } catch (error) {
    if (error instanceof StorageError && error.kind === 'corrupt')
      return { faults: [{ from: firstOffset, to: endOffset, fault: error.message }], bytes: 0, endOffset }
    throw error
  }
  const faults: LogFault[] = []
  const isWhole = inMemory !== undefined || page.endOffset === endOffset
  const matchesSummary =
    page.firstOffset === firstOffset && page.count === pageSummary.count && page.bytes === pageSummary.bytes && isWhole
  if (!matchesSummary) faults.push({ from: firstOffset, to: endOffset, fault: 'the index page is outdated' })
  if (before !== firstOffset)
    faults.push({
      from: before,
      to: firstOffset,
      fault: `an index page ends at ${before}, but the next one begins at ${firstOffset}`,
    })
  faults.push(...orderFaults(page))
  const verified = await verifyBatches(state, parts, page)
  return { faults: [...faults, ...verified.faults], bytes: verified.bytes, endOffset }
}

function* orderFaults(page: IndexPage): Generator<LogFault> {
  if (page.count > pageEntries)
    yield { from: page.firstOffset, to: page.endOffset, fault: `an index page has ${page.count} entries` }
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
    if (seen.has(position)) yield { from: base, to: end, fault: `the index has journal entry ${position} twice` }
    seen.add(position)
    previousEnd = end
  }
}

async function verifyBatches(
  state: LogState,
  { journal, queue }: VerificationParts,
  page: IndexPage,
): Promise<Omit<VerifiedPage, 'endOffset'>> {
  const faults: LogFault[] = []
  let bytes = 0
  for (let i = 0; i < page.count;) {
    const part: number[] = []
    for (let sum = 0; i < page.count && (sum === 0 || sum + (page.sizes[i] as number) <= readBytes); i++) {
      sum += page.sizes[i] as number
      // Skip batches below the log start, which may already have been deleted.
      if ((page.ends[i] as Offset) > state.startOffset && (page.positions[i] as number) < queue.storedEnd) part.push(i)
    }
    const stored = await journal.read(part.map((entry) => page.locationOf(state.number, entry)))
    for (const [n, entry] of part.entries()) {
      const fault = batchFault(page, entry, stored[n])
      bytes += stored[n]?.length ?? 0
      if (fault !== undefined) faults.push({ from: page.bases[entry] as Offset, to: page.ends[entry] as Offset, fault })
    }
  }
  return { faults, bytes }
}

function batchFault(page: IndexPage, i: number, batch: Buffer | undefined): string | undefined {
  if (batch === undefined) return 'the batch is missing'
  return checkBatch(batch, page.locationOf(0, i))
}

/** Checks that the index, the segments and the log state agree on the size of the log. */
function sumFaults(state: LogState, pages: PageStore): readonly LogFault[] {
  // The three sizes account for lost batches differently, so they cannot be compared in a damaged log.
  if (state.dropped || state.lostRanges.length > 0) return []
  const { index, startOffset, endOffset, sizeBytes } = state
  const faults: LogFault[] = []
  let total = 0
  for (let number = 0; number < index.pageCount; number++) total += index.summaryOf(number).bytes
  try {
    const listed = total - index.bytesBelow(startOffset, (firstOffset) => pages.readPageSync(state.number, firstOffset))
    if (listed !== sizeBytes)
      faults.push({ from: -1, to: -1, fault: `the index has ${listed} bytes, but the log has ${sizeBytes}` })
  } catch (error) {
    // A corrupt page has already been reported by `verifyPage`.
    if (!(error instanceof StorageError && error.kind === 'corrupt')) throw error
  }
  const inSegments = state.segments.list(endOffset).reduce((sum, segment) => sum + segment.sizeBytes, 0)
  if (inSegments !== sizeBytes)
    faults.push({ from: -1, to: -1, fault: `the segments have ${inSegments} bytes, but the log has ${sizeBytes}` })
  return faults
}
