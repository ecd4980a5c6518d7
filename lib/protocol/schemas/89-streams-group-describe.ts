/** StreamsGroupDescribe (89), versions 0–1 (KIP-1071). */
import { api, array, bool, int16, int32, int8, listOf, string, struct } from '../schema.ts'
import {
  endpoint,
  internalTopic,
  keyValue,
  orNull,
  taskOffset,
  tasksByRole,
  topologyDescription,
} from './streams-fields.ts'

const subtopology = {
  subtopologyId: string('0+'),
  sourceTopics: listOf('0+', string),
  repartitionSinkTopics: listOf('0+', string),
  stateChangelogTopics: array('0+', internalTopic),
  repartitionSourceTopics: array('0+', internalTopic),
} as const

export const streamsGroupDescribe = api(89, 'StreamsGroupDescribe', '0-1', '0+', {
  request: {
    groupIds: listOf('0+', string),
    includeAuthorizedOperations: bool('0+'),
    includeTopologyDescription: bool('1+', { default: false }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    groups: array('0+', {
      errorCode: int16('0+'),
      errorMessage: string('0+', orNull),
      groupId: string('0+'),
      groupState: string('0+'),
      groupEpoch: int32('0+'),
      assignmentEpoch: int32('0+'),
      topology: struct('0+', { epoch: int32('0+'), subtopologies: array('0+', subtopology, orNull) }, orNull),
      members: array('0+', {
        memberId: string('0+'),
        memberEpoch: int32('0+'),
        instanceId: string('0+', orNull),
        rackId: string('0+', orNull),
        clientId: string('0+'),
        clientHost: string('0+'),
        topologyEpoch: int32('0+'),
        processId: string('0+'),
        userEndpoint: struct('0+', endpoint, orNull),
        clientTags: array('0+', keyValue),
        taskOffsets: array('0+', taskOffset),
        taskEndOffsets: array('0+', taskOffset),
        assignment: struct('0+', tasksByRole),
        targetAssignment: struct('0+', tasksByRole),
        isClassic: bool('0+'),
      }),
      authorizedOperations: int32('0+', { default: -2147483648 }),
      topologyDescription: struct('1+', topologyDescription, { nullable: '1+', default: null }),
      topologyDescriptionStatus: int8('1+', { default: 0 }),
      assignorName: string('1+', { nullable: '1+', default: null }),
    }),
  },
})
