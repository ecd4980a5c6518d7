/**
 * Validates the records of a batch one by one, to find records with an invalid timestamp, or without a key in a
 * compacted topic. The whole batch is rejected, and the response lists the invalid records (KIP-467).
 */
import type { Timestamp } from '../../../common/ids.ts'
import { isLogAppendTime } from '../../../common/record-batch.ts'
import { RecordCursor } from '../../../protocol/records/record-cursor.ts'
import type { LogConfig } from '../log-config.ts'
import { type RecordError, type BatchRejection, rejectAtLog } from './batch-rejection.ts'

/** The maximum number of errors in one response, because a batch may have a million invalid records. */
const maxRecordErrors = 1000

/** Returns the rejection, or undefined if all records are valid. `section` contains the decompressed records. */
export function validateRecords(
  batch: Buffer,
  section: Buffer,
  config: LogConfig,
  now: Timestamp,
  partitionName: string,
): BatchRejection | undefined {
  const cursor = new RecordCursor(batch, section)
  // Only a broker may mark a batch with LogAppendTime.
  const isMarked = isLogAppendTime(batch)
  const errors: RecordError[] = []
  let count = 0
  let badTimestamp = false
  while (cursor.next()) {
    let message: string | undefined
    if (config.compacted && cursor.key === null) {
      message = `record has no key, which compacted partition ${partitionName} requires`
    } else if (isMarked && config.timestamps === 'LogAppendTime') {
      message = 'timestamp type LogAppendTime is reserved for brokers'
      badTimestamp = true
    } else if (config.timestamps === 'CreateTime' && outOfBounds(cursor.timestamp, config, now)) {
      const { timestampBeforeMaxMs: before, timestampAfterMaxMs: after } = config
      message = `timestamp ${cursor.timestamp} is not between ${now - before} and ${now + after}`
      badTimestamp = true
    }
    if (message === undefined) continue
    count++
    if (errors.length < maxRecordErrors) errors.push({ batchIndex: cursor.index, message })
  }
  if (count === 0) return undefined
  if (badTimestamp) return rejectAtLog('INVALID_TIMESTAMP', 'the batch has records with invalid timestamps', errors)
  return rejectAtLog(
    'INVALID_RECORD',
    `${count} invalid records, the first at index ${errors[0]?.batchIndex}: ${errors[0]?.message}`,
    errors,
  )
}

/** -1 means no timestamp, and is always allowed. Timestamps above 2⁵³ lose precision, but are never legitimate. */
function outOfBounds(timestamp: Timestamp, config: LogConfig, now: Timestamp): boolean {
  if (timestamp === -1) return false
  return (
    now - timestamp > config.timestampBeforeMaxMs ||
    timestamp - now > config.timestampAfterMaxMs ||
    !Number.isSafeInteger(timestamp)
  )
}
