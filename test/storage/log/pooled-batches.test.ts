/** Batches arrive in pooled memory, which is overwritten as soon as the store and its readers have released it. */
import t from 'tap'
import { forfeit, poisonReleasedBuffers, release, takeBuffer, unpooled } from '../../../lib/common/buffer-pool.ts'
import { range } from '../../support/range.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { openTestStore, partition, readAll } from '../stores.ts'

poisonReleasedBuffers()

const limits = { maxBytes: 1 << 20, endOffset: Infinity, atLeastOne: true }

for (const [title, tailCacheBytes, bufferCount] of [
  ['a cache that keeps them', 16 << 20, 4],
  // The early reader keeps one buffer.
  ['no cache', 0, 2],
])
  t.test(`pooled batches stay intact after their memory is reused, with ${title}`, async (t) => {
    const store = await openTestStore(undefined, { tailCacheBytes })
    t.teardown(() => store.close())
    const log = await store.logs.open(partition(1))
    const batches = [0, 1, 2, 3].map((base) => tinyBatch({ base, payload: Buffer.alloc(100_000, base + 1) }))
    const buffers = new Set()
    let readEarly
    for (const [base, batch] of batches.entries()) {
      const pooled = takeBuffer(batch.length)
      buffers.add(pooled.buffer)
      batch.copy(pooled)
      const stored = log.append([pooled])
      release(pooled)
      if (base === 2) readEarly = log.readCached(base, limits).batches
      await stored
    }
    t.equal(buffers.size, bufferCount, 'the store releases the batches that it no longer needs')
    t.ok(readEarly[0].equals(batches[2]), 'a batch that was read before it was stored is intact')
    t.ok(Buffer.concat(await readAll(log)).equals(Buffer.concat(batches)), 'the log is intact')
  })

t.test('each batch of a read from disk stays intact until it is released itself', async (t) => {
  const store = await openTestStore(undefined, { tailCacheBytes: 0 })
  t.teardown(() => store.close())
  const log = await store.logs.open(partition(1))
  // Small batches are read as one range.
  const written = range(50).map((base) => tinyBatch({ base, payload: Buffer.alloc(500, base) }))
  await log.append(written)
  const { batches } = await log.read(0, limits)
  t.ok(Buffer.concat(batches.map(unpooled)).equals(Buffer.concat(written)))
  t.notOk(batches[0].equals(written[0]), 'the last release returns the memory to the pool')
})

t.test('a forfeited buffer is never reused, whatever its other holders do', async (t) => {
  const bytes = takeBuffer(100_000).fill(1)
  forfeit(bytes)
  release(bytes)
  t.not(takeBuffer(100_000).buffer, bytes.buffer)
  t.ok(bytes.equals(Buffer.alloc(100_000, 1)))
})
