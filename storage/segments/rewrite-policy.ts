/**
 * Decides when a file with deleted batches is rewritten. Until then, the index simply skips those batches. A rewrite
 * pays off if it frees at least as much as it writes, or if it writes little. Any other file waits for the deadline, so
 * repeated small deletions share one rewrite.
 */
import type { Timestamp } from '../../lib/common/ids.ts'
import type { PageStore } from '../index/page-store.ts'
import type { StoreLimits } from '../limits.ts'
import type { StoredLog } from '../log/stored-log.ts'
import type { SegmentFile } from './catalogue.ts'

/** Sets `liveBytes` and `staleSince` of a log's stale files. */
export async function assessStaleFiles(log: StoredLog, pages: PageStore, now: Timestamp): Promise<void> {
  const { state } = log
  for (const file of state.files.list.filter(({ isStale }) => isStale)) {
    // A time in the future means that the clock was set back, which must not extend the deadline.
    if ((file.staleSince ?? Infinity) > now) {
      file.staleSince = now
      state.files.changed(file)
      log.catalogueChanged()
    }
    if (file.liveBytes !== undefined) continue
    await pages.prefetch(state, Math.max(file.from, state.startOffset))
    await pages.prefetch(state, file.to - 1)
    if (state.dropped) return
    const from = Math.max(file.from, state.startOffset)
    file.liveBytes = from < file.to ? state.index.bytesBetween(from, file.to, state.source) : 0
  }
}

/** Returns the size that a file would have after a rewrite, as far as it is known. */
export function liveBytesOf({ liveBytes, bytes }: SegmentFile): number {
  return liveBytes ?? bytes
}

/** Whether a file is stale, and must be rewritten now. */
export function isRewriteDue(file: SegmentFile, limits: StoreLimits, now: Timestamp): boolean {
  if (!file.isStale) return false
  const liveBytes = liveBytesOf(file)
  // One drain delay may pass before `staleSince` is set, and another one before the next check.
  const isOverdue = now - (file.staleSince ?? now) >= limits.erasureMs - 2 * limits.drainDelayMs
  return isOverdue || 2 * liveBytes <= file.bytes || liveBytes < limits.smallFileBytes
}
