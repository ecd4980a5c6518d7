/**
 * The first phase of replacing batches after compaction. The new batches are staged: they are written to the journal,
 * but are not part of the log yet. They are written in small groups, so that appends are not delayed. The second phase
 * writes a marker that lists them. Without that marker, recovery ignores them.
 */
import { assert } from '../../lib/common/assert.ts'
import type { Offset } from '../../lib/common/ids.ts'
import * as recordBatch from '../../lib/common/record-batch.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { IndexPage } from '../index/index-page.ts'
import type { LogState } from './log-state.ts'
import type { PageStore } from '../index/page-store.ts'
import type { WriteQueue } from '../journal/write-queue.ts'

/** The range [from, to) of a replacement. */
export interface ReplacedRange {
  readonly from: Offset
  readonly to: Offset
  /** True if this range of the log was truncated, deleted or reset after the replacement started. */
  isStale: boolean
}

/** Approximate size of a group. */
const groupBytes = 256 << 10

/**
 * Asserts that the batches are in order and inside the range. Only a batch that spans the log start may start below it.
 */
export function assertFits(state: LogState, { from, to }: ReplacedRange, batches: readonly Buffer[]): void {
  assert(from < to, `replaced range ${from} to ${to} is empty`)
  let previousEnd = from === state.startOffset ? 0 : from
  for (const batch of batches) {
    const [base, end] = [recordBatch.baseOffset(batch), recordBatch.nextOffset(batch)]
    assert(
      base >= previousEnd && end > Math.max(base, from) && end <= to,
      `batch ${base} to ${end} does not follow ${previousEnd} in the replaced range ${from} to ${to}`,
    )
    previousEnd = end
  }
}

/** Creates the empty index page that will list the staged batches. */
export function stagingPage({ from }: ReplacedRange, batches: readonly Buffer[]): IndexPage {
  const first = batches[0]
  return new IndexPage(first === undefined ? from : Math.min(from, recordBatch.baseOffset(first)))
}

/** Writes the batches and adds them to `staged`. Stops early if the range becomes stale, which the caller checks. */
export async function stageReplacement(
  queue: WriteQueue,
  log: LogNumber,
  range: ReplacedRange,
  batches: readonly Buffer[],
  staged: IndexPage,
): Promise<void> {
  for (let done = 0; done < batches.length && !range.isStale;) {
    for (let bytes = 0; done < batches.length && bytes < groupBytes; done++) {
      const batch = batches[done] as Buffer
      const [base, end] = [recordBatch.baseOffset(batch), recordBatch.nextOffset(batch)]
      const epoch = recordBatch.partitionLeaderEpoch(batch)
      const position = queue.stageBatch(log, { base, epoch, bytes: batch })
      staged.add(base, end, position, batch.length, epoch, recordBatch.maxTimestamp(batch))
      bytes += batch.length
    }
    await queue.stored()
  }
  staged.endOffset = range.to
}

/**
 * Loads the index pages for the second phase into the cache, because that phase must neither wait nor block the event
 * loop. The cache evicts pages that change in the meantime, for example when a checkpoint trims the log.
 */
export async function loadPages(state: LogState, pages: PageStore, { from, to }: ReplacedRange): Promise<void> {
  // Also load the page before the range, because a small preceding page is merged with the new pages.
  await pages.walk(state, from - 1, ({ endOffset }) => endOffset < to)
  for (const { baseOffset, endOffset } of state.segments.list(state.endOffset)) {
    if (baseOffset >= to || endOffset <= from) continue
    await pages.prefetch(state, baseOffset)
    await pages.prefetch(state, endOffset - 1)
  }
}
