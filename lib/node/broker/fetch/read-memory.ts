/** The interface through which a request reserves memory before it reads records. */

/** The memory for the records of one response. A reservation ends with its request at the latest. */
export interface ReadMemory {
  /**
   * Replaces the reservation, and returns the size limit for the reads, which may be below `wantedBytes`. The first
   * batch may exceed that limit (KIP-74), so `batchBytes` is its largest expected size.
   */
  reserve(wantedBytes: number, batchBytes?: number): number | Promise<number>
  release(): void
}
