/** Tests the Kafka REST Proxy API (v2) as its clients use it. */
import t from 'tap'
import { assertMatch } from '../../support/assertions.ts'
import { until, within } from '../../support/waiting.ts'
import { type Answer, nodeWithHttp } from './node-http.ts'

const { url, ask } = await nodeWithHttp(t)
await ask('POST', '/api/topics', { name: 'orders', partitions: 2 })
const json = { 'content-type': 'application/vnd.kafka.json.v2+json' }
const binary = { 'content-type': 'application/vnd.kafka.binary.v2+json' }
const plain = { 'content-type': 'application/vnd.kafka.v2+json' }

t.test('describes brokers, topics and partitions', async (t) => {
  t.strictSame((await ask('GET', '/topics')).json, ['orders'])
  t.strictSame((await ask('GET', '/brokers')).json, { brokers: [1] })
  const partition = { partition: 0, leader: 1, replicas: [{ broker: 1, leader: true, in_sync: true }] }
  const topic = {
    name: 'orders',
    configs: { 'cleanup.policy': 'delete' },
    partitions: [partition, { ...partition, partition: 1 }],
  }
  assertMatch(t, (await ask('GET', '/topics/orders')).json, topic)
  t.strictSame((await ask('GET', '/topics/orders/partitions/0')).json, partition)
  const offsets = { beginning_offset: 0, end_offset: 0 }
  t.strictSame((await ask('GET', '/topics/orders/partitions/0/offsets')).json, offsets)
  assertMatch(t, await ask('GET', '/topics/none'), { status: 404, json: { error_code: 40401 } })
  assertMatch(t, await ask('GET', '/topics/orders/partitions/7'), { status: 404, json: { error_code: 40402 } })
})

t.test('produces JSON records verbatim and binary records from base64, and rejects invalid requests', async (t) => {
  // A round trip through JSON.parse would round the id and drop the trailing zero.
  const records = '{"records": [{"key": "k", "value": {"id": 12345678901234567890, "price": 1.10}, "partition": 0}]}'
  t.strictSame((await ask('POST', '/topics/orders', records, json)).json, {
    offsets: [{ partition: 0, offset: 0, error_code: null, error: null }],
    key_schema_id: null,
    value_schema_id: null,
  })
  const bytes = { records: [{ value: '//8=' }] }
  assertMatch(t, (await ask('POST', '/topics/orders/partitions/1', bytes, binary)).json, {
    offsets: [{ partition: 1, offset: 0 }],
  })
  const statusOf = async (response: Promise<Answer>) => (await response).status
  t.equal(await statusOf(ask('POST', '/topics/none', bytes, binary)), 404)
  t.equal(await statusOf(ask('POST', '/topics/orders', { records: [] }, json)), 422)
  t.equal(await statusOf(ask('POST', '/topics/orders', { records: [{ value: 'no base64!' }] }, binary)), 422)
  t.equal(
    await statusOf(ask('POST', '/topics/orders', bytes, { 'content-type': 'application/vnd.kafka.avro.v2+json' })),
    415,
  )
})

t.test('never guesses whether a string is base64 when the content type has no format', async (t) => {
  await ask('POST', '/api/topics', { name: 'logins' })
  const send = (type: string, record: object) =>
    ask('POST', '/topics/logins', { records: [record] }, { 'content-type': type })
  assertMatch(t, (await send('application/json', { key: 'j', value: { name: 'Jürgen' } })).json, {
    offsets: [{ offset: 0 }],
  })
  for (const type of ['application/json', 'application/x-www-form-urlencoded'])
    assertMatch(t, await send(type, { value: 'Gold' }), {
      status: 415,
      json: {
        message:
          /^The Content-Type does not specify a format\. Send "Content-Type: \S+\.json\.v2\+json" if "Gold" is text, or .*\.binary\.v2/,
      },
    })
  assertMatch(t, (await send('Application/VND.Kafka.JSON.v2+json', { value: 'Gold' })).json, {
    offsets: [{ offset: 1 }],
  })
  assertMatch(t, (await send('application/vnd.kafka.v2+json', { value: '//8=' })).json, { offsets: [{ offset: 2 }] })
  assertMatch(t, (await ask('GET', '/api/topics/logins/records')).json, {
    records: [{ value: { base64: '//8=' } }, { value: '"Gold"' }, { key: '"j"', value: '{"name":"Jürgen"}' }],
  })
})

t.test('consumes and commits as a member of a group', async (t) => {
  const options = { name: 'c', format: 'json', 'auto.offset.reset': 'earliest', 'auto.commit.enable': 'false' }
  const created = await ask('POST', '/consumers/g', options, plain)
  t.strictSame(created.json, { instance_id: 'c', base_uri: `${url}/consumers/g/instances/c` })
  for (const [name, value] of Object.entries({ 'x-forwarded-proto': 'https', forwarded: 'for=192.0.2.5;proto=https' }))
    t.equal(
      (await ask('POST', '/consumers/g', { name }, { ...plain, [name]: value })).json.base_uri,
      `${url.replace('http:', 'https:')}/consumers/g/instances/${name}`,
    )
  assertMatch(t, await ask('POST', '/consumers/g', options, plain), { status: 409, json: { error_code: 40902 } })
  const c = (method: string, path: string, body?: unknown) =>
    ask(method, `/consumers/g/instances/c${path}`, body, plain)
  assertMatch(t, await c('GET', '/records'), { status: 409, json: { error_code: 40903 } })
  t.equal((await c('POST', '/subscription', { topics: ['orders'] })).status, 204)
  t.strictSame((await c('GET', '/subscription')).json, { topics: ['orders'] })
  const texts: string[] = []
  while (texts.flatMap((text) => JSON.parse(text)).length < 2) {
    const { text } = await c('GET', '/records?timeout=1000')
    if (text !== '[]') texts.push(text)
  }
  const first = '{"id": 12345678901234567890, "price": 1.10}'
  t.ok(
    texts.join().includes(`{"topic":"orders","key":"k","value":${first},"partition":0,"offset":0}`),
    'the JSON is returned verbatim',
  )
  const mismatch = await ask('GET', '/consumers/g/instances/c/records', undefined, {
    accept: 'application/vnd.kafka.binary.v2+json',
  })
  assertMatch(t, mismatch, { status: 406, json: { error_code: 40601 } })
  const partitions = [{ topic: 'orders', partition: 0 }]
  t.strictSame((await c('GET', '/offsets', { partitions })).json, { offsets: [] })
  t.equal((await c('POST', '/offsets')).status, 200)
  const committed = [{ topic: 'orders', partition: 0, offset: 1, metadata: '' }]
  t.strictSame((await c('GET', '/offsets', { partitions })).json, { offsets: committed })
  t.equal((await c('DELETE', '')).status, 204)
  assertMatch(t, await c('GET', '/records'), { status: 404, json: { error_code: 40403 } })
})

t.test('consumes manually assigned partitions', async (t) => {
  await ask('POST', '/consumers/h', { name: 'c', format: 'binary', 'consumer.request.timeout.ms': 60_000 }, plain)
  const c = (method: string, path: string, body?: unknown) =>
    ask(method, `/consumers/h/instances/c${path}`, body, plain)
  const partitions = [{ topic: 'orders', partition: 1 }]
  t.equal((await c('POST', '/assignments', { partitions })).status, 204)
  t.strictSame((await c('GET', '/assignments')).json, { partitions })
  t.equal((await c('POST', '/positions/beginning', { partitions })).status, 204)
  const record = { topic: 'orders', key: null, value: '//8=', partition: 1, offset: 0 }
  t.strictSame((await c('GET', '/records?timeout=60000')).json, [record])
  t.equal((await c('POST', '/positions', { offsets: [{ topic: 'orders', partition: 1, offset: 0 }] })).status, 204)
  t.strictSame((await c('GET', '/records?timeout=60000')).json, [record])
  const seekTo = (timestamp) => c('POST', '/positions', { offsets: [], timestamps: [{ ...partitions[0], timestamp }] })
  await seekTo('2020-01-01T00:00:00Z')
  t.strictSame((await c('GET', '/records?timeout=60000')).json, [record])
  await seekTo('2020-01-01T00:00:00Z')
  t.equal((await seekTo('2200-01-01T00:00:00Z')).status, 204)
  t.strictSame((await c('GET', '/records?timeout=100')).json, [], 'a later time than all records selects the end')
  t.equal((await seekTo('soon')).status, 400)
  assertMatch(t, await c('POST', '/positions/end', { partitions: [{ topic: 'orders', partition: 0 }] }), {
    status: 409,
  })
  assertMatch(t, await c('POST', '/subscription', { topics: ['orders'] }), { status: 409, json: { error_code: 40903 } })
  await c('DELETE', '')
})

t.test('ends a pending poll when its consumer is deleted', async (t) => {
  await ask('POST', '/consumers/w', { name: 'c', 'consumer.request.timeout.ms': 3_600_000 }, plain)
  const c = (method: string, path: string, body?: unknown) =>
    ask(method, `/consumers/w/instances/c${path}`, body, plain)
  await c('POST', '/subscription', { topics: ['orders'] })
  const waiting = c('GET', '/records')
  await until('it has joined the group', async () => /orders/.test((await c('GET', '/assignments')).text))
  t.equal((await within('the consumer is deleted', c('DELETE', ''))).status, 204)
  t.strictSame((await within('the waiting request ends', waiting)).json, [])
})

const consumer = async (group: string, topic: string, options = {}) => {
  const settings = { 'auto.offset.reset': 'earliest', 'consumer.request.timeout.ms': 60_000, ...options }
  await ask('POST', `/consumers/${group}/`, { name: 'c', format: 'JSON', ...settings })
  const c = (method: string, path: string, body?: unknown) =>
    ask(method, `/consumers/${group}/instances/c${path}`, body)
  await c('POST', '/assignments', { partitions: [{ topic, partition: 0 }] })
  return c
}

t.test('stores all parts of a record, or rejects the whole request', async (t) => {
  await ask('POST', '/api/topics', { name: 'parts', partitions: 2 })
  const send = (body: unknown, type = json) => ask('POST', '/topics/parts/partitions/0', body, type)
  const records = [
    { key: 'k', Value: 1 },
    { key: 'k', payload: 1 },
    { Key: 'k', value: 1 },
    { value: 1, header: [] },
    { value: 1, partition: 1 },
    { value: 1, timestamp: 'noon' },
    { value: 1, headers: { trace: 'eA==' } },
    { value: 1, headers: [{ key: 'trace', value: 'user1' }] },
  ]
  for (const body of [
    ...records.map((record) => ({ records: [{ value: 0 }, record] })),
    { value_schema_id: 1, records: [{ value: 1 }] },
    { key: 'k', records: [{ value: 1 }] },
    '{"records": [{"value": 1}], "records": [{"value": 2}]}',
  ])
    t.equal((await send(body)).status, 422, JSON.stringify(body))
  for (const key of ['user1', 'user12']) t.equal((await send({ records: [{ key }] }, binary)).status, 422, key)

  const timestamp = Date.now() - 1000
  const headers = [
    { key: 'trace', value: 'eA==' },
    { key: 'none', value: null },
  ]
  await send({ value_schema_id: null, source: 'app', records: [{ value: 1, headers, timestamp, topic: 'x', note: 2 }] })
  assertMatch(t, (await ask('GET', '/api/topics/parts/records')).json, { records: [{ offset: 0, timestamp }] })
  const c = await consumer('parts', 'parts')
  t.equal((await c('HEAD', '/records')).status, 200)
  t.strictSame((await c('GET', '/records')).json, [
    { topic: 'parts', key: null, value: 1, partition: 0, offset: 0, headers },
  ])
  await c('DELETE', '')
})

t.test('honours the options of a consumer, and rejects a commit that it would misread', async (t) => {
  await ask('POST', '/api/topics', { name: 'sizes', partitions: 2 })
  t.equal((await ask('POST', '/consumers/sizes', { auto_commit_enable: false })).status, 422)
  const c = await consumer('sizes', 'sizes', { 'auto.commit.enable': false, 'fetch.min.bytes': '9' })
  const polled = c('GET', '/records?max_bytes=8')
  for (const value of [1000, 2000, 3000])
    await ask('POST', '/topics/sizes/partitions/0', { records: [{ value }] }, json)
  assertMatch(t, (await polled).json, [{ value: 1000 }, { value: 2000 }])
  const position = { topic: 'sizes', partition: 0, offset: 0 }
  for (const body of [{ partitions: [position] }, { Offsets: [position] }, [position], position])
    t.equal((await c('POST', '/offsets', body)).status, 422, JSON.stringify(body))
  t.strictSame((await c('GET', '/offsets', { partitions: [position] })).json, { offsets: [] })
  const other = [{ ...position, partition: 1 }]
  await c('POST', '/assignments', { partitions: other })
  t.equal((await c('POST', '/positions', { offsets: other })).status, 204, 'a new assignment is in effect immediately')
  await c('DELETE', '')
})
