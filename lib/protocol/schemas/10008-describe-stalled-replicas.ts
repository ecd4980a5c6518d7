/**
 * DescribeStalledReplicas (10008), version 0, a Samsa extension: lists the followers that are behind and not advancing,
 * in the partitions of a topic that the receiving node leads.
 */
import { api, array, bool, int16, int32, int64, string } from '../schema.ts'

export const describeStalledReplicas = api(10008, 'DescribeStalledReplicas', '0', '0+', {
  request: { topic: string('0+') },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    replicas: array('0+', {
      partition: int32('0+'),
      replica: int32('0+'),
      /** The end of the records that the follower has acknowledged, or -1 if the leader does not know it. */
      endOffset: int64('0+'),
      leaderEndOffset: int64('0+'),
      stalledMs: int64('0+'),
      isInSync: bool('0+'),
      /** One of follower, fetch, leaderDisk or throttle. Later releases may add values. */
      waitingFor: string('0+'),
    }),
  },
})
