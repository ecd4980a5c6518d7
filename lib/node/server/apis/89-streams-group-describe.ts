/**
 * StreamsGroupDescribe (89), versions 0–1 (KIP-1071). It needs Describe on the group and on the topics of its topology.
 *
 * v1: the response names the assignor. A requested graph of processors is reported as not stored.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { streamsGroupDescribe } from '../../../protocol/schemas/89-streams-group-describe.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorizedOperations, operationsOmitted } from '../security/authorization.ts'
import { authorizeGroup, callerOf, catchApiError, requireGroupId } from './shared/groups.ts'
import { mapInSlices } from './shared/in-slices.ts'

type GroupResponse = ResponseInput<typeof streamsGroupDescribe>['groups'][number]

const descriptionStatus = { notRequested: 0, notStored: 1 }

export function streamsGroupDescribeApi(services: Services): ApiHandler {
  return defineApi({
    schema: streamsGroupDescribe,
    async handle(request, context) {
      const groups = await mapInSlices(services.turns, streamsGroupDescribe, request.groupIds, (groupId) =>
        catchApiError(
          () => describe(services, groupId, request, context),
          ({ error }) => failure(groupId, error, null),
        ),
      )
      return { groups }
    },
    errorResponse: (request, error) => ({ groups: request.groupIds.map((groupId) => failure(groupId, error, null)) }),
  })
}

async function describe(
  { broker, random }: Services,
  groupId: string,
  request: RequestOf<typeof streamsGroupDescribe>,
  context: RequestContext,
): Promise<GroupResponse> {
  authorizeGroup(context, 'describe', groupId)
  requireGroupId(groupId)
  const kind = 'describeStreamsGroup'
  const group = await broker.groups.handle(kind, { kind, groupId }, callerOf(context, random), context.signal)
  if (group.error !== 'NONE') return failure(groupId, group.error, group.errorMessage)
  return {
    ...group,
    errorCode: 0,
    groupId,
    authorizedOperations: request.includeAuthorizedOperations
      ? authorizedOperations(context, { type: 'group', name: groupId })
      : operationsOmitted,
    topologyDescriptionStatus: descriptionStatus[request.includeTopologyDescription ? 'notStored' : 'notRequested'],
  }
}

function failure(groupId: string, error: ErrorName, errorMessage: string | null): GroupResponse {
  return {
    errorCode: errorCode(error),
    errorMessage,
    groupId,
    groupState: '',
    groupEpoch: 0,
    assignmentEpoch: 0,
    members: [],
  }
}
