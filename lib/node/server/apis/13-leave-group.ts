/**
 * LeaveGroup (13), versions 0–5. From v3, a request can remove several members, including static members by instance id
 * (KIP-345).
 */
import { errorCode } from '../../../common/errors.ts'
import { leaveGroup } from '../../../protocol/schemas/13-leave-group.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorizeGroup, callerOf, requireGroupId } from './shared/groups.ts'

const firstVersionWithMembers = 3

export function leaveGroupApi({ broker, random }: Services): ApiHandler {
  return defineApi({
    schema: leaveGroup,
    async handle(request, context) {
      const { groupId, memberId } = request
      requireGroupId(groupId)
      authorizeGroup(context, 'read', groupId)
      const hasOneMember = context.apiVersion < firstVersionWithMembers
      const members = hasOneMember ? [{ memberId, groupInstanceId: null, reason: null }] : request.members
      const left = await broker.groups.handle(
        'leaveGroup',
        { kind: 'leaveGroup', groupId, members },
        callerOf(context, random),
        context.signal,
      )
      const responses = left.members.map(({ error, ...member }) => ({ ...member, errorCode: errorCode(error) }))
      // Older versions report the member's error as the top-level error.
      const error = left.error === 'NONE' && hasOneMember ? (left.members[0]?.error ?? 'NONE') : left.error
      return { errorCode: errorCode(error), members: responses }
    },
    errorResponse: (_request, error) => ({ errorCode: errorCode(error), members: [] }),
  })
}
