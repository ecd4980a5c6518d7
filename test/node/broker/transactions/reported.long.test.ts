/**
 * Reproduces transaction problems that users have reported with other clusters and clients, such as hanging
 * transactions and stuck producers. Each runs with the public client on three nodes.
 */
import t from 'tap'
import { Admin, Consumer, Producer, text, TransactionError } from '../../../../lib/client/index.ts'
import { errorCode } from '../../../../lib/common/errors.ts'
import { describeTransactions } from '../../../../lib/protocol/schemas/65-describe-transactions.ts'
import { assertRejects } from '../../../support/assertions.ts'
import { createPatientCluster } from '../../../support/patient-cluster.ts'
import { until } from '../../../support/waiting.ts'
import { Wire } from '../../../support/wire.ts'

const cluster = await createPatientCluster({
  nodes: 3,
  set: {
    'min.insync.replicas': 2,
    'transaction.state.log.num.partitions': 1,
    'offsets.topic.num.partitions': 1,
    'transaction.abort.timed.out.transaction.cleanup.interval.ms': 200,
  },
})
const { bootstrap: bootstrapServers } = cluster
const admin = new Admin({ bootstrapServers })
t.teardown(async () => {
  await admin.close()
  await cluster.stop()
})

/** Returns the remedy of the TransactionError with which a call fails. */
async function remedyOf(call: Promise<unknown>): Promise<unknown> {
  return call.then(
    () => 'none',
    (error: unknown) => (error instanceof TransactionError ? error.remedy : error),
  )
}

let names = 0

/** Creates a producer and a new topic for it. */
async function start(
  partitions = 1,
  transactionTimeoutMs = 60_000,
): Promise<{ readonly topic: string; readonly producer: Producer; next(): Producer }> {
  const topic = `t${names++}`
  await admin.createTopic(topic, { partitions, replicationFactor: 3, configs: { 'retention.ms': '-1' } })
  const next = (): Producer => new Producer({ bootstrapServers, transactionalId: topic, transactionTimeoutMs })
  return { topic, producer: next(), next }
}

/** Commits one record in a transaction. */
async function commit(producer: Producer, topic: string, value: string): Promise<void> {
  await using transaction = await producer.beginTransaction()
  await transaction.send(topic, { value })
  await transaction.commit()
}

/** Reads the committed values of a topic. A consumer reaches the last value only if no earlier transaction hangs. */
async function committed(topic: string, last: string, from = bootstrapServers): Promise<readonly string[]> {
  await using consumer = new Consumer({
    bootstrapServers: from,
    topics: [topic],
    isolation: 'read-committed',
    autoOffsetReset: 'earliest',
    value: text,
  })
  const values: string[] = []
  for await (const { value } of consumer) if (values.push(value ?? '') && value === last) break
  return values
}

/** Resolves when transactions of the topic have timed out. */
async function timeOut(topic: string, last: string): Promise<void> {
  await using producer = new Producer({ bootstrapServers })
  await producer.send(topic, { value: last })
  await committed(topic, last)
}

/** Whether a single node has expired a transactional id. */
async function isForgotten(address: string, transactionalId: string): Promise<boolean> {
  const wire = await Wire.open(Number(address.split(':')[1]))
  const answer = await wire.request(describeTransactions, 0, { transactionalIds: [transactionalId] })
  wire.close()
  return answer.transactionStates[0]?.errorCode === errorCode('TRANSACTIONAL_ID_NOT_FOUND')
}

t.test('a producer whose transaction timed out learns that nothing was committed, aborts, and continues', async (t) => {
  const { topic, producer } = await start(1, 500)
  const slow = await producer.beginTransaction()
  await slow.send(topic, { value: 'late' })
  await timeOut(topic, 'plain')
  t.equal(await remedyOf(slow.commit()), 'abort')
  await slow.abort()
  await commit(producer, topic, 'next')
  t.strictSame(await committed(topic, 'next'), ['plain', 'next'])
  await producer.close()
})

t.test('a crashed producer blocks consumers only until its transaction times out', async (t) => {
  const { topic, producer, next } = await start(1, 500)
  const left = await producer.beginTransaction()
  await left.send(topic, { value: 'left' })
  await timeOut(topic, 'plain')
  const successor = next()
  await commit(successor, topic, 'next')
  t.strictSame(await committed(topic, 'next'), ['plain', 'next'])
  await Promise.all([producer.close(), successor.close()])
})

t.test('a producer whose transactional id has expired reports that it must be replaced', async (t) => {
  const small = await createPatientCluster({
    topics: { orders: { partitions: 1 } },
    set: {
      'transactional.id.expiration.ms': 60_000,
      'transaction.remove.expired.transaction.cleanup.interval.ms': 100,
    },
  })
  const options = { bootstrapServers: small.bootstrap, transactionalId: 'idle' }
  const idle = new Producer(options)
  await commit(idle, 'orders', 'first')
  // The clock advances repeatedly, because the coordinator completes the commit after its response.
  let skewMs = 0
  await until('the id is forgotten', async () => {
    await small.chaos('skew', 'all', { by: `+${(skewMs += 60_000)}ms` })
    return isForgotten(small.bootstrap, 'idle')
  })
  // The producer must not continue, because it could repeat the work of a successor whose state has also expired.
  await assertRejects(t, commit(idle, 'orders', 'late'), { code: 'INVALID_PRODUCER_ID_MAPPING' })
  t.equal(await remedyOf(idle.beginTransaction()), 'close')
  const successor = new Producer(options)
  await commit(successor, 'orders', 'next')
  t.strictSame(await committed('orders', 'next', small.bootstrap), ['first', 'next'])
  await Promise.all([idle.close(), successor.close()])
  await small.stop()
})

t.test('transactions continue while coordinators and leaders change', async (t) => {
  const { topic, producer } = await start(3)
  for (const id of ['1', '2', '3']) {
    const transaction = await producer.beginTransaction()
    await transaction.send(topic, { value: `a${id}`, partition: 0 })
    await cluster.chaos('kill', id)
    await transaction.send(topic, { value: `b${id}`, partition: 0 })
    await transaction.commit()
    const dropped = await producer.beginTransaction()
    await dropped.send(topic, { value: 'dropped', partition: 0 })
    await cluster.chaos('start')
    await dropped.abort()
  }
  t.strictSame(await committed(topic, 'b3'), ['a1', 'b1', 'a2', 'b2', 'a3', 'b3'])
  await producer.close()
})

t.test('a transaction without records can be committed and aborted', async (t) => {
  const { topic, producer } = await start()
  for (const value of ['a', 'b', 'c']) {
    await (await producer.beginTransaction()).commit()
    await (await producer.beginTransaction()).abort()
    await commit(producer, topic, value)
    await (await producer.beginTransaction()).abort()
  }
  t.strictSame(await committed(topic, 'c'), ['a', 'b', 'c'])
  await producer.close()
})

t.test('a transaction can end although one of its topics was deleted', async (t) => {
  const { topic, producer } = await start()
  const { topic: deleted, producer: unused } = await start()
  const transaction = await producer.beginTransaction()
  await transaction.send(deleted, { value: 'gone' })
  await transaction.send(topic, { value: 'kept' })
  await admin.deleteTopic(deleted)
  await transaction.commit()
  await commit(producer, topic, 'next')
  t.strictSame(await committed(topic, 'next'), ['kept', 'next'])
  await Promise.all([producer.close(), unused.close()])
})

t.test('committing offsets for a removed group member fails the transaction, but not the producer', async (t) => {
  const { topic, producer } = await start()
  const transaction = await producer.beginTransaction()
  await transaction.send(topic, { value: 'stale' })
  const group = { groupId: topic, memberId: 'removed', groupInstanceId: null, generationId: 3 }
  t.equal(await remedyOf(transaction.sendOffsets({ topic, partition: 0, nextOffset: 1 }, group)), 'abort')
  t.equal(await remedyOf(transaction.commit()), 'abort', 'a commit would repeat the records')
  await transaction.abort()
  await commit(producer, topic, 'next')
  t.strictSame(await committed(topic, 'next'), ['next'])
  await producer.close()
})
