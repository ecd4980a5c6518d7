/**
 * DeleteGroups (42), versions 0–3: deletes groups without members, and their offsets.
 *
 * v3: each result has an error message.
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { deleteGroups } from '../../../protocol/schemas/42-delete-groups.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'
import { mapInSlices } from './shared/in-slices.ts'

export function deleteGroupsApi(services: Services): ApiHandler {
  return defineApi({
    schema: deleteGroups,
    async handle(request, context) {
      const results = await mapInSlices(
        services.turns,
        deleteGroups,
        [...new Set(request.groupsNames)],
        async (groupId) =>
          result(
            groupId,
            await catchApiError(
              () => deleteGroup(services, groupId, context),
              ({ error }) => error,
            ),
          ),
      )
      return { results }
    },
    errorResponse: (request, error) => ({ results: request.groupsNames.map((groupId) => result(groupId, error)) }),
  })
}

async function deleteGroup({ broker, random }: Services, groupId: string, context: RequestContext): Promise<ErrorName> {
  authorizeGroup(context, 'delete', groupId)
  const attempt = () =>
    broker.groups.handle('deleteGroup', { kind: 'deleteGroup', groupId }, callerOf(context, random), context.signal)
  const { error } = await attempt()
  // NON_EMPTY_GROUP is also returned while a share group has state in the share coordinators. Delete that state, and
  // then retry.
  if (error !== 'NON_EMPTY_GROUP' || (await broker.share.groups.partitionsOf(groupId)).statePartitions.length === 0)
    return error
  const errors = await broker.share.groups.deleteOffsets(groupId, 'all')
  return [...errors.values()].find((topicError) => topicError !== 'NONE') ?? (await attempt()).error
}

function result(groupId: string, error: ErrorName) {
  return {
    groupId,
    errorCode: errorCode(error),
    errorMessage: error === 'NON_EMPTY_GROUP' ? 'The group is not empty.' : null,
  }
}
