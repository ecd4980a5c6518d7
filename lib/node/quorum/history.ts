/**
 * Rereads committed entries of the metadata log to build the history of partitions. It works in slices, so that a
 * long log does not block the event loop. If a snapshot deletes entries in the meantime, reading continues at the new
 * log start.
 */
import type { Epoch, Offset } from '../../common/ids.ts'
import type { MetadataEntry, MetadataStore } from '../../../storage/types.ts'
import type { EntryCache } from './entry-cache.ts'
import type { Turns } from '../../io/turns.ts'
import { decodeInSteps } from './record-codec.ts'
import type { HistoryEntry } from './types.ts'

const pageBytes = 64 << 10
const kind = 'reading the metadata log'

/** Dependencies of the history reader. */
export interface HistoryDeps {
  readonly store: MetadataStore
  readonly cache: EntryCache
  readonly turns: Turns
  /** The current log start and the end of the committed entries. */
  extent(): { readonly startOffset: Offset; readonly endOffset: Offset }
  epochAt(offset: Offset): Epoch
}

/** Yields the entries from `from` (or the log start) to the current high watermark. Throws StorageError. */
export async function* readHistory(deps: HistoryDeps, from: Offset): AsyncGenerator<HistoryEntry> {
  const { store, turns } = deps
  const { endOffset } = deps.extent()
  let offset = from
  for (;;) {
    offset = Math.max(offset, deps.extent().startOffset)
    if (offset >= endOffset) return
    const stored = await store.read(offset, pageBytes)
    // A snapshot has moved the log start during the read.
    if (offset < deps.extent().startOffset) continue
    const page = entriesAt(deps, offset, Math.min(endOffset, offset + Math.max(1, stored.length)), stored)
    if (page.length === 0) return
    for (const { epoch, bytes } of page)
      yield { offset: offset++, epoch, ...(await turns.complete(kind, decodeInSteps(bytes))) }
  }
}

/**
 * Returns consecutive entries. An entry is taken from the cache if the store does not have it yet, or still has an
 * entry of another epoch at that offset.
 */
function entriesAt(
  { cache, epochAt }: HistoryDeps,
  from: Offset,
  to: Offset,
  stored: readonly MetadataEntry[],
): readonly MetadataEntry[] {
  const entries: MetadataEntry[] = []
  for (let offset = from; offset < to; offset++) {
    const epoch = epochAt(offset)
    const onDisk = stored[offset - from]
    const entry = onDisk?.epoch === epoch ? onDisk : cache.get(offset, epoch)
    if (entry === undefined) break
    entries.push(entry)
  }
  return entries
}
