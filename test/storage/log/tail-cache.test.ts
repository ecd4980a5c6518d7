/** Compares the tail cache with a plain list, and tests how it holds the memory of its batches. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { release, retain, takeBuffer } from '../../../lib/common/buffer-pool.ts'
import { CachedTail, TailCache } from '../../../storage/log/tail-cache.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { range } from '../call-trace.ts'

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
