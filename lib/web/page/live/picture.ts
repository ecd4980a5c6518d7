/** The web UI's model of the cluster. Each event of `/api/live` produces a new immutable snapshot (`Picture`). */
import type { ClusterView } from '../../http/api/cluster.ts'
import type { PartitionHistory, TopicSummary } from '../../http/api/topics.ts'
import type { EventsEvent } from '../../http/live/event-feed.ts'
import type { GroupProgress } from '../../http/live/group-progress.ts'
import type { PartitionHealth } from '../../http/live/partition-health.ts'
import type { PartitionsEvent, PartitionMetrics } from '../../http/live/partition-metrics.ts'
import type { Assessment } from '../../../common/health/assessment.ts'

/** Lag and members of a group. */
export type GroupView = Awaited<ReturnType<GroupProgress['read']>>

/** The controller quorum. */
export type Quorum = NonNullable<ClusterView['quorum']>

/** Topics that have changed. */
export interface TopicsEvent {
  readonly at: number
  /** A token for the state after this event, from which a new stream can resume. */
  readonly state?: string
  /** Whether `topics` has all topics, and not only changed ones. */
  readonly all: boolean
  readonly topics: readonly TopicSummary[]
  readonly deleted: readonly string[]
}

/** Reports that some data currently cannot be read. */
export interface FailureEvent {
  readonly at: number
  readonly of: string
  readonly error: string
  readonly message: string
}

/** An event of the stream. */
export type LiveEvent =
  | { readonly kind: 'cluster'; readonly data: ClusterView }
  | { readonly kind: 'health'; readonly data: PartitionHealth & { readonly at: number } }
  | { readonly kind: 'assessment'; readonly data: Assessment & { readonly at: number } }
  | { readonly kind: 'topics'; readonly data: TopicsEvent }
  | { readonly kind: 'partitions'; readonly data: PartitionsEvent }
  | { readonly kind: 'group'; readonly data: GroupView }
  | { readonly kind: 'events'; readonly data: EventsEvent }
  | { readonly kind: 'failure'; readonly data: FailureEvent }
  /** This event is fetched separately and does not come from the stream, but it is recorded like the others. */
  | { readonly kind: 'history'; readonly data: PartitionHistory }

/** An immutable snapshot of the cluster. */
export interface Picture {
  /** The server time of the newest event, or 0 before the first event. */
  readonly at: number
  readonly cluster: ClusterView | undefined
  /** The latest description of the quorum, which is kept while no active controller responds. */
  readonly lastQuorum: Quorum | undefined
  /** The time since which no active controller has responded. */
  readonly quorumLostAt: number | undefined
  readonly assessment: Assessment | undefined
  readonly health: PartitionHealth | undefined
  /** The topics, keyed by name. */
  readonly topics: ReadonlyMap<string, TopicSummary> | undefined
  /** The watched partitions, keyed by names such as "orders/0". */
  readonly partitions: ReadonlyMap<string, PartitionMetrics>
  /** The time of each node's last response, keyed by node id. */
  readonly heardAt: Readonly<Record<number, number>>
  readonly group: GroupView | undefined
  /** Whether the cluster provides the events of its metadata log. */
  readonly hasEvents: boolean
  /** The current failure, if any, for each kind of event. */
  readonly failures: Readonly<Record<string, FailureEvent>>
}

/** The snapshot before the first event. */
export const emptyPicture: Picture = {
  at: 0,
  cluster: undefined,
  lastQuorum: undefined,
  quorumLostAt: undefined,
  assessment: undefined,
  health: undefined,
  topics: undefined,
  partitions: new Map(),
  heardAt: {},
  group: undefined,
  hasEvents: false,
  failures: {},
}

/** Formats a partition as in "orders/0". */
export function partitionName({ topic, partition }: Pick<PartitionMetrics, 'topic' | 'partition'>): string {
  return `${topic}/${partition}`
}

/** A node's data is shown as stale when it is older than this. */
const staleMs = 2500

/** Returns how long a node has been unresponsive, or undefined if it is responding. */
export function silenceOf({ heardAt }: Picture, nodeId: number): number | undefined {
  // Compare with the other nodes and not with the clock, because no node is polled while no partitions are shown.
  const newest = Math.max(...Object.values(heardAt))
  const silence = newest - (heardAt[nodeId] ?? newest)
  return silence > staleMs ? silence : undefined
}

/** Applies an event to a snapshot, and returns the new snapshot. */
export function nextPicture(before: Picture, { kind, data }: LiveEvent): Picture {
  const at = Math.max(before.at, data.at)
  if (kind === 'history') return before
  if (kind === 'failure') return { ...before, at, failures: { ...before.failures, [data.of]: data } }
  const picture = { ...before, at, failures: without(before.failures, kind) }
  switch (kind) {
    case 'cluster': {
      const quorumLostAt = data.isQuorumUnavailable === true ? (before.quorumLostAt ?? at) : undefined
      return { ...picture, cluster: data, lastQuorum: data.quorum ?? before.lastQuorum, quorumLostAt }
    }
    case 'assessment':
      return { ...picture, assessment: data }
    case 'health':
      return { ...picture, health: data }
    case 'topics':
      return { ...picture, topics: changedTopics(before.topics, data) }
    case 'partitions': {
      const { heardAt } = data
      if (data.partitions.length === 0) return { ...picture, heardAt }
      const partitions = new Map(before.partitions)
      for (const partition of data.partitions) partitions.set(partitionName(partition), partition)
      return { ...picture, heardAt, partitions }
    }
    case 'group':
      return { ...picture, group: data }
    case 'events':
      return { ...picture, hasEvents: data.state !== null }
  }
}

function changedTopics(before: Picture['topics'], { all, topics, deleted }: TopicsEvent): Picture['topics'] {
  const changed = new Map(all ? [] : before)
  for (const topic of topics) changed.set(topic.name, topic)
  for (const name of deleted) changed.delete(name)
  return changed
}

function without(failures: Picture['failures'], kind: string): Picture['failures'] {
  if (!(kind in failures)) return failures
  const { [kind]: _, ...others } = failures
  return others
}
