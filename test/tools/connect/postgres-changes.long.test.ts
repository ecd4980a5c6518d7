/** Tests change data capture on a real PostgreSQL: snapshots, streaming, and crashes of either side. */
import t from 'tap'
import { postgresChanges } from '../../../lib/tools/connect/connectors/postgres-changes.ts'
import { settingValues } from '../../../lib/tools/connect/settings.ts'
import { assertMatch, assertRejects, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { postgresVersion, startPostgres } from './databases.ts'
import { payload, SourceTask, taskTexts } from './source-tasks.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())

const needed = { skip: server === undefined && 'PostgreSQL is not installed' }

t.test('captures the rows and changes of a PostgreSQL database', needed, async (t) => {
  if (server === undefined) return
  const database = await server.connect()
  const run = (sql: string) => database.run(sql)
  t.teardown(() => database.close())

  await t.test('converts snapshot rows and streamed changes to change events', async (t) => {
    await run(`create table orders (id int primary key, note text, price numeric(10,2), at timestamp, zoned timestamptz,
      day date, tags text[], doc jsonb, raw bytea, big bigint, ok boolean, secret text)`)
    await run(`insert into orders values (1, 'first', 12.5, '2026-12-23 19:00:00.123456', '2026-12-23 20:00:00+01', '2026-12-23',
      '{a,"b c",NULL}', '{"x": 1}', '\\x00ff', 9007199254740993, true, 'hidden')`)
    await run('create table ignored (id int primary key)')
    const task = new SourceTask(server)
    await task.start({ 'table.include.list': 'public.orders', 'column.exclude.list': '.*[.]secret' })
    await task.has(1)
    assertMatch(t, task.records[0], { topic: 'shop.public.orders', key: { data: { id: 1 } } })
    const source = { snapshot: 'true', db: 'postgres', schema: 'public', table: 'orders' }
    assertMatch(t, payload(task.records[0]!), { before: null, op: 'r', source })
    t.strictSame(payload(task.records[0]!)?.['after'], {
      id: 1,
      note: 'first',
      price: '12.50',
      at: 1798052400123456,
      zoned: '2026-12-23T19:00:00.000000Z',
      day: 20810,
      tags: ['a', 'b c', null],
      doc: '{"x": 1}',
      raw: Buffer.from([0, 255]),
      big: 9_007_199_254_740_993n,
      ok: true,
    })
    await run("insert into orders (id, note) values (2, 'second')")
    await run('insert into ignored values (1)')
    await run("update orders set note = 'changed' where id = 2")
    await run('update orders set id = 3 where id = 2')
    await run('delete from orders where id = 3')
    await task.has(8)
    t.strictSame(
      task.records.slice(1).map((record) => [record.key.data, payload(record)?.['op'] ?? null]),
      [
        [{ id: 2 }, 'c'],
        [{ id: 2 }, 'u'],
        [{ id: 2 }, 'd'],
        [{ id: 2 }, null],
        [{ id: 3 }, 'c'],
        [{ id: 3 }, 'd'],
        [{ id: 3 }, null],
      ],
    )

    const behind = async () => {
      const { rows } = await run(
        "select pg_wal_lsn_diff(pg_current_wal_lsn(), confirmed_flush_lsn)::int as bytes from pg_replication_slots where slot_name = 'debezium'",
      )
      return Number(rows[0]?.['bytes'])
    }
    await run('insert into ignored select generate_series(10, 20000)')
    await until('other tables do not hold the slot back', async () => (await behind()) < 1000, 30_000)
    await task.stop()
  })

  await t.test('loses and duplicates no changes when the task or the server is killed', async (t) => {
    await run('create table counted (id int primary key, large text)')
    await run("insert into counted select id, 'x' from generate_series(1, 9000) id")
    const config = { 'table.include.list': 'public.counted', 'slot.name': 'counted', 'publication.name': 'counted' }
    let task = new SourceTask(server)
    await task.start(config, 3000)
    await task.has(3000)
    const early = task.records
    await task.stop()
    await run("insert into counted select id, 'x' from generate_series(9001, 9010) id")
    task = new SourceTask(server).resume(task)
    await task.start(config)
    const expected = 9010
    await until('all rows are read', async () => {
      await task.has(1)
      return new Set([...early, ...task.records].map(({ key }) => JSON.stringify(key.data))).size === expected
    })
    await until(
      'the inserts have been streamed too',
      () => task.records.filter((record) => payload(record)?.['op'] === 'c').length === 10,
    )
    const begun = task.records.length
    await server.crash()
    const again = await server.connect()
    await again.run("insert into counted select id, 'x' from generate_series(10001, 22000) id")
    await task.has(begun + 12_000)
    await task.stop()
    const ids = task.records.slice(begun).map(({ key }) => (key.data as { id: number }).id)
    t.strictSame(
      ids,
      Array.from({ length: 12_000 }, (_, index) => 10_001 + index),
    )

    // Stop in the middle of a transaction that is larger than a batch.
    const last = new SourceTask(server)
    last.resume(task)
    await again.run("insert into counted select id, 'x' from generate_series(30001, 60000) id")
    await last.start(config, 10)
    await last.has(10)
    await last.stop()
    const rest = new SourceTask(server)
    rest.resume(last)
    await rest.start(config)
    await rest.has(30_000 - last.records.length)
    await rest.stop()
    t.strictSame(
      [...last.records, ...rest.records].map(({ key }) => (key.data as { id: number }).id),
      Array.from({ length: 30_000 }, (_, index) => 30_001 + index),
    )
    await again.close()
  })
})

t.test('reports invalid and unmatched table patterns', needed, async (t) => {
  if (server === undefined) return
  const wrong = new SourceTask(server).start({ 'table.include.list': 'public.(orders' })
  await assertRejects(t, wrong, { name: 'ConfigError', message: /^table\.include\.list: / })
  const texts = taskTexts(server, { 'table.include.list': 'public.order' })
  assertMatch(t, await postgresChanges.examine?.(settingValues(postgresChanges.settings, texts)), {
    'table.include.list': 'table.include.list: no table matches public.order; did you mean public.orders?',
  })
})

t.test('delivers large rows in small batches, both in the snapshot and in the stream', needed, async (t) => {
  if (server === undefined) return
  const database = await server.connect()
  const run = (sql: string) => database.run(sql)
  await run('create table large (id int primary key, content text, half int generated always as (id / 2) stored)')
  const insert = (from: number) =>
    run(`insert into large select id, repeat('x', 500000) from generate_series(${from}, ${from + 49}) id`)
  await insert(1)
  const task = new SourceTask(server)
  await task.start({ 'table.include.list': 'public.large', 'slot.name': 'large', 'publication.name': 'large' })
  await task.has(50)
  t.notOk('half' in Object(payload(task.records[0]!)?.['after']), 'generated columns are left out')
  await insert(101)
  await task.has(100)
  await task.stop()
  t.ok(Math.max(...task.batches) < 20, String(task.batches))
  await database.close()
})

t.test('restarts a snapshot that Debezium left incomplete', needed, async (t) => {
  if (server === undefined) return
  const database = await server.connect()
  await database.run('create table moved (id int primary key)')
  await database.run('insert into moved select generate_series(1, 3)')
  await database.run("select pg_create_logical_replication_slot('moved', 'pgoutput')")
  const task = new SourceTask(server)
  task.offset = { lsn: 1, txId: 1, ts_usec: 1, snapshot: true, last_snapshot_record: false }
  await task.start({ 'table.include.list': 'public.moved', 'slot.name': 'moved', 'publication.name': 'moved' })
  await task.has(3)
  await task.stop()
  t.strictSame(
    task.records.map((record) => payload(record)?.['op']),
    ['r', 'r', 'r'],
  )
  await database.close()
})

t.test('restarts a snapshot whose replication slot was invalidated', needed, async (t) => {
  if (server === undefined) return
  const database = await server.connect()
  const run = (sql: string) => database.run(sql)
  await run('create table kept (id int primary key, note text)')
  await run("insert into kept select id, 'old' from generate_series(1, 9000) id")
  const config = { 'table.include.list': 'public.kept', 'slot.name': 'kept', 'publication.name': 'kept' }
  const early = new SourceTask(server)
  await early.start(config, 10)
  await early.has(10)
  await early.stop()
  await run("update kept set note = 'new' where id = 1")
  await run("alter system set max_slot_wal_keep_size = '1MB'")
  await run('select pg_reload_conf()')
  await until('the server has invalidated the slot', async () => {
    await run('create table if not exists filler (id int)')
    await run('insert into filler values (1)')
    await run('select pg_switch_wal()')
    await run('checkpoint')
    const { rows } = await run("select 1 from pg_replication_slots where slot_name = 'kept' and wal_status = 'lost'")
    return rows.length === 1
  })
  const task = new SourceTask(server)
  task.resume(early)
  await task.start(config)
  await task.has(9000)
  await task.stop()
  assertMatch(t, payload(task.records[0]!)?.['after'], { id: 1, note: 'new' })
  await database.close()
})

t.test(
  'captures generated columns if the publication includes them',
  { skip: postgresVersion < 18 && 'only from PostgreSQL 18 on' },
  async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    await database.run('create table made (id int primary key, twice int generated always as (id * 2) stored)')
    await database.run('insert into made values (1)')
    await database.run('create publication made for table made with (publish_generated_columns = stored)')
    const task = new SourceTask(server)
    await task.start({ 'table.include.list': 'public.made', 'slot.name': 'made', 'publication.name': 'made' })
    await task.has(1)
    await database.run('insert into made values (2)')
    await task.has(2)
    await task.stop()
    t.strictSame(
      task.records.map((record) => payload(record)?.['after']),
      [
        { id: 1, twice: 2 },
        { id: 2, twice: 4 },
      ],
    )
    await database.close()
  },
)

t.test('looks up, skips or reports column values that logical replication omits (e.g. TOAST)', needed, async (t) => {
  if (server === undefined) return
  const database = await server.connect()
  const run = async (...statements: readonly string[]) => {
    for (const sql of statements) await database.run(sql)
  }
  await run(
    'create schema far',
    'create domain whole as int',
    'create table far.long (id whole primary key, n int, text text, raw bytea, prices numeric(10,2)[], twice int generated always as (n * 2) stored)',
    'alter table far.long alter text set storage external, alter raw set storage external, alter prices set storage external',
    `insert into far.long select id, 1, repeat('long', 2000), decode(repeat('00ff', 5000), 'hex'), array_fill(1.5::numeric(10,2), array[2000]) from generate_series(1, 2) id`,
    'create table far.coded (id int primary key, code text not null unique)',
    'alter table far.coded replica identity using index coded_code_key',
    "insert into far.coded values (1, 'a'), (2, 'b')",
    'create table far.sales (id int primary key, note text) partition by hash (id)',
    'create table far.sales_0 partition of far.sales for values with (modulus 2, remainder 0)',
    "insert into far.sales select id from (values (1), (2), (3), (4), (5)) v (id) where satisfies_hash_partition('far.sales'::regclass, 2, 0, id)",
    'create table far.bought (id int primary key, customer int)',
    'insert into far.bought values (1, 7), (2, 8)',
  )
  const task = new SourceTask(server, 'all')
  await task.start({
    'table.include.list': 'far.long,far.coded,far.sales,far.bought,far.sails',
    'message.key.columns': 'far.bought:customer',
    'slot.name': 'far',
    'publication.name': 'far',
    'publication.autocreate.mode': 'filtered',
  })
  await task.has(8)
  // A change that overlaps the snapshot gets all its values, so the test waits for a change that follows it.
  await run('insert into far.long (id) values (3)')
  await task.until('the first change', () => task.records.some((record) => payload(record)?.['op'] === 'c'))
  const sold = task.records.filter(({ topic }) => topic === 'shop.far.sales').length
  await run(
    'update far.long set n = 2 where id = 1',
    'update far.long set id = 9 where id = 2',
    "update far.coded set id = 3 where code = 'a'",
    "delete from far.coded where code = 'a'",
    'create table far.sales_1 partition of far.sales for values with (modulus 2, remainder 1)',
    'insert into far.sales select generate_series(10, 19)',
    'update far.bought set id = 4 where id = 1',
    'delete from far.bought where id = 2',
    'truncate far.coded',
    "insert into far.coded values (5, 'last')",
  )
  const isLast = ({ key }: (typeof task.records)[0]) => (key.data as { code?: string }).code === 'last'
  await until('the last row', () => task.records.some(isLast))
  await task.stop()
  const changes = (table: string) =>
    task.records
      .filter(({ topic, value }) => topic === `shop.far.${table}` && payload({ value } as never)?.['op'] !== 'r')
      .map((record) => [record.key.data, payload(record)?.['op'] ?? null, payload(record)?.['after'] ?? null] as const)
  const whole = {
    text: 'long'.repeat(2000),
    raw: Buffer.from('00ff'.repeat(5000), 'hex'),
    prices: Array<string>(2000).fill('1.50'),
  }
  const placeholder = '__debezium_unavailable_value'
  t.strictSame(changes('long').slice(1), [
    [{ id: 1 }, 'u', { id: 1, n: 2, ...whole, text: placeholder, raw: Buffer.from(placeholder) }],
    [{ id: 2 }, 'd', null],
    [{ id: 2 }, null, null],
    [{ id: 9 }, 'c', { id: 9, n: 1, ...whole }],
  ])
  t.strictSame(changes('coded').slice(0, 3), [
    [{ code: 'a' }, 'u', { id: 3, code: 'a' }],
    [{ code: 'a' }, 'd', null],
    [{ code: 'a' }, null, null],
  ])
  t.equal(changes('sales').length, 10)
  t.ok(sold > 0)
  t.strictSame(changes('bought'), [])
  const unsent =
    'PostgreSQL does not send customer for rows that are deleted or change their key: alter table "far"."bought" replica identity full.'
  t.strictSame(task.rejected, [unsent, unsent])
  assertMatch(
    t,
    task.reports.at(-1),
    containing('table.include.list: no table matches far.sails; did you mean far.sales?'),
  )
  assertMatch(t, task.reports.at(-1), containing('"far"."coded" was truncated, but downstream copies keep its rows'))
  await database.close()
})
