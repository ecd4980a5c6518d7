/** The rule that the controller and the broker share for emptying a log that has a corrupt batch. */
import type { NodeId } from '../../common/ids.ts'

/**
 * Whether enough other replicas are in sync. Corruption is only found by reading, so a single other copy may be corrupt
 * at an offset where this log is intact.
 */
export const hasSpareCopies = (isr: readonly NodeId[]): boolean => isr.length >= 2
