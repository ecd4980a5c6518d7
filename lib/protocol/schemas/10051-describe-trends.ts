/** DescribeTrends (10051), version 0, a Samsa extension: returns what the receiving broker has observed over time. */
import { api, array, int16, int32, int64, listOf, string } from '../schema.ts'
import { rejectionFields } from './10053-describe-clients.ts'

export const describeTrends = api(10051, 'DescribeTrends', '0', '0+', {
  request: {},
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    /** The free space on the broker's disk, or -1 if it is unknown. */
    freeBytes: int64('0+', { default: -1 }),
    /** The period over which the growth was measured. */
    observedMs: int64('0+', { default: 0 }),
    /** The growth of all replicas on the broker in that period, which may be negative. */
    growthBytes: int64('0+', { default: 0 }),
    /** The topics that have grown most, among those that the client may describe. */
    topics: array('0+', { name: string('0+'), growthBytes: int64('0+') }),
    /** The fenced brokers, with the time for which this broker has seen them fenced. */
    absences: array('0+', { nodeId: int32('0+'), absentMs: int64('0+') }),
    /** The nodes in maintenance mode. DescribeConfigs is not enough, because earlier releases hide unknown configs. */
    inMaintenance: listOf('0+', int32),
    /** The number of partitions whose recent elections may have lost acknowledged records. */
    lossCount: int32('0+', { default: 0, tag: 0 }),
    /** The time since the last of those elections. */
    lossAgeMs: int64('0+', { default: 0, tag: 1 }),
    /** Some of those partitions, among those that the client may describe. */
    lossPartitions: array('0+', { topic: string('0+'), partition: int32('0+') }, { tag: 2 }),
    /** The cluster ids of this broker and of a peer, if a recent handshake has failed because they differ. */
    clusterMismatch: string('0+', { nullable: '0+', default: null, tag: 3 }),
    /** Some of the clients that the broker keeps rejecting. */
    rejections: array('0+', rejectionFields, { tag: 4 }),
  },
})
