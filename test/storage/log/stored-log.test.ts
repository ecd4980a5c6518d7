/** Tests what each operation of a log writes to the journal, what it waits for, and when it is rejected. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { unpackPage } from '../../../storage/index/index-page.ts'
import { lastPosition } from '../../../storage/journal/entry.ts'
import { emptyFile } from '../../../storage/segment-files/segment-file.ts'
import { decodeReference } from '../../../storage/segment-files/reference.ts'
import { storedCrc } from '../../../lib/common/record-batch.ts'
import { StorageError } from '../../../storage/types.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

const pairs = (count, fields = {}) => range(count).map((i) => pairAt(2 * i, fields))
const written = (log, batches) =>
  new Promise((resolve, reject) => log.write(batches, (error?: Error) => (error ? reject(error) : resolve(undefined))))

t.test('a deleted or stopped log rejects all changes, and a damaged or full log rejects new batches', async (t) => {
  const obstacles = {
    deleted: [({ log }) => log.delete(), 'closed', 'all'],
    stopped: [({ host }) => (host.queue.stopped = new StorageError('io', 'failed')), 'io', 'all'],
    full: [({ host }) => (host.full = new StorageError('full', 'no space')), 'full', 'batches'],
    damaged: [({ state }) => state.lose(0, 2), 'corrupt', 'batches'],
    exhausted: [({ host }) => (host.queue.end = lastPosition), 'io', 'batches'],
  }
  const changes = {
    append: (log) => log.append([pairAt(8)]),
    write: (log) => written(log, [pairAt(8)]),
    replace: (log) => log.replace(0, 0, []),
    truncate: (log) => log.truncateTo(4),
    raise: (log) => log.deleteTo(4),
    reset: (log) => log.resetTo(4),
  }
  const choices = { obstacle: Object.values(obstacles), change: Object.keys(changes) }
  await checkCombinations(t, choices, async ({ obstacle: [arrange, kind, scope], change }) => {
    const hosted = hostedLog(pairs(4))
    await hosted.trace.of(arrange(hosted))
    hosted.log.roll()
    const calls = await hosted.trace.of(changes[change](hosted.log))
    if (scope === 'all' || /append|write|replace/.test(change)) deepStrictEqual(calls, [`rejected: ${kind}`])
    else deepStrictEqual(calls.at(-1), 'done')
  })
})

t.test('a deleted log has no cached batches, and ignores changes of its attributes', async (t) => {
  const { log, trace } = hostedLog([])
  await trace.of(log.append([pairAt(0, { count: 1 })]))
  const [cached] = log.tail.from(0)
  t.strictSame(await trace.of(log.delete()), ['drop 0', 'log 1 dropped: true', 'stored', 'done'])
  log.setEpochIds([{ epoch: 0, id: 1 }])
  log.setCleanedTo(4)
  t.strictSame([await trace.settled(), log.epochs.ids, log.cleanedTo], [[], [], 0])
  t.strictSame([log.isDeleted, log.storedEndOffset, log.generation, cached.isRemoved], [true, 0, 1, true])
  t.strictSame((await log.read(0, { maxBytes: 1000, endOffset: 6, atLeastOne: true })).batches, [])
})

t.test('a reset forgets the epochs, producers and transactions', async (t) => {
  const { log, state } = hostedLog(pairs(2, { producerId: 5, producerEpoch: 0 }))
  log.setEpochIds([{ epoch: 0, id: 1 }])
  log.tail.hasReaders = false
  await log.resetTo(9)
  t.equal(log.tail.hasReaders, true)
  t.strictSame([log.epochs.entries, log.epochs.ids, log.producers.size, log.state.number], [[], [], 0, 2])
  t.strictSame([log.transactions === state.transactions, log.transactions === log.state.transactions], [false, true])
})

t.test('invalid arguments are rejected before anything is written', async (t) => {
  const ids = (...epochs) => epochs.map((epoch) => ({ epoch, id: 1 }))
  const misuse = [
    ...[-1, 0.5, NaN].map((offset) => (log) => log.resetTo(offset)),
    ...[ids(-1), ids(1, 1), ids(0, 2, 1)].map((list) => (log) => log.setEpochIds(list)),
    ...[pairAt(3), pairAt(0), pairAt(4, { count: 0 })].map((batch) => (log) => log.append([batch])),
  ]
  await checkCombinations(t, { misuse }, async (choice) => {
    const { log, trace } = hostedLog(pairs(2))
    throws(() => choice.misuse(log), { name: 'AssertionError', message: /valid offset|must increase|does not follow/ })
    deepStrictEqual(await trace.settled(), [])
  })
  const { log } = hostedLog([])
  log.setEpochIds(ids(0, 1, 2))
  t.strictSame(log.epochs.ids, ids(0, 1, 2))
})

t.test('`write` calls back once, and rolls a segment before a batch that does not fit', async (t) => {
  const { log, trace, host } = hostedLog(pairs(1))
  log.setSegmentLimits({ segmentBytes: 300, segmentMs: 1e9 })
  log.write([pairAt(2), pairAt(4), pairAt(6)], () => trace.note(`stored to ${log.storedEndOffset}`))
  await host.queue.stored()
  t.strictSame(
    (await trace.settled()).filter((call) => call !== 'dirty'),
    ['batch 2', 'batch 4', 'roll 6', 'batch 6', 'stored', 'stored to 8 during stored'],
  )
})

t.test('a direct write puts a reference to its place in the journal', async (t) => {
  const { log, trace, host, journal } = hostedLog([])
  const identity = { log: 1, id: 2 ** 40, from: 6 }
  const file = emptyFile(identity, 'direct')
  host.direct = { fileFor: () => file }
  t.strictSame(await trace.of(log.append([pairAt(6), pairAt(8)])), [
    ...['reference 6', 'direct 100 at 0', 'dirty', 'reference 8', 'direct 100 at 100', 'dirty'],
    ...['stored', 'done'],
  ])
  const reference = { file: identity, fileOffset: 100, size: 100, crc: storedCrc(pairAt(8)) }
  t.strictSame(decodeReference(1, journal.get(2)), reference)
  t.strictSame([log.state.files.list, file.to, file.batches, log.state.isDrained], [[file], 10, 2, true])
})

t.test('the offsets of a log stay within its bounds, and the compaction offsets never fall', async (t) => {
  await checkCombinations(t, { first: [1, 5, 9], second: [1, 4, 9], start: [0, 3] }, ({ first, second, start }) => {
    const { log, state } = hostedLog(pairs(4))
    state.raiseStart(start)
    for (const offset of [first, second]) {
      log.setCleanedTo(offset)
      log.setPurgedTo(offset)
      log.stored(offset)
    }
    const highest = Math.min(8, Math.max(first, second))
    deepStrictEqual([log.cleanedTo, log.purgedTo, log.storedEndOffset], [Math.max(start, highest), highest, 8])
  })
  const { log } = hostedLog([pairAt(0), pairAt(2), pairAt(4), pairAt(9)])
  t.strictSame(
    [3, 4, 5, 6, 11].map((offset) => log.maxBytesFrom(offset)),
    [400, 200, 200, 100, 0],
  )
  await log.truncateTo(8)
  t.strictSame([log.lastBatchEnd, log.logEndOffset], [6, 8])
  await log.deleteTo(7)
  t.equal(log.lastBatchEnd, 7)
})

t.test('a rollback restores the stored state of the epochs, producers and cache', async (t) => {
  const fields = (i) => ({
    epoch: i >> 1,
    ...(i % 3 === 2 ? {} : { producerId: i % 3, producerEpoch: 0, sequence: i }),
  })
  const batches = range(6).map((i) => pairAt(2 * i, fields(i)))
  await checkCombinations(t, { stored: range(7), isNotified: booleans }, async ({ stored, isNotified }) => {
    const [{ log, state, trace }, expected] = [hostedLog([]), hostedLog(batches.slice(0, stored)).log]
    log.write(batches, () => {})
    if (isNotified) log.stored(2 * stored)
    else log.storedEndOffset = 2 * stored
    await trace.settled()
    log.rollBackUnstored(stored + 1)
    const describe = (one) => [one.logEndOffset, one.sizeBytes, one.epochs.entries, new Set(one.producers.all())]
    deepStrictEqual(describe(log), describe(expected))
    const changes = stored < 6 ? 1 : 0
    deepStrictEqual([state.applied, [...log.tail.from(0)].length], [stored, stored])
    deepStrictEqual([log.generation, log.revision, (await trace.settled()).length], [changes, changes, changes])
  })
})

t.test('a replacement has no effect if its range is truncated, deleted or reset before it is applied', async (t) => {
  const row = [
    [(log) => log.truncateTo(6), true],
    [(log) => log.truncateTo(4), false],
    [(log) => log.deleteTo(2), true],
    [(log) => log.deleteTo(3), false],
    [(log) => log.resetTo(0), false],
  ]
  const moment = ['before', 'queued', 'staging', 'loading']
  await checkCombinations(t, { row, moment }, async ({ row: [change, isApplied], moment }) => {
    const { log, trace, index, host } = hostedLog(pairs(8))
    const staged = []
    const interfere = () => {
      staged.push(host.staged.size)
      void change(log)
    }
    if (moment === 'before') interfere()
    if (moment === 'staging') trace.during.stored = interfere
    if (moment === 'loading') index.duringRead = interfere
    const replaced = log.replace(2, 6, [pairAt(4)])
    if (moment === 'queued') interfere()
    deepStrictEqual([await replaced, staged], [isApplied, [/ing/.test(moment) ? 1 : 0]])
    const calls = (await trace.settled()).map((call) => call.split(' during')[0])
    deepStrictEqual(calls.includes('replace 0'), isApplied)
    deepStrictEqual(calls.includes('stage 4'), isApplied || /ing/.test(moment))
    if (!isApplied && moment === 'staging') deepStrictEqual(index.reads, index.reads.toUpperCase(), 'nothing is loaded')
  })
})

t.test('a replacement needs ordered batches inside a range that begins and ends between batches', async (t) => {
  const bases = [[], [0], [1], [2], [4], [5], [2, 4], [2, 3], [4, 2]]
  await checkCombinations(t, { start: [0, 2, 3], from: [2, 3], to: [2, 5, 6], bases }, async (row) => {
    const { start, from, to } = row
    const { log, state } = hostedLog(pairs(4))
    state.raiseStart(start)
    const result = await log
      .replace(
        from,
        to,
        row.bases.map((base) => pairAt(base)),
      )
      .catch(({ name }) => name)
    const lowest = from === start ? from - 1 : from
    const fits =
      from < to && row.bases.every((base, i) => base >= (i ? row.bases[i - 1] + 2 : lowest) && base + 2 <= to)
    if (from < start) deepStrictEqual(result, false)
    else deepStrictEqual(result, fits ? to === 6 && (from === 2 || from === start) : 'AssertionError')
  })
})

t.test('trimming removes the batches below the log start from the index, after prefetching their pages', async (t) => {
  const row = [
    [4, 0, '', 0],
    [4, 1, '', 0],
    [4, 2, 'release 0, dirty', 0],
    [4, 20, 'dirty', 20],
    [4, 22, 'release 20, dirty', 20],
    [3, 20, '', 0],
    [3, 22, 'release 20, dirty', 0],
    [4, 128, 'dirty', 128],
    [4, 140, 'dirty, reclaim', 128],
  ]
  await checkCombinations(t, { row }, async ({ row: [format, start, calls, firstOffset] }) => {
    const { log, state, trace, index } = hostedLog(pairs(80), format)
    // Unlike `raiseStart`, this leaves the caches empty, as after a restart.
    state.startOffset = start
    await log.trim()
    deepStrictEqual([(await trace.settled()).join(', '), state.index.firstOffset], [calls, firstOffset])
    const to = Math.min(start, 128)
    const expectedReads = start === 0 ? '' : `${format === 4 ? 'd'.repeat((to >> 3) + 1) : ''}p`
    deepStrictEqual([state.trimmedTo, index.reads.replaceAll('D', '')], [to, expectedReads])
  })
})

t.test('trimming ignores a failed read and a deleted log, but not a bug', async (t) => {
  const faults = [
    [(log) => void log.delete(), 'done'],
    [() => Promise.reject(new StorageError('io', 'failed')), 'done'],
    [() => Promise.reject(new Error('bug')), 'rejected: bug'],
  ]
  await checkCombinations(t, { row: faults }, async ({ row: [fault, outcome] }) => {
    const { log, state, trace, index } = hostedLog(pairs(8))
    state.startOffset = 6
    index.duringRead = () => fault(log)
    deepStrictEqual([(await trace.of(log.trim())).at(-1), state.trimmedTo], [outcome, 0])
  })
})

t.test('trimming merges a new group of pages into a saved group that has room, but not in format 3', async (t) => {
  const row = [
    [4, 3, 1, 1, 'd'],
    [4, 3, 4, 2, ''],
    [4, 5, 1, 2, 'd'],
    [3, 3, 1, 1, ''],
  ]
  await checkCombinations(t, { row }, async ({ row: [format, saved, added, groups, reads] }) => {
    const { log, state, index } = hostedLog(pairs(saved), format)
    await log.append(pairs(saved + added + 1).slice(saved))
    await log.trim()
    deepStrictEqual([state.index.closed.groups.length, index.reads], [groups, reads])
  })
})

t.test('the marker of a replacement includes a batch that spans the log start', async (t) => {
  const { log, state, journal } = hostedLog(pairs(2))
  state.raiseStart(1)
  await log.replace(1, 4, [pairAt(0)])
  const { firstOffset, bases, endOffset } = unpackPage(journal.get(state.applied))
  t.strictSame([firstOffset, bases, endOffset], [0, [0], 4])
})
