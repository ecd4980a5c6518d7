/** The interface through which a request reserves memory before it reads records. */
import { assert } from '../../../common/assert.ts'

/** The memory for the records of one response. A reservation ends with its request at the latest. */
export interface ReadMemory {
  /** Invariant: 0 while the request waits for records, because the client chooses the duration of that wait. */
  readonly reservedBytes: number
  /**
   * Replaces the reservation, and returns the size limit for the reads, which may be below `wantedBytes`. The first
   * batch may exceed that limit (KIP-74), so `batchBytes` is its largest expected size.
   */
  reserve(wantedBytes: number, batchBytes?: number): number | Promise<number>
  release(): void
}

/** Asserts that a request may wait for records. Idle consumers would otherwise fill the pool, and block all reads. */
export function assertMayWait(memory: ReadMemory | undefined): void {
  assert(memory === undefined || memory.reservedBytes === 0, 'a long poll must not hold reserved memory')
}
