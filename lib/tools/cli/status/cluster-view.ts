/** Collects the current state of a local cluster from its processes and by querying its nodes. */
import { describeCluster } from '../../../client/admin/topics.ts'
import { listQuarantine, type QuarantineEntry } from '../../../client/admin/quarantine.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { describeQuorum, type QuorumDescription, type QuorumReplica } from '../../../client/admin/quorum.ts'
import { collectHealth, reportTimeoutMs } from '../../../client/admin/health.ts'
import type { Problem } from '../../../common/health/problem.ts'
import { healthProblems } from '../../../common/health/problems.ts'
import type { BrokerHealth } from '../../../common/health/reports.ts'
import type { Fault } from '../../../common/faults.ts'
import { type ClusterState, type NodeEntry, toNodeEntry, type NodeState } from '../../local-cluster/cluster-state.ts'
import { type DurabilityLevel, durabilityLevel } from '../../local-cluster/durability.ts'
import { activeFaults, upToDateFirst } from '../../local-chaos/fault-injection.ts'
import { queryFullDisks } from '../../local-cluster/full-disks.ts'
import { nodesIgnoringAcls } from './ignored-acls.ts'
import { type LackingTopic, lackingTopics } from '../../local-cluster/internal-topics.ts'
import { type PartitionSummary, summarizePartitions } from '../shared/partition-summary.ts'
import { certificateDays } from '../../local-cluster/security-files.ts'
import { findProcesses, type ProcessInfo } from '../../local-cluster/processes.ts'
import { clientOf, queryNodes } from '../../local-cluster/node-client.ts'
import { acceptsConnections, downState, metadataOf } from '../../local-cluster/readiness.ts'
import { describeStores, type StoreEntry } from '../../../client/admin/stores.ts'
import { type ForkEntry, listForks } from '../../../client/admin/forks.ts'
import { type CheckedWarnings, checkWarnings } from './warnings.ts'
import { outdatedNodes } from '../../local-cluster/builds.ts'

/**
 * The state of a node. `running`: the node responds. `unresponsive`: the process exists but does not respond (yet).
 * `paused`: stopped by SIGSTOP. `stopped`: shut down on purpose. `dead`: exited in any other way.
 */
export type Condition = 'running' | 'unresponsive' | 'paused' | 'stopped' | 'dead'

/** A node, as `samsa status --json` prints it. null means unknown. */
export interface NodeView extends NodeEntry {
  readonly state: Condition
  readonly uptimeMs: number | null
  readonly residentBytes: number | null
  /** Null for a dedicated controller. */
  readonly fenced: boolean | null
  readonly quorumRole: 'leader' | 'voter' | 'observer' | null
  /** The end offset of the node's metadata log. `metadataLag` is its distance from the leader's. */
  readonly metadataOffset: number | null
  readonly metadataLag: number | null
  readonly partitionsLed: number | null
  readonly replicas: number | null
  /** Active faults injected by `samsa chaos`. Null if fault injection is disabled or the node does not respond. */
  readonly faults: readonly Fault[] | null
  readonly diskFull: boolean | null
  /** Days until the node's certificate expires, or null if it has none. */
  readonly certificateDays: number | null
}

/** The state of a metadata quorum that has a leader. */
export interface QuorumSummary {
  readonly leaderId: number
  readonly leaderEpoch: number
  readonly highWatermark: number
  readonly voters: readonly number[]
}

/** A cluster, as `samsa status --json` prints it. null means unknown. */
export interface ClusterView {
  readonly bootstrap: string
  readonly dir: string
  readonly clusterId: string
  /** Null if a majority of the voters is unavailable. */
  readonly quorum: QuorumSummary | null
  readonly partitions: PartitionSummary | null
  readonly durability: DurabilityLevel | null
  /** Internal topics with too few replicas. */
  readonly lackingTopics: readonly LackingTopic[] | null
  /** Nodes that do not enforce the cluster's ACLs. */
  readonly ignoringAcls: readonly number[]
  /** Nodes that run another build than this command, and need a restart. */
  readonly outdatedNodes: readonly number[]
  /** The quarantined logs of the brokers that have responded. */
  readonly quarantine: readonly QuarantineEntry[]
  /** The nodes that do not join the cluster, because their metadata history has diverged from the cluster's. */
  readonly forks: readonly ForkEntry[]
  /** The storage format and migration progress of each broker that has responded. */
  readonly stores: readonly StoreEntry[]
  /** The messages of all problems, as for `--bootstrap`, and the problems themselves. */
  readonly problems: readonly string[]
  readonly findings: readonly Problem[]
  /** Conditions that may lead to an outage. */
  readonly warnings: CheckedWarnings
  /** The verdicts of each broker that has responded. */
  readonly verdicts: readonly BrokerHealth[]
  readonly nodes: readonly NodeView[]
}

/** Queries all nodes concurrently. Takes about `timeoutMs` if a node does not respond. */
export async function viewCluster(state: ClusterState, timeoutMs: number): Promise<ClusterView> {
  const processes = await findProcesses(state)
  const probes = await Promise.all(
    state.nodes.map(async (node) => {
      const process = processes.get(node.id)
      return { node, process, condition: await conditionOf(node, process, Math.min(timeoutMs, 2000)) }
    }),
  )
  const responsive = probes
    .filter(({ node, condition }) => condition === 'running' && node.port !== null)
    .map(({ node }) => node)
  const faults = await activeFaults({ ...state, nodes: responsive }, timeoutMs)
  const [results, disks, ignoringAcls, quarantine, stores, forks, verdicts] = await Promise.all([
    queryCluster(upToDateFirst(responsive, faults), timeoutMs),
    queryFullDisks(state.nodes, Math.min(timeoutMs, 2000)),
    nodesIgnoringAcls(responsive, timeoutMs),
    responsive.length === 0 ? [] : queryNodes(responsive, timeoutMs, listQuarantine).catch(() => []),
    responsive.length === 0 ? [] : queryNodes(responsive, timeoutMs, describeStores).catch(() => []),
    responsive.length === 0 ? [] : queryNodes(responsive, timeoutMs, listForks).catch(() => []),
    responsive.length === 0 ? [] : queryNodes(responsive, timeoutMs, (cluster) => verdictsOf(cluster, responsive)),
  ])
  const { quorum } = results
  const findings = healthProblems({
    noController: quorum === undefined ? 'a majority of the voters is not responding' : undefined,
    fenced: results.brokers?.filter(({ fenced }) => fenced).map(({ id }) => id) ?? [],
    fullDisks: [...disks].filter(([, isFull]) => isFull).map(([id]) => id),
    ...{ forks, stores, partitions: results.summary, reports: verdicts },
  })
  return {
    bootstrap: state.bootstrap,
    dir: state.dir,
    clusterId: state.clusterId,
    quorum: quorum === undefined ? null : summaryOf(quorum),
    partitions: results.summary ?? null,
    durability: results.durability ?? null,
    lackingTopics: results.lacking ?? null,
    ignoringAcls,
    outdatedNodes: outdatedNodes(state.nodes.filter(({ id }) => processes.has(id))),
    quarantine,
    forks,
    stores,
    problems: findings.map(({ message }) => message),
    findings,
    warnings: results.warnings,
    verdicts,
    nodes: probes.map(({ node, process, condition }) => ({
      ...toNodeEntry(node),
      state: condition,
      uptimeMs: process === undefined || node.startedAt === null ? null : Date.now() - node.startedAt,
      residentBytes: process?.residentBytes ?? null,
      ...nodeStanding(node, results),
      faults: faults.get(node.id) ?? null,
      diskFull: disks.get(node.id) ?? null,
      certificateDays: state.secure === true ? certificateDays(state.dir, node.id) : null,
    })),
  }
}

/** Queries each node at its own address, because the metadata may not list it. */
function verdictsOf(cluster: Cluster, nodes: readonly NodeState[]): Promise<readonly BrokerHealth[]> {
  const brokers = nodes.flatMap(({ id, host, port }) => (port === null ? [] : { id, host, port, fenced: true }))
  return collectHealth(cluster, brokers, reportTimeoutMs)
}

async function conditionOf(node: NodeState, running: ProcessInfo | undefined, timeoutMs: number): Promise<Condition> {
  const down = downState(node, running)
  if (down !== undefined) return down
  const responds =
    node.port === null
      ? await acceptsConnections(node.host, node.peerPort, timeoutMs)
      : (await metadataOf(node, timeoutMs)) !== undefined
  return responds ? 'running' : 'unresponsive'
}

/** The results of the cluster-wide queries. A field is undefined if its query failed. */
interface ClusterQueries {
  readonly quorum: QuorumDescription | undefined
  readonly brokers: readonly { readonly id: number; readonly fenced: boolean }[] | undefined
  readonly topics: readonly TopicInfo[] | undefined
  readonly summary: PartitionSummary | undefined
  readonly durability: DurabilityLevel | undefined
  readonly lacking: readonly LackingTopic[] | undefined
  readonly warnings: CheckedWarnings
}

async function queryCluster(responsive: readonly NodeState[], timeoutMs: number): Promise<ClusterQueries> {
  if (responsive.length === 0)
    return {
      quorum: undefined,
      brokers: undefined,
      topics: undefined,
      summary: undefined,
      durability: undefined,
      lacking: undefined,
      warnings: null,
    }
  const cluster = clientOf(responsive, timeoutMs)
  // Use a separate connection, because responses arrive in order and this request can be slow.
  const quorumCluster = clientOf(responsive, timeoutMs)
  try {
    const [quorum, brokers, topics, durability] = await Promise.all([
      // No retries: the node itself waits for a leader if one can be elected.
      orUndefined(describeQuorum(quorumCluster, 0)),
      orUndefined(describeCluster(cluster, timeoutMs)),
      orUndefined(allTopics(cluster)),
      orUndefined(durabilityLevel(cluster, responsive[0]?.id ?? 0, timeoutMs)),
    ])
    const [summary, lacking, warnings = null] =
      topics === undefined
        ? []
        : await Promise.all([
            orUndefined(summarizePartitions(cluster, topics, timeoutMs)),
            brokers === undefined
              ? undefined
              : orUndefined(lackingTopics(cluster, topics, brokers.brokers, responsive[0]?.id ?? 0, timeoutMs)),
            brokers && quorum && checkWarnings(cluster, { brokers: brokers.brokers, topics, quorum }, timeoutMs),
          ])
    return { quorum, brokers: brokers?.brokers, topics, summary, durability, lacking, warnings }
  } finally {
    cluster.close()
    quorumCluster.close()
  }
}

async function allTopics(cluster: Cluster): Promise<readonly TopicInfo[]> {
  return (await cluster.metadata(null)).topics
}

/** Converts a failure to undefined. The node states in the view already show the cause. */
async function orUndefined<T>(request: Promise<T>): Promise<T | undefined> {
  try {
    return await request
  } catch {
    return undefined
  }
}

/** Summarizes a quorum description. */
export function summaryOf({ leaderId, leaderEpoch, highWatermark, voters }: QuorumDescription): QuorumSummary {
  return { leaderId, leaderEpoch, highWatermark, voters: voters.map(({ id }) => id) }
}

function nodeStanding(
  node: NodeState,
  { quorum, brokers, topics }: ClusterQueries,
): Omit<
  NodeView,
  keyof NodeEntry | 'state' | 'uptimeMs' | 'residentBytes' | 'faults' | 'diskFull' | 'certificateDays'
> {
  const partitions = node.port === null ? undefined : topics?.flatMap((topic) => topic.partitions)
  const voter = quorum?.voters.find(({ id }) => id === node.id)
  const replica = voter ?? quorum?.observers.find(({ id }) => id === node.id)
  const metadataOffset = replica === undefined || replica.logEndOffset < 0 ? null : replica.logEndOffset
  return {
    fenced: node.port === null ? null : (brokers?.find(({ id }) => id === node.id)?.fenced ?? null),
    quorumRole:
      quorum === undefined || replica === undefined
        ? null
        : replica.id === quorum.leaderId
          ? 'leader'
          : voter === undefined
            ? 'observer'
            : 'voter',
    metadataOffset,
    metadataLag: quorum === undefined || metadataOffset === null ? null : metadataLag(quorum, metadataOffset),
    partitionsLed: partitions?.filter(({ leader }) => leader === node.id).length ?? null,
    replicas: partitions?.filter(({ replicas }) => replicas.includes(node.id)).length ?? null,
  }
}

/** Returns how far a metadata log that ends at `offset` lags behind the leader's log. */
export function metadataLag(quorum: QuorumDescription, offset: number): number {
  const end = quorum.voters.find(({ id }) => id === quorum.leaderId)?.logEndOffset ?? quorum.highWatermark
  return Math.max(0, end - offset)
}

/** Replicas of the metadata log with their roles, voters first. */
export function quorumReplicas(
  quorum: QuorumDescription,
): readonly (QuorumReplica & { readonly role: 'leader' | 'voter' | 'observer' })[] {
  return [
    ...quorum.voters.map((replica) => ({
      ...replica,
      role: replica.id === quorum.leaderId ? ('leader' as const) : ('voter' as const),
    })),
    ...quorum.observers.map((replica) => ({ ...replica, role: 'observer' as const })),
  ]
}
