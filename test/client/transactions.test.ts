/** Tests the public client's transactions on an in-process cluster. */
import t from 'tap'
import { fetchOffsets } from '../../lib/client/admin/group-offsets.ts'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { GroupCoordinator } from '../../lib/client/group-coordinator.ts'
import { Consumer, Producer, text, TransactionError } from '../../lib/client/index.ts'
import { TransactionalProducer } from '../../lib/client/producer/transactional-producer.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { within } from '../support/waiting.ts'
import { FakeCluster } from './fake-cluster.ts'
import { FakeGroups } from './fake-groups.ts'

const cluster = await createCluster({
  topics: { orders: { partitions: 2 }, bills: { partitions: 1 }, standby: { partitions: 1 } },
})
const bootstrapServers = cluster.bootstrap
t.teardown(() => cluster.stop())

/** Reads a topic up to the record `end`, and returns the sorted values. */
async function read(topic: string, isolation: 'read-committed' | 'read-uncommitted'): Promise<readonly string[]> {
  await using consumer = new Consumer({
    bootstrapServers,
    topics: [topic],
    isolation,
    autoOffsetReset: 'earliest',
    value: text,
  })
  const values: string[] = []
  for await (const { value } of consumer) {
    if (value === 'end') break
    values.push(value ?? '')
  }
  return values.sort()
}

t.test('records and offsets are committed or aborted together', async (t) => {
  const producer = new Producer({ bootstrapServers, transactionalId: 'billing' })
  const group = { groupId: 'billing', memberId: '', groupInstanceId: null, generationId: -1 }
  for (const [value, isCommitted] of [
    ['a', true],
    ['b', false],
    ['c', true],
    ['d', false],
    ['end', true],
  ] as const) {
    await using transaction = await producer.beginTransaction()
    await transaction.send('bills', { value })
    await transaction.enqueue('orders', { value })
    await transaction.sendOffsets({ topic: 'orders', partition: 0, nextOffset: value.charCodeAt(0) }, group)
    if (isCommitted) await transaction.commit()
  }
  t.strictSame(await read('bills', 'read-committed'), ['a', 'c'])
  t.strictSame(await read('bills', 'read-uncommitted'), ['a', 'b', 'c', 'd'])
  await assertRejects(t, producer.send('bills', { value: 'x' }), TypeError, 'outside of a transaction')
  await producer.close()
})

t.test('a new producer instance fences the old instance and aborts its open transaction', async (t) => {
  await using old = new Producer({ bootstrapServers, transactionalId: 'twice' })
  const left = await old.beginTransaction()
  await left.send('bills', { value: 'left' })
  await using next = new Producer({ bootstrapServers, transactionalId: 'twice' })
  await using transaction = await next.beginTransaction()
  const error = await left.commit().catch((error: unknown) => error)
  t.type(error, TransactionError)
  assertMatch(t, error, { remedy: 'close' })
  await transaction.send('bills', { value: 'next' })
  await transaction.commit()
})

t.test('a restarted application resumes without waiting for the timeout of its last transaction', async (t) => {
  await using writer = new Producer({ bootstrapServers })
  await writer.send('orders', { value: 'pending', partition: 0 })
  const options = { bootstrapServers, transactionalId: 'restarted', transactionTimeoutMs: 900_000 }
  const group = { groupId: 'restarted', memberId: '', groupInstanceId: null, generationId: -1 }
  await using crashed = new Producer(options)
  await (await crashed.beginTransaction()).sendOffsets({ topic: 'orders', partition: 0, nextOffset: 1 }, group)
  await using restarted = new Producer(options)
  await restarted.initTransactions()
  await using consumer = new Consumer({ bootstrapServers, groupId: 'restarted', autoOffsetReset: 'earliest' })
  consumer.assign([{ topic: 'orders', partition: 0 }])
  const { value: record } = await within('the first record', consumer[Symbol.asyncIterator]().next())
  t.equal(record?.offset, 0)
})

t.test('a standby producer does not fence the active one before it is used', async (t) => {
  const options = { bootstrapServers, transactionalId: 'standby' }
  await using active = new Producer(options)
  await active.initTransactions()
  await using _standby = new Producer(options)
  const offsets = []
  for (const value of ['first', 'second'])
    offsets.push((await active.transaction((transaction) => transaction.send('standby', { value }))).offset)
  t.strictSame(offsets, [0, 2])
})

t.test('a transaction can begin during a coordinator move, even with a short transactionTimeoutMs', async () => {
  cluster.fail({ api: 'InitProducerId', error: 'NOT_COORDINATOR', times: 3 })
  await using producer = new Producer({ bootstrapServers, transactionalId: 'short', transactionTimeoutMs: 50 })
  await (await producer.beginTransaction()).abort()
})

t.test('offsets sent to a transaction as records, batches or positions include the leader epoch', async (t) => {
  await using producer = new Producer({ bootstrapServers, transactionalId: 'epochs' })
  const opening = await producer.beginTransaction()
  await opening.send(
    'orders',
    [1, 2, 3].map((value) => ({ value: String(value), partition: 1 })),
  )
  await opening.commit()
  const options = { bootstrapServers, groupId: 'epochs', autoCommit: false, autoOffsetReset: 'earliest' } as const
  await using consumer = new Consumer(options)
  consumer.assign([{ topic: 'orders', partition: 1 }])
  const cluster = openCluster({ bootstrapServers })
  t.teardown(() => cluster.close())
  const leaderEpoch = (await cluster.topic('orders')).partitions[1]?.leaderEpoch
  for await (const batch of consumer.batches()) {
    const [record] = batch.records
    if (record === undefined) throw new Error('no record')
    const { topic, partition } = record
    for (const upTo of [record, batch, { topic, partition, nextOffset: record.offset + 2 }]) {
      const transaction = await producer.beginTransaction()
      await transaction.sendOffsets(upTo, consumer.groupMetadata)
      await transaction.commit()
      const [stored] = await fetchOffsets(new GroupCoordinator(cluster, 'epochs'), null, 10_000)
      const offset = 'nextOffset' in upTo ? upTo.nextOffset : upTo.offset + 1
      assertMatch(t, stored, { topic, partition, offset, leaderEpoch })
    }
    break
  }
})

t.test("beginning a transaction respects the producer's timeouts when all brokers hang", async (t) => {
  for (const [retryMs, deliveryTimeoutMs] of [
    [3000, 120_000],
    [60_000, 3000],
  ] as const) {
    const fake = new FakeCluster(3)
    const groups = new FakeGroups(fake)
    const client = fake.client()
    const transactions = new TransactionalProducer(client, 'id', 60_000, { deliveryTimeoutMs }, retryMs)
    for (const broker of [1, 2, 3]) fake.stop(broker)
    for (const _ of [1, 2]) {
      const begun = fake.clock.monotonic()
      await assertRejects(t, transactions.begin(), { message: 'The transaction could not begin within 3000 ms.' })
      t.equal(fake.clock.monotonic() - begun, 3000)
    }
    for (const broker of [1, 2, 3]) fake.resume(broker)
    await transactions.begin()
    t.equal(
      fake.requests.filter(({ api }) => api === 'InitProducerId').length,
      1,
      'no stale request can fence the producer',
    )
    groups.end()
    client.close()
  }
})

t.test('a coordinator that hangs during connection setup is abandoned once a new coordinator exists', async (t) => {
  const fake = new FakeCluster(3)
  const groups = new FakeGroups(fake)
  groups.move(2)
  const client = fake.client()
  const coordinator = new GroupCoordinator(client, 'g')
  t.equal(await coordinator.nodeId(), 2)
  fake.stop(2)
  fake.clock.after(3000, () => {
    groups.move(3)
    fake.advertised.delete(2)
  })
  const begun = fake.clock.monotonic()
  t.strictSame(await fetchOffsets(coordinator, null, 60_000), [])
  t.ok(fake.clock.monotonic() - begun < 6000, `after ${fake.clock.monotonic() - begun} ms`)
  groups.end()
  client.close()
})
