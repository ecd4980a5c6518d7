/** Decodes the records of a fetch response: checks CRCs and skips control records and aborted transactions. */
import {
  baseOffset,
  batchHeaderBytes,
  codecOf,
  computedCrc,
  currentMagic,
  isControl,
  isTransactional,
  lastOffset,
  magic,
  nextOffset,
  partitionLeaderEpoch,
  producerId,
  recordCount,
  storedCrc,
} from '../../common/record-batch.ts'
import { messageOf } from '../../common/errors.ts'
import type { LeaderEpoch, Offset, ProducerId, TopicId } from '../../common/ids.ts'
import { eachRecord, type LogRecord, readRecords } from '../../protocol/records/batch-reader.ts'
import { loadCodecs } from '../../protocol/records/codecs.ts'
import { convertLegacyMessage } from '../../protocol/records/legacy-messages.ts'
import { splitBatches } from '../../protocol/records/split.ts'
import { ClientError } from '../errors.ts'
import type { NamedPartition } from '../topic-partition.ts'

/** A fetched record. Its key, value and headers are views into the response buffer. */
export type ConsumedRecord = LogRecord

/** The records of one batch, in order. */
export interface RecordChunk {
  readonly topic: string
  readonly partition: number
  readonly records: readonly ConsumedRecord[]
  /**
   * The next offset to fetch. It is not always the last record's offset + 1, since compaction and control records leave
   * gaps.
   */
  readonly nextOffset: Offset
  /** The partition's high watermark at the time of the fetch. */
  readonly highWatermark: Offset
  /** The end that this reader can reach: the last stable offset with `readCommitted`, or else the high watermark. */
  readonly endOffset: Offset
  /** Epoch of the leader that appended the records. */
  readonly leaderEpoch: LeaderEpoch
}

/** Like RecordChunk, but records are decoded lazily during iteration, which uses less memory. */
export interface RecordStream extends Omit<RecordChunk, 'records' | 'leaderEpoch'> {
  readonly records: Iterable<ConsumedRecord>
  /** Number of records in the batch, including any that are outside the requested range. */
  readonly count: number
}

/** A batch that is not decoded yet. */
export interface FetchedBatch {
  readonly topic: string
  readonly topicId?: TopicId | undefined
  readonly partition: number
  readonly bytes: Buffer
  /** Requested offset; earlier records of the batch are dropped. */
  readonly from: Offset
  /** Records at or after this offset are also dropped. */
  readonly to: Offset
  readonly highWatermark: Offset
  /** See `RecordChunk.endOffset`. The default is the high watermark. */
  readonly endOffset?: Offset | undefined
  /** True for a control batch or a batch from an aborted transaction. Such a batch only advances the offset. */
  readonly skipped: boolean
}

/** An aborted transaction, as listed in a read-committed fetch response. */
export interface AbortedTransaction {
  readonly producerId: ProducerId
  readonly firstOffset: Offset
}

/** One partition of a fetch response. */
export interface FetchedPartition {
  readonly topic: string
  readonly topicId?: TopicId
  readonly partition: number
  readonly records: Buffer
  readonly from: Offset
  readonly highWatermark: Offset
  /** See `FetchedBatch.endOffset`. */
  readonly endOffset?: Offset
  readonly aborted: readonly AbortedTransaction[]
}

/** The maximum decompressed size of a batch that this client decodes. */
const maxSectionBytes = 512 * 1024 * 1024

/** Splits a partition's fetch response into batches. Throws ClientError `corrupt` if a CRC or length is invalid. */
export function fetchedBatches(fetched: FetchedPartition): readonly FetchedBatch[] {
  const { topic, topicId, partition, from, highWatermark, endOffset } = fetched
  const { batches, corrupt } = splitBatches(fetched.records)
  if (corrupt) throw new UnreadableBatchError(fetched, from, 'a batch with an impossible length')
  const waiting = [...fetched.aborted].sort((a, b) => a.firstOffset - b.firstOffset)
  const aborted = new Set<ProducerId>()
  const result: FetchedBatch[] = []
  const current = batches.every(isCurrentFormat) ? batches : batches.flatMap((bytes) => inCurrentFormat(fetched, bytes))
  for (const bytes of current) {
    checkBatch(fetched, bytes)
    if (nextOffset(bytes) <= from) continue
    while (waiting[0] !== undefined && waiting[0].firstOffset <= lastOffset(bytes))
      aborted.add((waiting.shift() as AbortedTransaction).producerId)
    const ofAborted = isTransactional(bytes) && aborted.has(producerId(bytes))
    if (isControl(bytes) && isAbortMarker(bytes)) aborted.delete(producerId(bytes))
    const skipped = isControl(bytes) || ofAborted
    result.push({ topic, topicId, partition, bytes, from, to: Infinity, highWatermark, endOffset, skipped })
  }
  return result
}

function isCurrentFormat(bytes: Buffer): boolean {
  return magic(bytes) === currentMagic
}

function inCurrentFormat(fetched: FetchedPartition, bytes: Buffer): readonly Buffer[] {
  try {
    return isCurrentFormat(bytes) ? [bytes] : convertLegacyMessage(bytes, maxSectionBytes)
  } catch (error) {
    const what = `an unreadable batch in format v${magic(bytes)} (${messageOf(error)})`
    throw new UnreadableBatchError(fetched, baseOffset(bytes), what)
  }
}

function checkBatch(fetched: FetchedPartition, bytes: Buffer): void {
  if (bytes.length < batchHeaderBytes) throw new UnreadableBatchError(fetched, fetched.from, 'a truncated batch')
  if (computedCrc(bytes) !== storedCrc(bytes))
    throw new UnreadableBatchError(fetched, nextOffset(bytes) - 1, 'a batch with a wrong checksum')
}

/** A fetched batch is corrupt, or has an unsupported format. */
export class UnreadableBatchError extends ClientError {
  readonly topic: string

  constructor({ topic, partition }: NamedPartition, offset: Offset, what: string) {
    super('corrupt', `Partition ${partition} of "${topic}" holds ${what}, at or before offset ${offset}.`)
    this.topic = topic
  }
}

function isAbortMarker(bytes: Buffer): boolean {
  const key = readRecords(bytes)[0]?.key
  return key !== null && key !== undefined && key.length >= 4 && key.readInt16BE(2) === 0
}

/** Whether `loadCodecs` must have resolved before the batch is decoded. */
export function needsCodecs(batch: FetchedBatch): boolean {
  const codec = codecOf(batch.bytes)
  return !batch.skipped && codec !== 0 && codec !== 1
}

/** Decodes a batch, after its codec is loaded. Throws ClientError `corrupt`. */
export async function decodedBatch(batch: FetchedBatch): Promise<RecordChunk> {
  if (needsCodecs(batch)) await loadCodecs()
  return decodeBatch(batch)
}

const noBytes = Buffer.alloc(0)

/** Empties a batch that was processed. A suspended generator keeps the values of its last iteration in memory. */
export function forgetBytes(batch: { bytes: Buffer }): void {
  batch.bytes = noBytes
}

/** Wraps a batch that did not come from a fetch, so that all of its records are decoded. */
export function wholeBatch({ topic, partition }: NamedPartition, bytes: Buffer): FetchedBatch {
  return { topic, partition, bytes, from: 0, to: Infinity, highWatermark: -1, skipped: false }
}

/** Returns whether all records of the batch are within the requested range. */
export function isWhole({ bytes, from, to }: FetchedBatch): boolean {
  return baseOffset(bytes) >= from && nextOffset(bytes) <= to
}

/** Decodes the records of a batch that are within the requested range. Throws ClientError `corrupt`. */
export function decodeBatch(batch: FetchedBatch): RecordChunk {
  const { bytes, from, to } = batch
  if (batch.skipped) return { ...chunkMetadata(batch), records: [] }
  try {
    const all = readRecords(bytes, maxSectionBytes)
    const records = isWhole(batch) ? all : all.filter(({ offset }) => offset >= from && offset < to)
    return { ...chunkMetadata(batch), records }
  } catch (error) {
    throw unreadable(batch, error)
  }
}

/** Like `decodeBatch`, but decodes lazily, so errors are thrown during iteration. */
export function streamBatch(batch: FetchedBatch): RecordStream {
  return { ...chunkMetadata(batch), records: decodeEach(batch), count: batch.skipped ? 0 : recordCount(batch.bytes) }
}

function* decodeEach(batch: FetchedBatch): Generator<ConsumedRecord, void> {
  if (batch.skipped) return
  try {
    for (const record of eachRecord(batch.bytes, maxSectionBytes))
      if (record.offset >= batch.from && record.offset < batch.to) yield record
  } catch (error) {
    throw unreadable(batch, error)
  }
}

function chunkMetadata(batch: FetchedBatch): Omit<RecordChunk, 'records'> {
  const { topic, partition, bytes, highWatermark, endOffset = highWatermark } = batch
  const leaderEpoch = partitionLeaderEpoch(bytes)
  return { topic, partition, nextOffset: nextOffset(bytes), highWatermark, endOffset, leaderEpoch }
}

function unreadable({ topic, partition, bytes }: FetchedBatch, error: unknown): ClientError {
  const place = `Partition ${partition} of "${topic}" holds a batch before offset ${nextOffset(bytes)}`
  return new ClientError('corrupt', `${place} that cannot be read: ${String(error)}`, error)
}
