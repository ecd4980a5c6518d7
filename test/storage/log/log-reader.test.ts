/** Tests reads and timestamp searches across the disk and the cache, with damage and with concurrent changes. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { baseOffset } from '../../../lib/common/record-batch.ts'
import { table } from '../../../storage/leveldb/keys.ts'
import { unknownEnd } from '../../../storage/log/log-state.ts'
import { StorageError } from '../../../storage/types.ts'
import { assertRejects, containing } from '../../support/assertions.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { range } from '../call-trace.ts'
import { topicId } from '../stores.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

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

t.test('a read stops before a damaged batch, and fails with its offsets if no batch precedes it', async (t) => {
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
    const get = journal.get.bind(journal)
    journal.get = (at) => (at === position && (journal.get = get) ? undefined : get(at))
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
    deepStrictEqual((await hosted.trace.take()).filter((call) => call.startsWith('read')).length, reads)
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
  t.strictSame([await log.batchForTimestamp(0, 100), await trace.take()], [pairAt(0), ['read 0']])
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
