/** Tests the reader of an application's output. */
import { Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import { Follower } from '../../../lib/tools/chaos/application/follower.ts'
import { endsOfTopics } from '../../../lib/tools/chaos/application/topics.ts'
import { chaosClient } from '../../../lib/tools/chaos/clients.ts'
import { localClientDeps } from '../../../lib/tools/local-cluster/node-client.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { until } from '../../support/waiting.ts'

t.test('reach waits for all stored output, also if the partition ends with an aborted transaction', async (t) => {
  const cluster = await createCluster({ topics: { invoices: { partitions: 1 } } })
  const producer = new Kafka({ brokers: cluster.brokers, logLevel: logLevel.NOTHING }).producer({
    transactionalId: 'billing',
  })
  await producer.connect()
  for (const outcome of ['commit', 'abort'] as const) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'invoices', messages: [{ value: outcome }] })
    await transaction[outcome]()
  }
  await producer.disconnect()
  const brokers = cluster.brokers.map((broker) => ({ host: '127.0.0.1', port: Number(broker.split(':').at(-1)) }))
  const client = chaosClient(brokers, localClientDeps('memory'))
  const ends = await until('both transactions have ended', async () => {
    const found = await endsOfTopics(client, 'readCommitted')
    return found.get('invoices/0') === 4 && found
  })
  const values: string[] = []
  const follower = new Follower(
    client,
    [{ topic: 'invoices', partition: 0, offset: 0 }],
    (_, { records }) => void values.push(...records.map(({ value }) => String(value))),
    (error) => t.error(error),
  )
  const running = follower.run()
  await follower.reach(ends, new AbortController().signal)
  t.strictSame(values, ['commit'])
  follower.stop()
  await running
  client.close()
  await cluster.stop()
})
