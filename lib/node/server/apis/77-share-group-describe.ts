/** ShareGroupDescribe (77), version 1 (KIP-932). Assignments omit deleted topics. */
import { ApiError, type ErrorName } from '../../../common/errors.ts'
import { shareAssignorName } from '../../coordinator/groups/share/requests.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { shareGroupDescribe } from '../../../protocol/schemas/77-share-group-describe.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, authorizedOperations, operationsOmitted } from '../security/authorization.ts'
import {
  authorizeGroup,
  callerOf,
  catchApiError,
  hiddenTopicsMessage,
  requireGroupId,
  withNames,
} from './shared/groups.ts'
import { errorFields, requireShareGroups } from './shared/share-groups.ts'

type GroupResponse = ResponseInput<typeof shareGroupDescribe>['groups'][number]

export function shareGroupDescribeApi(services: Services): ApiHandler {
  return defineApi({
    schema: shareGroupDescribe,
    async handle({ groupIds, includeAuthorizedOperations }, context) {
      requireShareGroups(services)
      const groups = groupIds.map((groupId) =>
        catchApiError(
          async () => ({
            ...(await describe(services, groupId, context)),
            authorizedOperations: includeAuthorizedOperations
              ? authorizedOperations(context, { type: 'group', name: groupId })
              : operationsOmitted,
          }),
          ({ error, message }) => failure(groupId, error, message),
        ),
      )
      return { groups: await Promise.all(groups) }
    },
    errorResponse: (request, error, message) => ({
      groups: request.groupIds.map((groupId) => failure(groupId, error, message)),
    }),
  })
}

async function describe(
  { broker, quorum, random }: Services,
  groupId: string,
  context: RequestContext,
): Promise<GroupResponse> {
  authorizeGroup(context, 'describe', groupId)
  requireGroupId(groupId)
  const request = { kind: 'describeShareGroup', groupId } as const
  const group = await broker.groups.handle(request.kind, request, callerOf(context, random), context.signal)
  if (group.error !== 'NONE') throw new ApiError(group.error, group.errorMessage ?? undefined)
  const members = group.members.map((member) => ({
    ...member,
    assignment: { topicPartitions: withNames(member.assignment, quorum.image) },
  }))
  const topics = new Set(
    members.flatMap(({ assignment }) => assignment.topicPartitions.map(({ topicName }) => topicName)),
  )
  if (![...topics].every((name) => authorize(context, 'describe', { type: 'topic', name })))
    throw new ApiError('TOPIC_AUTHORIZATION_FAILED', hiddenTopicsMessage)
  return { ...group, errorCode: 0, groupId, assignorName: shareAssignorName, members }
}

function failure(groupId: string, error: ErrorName, message: string): GroupResponse {
  return {
    ...errorFields(error, error === 'INVALID_GROUP_ID' ? null : message),
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    assignorName: '',
    members: [],
  }
}
