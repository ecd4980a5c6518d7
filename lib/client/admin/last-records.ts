/**
 * Finds the offset at which the last N records of a partition begin. Subtracting N from the end offset is not enough,
 * because transaction markers, aborted records and compacted records also occupy offsets.
 */
import type { Millis, Offset } from '../../common/ids.ts'
import { baseOffset, nextOffset, recordCount } from '../../common/record-batch.ts'
import type { Cluster } from '../cluster.ts'
import { type FetchedBatch, streamBatch } from '../consumer/fetched-batches.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { Isolation } from './offsets.ts'
import { type Scan, scanRanges } from './scan-ranges.ts'

/** The log is read backward in windows, which grow by this factor up to a size that bounds the memory. */
const growth = 8
const maxWindow = 100_000

/** The consecutive offsets [from, to). */
interface Span {
  readonly from: Offset
  readonly to: Offset
}

interface Search {
  readonly range: NamedPartition & Span
  /** The lowest offset that has been read so far. It becomes the result of the search once `missing` reaches 0. */
  offset: Offset
  missing: number
  window: number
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
    return { range, offset, missing: count, window: Math.min(count, maxWindow) }
  })
  for (;;) {
    const windows = searches.filter(({ range, offset, missing }) => missing > 0 && offset > range.from).map(nextWindow)
    if (windows.length === 0) return searches.map(({ offset }) => offset)
    const { error } = await scanRanges(cluster, windows, timeoutMs, isolation)
    if (error !== undefined) throw error
    for (const { search, from, readable } of windows) {
      search.offset = from
      search.window = Math.min(search.window * growth, maxWindow)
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

/** Creates the scan of a search's next window, which collects the offsets of the readable records. */
function nextWindow(search: Search): Scan & { readonly search: Search; readonly readable: readonly Span[] } {
  const { range, offset: to, window } = search
  const readable: Span[] = []
  const add = (from: Offset, end: Offset): void => {
    const last = readable.at(-1)
    if (last?.to === from) readable[readable.length - 1] = { from: last.from, to: end }
    else readable.push({ from, to: end })
  }
  const visit = (batch: FetchedBatch): boolean => {
    const [base, next] = [baseOffset(batch.bytes), nextOffset(batch.bytes)]
    // Only a batch from which compaction has removed records must be decoded.
    if (!batch.skipped && recordCount(batch.bytes) === next - base) add(Math.max(base, batch.from), Math.min(next, to))
    else for (const { offset } of streamBatch(batch).records) add(offset, offset + 1)
    return true
  }
  return {
    topic: range.topic,
    partition: range.partition,
    from: Math.max(range.from, to - window),
    to,
    visit,
    search,
    readable,
  }
}
