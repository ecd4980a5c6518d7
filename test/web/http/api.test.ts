/** Tests the web UI's JSON API, health checks, metrics and the curl-friendly record routes on one node. */
import t from 'tap'
import { assertMatch, containing } from '../../support/assertions.ts'
import { eventsUntil, nodeWithHttp } from './node-http.ts'

const { url, ask, cluster } = await nodeWithHttp(t)

t.test('serves health checks, and rejects foreign hosts and origins', async (t) => {
  t.strictSame((await ask('GET', '/health')).json, { status: 'ok' })
  t.strictSame((await ask('GET', '/ready')).json, { status: 'ok' })
  t.equal((await ask('GET', '/health', undefined, { host: 'evil.example' })).status, 403)
  const foreign = await ask('POST', '/api/topics', { name: 'evil' }, { origin: 'http://evil.example' })
  assertMatch(t, foreign, { status: 403, json: { error: 'FORBIDDEN' } })
  t.equal(foreign.headers['access-control-allow-origin'], undefined)
  assertMatch(
    t,
    (await ask('GET', '/api/session')).json,
    { nodeId: 1, token: null },
    'fault injection is disabled without samsa up',
  )
  t.equal((await ask('POST', '/api/chaos', { action: 'kill', nodes: [1] })).status, 403)
})

t.test('creates, alters and deletes topics', async (t) => {
  assertMatch(t, await ask('POST', '/api/topics', { name: 'orders', partitions: 2 }), {
    status: 201,
    json: { partitions: 2 },
  })
  assertMatch(t, await ask('POST', '/api/topics', { name: 'orders' }), {
    status: 409,
    json: { error: 'TOPIC_ALREADY_EXISTS' },
  })
  for (const body of [{ name: 'x', partitons: 3 }, { name: 7 }, 'no JSON', '[]'])
    assertMatch(t, await ask('POST', '/api/topics', body), { status: 400, json: { error: 'INVALID_REQUEST' } })
  const changed = await ask('PATCH', '/api/topics/orders', { partitions: 3, configs: { 'retention.ms': '1000s' } })
  assertMatch(t, changed.json, {
    name: 'orders',
    partitions: [{ partition: 0, leader: 1, start: 0, end: 0 }, Object, Object],
  })
  const rejected = await ask('PATCH', '/api/topics/orders', { partitions: 4, configs: { 'retention.ms': 'x' } })
  assertMatch(t, rejected, { status: 400, json: { error: 'INVALID_CONFIG' } })
  assertMatch(
    t,
    (await ask('GET', '/api/topics')).json,
    { topics: [{ name: 'orders', partitions: 3 }] },
    'a rejected change does not add partitions',
  )
  const { configs } = (await ask('GET', '/api/configs/topic/orders')).json as { configs: { name: string }[] }
  assertMatch(
    t,
    configs.find(({ name }) => name === 'retention.ms'),
    { value: '1000000', source: 'topic' },
  )
  const inWords = await ask('PATCH', '/api/configs/topic/orders', { 'retention.ms': '3d' })
  assertMatch(t, inWords.text, containing('"name":"retention.ms","value":"259200000"'))
  await ask('POST', '/api/topics', { name: 'old' })
  t.equal((await ask('DELETE', '/api/topics/old')).status, 204)
  t.equal((await ask('GET', '/api/topics/old')).status, 404)
})

t.test('never serves user data as HTML', async (t) => {
  const script = '<script>alert(1)</script>'
  const record = { key: script, value: script, headers: [{ key: script, value: script }], partition: 0 }
  assertMatch(t, await ask('POST', '/api/topics/orders/records', record), {
    status: 201,
    json: { partition: 0, offset: 0 },
  })
  for (const path of ['/api/topics/orders/records', '/topics/orders/records?from=beginning&until=end']) {
    const { headers, text } = await ask('GET', path)
    assertMatch(t, headers, {
      'content-type': /^application\/(json|x-ndjson)$/,
      'x-content-type-options': 'nosniff',
      'content-security-policy': /default-src 'none'/,
    })
    t.ok(text.includes(JSON.stringify(script)))
  }
})

t.test('produces, lists, searches and tails records', async (t) => {
  for (const value of ['tea', 'Coffee', 'milk'])
    t.equal((await ask('POST', '/topics/orders/records?key=k&partition=1', value)).status, 201)
  await ask('POST', '/api/topics/orders/records', { value: { base64: '//8=' }, partition: 1 })
  const newest = (await ask('GET', '/api/topics/orders/records?limit=2&partition=1')).json
  assertMatch(t, newest, {
    records: [
      { offset: 3, value: { base64: '//8=' } },
      { offset: 2, key: 'k', value: 'milk' },
    ],
  })
  const read = async (parameters: string): Promise<unknown[]> => {
    const { text } = await ask('GET', `/topics/orders/records?until=end&partition=1&${parameters}`)
    return text.split('\n').flatMap((line) => (line === '' ? [] : [(JSON.parse(line) as { value: unknown }).value]))
  }
  t.strictSame(await read('from=beginning&search=coffee'), ['Coffee'])
  t.strictSame(await read('from=beginning&search=k&in=key&limit=2'), ['tea', 'Coffee'])
  t.strictSame(await read('from=-2'), ['milk', { base64: '//8=' }])
  t.strictSame(await read('from=1h'), ['tea', 'Coffee', 'milk', { base64: '//8=' }])
  t.strictSame(await read('from=end'), [])
  t.equal((await ask('GET', '/topics/orders/records?from=never')).status, 400)
  t.equal((await ask('GET', '/topics/none/records')).status, 404)
  const followed = eventsUntil(`${url}/topics/orders/records?from=-1&partition=1`, (_, { value }) =>
    value === 'live' ? true : void (value !== undefined && ask('POST', '/topics/orders/records?partition=1', 'live')),
  )
  t.ok(await followed, 'a record produced later is streamed')
})

t.test('deletes all records of a topic, and explains why an offset has no record', async (t) => {
  await ask('POST', '/api/topics', { name: 'full' })
  await ask('POST', '/topics/full/records', 'tea')
  t.equal((await ask('DELETE', '/api/topics/full/records')).status, 204)
  const reasonAt = async (offset: number) => (await ask('GET', `/api/topics/full/partitions/0/records/${offset}`)).json
  assertMatch(t, await reasonAt(0), { message: 'Partition 0 has no record at offset 0: the partition is empty.' })
  await ask('POST', '/topics/full/records', 'milk')
  assertMatch(t, await reasonAt(0), { message: /: the first offset is 1\.$/ })
  assertMatch(t, await reasonAt(7), { message: /: the last offset is 1\.$/ })
  await ask('PATCH', '/api/topics/full', { configs: { 'cleanup.policy': 'compact' } })
  assertMatch(t, await ask('DELETE', '/api/topics/full/records'), {
    status: 409,
    json: { message: /"full" because the topic is compacted: set its cleanup\.policy to "compact,delete" first/ },
  })
  await ask('DELETE', '/api/topics/full')
})

t.test('streams topic and partition changes as server-sent events', async (t) => {
  const ends = await eventsUntil(`${url}/api/live?topics=&partitions=orders:0`, (event, data) => {
    if (event !== 'partitions') return undefined
    const [first] = data['partitions'] as { highWatermark: number | null; ends: Record<string, number> }[]
    return first?.highWatermark === 1 ? first.ends : undefined
  })
  t.strictSame(ends, { 1: 1 })
  const namesAddedBy = (change: () => Promise<unknown>) =>
    eventsUntil(`${url}/api/live?topics=`, (event, { all, topics }) => {
      if (event !== 'topics') return undefined
      if (all === true) void change()
      return all === false ? topics.map(({ name }) => name) : undefined
    })
  t.strictSame(await namesAddedBy(() => ask('POST', '/api/topics', { name: 'new' })), ['new'])
  t.strictSame(await namesAddedBy(() => ask('DELETE', '/api/topics/new')), [], 'a deletion adds nothing')
})

t.test('streams the events of the metadata log, and resumes after a token of the same cluster', async (t) => {
  const readUntil = (token, last) => {
    const texts = []
    return eventsUntil(`${url}/api/live?events=${token}`, (event, { state, events }) => {
      if (event !== 'events') return undefined
      texts.push(...events.map(({ text }) => text).filter((text) => text.startsWith('Topic logged ')))
      return texts.includes(last) ? { state, texts } : undefined
    })
  }
  const [created, deleted] = [
    'Topic logged was created with 1 partition and replication factor 1.',
    'Topic logged was deleted.',
  ]
  await ask('POST', '/api/topics', { name: 'logged', partitions: 1 })
  const { state } = await readUntil('', created)
  const resumed = readUntil(state, deleted)
  await ask('DELETE', '/api/topics/logged')
  t.strictSame((await resumed).texts, [deleted])
  t.strictSame((await readUntil('999999.other-cluster', deleted)).texts, [created, deleted])
})

t.test("reports a group's lag, and resets its offsets after a preview", async (t) => {
  const { Consumer } = await import('../../../lib/client/index.ts')
  const consumer = new Consumer({
    bootstrapServers: cluster.bootstrap,
    groupId: 'billing',
    topics: ['orders'],
    autoOffsetReset: 'earliest',
  })
  for await (const { partition, offset } of consumer) if (partition === 1 && offset === 1) break
  await consumer.commit()
  const reset = (execute: boolean) =>
    ask('POST', '/api/groups/billing/reset', { to: { kind: 'latest' }, topic: 'orders', partitions: [1], execute })
  assertMatch(t, await reset(true), { status: 409, json: { error: 'NON_EMPTY_GROUP' } })
  await consumer.close()
  const lag = async () => {
    const { partitions } = (await ask('GET', '/api/groups/billing')).json as { partitions: unknown[] }
    return partitions[1]
  }
  assertMatch(t, await lag(), { topic: 'orders', partition: 1, committed: 2, end: 5, lag: 3, lagMs: Number })
  assertMatch(t, (await reset(false)).json, { executed: false, offsets: [{ partition: 1, before: 2, after: 5 }] })
  const preview = (partitions: readonly number[]) =>
    ask('POST', '/api/groups/billing/reset', { to: { kind: 'latest' }, partitions })
  assertMatch(t, (await preview([1])).json, { offsets: [{ partition: 1 }] })
  t.equal((await preview([99])).status, 404, 'partitions are also selected without a topic')
  assertMatch(t, await lag(), { committed: 2 }, 'a preview commits nothing')
  assertMatch(t, (await reset(true)).json, { executed: true })
  assertMatch(t, await lag(), { committed: 5, lag: 0, lagMs: 0 })
  assertMatch(t, (await ask('GET', '/api/lags')).json, {
    groups: [{ group: 'billing', members: 0, topics: ['orders'] }],
  })
  const { json } = await ask('GET', '/api/groups/billing/explanation')
  assertMatch(t, json, {
    findings: [{ cause: 'none', sentences: [/billing is healthy: it has no unread records/] }],
  })
})

t.test('reports metrics that match the preceding requests', async (t) => {
  const { headers, text } = await ask('GET', '/metrics')
  assertMatch(t, headers['content-type'], 'text/plain; version=0.0.4; charset=utf-8')
  const value = (series: string): number | undefined => {
    const line = text.split('\n').find((candidate) => candidate.startsWith(`${series} `))
    return line === undefined ? undefined : Number(line.slice(series.length + 1))
  }
  t.equal(value('kafka_server_brokertopicmetrics_messagesin_total{topic="orders"}'), 6)
  t.ok(Number(value('kafka_server_brokertopicmetrics_bytesin_total{topic="orders"}')) > 6 * 60)
  t.ok(Number(value('kafka_server_brokertopicmetrics_messagesout_total{topic="orders"}')) >= 6)
  t.equal(value('kafka_controller_kafkacontroller_activecontrollercount'), 1)
  t.equal(value('kafka_server_replicamanager_underreplicatedpartitions'), 0)
  t.equal(value('kafka_topic_partition_current_offset{topic="orders",partition="1"}'), 5)
  t.equal(value('kafka_consumergroup_lag{consumergroup="billing",topic="orders",partition="1"}'), 0)
  t.ok(Number(value('samsa_request_duration_seconds_count{request="Produce"}')) >= 6)
  t.ok(Number(value('samsa_buffer_bytes{buffer="tail_cache"}')) > 6 * 60)
  for (const buffer of ['write_queue', 'requests']) t.ok(Number(value(`samsa_buffer_bytes{buffer="${buffer}"}`)) >= 0)
  const series = text.split('\n').filter((line) => line !== '' && !line.startsWith('#'))
  t.equal(
    new Set(series.map((line) => line.slice(0, line.lastIndexOf(' ')))).size,
    series.length,
    'no series is duplicated',
  )
})
