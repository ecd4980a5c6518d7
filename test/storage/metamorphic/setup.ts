/** The limits of a store and the speed of its disk, none of which may change the result of any operation. */
import type { StoreOptions } from '../../../storage/open.ts'
import { seeded } from '../../support/seed.ts'

export interface Setup {
  readonly seed: number
  readonly options: Partial<StoreOptions>
  /** The disk operations that are sometimes very slow, so that other operations overtake them. */
  readonly slow: readonly string[]
}

/** The setup whose results all others must match. It never drains, and keeps all batches in its cache. */
export const plainSetup: Setup = { seed: 0, options: { defersDrain: true, tailCacheBytes: 1 << 30 }, slow: [] }

export function drawSetup(seed: number): Setup {
  const { pick } = seeded(seed)
  const limits = {
    pageEntries: pick([2, 5, 128]),
    groupPages: pick([2, 3, 256]),
    cachedPages: pick([4, 256]),
    fileBytes: pick([3000, 20_000, 64 << 20]),
    fileBatches: pick([3, 20, 1 << 16]),
    smallFileBytes: pick([0, 2000, 256 << 10]),
    drainBytes: pick([20_000, 200_000, 64 << 20]),
    copyBytes: pick([8000, 100_000, 8 << 20]),
    erasureMs: pick([0, 3_600_000]),
    directBatchBytes: pick([0, 700, 700, 1 << 30]),
    directAfterBytes: pick([0, 3000, 20_000]),
  }
  const options = {
    limits,
    format: pick([3, 4, 4, 4, 4] as const),
    tailCacheBytes: pick([0, 0, 5000]),
    journalFileBytes: pick([2000, 20_000, 8 << 20]),
    checkpointBytes: pick([5000, 100_000, 32 << 20]),
  }
  const slow = pick([[], ['journal write'], ['segments sync'], ['segments write', 'index write'], ['read']])
  return { seed, options, slow }
}
