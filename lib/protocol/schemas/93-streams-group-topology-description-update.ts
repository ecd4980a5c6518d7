/** StreamsGroupTopologyDescriptionUpdate (93), version 0. */
import { api, int16, int32, string, struct } from '../schema.ts'
import { orNull, topologyDescription } from './streams-fields.ts'

export const streamsGroupTopologyDescriptionUpdate = api(93, 'StreamsGroupTopologyDescriptionUpdate', '0', '0+', {
  request: {
    groupId: string('0+'),
    memberId: string('0+'),
    topologyEpoch: int32('0+'),
    topologyDescription: struct('0+', topologyDescription),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    errorCode: int16('0+'),
    errorMessage: string('0+', orNull),
  },
})
