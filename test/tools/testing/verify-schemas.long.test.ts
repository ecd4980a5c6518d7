/** `verify()` sends Avro to a worker whose input topic has a schema, and finds the ids in its Protobuf output. */
import t from 'tap'
import { Consumer, Producer, schemaCodec } from '../../../lib/client/index.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { avro } from '../../node/registry/support.ts'
import { assertRejects, containing } from '../../support/assertions.ts'

t.test('verify encodes the sample and decodes the output', async (t) => {
  const cluster = await createCluster()
  t.teardown(() => cluster.stop())
  const client = { bootstrapServers: cluster.bootstrap }
  const orders = await schemaCodec({ ...client, subject: 'orders-value', schema: avro('id', 'total') })
  const invoices = await schemaCodec({
    ...client,
    subject: 'invoices-value',
    schemaType: 'PROTOBUF',
    schema: 'syntax = "proto3"; message Invoice { int32 id = 1; }',
  })
  let handled = 0
  const startWorker = () => {
    const producer = new Producer({ ...client, value: invoices })
    const consumer = new Consumer({
      ...client,
      groupId: 'worker',
      topics: ['orders'],
      autoOffsetReset: 'earliest',
      value: orders,
    })
    const running = consumer.forEach(async ({ key, value }) => {
      await producer.send('invoices', { key, value: { id: value.id } })
      handled++
    })
    return async () => {
      await consumer.close()
      await running
      await producer.close()
    }
  }
  const options = { in: 'orders', out: 'invoices', expect: 'at-least-once', seconds: 2, faults: ['app-stop'] } as const
  await assertRejects(t, cluster.verify(options, startWorker), {
    message: containing('does not match the schema of subject "orders-value"'),
  })
  await cluster.verify({ ...options, sample: [{ id: 1, total: 5 }] }, startWorker)
  t.ok(handled > 50, `${handled} records`)
})
