/**
 * Detects hung leaders. The connection to a hung or partitioned leader stays open, so a request would wait for its full
 * timeout even though a new leader has been elected. While a response is overdue, the client therefore polls other
 * brokers for the current leaders.
 */
import type { Millis, NodeId } from '../common/ids.ts'
import type { Cluster } from './cluster.ts'
import { withWatch } from './time-limit.ts'
import type { NamedPartition } from './topic-partition.ts'

/** Waits for `response`, and calls `onMoved` once if the leader of one of the partitions changes in the meantime. */
export function withLeaderWatch<T>(
  cluster: Cluster,
  leader: NodeId,
  partitions: readonly NamedPartition[],
  firstCheckMs: Millis,
  response: Promise<T>,
  onMoved: () => void,
): Promise<T> {
  return withWatch(cluster.deps.clock, firstCheckMs, response, () => hasMoved(cluster, leader, partitions), onMoved)
}

/** Returns whether any of the partitions has a different leader. Returns false if no broker responds. */
async function hasMoved(cluster: Cluster, leader: NodeId, partitions: readonly NamedPartition[]): Promise<boolean> {
  try {
    const { topics } = await cluster.metadata([...new Set(partitions.map(({ topic }) => topic))])
    const leaders = new Map(topics.map(({ name, partitions: infos }) => [name, infos.map((info) => info.leader)]))
    return partitions.some(({ topic, partition }) => {
      const current = leaders.get(topic)?.[partition] ?? -1
      return current >= 0 && current !== leader
    })
  } catch {
    return false
  }
}
