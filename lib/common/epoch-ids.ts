/**
 * The identities of epochs. A cluster that is restored from backups issues epoch numbers a second time, so the same
 * epoch and offset can name different records. Each leader therefore marks its epoch with a random id, like a timeline
 * in PostgreSQL. The metadata log and the partition logs use the same rules (docs/adr/0006-epoch-ids.md).
 */
import type { Uuid } from './ids.ts'

/** A random 48-bit number that identifies the process that led an epoch. */
export type EpochId = number

/** The id of an epoch that a leader of an earlier release has written. It matches every id. */
export const unknownEpochId: EpochId = 0

/** An epoch and its id. */
export interface IdentifiedEpoch {
  readonly epoch: number
  readonly id: EpochId
}

/** Returns the id of all epochs that a process leads. One process never leads the same epoch twice. */
export function epochIdOf(incarnationId: Uuid): EpochId {
  return Buffer.from(incarnationId, 'base64url').readUIntBE(10, 6) || 1
}

/** Returns the id of `epoch` in a list. */
export function idOfEpoch(epochs: readonly IdentifiedEpoch[], epoch: number): EpochId {
  return epochs.findLast((candidate) => candidate.epoch === epoch)?.id ?? unknownEpochId
}

/** Whether the list proves that the epoch with this number and id belongs to another history. */
export function isOtherHistory(epochs: readonly IdentifiedEpoch[], epoch: number, id = unknownEpochId): boolean {
  if (id === unknownEpochId) return false
  const own = idOfEpoch(epochs, epoch)
  return own !== unknownEpochId && own !== id
}
