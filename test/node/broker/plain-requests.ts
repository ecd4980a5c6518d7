/** Default fields of requests to a broker, and of its topics. */

/** A Fetch that does not wait, without its partitions. */
export const plainFetch = {
  maxWaitMs: 0,
  minBytes: 1,
  maxBytes: 1 << 20,
  isolation: 'readUncommitted',
  rack: '',
} as const

/** The config of a topic that is compacted as soon as it has a few dirty records. */
export const eagerCompaction = { compacted: true, deletes: false, minCleanableDirtyRatio: 0.01 } as const
