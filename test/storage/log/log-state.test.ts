/** Tests that truncations, deletions, rollbacks and compaction update every part of the state of a log. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { setBaseOffset, setPartitionLeaderEpoch } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { IndexPage } from '../../../storage/index/index-page.ts'
import { ProducerSnapshots } from '../../../storage/index/producer-snapshots.ts'
import { LeaderEpochs } from '../../../storage/log/leader-epochs.ts'
import { LogState } from '../../../storage/log/log-state.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { tinyBatch } from '../../support/tiny-batch.ts'
import { range } from '../call-trace.ts'
import { Layouts } from '../segments/layouts.ts'
import { partition } from '../stores.ts'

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
    state.stored(row.stored)
    if (row.truncates) {
      state.truncateIndex(row.middle)
      // The store rebuilds the producers after a truncation. This one has expired in the meantime.
      state.producers.clear()
      for (const producer of logOf(0, row.middle).producers.all())
        state.producers.restore(producer.producerId, producer)
      if (row.middle < 6) state.producers.restore(2, { expired: true })
    } else state.rollBackTo(row.middle)
    state.rollBackTo(row.stored)
    const expected = logOf(0, row.stored)
    if (row.truncates && row.middle < 6) expected.producers.restore(2, { expired: true })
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
