/**
 * Tests how partitions join a transaction before its first batch is appended: ordering, errors, and concurrent markers.
 */
import t from 'tap'
import type { ErrorName } from '../../../../lib/common/errors.ts'
import type { TopicPartition } from '../../../../lib/common/ids.ts'
import { systemClock } from '../../../../lib/common/system-deps.ts'
import { runCodecJob } from '../../../../lib/node/broker/codecs/jobs.ts'
import type { Participation } from '../../../../lib/node/broker/transactions/types.ts'
import { deferred } from '../../../../storage/deferred.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { batchOf, batchOfSize } from '../batches.ts'
import { heldBroker, turns, watched } from '../fixture.ts'

/** A coordinator that responds only when the test tells it to. */
class HeldCoordinator implements Participation {
  readonly asked: { readonly partitions: readonly TopicPartition[]; readonly how: string }[] = []
  readonly #answers: ((error: ErrorName) => void)[] = []

  join(...[, , , partitions, how]: Parameters<Participation['join']>): Promise<readonly ErrorName[]> {
    this.asked.push({ partitions, how })
    return new Promise((resolve) => {
      this.#answers.push((error) => resolve(partitions.map(() => error)))
    })
  }

  /** Responds to the oldest request. */
  async answer(error: ErrorName): Promise<void> {
    this.#answers.shift()?.(error)
    await turns()
  }
}

const data = (baseSequence: number, producerEpoch = 0, producerId = 1): Buffer =>
  batchOf(1, { producerId, producerEpoch, baseSequence, transactional: true })

const inTransaction = { transactionalId: 'orders' }

t.test("while a partition is added to a transaction, only that producer's batches wait, in order", async (t) => {
  const participation = new HeldCoordinator()
  const f = await heldBroker({ participation })
  const orders = await f.topic('orders', 2)
  const other = { ...orders, partition: 1 }
  const request = { ...inTransaction, acks: -1, timeoutMs: 1000 }
  const both = [orders, other].map((topicPartition) => ({ topicPartition, records: data(0) }))
  const first = watched(f.broker.produce({ ...request, partitions: both }))
  const second = watched(f.produce(orders, data(1), inTransaction))
  assertMatch(t, await f.produce(orders, batchOf(1)), { error: 'NONE', baseOffset: 0 }, 'plain traffic')
  t.equal(first.result(), undefined)
  await participation.answer('NONE')
  assertMatch(t, first.result(), [
    { error: 'NONE', baseOffset: 1 },
    { error: 'NONE', baseOffset: 0 },
  ])
  assertMatch(t, second.result(), { error: 'NONE', baseOffset: 2 })
  assertMatch(t, await f.produce(orders, data(2), inTransaction), { error: 'NONE', baseOffset: 3 })
  t.strictSame(participation.asked, [{ partitions: [orders, other], how: 'verify' }], 'once for the transaction')
  await f.broker.close()
})

t.test('errors from adding a partition to a transaction are mapped for each client version', async (t) => {
  const participation = new HeldCoordinator()
  const f = await heldBroker({ participation })
  const orders = await f.topic('orders')
  const cases = [
    ['INVALID_TXN_STATE', {}, 'INVALID_TXN_STATE'],
    ['TRANSACTION_ABORTABLE', {}, 'INVALID_TXN_STATE'],
    ['TRANSACTION_ABORTABLE', { knowsAbortable: true }, 'TRANSACTION_ABORTABLE'],
    ['PRODUCER_FENCED', {}, 'INVALID_PRODUCER_EPOCH'],
    ['NOT_COORDINATOR', {}, 'NOT_ENOUGH_REPLICAS'],
    ['CONCURRENT_TRANSACTIONS', {}, 'NOT_ENOUGH_REPLICAS'],
  ] as const
  for (const [answer, more, error] of cases) {
    const produced = f.produce(orders, data(0), { ...inTransaction, ...more })
    await turns()
    await participation.answer(answer)
    assertMatch(t, await produced, { error, baseOffset: -1 }, answer)
  }
  assertMatch(t, await f.produce(orders, data(0)), { error: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED' }, 'no id')
  const elsewhere = await f.topic('elsewhere', 1, {}, { leader: 2 })
  assertMatch(t, await f.produce(elsewhere, data(0), inTransaction), { error: 'NOT_LEADER_OR_FOLLOWER' })
  t.equal(participation.asked.length, cases.length, 'only the leader asks')
  const partitions = [data(0), data(0, 0, 2)].map((records) => ({ topicPartition: orders, records }))
  assertMatch(t, await f.broker.produce({ ...inTransaction, acks: -1, timeoutMs: 1000, partitions }), [
    { error: 'INVALID_PRODUCER_ID_MAPPING' },
    { error: 'INVALID_PRODUCER_ID_MAPPING' },
  ])
  await f.broker.close()
})

t.test(
  'if transaction verification fails for a batch, later batches are not appended before that batch is retried',
  async (t) => {
    const participation = new HeldCoordinator()
    const f = await heldBroker({ participation })
    const orders = await f.topic('orders')
    const produce = async (sequence: number, answer: ErrorName): Promise<ErrorName> => {
      const produced = f.produce(orders, data(sequence), inTransaction)
      await turns()
      await participation.answer(answer)
      return (await produced).error
    }
    t.equal(await produce(0, 'COORDINATOR_LOAD_IN_PROGRESS'), 'NOT_ENOUGH_REPLICAS')
    t.equal(await produce(1, 'NONE'), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    t.equal(await produce(0, 'NONE'), 'NONE')
    t.equal(await produce(1, 'NONE'), 'NONE')
    await f.broker.close()
  },
)

for (const step of ['verified', 'decompressed'])
  t.test(`a batch is rejected if a marker arrives while the batch is being ${step}`, async (t) => {
    const [participation, thread] = [new HeldCoordinator(), deferred()]
    const codecThread = { run: (request) => thread.promise.then(() => runCodecJob(request, systemClock)) }
    const f = await heldBroker({ participation, codecThread })
    const orders = await f.topic('orders')
    const producer = { producerId: 1, producerEpoch: 0 }
    const batch = batchOfSize(200_000, { ...producer, baseSequence: 0, transactional: true, codec: 'gzip' })
    const late = f.produce(orders, batch, inTransaction)
    await turns()
    if (step === 'decompressed') await participation.answer('NONE')
    const marker = { ...producer, coordinatorEpoch: 1, outcome: 'abort', transactionVersion: 0 }
    await f.broker.writeMarkers({ ...marker, partitions: [orders] })
    await participation.answer('NONE')
    thread.resolve()
    assertMatch(t, await late, { error: 'NOT_ENOUGH_REPLICAS' })
    assertMatch(t, await f.fetch(orders, 0), { lastStableOffset: 1, highWatermark: 1 }, 'nothing hangs')
    await f.broker.close()
  })

t.test("the previous transaction's marker may arrive while the partition is added to the next one", async (t) => {
  const participation = new HeldCoordinator()
  const f = await heldBroker({ participation })
  const orders = await f.topic('orders')
  const adding = { ...inTransaction, joinMode: 'add' } as const
  const marker = { producerId: 1, coordinatorEpoch: 1, outcome: 'commit', transactionVersion: 2 } as const
  const first = f.produce(orders, data(0), adding)
  await turns()
  await participation.answer('NONE')
  assertMatch(t, await first, { error: 'NONE' })
  const [next, late] = [f.produce(orders, data(0, 1), adding), f.produce(orders, data(1, 1), adding)]
  await f.broker.writeMarkers({ ...marker, producerEpoch: 1, partitions: [orders] })
  await participation.answer('NONE')
  assertMatch(t, await next, { error: 'NONE', baseOffset: 2 })
  assertMatch(t, await late, { error: 'NONE', baseOffset: 3 })
  const tooLate = f.produce(orders, data(0, 2), adding)
  await f.broker.writeMarkers({ ...marker, producerEpoch: 2, partitions: [orders] })
  await f.broker.writeMarkers({ ...marker, producerEpoch: 3, partitions: [orders] })
  await participation.answer('NONE')
  assertMatch(t, await tooLate, { error: 'INVALID_PRODUCER_EPOCH' }, 'this transaction has ended')
  await f.broker.close()
})

t.test(
  'partitions are added for newer clients, and only verified for older clients unless verification is disabled',
  async (t) => {
    const participation = new HeldCoordinator()
    const f = await heldBroker({ participation, verifiesTransactions: () => false })
    const orders = await f.topic('orders')
    assertMatch(t, await f.produce(orders, data(0), inTransaction), { error: 'NONE' })
    const produced = f.produce(orders, data(0, 1), { ...inTransaction, joinMode: 'add' })
    await turns()
    await participation.answer('NONE')
    assertMatch(t, await produced, { error: 'NONE' })
    t.strictSame(participation.asked, [{ partitions: [orders], how: 'add' }])
    await f.broker.close()
  },
)

t.test('newer producers must start each transaction at sequence 0, even without producer state', async (t) => {
  const f = await heldBroker({ participation: { join: async () => ['NONE'] } })
  const orders = await f.topic('orders')
  const adding = { ...inTransaction, joinMode: 'add' } as const
  assertMatch(t, await f.produce(orders, data(5), adding), { error: 'OUT_OF_ORDER_SEQUENCE_NUMBER' })
  assertMatch(t, await f.produce(orders, data(0), adding), { error: 'NONE', baseOffset: 0 })
  assertMatch(t, await f.produce(orders, data(1), adding), { error: 'NONE', baseOffset: 1 })
  assertMatch(t, await f.produce(orders, data(5, 0, 2), inTransaction), { error: 'NONE' }, 'older ones go on counting')
  await f.broker.close()
})
