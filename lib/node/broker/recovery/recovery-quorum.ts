/** The part of the metadata quorum that the recovery of replicas uses. */
import type { Quorum } from '../../quorum/types.ts'

/** The metadata with its recent history, and requests to the active controller. */
export type RecoveryQuorum = Pick<Quorum, 'image' | 'history' | 'request'>
