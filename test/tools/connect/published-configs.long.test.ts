/**
 * Runs configs from public documentation and from docs/develop/connectors.md in a worker, changing only their
 * addresses.
 */
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import t from 'tap'
import { Producer } from '../../../lib/client/index.ts'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startMariadb, startPostgres } from './databases.ts'
import { type PublishedConfig, published } from './published-configs.ts'
import { startWorker, valuesOf } from './workers.ts'

const [cluster, folder, postgres, mariadb] = await Promise.all([
  createCluster(),
  temporaryFolder(),
  startPostgres(),
  startMariadb(),
])
const { bootstrap } = cluster
process.env['SHOP_PASSWORD'] = 'secret'
const worker = await startWorker(bootstrap)
const producer = new Producer({ bootstrapServers: bootstrap, allowAutoTopicCreation: true })

/** The requests that the mock server has received. It responds to all of them like a successful `_bulk` request. */
const received: { readonly path: string; readonly login: string | undefined; readonly body: string }[] = []
const server = createServer((request, response) => {
  const chunks: Buffer[] = []
  request.on('data', (chunk: Buffer) => chunks.push(chunk))
  request.on('end', () => {
    const body = Buffer.concat(chunks).toString()
    received.push({ path: request.url ?? '', login: request.headers.authorization, body })
    const items = [...body.matchAll(/^{"(?:index|delete)"/gm)].map(() => ({ index: { status: 201 } }))
    response.end(JSON.stringify({ items }))
  })
})
await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`

t.teardown(async () => {
  await producer.close()
  worker.child.process.kill('SIGTERM')
  await worker.child.ended
  server.close()
  await Promise.all([cluster.stop(), postgres?.stop(), mariadb?.stop()])
  await removeFolder(folder)
})

const addresses: Readonly<Record<string, string>> = {
  PG_HOST: '127.0.0.1',
  PG_PORT: String(postgres?.port),
  PG: `127.0.0.1:${postgres?.port}`,
  '127.0.0.1:5432': `127.0.0.1:${postgres?.port}`,
  '5432': String(postgres?.port),
  MYSQL: `127.0.0.1:${mariadb?.port}`,
  HTTP: http,
  FOLDER: folder,
}

async function add({ name, config, unknown = [] }: PublishedConfig): Promise<void> {
  const own = Object.entries(config).map(([key, value]) => [
    key,
    value
      .replace(/PG_HOST|PG_PORT|PG|MYSQL|HTTP|FOLDER|127.0.0.1:5432|^5432$/, (word) => addresses[word] ?? word)
      .replace(/http:..127.0.0.1:(8000|9200)/, http),
  ])
  const response = await worker.ask('POST', '/connectors', { name, config: Object.fromEntries(own) as object })
  t.equal(response.status, 201, JSON.stringify(response.json))
  await until(`${name} runs\n${worker.child.stderr()}`, async () => {
    const { json } = await worker.ask('GET', `/connectors/${name}/status`)
    return JSON.stringify(json).includes('"tasks":[{"id":0,"state":"RUNNING"')
  })
  const warnings = await until(`${name} warns of unknown keys`, () => {
    const lines = worker.child
      .stderr()
      .split('\n')
      .filter((line) => line.includes('unknown config keys') && line.includes(`"${name}"`))
    return (unknown.length === 0 || lines.length > 0) && lines
  })
  // A restarted task repeats its warning.
  const [warning, ...others] = new Set(warnings.map((line) => /"keys":\[.*?\]/.exec(line)?.[0]))
  t.strictSame(others, [])
  for (const key of unknown) assertMatch(t, warning, containing(key))
  if (unknown.length === 0) t.equal(warning, undefined)
}

/** Polls a query until it returns these rows. */
async function hasRows(url: string, sql: string, rows: readonly object[]): Promise<void> {
  let actual: unknown
  await until(
    `${sql} gives ${JSON.stringify(rows)}\n${worker.child.stderr()}`,
    async () => {
      const database = await openDatabase(parseAddress(url))
      actual = (await database.run(sql).catch(() => undefined))?.rows
      await database.close()
      return JSON.stringify(actual) === JSON.stringify(rows)
    },
    30_000,
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}, not ${JSON.stringify(actual)}`)
  })
}

const page =
  (await readFile('docs/develop/connectors.md', 'utf8')) +
  (await readFile('docs/develop/change-data-capture.md', 'utf8'))
/** The example configs in docs/develop/connectors.md, keyed by connector name. */
const examples = new Map(
  Array.from(page.matchAll(/^```json\n([^]*?)^```/gm), ([, text = '']) => JSON.parse(text) as PublishedConfig).map(
    (example) => [example.name, example],
  ),
)
async function addExample(name: string): Promise<void> {
  const example = examples.get(name)
  if (example === undefined) throw new Error(`docs/develop/connectors.md has no ${name}`)
  examples.delete(name)
  await add({ ...example, from: 'docs/develop/connectors.md' })
}

const withSchema = (fields: readonly object[], payload: object | null): string =>
  JSON.stringify({ schema: { type: 'struct', fields }, payload })
const send = (topic: string, ...records: readonly { readonly key?: string; readonly value: string | null }[]) =>
  producer.send(
    topic,
    records.map((record) => ({ ...record, partition: 0 })),
  )
const isReceived = (path: string, part: string): Promise<unknown> =>
  until(`${path} gets ${part}\n${worker.child.stderr()}`, () =>
    received.find((request) => request.path === path && request.body.includes(part)),
  )

const row = [
  { field: 'id', type: 'int32' },
  { field: 'email', type: 'string' },
]
const key = (id: number): string => withSchema(row.slice(0, 1), { id })
const event = (op: string, after: object | null, before: object | null = null): string =>
  withSchema(
    [
      { field: 'before', type: 'struct', optional: true, fields: row },
      { field: 'after', type: 'struct', optional: true, fields: row },
      { field: 'op', type: 'string' },
    ],
    { before, after, op },
  )
await send(
  'customers',
  { key: key(1), value: event('c', { id: 1, email: 'ada' }) },
  { key: key(2), value: event('c', { id: 2, email: 'bob' }) },
  { key: key(2), value: event('d', null, { id: 2, email: 'bob' }) },
  { key: key(2), value: null },
)

t.test('runs published configs for the file, SQLite, HTTP and search sinks', async (t) => {
  await send('connect-test', { value: 'foo' })
  await add(published.fileSink)
  await until(
    'the file has the line',
    async () => (await readFile(join(folder, 'test.sink.txt'), 'utf8').catch(() => '')) === 'foo\n',
  )

  await send('orders', { key: '999', value: '{"id":999,"product":"foo","quantity":100,"price":50}' })
  await add(published.sqliteQuickstart)
  await hasRows(`jdbc:sqlite:${join(folder, 'test.db')}`, 'select * from orders', [
    { id: 999, product: 'foo', quantity: 100, price: 50 },
  ])

  await send('domain_a.x', ...['a', 'b', 'c'].map((name) => ({ value: `{"name":"${name}"}` })))
  await add(published.aivenHttp)
  await isReceived('/', '{"name":"a"}\n{"name":"b"}')
  await isReceived('/', '{"name":"c"}')
  await send('json-topic', { value: '{"customer_name":"Ed","trip_cost":29.1}' })
  await add(published.confluentHttp)
  await isReceived('/api/messages', '{"customer_name":"Ed","trip_cost":29.1}')
  t.equal(received.at(-1)?.login, `Basic ${Buffer.from('admin:password').toString('base64')}`)

  await add(published.debeziumToElasticsearch)
  await isReceived('/_bulk', '"_id":"1","version":0,"version_type":"external"}}\n{"id":1,"email":"ada"}')
  await isReceived('/_bulk', '{"delete":{"_index":"customers","_id":"2"')
  await send('test-opensearch-sink', { value: '{"f1":"value1"}' })
  await add(published.opensearchQuickstart)
  await isReceived(
    '/_bulk',
    '{"index":{"_index":"test-opensearch-sink","_id":"test-opensearch-sink+0+0"}}\n{"f1":"value1"}',
  )
})

t.test('runs the HTTP and search examples in docs/develop/connectors.md', async () => {
  await send('alerts', { value: '{"alert":1}' })
  await addExample('hook')
  await isReceived('/hook', '{"alert":1}')
  await addExample('search')
})

t.test(
  'runs published configs for PostgreSQL',
  { skip: postgres === undefined && 'PostgreSQL is not installed' },
  async (t) => {
    if (postgres === undefined) return
    const database = await postgres.connect()
    for (const sql of [
      'create user postgresuser superuser',
      'create database inventory',
      'create database users',
      'create schema inventory',
      'create table inventory.products (id int primary key, name text)',
      "insert into inventory.products values (101, 'scooter')",
      'create table other (id int primary key)',
      'insert into other values (1)',
    ])
      await database.run(sql)

    await database.run("create user shop replication password 'secret'")
    await database.run('create database shop owner shop')
    await database.close()
    const shop = postgres.url.replace('/postgres?', '/shop?')
    await send('orders', { key: '7', value: '{"product":"bar"}' })
    await addExample('orders-to-postgres')
    await hasRows(shop, 'select id, product from orders order by id', [
      { id: '7', product: 'bar' },
      { id: '999', product: 'foo' },
    ])
    await addExample('shop-changes')
    assertMatch(t, JSON.parse((await valuesOf(bootstrap, 'shop.public.orders', 2))[0] ?? ''), {
      id: '7',
      product: 'bar',
    })
    t.equal(examples.size, 0, 'all examples are run')

    await add(published.debeziumToPostgres)
    await hasRows(postgres.url.replace('/postgres?', '/inventory?'), 'select * from customers', [
      { id: 1, email: 'ada' },
    ])

    await add(published.debeziumTutorial)
    const [product = ''] = await valuesOf(bootstrap, 'dbserver1.inventory.products', 1)
    assertMatch(t, JSON.parse(product), { before: null, after: { id: 101, name: 'scooter' }, op: 'r' })

    const users = await openDatabase(parseAddress(postgres.url.replace('/postgres?', '/users?')))
    await users.run('create table "user" (id int primary key, name text)')
    await users.run(`insert into "user" values (1, 'Ada')`)
    await worker.ask('DELETE', '/connectors/inventory-connector') // The next connector uses the same default slot name, which must be unique per server.
    const free = await postgres.connect()
    await until('the slot is free', async () => {
      await free.run("select pg_drop_replication_slot('debezium')").catch(() => undefined)
      return (await free.run("select 1 from pg_replication_slots where slot_name = 'debezium'")).rows.length === 0
    })
    await free.close()
    await add(published.debeziumUnwrapped)
    t.strictSame(JSON.parse((await valuesOf(bootstrap, 'user.public.user', 1))[0] ?? ''), {
      id: 1,
      name: 'Ada',
      __op: 'r',
    })
    await users.close()
  },
)

t.test('runs a published config for MySQL', { skip: mariadb === undefined && 'MariaDB is not installed' }, async () => {
  if (mariadb === undefined) return
  const database = await mariadb.connect()
  await database.run('create database demo')
  await database.run("create user connect_user@localhost identified by 'asgard'")
  await database.run('grant all on demo.* to connect_user@localhost')
  await database.close()
  await send('test01', { key: 'X', value: '{"COL1":1,"COL2":"FOO"}' }, { key: 'Y', value: '{"COL1":2,"COL2":"BAR"}' })
  await send('test01', { key: 'Y', value: '{"COL1":4,"COL2":"PFF"}' })
  await add(published.mysqlUpsert)
  await hasRows(mariadb.url.replace('/test?', '/demo?'), 'select * from test01 order by COL1', [
    { MESSAGE_KEY: 'X', COL1: 1, COL2: 'FOO' },
    { MESSAGE_KEY: 'Y', COL1: 4, COL2: 'PFF' },
  ])
})
