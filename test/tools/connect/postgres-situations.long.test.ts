/** Scenarios reported for other PostgreSQL CDC connectors, in which they lost rows or got stuck without any message. */
import t, { type Test } from 'tap'
import type { Database } from '../../../lib/tools/connect/connectors/sql/database.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { type DatabaseServer, startPostgres } from './databases.ts'
import { payload, SourceTask } from './source-tasks.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())

type Run = (...statements: readonly string[]) => Promise<void>
type Config = Readonly<Record<string, string>>

/** Declares a test with a database connection. `name` is used for both the slot and the publication. */
function situation(
  title: string,
  name: string,
  work: (t: Test, run: Run, config: Config, server: DatabaseServer, database: Database) => Promise<void>,
): void {
  t.test(title, { skip: server === undefined && 'PostgreSQL is not installed' }, async (t) => {
    if (server === undefined) return
    const database = await server.connect()
    const run: Run = async (...statements) => {
      for (const sql of statements) await database.run(sql)
    }
    await work(t, run, { 'slot.name': name, 'publication.name': name }, server, database)
    await run('select pg_drop_replication_slot(slot_name) from pg_replication_slots where not active')
    await database.close()
  })
}

/** Drops a slot, retrying while a connection that has just closed still holds it. */
async function dropSlot(run: Run, name: string): Promise<void> {
  const drop = () =>
    run(`select pg_drop_replication_slot('${name}')`).then(
      () => true,
      () => false,
    )
  await until(`slot ${name} is free`, drop)
}

/** Summarizes a task's events as operation and field value, such as "r 1". */
const rowsOf = ({ records }: SourceTask, field = 'id'): readonly string[] =>
  records.flatMap((record) => {
    const event = payload(record)
    const row = event?.['after'] as Readonly<Record<string, unknown>> | null | undefined
    return event === null ? [] : [event['op'], row?.[field]].join(' ')
  })

situation(
  'detects lost changes after a slot is recreated or a backup is restored',
  'recreated',
  async (t, run, config, server) => {
    await run('create table recreated (id int primary key)', 'insert into recreated values (1)')
    const all = { ...config, 'table.include.list': 'public.recreated' }
    const task = new SourceTask(server)
    await task.start(all)
    await task.has(1)
    await run('insert into recreated values (2)')
    await task.has(2)
    await task.stop()
    const startWith = async (offset: SourceTask['offset'], more: Config = {}) => {
      const next = new SourceTask(server)
      next.offset = offset
      await next.start({ ...all, ...more })
      return next
    }
    const ahead = await startWith({ ...task.offset, lsn: Number(task.offset?.['lsn']) + 1e9 })
    await assertRejects(t, ahead.has(1), {
      name: 'ConfigError',
      message: /WAL ends before the last captured change/,
    })
    const other = await startWith({ ...task.offset, server: '1' })
    await assertRejects(t, other.has(1), /a different server than before/)
    await run('insert into recreated values (3)')
    await dropSlot(run, 'recreated')
    await run("select pg_create_logical_replication_slot('recreated', 'pgoutput')", 'insert into recreated values (4)')
    await assertRejects(
      t,
      (await startWith(task.offset)).has(1),
      /replication slot recreated, so changes have been lost: the slot was recreated/,
    )
    const again = await startWith(task.offset, { 'snapshot.mode': 'when_needed' })
    await again.has(5)
    await again.stop()
    t.strictSame(rowsOf(again), ['r 1', 'r 2', 'r 3', 'r 4', 'c 4'])
    await dropSlot(run, 'recreated')
    await run("select pg_create_logical_replication_slot('recreated', 'test_decoding')")
    await assertRejects(
      t,
      (await startWith(undefined)).has(1),
      /slot recreated is for test_decoding .*\. Set a different slot.name/,
    )
  },
)

situation('takes a snapshot of tables that are added to the config later', 'later', async (t, run, config, server) => {
  await run('create table early (id int primary key)', 'create table late (id int primary key)')
  await run('insert into early values (1)', 'insert into late values (2)')
  const task = new SourceTask(server)
  await task.start({ ...config, 'table.include.list': 'public.early' })
  await task.snapshotsEnded()
  await task.stop()
  await run('insert into early values (3)')
  const next = new SourceTask(server)
  next.resume(task)
  await next.start({ ...config, 'table.include.list': 'public.early,public.late' })
  await next.has(2)
  await run('insert into late values (4)')
  await next.has(3)
  await next.stop()
  t.strictSame(rowsOf(next), ['c 3', 'r 2', 'c 4'])
})

situation(
  'takes a snapshot of a table that is swapped in by a rename',
  'swap',
  async (t, run, config, server, database) => {
    for (const mode of ['all_tables', 'filtered']) {
      const own = { 'publication.autocreate.mode': mode, 'publication.name': mode, 'slot.name': mode }
      await run('create table swapped (id int primary key)', 'insert into swapped values (1)')
      const task = new SourceTask(server)
      await task.start({ ...config, ...own, 'table.include.list': 'public.swapped' })
      await task.has(1)
      await run(
        'create table next (id int primary key, note text)',
        "insert into next values (1, 'new')",
        'alter table swapped rename to previous',
        "alter table next rename to swapped; insert into swapped values (2, 'new')",
      )
      await task.until('the snapshot of the new table', () => rowsOf(task).includes('r 2'), 60_000)
      await run("insert into swapped values (3, 'later')")
      await task.until('a change of the new table', () => rowsOf(task).includes('c 3'), 60_000)
      await task.stop()
      const rows = task.records.map((record) => payload(record)?.['after'])
      t.strictSame(rows[0], { id: 1 }, `${mode}: the row of the previous table`)
      // A publication for all tables also streams the inserts that the snapshot has already seen.
      t.strictSame(
        [...new Set(rows.slice(1).map((row) => JSON.stringify(row)))].sort(),
        ['{"id":1,"note":"new"}', '{"id":2,"note":"new"}', '{"id":3,"note":"later"}'],
        `${mode}: the rows of the new table`,
      )
      const { rows: publications } = await database.run(
        `select puballtables from pg_publication where pubname = '${mode}'`,
      )
      t.strictSame(publications, [{ puballtables: mode === 'all_tables' }])
      await run('drop table swapped, previous', `drop publication ${mode}`)
    }
  },
)

situation(
  'does not prevent applications from updating tables without a key',
  'keyless',
  async (t, run, config, server) => {
    await run('create table keyless (id int)', 'create table untouched (id int)')
    await run('insert into keyless values (1)', 'insert into untouched values (1)')
    const task = new SourceTask(server)
    await task.start({ ...config, 'table.include.list': 'public.keyless' })
    await task.has(1)
    await run(
      'insert into keyless values (2)',
      'update keyless set id = 3',
      'delete from keyless',
      'delete from untouched',
    )
    await task.has(2)
    await task.stop()
    t.strictSame(rowsOf(task), ['r 1', 'c 2'])
    assertMatch(
      t,
      task.reports.join('\n'),
      /"public"."keyless" has no key, so only its new rows are copied: alter table/,
    )
  },
)

situation(
  'reports the open transaction that blocks the creation of the slot',
  'waiting',
  async (t, run, config, server) => {
    await run('create table waiting (id int primary key)')
    const other = await server.connect()
    await other.run('begin')
    await other.run('insert into waiting values (1)')
    const task = new SourceTask(server)
    await task.start({ ...config, 'table.include.list': 'public.waiting' })
    await task.until(
      'a reason',
      () => /waiting for the open transaction of process \d+ \(samsa\)/.test(task.reports.join()),
      60_000,
    )
    await other.run('commit')
    await task.has(1)
    await task.stop()
    await other.close()
    t.strictSame(rowsOf(task), ['r 1'])
  },
)

situation(
  'ignores statement timeouts, and does not take a partial snapshot under row-level security',
  'limits',
  async (t, run, config, server) => {
    await run(
      'create table limited (id int primary key, note text)',
      "insert into limited select id, repeat('x', 1000) from generate_series(1, 20000) id",
      'create role slow superuser login',
      "alter role slow set statement_timeout = '20ms'",
      'create table hidden (id int primary key)',
      'insert into hidden values (1), (2)',
      'alter table hidden enable row level security',
      'create policy one on hidden using (id = 1)',
      'create role reader replication login',
      'grant select on hidden to reader',
      'create publication hidden for table hidden',
    )
    const task = new SourceTask(server)
    await task.start({ ...config, 'database.user': 'slow', 'table.include.list': 'public.limited' })
    await task.has(20_000)
    await task.stop()
    const reader = new SourceTask(server)
    const own = { 'slot.name': 'hidden', 'publication.name': 'hidden', 'table.include.list': 'public.hidden' }
    await reader.start({ ...own, 'database.user': 'reader' })
    await reader.until('a reason', () =>
      reader.reports
        .join()
        .includes('the database rejected the request: query would be affected by row-level security'),
    )
    t.strictSame(rowsOf(reader), [], 'no rows are captured instead of only the visible ones')
    await run('alter role reader bypassrls')
    await reader.has(2)
    await reader.stop()
  },
)

situation('follows changes to column types, names and primary keys', 'changing', async (t, run, config, server) => {
  await run("create type mood as enum ('calm')", 'create table changing (id int primary key, mood mood, n int)')
  await run("insert into changing values (1, 'calm', 1)")
  const task = new SourceTask(server)
  await task.start({ ...config, 'table.include.list': 'public.changing' })
  await task.has(1)
  await run("alter type mood add value 'wild'", "insert into changing values (2, 'wild', 1)")
  await run('alter table changing alter n type text', "insert into changing values (3, 'wild', 'x')")
  await run(
    'alter table changing drop constraint changing_pkey, add primary key (id, n)',
    "insert into changing values (4, 'wild', 'y')",
  )
  await run('alter table changing rename mood to temper', "insert into changing values (5, 'wild', 'z')")
  await task.has(5)
  await task.stop()
  t.strictSame(
    task.records.map((record) => [record.key.data, payload(record)?.['after']]),
    [
      [{ id: 1 }, { id: 1, mood: 'calm', n: 1 }],
      [{ id: 2 }, { id: 2, mood: 'wild', n: 1 }],
      [{ id: 3 }, { id: 3, mood: 'wild', n: 'x' }],
      [
        { id: 4, n: 'y' },
        { id: 4, mood: 'wild', n: 'y' },
      ],
      [
        { id: 5, n: 'z' },
        { id: 5, temper: 'wild', n: 'z' },
      ],
    ],
  )
})

situation(
  'emits only complete rows for changes made before the snapshot reached their table',
  'gone',
  async (t, run, config, server) => {
    await run(
      'create table gone_a (id int primary key)',
      'create table gone_b (id int primary key, n int, note text not null)',
      'alter table gone_b alter note set storage external',
      'insert into gone_a values (1)',
      "insert into gone_b select id, 0, repeat('x', 5000) from generate_series(2, 4) id",
    )
    const all = { ...config, 'table.include.list': 'public.gone_a,public.gone_b' }
    const task = new SourceTask(server)
    await task.start(all, 1)
    await task.has(1)
    await task.stop()
    // PostgreSQL does not resend the unchanged `note` column, and the new task has never read its value.
    await run('update gone_b set n = 1', 'delete from gone_b where id = 2', 'update gone_b set id = 5 where id = 3')
    const next = new SourceTask(server)
    next.resume(task)
    await next.start(all)
    await run('insert into gone_a values (6)')
    await next.until('the last row', () => rowsOf(next).includes('c 6'), 60_000)
    await next.stop()
    const notes = next.records.flatMap((record) => {
      const row = payload(record)?.['after'] as { readonly id: number; readonly note?: string } | null | undefined
      return row?.note === undefined ? [] : [`${row.id} ${row.note.length}`]
    })
    t.strictSame([...new Set(notes)].sort(), ['4 5000', '5 5000'], 'every row is complete')
  },
)
