/**
 * The sizes that all nodes and clients of a process share. The cluster simulator supplies its own version of this
 * module, with sizes that a short history reaches. Limits of a single node are in `NodeLimits`.
 */

/** Smaller buffers are not pooled. */
export const smallestPooledBytes = 16 << 10
/** The size of the buffer for chunks that are not read directly into their frame. */
export const readBufferBytes = 64 << 10
/** Socket writes of at most this total size are copied together, which is cheaper than a vectored write. */
export const joinedBytes = 4000
/** The minimum value of segment.bytes. */
export const minSegmentBytes = 1048576
/** The step sizes of a compaction round. They are small, because appends wait for reads and replacements. */
export const cleaningSizes = { readBytes: 256 << 10, replacementBytes: 512 << 10 }
/** Fetching random bytes in bulk is much cheaper than fetching them for each UUID. */
export const uuidsPerFetch = 256
