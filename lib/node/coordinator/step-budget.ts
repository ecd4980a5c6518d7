/**
 * Limits how many records one operation writes. The records form one batch, which must fit into `max.message.bytes`,
 * and the operation blocks the event loop while it runs.
 */

/** A quarter of the default `max.message.bytes`, which is about 2000 tombstones with names of typical length. */
const budgetBytes = 256 * 1024
/** Estimated size of a tombstone, excluding its group id or transactional id. Topic names have at most 249 bytes. */
const recordBytes = 130
const maxUtf8BytesPerCharacter = 3

/**
 * Once an operation has this many records, it runs no more timers. Each timer may use up a whole budget, and the
 * records from several such timers would not fit into one batch.
 */
export const maxRecordsOfTimers = 1000

/** The bytes that one request or timer may still write. */
export class StepBudget {
  #left = budgetBytes

  get isSpent(): boolean {
    return this.#left <= 0
  }

  /**
   * Returns how many more tombstones may be written for a group. This is at least one unless the budget is exhausted.
   */
  maxRecords(groupId: string): number {
    return this.isSpent ? 0 : Math.ceil(this.#left / costOf(groupId))
  }

  /** Charges the budget for records of a group or transactional id. */
  spend(id: string, records: number): void {
    this.#left -= records * costOf(id)
  }
}

function costOf(id: string): number {
  return recordBytes + maxUtf8BytesPerCharacter * id.length
}
