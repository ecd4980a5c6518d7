/** Transactions on followers and new leaders. */
import t from 'tap'
import type { NodeId, TopicPartition } from '../../../../lib/common/ids.ts'
import type { TransactionOutcome } from '../../../../lib/common/transaction-marker.ts'
import type { MarkerResult } from '../../../../lib/node/broker/transactions/types.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { settled, type World, world } from '../broker-world.ts'
import { watched } from '../fixture.ts'

const participation = {
  join: async (_id: string, _producer: number, _epoch: number, partitions: readonly TopicPartition[]) =>
    partitions.map(() => 'NONE' as const),
}

const data = (producerId: number, baseSequence = 0): Buffer =>
  batchOf(1, { producerId, producerEpoch: 0, baseSequence, transactional: true })

async function end(
  w: World,
  id: NodeId,
  topicPartition: TopicPartition,
  producerId: number,
  outcome: TransactionOutcome,
): Promise<readonly MarkerResult[]> {
  const marker = { producerId, producerEpoch: 0, coordinatorEpoch: 1, outcome, transactionVersion: 0 }
  return (await w.brokers.get(id)?.writeMarkers({ ...marker, partitions: [topicPartition] })) ?? []
}

/**
 * Returns what a read_committed consumer gets from a node: the last stable offset, the number of batches and the
 * aborted transactions.
 */
async function read(w: World, id: NodeId, topicPartition: TopicPartition): Promise<unknown> {
  const result = await w.fetch(id, topicPartition, 0, true, 'readCommitted')
  return [
    result.lastStableOffset,
    result.records.length,
    result.abortedTransactions?.map(({ producerId, firstOffset }) => `${producerId}@${firstOffset}`),
  ]
}

t.test('followers report the same transaction state as the leader, even after a restart', async (t) => {
  const w = await world(3, { participation })
  const orders = await w.topic('orders')
  await w.produce(1, orders, data(1))
  await w.produce(1, orders, data(2))
  assertMatch(t, await end(w, 1, orders, 1, 'abort'), [{ error: 'NONE' }])
  await settled()
  w.clock.advance(10)
  await settled()
  for (const id of [1, 2, 3]) t.strictSame(await read(w, id, orders), [1, 1, ['1@0']], `node ${id}`)
  w.kill(3)
  await w.start(3)
  await settled()
  assertMatch(t, await end(w, 1, orders, 2, 'commit'), [{ error: 'NONE' }])
  w.clock.advance(10)
  await settled()
  for (const id of [1, 2, 3]) t.strictSame(await read(w, id, orders), [4, 4, ['1@0']], `node ${id}`)
})

t.test('a transaction stays open on the new leader if only the old leader had its marker', async (t) => {
  const w = await world(3, { participation })
  const orders = await w.topic('orders')
  await w.produce(1, orders, data(1))
  await w.produce(1, orders, batchOf(1))
  w.cut(1, 2)
  w.cut(1, 3)
  const lost = watched(end(w, 1, orders, 1, 'abort'))
  await settled()
  t.equal(lost.result(), undefined)
  t.strictSame(await read(w, 1, orders), [0, 0, []], 'the marker is not replicated')
  w.fence(1)
  await settled()
  t.strictSame(await read(w, 2, orders), [0, 0, []])
  w.heal()
  await settled()
  assertMatch(t, await end(w, 2, orders, 1, 'abort'), [{ error: 'NONE' }], 'sent again')
  w.clock.advance(10)
  await settled()
  for (const id of [1, 2, 3]) t.strictSame(await read(w, id, orders), [3, 3, ['1@0']], `node ${id}`)
})
