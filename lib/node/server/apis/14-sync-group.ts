/**
 * SyncGroup (14), versions 0–5.
 *
 * The group leader sends the assignment, and the other members wait for it. While the coordinator is loading, members
 * are instructed to rejoin, as in Kafka before 4.0, because Java consumers fail on COORDINATOR_LOAD_IN_PROGRESS here.
 *
 * v5: the protocol type and name are required (KIP-559).
 */
import { ApiError, errorCode } from '../../../common/errors.ts'
import { syncGroup } from '../../../protocol/schemas/14-sync-group.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, copyOf, requireGroupId } from './shared/groups.ts'

const firstVersionWithProtocol = 5
const empty = Buffer.alloc(0)

export function syncGroupApi({ broker, random }: Services): ApiHandler {
  return defineApi({
    schema: syncGroup,
    waits: true,
    async handle(request, context) {
      const { groupId, protocolType, protocolName } = request
      const lacksProtocol =
        context.apiVersion >= firstVersionWithProtocol && (protocolType === null || protocolName === null)
      if (lacksProtocol) throw new ApiError('INCONSISTENT_GROUP_PROTOCOL')
      requireGroupId(groupId)
      authorizeGroup(context, 'read', groupId)
      const assignments = request.assignments.map(({ memberId, assignment }) => ({
        memberId,
        assignment: copyOf(assignment),
      }))
      const { error, ...synced } = await broker.groups.handle(
        'syncGroup',
        { kind: 'syncGroup', ...request, assignments },
        callerOf(context, random),
        context.signal,
      )
      return { ...synced, errorCode: errorCode(error) }
    },
    errorResponse: (_request, error) => ({
      errorCode: errorCode(error === 'COORDINATOR_LOAD_IN_PROGRESS' ? 'REBALANCE_IN_PROGRESS' : error),
      protocolType: null,
      protocolName: null,
      assignment: empty,
    }),
  })
}
