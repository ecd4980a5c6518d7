/**
 * Finds the offset at which the last N records of a partition begin. Subtracting N from the end offset is not enough,
 * because transaction markers, aborted records and compacted records also occupy offsets.
 */
import type { Millis, Offset } from '../../common/ids.ts'
import { baseOffset, nextOffset, recordCount } from '../../common/record-batch.ts'
import type { Cluster } from '../cluster.ts'
import { type FetchedBatch, streamBatch } from '../consumer/fetched-batches.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { BackwardWindows } from './backward-windows.ts'
import type { Isolation } from './offsets.ts'
import { type Scan, scanRanges } from './scan-ranges.ts'

/** The consecutive offsets [from, to). */
interface Span {
  readonly from: Offset
  readonly to: Offset
}

/** The scan of one window, which collects the offsets of the readable records. */
interface WindowScan extends Scan {
  readonly search: Search
  readonly readable: readonly Span[]
  isAbandoned: boolean
}

interface Search {
  readonly range: NamedPartition & Span
  /** The lowest offset that has been read so far. It becomes the result of the search once `missing` reaches 0. */
  offset: Offset
  missing: number
  readonly windows: BackwardWindows
}

/**
 * Returns, for each range, the offset from which a consumer receives its last `count` records, or the start of the
 * range if it has fewer. Throws ResponseError and ClientError.
 */
export async function startsOfLast(
  cluster: Cluster,
  ranges: readonly (NamedPartition & Span)[],
  count: number,
  timeoutMs: Millis,
  isolation: Isolation,
): Promise<readonly Offset[]> {
  const searches = ranges.map((range): Search => {
    const offset = count >= range.to - range.from ? range.from : range.to
    return { range, offset, missing: count, windows: new BackwardWindows(range.from, offset, count) }
  })
  for (;;) {
    const windows = searches.filter(({ range, offset, missing }) => missing > 0 && offset > range.from).map(nextWindow)
    if (windows.length === 0) return searches.map(({ offset }) => offset)
    const { error } = await scanRanges(cluster, windows, timeoutMs, isolation)
    if (error !== undefined) throw error
    for (const { search, from, readable, isAbandoned } of windows) {
      if (!isAbandoned) search.offset = from
      search.windows.next(search.offset)
      if (isAbandoned) continue
      for (const span of readable.toReversed()) {
        const taken = Math.min(search.missing, span.to - span.from)
        search.missing -= taken
        if (search.missing > 0) continue
        search.offset = span.to - taken
        break
      }
    }
  }
}

function nextWindow(search: Search): WindowScan {
  const { range, windows } = search
  const { from, to } = windows
  const readable: Span[] = []
  const add = (from: Offset, end: Offset): void => {
    const last = readable.at(-1)
    if (last?.to === from) readable[readable.length - 1] = { from: last.from, to: end }
    else readable.push({ from, to: end })
  }
  const visit = (batch: FetchedBatch): boolean => {
    scan.isAbandoned = !windows.admit(batch.bytes)
    if (scan.isAbandoned) return false
    const [base, next] = [baseOffset(batch.bytes), nextOffset(batch.bytes)]
    // Only a batch from which compaction has removed records must be decoded.
    if (!batch.skipped && recordCount(batch.bytes) === next - base) add(Math.max(base, batch.from), Math.min(next, to))
    else for (const { offset } of streamBatch(batch).records) add(offset, offset + 1)
    return true
  }
  const { topic, partition } = range
  const scan: WindowScan = { topic, partition, from, to, visit, search, readable, isAbandoned: false }
  return scan
}
