/** Collects the observations for the warnings of the health model. */
import type { DiskTrend, PlacedPartition, Warning, WarningFacts } from '../../common/health/warning.ts'
import { healthWarnings } from '../../common/health/warnings.ts'
import type { Millis } from '../../common/ids.ts'
import { describeTrends } from '../../protocol/schemas/10051-describe-trends.ts'
import type { BrokerInfo, Cluster, TopicInfo } from '../cluster.ts'
import { withTimeLimit } from '../time-limit.ts'
import { partitionKey } from '../topic-partition.ts'
import { describeTopicsConfigs } from './configs.ts'
import { askEveryBroker, optionalRequest } from './every-broker.ts'
import { cordonedBrokers } from './log-dirs.ts'
import { leaderTime } from './quorum-liveness.ts'
import type { QuorumDescription } from './quorum.ts'
import { reassignmentsIfSupported } from './reassignments.ts'

/** The descriptions that the caller already has. */
export interface DescribedCluster {
  readonly brokers: readonly (BrokerInfo & { readonly fenced: boolean })[]
  readonly topics: readonly TopicInfo[]
  readonly quorum: QuorumDescription | undefined
}

/** Returns the warnings for a cluster. Throws ResponseError and ClientError. */
export async function describeWarnings(
  cluster: Cluster,
  { brokers, topics, quorum }: DescribedCluster,
  timeoutMs: Millis,
): Promise<readonly Warning[]> {
  const hasRacks = brokers.some(({ rack }) => rack !== null)
  // A broker that hangs must not delay the warnings.
  const cordons = withTimeLimit(cluster.deps.clock, optionalRequest.timeoutMs, 'no response', cordonedBrokers(cluster))
  const [trends, partitions, cordoned] = await Promise.all([
    collectTrends(cluster),
    placedPartitions(cluster, topics, hasRacks, timeoutMs),
    cordons.catch((): readonly number[] => []),
  ])
  const isFenced = (id: number): boolean => brokers.some((broker) => broker.id === id && broker.fenced)
  return healthWarnings({
    brokers: brokers.map((broker) => ({ ...broker, isCordoned: cordoned.includes(broker.id) })),
    voters: quorum?.voters.map(({ id }) => id) ?? [],
    partitions,
    inMaintenance: [...new Set(trends.flatMap(({ inMaintenance }) => inMaintenance))],
    disks: trends,
    // A broker with stale metadata may report a broker that has returned.
    absences: [
      ...trends.flatMap(({ absences }) => absences).filter(({ nodeId }) => isFenced(nodeId)),
      ...silentVoters(quorum),
    ],
  })
}

function collectTrends(
  cluster: Cluster,
): Promise<readonly (DiskTrend & Pick<WarningFacts, 'absences' | 'inMaintenance'>)[]> {
  return askEveryBroker(cluster, async (connection, nodeId) => {
    const response = await connection.request(describeTrends, {}, optionalRequest)
    return response.errorCode === 0 ? [{ ...response, nodeId }] : []
  })
}

/** Returns the time since each voter's last fetch, which also covers dedicated controllers. */
function silentVoters(quorum: QuorumDescription | undefined): WarningFacts['absences'] {
  if (quorum === undefined) return []
  return quorum.voters.flatMap(({ id, lastFetchTimestamp }) =>
    lastFetchTimestamp < 0 ? [] : { nodeId: id, absentMs: leaderTime(quorum) - lastFetchTimestamp },
  )
}

/** Only the warnings about racks depend on `min.insync.replicas`, so a cluster without racks is not asked for it. */
async function placedPartitions(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  hasRacks: boolean,
  timeoutMs: Millis,
): Promise<readonly PlacedPartition[]> {
  const names = hasRacks ? topics.map(({ name }) => name) : []
  const configs = await describeTopicsConfigs(cluster, names, ['min.insync.replicas'], timeoutMs)
  const reassignments = await reassignmentsIfSupported(cluster, timeoutMs)
  const removing = new Map(reassignments.map((reassignment) => [partitionKey(reassignment), reassignment.removing]))
  return topics.flatMap(({ name: topic, partitions }) =>
    partitions.map(({ partition, leader, replicas }) => {
      const leaving = removing.get(partitionKey({ topic, partition })) ?? []
      const minInsyncReplicas = Number(configs.get(topic)?.[0]?.value ?? 1)
      return { topic, leader, replicas: replicas.filter((id) => !leaving.includes(id)), minInsyncReplicas }
    }),
  )
}
