/** Promotes a replica that has a copy of the connector's slot, so only the stored offset can reveal lost changes. */
import t, { type Test } from 'tap'
import { assertRejects } from '../../support/assertions.ts'
import { until } from '../../support/waiting.ts'
import { copySlot, type DatabaseServer, startPostgres } from './databases.ts'
import { payload, SourceTask } from './source-tasks.ts'

const primary = await startPostgres()
t.teardown(() => primary?.stop())
const skip = primary === undefined && 'PostgreSQL is not installed'

/** The size of a transaction that is much larger than a batch, so that a task can stop in the middle of it. */
const rows = 20_000

async function query(server: DatabaseServer, sql: string): Promise<unknown> {
  const database = await server.connect()
  const result = await database.run(sql).finally(() => database.close())
  return Object.values(result.rows[0] ?? {})[0]
}

/** Creates a table, a replica with a copy of the slot, and a stopped task that has finished its snapshot. */
async function setUp(t: Test, name: string) {
  const replica = await startPostgres(primary)
  if (primary === undefined || replica === undefined) throw new Error('PostgreSQL is not installed')
  t.teardown(() => replica.stop())
  const config = { 'slot.name': name, 'publication.name': name, 'table.include.list': `public.${name}` }
  const resume = async (server: DatabaseServer, previous: SourceTask | undefined, limit = Infinity, more = {}) => {
    const task = new SourceTask(server).resume(previous)
    await task.start({ ...config, ...more }, limit)
    return task
  }
  const catchUp = async () => {
    const end = String(await query(primary, 'select pg_current_wal_lsn()::text'))
    const hasReplayed = `select (pg_last_wal_replay_lsn() >= '${end}')::text`
    await until('the replica has caught up', async () => (await query(replica, hasReplayed)) === 'true')
  }
  await query(primary, `create table ${name} (id int primary key)`)
  const first = await resume(primary, undefined)
  await first.snapshotsEnded()
  await first.stop()
  await catchUp()
  await copySlot(name, primary, replica)
  return {
    primary,
    replica,
    first,
    resume,
    catchUp,
    promote: () => query(replica, 'select pg_promote()'),
    insert: (server: DatabaseServer, from: number, to: number) =>
      query(server, `insert into ${name} select generate_series(${from}, ${to})`),
  }
}

const idsOf = ({ records }: SourceTask) =>
  records.map((record) => (payload(record)?.['after'] as { id: number } | null)?.id)
const range = (from: number, to: number) => Array.from({ length: to - from + 1 }, (_, index) => from + index)

t.test('stops if the promoted replica lacks a transaction that was captured wholly or in part', { skip }, async (t) => {
  const { primary, replica, first, resume, promote, insert } = await setUp(t, 'lagging')
  await promote()
  await insert(primary, 1, rows)
  const part = await resume(primary, first, 1)
  await part.ended()
  t.ok(part.records.length < rows, 'the task has stopped in the middle of the transaction')
  const whole = await resume(primary, part)
  await whole.until('the commit', () => Number(whole.offset?.['lsn']) > Number(part.offset?.['lsn']) + rows)
  await whole.stop()

  const assertStops = async (reason: RegExp) => {
    for (const [name, previous] of Object.entries({ part, whole })) {
      // A task that wrongly accepts the offset ends after its first batch.
      const task = await resume(replica, previous, 0)
      await assertRejects(t, task.ended(), reason, name)
    }
  }
  await assertStops(/WAL ends before the last captured change/)
  await insert(replica, rows + 1, 3 * rows)
  await assertStops(/a replica was promoted that is missing the last captured changes/)

  const again = await resume(replica, part, Infinity, { 'snapshot.mode': 'when_needed' })
  await again.until('the new snapshot', () => new Set(idsOf(again)).size >= 2 * rows)
  await again.stop()
  t.equal([...new Set(idsOf(again))].join(), range(rows + 1, 3 * rows).join(), 'a new snapshot has all rows')
})

t.test('resumes in the middle of a transaction that the promoted replica has', { skip }, async (t) => {
  const { primary, replica, first, resume, catchUp, promote, insert } = await setUp(t, 'current')
  await insert(primary, 1, rows)
  const part = await resume(primary, first, 1)
  await part.ended()
  t.ok(part.records.length < rows, 'the task has stopped in the middle of the transaction')
  await catchUp()
  await promote()
  await insert(replica, rows + 1, rows + 10)
  const rest = await resume(replica, part)
  await rest.until('the last row', () => idsOf(rest).at(-1) === rows + 10)
  await rest.stop()
  t.equal([...idsOf(part), ...idsOf(rest)].join(), range(1, rows + 10).join())
})
