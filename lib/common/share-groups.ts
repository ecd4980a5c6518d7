/**
 * The constants of share groups (KIP-932) and their dead letters (KIP-1191) that brokers and clients have in common.
 */
import type { Millis, Offset } from './ids.ts'

/** The feature that enables share groups, and its highest level. */
export const shareFeature = { name: 'share.version', level: 2 } as const

/** The acknowledgement types, in the order of their codes in the protocol. */
export const acknowledgeTypes = ['gap', 'accept', 'release', 'reject', 'renew'] as const

/**
 * A member's verdict on a record that it has acquired. `gap` means that the offset has no record, and `renew` extends
 * the acquisition lock.
 */
export type AcknowledgeType = (typeof acknowledgeTypes)[number]

/** The maximum length of the reason that a consumer gives for rejecting or releasing a record. The rest is cut off. */
export const maxReasonLength = 1000

/** The values of `ShareAcquireMode` in ShareFetch (KIP-1206). */
export const acquireModes = { batchOptimized: 0, recordLimit: 1 } as const

/**
 * The values of Samsa's `concurrency` field in ShareFetch. A member either processes the fetched records together with
 * others (`shared`), or holds no other record and fetches one (`alone`). Other clients leave it `unknown`.
 */
export const fetchConcurrency = { unknown: 0, shared: 1, alone: 2 } as const

/** The share session epochs that open and close a session. */
export const shareSessionEpochs = { open: 0, close: -1 } as const

/** The common prefix of the headers that a broker adds to a dead letter. */
export const deadLetterHeaderPrefix = '__dlq.errors.'

/**
 * The header that marks a dead letter as containing a copy of the record. Without it, a copy with a null key and value
 * would look like no copy at all. Kafka does not write this header.
 */
export const deadLetterCopiedHeader = `${deadLetterHeaderPrefix}record.copied`

/** The header with the id of the source topic, which identifies a recreated topic. Kafka does not write it. */
export const deadLetterTopicIdHeader = `${deadLetterHeaderPrefix}topic.id`

/** Cumulative counts of the records that a share group has finished without accepting them. */
export interface UnacceptedCounts {
  /** Records that were rejected or reached the delivery limit, and were written to the dead-letter topic. */
  readonly deadLettered: number
  /** Records that were rejected or reached the delivery limit, while the group had no dead-letter topic. */
  readonly discarded: number
  /** Offsets that retention or DeleteRecords removed before the group had finished them. */
  readonly expired: number
}

/** The counts of a group that has accepted every record so far. */
export const noUnaccepted: UnacceptedCounts = { deadLettered: 0, discarded: 0, expired: 0 }

/** The ways in which a delivery attempt can fail. */
export type FailureKind = 'released' | 'rejected' | 'lockExpired' | 'disconnected'

/** Among the recent delivery failures of one kind, the failure with the highest delivery count. */
export interface RecentFailure {
  /** A `FailureKind`. */
  readonly kind: string
  readonly offset: Offset
  readonly deliveryCount: number
  /** True if the member was processing other records at the same time, so one of them may have caused the failure. */
  readonly isShared: boolean
  readonly reason: string | null
  readonly agoMs: Millis
}

/** The reason why dead letters cannot be written. */
export interface DeadLetterProblem {
  /** `config`, `rejected` or `unavailable`. */
  readonly cause: string
  readonly message: string
}

/** The current state of a share partition, and what its leader has seen recently. A time is -1 if it is unknown. */
export interface DeliveryActivity {
  /** The number of records that members hold. */
  readonly inProgress: number
  /** The number of failed records that are kept until their dead letters are written. */
  readonly awaitingDeadLetter: number
  /** True if `share.partition.max.record.locks` keeps further records from being delivered. */
  readonly isWindowFull: boolean
  readonly lockDurationMs: Millis
  /** The record that has been held the longest. */
  readonly oldest: { readonly offset: Offset; readonly memberId: string; readonly heldMs: Millis } | null
  /** The longest time that a recently accepted record was held. */
  readonly slowestAcceptedMs: Millis
  readonly fetchedAgoMs: Millis
  /** The time since the leader last noticed that records were deleted before the group had finished processing them. */
  readonly expiredAgoMs: Millis
  /** The number of records that were dead-lettered or discarded within `recentMs`. */
  readonly recentlyGivenUp: number
  readonly failures: readonly RecentFailure[]
  readonly deadLetterTopic: string
  readonly deadLetterProblem: DeadLetterProblem | null
}

/** How long a partition leader remembers failures. */
export const recentMs: Millis = 300_000
