/**
 * RestoreRecords (10043), version 0, a Samsa extension: appends batches at their own offsets, to a topic that is being
 * restored. Batches that the log already has are skipped, so a request may be repeated. A batch that straddles the
 * end of the log fails with OFFSET_OUT_OF_RANGE.
 */
import { api, int16, int32, int64, records, string } from '../schema.ts'

export const restoreRecords = api(10043, 'RestoreRecords', '0', '0+', {
  request: {
    topic: string('0+'),
    partition: int32('0+'),
    /** The value of the topic's config `samsa.restoring`. */
    restoreId: string('0+'),
    timeoutMs: int32('0+'),
    /** The log end offset of the previous response. The request fails if the log has become shorter. */
    previousEndOffset: int64('0+'),
    /** Batches without a producer id. */
    batches: records('0+'),
    /** The offsets to which the start and the end of the log are raised after the batches. */
    startOffset: int64('0+', { default: 0 }),
    endOffset: int64('0+', { default: 0 }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The log end offset. All in-sync replicas have the records below it. */
    endOffset: int64('0+', { default: -1 }),
  },
})
