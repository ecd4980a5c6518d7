/** Tests workers with file connectors: the REST API, restarts, dead-letter topics and migration from Kafka Connect. */
import { once } from 'node:events'
import { appendFile, readFile, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { openCluster } from '../../../lib/client/api/open-cluster.ts'
import { Admin, Consumer, Producer, text } from '../../../lib/client/index.ts'
import { sourceTransactions } from '../../../lib/tools/connect/source-task.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { ask as askAt, startWorker, valuesOf } from './workers.ts'

const cluster = await createCluster({ topics: { theirs: {} } })
const folder = await temporaryFolder()
const { bootstrap } = cluster
// Simulate a leader that does not yet know a topic that the worker has just created.
cluster.fail({ api: 'ListOffsets', topic: 'connect-status', error: 'UNKNOWN_TOPIC_OR_PARTITION', times: 1 })
const worker = await startWorker(bootstrap)
const { ask } = worker
const producer = new Producer({ bootstrapServers: bootstrap, allowAutoTopicCreation: true })
t.teardown(async () => {
  await producer.close()
  await cluster.stop()
  await removeFolder(folder)
})

const pathOf = (name: string): string => join(folder, name)
const hasState = (name: string, state: string): Promise<unknown> =>
  until(`${name} is ${state}\n${worker.child.stderr()}`, async () => {
    const { json } = await ask('GET', `/connectors/${name}/status`)
    return JSON.stringify((json as { tasks?: unknown }).tasks).includes(`"state":"${state}"`)
  })
const hasLines = (name: string, lines: readonly string[]): Promise<unknown> =>
  until(`${name} has ${lines.length} lines`, async () => {
    const content = await readFile(pathOf(name), 'utf8').catch(() => '')
    return content === lines.map((line) => `${line}\n`).join('')
  })

t.test('copies a growing file through a topic, and supports pause, resume and offset changes', async (t) => {
  await writeFile(pathOf('in.log'), 'one\ntwo\nunfinished')
  const source = { 'connector.class': 'FileStreamSource', file: pathOf('in.log'), topic: 'lines' }
  assertMatch(t, await ask('POST', '/connectors', { name: 'in', config: source }), {
    status: 201,
    json: { name: 'in', config: { ...source, name: 'in' }, tasks: [{ connector: 'in', task: 0 }], type: 'source' },
  })
  const sink = { 'connector.class': 'FileStreamSink', file: pathOf('out.log'), topics: 'lines' }
  t.equal((await ask('PUT', '/connectors/out/config', sink)).status, 201)
  await hasLines('out.log', ['one', 'two'])
  await appendFile(pathOf('in.log'), ' line\nfour\n')
  await hasLines('out.log', ['one', 'two', 'unfinished line', 'four'])

  assertMatch(t, (await ask('GET', '/connectors/in/offsets')).json, {
    offsets: [{ partition: { filename: pathOf('in.log') }, offset: { position: 29 } }],
  })
  assertMatch(t, (await ask('GET', '/connectors/in/topics')).json, { in: { topics: ['lines'] } })
  t.equal((await ask('PUT', '/connectors/out/pause')).status, 202)
  await hasState('out', 'PAUSED')
  await appendFile(pathOf('in.log'), 'five\n')
  t.equal((await valuesOf(bootstrap, 'lines', 5)).length, 5)
  t.equal((await ask('PUT', '/connectors/out/resume')).status, 202)
  await hasLines('out.log', ['one', 'two', 'unfinished line', 'four', 'five'])

  t.equal((await ask('PATCH', '/connectors/out/offsets', { offsets: [] })).status, 400)
  await ask('PUT', '/connectors/out/stop')
  const partition = { kafka_topic: 'lines', kafka_partition: 0 }
  const wrong = await ask('PATCH', '/connectors/out/offsets', { offsets: [{ partition, offset: { position: 0 } }] })
  assertMatch(t, wrong, { status: 400, json: { message: '"kafka_offset" must be a whole number.' } })
  const back = { offsets: [{ partition, offset: { kafka_offset: 0 } }] }
  await until(
    'the sink has left its group',
    async () => (await ask('PATCH', '/connectors/out/offsets', back)).status === 200,
  )
  await ask('PUT', '/connectors/out/resume')
  await until(
    'the first line is written again',
    async () => (await readFile(pathOf('out.log'), 'utf8')).split('one').length === 3,
  )

  await ask('PUT', '/connectors/in/stop')
  const connection = openCluster({ bootstrapServers: bootstrap })
  const late = sourceTransactions(connection, 'connect-cluster', 'in')
  await (await late.begin()).send('connect-offsets', { key: Buffer.from('["in",{}]'), value: null })
  const first = { offsets: [{ partition: { filename: pathOf('in.log') }, offset: { position: 0 } }] }
  t.equal((await ask('PATCH', '/connectors/in/offsets', first)).status, 200)
  await assertRejects(
    t,
    late.commit(),
    { code: 'PRODUCER_FENCED' },
    'a task that is still shutting down cannot commit its offset',
  )
  t.strictSame((await ask('GET', '/connectors/in/offsets')).json, first)
  connection.close()
  for (const name of ['in', 'out']) t.equal((await ask('DELETE', `/connectors/${name}`)).status, 204)
  t.strictSame((await ask('GET', '/connectors')).json, [])
})

t.test("skips only the record that exceeds the topic's size limit", async (t) => {
  await writeFile(pathOf('long.log'), `one\n${'x'.repeat(2_000_000)}\nthree\n`)
  const config = { 'connector.class': 'FileStreamSource', file: pathOf('long.log'), topic: 'long' }
  await ask('PUT', '/connectors/long/config', config)
  await hasState('long', 'FAILED')
  const { json } = await ask('GET', '/connectors/long/status')
  assertMatch(
    t,
    JSON.stringify(json),
    /for long has 2000100 bytes, but the topic's limit is 1048588: raise its max.message.bytes/,
  )
  await ask('PUT', '/connectors/long/config', { ...config, 'errors.tolerance': 'all' })
  t.strictSame(await valuesOf(bootstrap, 'long', 2), ['one', 'three'])
  await ask('DELETE', '/connectors/long')
})

t.test("a migrated sink resumes from its group's committed offset", async (t) => {
  await producer.send(
    'moved',
    ['a', 'b', 'c'].map((value) => ({ value, partition: 0 })),
  )
  const admin = new Admin({ bootstrapServers: bootstrap })
  await admin.alterGroupOffsets('connect-archive', [{ topic: 'moved', partition: 0, nextOffset: 2 }])
  const config = { 'connector.class': 'FileStreamSink', file: pathOf('moved.log'), topics: 'moved' }
  await ask('PUT', '/connectors/archive/config', config)
  await hasLines('moved.log', ['c'])
  await until(
    'the group has the offset',
    async () => (await admin.listGroupOffsets('connect-archive'))[0]?.nextOffset === 3,
  )
  await admin.close()
  t.equal(await readFile(pathOf('moved.log'), 'utf8'), 'c\n', 'only the third record is written')
  const { topics: _, ...rest } = { ...config, file: pathOf('all.log'), 'topics.regex': 'mov.*' }
  await ask('PUT', '/connectors/all/config', rest)
  await hasLines('all.log', ['a', 'b', 'c'])
})

t.test('sends bad records to the dead-letter topic', async (t) => {
  const config = {
    'connector.class': 'FileStreamSink',
    file: pathOf('good.csv'),
    topics: 'mixed',
    format: 'csv',
    'errors.tolerance': 'all',
    'errors.deadletterqueue.topic.name': 'mixed-errors',
    'errors.deadletterqueue.context.headers.enable': 'true',
  }
  await producer.send(
    'mixed',
    ['{"id":1,"name":"Ada"}', 'text', '{"id":2,"name":"Bob, \\"B\\""}'].map((value) => ({ value, partition: 0 })),
  )
  await ask('PUT', '/connectors/mixed/config', config)
  await hasLines('good.csv', ['id,name', '1,Ada', '2,"Bob, ""B"""'])
  const consumer = new Consumer({
    bootstrapServers: bootstrap,
    topics: ['mixed-errors'],
    autoOffsetReset: 'earliest',
    value: text,
  })
  for await (const { value, headers } of consumer) {
    t.equal(value, 'text')
    assertMatch(t, Object.fromEntries(headers), {
      '__connect.errors.topic': 'mixed',
      '__connect.errors.partition': '0',
      '__connect.errors.offset': '1',
      '__connect.errors.connector.name': 'mixed',
      '__connect.errors.task.id': '0',
      '__connect.errors.stage': 'TASK_PUT',
      '__connect.errors.class.name': 'FileStreamSink',
      '__connect.errors.exception.message': 'The CSV format needs record values that are objects.',
    })
    break
  }
  await consumer.close()
})

t.test('restarts a failed task automatically', async (t) => {
  const config = { 'connector.class': 'FileStreamSink', file: pathOf('later/out.log'), topics: 'moved' }
  await ask('PUT', '/connectors/later/config', config)
  await hasState('later', 'FAILED')
  assertMatch(t, (await ask('GET', '/connectors/later/tasks/0/status')).json, {
    id: 0,
    state: 'FAILED',
    trace: /ENOENT/,
  })
  const { mkdir } = await import('node:fs/promises')
  await mkdir(pathOf('later'))
  await hasLines('later/out.log', ['a', 'b', 'c'])
  await hasState('later', 'RUNNING')
})

t.test('picks up a new password when the password file changes', async (t) => {
  const logins: (string | undefined)[] = []
  const server = createServer(({ headers: { authorization } }, response) => {
    logins.push(authorization)
    response.writeHead(authorization === 'new' ? 200 : 401).end()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  await writeFile(pathOf('secrets'), 'token=old\n')
  await producer.send('secret', { value: 'x' })
  await ask('PUT', '/connectors/secret/config', {
    'connector.class': 'http-sink',
    topics: 'secret',
    'http.url': `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    'http.authorization.type': 'static',
    'http.headers.authorization': `\${file:${pathOf('secrets')}:token}`,
  })
  await until('the old password has been sent', () => logins.includes('old'))
  await writeFile(pathOf('secrets'), 'token=new\n')
  t.ok(await until('the new password has been sent', () => logins.includes('new')))
  await ask('DELETE', '/connectors/secret')
  server.close()
})

t.test('rejects invalid configs, unknown and duplicate connectors, and cross-origin requests', async (t) => {
  const config = { 'connector.class': 'FileStreamSource', topic: 'x' }
  assertMatch(t, await ask('POST', '/connectors', { name: 'bad', config, initial_state: 'STOPPED' }), {
    status: 400,
    json: { error_code: 400, message: /contains the following 1 error\(s\):\nMissing required configuration "file"/ },
  })
  const good = { 'connector.class': 'FileStreamSink', file: pathOf('bad.log'), topics: 'moved' }
  await ask('PUT', '/connectors/bad/config', good)
  const { json } = await ask('GET', '/connectors/bad/status')
  assertMatch(t, json, { connector: { state: 'RUNNING' } }, 'the rejected request left no state behind')
  assertMatch(t, await ask('GET', '/connectors/none'), {
    status: 404,
    json: { error_code: 404, message: 'Connector none not found' },
  })
  const taken = { name: 'archive', config: { ...config, file: 'x' } }
  assertMatch(t, await ask('POST', '/connectors', taken), {
    status: 409,
    json: { message: 'Connector archive already exists' },
  })
  assertMatch(t, await ask('PUT', '/connector-plugins/FileStreamSource/config/validate', config), {
    status: 200,
    json: { name: 'FileStreamSource', error_count: 1 },
  })
  const foreign = await fetch(`${worker.url}/connectors`, { headers: { origin: 'http://evil.example' } })
  t.equal(foreign.status, 403, 'requests from other origins are rejected')
})

t.test('resumes from the internal topics that Kafka Connect workers have written', async (t) => {
  await writeFile(pathOf('theirs.log'), 'one\ntwo\nthree\n')
  const topics = { 'config.storage.topic': 'their-configs', 'offset.storage.topic': 'their-offsets' }
  const admin = new Admin({ bootstrapServers: bootstrap })
  await admin.createTopic('their-configs', { partitions: 1 })
  await admin.createTopic('their-offsets', { partitions: 5 })
  await admin.close()
  const properties = {
    'connector.class': 'FileStreamSource',
    file: pathOf('theirs.log'),
    topic: 'theirs',
    name: 'theirs',
  }
  const records: readonly [string, string, object][] = [
    ['their-configs', 'connector-theirs', { properties }],
    ['their-configs', 'task-theirs-0', { properties }],
    ['their-configs', 'commit-theirs', { tasks: 1 }],
    ['their-configs', 'session-key', { key: 'x', algorithm: 'HmacSHA256', 'creation-timestamp': 1 }],
    ['their-configs', 'target-state-theirs', { state: 'STARTED', 'state.v2': 'STARTED' }],
    ['their-offsets', JSON.stringify(['theirs', { filename: pathOf('theirs.log') }]), { position: 4 }],
    ['their-offsets', 'of another program', {}],
  ]
  for (const [topic, key, value] of records) await producer.send(topic, { key, value: JSON.stringify(value) })
  const settings = { ...topics, 'group.id': 'theirs', 'status.storage.topic': 'their-status' }
  await writeFile(
    pathOf('worker.properties'),
    Object.entries(settings)
      .map((entry) => `${entry.join('=')}\n`)
      .join(''),
  )
  const port = await freePort()
  const answered = until('the REST API responds', () =>
    askAt(`http://127.0.0.1:${port}`, 'GET', '/connectors').catch(() => undefined),
  )
  const { child } = await startWorker(bootstrap, pathOf('worker.properties'), '--port', String(port))
  t.strictSame((await answered).json, ['theirs'], 'the first response already includes the connectors')
  const uncompacted = [...child.stderr().matchAll(/"topic":"([^"]+)".*cleanup\.policy=compact/g)].map(
    ([, topic]) => topic,
  )
  t.strictSame(
    uncompacted.sort(),
    ['their-configs', 'their-offsets'],
    'the worker warns about topics that are not compacted',
  )
  t.strictSame(await valuesOf(bootstrap, 'theirs', 2), ['two', 'three'])
  child.process.kill('SIGTERM')
  await child.ended
})

t.test('the worker shuts down even if a target server does not respond', async (t) => {
  let isAsked = false
  const silent = createServer(() => void (isAsked = true)).listen(0, '127.0.0.1')
  await once(silent, 'listening')
  t.teardown(() => silent.closeAllConnections())
  const { port } = silent.address() as AddressInfo
  await producer.send('held', { value: 'x' })
  const config = { topics: 'held', 'http.url': `http://127.0.0.1:${port}`, 'http.timeout': 1000 }
  await ask('PUT', '/connectors/held/config', { 'connector.class': 'http-sink', ...config })
  await until('the sink has sent the record', () => isAsked)
  worker.child.process.kill('SIGTERM')
  assertMatch(t, await until('the worker has exited', () => worker.child.ending(), 60_000), { code: 0 })
  silent.close()
})
