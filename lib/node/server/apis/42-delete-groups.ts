/** DeleteGroups (42), versions 0–2: deletes groups without members, and their offsets. */
import { errorCode } from '../../../common/errors.ts'
import { deleteGroups } from '../../../protocol/schemas/42-delete-groups.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { catchApiError, authorizeGroup, callerOf } from './shared/groups.ts'

export function deleteGroupsApi({ broker, random }: Services): ApiHandler {
  return defineApi({
    schema: deleteGroups,
    async handle(request, context) {
      const results = [...new Set(request.groupsNames)].map(async (groupId) => {
        const { error } = await catchApiError(
          async () => {
            authorizeGroup(context, 'delete', groupId)
            return broker.groups.handle(
              'deleteGroup',
              { kind: 'deleteGroup', groupId },
              callerOf(context, random),
              context.signal,
            )
          },
          (apiError) => apiError,
        )
        return { groupId, errorCode: errorCode(error) }
      })
      return { results: await Promise.all(results) }
    },
    errorResponse: (request, error) => ({
      results: request.groupsNames.map((groupId) => ({ groupId, errorCode: errorCode(error) })),
    }),
  })
}
