/**
 * BackupRead (10041), version 0, a Samsa extension: reads the committed records below the connection's cut. Every
 * request, even an empty one, keeps the cut from expiring.
 */
import { api, array, int16, int32, int64, records, string, uuid } from '../schema.ts'

export const backupRead = api(10041, 'BackupRead', '0', '0+', {
  request: {
    partitions: array('0+', {
      topicId: uuid('0+'),
      partition: int32('0+'),
      offset: int64('0+'),
      /** The end of the records that the backup has from earlier cuts, or -1 if it has none. */
      continuesAt: int64('0+'),
      /** The `history` from the response that returned the records before `continuesAt`. */
      history: string('0+'),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The results for the first partitions of the request. Only the last one may have unread records left. */
    partitions: array('0+', {
      /** OFFSET_OUT_OF_RANGE means that the backup cannot resume at `continuesAt`. Other errors require a new cut. */
      errorCode: int16('0+'),
      errorMessage: string('0+', { nullable: '0+', default: null }),
      nextOffset: int64('0+', { default: -1 }),
      /** Identifies the leader that wrote the record before `nextOffset`. */
      history: string('0+', { default: '' }),
      /** The batches are either all below the stable offset, or all above it. */
      batches: records('0+'),
    }),
  },
})
