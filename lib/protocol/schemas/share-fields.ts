/** Fields that several messages of share groups have in common. */
import { array, bool, int16, int32, int64, int8, listOf, string, struct, uuid } from '../schema.ts'

/** Samsa's own tagged fields start at this tag, far above Kafka's. Kafka and its clients skip unknown tags. */
export const firstOwnTag = 10_000

export const errorFields = {
  errorCode: int16('0+'),
  errorMessage: string('0+', { nullable: '0+', default: null }),
} as const

export const acknowledgementBatches = array('0+', {
  firstOffset: int64('0+'),
  lastOffset: int64('0+'),
  acknowledgeTypes: listOf('0+', int8),
  /** Why the records were rejected or released. Samsa writes the reason into their dead letters. */
  reason: string('0+', { nullable: '0+', default: null, tag: firstOwnTag }),
  /**
   * The delivery count of the attempt that is acknowledged. If it is set, Samsa rejects the acknowledgement unless the
   * member still holds the acquisition lock of that attempt.
   */
  deliveryCount: int16('0+', { default: -1, tag: firstOwnTag + 1 }),
})

export const currentLeader = struct('0+', { leaderId: int32('0+'), leaderEpoch: int32('0+') })

export const nodeEndpoints = array('0+', {
  nodeId: int32('0+'),
  host: string('0+'),
  port: int32('0+'),
  rack: string('0+', { nullable: '0+', default: null }),
})

export const stateBatches = array('0+', {
  firstOffset: int64('0+'),
  lastOffset: int64('0+'),
  deliveryState: int8('0+'),
  deliveryCount: int16('0+'),
  excusedCount: int8('0+', { default: 0, tag: firstOwnTag }),
})

/** The numbers of records that were never accepted, which Kafka does not count. See `UnacceptedCounts`. */
export const unacceptedCounts = (absent: 0 | -1) =>
  ({
    deadLettered: int64('0+', { default: absent, tag: firstOwnTag }),
    discarded: int64('0+', { default: absent, tag: firstOwnTag + 1 }),
    expired: int64('0+', { default: absent, tag: firstOwnTag + 2 }),
  }) as const

const optional = { nullable: '0+', default: null } as const

/** A list with the `DeliveryActivity` of a share partition, or an empty list if it is unknown. */
export const deliveryActivity = array(
  '0+',
  {
    inProgress: int64('0+'),
    awaitingDeadLetter: int64('0+'),
    isWindowFull: bool('0+'),
    lockDurationMs: int32('0+'),
    oldest: struct('0+', { offset: int64('0+'), memberId: string('0+'), heldMs: int64('0+') }, optional),
    slowestAcceptedMs: int64('0+'),
    fetchedAgoMs: int64('0+'),
    expiredAgoMs: int64('0+'),
    recentlyGivenUp: int64('0+'),
    failures: array('0+', {
      kind: string('0+'),
      offset: int64('0+'),
      deliveryCount: int16('0+'),
      isShared: bool('0+'),
      reason: string('0+', optional),
      agoMs: int64('0+'),
    }),
    deadLetterTopic: string('0+'),
    deadLetterProblem: struct('0+', { cause: string('0+'), message: string('0+') }, optional),
  },
  { tag: firstOwnTag + 3 },
)

/** The response of the state APIs that return only an error for each partition. */
export const stateResults = array('0+', {
  topicId: uuid('0+'),
  partitions: array('0+', { partition: int32('0+'), ...errorFields }),
})
