/** The part of the metadata quorum that replica recovery uses. */
import type { Quorum } from '../../quorum/types.ts'

/** The metadata, its recent history, and the means to send requests to the active controller. */
export type RecoveryQuorum = Pick<Quorum, 'image' | 'history' | 'request'>
