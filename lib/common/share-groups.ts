/**
 * The constants of share groups (KIP-932) and their dead letters (KIP-1191) that brokers and clients have in common.
 */

/** The feature that enables share groups, and its highest level. */
export const shareFeature = { name: 'share.version', level: 2 } as const

/** The acknowledgement types, in the order of their codes in the protocol. */
export const acknowledgeTypes = ['gap', 'accept', 'release', 'reject', 'renew'] as const

/**
 * A member's verdict on a record that it has acquired. `gap` means that the offset has no record, and `renew` extends
 * the acquisition lock.
 */
export type AcknowledgeType = (typeof acknowledgeTypes)[number]

/** A longer reason for a rejection or a release is truncated. */
export const maxReasonLength = 1000

/** The values of `ShareAcquireMode` in ShareFetch (KIP-1206). */
export const acquireModes = { batchOptimized: 0, recordLimit: 1 } as const

/** The share session epochs that open and close a session. */
export const shareSessionEpochs = { open: 0, close: -1 } as const

/** The common prefix of the headers that a broker adds to a dead letter. */
export const deadLetterHeaderPrefix = '__dlq.errors.'

/**
 * The header that marks a dead letter as containing a copy of the record. Without it, a copy with a null key and value
 * would look like no copy at all. Kafka does not write this header.
 */
export const deadLetterCopiedHeader = `${deadLetterHeaderPrefix}record.copied`

/** Cumulative counts of the records that a share group has finished without accepting them. */
export interface UnacceptedCounts {
  /** Records that were rejected or reached the delivery limit, and were written to the dead-letter topic. */
  readonly deadLettered: number
  /** Records that were rejected or reached the delivery limit, but for which no dead letter could be written. */
  readonly discarded: number
  /** Offsets that retention or DeleteRecords removed before the group had finished them. */
  readonly expired: number
}

/** The counts of a group that has accepted every record so far. */
export const noUnaccepted: UnacceptedCounts = { deadLettered: 0, discarded: 0, expired: 0 }
