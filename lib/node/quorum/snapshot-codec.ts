/**
 * Encodes and decodes snapshots of the metadata, in steps that do not block the event loop. A snapshot has the encoding
 * of a single entry with all its records.
 */
import type { Epoch, Offset } from '../../common/ids.ts'
import { mapSteps, type Steps } from '../../common/steps.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { imageOf } from '../metadata/replay.ts'
import { imageProblems, snapshotRecords } from '../metadata/snapshot.ts'
import { decodeInSteps, encodeInSteps, UnknownFormatError } from './record-codec.ts'

/** Encodes `image`. */
export function* encodeSnapshot(image: MetadataImage): Steps<Uint8Array> {
  return yield* encodeInSteps(yield* mapSteps(snapshotRecords(image), (record) => record))
}

/**
 * Decodes the image at `endOffset`. Throws UnknownFormatError for the format of a later release and for invalid data.
 */
export function* decodeSnapshot(bytes: Uint8Array, endOffset: Offset, epoch: Epoch): Steps<MetadataImage> {
  const { records } = yield* decodeInSteps(bytes)
  let image: MetadataImage
  try {
    image = yield* imageOf(records, endOffset, epoch)
  } catch (cause) {
    throw new UnknownFormatError('invalid metadata snapshot: its records contradict each other', { cause })
  }
  const problems = yield* imageProblems(image)
  if (problems.length > 0) throw new UnknownFormatError(`invalid metadata snapshot: ${problems.slice(0, 3).join('; ')}`)
  return image
}
