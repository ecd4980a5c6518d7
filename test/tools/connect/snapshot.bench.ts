/**
 * `ROWS=200000 node dist-test/tools/connect/snapshot.bench.js` measures rows per second and worker CPU time for copying
 * a PostgreSQL table into a topic, and then from the topic into another table. With the argument `both`, the two steps
 * run concurrently. KAFKA_CONNECT=LIBS,PLUGINS uses Debezium on Kafka Connect instead, where LIBS is the folder of
 * Kafka's jars and PLUGINS has one folder per plugin.
 */
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { freePort } from '../../../lib/tools/local-cluster/port-search.ts'
import { Admin } from '../../../lib/client/index.ts'
import { cpuSeconds } from '../../bench/target.ts'
import { startChild } from '../../support/children.ts'
import { productDetectors } from '../../support/failure-detectors.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'
import { startPostgres } from './databases.ts'
import { ask, startWorker, type WorkerProcess } from './workers.ts'

const rows = Number(process.env['ROWS'] ?? 200_000)
const limitMs = 120_000 + rows
const topic = 'shop.public.items'
const table = '(id bigint primary key, name text, amount numeric(12,2), at timestamptz, note text)'
const [libs, plugins] = process.env['KAFKA_CONNECT']?.split(',') ?? []
const json = 'org.apache.kafka.connect.json.JsonConverter'
const plainJson = {
  'key.converter': json,
  'key.converter.schemas.enable': 'false',
  'value.converter': json,
  'value.converter.schemas.enable': 'false',
}

const server = await startPostgres()
if (server === undefined) throw new Error('PostgreSQL is not installed.')
const database = await server.connect()
await database.run(`create table items ${table}`)
await database.run(`create table copies ${table}`)
await database.run(
  `insert into items select id, 'name ' || id, id / 100.0, now(), repeat('x', 100) from generate_series(1, ${rows}) id`,
)
await database.run('analyze items')
const cluster = await startCluster({ detectors: productDetectors })
const bootstrap = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
const admin = new Admin({ bootstrapServers: bootstrap })
const folder = await temporaryFolder()
const worker = libs === undefined ? await startWorker(bootstrap) : await startKafkaConnect(libs, plugins ?? '')

async function startKafkaConnect(jars: string, pluginPath: string): Promise<WorkerProcess> {
  const port = await freePort()
  const settings: Readonly<Record<string, string | number>> = {
    'bootstrap.servers': bootstrap,
    'plugin.path': pluginPath,
    listeners: `http://127.0.0.1:${port}`,
    'group.id': 'java',
    ...plainJson,
    'offset.flush.interval.ms': 1000,
    'exactly.once.source.support': 'enabled',
    'config.storage.topic': 'java-configs',
    'offset.storage.topic': 'java-offsets',
    'status.storage.topic': 'java-status',
  }
  await mkdir(folder, { recursive: true })
  const file = join(folder, 'worker.properties')
  await writeFile(
    file,
    Object.entries(settings)
      .map((entry) => `${entry.join('=')}\n`)
      .join(''),
  )
  const classes = ['-cp', join(jars, '*'), 'org.apache.kafka.connect.cli.ConnectDistributed']
  const child = await startChild('java', ['-Xmx2g', ...classes, file])
  const url = `http://127.0.0.1:${port}`
  const responds = async (): Promise<boolean> => {
    if (child.ending() !== undefined) throw new Error(`${child.stdout()}${child.stderr()}`)
    return (await ask(url, 'GET', '/connectors').catch(() => undefined))?.status === 200
  }
  await until('Kafka Connect responds', responds, limitMs).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${child.stdout()}${child.stderr()}`)
  })
  return { url, child, ask: (method, path, body) => ask(url, method, path, body) }
}

async function add(name: string, config: object): Promise<void> {
  await until(`${name} is added`, async () => {
    const { status, json } = await worker.ask('PUT', `/connectors/${name}/config`, { ...config, ...plainJson })
    const isRebalancing = status === 409
    if (status !== 201 && !isRebalancing) throw new Error(JSON.stringify(json))
    return status === 201
  })
}

function addSource(): Promise<void> {
  return add('items', {
    'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
    'plugin.name': 'pgoutput',
    'database.hostname': '127.0.0.1',
    'database.port': server?.port,
    'database.user': 'postgres',
    'database.password': 'none',
    'database.dbname': 'postgres',
    'topic.prefix': 'shop',
    'table.include.list': 'public.items',
    'decimal.handling.mode': 'string',
    transforms: 'unwrap',
    'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
  })
}

function addSink(): Promise<void> {
  return add('copies', {
    'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
    'connection.url': server?.url,
    topics: topic,
    'table.name.format': 'copies',
    'insert.mode': 'upsert',
    'pk.mode': 'record_key',
    'pk.fields': 'id',
  })
}

async function isRead(): Promise<boolean> {
  if (!(await admin.listTopics()).includes(topic)) return false
  const [end] = await admin.listOffsets([{ topic, partition: 0 }], 'latest', 'read-committed')
  return (end?.nextOffset ?? 0) >= rows
}

async function isCopied(): Promise<boolean> {
  const result = await database.run('select count(*) as n from copies')
  return Number(result.rows[0]?.['n']) === rows
}

async function measure(what: string, begin: () => Promise<unknown>, isDone: () => Promise<boolean>): Promise<void> {
  const begun = performance.now()
  const before = cpuSeconds([worker.child.pid])
  await begin()
  await until(
    what,
    async () => {
      await new Promise((resolve) => setTimeout(resolve, 500))
      return isDone()
    },
    limitMs,
  ).catch((error: unknown) => {
    throw new Error(`${String(error)}\n${(worker.child.stdout() + worker.child.stderr()).slice(-5000)}`)
  })
  const seconds = (performance.now() - begun) / 1000
  const cpu = cpuSeconds([worker.child.pid]) - before
  console.log(
    `${what}: ${rows} rows in ${seconds.toFixed(1)} s, ${Math.round(rows / seconds)} rows/s, ${cpu.toFixed(1)} s of CPU time`,
  )
}

try {
  if (process.argv.includes('both'))
    await measure('table to table', () => Promise.all([addSource(), addSink()]), isCopied)
  else {
    await measure('table to topic', addSource, isRead)
    if (libs === undefined) await measure('topic to table', addSink, isCopied)
  }
} finally {
  await database.close()
  await admin.close()
  worker.child.process.kill('SIGTERM')
  await worker.child.ended
  await cluster.end()
  await server.stop()
  await removeFolder(folder)
}
