/**
 * VerifyLog (10004), version 0, a Samsa extension: a node reads its whole replica of a partition from disk and reports
 * corruption. This may take minutes.
 */
import { api, array, int16, int32, int64, string } from '../schema.ts'

export const verifyLog = api(10004, 'VerifyLog', '0', '0+', {
  request: {
    topic: string('0+'),
    partition: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    nodeId: int32('0+', { default: -1 }),
    bytes: int64('0+', { default: 0 }),
    faults: array('0+', {
      /** The affected offset range [from, to). Both are -1 if it is unknown. */
      from: int64('0+'),
      to: int64('0+'),
      fault: string('0+'),
    }),
  },
})
