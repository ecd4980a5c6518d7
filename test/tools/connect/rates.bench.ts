/**
 * Compares builds in alternating order: `node bin/build/run.js test/tools/connect/rates.bench.ts FOLDER…`, on Linux.
 * For a snapshot, a stream of updates and the SQL sink, it prints the rate, and the worker's CPU time and peak memory.
 * ROWS and ROUNDS set the size.
 */
import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { Admin } from '../../../lib/client/index.ts'
import { cpuSeconds } from '../../bench/target.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { productDetectors } from '../../support/failure-detectors.ts'
import { until } from '../../support/waiting.ts'
import { startPostgres } from './databases.ts'
import { taskTexts } from './source-tasks.ts'
import { startWorkerOf } from './workers.ts'

const [rows, rounds] = [Number(process.env['ROWS'] ?? 100_000), Number(process.env['ROUNDS'] ?? 3)]
const builds = process.argv.length > 2 ? process.argv.slice(2) : ['.']
const server = await startPostgres()
if (server === undefined) throw new Error('PostgreSQL is not installed.')
const database = await server.connect()
await database.run("alter system set wal_sender_timeout = '60s'")
await database.run('select pg_reload_conf()')
const cluster = await startCluster({ detectors: productDetectors })
const bootstrap = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
const admin = new Admin({ bootstrapServers: bootstrap })

async function measureBuild(build: string, name: string): Promise<void> {
  await database.run(`drop table if exists items, copies;
    create table items (id bigint primary key, name text, amount numeric(12,2), at timestamp, note text); create table copies (like items including all);
    insert into items select id, 'name ' || id, id / 100.0, now(), repeat('x', 100) from generate_series(1, ${rows}) id; analyze items`)
  const { ask, child } = await startWorkerOf(resolve(build, 'dist/bin/samsa.js'), bootstrap, [])
  const topic = `${name}.public.items`
  await admin.createTopic(topic, { partitions: 1, replicationFactor: 1 })
  const end = async () => (await admin.listOffsets([{ topic, partition: 0 }], 'latest', 'read-committed'))[0].nextOffset
  const measure = async (what: string, count: number, isDone: () => Promise<boolean>): Promise<string> => {
    const [begun, before] = [performance.now(), cpuSeconds([child.pid])]
    await until(what, () => new Promise((resolve) => setTimeout(resolve, 30)).then(isDone), 120_000 + rows)
    const peak = Number(/VmHWM:\s*(\d+)/.exec(readFileSync(`/proc/${child.pid}/status`, 'utf8'))?.[1]) / 1024
    return `${what} ${Math.round((1000 * count) / (performance.now() - begun))} rows/s, ${(cpuSeconds([child.pid]) - before).toFixed(1)} s CPU, ${Math.round(peak)} MB`
  }
  const source = {
    'connector.class': 'postgres-changes',
    'topic.prefix': name,
    'slot.name': name,
    'table.include.list': 'public.items',
    'status.update.interval.ms': '10000',
    transforms: 'unwrap',
    'transforms.unwrap.type': 'ExtractNewRecordState',
  }
  await ask('PUT', `/connectors/${name}/config`, Object.fromEntries(taskTexts(server, source)))
  const snapshot = await measure('snapshot', rows, async () => (await end()) >= rows)
  await database.run('update items set amount = 0')
  const stream = await measure('stream', rows, async () => (await end()) >= 2 * rows)
  await until(
    'the last records',
    async () => (await end()) === (await new Promise((resolve) => setTimeout(resolve, 300)).then(end)),
  )
  await ask('DELETE', `/connectors/${name}`)
  const target = {
    'connector.class': 'sql-sink',
    'connection.url': server.url,
    topics: topic,
    'table.name.format': 'copies',
    'insert.mode': 'upsert',
    'pk.mode': 'record_key',
  }
  await ask('PUT', `/connectors/${name}-copy/config`, target)
  const written = `select from samsa_connect_offsets where sink = '${name}-copy' and to_offset >= ${2 * rows}`
  const sink = await measure('sink', 2 * rows, () =>
    database.run(written).then(
      ({ changed }) => changed > 0,
      () => false,
    ),
  )
  console.log([build, snapshot, stream, sink].join(' | '))
  await ask('DELETE', `/connectors/${name}-copy`)
  child.process.kill('SIGTERM')
  await child.ended
}

try {
  let runs = 0
  for (let round = 0; round < rounds; round++)
    for (const build of round % 2 === 0 ? builds : builds.toReversed()) await measureBuild(build, `run${runs++}`)
} finally {
  await Promise.all([database.close(), admin.close()])
  await Promise.all([cluster.end(), server.stop()])
}
