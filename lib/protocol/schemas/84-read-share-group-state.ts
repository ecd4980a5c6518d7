/** ReadShareGroupState (84), version 0 (KIP-932). */
import { api, array, int32, int64, string, uuid } from '../schema.ts'
import { errorFields, stateBatches } from './share-fields.ts'

export const readShareGroupState = api(84, 'ReadShareGroupState', '0', '0+', {
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', { partition: int32('0+'), leaderEpoch: int32('0+') }),
    }),
  },
  response: {
    results: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        ...errorFields,
        stateEpoch: int32('0+'),
        startOffset: int64('0+'),
        stateBatches,
      }),
    }),
  },
})
