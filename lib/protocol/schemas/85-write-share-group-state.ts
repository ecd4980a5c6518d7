/** WriteShareGroupState (85), versions 0–1 (KIP-932). */
import { api, array, int32, int64, string, uuid } from '../schema.ts'
import { stateBatches, stateResults } from './share-fields.ts'

export const writeShareGroupState = api(85, 'WriteShareGroupState', '0-1', '0+', {
  request: {
    groupId: string('0+'),
    topics: array('0+', {
      topicId: uuid('0+'),
      partitions: array('0+', {
        partition: int32('0+'),
        stateEpoch: int32('0+'),
        leaderEpoch: int32('0+'),
        startOffset: int64('0+'),
        deliveryCompleteCount: int32('1+', { default: -1 }),
        stateBatches,
      }),
    }),
  },
  response: { results: stateResults },
})
