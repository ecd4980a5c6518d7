/** DescribeQuarantine (10007), version 0, a Samsa extension: lists the logs that the receiving node has quarantined. */
import { api, array, int16, int32, int64, string } from '../schema.ts'

export const describeQuarantine = api(10007, 'DescribeQuarantine', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    logs: array('0+', {
      /** The id that `samsa storage quarantine` uses. */
      id: string('0+'),
      /** Null if the metadata has no such topic. */
      topic: string('0+', { nullable: '0+' }),
      partition: int32('0+'),
      reason: string('0+'),
      startOffset: int64('0+'),
      endOffset: int64('0+'),
      sizeBytes: int64('0+'),
      maxTimestamp: int64('0+', { default: -1, tag: 0 }),
    }),
  },
})
