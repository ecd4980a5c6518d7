/** OffsetFetch (9), versions 1–10. Version 8 adds batching of groups, and version 10 uses topic ids. */
import { api, array, bool, int16, int32, int64, listOf, string, uuid } from '../schema.ts'
import { firstOwnTag } from './share-fields.ts'

export const offsetFetch = api(9, 'OffsetFetch', '1-10', '6+', {
  request: {
    groupId: string('0-7'),
    topics: array(
      '0-7',
      {
        name: string('0-7'),
        partitionIndexes: listOf('0-7', int32),
      },
      { nullable: '2-7' },
    ),
    groups: array('8+', {
      groupId: string('8+'),
      memberId: string('9+', { nullable: '9+', default: null }),
      memberEpoch: int32('9+', { default: -1 }),
      topics: array(
        '8+',
        {
          name: string('8-9'),
          topicId: uuid('10+'),
          partitionIndexes: listOf('8+', int32),
        },
        { nullable: '8+' },
      ),
    }),
    requireStable: bool('7+', { default: false }),
    /** Requests `hiddenTopics`, a Samsa extension. Other clients never see these tagged fields. */
    includeHidden: bool('8+', { tag: firstOwnTag }),
  },
  response: {
    throttleTimeMs: int32('3+'),
    topics: array('0-7', {
      name: string('0-7'),
      partitions: array('0-7', {
        partitionIndex: int32('0-7'),
        committedOffset: int64('0-7'),
        committedLeaderEpoch: int32('5-7', { default: -1 }),
        metadata: string('0-7', { nullable: '0-7' }),
        errorCode: int16('0-7'),
      }),
    }),
    errorCode: int16('2-7', { default: 0 }),
    groups: array('8+', {
      groupId: string('8+'),
      topics: array('8+', {
        name: string('8-9'),
        topicId: uuid('10+'),
        partitions: array('8+', {
          partitionIndex: int32('8+'),
          committedOffset: int64('8+'),
          committedLeaderEpoch: int32('8+', { default: -1 }),
          metadata: string('8+', { nullable: '8+' }),
          errorCode: int16('8+'),
        }),
      }),
      errorCode: int16('8+', { default: 0 }),
      /** The number of the group's topics that the client may not describe. */
      hiddenTopics: int32('8+', { default: 0, tag: firstOwnTag }),
    }),
  },
})
