/** Transactions with an unmodified client on one node. kafkajs sends the same requests as old Kafka clients. */
import kafkajs from 'kafkajs'
import t from 'tap'
import { errorCode } from '../../../../lib/common/errors.ts'
import { findCoordinator } from '../../../../lib/protocol/schemas/10-find-coordinator.ts'
import { initProducerId } from '../../../../lib/protocol/schemas/22-init-producer-id.ts'
import { endTxn } from '../../../../lib/protocol/schemas/26-end-txn.ts'
import { describeTransactions } from '../../../../lib/protocol/schemas/65-describe-transactions.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { testNode } from '../node.ts'

const configs = { 'transaction.state.log.num.partitions': '2', 'offsets.topic.num.partitions': '2' }

t.test('kafkajs can commit and abort transactions with records and offsets', async (t) => {
  const node = await testNode(t, configs)
  const { Kafka, logLevel } = kafkajs
  const client = new Kafka({ clientId: 'app', brokers: [`127.0.0.1:${node.port}`], logLevel: logLevel.NOTHING })
  const admin = client.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic: 'a', numPartitions: 1 }] })
  const producer = client.producer({ transactionalId: 'orders', idempotent: true, maxInFlightRequests: 1 })
  await producer.connect()
  for (const [value, outcome] of [
    ['one', 'commit'],
    ['two', 'abort'],
    ['three', 'commit'],
  ] as const) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'a', messages: [{ value }] })
    const offsets = {
      consumerGroupId: 'readers',
      topics: [{ topic: 'a', partitions: [{ partition: 0, offset: '1' }] }],
    }
    if (outcome === 'commit') await transaction.sendOffsets(offsets)
    await transaction[outcome]()
  }
  const read: (string | undefined)[] = []
  const consumer = client.consumer({ groupId: 'others', readUncommitted: false })
  await consumer.connect()
  await consumer.subscribe({ topic: 'a', fromBeginning: true })
  await new Promise<void>((resolve, reject) => {
    consumer
      .run({
        eachMessage: async ({ message }) => {
          read.push(message.value?.toString())
          if (read.length === 2) resolve()
        },
      })
      .catch(reject)
  })
  t.strictSame(read, ['one', 'three'])
  assertMatch(t, await admin.fetchOffsets({ groupId: 'readers', topics: ['a'] }), [{ partitions: [{ offset: '1' }] }])
  await consumer.disconnect()
  await producer.disconnect()
  await admin.disconnect()
})

t.test('a restarted producer fences its predecessor', async (t) => {
  const node = await testNode(t, configs)
  const wire = await node.wire()
  const lookup = await wire.request(findCoordinator, 6, { keyType: 1, coordinatorKeys: ['x'] })
  assertMatch(t, lookup.coordinators, [{ key: 'x', nodeId: 1, errorCode: 0 }])
  const start = (): Promise<{ errorCode: number; producerId: number; producerEpoch: number }> =>
    wire.request(initProducerId, 5, { transactionalId: 'x', transactionTimeoutMs: 1000 })
  let first = await start()
  while (first.errorCode === errorCode('COORDINATOR_LOAD_IN_PROGRESS')) first = await start()
  const { producerId } = first
  assertMatch(t, await start(), { errorCode: 0, producerId, producerEpoch: first.producerEpoch + 1 })
  const ended = { transactionalId: 'x', producerId, producerEpoch: first.producerEpoch, committed: true }
  assertMatch(t, await wire.request(endTxn, 5, ended), { errorCode: errorCode('PRODUCER_FENCED') })
  assertMatch(t, await wire.request(endTxn, 1, ended), { errorCode: errorCode('INVALID_PRODUCER_EPOCH') })
  assertMatch(t, await wire.request(describeTransactions, 0, { transactionalIds: ['x'] }), {
    transactionStates: [{ errorCode: 0, transactionState: 'Empty' }],
  })
})
