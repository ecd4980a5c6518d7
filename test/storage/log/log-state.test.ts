/** Tests the in-memory state of a log: its offsets, epochs, segments, producers and transactions. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { setBaseOffset, setPartitionLeaderEpoch } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { ProducerSnapshots } from '../../../storage/index/producer-snapshots.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { ProducerStates } from '../../../storage/state/producer-states.ts'
import { defaultSegmentLimits, LogSegments } from '../../../storage/log/log-segments.ts'
import { TransactionIndex } from '../../../storage/state/transaction-index.ts'
import { StorageError } from '../../../storage/types.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { Layouts } from '../drain/layouts.ts'
import { partition } from '../stores.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

const { pages } = new Layouts()

/** Three aborted transactions, each of which has its own leader epoch, one batch and a marker. */
const batches = range(6).map((base) => {
  const producer = { producerId: base >> 1, producerEpoch: 0 }
  const marker = buildMarker({ ...producer, coordinatorEpoch: 0, outcome: 'abort' }, 0)
  const batch = base % 2 === 0 ? tinyBatch({ base, ...producer, attributes: 16, payload: Buffer.of(1) }) : marker
  setBaseOffset(batch, base)
  setPartitionLeaderEpoch(batch, base >> 1)
  return batch
})

/** Creates a log with the batches in [from, to), each at the position of its offset plus 10. */
function logOf(from = 0, to = 6) {
  const state = new LogState(partition(1), 1, from, pages)
  for (const offset of range(to).slice(from)) state.append(batches[offset], offset + 10)
  return state
}

/** Saves a producer snapshot at each offset. */
function withSnapshots(state, offsets) {
  return Object.assign(state, { snapshots: new ProducerSnapshots(1, offsets), producersChanged: false })
}

const describe = ({ sizeBytes, epochs, transactions }) => [sizeBytes, epochs.entries, transactions.aborted]

t.test('a log has the same epochs and transactions as one that never had its removed batches', async (t) => {
  t.strictSame(
    logOf().transactions.aborted.map(({ firstOffset, lastOffset }) => [firstOffset, lastOffset]),
    range(3).map((i) => [2 * i, 2 * i + 1]),
  )
  await checkCombinations(t, { start: [0, 2], end: [3, 4, 6] }, ({ start, end }) => {
    const state = logOf()
    state.raiseStart(start)
    state.truncateIndex(end)
    deepStrictEqual(describe(state), describe(logOf(start, end)))
  })
})

t.test('a truncation lowers exactly the offsets above the new end', async (t) => {
  await checkCombinations(t, { offset: [2, 3, 4] }, ({ offset }) => {
    const state = withSnapshots(logOf(), [1, offset])
    Object.assign(state, { cleanedTo: offset, purgedTo: offset, savedHighWatermark: offset }).lose(offset, 5)
    state.truncateIndex(3)
    const [capped, isAbove] = [Math.min(offset, 3), offset > 3]
    deepStrictEqual([state.cleanedTo, state.purgedTo, state.savedHighWatermark], [capped, capped, capped])
    deepStrictEqual([state.highWatermarkLowered, state.producersChanged], [isAbove, isAbove])
    deepStrictEqual(
      [state.snapshots.offsets, state.lostRanges.length],
      [isAbove ? [1] : [1, offset], offset < 3 ? 1 : 0],
    )
  })
})

t.test('a rollback restores the producers and epochs after any truncation and any earlier rollback', async (t) => {
  await checkCombinations(t, { stored: range(4), middle: [3, 4, 6], truncates: booleans }, (row) => {
    const state = logOf()
    state.recent.forgetTo(row.stored)
    if (row.truncates) {
      state.truncateIndex(row.middle)
      state.undoProducers()
    } else state.rollBackTo(row.middle)
    state.rollBackTo(row.stored)
    const expected = logOf(0, row.stored)
    deepStrictEqual(
      [describe(state), new Set(state.producers.all())],
      [describe(expected), new Set(expected.producers.all())],
    )
  })
})

t.test('a rollback restores an epoch without records, and a plain batch changes no producer', async (t) => {
  const state = new LogState(partition(1), 1, 4, pages, new LeaderEpochs([{ epoch: 0, startOffset: 4 }]))
  state.producers.changed = new Set()
  state.append(tinyBatch({ base: 3, count: 2, epoch: 1 }), 10)
  t.strictSame([state.epochs.entries, state.recordedStart], [[{ epoch: 1, startOffset: 4 }], 4])
  state.rollBackTo(4)
  t.strictSame(state.epochs.entries, [{ epoch: 0, startOffset: 4 }])
  t.strictSame([state.producersChanged, state.producers.changed.size], [false, 0])
})

t.test('an epoch records a preceding gap only if it follows another epoch', async (t) => {
  const epochs = new LeaderEpochs()
  epochs.assign(0, 5, 0)
  epochs.assign(1, 9, 7)
  const { entries } = epochs
  t.strictSame(
    entries.map(({ after }) => after),
    [undefined, 7],
  )
  epochs.deleteTo(5)
  t.equal(epochs.entries, entries, 'a deletion below all epochs copies nothing')
})

t.test('compaction forgets removed markers, and the snapshots below it if it has removed any batch', async (t) => {
  // Each kept batch of the range [2, 6) either stays at its position or moves to a new one.
  const kept = [[], [3], [2, 4, 5], [2, 3, 4, 5]]
  await checkCombinations(t, { kept, moves: booleans, start: [0, 2] }, ({ kept, moves, start }) => {
    const state = withSnapshots(logOf(), [5, 6])
    state.raiseStart(start)
    const staged = new IndexPage(2)
    for (const base of kept) staged.add(base, base + 1, base + (moves ? 20 : 10), batches[base].length, 0, 0)
    staged.endOffset = 6
    const removed = state.replace(staged)
    const freed = [2, 3, 4, 5].filter((base) => moves || !kept.includes(base))
    deepStrictEqual([removed.flatMap(({ bases }) => bases), removed.some(({ count }) => count === 0)], [freed, false])
    const markers = [1, 3, 5].filter((offset) => offset >= start && (offset < 2 || kept.includes(offset)))
    deepStrictEqual(
      state.transactions.aborted.map(({ lastOffset }) => lastOffset),
      markers,
    )
    deepStrictEqual(
      [state.snapshots.offsets, state.producersChanged],
      kept.length === 4 ? [[5, 6], false] : [[6], true],
    )
  })
})

t.test('batches below the log start do not count when a replacement from there is replayed', async (t) => {
  const state = logOf()
  state.raiseStart(2)
  state.replace(Object.assign(new IndexPage(0), { endOffset: 4 }))
  t.equal(state.sizeBytes, logOf(4).sizeBytes)
})

t.test('lost ranges are ordered, and a range that continues the last one extends it', async (t) => {
  const state = logOf()
  for (const [from, to] of [
    [2, 3],
    [4, 5],
    [0, 1],
    [5, 6],
  ])
    state.lose(from, to)
  t.strictSame(
    state.lostRanges.map(({ from, to }) => `${from}-${to}`),
    ['0-1', '2-3', '4-6'],
  )
  const single = logOf()
  for (const from of [0, 1]) single.lose(from, from + 1)
  t.strictSame(single.lostRanges, [{ from: 0, to: 2 }])
})

t.test('a log is drained once no batch is in the journal and no file is stale', async (t) => {
  const world = new Layouts()
  t.strictSame(
    ['', '[b][b]', 'j[b]', '[b][bx]'].map((layout) => world.log(layout).state.isDrained),
    [true, true, false, false],
  )
  const { state } = world.log('j[b]')
  state.files.list = []
  t.strictSame(
    [0, 1].map((i) => state.locationOf(state.index.tail, i).file),
    [undefined, { log: 5, id: 0, from: 1 }],
  )
})

const sumOf = (batches) => batches.reduce((sum, { bytes }) => sum + bytes, 0)
const maxOf = (batches) => Math.max(-1, ...batches.map(({ timestamp }) => timestamp))

t.test('segments keep their bounds, sizes and timestamps through any changes', async (t) => {
  await checkCombinations(t, { round: range(rounds(40)) }, ({ round }) => {
    const random = seeded(chooseSeed() + round)
    let [segments, batches, end] = [new LogSegments(0), [], 0]
    let model = [{ base: 0, first: -1, max: -1 }]
    const between = (from, to) => batches.filter(({ offset }) => offset >= from && offset < to)
    const endOf = (segment) => model[model.indexOf(segment) + 1]?.base ?? end
    const contentOf = (segment) => between(segment.base, endOf(segment))
    const maxBetween = (from, to) => maxOf(between(from, to))
    const remove = (from, to) => {
      const removed = between(from, to)
      batches = batches.filter((batch) => !removed.includes(batch))
      return removed
    }
    const refresh = (segment) => {
      segment.max = maxOf(contentOf(segment))
      if (contentOf(segment).length === 0) segment.first = -1
    }
    for (let step = 0; step < 60; step++) {
      const [action, active] = [random.below(20), model.at(-1)]
      const offset = model[0].base + random.below(end - model[0].base + 1)
      if (action < 9) {
        const batch = { offset: (end += 1 + random.below(2)) - 1, bytes: 1 + step, timestamp: random.below(6) - 1 }
        batches.push(batch)
        segments.add(batch.bytes, batch.timestamp)
        active.max = Math.max(active.max, batch.timestamp)
        if (active.first === -1) active.first = batch.timestamp
      } else if (action < 14) {
        deepStrictEqual(segments.roll(end), contentOf(active).length > 0)
        if (contentOf(active).length > 0) model.push({ base: end, first: -1, max: -1 })
      } else if (action < 15) {
        const removed = remove((end = offset), Infinity)
        segments.truncateTo(end, removed, maxBetween)
        model = model.filter(({ base }) => base <= end)
        if (removed.length > 0 || active.base > end) refresh(model.at(-1))
      } else if (action < 16) {
        segments.raiseStart(offset, sumOf(remove(0, offset)))
        model = model.slice(model.findLastIndex(({ base }) => base <= offset))
        model[0].base = offset
        if (contentOf(model[0]).length === 0) refresh(model[0])
      } else if (action < 19 && offset < end) {
        const to = offset + 1 + random.below(end - offset)
        const removed = remove(offset, to)
        const added = removed
          .filter(() => random.below(3) === 0)
          .map((old) => ({ ...old, bytes: 7, timestamp: step % 5 }))
        batches.push(...added)
        segments.replace(offset, to, end, removed, added, maxBetween)
        const touched = model.filter((segment) => segment.base < to && endOf(segment) > offset)
        for (const segment of touched) refresh(segment)
        // A closed segment of the range is merged with its predecessor if one of them is empty.
        for (const segment of touched.filter((one) => one !== active && one !== model[0])) {
          const previous = model[model.indexOf(segment) - 1]
          if (contentOf(segment).length > 0 && contentOf(previous).length > 0) continue
          if (contentOf(previous).length === 0) Object.assign(previous, { first: segment.first, max: segment.max })
          model = model.filter((one) => one !== segment)
        }
      } else segments = LogSegments.restore(segments.records())
      const expected = model.map((one) => [one.base, endOf(one), sumOf(contentOf(one)), one.first, one.max])
      deepStrictEqual(segments.list(end).map(Object.values), expected)
      const containing = model.findLast(({ base }) => base < offset) ?? model[0]
      const bounds = [containing.base, containing === model.at(-1) ? Infinity : endOf(containing)]
      deepStrictEqual([segments.endAt(offset - 1), segments.activeBase], [bounds[1], model.at(-1).base])
    }
  })
})

t.test('a segment that is not empty ends at 1 GiB, seven days or 31 bits of offsets by default', async (t) => {
  const week = 604_800_000
  const choices = { used: [0, 10], bytes: [2 ** 30 - 10, 2 ** 30 - 9], end: [2 ** 31 + 4, 2 ** 31 + 5] }
  const times = { first: [-1, 0, 5], timestamp: [-1, 0, week, week + 1, week + 6] }
  await checkCombinations(t, { ...choices, ...times }, ({ used, bytes, end, first, timestamp }) => {
    const segments = LogSegments.restore([[5, used, first, first]])
    const isTooLarge = used + bytes > 2 ** 30 || end - 5 >= 2 ** 31
    const isTooOld = first !== -1 && timestamp > first + week
    deepStrictEqual(
      segments.shouldRoll(end, bytes, timestamp, defaultSegmentLimits),
      used > 0 && (isTooLarge || isTooOld),
    )
  })
})

t.test('a truncation does not search the index if it removes no batch or all of them', async (t) => {
  const search = () => t.fail('the index was searched')
  const segments = LogSegments.restore([
    [5, 10, 1, 1],
    [6, 0, -1, -1],
  ])
  segments.truncateTo(6, [], search)
  segments.raiseStart(4, 0)
  t.strictSame(segments.records(), [
    [5, 10, 1, 1],
    [6, 0, -1, -1],
  ])
  const single = LogSegments.restore([[5, 10, 1, 1]])
  single.truncateTo(5, [], search)
  single.truncateTo(4, [{ offset: 4, bytes: 10 }], search)
  t.strictSame(single.records(), [[4, 0, -1, -1]])
})

function markerAt(offset: number, producerId: number, outcome): Buffer {
  const marker = buildMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, outcome }, 0)
  setBaseOffset(marker, offset)
  return marker
}

t.test('the index and its saved records match a list of transactions after any changes', async (t) => {
  await checkCombinations(t, { round: range(rounds(10)) }, ({ round }) => {
    const random = seeded(chooseSeed() + round)
    let [index, aborted, unreplicated, end] = [new TransactionIndex(), [], [], 0]
    const saved = new Map()
    /** Applies the changes to `saved`, and checks that none of them is needless. */
    const save = () => {
      const { added, obsolete } = index.takeUnsaved()
      for (const offset of obsolete) deepStrictEqual(saved.delete(offset), true)
      for (const transaction of added) {
        deepStrictEqual(saved.has(transaction.lastOffset), false)
        saved.set(transaction.lastOffset, transaction)
      }
      deepStrictEqual(new Set(saved.values()), new Set(aborted))
    }
    for (const step of range(100)) {
      const [action, offset] = [random.below(14), Math.max(0, end - random.below(6))]
      if (action < 6) {
        const [lastOffset, outcome] = [end++, random.pick(['abort', 'abort', 'commit'])]
        const [firstOffset, open] = [offset - 1, random.pick([undefined, offset])]
        index.add(markerAt(lastOffset, step, outcome), firstOffset, open)
        unreplicated.push({ firstOffset, lastOffset })
        if (outcome === 'abort')
          aborted.push({ producerId: step, firstOffset, lastOffset, lastStableOffset: open ?? end })
      } else if (action === 6) {
        index.replicated(offset)
        unreplicated = unreplicated.filter(({ lastOffset }) => lastOffset >= offset)
      } else if (action === 7) {
        index.truncateTo((end = offset))
        ;[aborted, unreplicated] = [aborted, unreplicated].map((all) =>
          all.filter(({ lastOffset }) => lastOffset < end),
        )
      } else if (action === 8) {
        index.deleteTo(offset - 3)
        aborted = aborted.filter(({ lastOffset }) => lastOffset >= offset - 3)
      } else if (action === 9) {
        index.replaced(offset - 4, offset, (at) => at % 2 === 0)
        aborted = aborted.filter(({ lastOffset: at }) => at < offset - 4 || at >= offset || at % 2 === 0)
      } else if (action === 10) index.saveAgain(index.takeUnsaved())
      else save()
      if (action === 13) index = TransactionIndex.restore([...aborted], [...unreplicated])
      deepStrictEqual([index.aborted, index.unreplicated], [aborted, unreplicated])
      const [first] = unreplicated.map(({ firstOffset }) => firstOffset).sort((a, b) => a - b)
      deepStrictEqual(index.firstUnreplicatedOffset, first)
    }
  })
})

t.test(
  'a range contains the aborted transactions that overlap it, and the search ends at a stable offset',
  async (t) => {
    const transactions = [
      [1, 2, 0],
      [0, 4, 3],
      [3, 5, 6],
      [6, 7, 8],
    ].map(([firstOffset, lastOffset, lastStableOffset]) => ({ firstOffset, lastOffset, lastStableOffset }))
    await checkCombinations(t, { from: range(9), length: [1, 2, 3, 9] }, ({ from, length }) => {
      const overlapping = transactions.filter((one) => one.lastOffset >= from && one.firstOffset < from + length)
      deepStrictEqual(TransactionIndex.restore(transactions, []).abortedBetween(from, from + length), overlapping)
    })
    const unread = {
      lastOffset: 9,
      get firstOffset() {
        throw new Error('the search has gone too far')
      },
    }
    t.strictSame(TransactionIndex.restore([...transactions, unread], []).abortedBetween(7, 8), [transactions[3]])
  },
)

t.test('logs without transactions share their empty lists, which cannot be changed', async (t) => {
  const [first, second] = [new TransactionIndex(), TransactionIndex.restore([], [])]
  first.replicated(1)
  first.deleteTo(1)
  t.strictSame([first.aborted === second.aborted, first.unreplicated === second.unreplicated], [true, true])
  t.strictSame([Object.isFrozen(first.aborted), Object.isFrozen(first.unreplicated)], [true, true])
})

const [transactional, control] = [16, 32]
const batchOf = (base, fields = {}) => pairAt(base, { producerId: 1, producerEpoch: 1, sequence: base, ...fields })
const markerOf = (producerId, coordinatorEpoch) =>
  buildMarker({ producerId, producerEpoch: 1, coordinatorEpoch, outcome: 'commit' }, 0)

t.test('a batch must continue its producer, and must belong to the open transaction', async (t) => {
  const choices = { isOpen: booleans, attributes: [0, transactional, transactional | control], producerEpoch: [0, 1] }
  const sequences = [
    [0, 2],
    [1, 1],
    [2, 2],
    [3, 2],
  ]
  await checkCombinations(t, { ...choices, sequences }, ({ isOpen, sequences: [sequence, count], ...fields }) => {
    const producers = new ProducerStates()
    producers.update(batchOf(0, { attributes: isOpen ? transactional : 0 }))
    let expected = { 0: 'duplicate', 2: isOpen && fields.attributes === 0 ? 'transactionOpen' : 'next' }[sequence]
    if (fields.producerEpoch === 0) expected = 'staleEpoch'
    if (fields.attributes & control) expected = 'next'
    deepStrictEqual(producers.check(batchOf(2, { sequence, count, ...fields })).kind, expected ?? 'outOfOrder')
  })
})

t.test('only a marker ends a transaction, and only idle producers without a transaction expire', async (t) => {
  const producers = new ProducerStates()
  t.strictSame([[...producers.all()], [...producers.openTransactions]], [[], []])
  producers.changed = new Set()
  const open = (base, producerId) => batchOf(base, { producerId, attributes: transactional, timestamp: 1 })
  const batches = [
    pairAt(0),
    open(2, 1),
    open(4, 2),
    open(6, 1),
    markerOf(1, 7),
    batchOf(9, { producerId: 3, timestamp: 5 }),
  ]
  t.strictSame(batches.map((batch) => producers.update(batch) ?? '-').join(''), '----2-')
  t.strictSame([[...producers.openTransactions], [...producers.changed]], [[[2, 4]], [1, 2, 3]])
  t.equal(producers.get(1).coordinatorEpoch, 7)
  producers.expire(5)
  t.strictSame(
    [...producers.all()].map(({ producerId }) => producerId),
    [2, 3],
  )
  producers.clear()
  t.strictSame([producers.size, producers.firstOpenOffset, producers.changed], [0, undefined, undefined])
})

t.test('the open transactions are sorted again only after one of them is restored', async (t) => {
  const producers = new ProducerStates()
  const isSortedAgain = () => {
    const before = producers.openTransactions
    return producers.firstOpenOffset >= 0 && producers.openTransactions !== before
  }
  producers.update(batchOf(4, { attributes: transactional }))
  producers.restore(2, { currentTransactionFirstOffset: undefined })
  t.equal(isSortedAgain(), false)
  producers.restore(3, { currentTransactionFirstOffset: 2 })
  t.strictSame([isSortedAgain(), isSortedAgain(), producers.firstOpenOffset], [true, false, 2])
})

t.test(
  'a truncation of committed batches reads only those between the newest snapshot below it and the cache',
  async (t) => {
    await checkCombinations(t, { end: [2, 4, 8, 12], hasProducers: booleans }, async ({ end, hasProducers }) => {
      const batches = range(7).map((i) => (hasProducers ? batchOf(2 * i, { producerId: i }) : pairAt(2 * i)))
      // The snapshot is at offset 4, and the cache begins at offset 10.
      const { log, state, host, index } = hostedLog(batches.slice(0, 2))
      await log.append(batches.slice(2))
      log.replicated(14)
      log.tail.dropBelow(10)
      state.producersChanged = false
      const calls = t.capture(host.batches, 'readSync', host.batches.readSync)
      await log.truncateTo(end)
      const reads = calls.args().map(([{ base }]) => base)
      deepStrictEqual(reads, hasProducers ? { 2: [0], 4: [], 8: [4, 6], 12: [4, 6, 8] }[end] : [])
      deepStrictEqual(
        [...log.producers.all()].map(({ producerId }) => producerId),
        hasProducers ? range(end / 2) : [],
      )
      deepStrictEqual(
        [state.producersChanged, log.isDamaged, index.reads.includes('S')],
        [hasProducers, false, hasProducers && end > 2],
      )
    })
  },
)

t.test('a rebuild marks a missing batch as lost, and fails if a snapshot cannot be read', async (t) => {
  const { log, journal, index, state } = hostedLog([batchOf(0)])
  await log.append([batchOf(2), batchOf(4)])
  log.replicated(6)
  log.tail.dropBelow(6)
  journal.delete(2)
  await log.truncateTo(4)
  t.strictSame(state.lostRanges, [{ from: 2, to: 4 }])
  index.getSync = () => {
    throw new StorageError('io', 'failed')
  }
  throws(() => log.truncateTo(2), { kind: 'io' })
})

t.test(
  'an empty segment is removed by a truncation in the gap before it, but not by a later replacement',
  async (t) => {
    const closed = [0, 10, 1, 1]
    const truncated = LogSegments.restore([closed, [5, 0, -1, -1]])
    truncated.truncateTo(4, [], () => 1)
    const replaced = LogSegments.restore([closed, [5, 0, -1, -1], [7, 10, 1, 1]])
    replaced.replace(7, 9, 9, [], [], () => 1)
    t.strictSame([truncated.records(), replaced.records().length], [[closed], 3])
  },
)
