/** Compares the transaction index, and the changes that it reports to checkpoints, with plain lists. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { setBaseOffset } from '../../../lib/common/record-batch.ts'
import { buildMarker } from '../../../lib/common/transaction-marker.ts'
import { TransactionIndex } from '../../../storage/log/transaction-index.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { range } from '../call-trace.ts'

function markerAt(offset: number, producerId: number, outcome): Buffer {
  const marker = buildMarker({ producerId, producerEpoch: 0, coordinatorEpoch: 0, outcome }, 0)
  setBaseOffset(marker, offset)
  return marker
}

t.test('the index and its saved records match a list of transactions after any changes', async (t) => {
  await checkCombinations(t, { round: range(rounds(20)) }, ({ round }) => {
    const random = seeded(chooseSeed() + round)
    let [index, aborted, unreplicated, end] = [new TransactionIndex(), [], [], 0]
    const saved = new Map()
    /** Returns the changes, after checking that none of them is needless. */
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
