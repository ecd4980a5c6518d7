/** A follower appends batches that are in pooled memory, which is overwritten as soon as they are stored. */
import t from 'tap'
import { ReusableMemory } from '../../lib/common/reusable-memory.ts'
import { tinyBatch } from '../support/tiny-batch.ts'
import { openTestStore, partition, readAll } from './stores.ts'

const limits = { maxBytes: 1 << 20, endOffset: Infinity, atLeastOne: true }

for (const [title, tailCacheBytes] of [
  ['a cache that keeps them', 16 << 20],
  ['no cache', 0],
])
  t.test(`pooled batches stay intact after their memory is reused, with ${title}`, async (t) => {
    const store = await openTestStore(undefined, { tailCacheBytes })
    t.teardown(() => store.close())
    const log = await store.logs.open(partition(1))
    const pool = new ReusableMemory()
    const batches = [0, 1, 2, 3].map((base) => tinyBatch({ base, payload: Buffer.alloc(100_000, base + 1) }))
    const buffers = new Set()
    let readEarly
    for (const [base, batch] of batches.entries()) {
      const pooled = pool.take(batch.length)
      buffers.add(pooled.buffer)
      batch.copy(pooled)
      const stored = log.append([pooled])
      if (base === 2) readEarly = log.readCached(base, limits).batches
      await stored
    }
    t.equal(buffers.size, 1, 'the store releases each batch')
    t.ok(readEarly[0].equals(batches[2]), 'a batch that was read before it was stored is intact')
    t.ok(Buffer.concat(await readAll(log)).equals(Buffer.concat(batches)), 'the log is intact')
  })
