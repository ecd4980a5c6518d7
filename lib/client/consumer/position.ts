/** The fetch position of a partition, and the replica that it is fetched from. */
import { type LeaderEpoch, type Millis, type NodeId, type Offset, type TopicId, zeroUuid } from '../../common/ids.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { PartitionFetch } from './fetch-session.ts'
import { LeaderEpochs } from './leader-epochs.ts'

/** A partition and the offset to start from. */
export interface Assignment extends NamedPartition {
  readonly offset: Offset
  /** Leader epochs of the records before `offset`, if they are known. */
  readonly epochs?: LeaderEpochs
}

/** The consumer's position in an assigned partition. */
export interface Position extends NamedPartition {
  readonly key: string
  /** Offset of the next fetch. Buffered records have lower offsets. */
  offset: Offset
  readonly epochs: LeaderEpochs
  /** The leader epoch in which this position was validated, or -1 if it has not been validated. */
  validIn: LeaderEpoch
  isChecking: boolean
  /** The application's position when a truncation was detected. It is cleared once the truncation is reported. */
  truncatedFrom: Offset | undefined
  /** The preferred read replica, and the time at which that preference expires. */
  nearby: { readonly replica: NodeId; readonly until: Millis } | undefined
  lastFetch: Fetch | undefined
  isPaused: boolean
  /** The monotonic time at which the backoff ends. */
  notBefore: Millis
  /** Number of consecutive failures. */
  failures: number
  /** Monotonic time of the first of these failures. */
  failingSince: Millis | undefined
}

/** A partition's fetch parameters and the position that they were derived from. */
export interface Fetch extends PartitionFetch {
  readonly position: Position
}

/** The position at the start of an assignment. */
export function startOf({ topic, partition, offset, epochs = new LeaderEpochs() }: Assignment): Position {
  return {
    topic,
    partition,
    key: partitionKey({ topic, partition }),
    offset,
    epochs,
    validIn: -1,
    isChecking: false,
    truncatedFrom: undefined,
    nearby: undefined,
    lastFetch: undefined,
    isPaused: false,
    notBefore: 0,
    failures: 0,
    failingSince: undefined,
  }
}

/** Returns the next fetch for a position. A recreated topic is read from its start, because all its records are new. */
export function fetchOf(position: Position, topicId: TopicId, leaderEpoch: LeaderEpoch): Fetch {
  // Brokers older than Kafka 2.8 have no topic ids.
  const { topic, partition, key, epochs, lastFetch } = position
  if (epochs.topicId === zeroUuid || topicId === zeroUuid) epochs.topicId = topicId
  const isNewTopic = topicId !== epochs.topicId
  const offset = isNewTopic ? 0 : position.offset
  // Reuse the previous object, since most partitions do not change between fetches.
  if (lastFetch?.offset === offset && lastFetch.topicId === topicId && lastFetch.leaderEpoch === leaderEpoch)
    return lastFetch
  const lastEpoch = isNewTopic ? -1 : epochs.before(offset)
  return (position.lastFetch = { position, key, topic, topicId, partition, offset, leaderEpoch, lastEpoch })
}

/**
 * Returns the replica to fetch from: the preferred read replica that the current leader chose, or else the leader.
 */
export function selectReplica(position: Position, leader: NodeId, leaderEpoch: LeaderEpoch, now: Millis): NodeId {
  const { nearby } = position
  if (nearby !== undefined && position.validIn === leaderEpoch && now < nearby.until) return nearby.replica
  position.nearby = undefined
  position.validIn = leaderEpoch
  return leader
}
