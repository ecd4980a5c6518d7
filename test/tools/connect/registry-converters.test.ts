/** The Avro, Protobuf and JSON Schema converters, with the registry of a running node. */
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import t from 'tap'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { schemaCodec } from '../../../lib/client/index.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { decimalName, logicalTypes } from '../../../lib/tools/connect/schema-json.ts'
import { withoutSecrets } from '../../../lib/tools/connect/secrets.ts'
import { Task } from '../../../lib/tools/connect/task.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { avro } from '../../node/registry/support.ts'
import { assertMatch, assertRejects, containing } from '../../support/assertions.ts'

const cluster = await createCluster()
const bootstrapServers = cluster.bootstrap
const client = openCluster({ bootstrapServers })
t.teardown(() => {
  client.close()
  return cluster.stop()
})

/** Returns functions that convert one value as a source task and as a sink task do. */
function converters(topic: string, config: Record<string, string>) {
  const task = new Task({
    name: 'test',
    task: 0,
    warn() {},
    texts: new Map(Object.entries({ 'connector.class': 'Test', ...config })),
    logger: silentLogger,
    clock: systemClock,
    connect: () => client,
  })
  return {
    write: async (value) => (await task.encode({ topic, key: { data: null }, value }))?.value,
    read: async (value) =>
      (await task.decode({ topic, partition: 0 }, { offset: 0, timestamp: 0, key: null, value, headers: [] }))?.value,
  }
}

const address = { type: 'struct', name: 'shop.Address', optional: true, fields: [{ field: 'city', type: 'string' }] }
const schema = {
  type: 'struct',
  name: 'shop.public.order-lines.Value',
  fields: [
    { field: 'id', type: 'int64' },
    { field: 'count', type: 'int16' },
    { field: 'note', type: 'string', optional: true },
    { field: 'price', type: 'bytes', name: decimalName, parameters: { scale: '2' } },
    { field: 'photo', type: 'bytes' },
    { field: 'day', ...logicalTypes.date },
    { field: 'time', ...logicalTypes.time },
    { field: 'tags', type: 'array', items: { type: 'string' } },
    { field: 'sizes', type: 'map', keys: { type: 'string' }, values: { type: 'double' } },
    { field: 'before', ...address },
    { field: 'after', ...address },
  ],
}
const data = {
  id: 2n ** 62n + 1n,
  count: 3,
  note: null,
  price: '-12345678901234567890.30',
  photo: Buffer.of(0, 255),
  day: new Date('2026-01-31'),
  time: 45_296_007,
  tags: ['a', 'b'],
  sizes: { width: 1.5 },
  before: null,
  after: { city: 'Oslo' },
}

for (const name of ['avro.AvroConverter', 'protobuf.ProtobufConverter', 'json.JsonSchemaConverter'])
  t.test(`${name} restores the data of a source, and registers a schema with an added column`, async (t) => {
    const { write, read } = converters(name, { 'value.converter': `io.confluent.connect.${name}` })
    t.strictSame((await read(await write({ data, schema })))?.data, data)
    const wider = { ...schema, fields: [...schema.fields, { field: 'added', type: 'boolean', optional: true }] }
    t.strictSame((await read(await write({ data: { ...data, added: true }, schema: wider })))?.data, {
      ...data,
      added: true,
    })
    t.equal(await write({ data: null, schema }), null)
  })

t.test('a sink gets column types from an Avro schema, and unions and recursive types as JSON text', async (t) => {
  const fields = [
    { name: 'at', type: { type: 'long', logicalType: 'timestamp-micros' } },
    { name: 'either', type: ['int', 'string'] },
    { name: 'next', type: ['null', 'R'] },
  ]
  const codec = await schemaCodec({ bootstrapServers, subject: 'typed-value', schema: avro(...fields) })
  const at = '2026-01-31T12:00:00.000001Z'
  const { read } = converters('typed', {
    'value.converter': 'AvroConverter',
    'value.converter.schema.registry.url': cluster.schemaRegistryUrl,
  })
  assertMatch(t, await read(codec.encode({ at, either: 'x', next: { at, either: 1 } })), {
    data: { at, either: '"x"', next: `{"at":"${at}","either":1,"next":null}` },
    schema: {
      fields: [
        { name: 'io.debezium.time.ZonedTimestamp' },
        { name: 'io.debezium.data.Json' },
        { name: 'io.debezium.data.Json' },
      ],
    },
  })
})

t.test('skips a bad record if errors are tolerated, but fails if the registry rejects a schema', async (t) => {
  const { write, read } = converters('strict', { 'value.converter': 'AvroConverter', 'errors.tolerance': 'all' })
  t.equal(await read(Buffer.from('plain')), undefined)
  await write({ data, schema })
  await assertRejects(t, write({ data: 1, schema: { type: 'int32' } }), { message: containing('incompatible') })
})

t.test('encodes schemaless records with the latest version of the subject', async (t) => {
  const codec = await schemaCodec({ bootstrapServers, subject: 'latest-value', schema: avro('a') })
  const settings = { 'value.converter.auto.register.schemas': 'false', 'value.converter.use.latest.version': 'true' }
  t.strictSame(
    await converters('latest', { 'value.converter': 'AvroConverter', ...settings }).write({ data: { a: 1 } }),
    codec.encode({ a: 1 }),
  )
})

t.test('hides the credentials of a registry', async (t) => {
  t.strictSame(withoutSecrets({ 'value.converter.basic.auth.user.info': 'app:pass' }, {}), {
    'value.converter.basic.auth.user.info': '[hidden]',
  })
})

for (const status of [401, 403])
  t.test(`a sink does not skip a record if the registry responds with ${status}`, async (t) => {
    const server = createServer((_, response) =>
      response.writeHead(status).end(JSON.stringify({ error_code: status, message: 'Denied' })),
    )
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    t.teardown(() => server.close())
    const { read } = converters('denied', {
      'value.converter': 'AvroConverter',
      'value.converter.schema.registry.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
      'errors.tolerance': 'all',
    })
    await assertRejects(t, read(Buffer.of(0, 0, 0, 0, 1, 2)), { status })
  })
