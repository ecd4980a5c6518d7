/** A client can retry a batch that is older than the five that a partition remembers. */
import t from 'tap'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { heldBroker } from '../fixture.ts'

t.test('the retry of a batch that five newer ones have followed is a duplicate only if it was stored', async (t) => {
  const { topic, produce } = await heldBroker()
  const a = await topic('a')
  const errorOf = async (baseSequence: number, producerEpoch = 0) =>
    (await produce(a, batchOf(2, { producerId: 9, producerEpoch, baseSequence }))).error
  // An unknown producer may start with any sequence number, so the log lacks the batch 0.
  for (let sequence = 2; sequence <= 16; sequence += 2) await errorOf(sequence)
  t.strictSame(
    [await errorOf(0), await errorOf(2), await errorOf(6), await errorOf(7), await errorOf(8)],
    [
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'DUPLICATE_SEQUENCE_NUMBER',
      'DUPLICATE_SEQUENCE_NUMBER',
      'OUT_OF_ORDER_SEQUENCE_NUMBER',
      'NONE',
    ],
  )
  t.equal(await errorOf(2, 1), 'OUT_OF_ORDER_SEQUENCE_NUMBER', 'a new epoch has no old batches')
  assertMatch(t, await produce(a, batchOf(1)), { baseOffset: 16 }, 'nothing was stored twice')
})
