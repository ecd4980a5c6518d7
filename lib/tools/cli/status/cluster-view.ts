/** Adds the processes, certificates and settings of a local cluster to its health. */
import type { Cluster } from '../../../client/cluster.ts'
import { reportTimeoutMs } from '../../../client/admin/health.ts'
import type { Fault } from '../../../common/faults.ts'
import { type ClusterState, type NodeEntry, toNodeEntry, type NodeState } from '../../local-cluster/cluster-state.ts'
import { type DurabilityLevel, durabilityLevel } from '../../local-cluster/durability.ts'
import { nodesIgnoringAcls } from './ignored-acls.ts'
import { type LackingTopic, lackingTopics } from '../../local-cluster/internal-topics.ts'
import { certificateDays } from '../../local-cluster/security-files.ts'
import { hasKafkaTiming } from '../../local-cluster/kafka-timing.ts'
import { findProcesses } from '../../local-cluster/processes.ts'
import { clientOf, queryNodes } from '../../local-cluster/node-client.ts'
import { acceptsConnections } from '../../local-cluster/readiness.ts'
import { outdatedNodes } from '../../local-cluster/builds.ts'
import { type Observation, withHealth } from '../../../client/health/collector.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'
import type { NodeFacts } from '../../../common/health/facts.ts'
import { dutiesOf, type NodeDuties, sharedView, type SharedView } from './shared-view.ts'

/**
 * The state of a process. `running`: it responds. `unresponsive`: the process exists but does not respond (yet).
 * `paused`: stopped by SIGSTOP. `stopped`: shut down on purpose. `dead`: exited in any other way.
 */
type Condition = 'running' | 'unresponsive' | 'paused' | 'stopped' | 'dead'

/** A node, as `samsa status --json` prints it. null means unknown. */
export interface NodeView extends NodeEntry, NodeDuties {
  readonly state: Condition
  /** Null if the node has no rack. */
  readonly rack: string | null
  readonly uptimeMs: number | null
  readonly residentBytes: number | null
  /** Null for a dedicated controller. */
  readonly fenced: boolean | null
  /** Active faults injected by `samsa chaos`. Null if fault injection is disabled or the node does not respond. */
  readonly faults: readonly Fault[] | null
  readonly diskFull: boolean | null
  /** Days until the node's certificate expires, or null if it has none. */
  readonly certificateDays: number | null
}

/** A cluster, as `samsa status --json` prints it. null means unknown. */
export interface ClusterView extends SharedView {
  readonly bootstrap: string
  readonly dir: string
  readonly clusterId: string
  readonly durability: DurabilityLevel | null
  readonly kafkaTiming: boolean
  /** Internal topics with too few replicas. */
  readonly lackingTopics: readonly LackingTopic[] | null
  /** Nodes that do not enforce the cluster's ACLs. */
  readonly ignoringAcls: readonly number[]
  /** Nodes that run another build than this command, and need a restart. */
  readonly outdatedNodes: readonly number[]
  readonly nodes: readonly NodeView[]
}

/** Queries all nodes concurrently. Takes about `timeoutMs` if a node does not respond. */
export async function viewCluster(state: ClusterState, timeoutMs: number): Promise<ClusterView> {
  const options = { timeoutMs, requiredFetch: 'recent', local: await localProcesses(state) } as const
  return withHealth(clientOf(state.nodes, timeoutMs), options, (observation) => viewOf(state, observation, timeoutMs))
}

async function viewOf(state: ClusterState, observation: Observation, timeoutMs: number): Promise<ClusterView> {
  const { topics } = observation
  const processes = await findProcesses(state)
  const observed = state.nodes.flatMap((node) =>
    observation.nodes.filter(({ id }) => id === node.id).map((facts) => ({ node, facts })),
  )
  const responsive = observed.filter(({ facts }) => facts.contact === 'responds')
  const current = responsive.find(({ facts }) => facts.isFollowing !== false)?.node
  // A failed request leaves its setting unknown, and the problems already show the cause.
  const setting = async <T>(read: (cluster: Cluster, id: number) => Promise<T>): Promise<T | null> =>
    current === undefined
      ? null
      : queryNodes([current], timeoutMs, (cluster) => read(cluster, current.id)).catch(() => null)
  const brokers = observation.nodes.flatMap(({ id, fenced }) => (fenced === null ? [] : { id, fenced }))
  const [durability = null, lacking, ignoringAcls] = await Promise.all([
    setting((cluster, id) => durabilityLevel(cluster, id, timeoutMs)),
    topics && setting((cluster, id) => lackingTopics(cluster, topics, brokers, id, timeoutMs)),
    nodesIgnoringAcls(
      responsive.flatMap(({ node, facts }) => (facts.isFollowing === false ? [] : node)),
      timeoutMs,
    ),
  ])
  const nodes = observed.map(async ({ node, facts }): Promise<NodeView> => ({
    ...toNodeEntry(node),
    state: await conditionOf(node, facts),
    rack: facts.rack ?? node.rack ?? null,
    uptimeMs: !processes.has(node.id) || node.startedAt === null ? null : Date.now() - node.startedAt,
    residentBytes: processes.get(node.id)?.residentBytes ?? null,
    fenced: facts.fenced,
    ...dutiesOf(facts, observation),
    faults: facts.faults,
    diskFull: facts.disk && facts.disk.freeBytes === 0,
    certificateDays: state.secure === true ? certificateDays(state.dir, node.id) : null,
  }))
  return {
    bootstrap: state.bootstrap,
    dir: state.dir,
    clusterId: state.clusterId,
    ...sharedView(observation),
    durability,
    kafkaTiming: hasKafkaTiming(state.settings),
    lackingTopics: lacking,
    ignoringAcls,
    outdatedNodes: outdatedNodes(state.nodes.filter(({ id }) => processes.has(id))),
    nodes: await Promise.all(nodes),
  }
}

async function conditionOf({ host, port, peerPort }: NodeState, facts: NodeFacts): Promise<Condition> {
  if (facts.process !== null && facts.process !== 'running') return facts.process
  const responds =
    port === null ? await acceptsConnections(host, peerPort, reportTimeoutMs) : facts.contact === 'responds'
  return responds ? 'running' : 'unresponsive'
}
