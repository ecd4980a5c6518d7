/**
 * DescribeGroups (15), versions 0–6. Describes classic groups and their members. Any other group is reported with the
 * state 'Dead' and, from v6, with the error GROUP_ID_NOT_FOUND.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import type { ResponseInput } from '../../../protocol/schema.ts'
import { describeGroups } from '../../../protocol/schemas/15-describe-groups.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorizedOperations, operationsOmitted } from '../security/authorization.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'
import { mapInSlices } from './shared/in-slices.ts'

type GroupResponse = ResponseInput<typeof describeGroups>['groups'][number]

const firstVersionWithNotFound = 6

export function describeGroupsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeGroups,
    async handle(request, context) {
      const groups = await mapInSlices(services.turns, describeGroups, request.groups, (groupId) =>
        describe(services, groupId, request.includeAuthorizedOperations, context),
      )
      return { groups }
    },
    errorResponse: (request, error) => ({ groups: request.groups.map((groupId) => failure(groupId, error)) }),
  })
}

async function describe(
  { broker, random }: Services,
  groupId: string,
  includeOperations: boolean,
  context: RequestContext,
): Promise<GroupResponse> {
  return catchApiError(
    async () => {
      authorizeGroup(context, 'describe', groupId)
      const { error: groupError, ...group } = await broker.groups.handle(
        'describeGroup',
        { kind: 'describeGroup', groupId },
        callerOf(context, random),
        context.signal,
      )
      const error =
        groupError === 'GROUP_ID_NOT_FOUND' && context.apiVersion < firstVersionWithNotFound ? 'NONE' : groupError
      return {
        ...group,
        errorCode: errorCode(error),
        errorMessage: error === 'NONE' ? null : group.errorMessage,
        groupId,
        authorizedOperations:
          includeOperations && error === 'NONE'
            ? authorizedOperations(context, { type: 'group', name: groupId })
            : operationsOmitted,
      }
    },
    ({ error }) => failure(groupId, error),
  )
}

function failure(groupId: string, error: ErrorName): GroupResponse {
  const emptyFields = {
    groupState: '',
    protocolType: '',
    protocolData: '',
    members: [],
    authorizedOperations: operationsOmitted,
  }
  return { groupId, errorCode: errorCode(error), errorMessage: null, ...emptyFields }
}
