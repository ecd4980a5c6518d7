/** DeleteShareGroupOffsets (92), version 0 (KIP-932). */
import { api, array, int32, string, uuid } from '../schema.ts'
import { errorFields } from './share-fields.ts'

export const deleteShareGroupOffsets = api(92, 'DeleteShareGroupOffsets', '0', '0+', {
  request: {
    groupId: string('0+'),
    topics: array('0+', { topicName: string('0+') }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    ...errorFields,
    responses: array('0+', { topicName: string('0+'), topicId: uuid('0+'), ...errorFields }),
  },
})
