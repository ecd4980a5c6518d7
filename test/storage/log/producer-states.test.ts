/** Tests the state of producers: its updates, its expiry, and how it is rebuilt after a truncation. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { ProducerStates } from '../../../storage/log/producer-states.ts'
import { StorageError } from '../../../storage/types.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { range } from '../call-trace.ts'
import { hostedLog, pairAt } from './hosted-log.ts'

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

t.test('a truncation reads only the batches between the newest snapshot below it and the cache', async (t) => {
  await checkCombinations(t, { end: [2, 4, 8, 12], hasProducers: booleans }, async ({ end, hasProducers }) => {
    const batches = range(7).map((i) => (hasProducers ? batchOf(2 * i, { producerId: i }) : pairAt(2 * i)))
    // The snapshot is at offset 4, and the cache begins at offset 10.
    const { log, state, host, index } = hostedLog(batches.slice(0, 2))
    await log.append(batches.slice(2))
    log.tail.dropBelow(10)
    state.producersChanged = false
    const [reads, { readSync }] = [[], host.batches]
    host.batches.readSync = (location) => reads.push(location.base) && readSync(location)
    await log.truncateTo(end)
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
})

t.test('a rebuild marks a missing batch as lost, and fails if a snapshot cannot be read', async (t) => {
  const { log, journal, index, state } = hostedLog([batchOf(0)])
  await log.append([batchOf(2), batchOf(4)])
  log.tail.dropBelow(6)
  journal.delete(2)
  await log.truncateTo(4)
  t.strictSame(state.lostRanges, [{ from: 2, to: 4 }])
  index.getSync = () => {
    throw new StorageError('io', 'failed')
  }
  throws(() => log.truncateTo(2), { kind: 'io' })
})
