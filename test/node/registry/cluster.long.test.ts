/** The schema registry on running nodes: HTTP, the topic `_schemas`, failover, and other writers. */
import t from 'tap'
import { Cluster } from '../../../lib/client/cluster.ts'
import { Connection } from '../../../lib/client/connection.ts'
import { BatchingProducer } from '../../../lib/client/producer/producer.ts'
import { openRegistry } from '../../../lib/client/schemas/open-registry.ts'
import { connectTcp } from '../../../lib/client/tcp.ts'
import { systemClock, systemRandom } from '../../../lib/common/system-deps.ts'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch, assertRejects, containing } from '../../support/assertions.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { askAt, nodeWithHttp } from '../../web/http/node-http.ts'
import { avro } from './support.ts'

function connect(t, brokers: readonly string[]): Cluster {
  const bootstrap = brokers.map((address) => ({ host: '127.0.0.1', port: Number(address.split(':')[1]) }))
  const client = new Cluster({ bootstrap }, { clock: systemClock, random: systemRandom, connect: connectTcp })
  t.teardown(() => client.close())
  return client
}

t.test('serves the API on the HTTP port and on its own port, and creates the topic with the first write', async (t) => {
  const ownUrl = `http://127.0.0.1:${await freePort()}`
  const { ask } = await nodeWithHttp(t, { 'samsa.schema.registry.listener': ownUrl })
  const own = askAt(ownUrl)
  assertMatch(t, await ask('GET', '/subjects'), {
    status: 200,
    text: '[]',
    headers: { 'content-type': 'application/vnd.schemaregistry.v1+json' },
  })
  t.equal((await ask('POST', '/subjects/s/versions', { schema: 'invalid' })).status, 422)
  t.strictSame((await ask('GET', '/topics')).json, [], 'reads and rejected writes create no topic')
  assertMatch(
    t,
    (
      await own(
        'POST',
        '/subjects/a%2Fb/versions/',
        { schema: avro('a') },
        { 'content-type': 'application/octet-stream' },
      )
    ).json,
    { id: 1 },
  )
  t.strictSame((await ask('GET', '/subjects')).json, ['a/b'])
  assertMatch(t, (await ask('GET', '/topics/_schemas')).json, {
    configs: { 'cleanup.policy': 'compact' },
    partitions: [{ partition: 0 }],
  })
  t.strictSame((await own('GET', '/')).json, {})
  t.strictSame((await ask('GET', '/', undefined, { accept: 'application/vnd.schemaregistry.v1+json' })).json, {})
  t.strictSame((await own('GET', '/topics')).json, { error_code: 404, message: 'There is no route GET /topics.' })
  assertMatch(t, await ask('GET', '/associations/resources/-/orders'), { status: 404, json: { error_code: 404 } })
  t.strictSame(Object.keys((await ask('GET', '/subjects', undefined, { host: 'other.test' })).json as object), [
    'error_code',
    'message',
  ])
})

t.test(
  'is read-only if another registry wrote the last record of the topic, until a takeover is requested',
  async (t) => {
    const cluster = await createPatientCluster({
      topics: { _schemas: { partitions: 1, config: { 'cleanup.policy': 'compact' } } },
    })
    t.teardown(() => cluster.stop())
    const client = connect(t, cluster.brokers)
    const registry = openRegistry(client)
    const write = (key, value) =>
      new BatchingProducer(client).send('_schemas', { key: Buffer.from(key), value: value && Buffer.from(value) })
    await write('not JSON', 'not JSON')
    await write(
      '{"keytype":"SCHEMA","subject":"s","version":1,"magic":1}',
      JSON.stringify({ subject: 's', version: 1, id: 21, schema: '"int"' }),
    )
    t.equal((await registry.byId(21)).schema, '"int"')
    const refusal = { code: 42205, message: containing('samsa schema takeover') }
    t.strictSame(await registry.request('POST', '/v1/takeover?dryRun=true'), { changed: true, skippedIds: 1000 })
    await assertRejects(t, registry.register('t', { schema: '"long"' }), refusal)
    await registry.request('POST', '/v1/takeover')
    t.equal(await registry.register('t', { schema: '"long"' }), 1022)
    await write('{"keytype":"NOOP","magic":0}', null)
    await assertRejects(
      t,
      registry.register('u', { schema: '"string"' }),
      refusal,
      'the other registry has started again',
    )
  },
)

t.test('does not store schemas in a topic whose records expire', async (t) => {
  const cluster = await createPatientCluster({ topics: { _schemas: { partitions: 1 } } })
  t.teardown(() => cluster.stop())
  await assertRejects(t, openRegistry(connect(t, cluster.brokers)).register('s', { schema: '"int"' }), {
    code: 50001,
    message: containing('"cleanup.policy=delete"'),
  })
})

t.test('reports an error if the brokers do not support registry requests, as with Apache Kafka', async (t) => {
  const cluster = await createPatientCluster()
  t.teardown(() => cluster.stop())
  const client = connect(t, cluster.brokers)
  const { request } = Connection.prototype
  t.teardown(() => void (Connection.prototype.request = request))
  let rejected = 0
  Connection.prototype.request = function (api, ...more) {
    return request.call(this, api.name === 'SchemaRegistry' && ++rejected > 0 ? { ...api, key: 10_999 } : api, ...more)
  }
  const registry = openRegistry(client, undefined, 3_600_000)
  for (const id of [1, 2])
    await assertRejects(t, registry.byId(id), {
      kind: 'unsupported',
      message: containing('no built-in schema registry'),
    })
  t.equal(rejected, 2, 'the second lookup sends nothing')
})

t.test(
  'assigns distinct ids to concurrent registrations, and does not lose them when the leader is killed',
  async (t) => {
    const cluster = await createPatientCluster({ nodes: 3 })
    t.teardown(() => cluster.stop())
    const clients = cluster.brokers.map(() => openRegistry(connect(t, cluster.brokers), undefined, 120_000))
    const schemas = Array.from({ length: 90 }, (_, index) => avro(`f${index}`))
    let finished = 0
    const ids = await Promise.all(
      schemas.map(async (schema, index) => {
        const id = await clients[index % 3].register(`s${index}`, { schema })
        if (++finished === 30) await cluster.chaos('kill', 'leader:_schemas/0')
        return id
      }),
    )
    t.equal(new Set(ids).size, schemas.length)
    t.strictSame(
      await Promise.all(ids.map(async (id, index) => (await clients[(index + 1) % 3].byId(id)).schema)),
      schemas,
    )
  },
)
