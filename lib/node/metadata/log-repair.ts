/** The rule that the controller and the broker share for emptying a log that has a corrupt batch. */

/**
 * The number of other in-sync replicas that must exist. Corruption is only detected on read, so a single other copy may
 * be corrupt at an offset where this log is intact.
 */
export const copiesForRepair = 2
