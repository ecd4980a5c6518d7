/**
 * TransferLeadership (10000), version 0, a Samsa extension: transfers the leadership of the metadata quorum to a voter.
 */
import { api, int16, int32, string } from '../schema.ts'

export const transferLeadership = api(10000, 'TransferLeadership', '0', '0+', {
  request: {
    timeoutMs: int32('0+'),
    voterId: int32('0+'),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+' }),
    leaderId: int32('0+', { default: -1 }),
    leaderEpoch: int32('0+', { default: -1 }),
  },
})
