/**
 * ConsumerGroupDescribe (69), versions 0–1 (KIP-848). Assignments omit deleted topics. From v1, the response includes
 * the member type.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { consumerGroupDescribe } from '../../../protocol/schemas/69-consumer-group-describe.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, authorizedOperations, operationsOmitted } from '../security/authorization.ts'
import {
  catchApiError,
  authorizeGroup,
  callerOf,
  hiddenTopicsMessage,
  requireGroupId,
  withNames,
} from './shared/groups.ts'
import { mapInSlices } from './shared/in-slices.ts'

type GroupResponse = ResponseInput<typeof consumerGroupDescribe>['groups'][number]

export function consumerGroupDescribeApi(services: Services): ApiHandler {
  return defineApi({
    schema: consumerGroupDescribe,
    async handle(request, context) {
      const groups = await mapInSlices(services.turns, consumerGroupDescribe, request.groupIds, (groupId) =>
        describe(services, groupId, request.includeAuthorizedOperations, context),
      )
      return { groups }
    },
    errorResponse: (request, error) => ({ groups: request.groupIds.map((groupId) => failure(groupId, error, null)) }),
  })
}

async function describe(
  { broker, quorum, random }: Services,
  groupId: string,
  includeOperations: boolean,
  context: RequestContext,
): Promise<GroupResponse> {
  return catchApiError(
    async () => {
      authorizeGroup(context, 'describe', groupId)
      requireGroupId(groupId)
      const describeGroup = { kind: 'describeConsumerGroup', groupId } as const
      const { error, members, ...group } = await broker.groups.handle(
        'describeConsumerGroup',
        describeGroup,
        callerOf(context, random),
        context.signal,
      )
      if (error !== 'NONE') return failure(groupId, error, group.errorMessage)
      const { image } = quorum
      const topicIds = new Set(
        members.flatMap((member) => [...member.assignment, ...member.targetAssignment].map(({ topicId }) => topicId)),
      )
      const isHidden = (topicId: string): boolean => {
        const name = image.topicsById.get(topicId)?.name
        return name !== undefined && !authorize(context, 'describe', { type: 'topic', name })
      }
      if ([...topicIds].some(isHidden)) return failure(groupId, 'TOPIC_AUTHORIZATION_FAILED', hiddenTopicsMessage)
      return {
        errorCode: 0,
        groupId,
        ...group,
        members: members.map(({ assignment, targetAssignment, subscribedTopicRegex, ...member }) => ({
          ...member,
          subscribedTopicRegex: subscribedTopicRegex ?? '',
          assignment: { topicPartitions: withNames(assignment, image) },
          targetAssignment: { topicPartitions: withNames(targetAssignment, image) },
        })),
        authorizedOperations: includeOperations
          ? authorizedOperations(context, { type: 'group', name: groupId })
          : operationsOmitted,
      }
    },
    ({ error }) => failure(groupId, error, null),
  )
}

function failure(groupId: string, error: ErrorName, errorMessage: string | null): GroupResponse {
  const emptyFields = {
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
    authorizedOperations: operationsOmitted,
  }
  return { errorCode: errorCode(error), errorMessage, groupId, ...emptyFields }
}
