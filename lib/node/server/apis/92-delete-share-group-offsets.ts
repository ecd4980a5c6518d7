/** DeleteShareGroupOffsets (92), version 0 (KIP-932): deletes the state of a share group without members, by topic. */
import { zeroUuid } from '../../../common/ids.ts'
import { deleteShareGroupOffsets } from '../../../protocol/schemas/92-delete-share-group-offsets.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, requireGroupId } from './shared/groups.ts'
import { errorFields, requireShareGroups } from './shared/share-groups.ts'
import { findTopic } from './shared/topics.ts'

export function deleteShareGroupOffsetsApi(services: Services): ApiHandler {
  const { broker, quorum } = services
  return defineApi({
    schema: deleteShareGroupOffsets,
    async handle({ groupId, topics }, context) {
      requireShareGroups(services)
      authorizeGroup(context, 'delete', groupId)
      requireGroupId(groupId)
      const resolved = topics.map(({ topicName }) => ({
        topicName,
        ...findTopic(quorum.image, { name: topicName, topicId: zeroUuid }, false, context, 'read'),
      }))
      const errors = await broker.share.groups.deleteOffsets(
        groupId,
        resolved.flatMap(({ found }) => found?.topicId ?? []),
      )
      const responses = resolved.map(({ topicName, found, error }) => {
        if (found === undefined) return { topicName, topicId: zeroUuid, ...errorFields(error) }
        const result = errors.get(found.topicId)
        if (result !== undefined) return { topicName, topicId: found.topicId, ...errorFields(result) }
        return {
          topicName,
          topicId: zeroUuid,
          ...errorFields('UNKNOWN_TOPIC_OR_PARTITION', 'There is no offset information to delete.'),
        }
      })
      return { errorCode: 0, responses }
    },
    errorResponse: (_request, error, message) => ({ ...errorFields(error, message), responses: [] }),
  })
}
