/** Transactions in a partition: markers, the last stable offset, and what `read_committed` consumers get. */
import t from 'tap'
import { generationSize } from '../../../../lib/common/generations.ts'
import { baseOffset } from '../../../../lib/common/record-batch.ts'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import type { MarkerPartition, Markers, Participation } from '../../../../lib/node/broker/transactions/types.ts'
import type { FetchResult } from '../../../../lib/node/broker/types.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf } from '../batches.ts'
import { type Fixture, heldBroker, turns, watched } from '../fixture.ts'
import type { HeldLogs } from '../held-logs.ts'

/** A coordinator that accepts all join requests. */
const willing: Participation = { join: async (_id, _producer, _epoch, partitions) => partitions.map(() => 'NONE') }

const data = (producerId: number, baseSequence: number, producerEpoch = 0, count = 1): Buffer =>
  batchOf(count, { producerId, producerEpoch, baseSequence, transactional: true })

const inTransaction = { transactionalId: 'orders' }

/** Ends a transaction, and returns the error code. */
async function end(
  { broker }: Fixture<HeldLogs>,
  topicPartition: MarkerPartition,
  producerId: number,
  marker: Partial<Markers> = {},
): Promise<ErrorName> {
  const [result] = await broker.writeMarkers({
    producerId,
    producerEpoch: 0,
    coordinatorEpoch: 1,
    outcome: 'commit',
    transactionVersion: 0,
    ...marker,
    partitions: [topicPartition],
  })
  return result?.error ?? 'UNKNOWN_SERVER_ERROR'
}

const seen = ({ records, abortedTransactions, lastStableOffset, highWatermark }: FetchResult): unknown => ({
  records: records.map((batch) => baseOffset(batch)),
  aborted: abortedTransactions?.map(({ producerId, firstOffset }) => [producerId, firstOffset]),
  offsets: [lastStableOffset, highWatermark],
})

t.test('read_committed fetches stop at the last stable offset and list the aborted transactions', async (t) => {
  const f = await heldBroker({ participation: willing })
  const orders = await f.topic('orders')
  const read = async (offset: number): Promise<unknown> =>
    seen(await f.fetch(orders, offset, { isolation: 'readCommitted' }))
  await f.produce(orders, batchOf(1))
  assertMatch(t, await f.produce(orders, data(1, 0), inTransaction), { error: 'NONE', baseOffset: 1 })
  assertMatch(t, await f.produce(orders, data(2, 0), inTransaction), { error: 'NONE', baseOffset: 2 })
  await f.produce(orders, batchOf(1))
  t.strictSame(await read(0), { records: [0], aborted: [], offsets: [1, 4] })
  t.strictSame(seen(await f.fetch(orders, 0)), { records: [0, 1, 2, 3], aborted: undefined, offsets: [1, 4] })
  assertMatch(t, await f.broker.listOffset(orders, -1, -1, 'readCommitted'), { offset: 1 })
  assertMatch(t, await f.broker.listOffset(orders, -1, -1, 'readUncommitted'), { offset: 4 })
  t.equal(await end(f, orders, 2, { outcome: 'abort' }), 'NONE')
  t.strictSame(await read(0), { records: [0], aborted: [], offsets: [1, 5] }, 'one is still open')
  t.equal(await end(f, orders, 1), 'NONE')
  t.strictSame(await read(0), { records: [0, 1, 2, 3, 4, 5], aborted: [[2, 2]], offsets: [6, 6] })
  t.strictSame(await read(5), { records: [5], aborted: [], offsets: [6, 6] })
  await f.broker.close()
})

t.test('after a recovery, a commit marker commits only the transaction that was decided', async (t) => {
  const f = await heldBroker({ participation: willing })
  const orders = await f.topic('orders')
  for (const producerId of [1, 2, 3, 4]) await f.produce(orders, data(producerId, 0, 5), inTransaction)
  const topic = f.quorum.image.topicsById.get(orders.topicId)
  f.quorum.put({ ...topic, partitions: [{ ...topic.partitions[0], leaderEpoch: generationSize, partitionEpoch: 9 }] })
  await turns()
  await end(f, orders, 1, { transactionVersion: 2, producerEpoch: 6 })
  await end(f, orders, 2, { transactionVersion: 2, producerEpoch: 7 })
  await end(f, orders, 3, { transactionVersion: 0, producerEpoch: 5 })
  await end(f, orders, 4, { transactionVersion: 0, producerEpoch: 6 })
  const { abortedTransactions, lastStableOffset } = await f.fetch(orders, 0, { isolation: 'readCommitted' })
  t.strictSame([abortedTransactions.map(({ producerId }) => producerId), lastStableOffset], [[2, 4], 8])
  await f.broker.close()
})

t.test('waiting consumers are woken when a transaction ends', async (t) => {
  const f = await heldBroker({ participation: willing })
  const orders = await f.topic('orders')
  await f.produce(orders, data(1, 0, 0, 5), inTransaction)
  const waiting = { isolation: 'readCommitted', maxWaitMs: 1000, minBytes: 100 } as const
  const fetched = watched(f.fetch(orders, 0, waiting))
  await f.produce(orders, batchOf(5))
  await turns()
  t.equal(fetched.result(), undefined, 'other records do not wake them')
  t.equal(await end(f, orders, 1), 'NONE')
  await turns()
  assertMatch(t, fetched.result(), { records: { length: 3 }, lastStableOffset: 11 })
  await f.broker.close()
})

t.test('markers from fenced producers and coordinators are rejected', async (t) => {
  const f = await heldBroker({ participation: willing })
  const orders = await f.topic('orders')
  await f.produce(orders, data(1, 0, 3), inTransaction)
  t.equal(await end(f, orders, 1, { producerEpoch: 2 }), 'INVALID_PRODUCER_EPOCH')
  t.equal(await end(f, orders, 1, { producerEpoch: 3, transactionVersion: 2 }), 'INVALID_PRODUCER_EPOCH')
  t.equal(await end(f, orders, 1, { producerEpoch: 4, transactionVersion: 2, coordinatorEpoch: 7 }), 'NONE')
  t.equal(await end(f, orders, 1, { producerEpoch: 4, transactionVersion: 2, coordinatorEpoch: 7 }), 'NONE', 'again')
  t.equal(await end(f, orders, 1, { producerEpoch: 4, coordinatorEpoch: 6 }), 'TRANSACTION_COORDINATOR_FENCED')
  t.equal(await end(f, { ...orders, partition: 7 }, 1), 'UNKNOWN_TOPIC_OR_PARTITION')
  t.equal(await end(f, { ...orders, leaderEpoch: 9 }, 1), 'UNKNOWN_LEADER_EPOCH', 'for another leader')
  assertMatch(t, f.broker.activeProducers(orders).producers, [{ coordinatorEpoch: 7, currentTxnStartOffset: -1 }])
  await f.produce(orders, data(1, 0, 4), inTransaction)
  assertMatch(t, f.broker.activeProducers(orders).producers, [{ currentTxnStartOffset: 3 }])
  const plain = batchOf(1, { producerId: 1, producerEpoch: 4, baseSequence: 1 })
  assertMatch(t, await f.produce(orders, plain), { error: 'INVALID_TXN_STATE' }, 'not in the transaction that is open')
  await f.broker.close()
})

t.test('after an election with a loss, a transaction without its marker is not merged with a later one', async (t) => {
  const f = await heldBroker({ participation: willing })
  const orders = await f.topic('orders')
  await f.produce(orders, data(1, 0, 5), inTransaction)
  const topic = f.quorum.image.topicsById.get(orders.topicId)
  const leaderEpoch = topic.partitions[0].leaderEpoch + 2
  f.quorum.put({
    ...topic,
    partitions: [{ ...topic.partitions[0], leaderEpoch, lossEpoch: leaderEpoch, partitionEpoch: 9 }],
  })
  await turns()
  assertMatch(t, await f.produce(orders, data(1, 0, 6), inTransaction), { error: 'NOT_ENOUGH_REPLICAS' })
  await end(f, orders, 1, { transactionVersion: 2, producerEpoch: 7 })
  t.strictSame(seen(await f.fetch(orders, 0, { isolation: 'readCommitted' })), {
    records: [0, 1],
    aborted: [[1, 0]],
    offsets: [2, 2],
  })
  await f.broker.close()
})
