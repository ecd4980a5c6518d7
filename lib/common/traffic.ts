/** The recent traffic and events that a node records for the charts of the web UI. */
import type { Millis, NodeId, Timestamp } from './ids.ts'

/** The period that the charts cover. */
export const historyMs: Millis = 15 * 60_000

/** The client traffic of one node in one interval. */
export interface TrafficCounts {
  recordsIn: number
  bytesIn: number
  recordsOut: number
  bytesOut: number
  /** The number of accepted batches, with the sum and the maximum of their latencies. */
  batches: number
  totalLatencyMs: Millis
  maxLatencyMs: Millis
}

/** Returns the counts of an interval without traffic. */
export function noTraffic(): TrafficCounts {
  return { recordsIn: 0, bytesIn: 0, recordsOut: 0, bytesOut: 0, batches: 0, totalLatencyMs: 0, maxLatencyMs: 0 }
}

/** Adds `counts` to `sum`. */
export function addTraffic(sum: TrafficCounts, counts: Readonly<TrafficCounts>): void {
  sum.recordsIn += counts.recordsIn
  sum.bytesIn += counts.bytesIn
  sum.recordsOut += counts.recordsOut
  sum.bytesOut += counts.bytesOut
  sum.batches += counts.batches
  sum.totalLatencyMs += counts.totalLatencyMs
  sum.maxLatencyMs = Math.max(sum.maxLatencyMs, counts.maxLatencyMs)
}

/** An interval that had traffic. */
export interface TrafficInterval extends Readonly<TrafficCounts> {
  readonly start: Timestamp
  /** False if this topic's counts were dropped for the interval, because the node keeps only the busiest topics. */
  readonly isKnown: boolean
}

/** The recent traffic of one node. */
export interface RecentTraffic {
  /** The time at which the node began to record. */
  readonly since: Timestamp
  /** The end of the last complete interval. */
  readonly until: Timestamp
  readonly intervalMs: Millis
  /** The intervals that had traffic, oldest first. */
  readonly intervals: readonly TrafficInterval[]
}

/** The kinds of cluster events that this release records. */
export type ClusterEventKind = 'fenced' | 'unfenced' | 'controller' | 'leads' | 'offline' | 'leftIsr' | 'joinedIsr'

/** A change of the cluster's metadata. */
export interface ClusterEvent {
  readonly at: Timestamp
  /** A `ClusterEventKind`, or a kind that a later release has added. */
  readonly kind: string
  /** The node that the event is about, or -1 for `offline`. */
  readonly nodeId: NodeId
  /** The number of partitions that are affected, or the epoch for `controller`. */
  readonly count: number
}

/** The client id with which the web UI reads records. Its charts leave out these reads. */
export const webUiClientId = 'samsa-web-ui'
