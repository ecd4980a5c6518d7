/** Default fields of requests to a broker. */

/** A Fetch that does not wait, without its partitions. */
export const plainFetch = { maxWaitMs: 0, minBytes: 1, maxBytes: 1 << 20, isolation: 'readUncommitted', rack: '' } as const
