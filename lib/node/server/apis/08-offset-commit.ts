/**
 * OffsetCommit (8), versions 2–10. From v10, topics are identified by id. The response has no top-level error, so a
 * group error is repeated for each partition.
 */
import { errorCode } from '../../../common/errors.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { committedTopics, planCommit } from './shared/committed-offsets.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'

const firstVersionWithTopicIds = 10

export function offsetCommitApi({ broker, quorum, random }: Services): ApiHandler {
  return defineApi({
    schema: offsetCommit,
    async handle(request, context) {
      const { groupId, generationIdOrMemberEpoch, memberId, groupInstanceId, retentionTimeMs } = request
      const { apiVersion } = context
      authorizeGroup(context, 'read', groupId)
      const plan = planCommit(request.topics, apiVersion >= firstVersionWithTopicIds, quorum.image, context)
      const { offsets } = plan
      if (offsets.length === 0) return { topics: committedTopics(plan, []) }
      const commit = {
        kind: 'offsetCommit',
        groupId,
        generationIdOrMemberEpoch,
        memberId,
        groupInstanceId,
        retentionTimeMs,
        offsets,
        apiVersion,
      } as const
      const { errors } = await catchApiError(
        () => broker.groups.handle('offsetCommit', commit, callerOf(context, random), context.signal),
        ({ error }) => ({ errors: offsets.map(() => error) }),
      )
      return { topics: committedTopics(plan, errors) }
    },
    errorResponse(request, error) {
      return {
        topics: request.topics.map(({ name, topicId, partitions }) => ({
          name,
          topicId,
          partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode: errorCode(error) })),
        })),
      }
    },
  })
}
