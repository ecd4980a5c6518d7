/**
 * Decides whether a node can be stopped without making partitions or the metadata quorum unavailable. The rules are
 * shared by `samsa cluster safe-to-stop` and the HTTP endpoint `/safe-to-stop`.
 */
import { enumeration, nodeNames } from './enumeration.ts'
import type { NodeId } from './ids.ts'
import type { PartitionReplicas } from './partition-problems.ts'
import { plural } from './quantities.ts'

/** A partition with the `min.insync.replicas` of its topic. */
export interface ReplicatedPartition extends PartitionReplicas {
  /** The name for messages, such as `orders/0`, or undefined if the caller must not disclose topic names. */
  readonly name: string | undefined
  readonly minInsyncReplicas: number
}

/** The state of a cluster whose quorum has a leader. */
export interface ClusterSnapshot {
  readonly voters: readonly NodeId[]
  readonly unfencedBrokers: readonly NodeId[]
  /** The nodes that are known to be running and to have the current metadata. */
  readonly liveNodes: ReadonlySet<NodeId>
  readonly partitions: readonly ReplicatedPartition[]
  /** Each slow node, and the two ends of each bad link. */
  readonly faults?: readonly { readonly nodes: readonly NodeId[] }[]
}

/** The consequences of stopping a node. It is safe to stop if `reasons` is empty. */
export interface StopVerdict {
  /** Outages that waiting can avoid, because they are caused by other nodes that are down or behind. */
  readonly reasons: readonly string[]
  /**
   * Outages that the configuration makes unavoidable. They do not block a stop, because a rolling restart could
   * otherwise never finish.
   */
  readonly warnings: readonly string[]
}

/** The maximum number of partitions that a message names. */
const maxNames = 3

/** Returns what would become unavailable if the node stopped now. */
export function stopVerdict(nodeId: NodeId, cluster: ClusterSnapshot): StopVerdict {
  const verdicts = [quorumVerdict(nodeId, cluster), partitionVerdict(nodeId, cluster)]
  // A failed broker stays in its ISRs until it is fenced, and it may itself have supplied stale metadata for this
  // check.
  const silent = cluster.unfencedBrokers.filter((id) => id !== nodeId && !cluster.liveNodes.has(id))
  const unsettled = silent.map((id) => `Broker ${id} is not fenced, but it does not have the current metadata.`)
  return {
    reasons: [...verdicts.flatMap(({ reasons }) => reasons), ...unsettled, ...faultReasons(nodeId, cluster)],
    warnings: verdicts.flatMap(({ warnings }) => warnings),
  }
}

/** Names the faults that the cluster can only work around with the help of this node. */
function faultReasons(nodeId: NodeId, cluster: ClusterSnapshot): readonly string[] {
  const { faults = [], voters, partitions } = cluster
  return faults.flatMap(({ nodes }) => {
    // A fault takes one member from each group that includes all its nodes, because only one end of a link can count.
    const needs = (members: readonly NodeId[], minimum: number): boolean =>
      [nodeId, ...nodes].every((id) => members.includes(id)) &&
      members.filter((id) => id !== nodeId && cluster.liveNodes.has(id)).length === minimum
    const isNeeded =
      needs(voters, majorityOf(voters)) ||
      partitions.some(({ isr, minInsyncReplicas }) => needs(isr, minInsyncReplicas))
    if (nodes.includes(nodeId) || !isNeeded) return []
    const fault =
      nodes.length === 1 ? `${nodeNames(nodes)} is slow` : `the link between ${nodeNames(nodes)} is slow or broken`
    return `The cluster needs this node while ${fault}.`
  })
}

/** Returns how many more voters can fail before the quorum loses its majority. */
export function toleratedFailures(voters: readonly NodeId[], liveNodes: ReadonlySet<NodeId>): number {
  return Math.max(0, voters.filter((id) => liveNodes.has(id)).length - majorityOf(voters))
}

function majorityOf(voters: readonly NodeId[]): number {
  return Math.floor(voters.length / 2) + 1
}

function quorumVerdict(nodeId: NodeId, { voters, liveNodes }: ClusterSnapshot): StopVerdict {
  const others = voters.filter((id) => id !== nodeId)
  const missing = others.filter((id) => !liveNodes.has(id))
  if (others.length === voters.length || others.length - missing.length >= majorityOf(voters))
    return { reasons: [], warnings: [] }
  if (missing.length === 0) {
    const size = plural(voters.length, 'voter')
    return { reasons: [], warnings: [`The quorum has only ${size}, so it has no leader while the node is down.`] }
  }
  const verb = missing.length === 1 ? 'is' : 'are'
  const reason = `The quorum would lose its majority, because ${nodeNames(missing)} ${verb} down or behind.`
  return { reasons: [reason], warnings: [] }
}

function partitionVerdict(nodeId: NodeId, { partitions, liveNodes }: ClusterSnapshot): StopVerdict {
  const blocked: ReplicatedPartition[] = []
  const unreplicated: ReplicatedPartition[] = []
  const withoutSpare: ReplicatedPartition[] = []
  const awaited = new Set<NodeId>()
  for (const partition of partitions) {
    const { replicas, isr, adding, minInsyncReplicas } = partition
    if (!isr.includes(nodeId)) continue
    const others = replicas.filter((id) => id !== nodeId)
    const inSync = others.filter((id) => isr.includes(id) && liveNodes.has(id))
    if (inSync.length >= minInsyncReplicas) continue
    // Do not wait for a replica that a reassignment is adding, because it may take hours to catch up.
    const missing = others.filter((id) => !inSync.includes(id) && !adding.includes(id))
    for (const id of missing) awaited.add(id)
    if (missing.length > 0) blocked.push(partition)
    else if (inSync.length === 0) unreplicated.push(partition)
    else withoutSpare.push(partition)
  }
  const nodes = nodeNames([...awaited].sort((a, b) => a - b))
  const sentence = (affected: readonly ReplicatedPartition[], text: string): readonly string[] =>
    affected.length === 0 ? [] : [`${partitionCount(affected)} ${text}`]
  return {
    reasons: sentence(blocked, `would have too few in-sync replicas until the replicas on ${nodes} are in sync.`),
    warnings: [
      ...sentence(unreplicated, 'will be offline while the node is down, because there is no other replica.'),
      ...sentence(
        withoutSpare,
        'will reject writes with acks=all while the node is down, because "min.insync.replicas" requires all replicas.',
      ),
    ],
  }
}

/** Formats partitions as `5 partitions (a/0, a/1, a/2 and 2 more)`, or as `5 partitions` if they have no names. */
function partitionCount(partitions: readonly ReplicatedPartition[]): string {
  const names = partitions.slice(0, maxNames).flatMap(({ name }) => name ?? [])
  const more = partitions.length > names.length ? [`${partitions.length - names.length} more`] : []
  return `${plural(partitions.length, 'partition')}${names.length === 0 ? '' : ` (${enumeration([...names, ...more])})`}`
}
