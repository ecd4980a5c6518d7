/** Tests queries and programs over captured rows: omitted values, column types, and streams that are read as tables. */
import t from 'tap'
import { assertMatch, assertThrows } from '../../support/assertions.ts'
import { FetchedRecord } from '../../../lib/sql/fetched-record.ts'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { CompiledQuery } from '../../../lib/tools/sql/compiled-query.ts'
import { bytes, json, program, sql, trial } from '../../../lib/tools/streams/index.ts'
import { sqlPrograms } from '../../../lib/tools/streams/sql-programs.ts'
import { formatTypes, parseTypes } from '../../../lib/values/types.ts'
import { unavailableText } from '../../../lib/values/unavailable.ts'
import { outputRows } from './output-rows.ts'

const typed = (value, key = undefined) => ({ '__samsa.types': String(formatTypes({ key, value })) })
const typesOf = ({ headers }) => ('__samsa.types' in headers ? parseTypes(headers['__samsa.types']) : {})

/** Runs a file, and collects the warnings of its statements. */
function start(text: string) {
  const warnings = []
  const programs = sqlPrograms(text, { schemas: () => undefined, onWarning: (warning) => warnings.push(warning) })
  const run = trial(programs.map((query) => query.program))
  return { run, warnings, rows: (topic = 'out') => outputRows('table', run.read(topic)).map((row) => JSON.parse(row)) }
}

t.test('a table keeps its result while a value is unavailable, and the next complete row corrects it', async (t) => {
  const queries = {
    "count(*) as n from table rows where text like 'a%'": [{ n: 1 }, { n: 0 }],
    'sum(length(text)) as n from table rows': [{ n: 3 }, { n: 2 }],
    'max(text) as n from table rows': [{ n: 'abc' }, { n: 'xy' }],
    'text as n from table rows group by text': [{ n: 'abc' }, { n: 'xy' }],
    'sum(doc.size) as n from table rows': [{ n: 3 }, { n: 2 }],
    'text || price as n from table rows': [{ n: 'abc1' }, { n: 'xy2' }],
    'sum(length(list)) as n from table rows': [{ n: 3 }, { n: 2 }],
  }
  const row = (text, price) => ({ text, price, doc: JSON.stringify({ size: text.length }), list: [...text] })
  for (const [query, [held, corrected]] of Object.entries(queries)) {
    const { run, rows } = start(`create table out as select ${query}`)
    run.send('rows', row('abc', 1), { key: '1' })
    run.send('rows', { text: unavailableText, doc: unavailableText, list: [unavailableText], price: 2 }, { key: '1' })
    t.strictSame(
      [rows(), run.warnings.filter((text) => /unavailable.*replica identity/.test(text)).length],
      [[held], 1],
      query,
    )
    run.send('rows', row('xy', 2), { key: '1' })
    t.strictSame(rows(), [corrected], query)
  }
})

t.test('a column of only an unavailable value stays unavailable, and a test for null needs no value', async (t) => {
  const { run, rows, warnings } = start(
    `create table out as select price, text, upper(text) as loud, text is null as lacks from table rows;
    create table counts as select count(text) as n, sum(price) as total from table rows where text is not null`,
  )
  run.send('rows', { text: unavailableText, price: 2 }, { key: '1' })
  t.strictSame(
    [rows(), rows('counts'), warnings, run.warnings],
    [[{ price: 2, text: unavailableText, loud: unavailableText, lacks: false }], [{ n: 1, total: 2 }], [], []],
  )
})

/** Returns the result of a query for one record, and its warnings. */
function evaluate(query: string, value, types = {}) {
  const compiled = new CompiledQuery(parseQuery(query), 0)
  const headers = [{ key: '__samsa.types', value: formatTypes({ value: types }) ?? null }]
  const record = { offset: 0, timestamp: 0, key: null, value: Buffer.from(JSON.stringify(value)), headers }
  const results = []
  compiled.expand([compiled.admit(0, new FetchedRecord({ topic: 'rows', partition: 0 }, record))], (row) =>
    results.push(compiled.grouping === undefined ? compiled.resultOf(row) : {}),
  )
  return { results, warnings: compiled.warnings }
}

t.test('a single query warns about an unavailable operand, and about such a value behind a filter', async (t) => {
  const value = { text: unavailableText, price: 2 }
  const [operand, copied] = ["* from rows where text like '__%'", 'text from rows where price > 1'].map((query) =>
    evaluate(`select ${query}`, value),
  )
  t.strictSame([operand.results, copied.results], [[], [{ text: unavailableText }]])
  assertMatch(
    t,
    [...operand.warnings, ...copied.warnings],
    [/^"text" is unavailable in 1 record/, /^column "text" is unavailable/],
  )
})

t.test('a query warns exactly where a type does not behave as in its database', async (t) => {
  const uses = {
    copy: 'x, x is null as y from rows',
    count: 'count(x) from rows',
    group: 'x from rows group by 1',
    equal: "1 from rows where x in ('a') or rows.x = 'b'",
    compare: "1 from rows where x > 'a'",
    max: 'max(x) from rows',
    order: 'x as y from rows order by y',
    having: "x as y from rows group by x having y between 'a' and 'b'",
    text: "1 from rows where x::text = 'a'",
    trim: "1 from rows where trim(x) = 'a'",
  }
  const ordering = 'compare max order having'
  const warned = {
    uuid: '',
    enum: ordering,
    char: `equal ${ordering} text`,
    interval: `group equal ${ordering} trim`,
    opaque: `group equal ${ordering} trim`,
    bytes: `equal ${ordering} trim`,
  }
  for (const [type, expected] of Object.entries(warned)) {
    const warns = ([, query]) =>
      evaluate(`select ${query}`, { x: 'a' }, { x: type }).warnings.some((text) => text.includes('differ'))
    t.equal(Object.keys(Object.fromEntries(Object.entries(uses).filter(warns))).join(' '), expected, type)
  }
})

t.test('keys and selected values keep their types through every kind of group', async (t) => {
  const columns = 'id, big, max(at) as latest, min(digits) as digits'
  const { run } = start(`create table changing as select ${columns} from table rows group by id, big;
    create table running as select ${columns} from rows group by id, big;
    create stream closed as select ${columns} from rows group by id, big, tumble(1m) emit final`)
  const value =
    '{"id":"00000000-0000-0000-0000-000000000001","big":1234567890123456,"at":"2026-01-01T00:00:00.000001Z","digits":"1234567890123456"}'
  const headers = typed({ id: 'uuid', at: 'timestamptz' })
  for (const at of ['12:00', '14:00']) run.send('rows', Buffer.from(value), { key: '1', headers, at })
  run.send('rows', null, { key: '1' })
  for (const topic of ['changing', 'running', 'closed'])
    t.strictSame(typesOf(run.read(topic)[0]).value, { id: 'uuid', big: 'bigint', latest: 'timestamptz' }, topic)
  t.equal(typesOf(run.read('changing').at(-1)).key.id, 'uuid')
})

t.test('an enum keeps its type through coalesce and case, but a UUID does not', async (t) => {
  const columns = "coalesce(state, 'new') as a, case when id > 0 then state end as b, coalesce(owner, 'none') as c"
  const { run } = start(`create table copied as select ${columns}, upper(state) as d from table rows;
    create table grouped as select ${columns} from table rows group by 1, 2, 3`)
  run.send('rows', { id: 1, state: 'paid' }, { key: '1', headers: typed({ state: 'enum', owner: 'uuid' }) })
  for (const topic of ['copied', 'grouped']) {
    const { a, b, c, d } = typesOf(run.read(topic)[0]).value
    t.strictSame([a, b, c, d], ['enum', 'enum', undefined, undefined], topic)
  }
})

t.test('an unavailable value is an operand of distinct', async (t) => {
  const { results, warnings } = evaluate('select distinct length(text) as n from rows', { text: unavailableText })
  t.strictSame(results, [{ n: null }])
  assertMatch(t, warnings, [/^"text" is unavailable in 1 record/])
})

t.test('a stream passes on the mark of a moved row, and a table that drops the mark warns', async (t) => {
  const readers = {
    stream: start('create stream out as select * from rows'),
    table: start('create table out as select x from table rows where x > 0'),
  }
  for (const [name, { run, warnings }] of Object.entries(readers)) {
    run.send('rows', Buffer.from('{"x":1}'), { key: '1' })
    run.send('rows', null, { key: '1', headers: { '__samsa.moved': '' } })
    const isMarked = '__samsa.moved' in run.read('out').at(-1).headers
    t.strictSame([isMarked, warnings.length], name === 'table' ? [false, 1] : [true, 0], name)
  }
})

t.test('a sum of doubles stays a JSON number when its field gains a decimal type', async (t) => {
  const run = trial(sql('create table out as select sum(x) as total, avg(x) as mean from rows'))
  for (const x of ['0.10', '0.20']) run.send('rows', { x })
  run.send('rows', { x: '1.80' }, { headers: typed({ x: 'decimal' }) })
  t.strictSame(run.read('out').at(-1).value, { total: 0.1 + 0.2 + 1.8, mean: (0.1 + 0.2 + 1.8) / 3 })
})

t.test('a field that a program changes loses its type', async (t) => {
  const [value, types] = [
    { at: 1000, row: { due: 1, days: [2] } },
    { at: 'timestamp:us', row: { due: 'date:days', days: ['date:days'] } },
  ]
  const changes = [
    [(stream) => stream.map((row) => ({ ...row, more: 1 })), types],
    [(stream) => stream.map((row) => ({ ...row, at: row.at / 1000 })), { row: types.row }],
    [(stream) => stream.map((row) => (row.row.days.push(3), (row.row.due = 2), row)), { at: types.at }],
    [
      (stream) =>
        stream
          .map((row) => ({ ...row, at: 1 }))
          .keyBy('same', (_, { key }) => key)
          .map((row) => row),
      { row: types.row },
    ],
    [(stream) => stream.count(), undefined],
  ]
  for (const [index, [change, expected]] of changes.entries()) {
    const changing = program('changing')
    change(changing.stream('rows', json())).to('out', json())
    const run = trial(changing)
    run.send('rows', value, { key: '1', headers: typed(types, 'uuid') })
    t.strictSame(typesOf(run.read('out')[0]), { key: 'uuid', ...(expected && { value: expected }) }, `change ${index}`)
  }
  const rekeying = program('rekeying')
  rekeying
    .stream('rows', bytes)
    .keyBy('other', () => 'x')
    .to('out', bytes)
  const run = trial(rekeying)
  run.send('rows', Buffer.from(JSON.stringify(value)), { key: '1', headers: typed(types, 'uuid') })
  t.strictSame(typesOf(run.read('out')[0]), { value: types })
})

t.test('a table over a stream that can lose changes warns, and stops at a lost delete', async (t) => {
  const streams = {
    'id, x from rows': false,
    'id, x from rows where x > 0': true,
    'id, x from rows partition by x': true,
    'r.id, r.x from rows r left join table others o on r.x = o._key': true,
    '_key as id, x from rows': true,
    'id, unnest(list) as x from rows': true,
  }
  for (const [query, isLossy] of Object.entries(streams)) {
    const { run, rows, warnings } = start(`create stream first as select ${query};
      create stream second as select id, x from first;
      create table out as select count(*) as n from table second`)
    run.send('rows', { id: 1, x: 1, list: [1] }, { key: '1' })
    run.advance('1h')
    t.strictSame(
      [rows(), warnings.filter((text) => text.includes('as a table')).length],
      [[{ n: 1 }], Number(isLossy)],
      query,
    )
    run.send('rows', null, { key: '1' })
    if (query.includes('where')) assertMatch(t, (rows(), warnings.at(-1)), /^1 delete did not pass "where"/)
    else if (isLossy) assertThrows(t, rows, { message: /keeps that delete from reaching the table "out"/ }, query)
    else t.strictSame(rows(), [{ n: 0 }])
  }
})
