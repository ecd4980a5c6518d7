/** Tests the state that capture keeps for each table: repeated and interrupted snapshots, DDL, and older offsets. */
import t, { type Test } from 'tap'
import { encodeRequest } from '../../../lib/tools/connect/connectors/postgres/user-requests.ts'
import { assertMatch, containing } from '../../support/assertions.ts'
import { startPostgres } from './databases.ts'
import { captureScene, filled } from './capture-scene.ts'

const server = await startPostgres()
t.teardown(() => server?.stop())
const options = { skip: server === undefined && 'PostgreSQL is not installed' }

const scene = (t: Test, schema: string, common = {}) => captureScene(server, t, schema, common)
const upTo = (length: number) => Array.from({ length }, (_, index) => index + 1)

t.test('changes stream during a repeated snapshot, which resumes and never overwrites them', options, async (t) => {
  const { start, settle, task, run, events } = await scene(t, filled('big', 12_000) + filled('small', 1), {
    'snapshot.mode': 'no_data',
  })
  await start()
  await settle()
  await task().stop()
  const request = encodeRequest({ 'topic.prefix': 'shop' }, [...task().ledger.values()], {
    kind: 'snapshot',
    tables: ['public.big'],
  })
  task().ledger.set(JSON.stringify(request.partition), request)
  await start({}, 1)
  await run('update big set n = 1 where id in (1, 11000); update small set n = 1')
  // The snapshot cannot continue while this transaction is open, but the stream must.
  await run('begin; lock table big; update big set n = 2 where id = 2')
  await start()
  await task().until('the change of the other table', () => events('small').length === 1)
  await task().until('the progress', () => /snapshot of public.big: [1-9]\d* rows read/.test(task().reports.join()))
  await run('commit')
  await settle()
  const state = new Map(events('big').map(({ after }) => [after.id, after.n]))
  t.strictSame(
    events('big').flatMap(({ op, after }) => (op === 'r' ? after.id : [])),
    upTo(12_000),
  )
  t.strictSame(
    [...state].filter(([, n]) => n > 0),
    [
      [1, 1],
      [2, 2],
      [11_000, 1],
    ],
  )
})

t.test('reads an older table that is added during the initial snapshot', options, async (t) => {
  const { start, settle, ids } = await scene(t, filled('older', 3) + filled('big', 9000))
  await start({ 'table.exclude.list': 'public.older' }, 1)
  await start()
  await settle()
  t.strictSame({ older: ids('older'), big: ids('big') }, { older: [1, 2, 3], big: upTo(9000) })
})

t.test(
  'an interrupted snapshot delivers rows without a key once, and counts those that it lost',
  options,
  async (t) => {
    const { start, settle, task, run, ids } = await scene(t, filled('lines', 9000, '') + filled('later', 3, ''))
    await start({}, 1)
    await run('insert into lines values (9001); delete from later where id = 2; insert into later values (4)')
    await start()
    await settle()
    t.strictSame({ lines: ids('lines'), later: ids('later') }, { lines: upTo(9001), later: [1, 3, 4] })
    assertMatch(
      t,
      task().reports.at(-1),
      containing('1 rows of public.later, which has no key, were updated or deleted'),
    )
  },
)

t.test('a table that was dropped before the connector saw it has the key of its successor', options, async (t) => {
  const { start, settle, task, run } = await scene(t, 'create publication dbz_publication for all tables;')
  await start()
  await settle()
  await task().stop()
  const create = 'create table brief (id int primary key); alter table brief replica identity full;'
  await run(`${create} insert into brief values (1); drop table brief; ${create}`)
  await start()
  await settle()
  const keys = task().records.flatMap(({ topic, key }) => (topic === 'shop.public.brief' ? [key.data] : []))
  t.strictSame(keys, [{ id: 1 }])
})

t.test('delivers each row of a partition once, whatever has happened to the partition', options, async (t) => {
  const part = (id: number) => `create table part${id} partition of events for values in (${id});`
  const schema = `create table events (id int primary key) partition by list (id); ${[1, 2, 3].map(part).join('')}`
  const { start, settle, task, run, ids } = await scene(t, schema, {
    'table.include.list': 'public.events,public.marker',
  })
  await start()
  await settle()
  await task().stop()
  await run(`${[4, 5, 6].map(part).join('')} insert into events select generate_series(1, 6)`)
  await run(
    'alter table part1 rename to january; alter table events detach partition part2; drop table part3, part5; alter table events detach partition part6',
  )
  await run(
    'create table part7 (id int primary key); insert into part7 values (7); alter table events attach partition part7 for values in (7)',
  )
  await start()
  await settle()
  t.strictSame(ids('events'), upTo(7))
  t.strictSame(
    task()
      .reports.at(-1)
      ?.match(/part\d/g),
    ['part2', 'part3', 'part5', 'part6'],
  )
})

t.test(
  'without snapshots, reads the first rows of a new table but not the rows of an added one',
  options,
  async (t) => {
    const { start, settle, task, run, ids } = await scene(t, filled('older', 3), { 'snapshot.mode': 'no_data' })
    await start({ 'table.exclude.list': 'public.older' })
    await settle()
    await task().stop()
    await run(filled('fresh', 3))
    await start()
    await settle()
    t.strictSame({ older: ids('older'), fresh: ids('fresh') }, { older: [], fresh: [1, 2, 3] })
  },
)

t.test('continues from the offsets of Samsa 0.6', options, async (t) => {
  const { start, settle, task, run, ids } = await scene(t, filled('a', 2) + filled('b', 3) + filled('c', 1))
  await start({ 'snapshot.mode': 'no_data' })
  await task().until('the slot', () => task().offset?.['lsn'] !== undefined)
  const upgrade = async (offsetOf: (last: object) => object, sql: string) => {
    await task().stop()
    Object.assign(task(), { offset: offsetOf(task().offset), ledger: new Map() })
    await run(sql)
    await start()
    await settle()
    return { a: ids('a'), b: ids('b'), c: ids('c') }
  }
  t.strictSame(await upgrade(() => ({ table: '"public"."b"', key: '["2"]' }), 'select'), { a: [], b: [3], c: [1] })
  t.strictSame(await upgrade((last) => last, 'insert into c values (2)'), { a: [], b: [3], c: [1, 2] })
  const unread = JSON.stringify(['"public"."a"'])
  t.strictSame(await upgrade((last) => ({ ...last, unread }), 'select'), { a: [1, 2], b: [3], c: [1, 2] })
})
