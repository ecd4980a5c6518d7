/** StreamsGroupHeartbeat (88), versions 0–1 (KIP-1071). */
import { api, array, bool, int16, int32, int64, int8, listOf, string, struct } from '../schema.ts'
import { endpoint, keyValue, orNull, taskIds, taskOffset, topology } from './streams-fields.ts'

const changedTasks = {
  activeTasks: array('0+', taskIds, orNull),
  standbyTasks: array('0+', taskIds, orNull),
  warmupTasks: array('0+', taskIds, orNull),
} as const

const topicPartitions = array('0+', { topic: string('0+'), partitions: listOf('0+', int32) })

export const streamsGroupHeartbeat = api(88, 'StreamsGroupHeartbeat', '0-1', '0+', {
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    memberEpoch: int32('0+'),
    endpointInformationEpoch: int32('0+', { default: 0 }),
    instanceId: string('0+', orNull),
    rackId: string('0+', orNull),
    rebalanceTimeoutMs: int32('0+', { default: -1 }),
    topology: struct('0+', topology, orNull),
    ...changedTasks,
    processId: string('0+', orNull),
    userEndpoint: struct('0+', endpoint, orNull),
    clientTags: array('0+', keyValue, orNull),
    taskOffsets: array('0+', taskOffset, orNull),
    taskEndOffsets: array('0+', taskOffset, orNull),
    shutdownApplication: bool('0+', { default: false }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', orNull),
    memberId: string('0+'),
    memberEpoch: int32('0+'),
    heartbeatIntervalMs: int32('0+', { default: 0 }),
    acceptableRecoveryLagLegacy: int32('0', { default: 0 }),
    taskOffsetIntervalMs: int32('0+', { default: 0 }),
    acceptableRecoveryLag: int64('1+', { default: -1 }),
    status: array('0+', { statusCode: int8('0+'), statusDetail: string('0+') }, { nullable: '0+' }),
    ...changedTasks,
    topologyDescriptionRequired: bool('1+', { default: false }),
    endpointInformationEpoch: int32('0+', { default: 0 }),
    partitionsByUserEndpoint: array(
      '0+',
      { userEndpoint: struct('0+', endpoint), activePartitions: topicPartitions, standbyPartitions: topicPartitions },
      orNull,
    ),
  },
})
