/**
 * OffsetDelete (47), version 0 (KIP-496). Deletes committed offsets of topics that the group is not subscribed to.
 * Unknown partitions get individual errors, and a group error comes without topics.
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { offsetDelete } from '../../../protocol/schemas/47-offset-delete.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, requireGroupId } from './shared/groups.ts'
import { findPartition, findTopic } from './shared/topics.ts'

type Request = RequestOf<typeof offsetDelete>

export function offsetDeleteApi({ broker, quorum, random }: Services): ApiHandler {
  return defineApi({
    schema: offsetDelete,
    async handle(request, context) {
      const { groupId } = request
      authorizeGroup(context, 'delete', groupId)
      requireGroupId(groupId)
      const { partitions, topics } = planDeletion(request, quorum.image, context)
      const deleted = await broker.groups.handle(
        'offsetDelete',
        { kind: 'offsetDelete', groupId, partitions },
        callerOf(context, random),
        context.signal,
      )
      if (deleted.error !== 'NONE') throw new ApiError(deleted.error)
      return {
        errorCode: 0,
        topics: topics.map(({ name, slots }) => ({
          name,
          partitions: slots.map(({ partitionIndex, error, at }) => ({
            partitionIndex,
            errorCode: errorCode(deleted.errors[at] ?? error),
          })),
        })),
      }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), topics: [] }),
  })
}

/**
 * Returns the partitions to pass to the coordinator and, for each requested partition, its error or its index in that
 * list.
 */
function planDeletion(request: Request, image: MetadataImage, context: RequestContext) {
  const partitions: { readonly topic: string; readonly partition: number }[] = []
  const topics = request.topics.map(({ name, partitions: named }) => {
    const topic = findTopic(image, { name, topicId: '' }, false, context, 'read')
    const slots = named.map(({ partitionIndex }) => {
      const { error } = findPartition(topic, partitionIndex)
      return {
        partitionIndex,
        error,
        at: error === 'NONE' ? partitions.push({ topic: name, partition: partitionIndex }) - 1 : -1,
      }
    })
    return { name, slots }
  })
  return { partitions, topics }
}
