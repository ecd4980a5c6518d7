/**
 * Replicates a PostgreSQL table through a topic into another table while workers, nodes and the database are killed in
 * turn. Both tables must be equal at the end. The test prints rows per second; ROWS sets the table size.
 */
import t from 'tap'
import { startCluster } from '../../support/cluster-processes.ts'
import { rounds } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { type DatabaseServer, startPostgres } from './databases.ts'
import { startWorker } from './workers.ts'

const rows = Number(process.env['ROWS'] ?? 5000)
const seconds = rounds(6)
const killEveryMs = 1000 * Math.max(2, Math.min(20, seconds / 12))
const killCount = Math.ceil((seconds * 1000) / killEveryMs)
t.setTimeout((seconds + 10 * killCount + 1200) * 1000 + rows)

const columns = 'id, name, amount, at, note'
const table = `(id bigint primary key, name text, amount numeric(12,2), at timestamptz, note text)`
const newRow = `'name ' || id, (id % 1000000) / 100.0, '2026-12-23 12:00:00Z'::timestamptz + id * interval '1 ms'`

const source = {
  'connector.class': 'io.debezium.connector.postgresql.PostgresConnector',
  'database.user': 'postgres',
  'database.dbname': 'postgres',
  'topic.prefix': 'shop',
  'table.include.list': 'public.items',
  'decimal.handling.mode': 'string',
  transforms: 'unwrap',
  'transforms.unwrap.type': 'io.debezium.transforms.ExtractNewRecordState',
}
const sink = {
  'connector.class': 'io.confluent.connect.jdbc.JdbcSinkConnector',
  topics: 'shop.public.items',
  'table.name.format': 'copies',
  'insert.mode': 'upsert',
  'pk.mode': 'record_key',
  'pk.fields': 'id',
  'delete.enabled': 'true',
}

/** Inserts, updates and deletes rows until `isDone`, reconnecting after the database is killed. */
async function change(server: DatabaseServer, isDone: () => boolean): Promise<number> {
  let changes = 0
  let next = 10 * rows
  while (!isDone()) {
    const database = await server.connect().catch(() => undefined)
    if (database === undefined) continue
    try {
      while (!isDone()) {
        await database.run('begin')
        await database.run(
          `insert into items select id, ${newRow}, 'new' from generate_series(${next}, ${next + 49}) id on conflict do nothing`,
        )
        const some = `id in (select (random() * ${rows})::bigint from generate_series(1, 50))`
        await database.run(`update items set note = 'changed at ' || ${next}, amount = amount + 1 where ${some}`)
        await database.run(
          `delete from items where id in (select ${next} - (random() * 5000)::bigint from generate_series(1, 20))`,
        )
        await database.run('commit')
        next += 50
        changes += 120
        await new Promise((resolve) => setTimeout(resolve, 50))
      }
    } catch {
      // The database was killed.
    } finally {
      await database.close().catch(() => undefined)
    }
  }
  return changes
}

/** Returns a table's row count and checksum. */
async function stateOf(server: DatabaseServer, name: string): Promise<string> {
  const database = await server.connect()
  const { rows } = await database
    .run(
      `select count(*) || ' ' || coalesce(sum(('x' || substr(md5(row(${columns})::text), 1, 8))::bit(32)::bigint), 0) as state from ${name}`,
    )
    .finally(() => database.close())
  return String(rows[0]?.['state'])
}

const server = await startPostgres()
t.teardown(() => server?.stop())

t.test(
  'the copy of a table converges while workers, nodes and the database are killed',
  { skip: server === undefined && 'PostgreSQL is not installed' },
  async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    await database.run(`create table items ${table}`)
    await database.run(`create table copies ${table}`)
    await database.run(`insert into items select id, ${newRow}, repeat('x', 100) from generate_series(1, ${rows}) id`)
    await database.close()

    const cluster = await startCluster()
    t.teardown(() => cluster.end())
    const bootstrap = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join(',')
    const workers = [await startWorker(bootstrap), await startWorker(bootstrap)]
    t.teardown(() => workers.forEach(({ child }) => child.process.kill('SIGKILL')))

    const begun = performance.now()
    const login = { 'database.hostname': '127.0.0.1', 'database.port': String(server.port) }
    t.equal((await workers[0]!.ask('PUT', '/connectors/items/config', { ...source, ...login })).status, 201)
    t.equal(
      (await workers[0]!.ask('PUT', '/connectors/copies/config', { ...sink, 'connection.url': server.url })).status,
      201,
    )
    const count = async (): Promise<number> => {
      const database = await server.connect()
      const result = await database.run('select count(*) as n from copies').finally(() => database.close())
      return Number(result.rows[0]?.['n'])
    }
    const log = (): string => workers.map(({ child }) => child.stderr().slice(-3000)).join('\n')
    await until(
      `${rows} rows are copied`,
      async () => {
        await new Promise((resolve) => setTimeout(resolve, 200))
        return (await count()) === rows
      },
      60_000 + rows,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${log()}`)
    })
    const snapshotSeconds = (performance.now() - begun) / 1000
    t.comment(`${rows} rows in ${snapshotSeconds.toFixed(1)} s: ${Math.round(rows / snapshotSeconds)} rows/s`)

    let isDone = false
    const changing = change(server, () => isDone)
    let kills = 0
    while (kills < killCount) {
      await new Promise((resolve) => setTimeout(resolve, killEveryMs))
      const turn = kills++ % 3
      const which = Math.floor(kills / 3)
      if (turn === 0) {
        const index = which % workers.length
        workers[index]!.child.process.kill('SIGKILL')
        await workers[index]!.child.ended
        workers[index] = await startWorker(bootstrap)
      } else if (turn === 1) {
        const node = cluster.nodes[which % cluster.nodes.length]!
        await node.kill()
        await node.start()
      } else await server.crash()
    }
    isDone = true
    const changes = await changing
    const expected = await stateOf(server, 'items')
    const caughtUpFrom = performance.now()
    await until(
      `both tables are equal: ${expected}`,
      async () => {
        await new Promise((resolve) => setTimeout(resolve, 200))
        return (await stateOf(server, 'copies')) === expected
      },
      200_000,
    ).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${log()}`)
    })
    const behind = ((performance.now() - caughtUpFrom) / 1000).toFixed(1)
    t.comment(`${changes} changes, ${kills} kills; equal ${behind} s after the last change: ${expected}`)
  },
)
