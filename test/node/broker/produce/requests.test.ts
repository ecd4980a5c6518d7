/** Tests Produce requests with several batches, and the order of the checks of a partition. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { batchOf, batchOfSize } from '../batches.ts'
import { heldBroker, turns, watched } from '../fixture.ts'

const request = { acks: 1, timeoutMs: 1000, transactionalId: 'billing' }
const transactional = (producerEpoch = 0) =>
  batchOf(1, { producerId: 1, producerEpoch, baseSequence: 0, transactional: true })
const joined = { join: async (_id, _producerId, _epoch, partitions) => partitions.map(() => 'NONE') }

/** Sends the nth batch to partition n. */
function produceEach({ broker }, { topicId }, batches, options = {}) {
  const partitions = batches.map((records, partition) => ({ topicPartition: { topicId, partition }, records }))
  return Promise.resolve(broker.produce({ ...request, ...options, partitions }))
}

const errorsOf = (results) => results.map(({ error }) => error)

t.test('the response waits for the last batch of the request', async (t) => {
  const f = await heldBroker()
  const orders = await f.topic('orders', 2)
  f.logs.held = true
  const produced = watched(produceEach(f, orders, [batchOf(1), batchOf(1)]))
  f.logs.release(1)
  await turns()
  t.equal(produced.result(), undefined)
  f.logs.release()
  await turns()
  t.strictSame(errorsOf(produced.result()), ['NONE', 'NONE'])
})

t.test('only the transactional batches of a request join the transaction, and they must share an epoch', async (t) => {
  const participation = { join: async () => ['TRANSACTION_ABORTABLE'] }
  const f = await heldBroker({ participation })
  const orders = await f.topic('orders', 2)
  const errors = async (batches, options) => errorsOf(await produceEach(f, orders, batches, options))
  t.strictSame(await errors([batchOf(1), transactional()]), ['NONE', 'INVALID_TXN_STATE'])
  t.strictSame(await errors([transactional(), batchOf(1)], { joinMode: 'add' }), ['TRANSACTION_ABORTABLE', 'NONE'])
  t.strictSame(await errors([transactional(0), transactional(1)]), Array(2).fill('INVALID_PRODUCER_ID_MAPPING'))
})

t.test('a batch that waits for its log to open delays only its own connection', async (t) => {
  await checkCombinations(t, { isTransactional: booleans }, async ({ isTransactional }) => {
    const f = await heldBroker({ participation: joined })
    const open = await f.topic('open')
    f.logs.opensHeld = true
    const opening = await f.topic('opening')
    const [own, other] = [{}, {}].map((connection) => ({ ...request, connection }))
    const first = f.produce(opening, isTransactional ? transactional() : batchOf(1), own)
    await turns()
    const later = [own, other].map((options) => watched(f.produce(open, batchOf(1), options)))
    await turns()
    deepStrictEqual(
      later.map(({ result }) => result()?.baseOffset),
      [undefined, 0],
    )
    f.logs.releaseOpens()
    deepStrictEqual((await first).error, 'NONE')
  })
})

t.test(
  'after an unexpected error, no further batch of the request is read, because its buffer is released',
  async (t) => {
    const bug = new TypeError('a bug')
    const codecThread = { run: async () => ({ error: bug, ms: 0 }) }
    for (const options of [
      { producerId: -1 },
      { producerId: 1, producerEpoch: 0, baseSequence: 0, transactional: true },
    ]) {
      const f = await heldBroker({ participation: joined, codecThread })
      const orders = await f.topic('orders', 2)
      const batches = [batchOfSize(200_000, { ...options, codec: 'gzip' }), batchOf(1, options)]
      await assertRejects(t, produceEach(f, orders, batches), bug)
      await turns()
      t.equal(f.logs.log({ ...orders, partition: 1 }).logEndOffset, 0)
    }
  },
)

t.test('an unknown partition is reported before a malformed batch, and other errors after it', async (t) => {
  const f = await heldBroker()
  const partitions = [
    [{ topicId: 'unknown', partition: 0 }, 'UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_OR_PARTITION'],
    [await f.topic('followed', 1, {}, { leader: 2 }), 'INVALID_RECORD', 'NOT_LEADER_OR_FOLLOWER'],
    [await f.topic('restored', 1, { restoreId: 'r' }), 'INVALID_RECORD', 'POLICY_VIOLATION'],
  ]
  for (const [partition, ...errors] of partitions)
    t.strictSame(
      errorsOf([await f.produce(partition, Buffer.alloc(3)), await f.produce(partition, batchOf(1))]),
      errors,
    )
  const orders = await f.topic('orders')
  f.logs.state = 'failed'
  assertMatch(t, await f.produce(orders, batchOf(1)), { error: 'KAFKA_STORAGE_ERROR', message: null })
})

t.test('DescribeProducers reports the last sequence number of each producer, or -1 after a marker alone', async (t) => {
  const f = await heldBroker()
  const orders = await f.topic('orders')
  await f.produce(orders, batchOf(3, { producerId: 1, producerEpoch: 0, baseSequence: 0 }))
  const marker = { producerId: 2, producerEpoch: 0, coordinatorEpoch: 1, outcome: 'abort', transactionVersion: 0 }
  await f.broker.writeMarkers({ ...marker, partitions: [orders] })
  assertMatch(t, f.broker.activeProducers(orders), {
    error: 'NONE',
    producers: [{ lastSequence: 2 }, { lastSequence: -1 }],
  })
  t.strictSame(f.broker.activeProducers({ ...orders, partition: 1 }), {
    error: 'UNKNOWN_TOPIC_OR_PARTITION',
    producers: [],
  })
})
