/**
 * DescribePartitionHistory (10002), version 0, a Samsa extension: returns the events in the metadata log that led to
 * the current state of a topic's partitions. Values that predate the log are unknown: node ids are then -2, lists are
 * null, and offsets are -1. A timestamp of -1 was not recorded.
 */
import { api, array, bool, int16, int32, int64, listOf, string, struct, uuid } from '../schema.ts'

const state = {
  /** The id of the leader, or -1 if there is none. */
  leader: int32('0+'),
  replicas: listOf('0+', int32, { nullable: '0+' }),
  isr: listOf('0+', int32, { nullable: '0+' }),
  elr: listOf('0+', int32, { nullable: '0+' }),
  lastKnownElr: listOf('0+', int32, { nullable: '0+' }),
  addingReplicas: listOf('0+', int32, { nullable: '0+' }),
  removingReplicas: listOf('0+', int32, { nullable: '0+' }),
}

const position = {
  offset: int64('0+'),
  timestamp: int64('0+'),
}

export const describePartitionHistory = api(10002, 'DescribePartitionHistory', '0', '0+', {
  request: {
    topic: string('0+'),
    /** The partition, or -1 for all partitions. */
    partition: int32('0+', { default: -1 }),
    /** Returns only events since this time. -1 means no limit. */
    sinceMs: int64('0+', { default: -1 }),
    /** Returns only events before this offset of the metadata log. -1 means no limit. */
    beforeOffset: int64('0+', { default: -1 }),
    /** Maximum number of events, of which the newest are returned. Nodes may apply a lower limit. */
    maxEvents: int32('0+', { default: 1000 }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    events: array('0+', {
      ...position,
      /** One of created, changed, deleted or configured. The last two apply to the whole topic. */
      kind: string('0+'),
      topicId: uuid('0+'),
      partition: int32('0+', { default: -1 }),
      leaderEpoch: int32('0+', { default: -1 }),
      partitionEpoch: int32('0+', { default: -1 }),
      before: struct('0+', state, { nullable: '0+', default: null }),
      after: struct('0+', state, { nullable: '0+', default: null }),
      reason: string('0+', { nullable: '0+', default: null }),
      because: int32('0+', { default: -1 }),
      fencing: string('0+', { nullable: '0+', default: null }),
      election: string('0+', { nullable: '0+', default: null }),
      /** Either topic or cluster. */
      configScope: string('0+', { nullable: '0+', default: null }),
      configName: string('0+', { nullable: '0+', default: null }),
      configValue: string('0+', { nullable: '0+', default: null }),
    }),
    /** True if there are older events. Request them with `beforeOffset` set to the first event's offset. */
    isCutOff: bool('0+', { default: false }),
    logStart: struct('0+', position, { nullable: '0+', default: null }),
    /** The current partitions; empty for a deleted topic. */
    partitions: array('0+', {
      partition: int32('0+'),
      state: struct('0+', state),
      leaderEpoch: int32('0+'),
      partitionEpoch: int32('0+'),
      leaderSince: struct('0+', position),
      isrSince: struct('0+', position),
    }),
    minInsyncReplicas: int32('0+', { default: -1 }),
    /** The brokers that host replicas of these partitions. */
    brokers: array('0+', {
      brokerId: int32('0+'),
      /** One of alive, fenced or unregistered. */
      state: string('0+'),
      reason: string('0+', { nullable: '0+' }),
      since: struct('0+', position),
      isDiskFull: bool('0+'),
      isShuttingDown: bool('0+'),
    }),
  },
})
