/** The tail cache keeps the newest batches of logs that are being read, and releases the memory of all others. */
import { setImmediate } from 'node:timers/promises'
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import fc from 'fast-check'
import t from 'tap'
import type { StoredLog } from '../../storage/log/stored-log.ts'
import { batchOverheadBytes, CachedTail, TailCache } from '../../storage/log/tail-cache.ts'
import { chooseSeed } from '../support/seed.ts'
import { appendOne, openTestStore, partition } from './stores.ts'

setFlagsFromString('--expose-gc')
const collect = runInNewContext('gc') as () => void

t.test('evicted batches are garbage collected', async (t) => {
  const size = 40_000
  const cache = new TailCache(10 * size)
  const tail = new CachedTail()
  const buffers: WeakRef<ArrayBufferLike>[] = []
  for (let i = 0; i < 50; i++) {
    const bytes = Buffer.alloc(size, i)
    buffers.push(new WeakRef(bytes.buffer))
    cache.add(tail, i, i + 1, i, bytes)
    tail.noteRead()
    cache.evict(i + 1)
  }
  // A WeakRef keeps its target until the current job has ended.
  await setImmediate()
  collect()
  const alive = buffers.flatMap((buffer, i) => (buffer.deref() === undefined ? [] : [i]))
  t.strictSame(alive, [40, 41, 42, 43, 44, 45, 46, 47, 48, 49])
  t.equal(tail.firstOffset, 40)
  t.equal([...tail.from(0)].length, 10)
})

t.test('small batches keep no more memory alive than the limit, whatever they are views of', async (t) => {
  const limit = 8 << 20
  const used = async (): Promise<number> => {
    // The memory of buffers is freed some time after a collection.
    for (let i = 0; i < 3; i++) await setImmediate(collect())
    const { heapUsed, arrayBuffers } = process.memoryUsage()
    return heapUsed + arrayBuffers
  }
  const before = await used()
  const [cache, tail] = [new TailCache(limit), new CachedTail()]
  for (let offset = 0; offset < 200_000; offset++) {
    // A node allocates a response between any two batches.
    Buffer.allocUnsafe(1000)
    cache.add(tail, offset, offset + 1, offset, Buffer.allocUnsafe(100))
    tail.noteRead()
    cache.evict(offset + 1)
  }
  const bytes = (await used()) - before
  t.ok(bytes < 1.25 * limit, `${bytes} bytes are in use for a cache of ${cache.bytes}`)
})

t.test('a log without readers leaves the cache space to other logs', async (t) => {
  const size = 100
  const cache = new TailCache(10 * (size + batchOverheadBytes))
  const [read, unread] = [new CachedTail(), new CachedTail()]
  let position = 0
  const append = (tail: CachedTail, offset: number): void => {
    cache.add(tail, offset, offset + 1, position++, Buffer.alloc(size))
    tail.stored(offset + 1)
    cache.evict(position)
  }
  for (let offset = 0; offset < 30; offset++) {
    append(read, offset)
    read.noteRead()
    append(unread, offset)
  }
  t.equal(read.firstOffset, 20, 'the log that is read gets the whole cache')
  t.equal(unread.firstOffset, undefined)

  for (const offset of [30, 31]) cache.add(unread, offset, offset + 1, position++, Buffer.alloc(size))
  unread.stored(31)
  t.equal(unread.firstOffset, 31, 'batches that are not stored yet stay cached')
  unread.noteRead()
  append(unread, 32)
  t.equal(unread.firstOffset, 32, 'after a read, new batches stay again')
})

t.test('the tail cache stays within its limit when a log gets its first reader during a write', async (t) => {
  const store = await openTestStore(undefined, { tailCacheBytes: 100_000 })
  t.teardown(() => store.close())
  const log = (await store.logs.open(partition(1))) as StoredLog
  const payload = Buffer.alloc(10_000)
  for (let i = 0; i < 20; i++) await appendOne(log, { payload })
  const writing = appendOne(log, { payload })
  log.readCached(0, { maxBytes: 1, endOffset: 1, atLeastOne: true })
  await writing
  t.equal(log.tail.firstOffset, undefined, 'the batch that the cache did not count is dropped when it is stored')
  for (let i = 0; i < 50; i++) {
    await appendOne(log, { payload })
    log.readCached(log.logEndOffset, { maxBytes: 1, endOffset: log.logEndOffset, atLeastOne: true })
  }
  t.equal([...log.tail.from(0)].length, 9)
})

t.test('the cache limit holds for stored batches in any order of appends, reads and truncations', async (t) => {
  const [size, maxBatches] = [100, 5]
  const step = fc.record({
    action: fc.constantFrom('append', 'append', 'append', 'store', 'store', 'read', 'truncate'),
    log: fc.nat(2),
  })
  const property = fc.property(fc.array(step, { minLength: 200, maxLength: 300 }), (steps) => {
    const cache = new TailCache(maxBatches * (size + batchOverheadBytes))
    const logs = [0, 1, 2].map(() => ({ tail: new CachedTail(), end: 0 }))
    let position = 0
    for (const { action, log: index } of steps) {
      const log = logs[index] as (typeof logs)[0]
      if (action === 'append') cache.add(log.tail, log.end, ++log.end, position++, Buffer.alloc(size))
      else if (action === 'read') log.tail.noteRead()
      else if (action === 'truncate') log.tail.truncateTo((log.end = Math.max(0, log.end - 1)))
      else {
        for (const { tail, end } of logs) tail.stored(end)
        cache.evict(position)
        if (logs.flatMap(({ tail }) => [...tail.from(0)]).length > maxBatches) return false
      }
    }
    return true
  })
  t.doesNotThrow(() => fc.assert(property, { seed: chooseSeed() }))
})

t.test('the cache counts the whole request buffer that a batch keeps in memory', async (t) => {
  const [batchBytes, requestBytes] = [40_000, 1_000_000]
  const cache = new TailCache(3 * requestBytes)
  const tail = new CachedTail()
  for (let offset = 0; offset < 20; offset += 2) {
    const request = Buffer.alloc(requestBytes)
    for (const i of [0, 1])
      cache.add(tail, offset + i, offset + i + 1, offset + i, request.subarray(i * batchBytes, (i + 1) * batchBytes))
    tail.noteRead()
    cache.evict(offset + 2)
  }
  t.equal(tail.firstOffset, 14, 'the batches of three requests are left')
  t.equal(cache.bytes, 3 * requestBytes)
})
