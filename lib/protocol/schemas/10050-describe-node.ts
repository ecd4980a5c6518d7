/** DescribeNode (10050), version 0, a Samsa extension: returns one node's part of a debug bundle. */
import { api, bytes, int16, int32, string } from '../schema.ts'

export const describeNode = api(10050, 'DescribeNode', '0', '0+', {
  request: {
    /** The receiving broker, or another node that the broker then asks. */
    nodeId: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** A `NodeReport` of lib/common/node-report.ts, as JSON. */
    document: bytes('0+'),
  },
})
