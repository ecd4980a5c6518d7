/**
 * Validates a producer's batch before the leader appends it. The checks run in Kafka's order, so that a batch with
 * several errors gets the same response as from Kafka. The batch is modified only if the topic's timestamp type or
 * codec requires it.
 *
 * Other modules check batches from other sources: batch-format.ts checks that a producer sent exactly one batch,
 * replication/follower-append.ts checks batches from the leader, and storage/journal/batch-check.ts checks batches read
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
import { smallJobBytes, smallSection } from '../codecs/small-jobs.ts'
import type { LogConfig } from '../log-config.ts'
import { validateRecords } from './record-validation.ts'
import { type BatchRejection, rejectBatch, rejectAtLog } from './batch-rejection.ts'

/** A batch that may be appended. */
export interface ValidBatch {
  readonly refused?: undefined
  /** The producer's buffer, or a new buffer if the batch was recompressed or validated in the codec thread. */
  readonly batch: Buffer
  /** The append time, or -1 unless the topic uses LogAppendTime. */
  readonly logAppendTimeMs: Timestamp
}

/** The highest valid codec id, which is Zstandard. */
const lastCodec = 4
const flags = recordBatch.batchFlags
type BatchHeader = recordBatch.BatchHeader

/** The settings that a batch is validated against. */
export interface BatchRules {
  readonly config: LogConfig
  readonly now: Timestamp
  /**
   * The decompressed records may take this size, or `max.message.bytes` if that is larger. A larger batch is rejected
   * with MESSAGE_TOO_LARGE, whereas Kafka limits only single records.
   */
  readonly maxSectionBytes: number
  /** The name of the partition, for messages. */
  readonly partitionName: string
}

/** Validates a batch from `singleBatch`. Returns `large` if `validateLargeBatch` must complete the validation. */
export function validateBatch(batch: Buffer, rules: BatchRules): ValidBatch | BatchRejection | 'large' {
  const { config } = rules
  if (batch.length < recordBatch.batchHeaderBytes)
    return recordBatch.baseOffset(batch) !== 0 ? rejectAtLog('INVALID_RECORD') : rejectBatch('CORRUPT_MESSAGE')
  const header = recordBatch.readHeader(batch)
  const { attributes, recordCount: count } = header
  if (header.baseOffset !== 0) return rejectAtLog('INVALID_RECORD')
  if (batch.length > config.maxMessageBytes) return rejectBatch('MESSAGE_TOO_LARGE')
  if (header.crc !== recordBatch.computedCrc(batch)) return rejectBatch('CORRUPT_MESSAGE')
  if ((attributes & flags.codec) > lastCodec) return rejectAtLog('UNKNOWN_SERVER_ERROR')
  if (count <= 0 || header.lastOffsetDelta !== count - 1) return rejectAtLog('INVALID_RECORD')
  if ((attributes & flags.control) !== 0) return rejectAtLog('INVALID_RECORD')
  if (header.producerId >= 0 && header.baseSequence < 0) return rejectAtLog('INVALID_RECORD')
  const codec = attributes & flags.codec
  const recompresses = config.codec !== undefined && config.codec !== codecName(codec)
  if (codec === 0 && !recompresses)
    return validateSection(batch, header, viewOf(batch, recordBatch.batchHeaderBytes, batch.length), rules)
  const maxBytes = Math.min(sectionLimit(rules), recompresses ? smallJobBytes.compress : smallJobBytes.decompress)
  let section
  try {
    section = smallSection(batch, maxBytes)
  } catch (error) {
    return codecRejection(error, rules)
  }
  return section === undefined ? 'large' : validateSection(batch, header, section, rules)
}

/** Validates the records of a batch whose header is valid. This function is meant for the codec thread. */
export function validateLargeBatch(batch: Buffer, rules: BatchRules): ValidBatch | BatchRejection {
  let section
  try {
    section = recordsSection(batch, sectionLimit(rules))
  } catch (error) {
    return codecRejection(error, rules)
  }
  return validateSection(batch, recordBatch.readHeader(batch), section, rules)
}

/**
 * Converts a result from the codec thread. A LogAppendTime timestamp is reset to `now`, so that it is not older than
 * the timestamps of batches that were appended in the meantime.
 */
export function adoptValidation(result: ValidBatch | BatchRejection, now: Timestamp): ValidBatch | BatchRejection {
  if (result.refused !== undefined) return result
  const batch = viewOf(result.batch, 0, result.batch.length)
  if (result.logAppendTimeMs === -1) return { batch, logAppendTimeMs: -1 }
  recordBatch.setMaxTimestamp(batch, now)
  recordBatch.rewriteCrc(batch)
  return { batch, logAppendTimeMs: now }
}

function validateSection(
  batch: Buffer,
  header: BatchHeader,
  section: Buffer,
  { config, now, partitionName }: BatchRules,
): ValidBatch | BatchRejection {
  const structure = checkStructure(batch, section, header.recordCount)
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

function sectionLimit({ maxSectionBytes, config }: BatchRules): number {
  return Math.min(Math.max(maxSectionBytes, config.maxMessageBytes), largestSectionBytes)
}

function codecRejection(error: unknown, rules: BatchRules): BatchRejection {
  if (!(error instanceof CodecError)) throw error
  if (error.kind !== 'tooLarge') return rejectAtLog('UNKNOWN_SERVER_ERROR')
  return rejectAtLog('MESSAGE_TOO_LARGE', `the records take more than ${sectionLimit(rules)} bytes when decompressed`)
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
