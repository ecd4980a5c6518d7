/** Tests that reading ahead never changes a result, and that its extra I/O and memory are limited. */
import t from 'tap'
import { baseOffset, nextOffset } from '../../../../lib/common/record-batch.ts'
import { ReadAhead } from '../../../../lib/node/broker/fetch/read-ahead.ts'
import { appendOne, openTestStore, partition, readAll, tinyLimits } from '../../../storage/stores.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../../support/seed.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'

t.test('every read returns what the log returns, whatever has changed since the previous read', async (t) => {
  let prefetched = 0
  for (let seed = chooseSeed(); seed < chooseSeed() + rounds(10); seed++) {
    const random = seeded(seed)
    const store = await openTestStore(undefined, { tailCacheBytes: 0, limits: tinyLimits })
    const log = await store.logs.open(partition(1))
    const append = async (count: number) => {
      for (let i = 0; i < count; i++) await appendOne(log, { payload: random.bytes(random.pick([50, 100, 100, 400])) })
    }
    const read = log.read.bind(log)
    let starts: number[] = []
    log.read = (from, limits) => (starts.push(from), read(from, limits))
    const readAhead = new ReadAhead({ monotonic: () => 0 })
    await append(40)
    let [from, limits] = [0, { maxBytes: 400, endOffset: log.logEndOffset, atLeastOne: true }]
    const changes = [
      () => append(5),
      () => log.truncateTo(from + random.below(3)).then(() => append(15)),
      () => log.deleteTo(Math.min(log.logEndOffset, from + random.below(2))),
      async () => {
        const [batch] = await readAll(log, from, 1, Math.min(from + 1, log.logEndOffset)).catch(() => [])
        if (batch !== undefined) await log.replace(baseOffset(batch), nextOffset(batch), [tinyBatch({ base: from })])
      },
      () => (limits = { ...limits, maxBytes: random.pick([300, 400, 700]) }),
      () => (limits = { ...limits, endOffset: Math.min(log.logEndOffset, from + 1 + random.below(6)) }),
      () => (limits = { ...limits, endOffset: log.logEndOffset }),
    ]
    const differences = []
    for (let step = 0; step < 300; step++) {
      if (random.below(2) === 0) await random.pick(changes)()
      starts = []
      limits = { ...limits, endOffset: Math.min(limits.endOffset, log.logEndOffset) }
      const [actual, expected] = [await readAhead.read(log, from, limits), await read(from, limits)]
      const [got, wanted] = [actual, expected].map(({ batches, ...rest }) => JSON.stringify([batches, rest]))
      if (got !== wanted) differences.push({ step, from, limits, ends: [actual.nextOffset, expected.nextOffset] })
      if (!starts.includes(from)) prefetched++
      from = actual.sizeBytes > 0 ? actual.nextOffset : log.logStartOffset
      if (actual.sizeBytes === 0) await append(5).then(() => (limits = { ...limits, endOffset: log.logEndOffset }))
    }
    t.strictSame(differences, [], repeatRoundCommand(seed))
    await store.close()
  }
  t.ok(prefetched >= 30 * rounds(10), `${prefetched} results had been read in advance`)
})

/** Returns a consumer of an endless log. Each read returns one offset. */
function consumer(readAhead: ReadAhead, maxBytes = 1 << 20) {
  const log = {
    revision: 0,
    logStartOffset: 0,
    failsAt: -1,
    batchBytes: 1,
    reads: [] as number[],
    async read(from: number, limits) {
      if (log.batchBytes > limits.maxBytes && !limits.atLeastOne) return { batches: [], sizeBytes: 0, nextOffset: from }
      log.reads.push(from)
      if (from === log.failsAt) throw new Error('corrupt')
      return { batches: [], sizeBytes: log.batchBytes, nextOffset: from + 1 }
    },
  }
  const fetch = async (...offsets: number[]) => {
    for (const from of offsets) await readAhead.read(log, from, { maxBytes, endOffset: 100, atLeastOne: true })
    return log.reads.splice(0)
  }
  return { log, fetch }
}

t.test('reads ahead only for a consumer that continues within a second, and not beyond the end', async (t) => {
  let now = 0
  const { fetch } = consumer(new ReadAhead({ monotonic: () => now }))
  t.strictSame(await fetch(50, 40, 0), [50, 40, 0])
  now += 999
  t.strictSame(await fetch(1), [1, 2])
  t.strictSame(await fetch(2, 3), [3, 4])
  now += 1000
  t.strictSame(await fetch(4), [4])
  t.strictSame(await fetch(97, 98, 99), [97, 98, 99])
})

t.test('does not read ahead a batch that exceeds the limit of the consumer', async (t) => {
  const { log, fetch } = consumer(new ReadAhead({ monotonic: () => 0 }), 1000)
  log.batchBytes = 1001
  t.strictSame(await fetch(0, 1, 2), [0, 1, 2])
})

t.test('a failed read ahead is repeated and reported by the read of the consumer', async (t) => {
  const { log, fetch } = consumer(new ReadAhead({ monotonic: () => 0 }))
  log.failsAt = 2
  t.strictSame(await fetch(0, 1), [0, 1, 2])
  t.equal(await fetch(2).catch(({ message }) => message), 'corrupt')
  t.strictSame(log.reads, [2])
})

t.test('reads at most 8 MiB ahead, and tracks at most 256 consumers', async (t) => {
  for (const [maxBytes, limit] of [
    [1 << 20, 8],
    [(8 << 20) + 1, 0],
    [1, 256],
  ]) {
    let now = 0
    const readAhead = new ReadAhead({ monotonic: () => now })
    const countServed = async () => {
      let served = 0
      for (let i = 0; i < 300; i++) if ((await consumer(readAhead, maxBytes).fetch(0, 1)).includes(2)) served++
      return served
    }
    t.equal(await countServed(), limit)
    now += 1000
    t.equal(await countServed(), limit, 'expired reads free their reservations')
  }
})
