/** Tests the behavior of persistent queries and `--follow` that a comparison with stored queries cannot show. */
import t from 'tap'
import { parseQuery } from '../../../lib/sql/parser.ts'
import type { Value } from '../../../lib/values/value.ts'
import { FollowRun } from '../../../lib/tools/sql/continuous/follow-run.ts'
import { sql, trial } from '../../../lib/tools/streams/index.ts'
import { planOf } from '../../../lib/tools/streams/plan.ts'
import { collectShapes, compareShapes } from '../../../lib/tools/streams/worker/state-shapes.ts'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { minute, start } from './generated-data.ts'
import { outputRows } from './output-rows.ts'

t.test('an invalid statement is rejected with its line and column', async (t) => {
  const mistakes = {
    '^select * from t': 'create stream NAME',
    'create stream s ^(id int) with (format = 1)': 'no declaration',
    'create stream s as select * from t ^order by id': 'order by',
    'create stream s as select * from t ^limit 1': 'limit',
    'create stream s as select ^distinct id from t': 'distinct',
    'create stream s as select ^now() from t': 'replay',
    'create stream s as select * from t since ^1d': 'absolute time',
    "create stream s as select * from t where _time > ^'10m'": 'absolute time',
    'create stream s as select * from t ^emit final': 'needs a window',
    'create stream s as select * from t join ^u on id = u.id': 'within 1h',
    'create stream s as select * from t join table u on id = ^u.id': 'by its key',
    'create stream s as select * from table ^t': 'needs "create table"',
    'create stream s as select * from ^s': 'earlier outputs',
    'create stream ^total as select * from t': 'already creates',
    'create stream ^s as select count(*) from t': 'create table',
    'create table ^s as select id from t': 'group by',
    'create table s as select ^median(n) from t': 'state grows',
    'create table s as select ^count(distinct n) from t': 'state grows',
    'create table s as select sum(n) from ^total': 'every update',
  }
  for (const [statement, words] of Object.entries(mistakes)) {
    const message = new RegExp(`^line 2, column ${statement.indexOf('^') + 1}: .*${words}`)
    assertThrows(
      t,
      () => sql(`\uFEFFCREATE TABLE total AS SELECT count(*) n FROM t;\r\n${statement.replace('^', '')}`),
      { message },
      statement,
    )
  }
})

t.test('a table has readable keys, and deletes a row that stops satisfying "having"', async (t) => {
  const run = trial(
    sql(
      `create table once as select shop, count(*) n from orders group by shop having n = 1;
    create table windows as select count(*) n from orders where shop = 7 group by tumble(1m), shop;
    create stream changed as select shop from once where shop is not null partition by upper(shop)`,
      { onWarning: () => undefined },
    ),
    { partitions: 1 },
  )
  for (const shop of ['a', 'a', 'a', null, 'null', 7]) run.send('orders', { shop })
  t.strictSame(
    run.read('once').map(({ key, value }) => [key, value]),
    [
      ['a', { shop: 'a', n: 1 }],
      ['a', null],
      ['null', { shop: null, n: 1 }],
      ['"null"', { shop: 'null', n: 1 }],
      ['7', { shop: 7, n: 1 }],
    ],
  )
  t.strictSame(
    run.read('windows').map(({ key }) => key),
    ['[7,"2026-01-01T00:00:00.000Z"]'],
  )
  t.strictSame(
    run.read('changed').map(({ key }) => key),
    ['A', 'NULL', '7'],
  )
})

t.test("a table join uses the row of the record's time, whatever the table's partitioner", async (t) => {
  const run = trial(
    sql('create stream out as select id, rate from orders left join table rates r on currency = r._key.code'),
  )
  for (const [at, value] of [
    ['10:00', { rate: 1 }],
    ['11:00', { rate: 2 }],
    ['12:00', null],
  ] as const)
    for (const code of ['EUR', 'USD', 'DKK'])
      run.send('rates', value, { key: JSON.stringify({ code }), at, partition: 0 })
  for (const [id, currency] of ['EUR', 'USD', 'DKK'].entries())
    run.send('orders', { id, currency }, { at: `1${id}:30` })
  t.strictSame(outputRows('stream', run.read('out')), [
    '{"id":0,"rate":1}',
    '{"id":1,"rate":2}',
    '{"id":2,"rate":null}',
  ])
})

t.test('changed keys or aggregates need a reset, but a changed filter or column name does not', async (t) => {
  const plans = (select: string) => sql(`create table s as ${select}`).map(({ graph }) => planOf(graph, () => 1))
  const [before = {}] = plans('select a, sum(n) from t group by a').map(collectShapes)
  const restart = (select: string) => plans(select).flatMap((plan) => compareShapes(plan, before))
  t.strictSame(restart('SELECT a, SUM(n) AS total FROM t WHERE n > 0 GROUP BY 1'), [])
  for (const select of [
    'select a, sum(m) from t group by a',
    'select b, sum(n) from t group by b',
    'select a, sum(n) from u group by a',
  ])
    assertThrows(t, () => restart(select), { message: /samsa stream reset/ }, select)
  t.equal(before['groups']?.signature, '49dsld', 'the signature is stored, so a new version must compute the same one')
})

function follow(query: string) {
  const warnings: string[] = []
  const run = new FollowRun(parseQuery(query), start, {
    onWarning: (text) => void warnings.push(text),
    checkMemory: () => undefined,
  })
  const add = (side: 0 | 1, minutes: number, value: Value): void =>
    run.add(side, {
      topic: 't',
      partition: 0,
      offset: minutes,
      time: start + minutes * minute,
      key: 'k',
      value,
      headers: {},
    })
  return { run, add, warnings }
}

t.test('--follow counts stored records in any order, and reports a late record immediately', async (t) => {
  const { run, add, warnings } = follow('select count(*) n, median(_value) m from t group by tumble(10m)')
  for (const minutes of [25, 1, 3]) add(0, minutes, minutes)
  t.strictSame(run.take(0), [])
  run.caughtUp()
  add(0, 2, 2)
  t.strictSame(run.take(0), [{ n: 2, m: 2 }])
  run.quiet(minute)
  add(0, 27, 27)
  run.quiet(4 * minute)
  add(0, 28, 28)
  t.strictSame(run.take(0), [{ n: 2, m: 26 }], 'a short pause loses nothing, and a long one closes the last window')
  assertMatch(t, warnings, [
    /1 record .*offset 2 of t\/0.*"grace 10m" to the query\.$/,
    /offset 28 .*"grace 10m" to the query\.$/,
  ])
})

t.test('--follow prints changed groups, and joins the current row of a table by any field', async (t) => {
  const { run, add } = follow('select c.name, count(*) n from t join table c on t.id = c.id group by 1')
  run.caughtUp()
  for (const [name, n] of [
    ['Ann', 1],
    ['Bo', 1],
    ['Ann', 2],
  ] as const) {
    add(1, 0, { id: 1, name })
    add(0, 0, { id: 1 })
    t.strictSame(run.take(0), [{ name, n }])
  }
  assertMatch(t, follow('select * from t join c on t.id = c.id').warnings, [/add "within 1h"/])
})
