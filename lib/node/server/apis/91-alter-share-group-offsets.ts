/**
 * AlterShareGroupOffsets (91), version 0 (KIP-932).
 *
 * Sets the start offsets of a share group without members, and resets its delivery counts. The group is created if it
 * does not exist.
 */
import { zeroUuid } from '../../../common/ids.ts'
import type { StartOffset } from '../../broker/share/types.ts'
import { alterShareGroupOffsets } from '../../../protocol/schemas/91-alter-share-group-offsets.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, requireGroupId } from './shared/groups.ts'
import { errorFields, requireShareGroups } from './shared/share-groups.ts'
import { findPartition, findTopic } from './shared/topics.ts'

export function alterShareGroupOffsetsApi(services: Services): ApiHandler {
  const { broker, quorum } = services
  return defineApi({
    schema: alterShareGroupOffsets,
    async handle({ groupId, topics }, context) {
      requireShareGroups(services)
      authorizeGroup(context, 'read', groupId)
      requireGroupId(groupId)
      const offsets: StartOffset[] = []
      const planned = topics.map(({ topicName, partitions }) => {
        const topic = findTopic(quorum.image, { name: topicName, topicId: zeroUuid }, false, context, 'read')
        const topicId = topic.found?.topicId ?? zeroUuid
        const slots = partitions.map(({ partitionIndex, startOffset }) => {
          const { error } = findPartition(topic, partitionIndex)
          const index = error === 'NONE' ? offsets.push({ topicId, partition: partitionIndex, startOffset }) - 1 : -1
          return { partitionIndex, error, index }
        })
        return { topicName, topicId, slots }
      })
      const errors = await broker.share.groups.alterOffsets(groupId, offsets)
      const responses = planned.map(({ slots, ...topic }) => ({
        ...topic,
        partitions: slots.map(({ partitionIndex, error, index }) => ({
          partitionIndex,
          ...errorFields(errors[index] ?? error),
        })),
      }))
      return { errorCode: 0, responses }
    },
    errorResponse: (_request, error, message) => ({ ...errorFields(error, message), responses: [] }),
  })
}
