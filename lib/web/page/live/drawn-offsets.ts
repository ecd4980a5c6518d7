/**
 * Chooses the offsets to draw for a partition. Its leader, its followers and the group coordinators are polled at
 * different instants, so their latest responses can add up to a state that never existed, such as a follower ahead of
 * its leader. Offsets are only ever lowered, so nothing is drawn that a node has not reported.
 */
import type { PartitionMetrics } from '../../http/live/partition-metrics.ts'

/** Returns metrics in which: committed offsets <= high watermark <= in-sync replicas, and followers <= leader. */
export function drawnOffsets(metrics: PartitionMetrics): PartitionMetrics {
  const { leader, isr } = metrics
  const ends = atMost(metrics.ends, metrics.ends[leader] ?? Infinity)
  const inSync = [leader, ...isr].flatMap((id) => ends[id] ?? [])
  const highWatermark = metrics.highWatermark === null ? null : Math.min(metrics.highWatermark, ...inSync)
  return { ...metrics, ends, highWatermark, readers: atMost(metrics.readers, highWatermark ?? Math.min(...inSync)) }
}

function atMost(offsets: Readonly<Record<string, number>>, limit: number): Readonly<Record<string, number>> {
  return Object.fromEntries(Object.entries(offsets).map(([name, offset]) => [name, Math.min(offset, limit)]))
}
