/** Reads into pooled buffers, so that a failed read leaves no buffer without an owner. */
import { type Buffers, release, releaseAll, takeBuffer, viewOf } from '../../lib/common/buffer-pool.ts'

/**
 * The largest reads use only two of the pool's sizes. A share group's reads vary with its consumers' demand, and would
 * otherwise allocate several megabytes for each size in between.
 */
function capacityFor(bytes: number): number {
  return bytes <= 2 << 20 ? bytes : bytes <= 4 << 20 ? 4 << 20 : Math.max(bytes, 8 << 20)
}

/** Takes a buffer, and returns the part that `read` has filled. If `read` fails, the buffer returns to the pool. */
export async function readInto(bytes: number, read: (memory: Buffer) => number | Promise<number>): Promise<Buffer> {
  const memory = viewOf(takeBuffer(capacityFor(bytes)), 0, bytes)
  try {
    return viewOf(memory, 0, await read(memory))
  } catch (error) {
    release(memory)
    throw error
  }
}

/** Like `Promise.all`, but if one read fails, the results of the other reads are released. */
export function joinReads<T extends Buffers>(reads: readonly Promise<T>[]): Promise<T[]> {
  const joined = Promise.all(reads)
  joined.catch(() => {
    for (const read of reads) void read.then(releaseAll, () => undefined)
  })
  return joined
}
