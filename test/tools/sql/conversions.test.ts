/** Tests that values keep their meaning, and that each failed conversion is reported by every way to run SQL. */
import t from 'tap'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { recordCondition } from '../../../lib/sql/record-condition.ts'
import { FollowRun } from '../../../lib/tools/sql/continuous/follow-run.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { sql, trial } from '../../../lib/tools/streams/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { fetched, start, storedResult, type TestRecord } from './generated-data.ts'

const records = (...values: readonly unknown[]): TestRecord[] =>
  values.map((value) => ({ key: 'k', timestamp: start, value }))

t.test('a failed conversion is reported by stored, continuous and persistent queries, and by filters', async (t) => {
  const value = { word: 'abc', n: 1 }
  const topics = { t: records(value) }
  const expressions = [
    'word::int',
    'word::number',
    'word::time',
    'word::date',
    'word::boolean',
    'not word',
    '-word',
    'word * 2',
    'n / 0',
    'word = n',
    'word < n',
    'word in (1)',
    'n between 1 and word',
    'case word when 1 then 1 end',
    'nullif(word, 1)',
    'abs(word)',
    'round(n, word)',
    'substr(word, word)',
    "date_trunc('day', word)",
    'date_trunc(word, _time)',
    'word.part',
    '_key.id',
  ]
  for (const expression of expressions) {
    const where = `(${expression}) is null`
    const query = `select n from t where ${where}`
    const expected = storedResult(query, topics).warnings.at(-1) ?? ''
    assertMatch(t, expected, / 1 .*, such as /, expression)
    const warnings: string[] = []
    const onWarning = (text: string): void => void warnings.push(text)
    const follow = new FollowRun(parseQuery(query), start, { onWarning, checkMemory: () => undefined })
    for (const record of fetched('t', topics)) follow.add(0, record)
    const run = trial(sql(`create stream out as ${query}`, { onWarning }))
    run.send('t', value, { key: 'k' })
    run.read('out')
    const filter = recordCondition(where, 't', start)
    filter.isMet(
      { offset: 0, timestamp: start, key: Buffer.from('k'), value: Buffer.from(JSON.stringify(value)), headers: [] },
      { topic: 't', partition: 0 },
    )
    t.strictSame(
      [...warnings, filter.hint()?.slice(-expected.length)],
      [expected, `out: ${expected}`, expected],
      expression,
    )
  }
})

t.test('joins, groups and distinct agree with "=", or warn about mixed types', async (t) => {
  const values = [
    7,
    '7',
    '07',
    '7.0',
    1e21,
    '1000000000000000000000',
    1,
    true,
    'true',
    'x',
    '2026-01-01',
    '2026-01-01T01:00:00+01:00',
    '2026-01-01T00:00:00.000001Z',
    { a: 1, b: 2 },
    { b: '2', a: 1 },
    [7],
    '[7]',
  ]
  const differences: object[] = []
  for (const a of values)
    for (const b of values) {
      const topics = {
        pair: records({ a, b }),
        l: records({ a }),
        r: records({ b }),
        both: records({ v: a }, { v: b }),
      }
      const isEqual = storedResult('select 1 from pair where a = b', topics).lines.length === 1
      const join = 'select 1 from l join r on a = r.b within 1s'
      const run = trial(sql(`create stream out as ${join}`, { onWarning: () => undefined }), { partitions: 1 })
      run.send('l', { a })
      run.send('r', { b })
      for (const { length } of [storedResult(join, topics).lines, run.read('out')])
        if (length !== Number(isEqual)) differences.push({ a, b, join })
      for (const query of ['select v from both group by v', 'select distinct v from both']) {
        const { lines, warnings } = storedResult(query, topics)
        if ((lines.length === 1) !== isEqual && !(isEqual && warnings.length > 0)) differences.push({ a, b, query })
      }
    }
  t.strictSame(differences, [])
  t.strictSame(storedResult('select v, count(*) n from t group by v', { t: records({ v: '200' }, { v: 200 }) }), {
    lines: ['{"v":200,"n":2}'],
    warnings: [],
  })
  for (const query of ['select max(v) from t', 'select v from t order by v'])
    assertMatch(t, storedResult(query, { t: records({ v: '9' }, { v: 10 }) }).warnings, [/different types/], query)
})

t.test('keys keep their bytes, and JSON keys have fields', async (t) => {
  const rows = [
    [Buffer.from([0, 200]), 1],
    [Buffer.from([0, 201]), 2],
    ['{"id":7}', 3],
    ['{"id":7}', 4],
    ['gone', 5],
    ['gone', null],
    [null, 6],
  ] as const
  const topics = { t: rows.map(([key, n]) => ({ key, timestamp: start, value: n && { n } })) }
  t.strictSame(storedResult('select n from table t', topics), {
    lines: ['{"n":1}', '{"n":2}', '{"n":4}'],
    warnings: ['skipped 1 record of "t" without a key, first at offset 6.'],
  })
  t.strictSame(storedResult('select n from table t where _key.id = 7', topics).lines, ['{"n":4}'])
  t.strictSame(storedResult("select n from table t where _key = 'gone'", topics).lines, [])
  t.strictSame(storedResult('select n from table t where n = 3', topics).lines, [])
})

t.test('a field of both joined topics is read from the first, with a warning', async (t) => {
  const topics = { o: records({ id: 1, amount: null }), p: records({ id: 1, amount: 5 }) }
  t.strictSame(storedResult('select id, amount from o join p on o.id = p.id', topics).lines, ['{"id":1,"amount":null}'])
  t.equal(
    storedResult('select amount from o join p on o.id = p.id', topics).warnings.at(-1),
    '"amount" is ambiguous, because both topics have that field. Write o.amount or p.amount.',
  )
  t.strictSame(storedResult('select * from o join p on o.id = p.id', topics).lines, [
    '{"id":1,"amount":null,"p.id":1,"p.amount":5}',
  ])
})

t.test('a join with "within" does not scan all records of a key', async (t) => {
  const run = new QueryRun(parseQuery('select count(*) n from a join b on a._key = b._key within 1s'), start)
  const count = 2000
  let reads = 0
  const all = Array.from({ length: count }, (_, offset) => ({
    topic: '',
    partition: 0,
    offset,
    key: 'k',
    value: 1,
    headers: {},
    get time() {
      reads++
      return ((offset * 7) % count) * 1000
    },
  }))
  for (const record of all) run.addJoined(record)
  for (const record of all) run.add(record)
  t.strictSame(run.finish(), [{ n: 3 * count - 2 }])
  t.ok(reads < count ** 2 / 10, `${reads} timestamps were read`)
})
