/**
 * The tail cache keeps the newest batches of logs that are being read. A log releases the memory of all other batches,
 * and the rollback state of stored appends.
 */
import { deepStrictEqual, throws } from 'node:assert'
import { setImmediate } from 'node:timers/promises'
import fc from 'fast-check'
import t from 'tap'
import { release, retain, takeBuffer } from '../../../lib/common/buffer-pool.ts'
import type { StoredLog } from '../../../storage/log/stored-log.ts'
import { batchOverheadBytes, CachedTail, TailCache } from '../../../storage/log/tail-cache.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { collectGarbage } from '../../support/memory.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { hostedLog, pairAt } from './hosted-log.ts'
import { appendOne, openTestStore, partition } from '../stores.ts'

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
  collectGarbage()
  const alive = buffers.flatMap((buffer, i) => (buffer.deref() === undefined ? [] : [i]))
  t.strictSame(alive, [40, 41, 42, 43, 44, 45, 46, 47, 48, 49])
  t.equal(tail.firstOffset, 40)
  t.equal([...tail.from(0)].length, 10)
})

t.test('small batches keep no more memory alive than the limit, whatever they are views of', async (t) => {
  const limit = 8 << 20
  const used = async (): Promise<number> => {
    // The memory of buffers is freed some time after a collection.
    for (let i = 0; i < 3; i++) await setImmediate(collectGarbage())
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

/** Batches below this size are copied. */
const smallBytes = 10

/** Returns the memory that batches take: small ones with their overhead, and large ones with their allocation. */
function memoryOf(batches): number {
  const allocations = new Set(
    batches.filter(({ bytes }) => bytes.length >= smallBytes).map(({ bytes }) => bytes.buffer),
  )
  const small = batches.filter(({ bytes }) => bytes.length < smallBytes)
  return 500 * allocations.size + small.reduce((sum, { bytes }) => sum + bytes.length + 256, 0)
}

t.test('the cache evicts its oldest stored batches, and keeps nothing stored of a log without readers', async (t) => {
  await checkCombinations(t, { round: range(rounds(6)) }, ({ round }) => {
    const random = seeded(chooseSeed() + round)
    const maxBytes = [0, 1500, 3000][round % 3]
    const cache = new TailCache(maxBytes, smallBytes)
    const logs = range(2).map(() => ({
      tail: new CachedTail(),
      cached: [],
      end: 0,
      readTo: 0,
      keptFrom: 0,
      isRead: true,
    }))
    const [counted, positions] = [[], { next: 0, stored: 0 }]
    let allocation = Buffer.alloc(500)
    for (const step of range(500)) {
      const [log, action] = [random.pick(logs), random.below(20)]
      const keep = (isKept) => (log.cached = log.cached.filter(isKept))
      if (action < 10) {
        if (random.below(2) === 0) allocation = Buffer.alloc(500, step)
        const bytes = allocation.subarray(0, random.pick([3, 9, 10, 11]))
        const batch = { log, base: log.end, end: (log.end += 2), position: positions.next++, bytes }
        cache.add(log.tail, batch.base, batch.end, batch.position, bytes)
        log.cached.push(batch)
        log.appendedTo = log.end
        if (log.isRead) counted.push(batch)
        else log.keptFrom = log.end
      } else if (action < 13) {
        log.tail.noteRead()
        Object.assign(log, { isRead: true, readTo: log.appendedTo ?? 0 })
      } else if (action < 14) {
        log.end = Math.max(0, log.end - 2 * random.below(3))
        log.tail.truncateTo(log.end)
        keep(({ end }) => end <= log.end)
        log.keptFrom = Math.min(log.keptFrom, log.end)
      } else if (action < 15) {
        const offset = log.end - random.below(8)
        log.tail.dropBelow(offset)
        keep(({ base }) => base >= offset)
      } else {
        positions.stored = Math.max(positions.stored, positions.next - random.below(3))
        const isStored = ({ position }) => position < positions.stored
        for (const one of logs) {
          one.tail.stored(one.cached.findLast(isStored)?.end ?? 0)
          // The cache holds consecutive batches, so a batch that it drops takes the earlier ones with it.
          const last = one.cached.findLastIndex(
            (batch) => isStored(batch) && !(one.isRead && batch.base >= one.keptFrom),
          )
          one.cached = one.cached.slice(last + 1)
        }
        cache.evict(positions.stored)
        while (memoryOf(counted) > maxBytes && (isStored(counted[0]) || !counted[0].log.cached.includes(counted[0]))) {
          const { log: owner, base } = counted[0]
          if (owner.cached[0] === counted.shift() && owner.cached.shift() && base >= owner.readTo) owner.isRead = false
        }
      }
      const from = log.end - random.below(6)
      const describe = (batches) => [...batches].map(({ base, bytes }) => `${base}: ${bytes.length} of ${bytes[0]}`)
      deepStrictEqual(describe(log.tail.from(from)), describe(log.cached.filter(({ end }) => end > from)))
      deepStrictEqual(
        [log.tail.firstOffset, log.tail.hasReaders, cache.bytes],
        [log.cached[0]?.base, log.isRead, memoryOf(counted)],
      )
    }
  })
})

t.test('a long sequence of appends leaves exactly the newest batches', async (t) => {
  await checkCombinations(t, { kept: [1, 30, 300] }, ({ kept }) => {
    const [cache, tail] = [new TailCache(kept * 257, smallBytes), new CachedTail()]
    for (const offset of range(700)) {
      cache.add(tail, offset, offset + 1, offset, Buffer.of(offset))
      tail.noteRead()
      tail.stored(offset + 1)
      cache.evict(offset + 1)
      deepStrictEqual([tail.firstOffset, tail.from(0).next().value.base], Array(2).fill(Math.max(0, offset + 1 - kept)))
    }
    throws(() => tail.dropOldest({}), /in order/)
  })
})

t.test('small batches are copied into shared chunks, and large ones are retained until they are evicted', async (t) => {
  const [cache, tail] = [new TailCache(0, smallBytes), new CachedTail()]
  for (const offset of range(11)) cache.add(tail, offset, offset + 1, offset, Buffer.alloc(8))
  t.strictSame(
    [...tail.from(0)].map(({ bytes }) => [bytes.byteOffset, bytes.buffer.byteLength]),
    range(11).map((i) => [(8 * i) % 80, 80]),
  )
  const pooled = takeBuffer(16 << 10)
  cache.add(tail, 11, 12, 11, pooled)
  release(pooled)
  retain(pooled)
  cache.evict(12)
  release(pooled)
  throws(() => retain(pooled), /released/)
})

t.test(
  'an allocation is counted until the last of its batches is evicted, and counts again if it is reused',
  async (t) => {
    const [cache, tail, allocation] = [new TailCache(0, smallBytes), new CachedTail(), Buffer.alloc(500)]
    const sizes = range(2).flatMap((round) => {
      for (const at of [2 * round, 2 * round + 1]) cache.add(tail, at, at + 1, at, allocation)
      tail.noteRead()
      return [1, 2].map((count) => cache.evict(2 * round + count) ?? cache.bytes)
    })
    t.strictSame(sizes, [500, 0, 500, 0])
  },
)

async function areAlive(references: readonly WeakRef<object>[]): Promise<boolean[]> {
  // A WeakRef keeps its target until the current job has ended.
  await setImmediate()
  collectGarbage()
  return references.map((reference) => reference.deref() !== undefined)
}

t.test(
  'the previous state of a producer is kept only until the append that replaced it is stored and committed',
  async (t) => {
    const logs = [4, 6].map(() => hostedLog([]).log)
    const states = logs.flatMap((log, i) => {
      const references = range(3).map((n) => {
        log.write([pairAt(2 * n, { producerId: 1, producerEpoch: 0, sequence: 2 * n })], () => {})
        return new WeakRef(log.producers.get(1))
      })
      log.stored([4, 6][i])
      log.replicated(6)
      return references
    })
    t.strictSame(await areAlive(states), [false, true, true, false, false, true])
    t.strictSame(
      logs.map(({ storedEndOffset }) => storedEndOffset),
      [4, 6],
    )
  },
)
