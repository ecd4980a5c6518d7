/** Tests reads, timestamp searches and verifications of a log, with corruption and with concurrent changes. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { baseOffset } from '../../../lib/common/record-batch.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { checkBatch } from '../../../storage/journal/batch-check.ts'
import { unknownEnd } from '../../../storage/log/log-state.ts'
import { verifyLog } from '../../../storage/log/verification.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects, containing } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { topicId } from '../stores.ts'
import { hideOnce, hostedLog, pairAt } from './hosted-log.ts'

const everything = { maxBytes: 1e6, endOffset: 100, atLeastOne: true }
const pairsAt = (...bases) => bases.map((base) => pairAt(base))
const basesOf = (reading) =>
  reading.then(
    ({ batches }) => batches.map((batch) => baseOffset(batch)),
    ({ message }) => /offsets .* are damaged: [^.]*/.exec(message)?.[0] ?? message,
  )

t.test('a read returns the whole batches that fit its limits, from the disk and from the cache', async (t) => {
  const bases = [0, 2, 4, 8, 12, 14]
  const { log } = hostedLog(pairsAt(...bases.slice(0, 4)))
  await log.append(pairsAt(...bases.slice(4)))
  const choices = { from: [0, 3, 6, 10, 12, 15, 16], endOffset: [4, 9, 10, 12, 14, 16], maxBytes: [99, 100, 200, 600] }
  await checkCombinations(t, { ...choices, atLeastOne: booleans }, async ({ from, ...limits }) => {
    const count = Math.max(Math.floor(limits.maxBytes / 100), Number(limits.atLeastOne))
    const found = bases.filter((base) => base + 2 > from && base + 2 <= limits.endOffset).slice(0, count)
    const slice = { batches: pairsAt(...found), sizeBytes: 100 * found.length, nextOffset: found.at(-1) + 2 || from }
    deepStrictEqual(await log.read(from, limits), slice)
    deepStrictEqual(log.readCached(from, limits), from >= 12 ? slice : undefined)
  })
})

t.test('a read loads no index page beyond its end offset, and nothing below the log start', async (t) => {
  const { log, index, state } = hostedLog(pairsAt(0, 2, 4, 6, 8))
  t.strictSame([await basesOf(log.read(0, { ...everything, endOffset: 4 })), index.reads], [[0, 2], 'dp'])
  t.strictSame(log.readCached(10, everything), { batches: [], sizeBytes: 0, nextOffset: 10 })
  state.raiseStart(2)
  t.strictSame(await log.read(1, everything), { batches: [], sizeBytes: 0, nextOffset: 1 })
})

t.test('a read stops before a corrupt or lost batch, and fails with its offsets if no batch precedes it', async (t) => {
  const damage = [
    [({ journal }) => journal.delete(3), 'offsets 6 to 7 are damaged: the batch is missing'],
    [({ journal }) => journal.set(3, pairAt(6).fill(1, 99)), 'offsets 6 to 7 are damaged: the checksum does not match'],
    [
      ({ journal }) => journal.set(3, pairAt(6).subarray(1)),
      'offsets 6 to 7 are damaged: the batch has 99 bytes instead of 100',
    ],
    [({ state }) => state.lose(6, 8), 'offsets 6 to 7 are damaged: stored batches are missing'],
  ]
  await checkCombinations(t, { damage, from: [0, 4, 6, 7, 8] }, async ({ damage: [apply, message], from }) => {
    const hosted = hostedLog(pairsAt(0, 2, 6, 8))
    await hosted.log.append(pairsAt(10))
    apply(hosted)
    deepStrictEqual(await basesOf(hosted.log.read(from, everything)), { 0: [0, 2], 8: [8, 10] }[from] ?? message)
  })
  const { log, state } = hostedLog(pairsAt(0, 2))
  await log.append(pairsAt(6))
  state.lose(6, unknownEnd)
  t.strictSame(await basesOf(log.read(0, everything)), [0, 2], 'cached batches of a lost range are not added')
  await assertRejects(
    t,
    log.read(4, { ...everything, endOffset: 6 }),
    containing(`partition 0 of topic ${topicId(1)}: offsets from 6 on are damaged`),
  )
})

t.test('a read is repeated only if the batches that it has located change', async (t) => {
  const fail = () => Promise.reject(new StorageError('io', 'failed'))
  const moved = ({ log, journal }, position) => {
    log.relocated()
    hideOnce(journal, position)
  }
  // The read covers the offsets [4, 8).
  const row = [
    [({ log }) => log.replace(0, 4, []), [4, 6], 1],
    [({ log }) => log.replace(8, 10, []), [4, 6], 1],
    [({ log }) => log.replace(2, 6, []), [6, 8], 2],
    [({ log }) => log.replace(6, 8, []), [4, 8], 2],
    [({ log }) => log.truncateTo(6), [4], 2],
    [({ log }) => log.deleteTo(4), [4, 6], 1],
    [({ log }) => log.deleteTo(5), [], 1],
    [({ log }) => log.relocated(), [4, 6], 1],
    [(hosted) => moved(hosted, 3), [4, 6], 2],
    [(hosted) => moved(hosted, 4), [4, 6], 2],
    [({ log }) => log.deleteTo(4).then(fail), 'failed', 1],
    [({ log }) => log.deleteTo(5).then(fail), [], 1],
  ]
  await checkCombinations(t, { row }, async ({ row: [change, expected, reads] }) => {
    const hosted = hostedLog(pairsAt(0, 2, 4, 6, 8, 10))
    hosted.trace.during['read 4,6'] = () => change(hosted)
    deepStrictEqual(await basesOf(hosted.log.read(4, { ...everything, maxBytes: 200 })), expected)
    deepStrictEqual((await hosted.trace.settled()).filter((call) => call.startsWith('read')).length, reads)
  })
})

t.test('a read does not skip batches that are evicted from the cache meanwhile', async (t) => {
  await checkCombinations(t, { from: [0, 2] }, async ({ from }) => {
    const { log, host, trace } = hostedLog(pairsAt(0))
    await log.append(pairsAt(4, 6))
    trace.during[from === 0 ? 'read 0' : 'read '] = () => host.cache.evict(3)
    deepStrictEqual(await basesOf(log.read(from, everything)), from === 0 ? [0] : [4, 6])
  })
})

t.test('timestamp searches find the same batches as a scan, and skip the pages that cannot match', async (t) => {
  const random = seeded(chooseSeed())
  await checkCombinations(t, { round: range(rounds(25)) }, async () => {
    const all = range(13).map((i) => ({ base: 2 * i, timestamp: random.below(8) - 1, isEmpty: random.below(4) === 0 }))
    const { log, state } = hostedLog(
      all.map(({ base, timestamp, isEmpty }) => pairAt(base, { timestamp, ...(isEmpty && { payload: undefined }) })),
    )
    state.raiseStart(random.pick([0, 0, 3, 8]))
    const baseOf = async (search) => (await search)?.readUInt32BE(4)
    for (const end of [4, 9, 10, 16, 26]) {
      const visible = all.filter(({ base, isEmpty }) => !isEmpty && base + 2 > state.startOffset && base < end)
      const wanted = random.below(8)
      const first = visible.find(({ timestamp }) => timestamp >= wanted)
      deepStrictEqual(await baseOf(log.batchForTimestamp(wanted, end)), first?.base)
      const [largest] = visible.filter(({ base }) => base + 2 <= end).sort((a, b) => b.timestamp - a.timestamp)
      deepStrictEqual(await baseOf(log.batchOfMaxTimestamp(end)), largest?.base)
    }
  })
  const rising = (i) => i
  const row = [
    [rising, (log) => log.batchForTimestamp(9, 100), 'dp'],
    [rising, (log) => log.batchForTimestamp(0, 100), 'dp'],
    [rising, (log) => log.batchOfMaxTimestamp(100), 'dp'],
    [rising, (log) => log.batchOfMaxTimestamp(16), 'dp'],
    [rising, (log) => log.batchOfMaxTimestamp(4), 'dp'],
    [(i) => (i === 1 || i > 3 ? 9 : 0), (log) => log.batchForTimestamp(9, 100), 'dp'],
    [(i) => (i === 0 ? 20 : i), (log) => log.batchOfMaxTimestamp(8), 'dp'],
    [(i) => (i === 3 ? 9 : i), (log) => log.batchOfMaxTimestamp(8), 'dp'],
    [() => 5, (log) => log.batchOfMaxTimestamp(100), 'dp'],
  ]
  await checkCombinations(t, { row }, async ({ row: [timestampOf, search, reads] }) => {
    const { log, index } = hostedLog(range(13).map((i) => pairAt(2 * i, { timestamp: timestampOf(i) })))
    await search(log)
    deepStrictEqual(index.reads, reads)
  })
})

t.test('a timestamp search fails at a lost index page, and is repeated after a truncation', async (t) => {
  const search = [(log) => log.batchForTimestamp(1_000_002, 100), (log) => log.batchOfMaxTimestamp(4)]
  await checkCombinations(t, { search, start: [0, 1] }, async ({ search, start }) => {
    const damaged = hostedLog(pairsAt(0, 2, 4))
    damaged.state.startOffset = start
    damaged.index.records.delete(damaged.index.keysOf(table.page)[0])
    deepStrictEqual(await search(damaged.log).catch(({ kind }) => kind), 'corrupt')

    const { log, trace } = hostedLog(pairsAt(0, 2, 4))
    const replacement = pairAt(2, { epoch: 1 })
    trace.during['read 2'] = () => Promise.all([log.truncateTo(2), log.append([replacement])])
    deepStrictEqual(await search(log), replacement)
  })
})

t.test('a timestamp search reads nothing beyond its end offset, and only the batch that it returns', async (t) => {
  const { log, index, trace } = hostedLog([pairAt(0), pairAt(2, { payload: undefined }), ...pairsAt(4, 6, 8)])
  t.strictSame([await log.batchForTimestamp(1_000_002, 4), index.reads], [undefined, 'dp'])
  t.strictSame([await log.batchForTimestamp(0, 100), await trace.settled()], [pairAt(0), ['read 0']])
})

t.test('a read that ends before a lost range or a gap does not report the loss, and adds no later batch', async (t) => {
  const { log, state } = hostedLog(pairsAt(0, 2, 8, 10))
  await log.append(pairsAt(12))
  state.raiseStart(1)
  t.strictSame(await basesOf(log.read(2, { ...everything, maxBytes: 250 })), [2, 8])
  await log.replace(8, 12, [])
  await log.truncateTo(10)
  state.lose(9, 10)
  t.strictSame(await basesOf(log.read(4, { ...everything, endOffset: 8 })), [])
  t.equal(
    await basesOf(log.read(4, { ...everything, endOffset: 9 })),
    'offsets 9 to 9 are damaged: stored batches are missing',
  )
})

t.test('a small cached batch is not returned in place of a stored batch that does not fit', async (t) => {
  const { log } = hostedLog([pairAt(0), pairAt(2, { payload: Buffer.alloc(500) })])
  await log.append(pairsAt(4))
  t.strictSame(await basesOf(log.read(0, { ...everything, maxBytes: 300 })), [0])
})

t.test('a batch that is appended while a read loads its index page is not read from the disk', async (t) => {
  const { log, index, journal } = hostedLog(pairsAt(0, 2, 4))
  index.duringRead = () => {
    index.duringRead = () => undefined
    void log.append(pairsAt(6))
    // The journal has not written the new batch yet.
    journal.delete(4)
  }
  t.strictSame(await basesOf(log.read(0, everything)), [0, 2, 4])
  t.strictSame(log.state.findings, [])
})

t.test('a change outside of a read does not restart it while its index page is loaded', async (t) => {
  const change = [({ state }) => state.raiseStart(1), ({ log }) => log.replace(8, 10, [])]
  await checkCombinations(t, { change }, async (row) => {
    const hosted = hostedLog(pairsAt(0, 2, 4, 6, 8))
    let attempts = 0
    hosted.host.stalls.watch = (attempt) => attempt.finally(() => attempts++)
    hosted.index.duringRead = () => row.change(hosted)
    deepStrictEqual([await basesOf(hosted.log.read(2, { ...everything, maxBytes: 0 })), attempts], [[2], 1])
  })
})

t.test('a timestamp search is not affected by deleted or lost batches that it does not return', async (t) => {
  const { log, state, index } = hostedLog(range(13).map((i) => pairAt(2 * i, { timestamp: i === 0 ? 99 : i })))
  state.startOffset = 4
  t.strictSame([await log.batchOfMaxTimestamp(100), index.reads], [pairAt(24, { timestamp: 12 }), 'ddp'])
  state.lose(4, 6)
  t.strictSame(await log.batchForTimestamp(3, 100), pairAt(6, { timestamp: 3 }))
})

const pairs = (count) => range(count).map((i) => pairAt(2 * i))
const verify = async ({ log, host }, progress = () => {}) =>
  (await verifyLog(log, host, progress)).map(({ from, to }) => [from, to])

t.test('a batch must have its expected size, and at least a header', async (t) => {
  const faultOf = (length, size) => checkBatch(pairAt(0).subarray(0, length), { base: 0, size, epoch: 0 })
  t.strictSame(
    [faultOf(100, 100), faultOf(100, 101), faultOf(60, 60)],
    [undefined, 'the batch has 100 bytes instead of 101', 'the batch has 60 bytes instead of 60'],
  )
})

t.test('a read has at most 1 MiB unless one batch is larger, and the index is read without blocking', async (t) => {
  const row = [
    [[512 << 10, 512 << 10], ['read 0,2']],
    [
      [512 << 10, (512 << 10) + 1],
      ['read 0', 'read 2'],
    ],
    [
      [(1 << 20) + 1, 100],
      ['read 0', 'read 2'],
    ],
  ]
  await checkCombinations(t, { row }, async ({ row: [sizes, reads] }) => {
    const hosted = hostedLog([...sizes, 100].map((size, i) => pairAt(2 * i, { payload: Buffer.alloc(size - 61) })))
    deepStrictEqual(
      [await verify(hosted), await hosted.trace.settled(), hosted.index.reads],
      [[], [...reads, 'read 4'], 'dp'],
    )
  })
})

t.test('a verification skips deleted pages, leaves new batches for later, and repeats a changed page', async (t) => {
  const hosted = hostedLog(pairs(7))
  const { log, state, trace, journal } = hosted
  trace.during['read 0,2'] = () => state.raiseStart(8)
  trace.during['read 8,10'] = () => {
    hideOnce(journal, 5)
    state.index.version++
  }
  trace.during['read 12'] = () => log.write([pairAt(14)], () => {})
  t.strictSame(await verify(hosted), [])
  const reads = (await trace.settled()).filter((call) => call.startsWith('read'))
  t.strictSame(reads, ['read 0,2', 'read 8,10', 'read 8,10', 'read 12', 'read 12'])
})

t.test('a gap between two pages is a fault, and a failed read of the index is an error', async (t) => {
  const hosted = hostedLog(pairs(3))
  const { tail } = hosted.state.index
  hosted.state.index.tail = Object.assign(tail, { firstOffset: 3 })
  t.strictSame(await verify(hosted), [[4, 3]])
  hosted.index.duringRead = () => Promise.reject(new StorageError('io', 'failed'))
  await assertRejects(t, verify(hosted), { kind: 'io' })
})

t.test('batches in different files may have the same address', async (t) => {
  const hosted = hostedLog(pairs(2))
  hosted.state.index.tail.positions.fill(-1)
  hosted.host.batches.read = async (locations) => locations.map(({ base }) => pairAt(base))
  t.strictSame(await verify(hosted), [])
})

t.test('the sizes of a deleted or damaged log are not compared', async (t) => {
  await checkCombinations(t, { dropped: booleans }, async ({ dropped }) => {
    const hosted = hostedLog(pairs(2))
    Object.assign(hosted.state, { dropped, sizeBytes: 1 }).lose(0, 2)
    deepStrictEqual(await verify(hosted), dropped ? [] : [[0, 2]])
  })
})

t.test('no page is verified once there are 1,000 faults', async (t) => {
  await checkCombinations(t, { known: [999, 1000] }, async ({ known }) => {
    const hosted = hostedLog(pairs(1))
    hosted.state.lostRanges = range(known).map((i) => ({ from: 10 + i, to: 11 + i }))
    deepStrictEqual(
      [(await verify(hosted)).length, await hosted.trace.settled()],
      [known, known < 1000 ? ['read 0'] : []],
    )
  })
})

t.test('a missing page at the log start is reported once, and not as a wrong size', async (t) => {
  const hosted = hostedLog(pairs(3))
  const { state, index } = hosted
  state.raiseStart(2)
  index.records.delete(index.keysOf(table.page)[0])
  // A new version makes the cached page outdated.
  state.index.version++
  t.strictSame(await verify(hosted), [[0, 4]])
})

t.test(
  'if compaction has emptied the batch with the largest timestamp, the first of the next largest wins',
  async (t) => {
    const batches = [5, 0, 5, 9, 0].map((timestamp, i) =>
      pairAt(2 * i, { timestamp, ...(i === 3 && { payload: undefined }) }),
    )
    t.strictSame(await hostedLog(batches).log.batchOfMaxTimestamp(100), batches[0])
  },
)
