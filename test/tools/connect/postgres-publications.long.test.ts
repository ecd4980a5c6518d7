/** Tests that the PostgreSQL source publishes only the captured tables, and never makes their owner's writes fail. */
import t, { type Test } from 'tap'
import { parseAddress } from '../../../lib/tools/connect/connectors/sql/address.ts'
import { openDatabase } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { postgresVersion, startPostgres } from './databases.ts'
import { payload, SourceTask } from './source-tasks.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())
const options = { skip: server === undefined && 'PostgreSQL is not installed' }
let databases = 0

/** Creates a database with tables that each get the row (1, 'a'). */
async function scene(t: Test, schema: string, filled: readonly string[]) {
  if (server === undefined) throw new Error('PostgreSQL is not installed')
  const name = `shop${databases++}`
  const admin = await server.connect()
  await admin.run(`create database ${name}`)
  await admin.close()
  const database = await openDatabase(parseAddress(server.url.replace('/postgres?', `/${name}?`)))
  const tasks: SourceTask[] = []
  t.teardown(async () => {
    for (const task of tasks) await task.stop()
    await database.run('select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active')
    await database.close()
  })
  await database.run(schema + filled.map((table) => `; insert into ${table} (id, note) values (1, 'a')`).join(''))
  const column = async (sql: string) => (await database.run(sql)).rows.map((row) => Object.values(row)[0])
  return {
    run: (sql: string) => database.run(sql),
    column,
    /** Returns the members of the publications. A plus sign marks a member of the insert-only publication. */
    members: () =>
      column(`select prrelid::regclass::text || case when pubupdate then '' else '+' end collate "C" from pg_publication_rel
        join pg_publication p on p.oid = prpubid order by 1`),
    /** Updates each table, and returns the tables for which that fails. */
    async blocked(): Promise<readonly string[]> {
      const failed: string[] = []
      for (const table of filled) await database.run(`update ${table} set note = 'b'`).catch(() => failed.push(table))
      return failed
    },
    async start(tables: string, config = {}, previous?: SourceTask): Promise<SourceTask> {
      await previous?.stop()
      const task = new SourceTask(server)
      tasks.push(task)
      task.resume(previous)
      const list = tables.replace(/[^,]+/g, 'public.$&')
      await task.start({ 'database.dbname': name, 'slot.name': name, 'table.include.list': list, ...config })
      return task
    },
  }
}

const eventsOf = ({ records }: SourceTask): readonly string[] =>
  records.flatMap((record) =>
    payload(record) === null ? [] : [payload(record)?.['op'] as string, record.topic?.split('.')[2]].join(' '),
  )
const waitFor = (task: SourceTask, event: string) => task.until(event, () => eventsOf(task).includes(event), 60_000)

t.test('tables without a usable replica identity stay writable', options, async (t) => {
  const { start, blocked, members } = await scene(
    t,
    `create table deferred (id int primary key deferrable, note text);
    create table nothing (id int primary key, note text); alter table nothing replica identity nothing;
    create table parent (id int primary key, note text); create table child () inherits (parent);
    create table mixed (id int, note text) partition by list (id);
    create table mixed_1 partition of mixed for values in (1); alter table mixed_1 add primary key (id);
    create table mixed_2 partition of mixed for values in (2); insert into mixed values (2, 'a');
    create table whole (id int primary key, note text) partition by list (id); create table whole_1 partition of whole default;
    create table generated (id int primary key, note text, size int generated always as (length(note)) stored);
    alter table generated replica identity full`,
    ['deferred', 'nothing', 'child', 'mixed', 'generated', 'whole'],
  )
  // A publication for all tables would block the updates too.
  const task = await start('deferred,nothing,parent,mixed_1,whole,generated', {
    'publication.autocreate.mode': 'all_tables',
  })
  await task.has(5)
  t.strictSame(await blocked(), [])
  await waitFor(task, 'u whole')
  const isGeneratedUsable = postgresVersion < 18
  t.strictSame(eventsOf(task).slice(5), ['u mixed_1', ...(isGeneratedUsable ? ['u generated'] : []), 'u whole'])
  const generated = isGeneratedUsable ? 'generated' : 'generated+'
  t.strictSame(await members(), ['deferred+', generated, 'mixed_1', 'nothing+', 'parent', 'whole'])
  assertMatch(t, task.reports.join(), containing('"public"."deferred" has only a deferrable or invalid key'))
  assertMatch(t, task.reports.join(), containing('a publication for all tables would make updates of'))
})

t.test('a table moves between the publications when it loses or gains its key', options, async (t) => {
  const { start, run, blocked, members } = await scene(t, 'create table moving (id int primary key, note text)', [
    'moving',
  ])
  const task = await start('moving')
  await task.has(1)
  await task.until('the first status', () => task.reports.length > 0)
  await run('alter table moving drop constraint moving_pkey')
  await until('updates succeed again', async () => (await blocked()).length === 0, 60_000)
  t.strictSame(await members(), ['moving+'])
  await run("insert into moving values (2, 'b')")
  await waitFor(task, 'c moving')
  await run('alter table moving add primary key (id)')
  await task.until('a new snapshot', () => task.records.length >= 4, 60_000)
  await run('delete from moving where id = 1')
  await waitFor(task, 'd moving')
  t.strictSame(eventsOf(task), ['r moving', 'c moving', 'r moving', 'r moving', 'd moving'])
  t.strictSame(await members(), ['moving'])
})

t.test(
  'tables that are no longer captured are removed from the publication, unless another slot may need them',
  options,
  async (t) => {
    const { start, run, blocked, members } = await scene(
      t,
      `create table one (id int primary key, note text); create table child () inherits (one);
    create table two (id int primary key, note text);
    create publication dbz_publication; create publication dbz_publication_insertions with (publish = 'insert')`,
      ['child', 'one', 'two'],
    )
    await run('alter publication dbz_publication add table one, two')
    await run("select pg_create_logical_replication_slot('another', 'pgoutput')")
    t.strictSame(await blocked(), ['child', 'one'], 'the inheriting table has joined the publication')
    const first = await start('one')
    await first.has(1)
    t.strictSame([await blocked(), await members()], [[], ['child+', 'one', 'two']])
    await run("select pg_drop_replication_slot('another')")
    await start('one', {}, first)
    await until('the publications have shrunk', async () => (await members()).length < 3)
    t.strictSame(await members(), ['one'])
  },
)

t.test("the user's own publication is not pruned, and blocked updates are reported", options, async (t) => {
  const { start, run, members } = await scene(
    t,
    'create table one (id int primary key, note text); create table keyless (id int, note text)',
    ['one'],
  )
  await run('create publication dbz_publication for table one, keyless')
  const task = await start('one')
  await task.has(1)
  t.strictSame(await members(), ['keyless', 'one'])
  assertMatch(t, task.reports.join(), containing('PostgreSQL rejects updates of "public"."keyless"'))
})

t.test('a snapshot without streaming leaves no slot that retains WAL', options, async (t) => {
  const { start, column } = await scene(t, 'create table one (id int primary key, note text)', ['one'])
  const config = { 'snapshot.mode': 'initial_only' }
  const first = await start('one', config)
  await first.ended()
  const second = await start('one', config, first)
  await second.ended()
  t.strictSame([eventsOf(first), eventsOf(second)], [['r one'], []])
  t.strictSame(await column('select slot_name from pg_replication_slots where database = current_database()'), [])
})
