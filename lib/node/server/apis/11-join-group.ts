/**
 * JoinGroup (11), versions 0–9.
 *
 * The response waits for the other members, for at most the rebalance timeout.
 *
 * v1: the request has a rebalance timeout.
 * v4: new members get MEMBER_ID_REQUIRED (KIP-394).
 * v7: the protocol name may be null.
 * v9: the leader can be told to skip the assignment (KIP-814).
 */
import { errorCode, type ErrorName } from '../../../common/errors.ts'
import { joinGroup } from '../../../protocol/schemas/11-join-group.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, copyOf, requireGroupId } from './shared/groups.ts'

const firstVersionWithRebalanceTimeout = 1
const firstVersionWithKnownMemberId = 4
const firstVersionWithNullProtocol = 7
const firstVersionWithSkippedAssignment = 9

export function joinGroupApi({ broker, random }: Services): ApiHandler {
  return defineApi({
    schema: joinGroup,
    waits: true,
    async handle(request, context) {
      const { apiVersion } = context
      const { groupId, sessionTimeoutMs, rebalanceTimeoutMs, memberId, groupInstanceId, protocolType, reason } = request
      requireGroupId(groupId)
      authorizeGroup(context, 'read', groupId)
      const join = {
        kind: 'joinGroup',
        groupId,
        sessionTimeoutMs,
        memberId,
        groupInstanceId,
        protocolType,
        reason,
        rebalanceTimeoutMs: apiVersion < firstVersionWithRebalanceTimeout ? sessionTimeoutMs : rebalanceTimeoutMs,
        protocols: request.protocols.map(({ name, metadata }) => ({ name, metadata: copyOf(metadata) })),
        requiresKnownMemberId: apiVersion >= firstVersionWithKnownMemberId,
        supportsSkippingAssignment: apiVersion >= firstVersionWithSkippedAssignment,
      } as const
      const { error, protocolName, ...joined } = await broker.groups.handle(
        'joinGroup',
        join,
        callerOf(context, random),
        context.signal,
      )
      return { ...joined, errorCode: errorCode(error), protocolName: protocolName ?? noProtocol(apiVersion) }
    },
    errorResponse: ({ memberId }, error, _message, { apiVersion }) => failure(memberId, error, apiVersion),
  })
}

function failure(memberId: string, error: ErrorName, apiVersion: number) {
  const emptyFields = { generationId: -1, protocolType: null, leader: '', skipAssignment: false, members: [] }
  return { ...emptyFields, errorCode: errorCode(error), protocolName: noProtocol(apiVersion), memberId }
}

function noProtocol(apiVersion: number): string | null {
  return apiVersion < firstVersionWithNullProtocol ? '' : null
}
