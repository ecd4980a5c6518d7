/** ShareGroupHeartbeat (76), version 1 (KIP-932). */
import { api, array, int16, int32, listOf, string, struct, uuid } from '../schema.ts'

export const shareGroupHeartbeat = api(76, 'ShareGroupHeartbeat', '1', '0+', {
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    memberEpoch: int32('0+'),
    rackId: string('0+', { nullable: '0+', default: null }),
    subscribedTopicNames: listOf('0+', string, { nullable: '0+', default: null }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', { nullable: '0+', default: null }),
    memberId: string('0+', { nullable: '0+', default: null }),
    memberEpoch: int32('0+'),
    heartbeatIntervalMs: int32('0+'),
    assignment: struct(
      '0+',
      { topicPartitions: array('0+', { topicId: uuid('0+'), partitions: listOf('0+', int32) }) },
      { nullable: '0+', default: null },
    ),
  },
})
