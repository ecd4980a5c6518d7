/**
 * ListGroups (16), versions 0–5. Lists the groups that this node coordinates. They can be filtered by state from v4
 * (KIP-518) and by type from v5 (KIP-848). Filters are case-insensitive.
 */
import { errorCode } from '../../../common/errors.ts'
import { listGroups } from '../../../protocol/schemas/16-list-groups.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'

export function listGroupsApi({ broker }: Services): ApiHandler {
  return defineApi({
    schema: listGroups,
    async handle(request, context) {
      const matchesState = filter(request.statesFilter)
      const matchesType = filter(request.typesFilter)
      const seesAll = authorize(context, 'describe', clusterResource)
      const { error, groups } = await broker.groups.list()
      const listed = groups.filter(({ groupId, state, type }) => {
        return (
          matchesState(state) &&
          matchesType(type) &&
          (seesAll || authorize(context, 'describe', { type: 'group', name: groupId }))
        )
      })
      return {
        errorCode: errorCode(error),
        groups: listed.map(({ groupId, protocolType, state, type }) => ({
          groupId,
          protocolType,
          groupState: state,
          groupType: type,
        })),
      }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), groups: [] }),
  })
}

function filter(accepted: readonly string[]): (word: string) => boolean {
  if (accepted.length === 0) return () => true
  const words = new Set(accepted.map((word) => word.toLowerCase()))
  return (word) => words.has(word.toLowerCase())
}
