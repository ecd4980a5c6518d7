/**
 * The fetch requests and responses between two brokers. They exclude the records, which lib/node/broker reads and
 * writes.
 */
import type { EpochId, IdentifiedEpoch } from '../../common/epoch-ids.ts'
import type { BrokerEpoch, LeaderEpoch, Offset, PartitionEpoch } from '../../common/ids.ts'

/** A follower's position in one partition, and the leader's offsets as far as the follower knows them. */
export interface FetchPosition {
  /** The leader epoch in which the follower is fetching. */
  readonly leaderEpoch: LeaderEpoch
  /** The newest partition epoch that the follower has seen. */
  readonly partitionEpoch: PartitionEpoch
  /** The follower's log end offset. */
  readonly fetchOffset: Offset
  /**
   * The epoch of the follower's last record, or -1. Together with `fetchOffset`, it lets the leader detect divergence
   * (KIP-595).
   */
  readonly lastFetchedEpoch: LeaderEpoch
  /** The id of `lastFetchedEpoch`, if the follower knows it. */
  readonly lastFetchedEpochId?: EpochId
  /**
   * The end (exclusive) of the records that the follower acknowledges. They are stored, and also flushed if the configs
   * require it. This is at most `fetchOffset`.
   */
  readonly heldEndOffset: Offset
  /** The log start that the follower has flushed. Followers that run earlier versions do not report it. */
  readonly heldStartOffset?: Offset
  /** The high watermark and log start that the leader last sent, or -1 before its first response in this epoch. */
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
}

/** The state of a leader's log, which a follower uses to validate a truncation request. Earlier releases omit it. */
export interface LeaderLog {
  readonly partitionEpoch: PartitionEpoch
  readonly logStartOffset: Offset
  readonly highWatermark: Offset
  /** The offset of the leader's first record in an epoch above the follower's last epoch, or the end of its log. */
  readonly nextEpochStart: Offset
  /**
   * The log end offset at the time of the election, if the leader's disk may be outdated because the leader has not
   * been in an ISR with another replica since its process started. Otherwise -1.
   */
  readonly unverifiedEnd: Offset
  /** True if the follower's last epoch has another id than the leader's epoch with the same number. */
  readonly isOtherHistory?: boolean | undefined
}

/** The leader's response for one partition. */
export type FetchResult =
  | {
      /** The follower's log is a prefix of the leader's. */
      readonly kind: 'records'
      /**
       * The end (exclusive) of the records in the response. It equals `fetchOffset` in a response without records,
       * which only updates the fields below.
       */
      readonly endOffset: Offset
      readonly highWatermark: Offset
      readonly logStartOffset: Offset
      /** The leader's epoch ids from the follower's last epoch on, unless the follower is known to have them. */
      readonly epochIds?: readonly IdentifiedEpoch[]
    }
  /**
   * The logs diverge. The leader's largest epoch that is not above the follower's last epoch ends here (KIP-320). There
   * is no high watermark, as the follower has to truncate first.
   */
  | { readonly kind: 'diverging'; readonly epoch: LeaderEpoch; readonly endOffset: Offset; readonly leader?: LeaderLog }
  /**
   * The follower is behind the leader's log start, or the logs cannot be compared. The follower deletes its records and
   * continues at the log start.
   */
  | {
      readonly kind: 'outOfRange'
      readonly logStartOffset: Offset
      readonly leader?: LeaderLog
      /**
       * Set if the follower's log is a prefix of the leader's, but compaction has removed
       * tombstones or markers that the follower never received. Deleting the follower's log then loses nothing.
       */
      readonly missedTombstones?: true
    }
  /** The follower's epoch is out of date; it waits for newer metadata. */
  | { readonly kind: 'refused'; readonly error: 'FENCED_LEADER_EPOCH' | 'STALE_BROKER_EPOCH' }

/**
 * A response repeats the position that it applies to. The follower ignores it at any other position, which makes late
 * and duplicate responses harmless.
 */
export interface FetchResponse {
  readonly leaderEpoch: LeaderEpoch
  readonly fetchOffset: Offset
  readonly lastFetchedEpoch: LeaderEpoch
  readonly result: FetchResult
}

/** A fetch request in a session. The request with `sequence` 0 opens the session and lists all partitions. */
export interface SessionRequest<Key> {
  /** The follower's broker epoch, which it uses to ignore responses that were meant for its previous process. */
  readonly brokerEpoch: BrokerEpoch
  readonly sessionId: number
  readonly sequence: number
  /** The sequence number of the newest request whose response has arrived, or -1 before the first response. */
  readonly seen: number
  readonly changed: readonly { readonly key: Key; readonly position: FetchPosition }[]
  /** Partitions that leave the session. */
  readonly forgotten: readonly Key[]
}

/** The response to a `SessionRequest`. It may be empty. */
export interface SessionResponse<Key> {
  readonly brokerEpoch: BrokerEpoch
  readonly sessionId: number
  readonly sequence: number
  /**
   * True if the leader does not know the session or has missed one of its requests. The follower must open a new
   * session.
   */
  readonly unknown: boolean
  readonly partitions: readonly { readonly key: Key; readonly response: FetchResponse }[]
}

/** Whether all fields are equal. */
export function samePosition(a: FetchPosition, b: FetchPosition): boolean {
  return (
    sameLogEnd(a, b) &&
    a.lastFetchedEpochId === b.lastFetchedEpochId &&
    a.partitionEpoch === b.partitionEpoch &&
    a.heldEndOffset === b.heldEndOffset &&
    a.heldStartOffset === b.heldStartOffset &&
    a.highWatermark === b.highWatermark &&
    a.logStartOffset === b.logStartOffset
  )
}

/** Whether two positions have the same log end in the same epoch, so that the same records follow both. */
export function sameLogEnd(a: Omit<FetchResponse, 'result'>, b: Omit<FetchResponse, 'result'>): boolean {
  return a.leaderEpoch === b.leaderEpoch && a.fetchOffset === b.fetchOffset && a.lastFetchedEpoch === b.lastFetchedEpoch
}
