/** Warns about stored state that has expired while a local cluster was not running, before its nodes delete it. */
import { describeConfigs } from '../../../client/admin/configs.ts'
import { eachGroup, listGroups } from '../../../client/admin/groups.ts'
import { committedOffsets } from '../../../client/admin/group-offsets.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { KafkaError } from '../../../client/errors.ts'
import { type TimeSpan, timestampOfAge } from '../../../common/data-age.ts'
import type { Millis, Timestamp } from '../../../common/ids.ts'
import { retainMarker } from '../../../common/retained-offsets.ts'
import { plural } from '../../../common/quantities.ts'
import { dirFlag } from '../../local-cluster/cluster-files.ts'
import type { ClusterState } from '../../local-cluster/cluster-state.ts'
import { queryNodes } from '../../local-cluster/node-client.ts'
import { savedPeriodsOf } from '../../local-cluster/saved-periods.ts'
import { say } from '../shared/output.ts'
import { deletionText, expiredTopics, keepingAdvice, namesOf } from '../shared/expired-records.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'

const timeoutMs: Millis = 5000

/** Warns about the records and committed offsets that have expired since the last write of a stopped cluster. */
export async function warnAboutExpiry(state: ClusterState, lastWrite: Timestamp): Promise<void> {
  const flag = dirFlag(state.dir)
  await inspect(state, async (cluster, periods) => {
    const topics = await expiredTopics(cluster, { periods, since: lastWrite }, timeoutMs)
    if (topics.length > 0)
      say(
        `Warning: the time for which the cluster was stopped counts, so ${deletionText(topics)}.\n` +
          `  ${keepingAdvice(topics, flag)} The first check is 30 s after the start by default.`,
      )
    const groups = await expiredGroups(cluster, periods, lastWrite)
    if (groups.length > 0)
      say(
        `Warning: the committed offsets of ${plural(groups.length, 'group')} have expired, and will be deleted: ${namesOf(groups)}.\n` +
          `  To keep them, start their consumers now, or run "samsa group reset GROUP --all-topics --shift-by 0 --execute${flag}".`,
      )
  })
}

/** Warns about the records of a copy that had already expired when the cluster was saved. */
export async function warnAboutExpiredCopy(state: ClusterState): Promise<void> {
  await inspect(state, async (cluster, periods) => {
    const topics = await expiredTopics(cluster, { periods }, timeoutMs)
    if (topics.length > 0)
      say(
        `Warning: some records had expired before they were saved, so ${deletionText(topics)}.\n` +
          '  To keep records with old timestamps, give their topic retention.ms=-1 before you save the cluster.',
      )
  })
}

async function inspect(
  { nodes }: ClusterState,
  check: (cluster: Cluster, periods: readonly TimeSpan[]) => Promise<void>,
): Promise<void> {
  const periods = await savedPeriodsOf(nodes)
  try {
    await queryNodes(nodes, timeoutMs, (cluster) => check(cluster, periods))
  } catch (error) {
    if (!(error instanceof KafkaError)) throw error
    say(`Could not check whether records have expired: ${error.message}`)
  }
}

/** Returns the groups without members if the stop alone has exceeded the retention of their offsets. */
async function expiredGroups(
  cluster: Cluster,
  periods: readonly TimeSpan[],
  lastWrite: Timestamp,
): Promise<readonly string[]> {
  const { brokers } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
  const broker = { type: 'broker', name: String(brokers[0]?.id) } as const
  const [minutes] = await describeConfigs(cluster, broker, timeoutMs, ['offsets.retention.minutes'])
  if (!(lastWrite <= timestampOfAge(Date.now(), Number(minutes?.value) * 60_000, periods))) return []
  const groups = await listGroups(cluster, timeoutMs)
  const empty = groups.filter(({ state, type }) => state === 'Empty' && type !== 'share').map(({ groupId }) => groupId)
  const outcomes = await eachGroup(empty, (groupId) =>
    committedOffsets(new GroupCoordinator(cluster, groupId), timeoutMs),
  )
  return outcomes.flatMap(({ name, result = [] }) =>
    result.length === 0 || result.some(({ metadata }) => metadata.includes(retainMarker)) ? [] : name,
  )
}
