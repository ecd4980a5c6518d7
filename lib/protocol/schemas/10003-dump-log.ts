/**
 * DumpLog (10003), version 0, a Samsa extension: returns the batches stored by one replica (leader or follower),
 * including uncommitted batches.
 */
import { api, array, bool, int16, int32, int64, records, string } from '../schema.ts'

export const dumpLog = api(10003, 'DumpLog', '0', '0+', {
  request: {
    topic: string('0+'),
    partition: int32('0+'),
    /** The first offset to return, or -1 for the log start offset. */
    fromOffset: int64('0+', { default: -1 }),
    /** The size limit. Nodes may apply a lower limit, but always return at least one batch. */
    maxBytes: int32('0+', { default: 1048576 }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    nodeId: int32('0+', { default: -1 }),
    logStartOffset: int64('0+', { default: -1 }),
    /** The high watermark as known to this replica. */
    highWatermark: int64('0+', { default: -1 }),
    storedEndOffset: int64('0+', { default: -1 }),
    logEndOffset: int64('0+', { default: -1 }),
    sizeBytes: int64('0+', { default: -1 }),
    isDamaged: bool('0+', { default: false }),
    segments: array('0+', {
      baseOffset: int64('0+'),
      endOffset: int64('0+'),
      sizeBytes: int64('0+'),
      firstTimestamp: int64('0+'),
      maxTimestamp: int64('0+'),
    }),
    /** The offset for the next request. After the last batch, it equals the stored end offset. */
    nextOffset: int64('0+', { default: -1 }),
    batches: records('0+'),
  },
})
