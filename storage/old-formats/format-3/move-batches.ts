/** Moves batches to the end of the journal, which is how format 3 empties a journal file. */
import { releaseAll } from '../../../lib/common/buffer-pool.ts'
import type { Offset } from '../../../lib/common/ids.ts'
import type { IndexPage } from '../../index/index-page.ts'
import type { Position } from '../../journal/entry.ts'
import type { BatchLocation } from '../../journal/reading.ts'
import { checkBatch } from '../../journal/batch-check.ts'
import type { LogFiles } from '../../log/log-reader.ts'
import type { StoredLog } from '../../log/stored-log.ts'

/** The approximate maximum size of a group of batches that are moved together. */
const movedBytes = 1 << 20

/**
 * Moves the next group of batches at or after `offset` whose positions are in [from, to). Resolves with the offset at
 * which to continue, and the number of bytes moved.
 */
export async function moveBatches(
  { pages, batches }: Pick<LogFiles, 'pages' | 'batches'>,
  log: StoredLog,
  offset: Offset,
  [from, to]: readonly [Position, Position],
): Promise<{ readonly next: Offset; readonly bytes: number }> {
  const { state, revision } = log
  const locations: BatchLocation[] = []
  let [next, bytes] = [Infinity, 0]
  const visit = (page: IndexPage, start: Offset): boolean => {
    for (let i = page.find(start); i < page.count && bytes < movedBytes; i++) {
      const [location, end] = [state.locationOf(page, i), page.ends[i] as Offset]
      if (location.position >= from && location.position < to && end <= log.storedEndOffset) {
        locations.push(location)
        bytes += location.size
        next = end
      } else if (locations.length > 0) break
    }
    return locations.length === 0
  }
  const start = Math.max(offset, state.startOffset)
  await pages.walk(state, start, visit, (pagesOf) => pagesOf.newestPosition >= from && pagesOf.oldestPosition < to)
  const stored = await batches.read(locations)
  try {
    const intact = stored.filter(
      (batch, i): batch is Buffer =>
        batch !== undefined && checkBatch(batch, locations[i] as BatchLocation) === undefined,
    )
    // Leave corrupt batches where they are, so that reads report the corruption.
    if (locations[0] === undefined || intact.length < locations.length) return { next, bytes: 0 }
    // Batches that were truncated or compacted in the meantime must not be restored.
    const hasMoved = await log.replaceIf(
      () => revision === log.revision,
      Math.max(locations[0].base, start),
      next,
      intact,
    )
    return { next, bytes: hasMoved ? bytes : 0 }
  } finally {
    releaseAll(stored)
  }
}
