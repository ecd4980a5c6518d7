/** DeleteShareGroupState (86), version 0 (KIP-932). */
import { api, array, int32, string, uuid } from '../schema.ts'
import { stateResults } from './share-fields.ts'

export const deleteShareGroupState = api(86, 'DeleteShareGroupState', '0', '0+', {
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', { partition: int32('0+') }),
    }),
  },
  response: { results: stateResults },
})
