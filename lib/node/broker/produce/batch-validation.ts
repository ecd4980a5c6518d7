/**
 * Validates a producer's batch before the leader appends it. The checks run in Kafka's order, so that a batch with
 * several errors gets the same response as from Kafka. The batch is modified only if the topic's timestamp type or
 * codec requires it.
 *
 * Other modules check batches from other sources: batch-format.ts checks that a producer sent exactly one batch,
 * replication/follower-append.ts checks batches from the leader, and storage/log/batch-check.ts checks batches read
 * from disk.
 */
import { viewOf } from '../../../common/buffer-pool.ts'
import type { Timestamp } from '../../../common/ids.ts'
import * as recordBatch from '../../../common/record-batch.ts'
import { largestSectionBytes, recordsSection } from '../../../protocol/records/batch-reader.ts'
import { CodecError } from '../../../protocol/records/codec-error.ts'
import { type CodecName, codecName, codecNumber, compress } from '../../../protocol/records/codecs.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import { checkStructure, type RecordsStructure } from '../../../protocol/records/structure.ts'
import type { LogConfig } from '../log-config.ts'
import { validateRecords } from './record-validation.ts'
import { type BatchRejection, rejectBatch, rejectAtLog } from './batch-rejection.ts'

/** A batch that may be appended. */
export interface ValidBatch {
  readonly refused?: undefined
  /** The producer's buffer, or a new buffer if the batch was recompressed with the topic's codec. */
  readonly batch: Buffer
  /** The append time, or -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: Timestamp
}

/** The highest valid codec id, which is Zstandard. */
const lastCodec = 4
const flags = recordBatch.batchFlags
type BatchHeader = recordBatch.BatchHeader

/**
 * Validates a batch from `singleBatch`. The decompressed records may take `maxSectionBytes`, or `max.message.bytes` if
 * that is larger. A larger batch is rejected with MESSAGE_TOO_LARGE, whereas Kafka limits only single records.
 * `partitionName` is used in messages.
 */
export function validateBatch(
  batch: Buffer,
  config: LogConfig,
  now: Timestamp,
  maxSectionBytes: number,
  partitionName: string,
): ValidBatch | BatchRejection {
  if (batch.length < recordBatch.batchHeaderBytes)
    return recordBatch.baseOffset(batch) !== 0 ? rejectAtLog('INVALID_RECORD') : rejectBatch('CORRUPT_MESSAGE')
  const header = recordBatch.readHeader(batch)
  const headerError = validateHeader(batch, header, config)
  if (headerError !== undefined) return headerError
  const maxBytes = Math.min(Math.max(maxSectionBytes, config.maxMessageBytes), largestSectionBytes)
  const isCompressed = (header.attributes & flags.codec) !== 0
  const section = isCompressed
    ? decompressed(batch, maxBytes)
    : viewOf(batch, recordBatch.batchHeaderBytes, batch.length)
  if (!(section instanceof Uint8Array)) return section
  const structure = checkStructure(batch, section)
  if (structure.fault !== 'none') {
    // Kafka does not catch the exception that an invalid length causes, so it responds with UNKNOWN_SERVER_ERROR.
    return rejectAtLog(structure.fault === 'length' ? 'UNKNOWN_SERVER_ERROR' : 'INVALID_RECORD')
  }
  if (config.maxRecordBytes !== Infinity && hasLargerRecord(batch, section, config.maxRecordBytes))
    return rejectAtLog('INVALID_RECORD', `a record takes more than ${config.maxRecordBytes} bytes when decompressed`)
  if (needsRecordValidation(header, structure, config, now)) {
    const rejection = validateRecords(batch, section, config, now, partitionName)
    if (rejection !== undefined) return rejection
  }
  return applyTopicConfig(batch, header, section, structure, config, now)
}

function validateHeader(batch: Buffer, header: BatchHeader, config: LogConfig): BatchRejection | undefined {
  const { attributes, recordCount: count } = header
  if (header.baseOffset !== 0) return rejectAtLog('INVALID_RECORD')
  if (batch.length > config.maxMessageBytes) return rejectBatch('MESSAGE_TOO_LARGE')
  if (header.crc !== recordBatch.computedCrc(batch)) return rejectBatch('CORRUPT_MESSAGE')
  if ((attributes & flags.codec) > lastCodec) return rejectAtLog('UNKNOWN_SERVER_ERROR')
  if (count <= 0 || header.lastOffsetDelta !== count - 1) return rejectAtLog('INVALID_RECORD')
  if ((attributes & flags.control) !== 0) return rejectAtLog('INVALID_RECORD')
  if (header.producerId >= 0 && header.baseSequence < 0) return rejectAtLog('INVALID_RECORD')
  return undefined
}

function decompressed(batch: Buffer, maxSectionBytes: number): Buffer | BatchRejection {
  try {
    return recordsSection(batch, maxSectionBytes)
  } catch (error) {
    if (!(error instanceof CodecError)) throw error
    if (error.kind === 'tooLarge')
      return rejectAtLog('MESSAGE_TOO_LARGE', `the records take more than ${maxSectionBytes} bytes when decompressed`)
    return rejectAtLog('UNKNOWN_SERVER_ERROR')
  }
}

/**
 * Whether any record exceeds `maxBytes`. As in Kafka, only compressed batches are checked, and the length prefix is
 * excluded.
 */
function hasLargerRecord(batch: Buffer, section: Buffer, maxBytes: number): boolean {
  if (recordBatch.codecOf(batch) === 0 || section.length <= maxBytes) return false
  const cursor = new RecordCursor(batch, section)
  // The record begins with a one-byte attributes field.
  while (cursor.next()) if (cursor.end - (cursor.timestampAt - 1) > maxBytes) return true
  return false
}

/** Whether the records have to be validated one by one; false for almost every batch. */
function needsRecordValidation(
  header: BatchHeader,
  structure: RecordsStructure,
  config: LogConfig,
  now: Timestamp,
): boolean {
  if (config.compacted && structure.firstNullKeyAt >= 0) return true
  if (config.timestamps === 'LogAppendTime') return (header.attributes & flags.logAppendTime) !== 0
  const base = header.baseTimestamp
  const newest = base + structure.maxTimestampDelta
  const oldest = base + structure.minTimestampDelta
  if (!Number.isSafeInteger(newest) || !Number.isSafeInteger(oldest)) return true
  return now - oldest > config.timestampBeforeMaxMs || newest - now > config.timestampAfterMaxMs
}

/** Applies the topic's timestamp type and codec to the batch. */
function applyTopicConfig(
  batch: Buffer,
  header: BatchHeader,
  section: Buffer,
  structure: RecordsStructure,
  config: LogConfig,
  now: Timestamp,
): ValidBatch | BatchRejection {
  const appendTime = config.timestamps === 'LogAppendTime'
  // -1 means no timestamp. Lower values are never stored.
  const newest = appendTime ? now : Math.max(-1, header.baseTimestamp + structure.maxTimestampDelta)
  const changes = header.maxTimestamp !== newest || ((header.attributes & flags.logAppendTime) !== 0) !== appendTime
  if (changes) {
    recordBatch.setMaxTimestamp(batch, newest)
    recordBatch.setLogAppendTime(batch, appendTime)
  }
  const codec = config.codec
  let result = batch
  if (codec !== undefined && codec !== codecName(recordBatch.codecOf(batch))) {
    result = recompress(batch, section, codec, config.codecLevel)
    if (result.length > config.maxMessageBytes) return rejectBatch('MESSAGE_TOO_LARGE')
  } else if (changes) {
    recordBatch.rewriteCrc(batch)
  }
  return { batch: result, logAppendTimeMs: appendTime ? now : -1 }
}

/** Compresses the records with another codec. */
function recompress(batch: Buffer, section: Buffer, codec: CodecName, level: number | undefined): Buffer {
  const result = Buffer.concat([batch.subarray(0, recordBatch.batchHeaderBytes), compress(codec, section, level)])
  result.writeInt32BE(result.length - recordBatch.batchOverheadBytes, 8)
  recordBatch.setCodec(result, codecNumber(codec))
  recordBatch.rewriteCrc(result)
  return result
}
