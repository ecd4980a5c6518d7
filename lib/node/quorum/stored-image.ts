/** Reads the metadata of a store without a running replica. */
import type { Offset } from '../../common/ids.ts'
import { emptyImage, type MetadataImage } from '../metadata/image.ts'
import { replay } from '../metadata/replay.ts'
import type { MetadataEntry, MetadataStore } from '../../../storage/types.ts'
import { decodeEntry, decodeRecords } from './record-codec.ts'
import { decodeSnapshot } from './snapshot-codec.ts'
import { complete } from '../../common/steps.ts'
import type { HistoryEntry } from './types.ts'

const pageBytes = 1 << 20

/** Returns the metadata of the newest snapshot, which is empty if there is none. */
export async function snapshotImage(store: MetadataStore): Promise<MetadataImage> {
  const snapshot = await store.latestSnapshot()
  return snapshot === undefined
    ? emptyImage
    : complete(decodeSnapshot(snapshot.bytes, snapshot.endOffset, snapshot.epoch))
}

/** Returns the metadata as of the end of the stored log, whose last entries may not be committed. */
export async function storedImage(store: MetadataStore): Promise<MetadataImage> {
  let image = await snapshotImage(store)
  for await (const { entries } of pagesFrom(store, image.endOffset))
    image = replay(
      image,
      entries.map(({ epoch, bytes }) => ({ epoch, records: decodeRecords(bytes) })),
    ).image
  return image
}

/** Yields the stored entries from `from`, or from the log start if that is later. */
export async function* storedEntries(store: MetadataStore, from: Offset): AsyncGenerator<HistoryEntry> {
  for await (const { offset, entries } of pagesFrom(store, from))
    for (const [index, { epoch, bytes }] of entries.entries())
      yield { offset: offset + index, epoch, ...decodeEntry(bytes) }
}

async function* pagesFrom(
  store: MetadataStore,
  from: Offset,
): AsyncGenerator<{ readonly offset: Offset; readonly entries: readonly MetadataEntry[] }> {
  for (let offset = Math.max(store.startOffset, from); offset < store.endOffset;) {
    const entries = await store.read(offset, pageBytes)
    if (entries.length === 0) return
    yield { offset, entries }
    offset += entries.length
  }
}
