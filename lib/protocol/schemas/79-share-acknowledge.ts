/** ShareAcknowledge (79), versions 1–2 (KIP-932). */
import { api, array, bool, int32, string, uuid } from '../schema.ts'
import { acknowledgementBatches, currentLeader, errorFields, nodeEndpoints } from './share-fields.ts'

export const shareAcknowledge = api(79, 'ShareAcknowledge', '1-2', '0+', {
  request: {
    groupId: string('0+', { nullable: '0+', default: null }),
    memberId: string('0+', { nullable: '0+' }),
    shareSessionEpoch: int32('0+'),
    isRenewAck: bool('2+', { default: false }),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', { partitionIndex: int32('0+'), acknowledgementBatches }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    ...errorFields,
    acquisitionLockTimeoutMs: int32('2+'),
    responses: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', { partitionIndex: int32('0+'), ...errorFields, currentLeader }),
    }),
    nodeEndpoints,
  },
})
