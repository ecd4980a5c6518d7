/** The evidence for diagnosing a group. It is plain data, so that a recorded diagnosis can be replayed in a test. */
import type { Millis, NodeId, Offset, ProducerId, Timestamp } from '../../common/ids.ts'
import type { GroupDescription } from '../admin/groups.ts'
import type { EntityQuotas } from '../admin/quotas.ts'
import type { ThrottledClient } from '../admin/throttled-clients.ts'
import type { TransactionInfo } from '../admin/transactions.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { ClientActivity, ClientName } from './client-activity.ts'
import type { UnusualRecord } from './unusual-record.ts'

/** The value of an offset at a point in time. */
export interface TimedOffset {
  readonly at: Timestamp
  readonly offset: Offset
}

/** An offset commit and the time at which it took effect. */
export type Commit = TimedOffset

/** The lifetime of a group member, from its first assignment until its removal. */
export interface MemberLife extends ClientName {
  readonly memberId: string
  readonly from: Timestamp
  /** When the member was removed, or null if it is still a member. */
  readonly to: Timestamp | null
  /** Most clients set the rebalance timeout to their `max.poll.interval.ms`. */
  readonly rebalanceTimeoutMs: Millis
  /** The session timeout, or null in a consumer group (KIP-848), where it is a broker setting. */
  readonly sessionTimeoutMs: Millis | null
  /** The partition keys of the member's latest assignment. */
  readonly partitions: readonly string[]
}

/** The part of a group's history that compaction has not removed yet. All lists are sorted by time. */
export interface GroupHistory {
  readonly lives: readonly MemberLife[]
  /** The start of each generation or group epoch. */
  readonly rebalances: readonly Timestamp[]
  /** The times at which transactions with offset commits for the group were aborted. */
  readonly aborts: readonly Timestamp[]
  /** The open transactions with offset commits for the group. */
  readonly pendingCommits: readonly { readonly producerId: ProducerId; readonly at: Timestamp }[]
}

/** The first readable record at or after the group's position. */
export interface UnreadRecord {
  readonly offset: Offset
  /** The record's timestamp, or null if it could not be read or does not reflect the record's arrival. */
  readonly timestamp: Timestamp | null
  /** The first snapshot in which this record was the next one for the group. */
  readonly seenAt: Timestamp
}

/** A partition of a topic that the group subscribes to or has committed offsets for. */
export interface PartitionEvidence extends NamedPartition {
  /** The id of the leader, or -1 if there is none. */
  readonly leader: NodeId
  /** The log start offset. It is null, like `end` and `lastStable`, if the leader does not respond. */
  readonly start: Offset | null
  readonly end: Offset | null
  /** The last stable offset, at which read-committed consumers stop. */
  readonly lastStable: Offset | null
  /** The committed offset, or null if there is none. */
  readonly committed: Offset | null
  /** The commits, oldest first. If the history cannot be read, these are the commits seen while watching. */
  readonly commits: readonly Commit[]
  /** The next record for the group, from the log start if nothing is committed, or null if there is none. */
  readonly unread: UnreadRecord | null
  /** Earlier end offsets, oldest first. The values from before the first snapshot are derived from timestamps. */
  readonly ends: readonly TimedOffset[]
  /** The end offset when the group's first member joined. It is looked up only if nothing is committed. */
  readonly endAtFirstJoin: Offset | null
  /** The timestamps of the records that waited during the longest pauses between commits, keyed by offset. */
  readonly arrivals: Readonly<Record<Offset, Timestamp>>
  /** An upcoming record that differs from the preceding ones. It is looked up only if the group is not advancing. */
  readonly unusual: UnusualRecord | null
  /** The average size of the records in the batch of `unread`, or 0 if no record could be read. */
  readonly recordBytes: number
}

/** A snapshot of a group and its partitions, together with what earlier snapshots have shown. */
export interface GroupEvidence {
  readonly at: Timestamp
  /** The time of the first snapshot. */
  readonly watchedSince: Timestamp
  readonly group: GroupDescription
  /** The time of the last snapshot in which the group was stable or empty, or null if there was none. */
  readonly settledAt: Timestamp | null
  readonly partitions: readonly PartitionEvidence[]
  /** Topics that members subscribe to, but that do not exist. */
  readonly missingTopics: readonly string[]
  readonly topicNames: readonly string[]
  /** Set for the group of a stream program, which must move its offsets itself. */
  readonly isStreamProgram?: true
  /** Whether an open transaction had pending offset commits for the group in every snapshot. */
  readonly areOffsetsHeld: boolean
  readonly transactions: readonly TransactionInfo[]
  /** The group's history, or null if `__consumer_offsets` cannot be read. */
  readonly history: GroupHistory | null
  readonly quotas: readonly EntityQuotas[]
  /** The clients that Samsa's nodes are throttling. */
  readonly throttled: readonly ThrottledClient[]
  /** Recent client activity, or null if the cluster is not a Samsa cluster. */
  readonly clients: ClientActivity | null
}

/** Returns the topics that the members subscribe to, by name or through a regular expression. */
export function subscribedTopics({ members }: GroupDescription): ReadonlySet<string> {
  return new Set(
    members.flatMap((member) => [
      ...member.subscribedTopics,
      ...[...member.assignment, ...(member.target ?? [])].map(({ topic }) => topic),
    ]),
  )
}
