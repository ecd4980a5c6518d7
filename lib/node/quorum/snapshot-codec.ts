/**
 * Encodes and decodes snapshots of the metadata, in slices that do not block the event loop. A snapshot is a sequence
 * of encoded entries, which protobuf reads like a single entry with all their records.
 */
import type { Epoch, Offset } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord } from '../metadata/records.ts'
import { imageOf } from '../metadata/replay.ts'
import { imageProblems, snapshotRecords } from '../metadata/snapshot.ts'
import { decodeRecords, encodeRecords, UnknownFormatError } from './record-codec.ts'

/** Yields to the event loop. */
export type Pause = () => Promise<void>

/** The number of records in one slice, which takes one or two milliseconds to encode. */
const recordsPerSlice = 250

/** Encodes `image`. */
export async function encodeSnapshot(image: MetadataImage, pause: Pause): Promise<Uint8Array> {
  const slices: Uint8Array[] = []
  let records: MetadataRecord[] = []
  for (const record of snapshotRecords(image)) {
    records.push(record)
    if (records.length < recordsPerSlice) continue
    slices.push(encodeRecords(records))
    records = []
    await pause()
  }
  if (records.length > 0 || slices.length === 0) slices.push(encodeRecords(records))
  return Buffer.concat(slices)
}

/**
 * Decodes the image at `endOffset`. Throws UnknownFormatError for the format of a later release and for invalid data.
 */
export async function decodeSnapshot(
  bytes: Uint8Array,
  endOffset: Offset,
  epoch: Epoch,
  pause: Pause,
): Promise<MetadataImage> {
  const records: MetadataRecord[] = []
  for (const slice of slicesOf(bytes)) {
    for (const record of decodeRecords(slice)) records.push(record)
    await pause()
  }
  const image = imageFrom(records, endOffset, epoch)
  await pause()
  const problems = imageProblems(image)
  if (problems.length > 0) throw new UnknownFormatError(`invalid metadata snapshot: ${problems.slice(0, 3).join('; ')}`)
  return image
}

function imageFrom(records: readonly MetadataRecord[], endOffset: Offset, epoch: Epoch): MetadataImage {
  try {
    return imageOf(records, endOffset, epoch)
  } catch (cause) {
    throw new UnknownFormatError('invalid metadata snapshot: its records contradict each other', { cause })
  }
}

/** Splits the bytes into slices, each of which starts with a version field. Malformed bytes are left to the decoder. */
function* slicesOf(bytes: Uint8Array): Generator<Uint8Array> {
  const versionTag = 0x08
  let from = 0
  for (let cursor = 0; cursor < bytes.length;) {
    const tag = bytes[cursor] as number
    if (tag === versionTag && cursor > from) {
      yield bytes.subarray(from, cursor)
      from = cursor
    }
    const { value, end } = varint(bytes, cursor + 1)
    cursor = tag === versionTag ? end : end + value
  }
  yield bytes.subarray(from)
}

function varint(bytes: Uint8Array, from: number): { readonly value: number; readonly end: number } {
  let [value, scale, cursor] = [0, 1, from]
  while (cursor < bytes.length) {
    const byte = bytes[cursor++] as number
    value += (byte & 0x7f) * scale
    scale *= 128
    if (byte < 0x80) break
  }
  return { value, end: cursor }
}
