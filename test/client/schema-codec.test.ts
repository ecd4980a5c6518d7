/** `schemaCodec` in producers, consumers and stream programs. */
import { join } from 'node:path'
import t from 'tap'
import { keepingRecords } from '../support/retention.ts'
import { Consumer, Producer, schemaCodec, ShareConsumer } from '../../lib/client/index.ts'
import { program } from '../../lib/tools/streams/program.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { avro } from '../node/registry/support.ts'
import { assertMatch, assertRejects, containing } from '../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../support/node-process.ts'
import { until } from '../support/waiting.ts'

const cluster = await createCluster({
  set: keepingRecords(),
  topics: { orders: {}, jobs: {}, customers: {}, visits: {}, greetings: {} },
})
t.teardown(() => cluster.stop())
const client = { bootstrapServers: cluster.bootstrap }

async function send(topic: string, value, records): Promise<void> {
  await using producer = new Producer({ ...client, value })
  await producer.send(topic, records)
}

async function read(topic: string, count: number, options): Promise<unknown[]> {
  await using consumer = new Consumer({ ...client, topics: [topic], autoOffsetReset: 'earliest', ...options })
  const values: unknown[] = []
  for await (const { value } of consumer) if (values.push(value) === count) break
  return values
}

t.test(
  'decodes each record with its own schema, and passes an unknown id to onInvalid with the raw bytes',
  async (t) => {
    const reader = await schemaCodec({ url: cluster.schemaRegistryUrl })
    const fields = [
      { name: 'id', type: 'long' },
      { name: 'at', type: { type: 'long', logicalType: 'timestamp-millis' } },
    ]
    const first = await schemaCodec({ ...client, subject: 'orders-value', schema: avro(...fields) })
    const second = await schemaCodec({
      ...client,
      subject: 'other',
      schemaType: 'PROTOBUF',
      schema: 'syntax = "proto3"; message M { int32 id = 1; }',
    })
    const unknown = Buffer.from('000000006300', 'hex')
    await send('orders', first, [{ value: { id: 2n ** 63n - 1n, at: new Date(0) } }, { value: null }])
    await send('orders', undefined, { value: unknown })
    await send('orders', second, { value: { id: 7 } })
    const invalid: unknown[] = []
    const onInvalid = (error, { value }) => void invalid.push([error.cause.message, value])
    t.strictSame(await read('orders', 3, { value: reader, onInvalid }), [
      { id: 2n ** 63n - 1n, at: '1970-01-01T00:00:00.000Z' },
      null,
      { id: 7 },
    ])
    t.strictSame(invalid, [['Schema 99 is not in the schema registry.', unknown]])
    t.strictSame(await first.decodeAsync(second.encode({ id: 8 }) as Buffer), { id: 8 })
    await assertRejects(t, schemaCodec({ ...client, subject: 'missing' }), {
      message: containing("Subject 'missing' not found"),
    })
  },
)

t.test('a share consumer loads the schemas of its records', async (t) => {
  const value = await schemaCodec(client)
  const writer = await schemaCodec({ ...client, subject: 'jobs-value', schema: avro('job') })
  await using producer = new Producer({ ...client, value: writer })
  const consumer = new ShareConsumer({ ...client, groupId: 'workers', topics: ['jobs'], value })
  const received: unknown[] = []
  const running = consumer.forEach((record) => void received.push(record.value))
  // A share group starts at the end of the topic, so records are sent until one arrives.
  await until(
    'a record arrives',
    async () => (await producer.send('jobs', { value: { job: 1 } })) && received.length > 0,
  )
  await consumer.close()
  await running
  t.strictSame(received[0], { job: 1 })
})

t.test('a stream program joins with a table whose schema is newer than the codec', async (t) => {
  const named = { name: 'name', type: 'string' }
  const codec = (topic, ...fields) => schemaCodec({ ...client, subject: `${topic}-value`, schema: avro(...fields) })
  const [customers, visits, greetings] = await Promise.all([
    codec('customers', named),
    codec('visits', 'page'),
    codec('greetings', named, 'page'),
  ])
  await send('customers', await codec('customers', named, { name: 'age', type: 'int', default: 0 }), {
    key: 'c',
    value: { name: 'Ada', age: 36 },
    timestamp: 1000,
  })
  await send('visits', await codec('visits', 'page', { name: 'ms', type: 'int', default: 0 }), {
    key: 'c',
    value: { page: 3 },
    timestamp: 2000,
  })
  const greeter = program('greeter')
  greeter
    .stream('visits', visits)
    .join(greeter.table('customers', customers), ({ page }, { name }) => ({ name, page }))
    .to('greetings', greetings)
  const folder = await temporaryFolder()
  const ended = new AbortController()
  const running = greeter.run({ ...client, stateDir: join(folder, 'state'), signal: ended.signal })
  t.teardown(() => removeFolder(folder))
  assertMatch(t, await Promise.race([read('greetings', 1, { value: greetings }), running]), [{ name: 'Ada', page: 3 }])
  ended.abort()
  await running
})
