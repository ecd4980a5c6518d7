/** Batch rejections, in the form that the Produce response reports. */
import type { ErrorName } from '../../../common/errors.ts'

/** An invalid record, by its index in the batch (KIP-467). */
export interface RecordError {
  readonly batchIndex: number
  readonly message: string
}

/** The reason that a batch was not appended. */
export interface BatchRejection {
  readonly refused: ErrorName
  /** The human-readable message, or null where Kafka sends none. */
  readonly message: string | null
  readonly recordErrors: readonly RecordError[]
  /**
   * Whether the response includes the log start offset. Kafka includes it only for errors that its log layer throws.
   */
  readonly reachedLog: boolean
}

const noRecordErrors: readonly RecordError[] = []

/** Rejects a batch for a reason that Kafka detects before the batch reaches its log layer. */
export function rejectBatch(error: ErrorName, message: string | null = null): BatchRejection {
  return { refused: error, message, recordErrors: noRecordErrors, reachedLog: false }
}

/** Rejects a batch for a reason that Kafka detects in its log layer. */
export function rejectAtLog(
  error: ErrorName,
  message: string | null = null,
  recordErrors: readonly RecordError[] = noRecordErrors,
): BatchRejection {
  return { refused: error, message, recordErrors, reachedLog: true }
}
