/** Reads the metadata of a store without a running replica. */
import { emptyImage, type MetadataImage } from '../metadata/image.ts'
import { replay } from '../metadata/replay.ts'
import type { MetadataStore } from '../../../storage/types.ts'
import { decodeRecords } from './record-codec.ts'
import { decodeSnapshot } from './snapshot-codec.ts'
import { complete } from '../../common/steps.ts'

const pageBytes = 1 << 20

/** Returns the metadata as of the end of the stored log, whose last entries may not be committed. */
export async function storedImage(store: MetadataStore): Promise<MetadataImage> {
  const snapshot = await store.latestSnapshot()
  let image =
    snapshot === undefined ? emptyImage : complete(decodeSnapshot(snapshot.bytes, snapshot.endOffset, snapshot.epoch))
  for (let offset = Math.max(store.startOffset, image.endOffset); offset < store.endOffset;) {
    const entries = await store.read(offset, pageBytes)
    if (entries.length === 0) break
    image = replay(
      image,
      entries.map(({ epoch, bytes }) => ({ epoch, records: decodeRecords(bytes) })),
    ).image
    offset += entries.length
  }
  return image
}
