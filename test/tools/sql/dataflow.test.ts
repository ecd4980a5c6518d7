/** Tests changing tables, several joins, chained programs and the headers of outputs, without a cluster. */
import t from 'tap'
import { json, program, sql, trial } from '../../../lib/tools/streams/index.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { outputRows } from './output-rows.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { FollowRun } from '../../../lib/tools/sql/continuous/follow-run.ts'
import { jsonText } from '../../../lib/values/value.ts'
import { assertThrows } from '../../support/assertions.ts'

t.test('aggregates follow a table while it grows and shrinks to nothing', async (t) => {
  const random = seeded(chooseSeed())
  const run = trial(
    sql('create table out as select count(*) as n, min(x) as low, max(x) as high, sum(x) as total from table rows'),
  )
  const rows = new Map<string, number>()
  const check = () => {
    const all = [...rows.values()]
    const [low, high, total] = [Math.min(...all), Math.max(...all), all.reduce((a, b) => a + b, 0)].map((tenths) =>
      rows.size === 0 ? null : tenths / 10,
    )
    t.strictSame(run.read('out').at(-1).value, { n: rows.size, low, high, total }, `SEED=${random.seed}`)
  }
  for (let step = 0; step < 1200; step++) {
    const key = String(random.below(900))
    rows.set(key, random.below(3000) - 1000)
    run.send('rows', { x: rows.get(key) / 10 }, { key })
  }
  run.crash()
  check()
  // Removing the extremes first makes every deletion search for a successor.
  for (const [key] of [...rows].sort((a, b) => Math.abs(b[1] - 500) - Math.abs(a[1] - 500))) {
    rows.delete(key)
    run.send('rows', null, { key })
    if (rows.size % 60 === 0) check()
  }
})

t.test('rows and tombstones name their key columns and types', async (t) => {
  const run = trial(
    sql(`create table out as select shop, at::date as day, avg(x) as mean from table rows group by 1, 2;
    create table large as select mean from table out where mean > 1;
    create stream slim as select shop from rows`),
  )
  run.send('rows', { shop: '7', at: '2026-01-02', x: 2 }, { key: 'k' })
  run.send('rows', null, { key: 'k' })
  const headersOf = (topic: string) =>
    run.read(topic).map(({ headers }) => Object.values(headers).map((text) => JSON.parse(text)))
  const [key, types] = [{ shop: '7', day: '2026-01-02T00:00:00.000Z' }, { day: 'date' }]
  t.strictSame(headersOf('out'), [
    [{ more: { value: { ...types, mean: 'number' } } }, ['shop', 'day']],
    [{ more: { key: types } }, key],
  ])
  t.strictSame(headersOf('large'), [
    [{ more: { key: types, value: { mean: 'number' } } }, key],
    [{ more: { key: types } }, key],
  ])
  t.strictSame(
    run.read('slim').map(({ value }) => value),
    [{ shop: '7' }, null],
  )
})

t.test('rejects what it cannot keep correct for a changing table', async (t) => {
  for (const select of [
    'select a.x from table a join table b on a.x = b._key',
    'select count(*) from table a group by tumble(1m)',
    'select last(x) from table a',
    'select count(distinct x) from table a',
    'select unnest(x) from table a',
    "select x from table a since '2026-01-01'",
  ])
    assertThrows(t, () => sql(`create table out as ${select}`), { message: /cannot keep .* correct/ }, select)
})

t.test('warns once if an aggregate counts changes, even through another stream', async (t) => {
  for (const [key, value, count] of [
    ['{"id":1}', { id: 1 }, 1],
    ['1', null, 1],
    ['1', { id: 1 }, 0],
  ]) {
    const warnings = []
    const file = 'create stream copy as select * from rows; create table out as select count(*) from copy'
    const run = trial(sql(file, { onWarning: (text) => warnings.push(text) }))
    run.send('rows', value, { key })
    run.send('rows', value, { key })
    run.read('out')
    t.equal(warnings.filter((text) => text.includes('"out" counts every change')).length, count)
  }
})

t.test('stored, followed and persistent queries join several topics alike', async (t) => {
  const select = `select a.id, b.ref, c.name from a left join b on a.id = b.id within 1m
    left join table c on b.ref = c._key join d on a.id = d.id within 1m`
  const topics = {
    a: [{ id: 1 }, { id: 2 }, { id: 3 }],
    b: [
      { id: 1, ref: 9 },
      { id: 1, ref: 8 },
    ],
    c: [{ id: 9, name: 'x' }],
    d: [{ id: 1 }, { id: 2 }],
  }
  const [stored, persistent] = [new QueryRun(parseQuery(select), 0), trial(sql(`create stream out as ${select}`))]
  const followed = new FollowRun(parseQuery(select), 0, { onWarning: t.fail, checkMemory: () => undefined })
  for (const [side, [topic, rows]] of [...Object.entries(topics).entries()].reverse())
    for (const value of rows) {
      const record = {
        topic,
        partition: 0,
        offset: 0,
        time: Date.UTC(2026, 0),
        key: String(value.id),
        value,
        headers: {},
      }
      if (side === 0) stored.add(record)
      else stored.addJoined(record, side)
      followed.add(side, record)
      persistent.send(topic, value, { key: record.key })
    }
  followed.caughtUp()
  followed.quiet(3_600_000)
  persistent.advance('1h')
  const expected = ['{"id":1,"ref":8,"name":null}', '{"id":1,"ref":9,"name":"x"}', '{"id":2,"ref":null,"name":null}']
  t.strictSame(stored.finish().map(jsonText).sort(), expected)
  t.strictSame(followed.take(0).map(jsonText).sort(), expected)
  t.strictSame(outputRows('stream', persistent.read('out')), expected)
})

t.test('the results of an upstream program are never late', async (t) => {
  const first = program('first', { publishTime: true })
  first
    .stream('in', json())
    .keyBy('all', () => 'all')
    .to('mixed', json())
  const chain = (options) => {
    const second = program('second')
    second.stream('mixed', json(), options).window({ every: '1m' }).count().final().to('out', json())
    return [second, first]
  }
  const file = `create stream mixed as select * from "in" time by at partition by 'all';
    create stream minutes as select tumble(1m) as minute, count(*) as n from mixed time by at group by minute emit final;
    create stream out as select sum(n) from minutes time by minute group by tumble(1m) emit final`
  for (const [programs, isComplete] of [
    [chain({ upstream: first }), true],
    [chain({}), false],
    [sql(file, { onWarning: t.fail }), true],
  ]) {
    const run = trial(programs)
    for (let minute = 10; minute < 40; minute++)
      run.send('in', { at: `2026-01-01T10:${minute}Z` }, { at: `10:${minute}` })
    run.advance('1h')
    t.strictSame([run.read('out').length === 30, run.late === 0], [isComplete, isComplete])
  }
  assertThrows(t, () => program('third').stream('other', json(), { upstream: first }), {
    message: /does not write to "other"/,
  })
})
