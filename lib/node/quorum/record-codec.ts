/**
 * Encodes and decodes entries of the metadata log. Each entry is an atomic group of records, and a snapshot uses the
 * same encoding. Unknown records and fields from later releases are errors, because skipping them would make this
 * node's image differ from the images of other nodes. Only extensions may be skipped (metadata/extensions.ts).
 */
import type { NodeId, Timestamp } from '../../common/ids.ts'
import { list, message, optional, uint32, uint64 } from '../../common/message.ts'
import { entryVersionOf } from '../metadata/entry-version.ts'
import { extensionIn, storedForm } from '../metadata/extensions.ts'
import { metadataRecord, type MetadataRecord, type MetadataVoter } from '../metadata/records.ts'
import { MalformedMessageError, messageCodec } from '../rpc/message-codec.ts'
import { beginsWithVoters, metadataEntryVersion } from '../rpc/metadata-entry.ts'
import { complete, type Steps } from '../../common/steps.ts'

/** Thrown for metadata that is corrupt or was written by a later release. */
export class UnknownFormatError extends Error {
  override readonly name = 'UnknownFormatError'
}

/** The version field of an entry. Readers reject versions that they do not support. */
const version = [1, uint32] as const
const versionCodec = messageCodec(message({ version }))
export const entryCodec = messageCodec(
  message({
    version,
    records: [2, list(metadataRecord)],
    /** The wall-clock time of the active controller that wrote the entry. Snapshots do not have this field. */
    timestampMs: [3, optional(uint64)],
  }),
  'refuse',
)

/** A decoded entry. */
export interface DecodedEntry {
  /** When the leader wrote it; -1 if unknown. */
  readonly timestamp: Timestamp
  readonly records: readonly MetadataRecord[]
}

/** The number of records in one slice, which takes one or two milliseconds to encode or decode. */
const recordsPerSlice = 250

/** Encodes an atomic group and its timestamp. */
export function encodeRecords(records: Iterable<MetadataRecord>, timestamp?: Timestamp): Uint8Array {
  return complete(encodeInSteps([...records], timestamp))
}

/**
 * Like `encodeRecords`, with one step for each slice. Each slice is a complete message, and protobuf reads a sequence
 * of messages like a single one with all their records.
 */
export function* encodeInSteps(records: readonly MetadataRecord[], timestampMs?: Timestamp): Steps<Uint8Array> {
  const written = entryVersionOf(records)
  if (records.length <= recordsPerSlice)
    return entryCodec.encode({ version: written, records: records.map(storedForm), timestampMs })
  const slices: Uint8Array[] = []
  for (let from = 0; from < records.length; from += recordsPerSlice) {
    slices.push(
      entryCodec.encode({
        version: written,
        records: records.slice(from, from + recordsPerSlice).map(storedForm),
        timestampMs,
      }),
    )
    yield
  }
  return Buffer.concat(slices)
}

/** Decodes the records of an atomic group. Throws UnknownFormatError for data from a later release. */
export function decodeRecords(bytes: Uint8Array): readonly MetadataRecord[] {
  return decodeEntry(bytes).records
}

/** Like `decodeEntry`, with one step for each slice. */
export function* decodeInSteps(bytes: Uint8Array): Steps<DecodedEntry> {
  const slices: DecodedEntry[] = []
  for (const slice of slicesOf(bytes)) {
    if (slices.length > 0) yield
    slices.push(decodeEntry(slice))
  }
  return { timestamp: slices.at(-1)?.timestamp ?? -1, records: slices.flatMap(({ records }) => records) }
}

/** Decodes the records and their timestamp. Throws UnknownFormatError. */
export function decodeEntry(bytes: Uint8Array): DecodedEntry {
  try {
    const { version: written } = versionCodec.decode(bytes)
    if (written < 1 || written > metadataEntryVersion) {
      throw new UnknownFormatError(
        `metadata has format ${written}, but this release only reads up to ${metadataEntryVersion}: start a later release`,
      )
    }
    const { records, timestampMs } = entryCodec.decode(bytes)
    return {
      timestamp: timestampMs ?? -1,
      records: records.map((record) => extensionIn(record) ?? withSharedLists(record)),
    }
  } catch (error) {
    if (!(error instanceof MalformedMessageError)) throw error
    const problem = error.isUnknown
      ? 'the metadata has a record or field unknown to this release: start a later release'
      : 'invalid protobuf in the metadata log'
    throw new UnknownFormatError(problem, { cause: error })
  }
}

/** Returns the voter set of an entry, or undefined if it has none. Other entries are not decoded. */
export function votersOf(bytes: Uint8Array): readonly MetadataVoter[] | undefined {
  const record = beginsWithVoters(bytes) ? decodeRecords(bytes)[0] : undefined
  return record?.type === 'voters' ? record.voters : undefined
}

const isSame = (a: readonly NodeId[], b: readonly NodeId[]): boolean =>
  a.length === b.length && a.every((id, i) => id === b[i])

/**
 * Shares one array between the ISR and the replica list if they are equal, as they nearly always are. This saves
 * memory, because the image keeps both lists for every partition.
 */
function withSharedLists(record: MetadataRecord): MetadataRecord {
  return record.type === 'partition' && isSame(record.isr, record.replicas)
    ? { ...record, isr: record.replicas }
    : record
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
    // The low bits of a tag are its wire type: 0 for a number, and otherwise a length that the content follows.
    cursor = (tag & 7) === 0 ? end : end + value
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
