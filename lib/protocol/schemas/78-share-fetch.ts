/** ShareFetch (78), versions 1–2 (KIP-932). */
import { api, array, bool, int16, int32, int64, int8, listOf, records, string, uuid } from '../schema.ts'
import { acknowledgementBatches, currentLeader, errorFields, firstOwnTag, nodeEndpoints } from './share-fields.ts'

export const shareFetch = api(78, 'ShareFetch', '1-2', '0+', {
  request: {
    groupId: string('0+', { nullable: '0+', default: null }),
    memberId: string('0+', { nullable: '0+' }),
    shareSessionEpoch: int32('0+'),
    maxWaitMs: int32('0+'),
    minBytes: int32('0+'),
    maxBytes: int32('0+', { default: 0x7fffffff }),
    maxRecords: int32('1+'),
    batchSize: int32('1+'),
    shareAcquireMode: int8('2+', { default: 0 }),
    isRenewAck: bool('2+', { default: false }),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', { partitionIndex: int32('0+'), acknowledgementBatches }),
    }),
    forgottenTopicsData: array('0+', { topicId: uuid('0+'), partitions: listOf('0+', int32) }),
    /** See `fetchConcurrency`. */
    concurrency: int8('0+', { default: 0, tag: firstOwnTag }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    ...errorFields,
    acquisitionLockTimeoutMs: int32('1+'),
    responses: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partitionIndex: int32('0+'),
        ...errorFields,
        acknowledgeErrorCode: int16('0+'),
        acknowledgeErrorMessage: string('0+', { nullable: '0+', default: null }),
        currentLeader,
        records: records('0+'),
        acquiredRecords: array('0+', { firstOffset: int64('0+'), lastOffset: int64('0+'), deliveryCount: int16('0+') }),
      }),
    }),
    nodeEndpoints,
    /** True if a record is suspected of crashing consumers, and waits for a fetch whose `concurrency` is `alone`. */
    hasSuspect: bool('0+', { tag: firstOwnTag }),
  },
})
