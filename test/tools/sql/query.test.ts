/** Tests queries over in-memory records. */
import { readFileSync } from 'node:fs'
import t from 'tap'
import type { SqlRecord } from '../../../lib/sql/rows.ts'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { SqlError } from '../../../lib/sql/syntax.ts'
import { jsonOrText, type Value } from '../../../lib/values/value.ts'
import { assertMatch } from '../../support/assertions.ts'

const now = Date.parse('2026-12-18T12:00:00Z')

function record(value: Value, { key = null, seconds = 0 }: { key?: Value; seconds?: number } = {}): SqlRecord {
  return { topic: 'orders', partition: 0, offset: 0, time: now + seconds * 1000, key, value, headers: { trace: 'x1' } }
}

const orders = [
  record({ id: 1, customer: { id: '7', country: 'DE' }, amount: 10, tags: ['a', 'b'] }, { seconds: 0 }),
  record({ id: 2, customer: { id: '8', country: 'FR' }, amount: 20.5, tags: [] }, { seconds: 30 }),
  record({ id: 3, customer: { id: '7', country: 'DE' }, amount: 30, note: "it's" }, { seconds: 70 }),
  record({ id: 4, customer: null, amount: null }, { seconds: 200 }),
]

/** Runs a query and returns its rows in JSON form, as the command prints them. */
function result(query: string, records: readonly SqlRecord[] = orders, joined: readonly SqlRecord[] = []): unknown {
  const run = new QueryRun(parseQuery(query), now)
  for (const row of joined) run.addJoined(row)
  for (const row of records) if (!run.isDone) run.add(row)
  return JSON.parse(JSON.stringify([...run.take(), ...run.finish()]))
}

const examples: readonly (readonly [string, unknown, (readonly SqlRecord[])?])[] = [
  ['select id from orders where amount > 15', [{ id: 2 }, { id: 3 }]],
  ['select id from orders where amount > 15 since 2026-12-01 limit 1', [{ id: 2 }]],
  ['select id from orders where customer.id = 7', [{ id: 1 }, { id: 3 }]],
  ["SELECT id FROM orders WHERE note LIKE 'it''%' -- a comment", [{ id: 3 }]],
  ['select id from orders where amount is null or not amount < 30', [{ id: 3 }, { id: 4 }]],
  ["select id from orders where customer.country not in ('DE', 'US')", [{ id: 2 }]],
  ['select id from orders where id not in (1, 2, amount, customer.id)', [{ id: 3 }]],
  ['select id from orders where amount between 10 and 20', [{ id: 1 }]],
  ['select id from orders where amount not between 15 and null', [{ id: 1 }]],
  ['select id, customer.id from orders limit 1', [{ id: 1, 'customer.id': '7' }]],
  ["select round(-2.5) r, substr('😀é!', 2, 1) c from orders limit 1", [{ r: -3, c: 'é' }]],
  [
    'select round(2.675, 2) r, round(1234, -2) h, round(1e21, 1) big from orders limit 1',
    [{ r: 2.68, h: 1200, big: 1e21 }],
  ],
  ["select substr('hello', 0, 3) a, substr('hello', -1) b from orders limit 1", [{ a: 'he', b: 'hello' }]],
  ["select id from orders where note ilike 'IT%'", [{ id: 3 }]],
  [String.raw`select 'C:\logs' like 'C:\%' a, 'a_' like 'a\_' b from orders limit 1`, [{ a: true, b: false }]],
  ["select split_part('a.b', '.', -1) a, split_part('a.b', '.', -3) b from orders limit 1", [{ a: 'b', b: '' }]],
  ["select split_part('ab', '', 1) a, replace('ab', '', '-') b from orders limit 1", [{ a: 'ab', b: 'ab' }]],
  ["select split_part('a', null, 1) a, starts_with('a', null) b from orders limit 1", [{ a: null, b: null }]],
  ["select count(*) n from orders where _headers.trace-id = 'a-1' or _headers.trace = 'x1'", [{ n: 4 }]],
  ['select id from orders order by id limit 2 offset 1', [{ id: 2 }, { id: 3 }]],
  ['select customer.country c, count(*) n from orders group by c having n > 1 and not c is null', [{ c: 'DE', n: 2 }]],
  [
    'select median(amount) m, percentile(amount, 0.9) p, percentile_cont(0.25) within group (order by amount) q from orders',
    [{ m: 20.5, p: 28.1, q: 15.25 }],
  ],
  [
    "select tumble(1d, 'Asia/Tokyo', 5h) d, count(*) n from orders group by d",
    [{ d: '2026-12-17T20:00:00.000Z', n: 4 }],
  ],
  ['select tumble(7d) monday, count(*) n from orders group by 1', [{ monday: '2026-12-14T00:00:00.000Z', n: 4 }]],
  [
    "select date_trunc('weeks', _time) w, date_trunc('quarter', _time, 'Europe/Paris') q from orders limit 1",
    [{ w: '2026-12-14T00:00:00.000Z', q: '2026-09-30T22:00:00.000Z' }],
  ],
  [
    'select id, unnest(tags) as tag from orders',
    [
      { id: 1, tag: 'a' },
      { id: 1, tag: 'b' },
    ],
  ],
  ['select unnest(tags) as tag, count(*) n from orders group by tag order by 1 desc limit 1', [{ tag: 'b', n: 1 }]],
  ["select id from orders, unnest(tags) as tag where tag <> 'a'", [{ id: 1 }]],
  ['select count(*) n, count(tag) t from orders left join unnest(tags) as x(tag) on true', [{ n: 5, t: 2 }]],
  [
    'select c.name, sum(i.price * i.count) s from orders cross join unnest(customers) c, unnest(c.items) i group by 1',
    [{ name: 'Ann', s: 11 }],
    [
      record({
        customers: [
          {
            name: 'Ann',
            items: [
              { price: 5, count: 1 },
              { price: 3, count: 2 },
            ],
          },
          { name: 'Bo', items: [] },
        ],
      }),
    ],
  ],
  [
    'select * from orders o join unnest(tags) tag on true limit 1',
    [{ tags: ['a'], tag: 'a' }],
    [record({ tags: ['a'] })],
  ],
  [
    'select max(b - a) days, max(b - a) / 1h hours, max(((b + 1d)::date - a) * 2) twice from t',
    [{ days: 2, hours: 48, twice: 6 }],
    [record({ a: '2026-01-01', b: '2026-01-03' })],
  ],
  ['select tags[1] as second, length(tags) n from orders limit 1', [{ second: 'b', n: 2 }]],
  ['select o.id + 1 * 2 as sum, -id % 2 as rest from orders o limit 1', [{ sum: 3, rest: -1 }]],
  ["select upper(customer.country) || '!' as c, _headers.trace from orders limit 1", [{ c: 'DE!', trace: 'x1' }]],
  ["select case when amount > 15 then 'big' else 'small' end s from orders limit 2", [{ s: 'small' }, { s: 'big' }]],
  ["select case id when 1 then 'one' end s from orders limit 2", [{ s: 'one' }, { s: null }]],
  ["select id from orders where _time >= '2026-12-18 12:01' and _time < now() + 2m", [{ id: 3 }]],
  ["select date_trunc('minute', _time) m from orders limit 1", [{ m: '2026-12-18T12:00:00.000Z' }]],
  ["select '7'::int + 1 as a, cast(id as text) as b from orders limit 1", [{ a: 8, b: '1' }]],
  ['select distinct customer.country from orders', [{ country: 'DE' }, { country: 'FR' }, { country: null }]],
  ['select id from orders order by amount desc, id limit 2', [{ id: 4 }, { id: 3 }]],
  ['select count(*), count(amount) n, avg(amount) from orders', [{ 'count(*)': 4, n: 3, 'avg(amount)': 60.5 / 3 }]],
  ['select count(*) n from orders where id > 9', [{ n: 0 }]],
  [
    'select customer.country, sum(amount) s, last(id) from orders group by 1 having sum(amount) > 0 order by s desc',
    [
      { country: 'DE', s: 40, 'last(id)': 3 },
      { country: 'FR', s: 20.5, 'last(id)': 2 },
    ],
  ],
  ['select count(distinct customer.id) n, sum(distinct 2) s from orders', [{ n: 2, s: 2 }]],
  [
    'select tumble(1m) as minute, count(*) n from orders group by minute order by 1',
    [
      { minute: '2026-12-18T12:00:00.000Z', n: 2 },
      { minute: '2026-12-18T12:01:00.000Z', n: 1 },
      { minute: '2026-12-18T12:03:00.000Z', n: 1 },
    ],
  ],
  [
    'select hop(2m, 1m) w, count(*) n from orders group by w order by w limit 1',
    [{ w: '2026-12-18T11:59:00.000Z', n: 2 }],
  ],
  [
    'select session(45s) s, count(*) n from orders group by s order by s',
    [
      { s: '2026-12-18T12:00:00.000Z', n: 3 },
      { s: '2026-12-18T12:03:20.000Z', n: 1 },
    ],
  ],
]

t.test('queries follow SQL semantics', (t) => {
  for (const [query, rows, records] of examples) t.strictSame(result(query, records), rows, query)
  t.end()
})

t.test('integers beyond double precision are compared numerically', (t) => {
  const ids = ['9999999999999999', '-5000000000000000000', '10000000000000000', '7']
  const records = ids.map((id) => record(jsonOrText(`{"id":${id}}`)))
  const [first = '', least, greatest] = ids
  t.strictSame(result('select max(id) a, min(id) b from orders', records), [{ a: greatest, b: least }])
  t.strictSame(result(`select id from orders where id > ${first}`, records), [{ id: greatest }])
  t.strictSame(result('select id from orders order by id', records), [
    { id: least },
    { id: 7 },
    { id: first },
    { id: greatest },
  ])
  t.end()
})

t.test('a timestamp outside the range of Date is null', (t) => {
  const nanoseconds = { ...record(1), time: now * 1e6 }
  t.strictSame(result('select _time from orders', [nanoseconds]), [{ _time: null }])
  t.strictSame(result("select date_trunc('day', _time) d, _time + 1d e from orders", [nanoseconds]), [
    { d: null, e: null },
  ])
  t.end()
})

t.test('a field can have the name of an Object.prototype property', (t) => {
  t.strictSame(result('select constructor from teams', [record({ constructor: 'Ferrari' })]), [
    { constructor: 'Ferrari' },
  ])
  t.end()
})

t.test('session windows do not depend on the order of the records', (t) => {
  const query = 'select session(45s) s, count(*) n, first(id) f from orders group by s order by s'
  for (const order of [
    [1, 0, 2, 3],
    [2, 0, 3, 1],
    [3, 2, 1, 0],
  ])
    t.strictSame(
      result(
        query,
        order.map((index) => orders[index] as SqlRecord),
      ),
      result(query),
    )
  t.end()
})

t.test('table, left and windowed joins return the matching rows', (t) => {
  const customers = [
    record({ name: 'Old' }, { key: '7' }),
    record({ name: 'Ada' }, { key: '7' }),
    record({ name: 'Gone' }, { key: '8' }),
    record(null, { key: '8' }),
  ]
  const inner = 'select id, name from orders join table customers on customer.id = customers._key'
  t.strictSame(result(inner, orders, customers), [
    { id: 1, name: 'Ada' },
    { id: 3, name: 'Ada' },
  ])
  assertMatch(t, result(inner.replace('join', 'left join'), orders, customers), [
    { id: 1 },
    { id: 2, name: null },
    { id: 3 },
    { id: 4 },
  ])
  const payments = [
    record({ order: 1, paid: true }, { seconds: 20 }),
    record({ order: 2, paid: true }, { seconds: 500 }),
  ]
  const within = 'select id from orders join payments p on p.order = id within 1m'
  t.strictSame(result(within, orders, payments), [{ id: 1 }])
  t.end()
})

t.test('query errors have a helpful message and point to the offending text', (t) => {
  const mistakes: readonly (readonly [string, string, RegExp])[] = [
    ['select cuont(*) from orders', 'cuont(*)', /Did you mean "count"/],
    ['select id from orders where', '', /Expected a value/],
    ['select id form orders', 'orders', /Expected "from", not "orders"/],
    ['select id, count(*) from orders', 'id', /group by/],
    ['select * from orders group by id', 'orders', /list the columns/],
    ["select 'a from orders", "'", /Unterminated string/],
    ['select “a” from orders', '“', /straight quotes/],
    ['select id from orders order by 3', '3', /no column 3/],
    ['select substr(id) from orders', 'substr(id)', /2 to 3 arguments/],
    ['select tumble(5) from orders group by 1', '5', /duration/],
    ['select id from orders limit many', 'many', /a number/],
    ['select @timestamp from orders', '@', /double quotes: "@timestamp"/],
    ['select group from orders', 'group', /double quotes: "group"/],
    ['select 1st from orders', 'st', /double quotes: "1st"/],
    ["select id from orders where _time > '05:10'", "'05:10'", /is not a time: write '2026-12-18 05:10'/],
    ["select date_trunc('dya', _time) from orders", "date_trunc('dya', _time)", /no unit "dya".*day/],
    ["select tumble(1d, 'Europe/Kopenhagen') from orders group by 1", "'Europe/Kopenhagen'", /Unknown time zone/],
    ["select tumble(6h, 'Asia/Tokyo') from orders group by 1", "'Asia/Tokyo'", /whole number of days/],
    ['select sum(unnest(tags)) from orders', 'unnest(tags)', /from TOPIC, unnest\(items\) as item/],
    ['select id from orders where unnest(tags) = 1', 'unnest(tags)', /cannot be used here/],
    ['select percentile(amount, 95) from orders', 'percentile(amount, 95)', /from 0 to 1/],
  ]
  for (const [query, word, message] of mistakes) {
    try {
      new QueryRun(parseQuery(query), now)
      t.fail(query)
    } catch (error) {
      t.type(error, SqlError, query)
      if (!(error instanceof SqlError)) continue
      assertMatch(t, error.message, message, query)
      t.equal(query.slice(error.at, error.end), word, query)
    }
  }
  t.end()
})

t.test('integers beyond double precision are parsed as strings', (t) => {
  t.strictSame(
    jsonOrText('{"id":9007199254740993,"text":"a 9007199254740993","n":0.30000000000000004,"m":[-12345678901234567]}'),
    {
      id: '9007199254740993',
      text: 'a 9007199254740993',
      n: 0.30000000000000004,
      m: ['-12345678901234567'],
    },
  )
  t.end()
})

t.test('the examples in docs/develop/sql.md compile', (t) => {
  const queries = [...readFileSync('docs/develop/sql.md', 'utf8').matchAll(/^samsa sql "([^"]+)"/gm)]
  t.ok(queries.length > 5)
  for (const [, query = ''] of queries) new QueryRun(parseQuery(query), now)
  t.end()
})

t.test('unknown fields and non-numeric values produce warnings', (t) => {
  const warnings = (query: string): readonly string[] => {
    const run = new QueryRun(parseQuery(query), now)
    for (const value of [
      { id: 1, paid: '12,50' },
      { id: 2, paid: '3' },
    ])
      run.add(record(value))
    run.finish()
    return run.compiled.warnings
  }
  t.strictSame(warnings('select idd from orders where id = 1'), [
    'no record has a value for "idd". The last record has the fields id, paid. String literals need single quotes.',
  ])
  t.strictSame(warnings("select id from orders where key = '7'"), [
    'no record has a value for "key". Did you mean the built-in column _key?',
  ])
  assertMatch(t, warnings('select id from orders where id = "Ann"'), [/"Ann".*single quotes/])
  t.strictSame(warnings('select sum(paid) from orders'), ['sum() skipped 1 non-numeric value, such as "12,50".'])
  t.strictSame(warnings('select none from orders where id > 5'), [], 'the field was never read')
  t.strictSame(warnings('select _key, id from orders'), [])
  t.end()
})
