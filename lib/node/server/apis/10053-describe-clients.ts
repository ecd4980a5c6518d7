/** DescribeClients (10053), version 0, a Samsa extension. Returns this broker's clients, and the users of topics. */
import { errorCode } from '../../../common/errors.ts'
import type { TopicId } from '../../../common/ids.ts'
import { mapSteps } from '../../../common/steps.ts'
import { describeClients } from '../../../protocol/schemas/10053-describe-clients.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import type { TopicUser } from '../monitoring/topic-use.ts'
import { authorize, requireCluster } from '../security/authorization.ts'
import { rejectionsOf } from './shared/client-reports.ts'

export function describeClientsApi(services: Services): ApiHandler {
  const { clients, topicUse, quorum, clock, turns } = services
  return defineApi({
    schema: describeClients,
    async handle({ includeClients, topics: requested }, context) {
      requireCluster(context, 'describe')
      const ago = (at: number): number => Math.round(clock.monotonic() - at)
      const isVisible = (name: string): boolean => authorize(context, 'describe', { type: 'topic', name })
      const namesOf = (ids: readonly TopicId[]): readonly string[] =>
        ids.flatMap((id) => quorum.image.topicsById.get(id)?.name ?? []).filter(isVisible)
      const usersOf = (users: readonly TopicUser[]) => users.map(({ at, ...user }) => ({ ...user, agoMs: ago(at) }))
      const entries = mapSteps(includeClients ? clients.all() : [], (entry) => ({
        ...entry,
        agoMs: ago(entry.seenAt),
        acks: entry.acks ?? -2,
        written: namesOf(entry.written),
        read: namesOf(entry.read),
        soughtGroups: entry.soughtGroups.filter((name) => authorize(context, 'describe', { type: 'group', name })),
        rejections: rejectionsOf(entry, services, context),
      }))
      const topics = mapSteps([...new Set(requested)], (name) => {
        const users = topicUse.usersOf(quorum.image.topicsByName.get(name)?.topicId ?? '')
        if (users === undefined || !isVisible(name)) return []
        return { name, observedMs: ago(users.since), writers: usersOf(users.written), readers: usersOf(users.read) }
      })
      return {
        errorCode: 0,
        observedMs: ago(topicUse.since),
        evicted: clients.evicted,
        clients: await turns.complete(describeClients.name, entries),
        topics: (await turns.complete(describeClients.name, topics)).flat(),
      }
    },
    errorResponse: (_, error, errorMessage) => ({ errorCode: errorCode(error), errorMessage, clients: [], topics: [] }),
  })
}
