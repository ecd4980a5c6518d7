/** DescribeShareGroupOffsets (90), versions 0–1 (KIP-932, KIP-1226). */
import { api, array, bool, int32, int64, listOf, string, uuid } from '../schema.ts'
import { deliveryActivity, errorFields, firstOwnTag, unacceptedCounts } from './share-fields.ts'

export const describeShareGroupOffsets = api(90, 'DescribeShareGroupOffsets', '0-1', '0+', {
  request: {
    groups: array('0+', {
      groupId: string('0+'),
      topics: array('0+', { topicName: string('0+'), partitions: listOf('0+', int32) }, { nullable: '0+' }),
    }),
    /** Requests Samsa's counts and delivery activity. Other clients never see these tagged fields. */
    includeCounts: bool('0+', { tag: firstOwnTag }),
  },
  response: {
    throttleTimeMs: int32('0+', { default: 0 }),
    groups: array('0+', {
      groupId: string('0+'),
      topics: array('0+', {
        topicName: string('0+'),
        topicId: uuid('0+'),
        partitions: array('0+', {
          partitionIndex: int32('0+'),
          startOffset: int64('0+'),
          leaderEpoch: int32('0+'),
          lag: int64('1+', { default: -1 }),
          ...errorFields,
          ...unacceptedCounts(-1),
          activity: deliveryActivity,
        }),
      }),
      ...errorFields,
      /** The number of the group's topics that the client may not describe. */
      hiddenTopics: int32('0+', { default: 0, tag: firstOwnTag }),
    }),
  },
})
