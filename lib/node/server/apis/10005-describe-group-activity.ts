/**
 * DescribeGroupActivity (10005), version 0, a Samsa extension. Returns the activity that this node tracked for a group.
 */
import { errorCode } from '../../../common/errors.ts'
import { describeGroupActivity } from '../../../protocol/schemas/10005-describe-group-activity.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import { authorizeGroup } from './shared/groups.ts'

export function describeGroupActivityApi({ groupActivity, quorum, clock }: Services): ApiHandler {
  return defineApi({
    schema: describeGroupActivity,
    handle({ groupId, clients }, context) {
      authorizeGroup(context, 'describe', groupId)
      const { members, ended, fetches, refusals } = groupActivity.describe(
        groupId,
        clients.map(({ clientId, clientHost }) => ({ clientId, host: clientHost.replace('/', '') })),
        context.signal,
      )
      const now = clock.monotonic()
      const client = (source: { readonly clientId: string; readonly host: string }, atMs: number) => ({
        clientId: source.clientId,
        clientHost: `/${source.host}`,
        agoMs: Math.round(now - atMs),
      })
      return {
        errorCode: 0,
        members: members.map((member) => ({
          memberId: member.memberId,
          ...client(member, member.seenMs),
          isConnected: !member.signal.aborted,
        })),
        ended: ended.map((member) => ({
          memberId: member.memberId,
          ...client(member, member.endedMs),
          livedMs: Math.round(member.endedMs - member.joinedMs),
          how: member.how,
          reason: member.reason,
        })),
        fetches: fetches.map((fetcher) => ({
          ...client(fetcher, fetcher.atMs),
          positions: [...fetcher.topics].flatMap(([nameOrId, positions]) => {
            const name = quorum.image.topicsById.get(nameOrId)?.name ?? nameOrId
            if (!authorize(context, 'describe', { type: 'topic', name })) return []
            return Array.from(positions, ([partition, position]) => ({
              topic: name,
              partition,
              offset: position.firstOffset,
              latestOffset: position.offset,
              agoMs: Math.round(now - (position.droppedMs ?? fetcher.atMs)),
              rewinds: position.rewinds,
              rewoundAgoMs: position.rewinds === 0 ? 0 : Math.round(now - position.rewoundMs),
            }))
          }),
        })),
        refusals: authorize(context, 'describe', clusterResource)
          ? refusals.map((denial) => ({
              principal: denial.principal,
              ...client(denial, denial.atMs),
              operation: denial.operation,
              resourceType: denial.resource.type,
              resourceName: denial.resource.name,
            }))
          : [],
      }
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      members: [],
      ended: [],
      fetches: [],
      refusals: [],
    }),
  })
}
