/**
 * DescribeGroupActivity (10005), version 0, a Samsa extension. Returns the activity that this node tracked for a group.
 */
import { errorCode } from '../../../common/errors.ts'
import { describeGroupActivity } from '../../../protocol/schemas/10005-describe-group-activity.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import type { KnownActivity } from '../monitoring/group-activity-types.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import type { ClientRejection, Rejection } from '../../../common/client-rejections.ts'
import type { Millis } from '../../../common/ids.ts'
import { rejectionsOf } from './shared/client-reports.ts'
import { authorizeGroup } from './shared/groups.ts'

/** How long a rejection is reported. */
const recentMs: Millis = 600_000
const maxRejections = 200

export function describeGroupActivityApi(services: Services): ApiHandler {
  const { groupActivity, quorum, clock } = services
  return defineApi({
    schema: describeGroupActivity,
    handle({ groupId, clients }, context) {
      authorizeGroup(context, 'describe', groupId)
      const { members, ended, fetches, isOfGroup } = groupActivity.describe(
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
      const rejections = recentRejections(groupId, isOfGroup, services, context)
      const seesUsers = authorize(context, 'describe', clusterResource)
      return {
        errorCode: 0,
        users: seesUsers ? usersOf(groupId, members, services) : [],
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
        refusals: (seesUsers ? rejections.filter(isDenial) : []).map((denial) => ({
          ...denial,
          ...client(denial, now - denial.agoMs),
          operation: denial.detail,
        })),
        rejections: rejections
          .filter((rejection) => !isDenial(rejection) && (seesUsers || rejection.reason !== 'failedAuthentication'))
          .map((rejection) => (seesUsers ? rejection : { ...rejection, principal: '' })),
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

const isDenial = ({ reason }: Rejection): boolean => reason.endsWith('_AUTHORIZATION_FAILED')

function usersOf(groupId: string, members: KnownActivity['members'], { clients }: Services): { principal: string }[] {
  const workers = clients.all().filter(({ shareGroups }) => shareGroups.includes(groupId))
  return Array.from(new Set([...members, ...workers].map(({ principal }) => principal)), (principal) => ({ principal }))
}

/** Returns the rejections of a group's clients, and other rejections that name the group, most recent first. */
function recentRejections(
  groupId: string,
  isOfGroup: KnownActivity['isOfGroup'],
  services: Services,
  context: RequestContext,
): readonly ClientRejection[] {
  const isAboutGroup = ({ resourceType, resourceName }: Pick<Rejection, 'resourceType' | 'resourceName'>): boolean =>
    resourceType === 'group' && resourceName === groupId
  const entries = services.clients.all()
  const own = new Set(entries.filter((entry) => isOfGroup(entry) || entry.shareGroups.includes(groupId)))
  // A connection that fails before its first request, as in a TLS handshake, has only its address.
  const hosts = new Set(authorize(context, 'describe', clusterResource) ? Array.from(own, ({ host }) => host) : [])
  return entries
    .flatMap((entry) => {
      if (own.has(entry)) return rejectionsOf(entry, services, context)
      if (entry.clientId === '' && hosts.has(entry.host))
        return rejectionsOf(entry, services, context).filter((one) => one.api === '' || isAboutGroup(one))
      return entry.rejections.some(isAboutGroup) ? rejectionsOf(entry, services, context).filter(isAboutGroup) : []
    })
    .filter(({ agoMs }) => agoMs < recentMs)
    .sort((a, b) => a.agoMs - b.agoMs)
    .slice(0, maxRejections)
}
