/** The sizes and delays of a store. Tests and the simulator lower them, so that a little data reaches every limit. */
import type { Millis } from '../lib/common/ids.ts'

/** The limits of a store. None of them is part of the disk format. */
export interface StoreLimits {
  /** The number of batches in an index page. */
  readonly pageEntries: number
  /** The number of index pages in a group. */
  readonly groupPages: number
  /** The capacity of the cache of index pages. */
  readonly cachedPages: number
  /** The number of producers in a chunk of a producer snapshot. */
  readonly chunkProducers: number
  /** The tail cache copies batches below this size. */
  readonly copyBelowBytes: number
  /** The size at which a segment continues in a new file. It bounds the cost of rewriting a file. */
  readonly fileBytes: number
  /** The number of batches at which a segment continues in a new file. It bounds the index update after a rewrite. */
  readonly fileBatches: number
  /** A file below this size is merged with its neighbours, and may continue with the next segment. */
  readonly smallFileBytes: number
  /** The journal size that starts a drain if few logs are active. With many logs, it is up to 16 times as large. */
  readonly drainBytes: number
  /** The maximum delay between a write or a deletion and the start of a drain. */
  readonly drainDelayMs: Millis
  /** The maximum delay between a deletion and the rewrite of a file that still contains mostly live batches. */
  readonly erasureMs: Millis
  /** The part of the journal that the drain holds in memory. With many logs, it is up to 16 times as large. */
  readonly copyBytes: number
  /** The drain's share of the node's memory, which limits that part. */
  readonly maxCopyBytes: number
  /** The size from which a batch counts as large. */
  readonly directBatchBytes: number
  /** A log switches to direct writes after this much data in large batches. */
  readonly directAfterBytes: number
}

export const defaultLimits: StoreLimits = {
  pageEntries: 128,
  groupPages: 256,
  cachedPages: 256,
  chunkProducers: 64,
  copyBelowBytes: 32 << 10,
  fileBytes: 64 << 20,
  fileBatches: 1 << 16,
  smallFileBytes: 256 << 10,
  drainBytes: 64 << 20,
  drainDelayMs: 45_000,
  erasureMs: 3_600_000,
  copyBytes: 8 << 20,
  maxCopyBytes: 128 << 20,
  directBatchBytes: 8 << 10,
  directAfterBytes: 2 << 20,
}
