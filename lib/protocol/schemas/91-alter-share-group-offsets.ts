/** AlterShareGroupOffsets (91), version 0 (KIP-932). */
import { api, array, int32, int64, string, uuid } from '../schema.ts'
import { errorFields } from './share-fields.ts'

export const alterShareGroupOffsets = api(91, 'AlterShareGroupOffsets', '0', '0+', {
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicName: string('0+'),
      partitions: array('0+', { partitionIndex: int32('0+'), startOffset: int64('0+') }),
    }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    ...errorFields,
    responses: array('0+', {
      topicName: string('0+'),
      topicId: uuid('0+'),
      partitions: array('0+', { partitionIndex: int32('0+'), ...errorFields }),
    }),
  },
})
