/** Tests what queries and codecs make of long numbers and declared types. */
import t from 'tap'
import { json } from '../../lib/client/api/codecs.ts'
import { program, trial } from '../../lib/tools/streams/index.ts'
import { QueryRun } from '../../lib/tools/sql/query-run.ts'
import { parseQuery } from '../../lib/sql/parser.ts'
import { formatTypes, parseTypes } from '../../lib/values/types.ts'
import { FetchedRecord } from '../../lib/sql/fetched-record.ts'
import { jsonText } from '../../lib/values/value.ts'
import { assertMatch, assertThrows } from '../support/assertions.ts'
import { transformChain } from '../../lib/tools/connect/transforms/chain.ts'

const types = {
  value: {
    placed: 'timestamp:us',
    shipped: 'timestamp:us',
    due: 'date:days',
    opens: 'time:us',
    amount: 'decimal',
    paid: 'decimal',
  },
}
const row =
  '{"placed":1796119200000001,"shipped":1796119500000001,"due":20792,"opens":36000000000,"amount":"999.30","paid":"1199.26","tiny":1.000000000000000001}'

function query(select: string, ...records: readonly (readonly [text: string, isTyped: boolean])[]) {
  const run = new QueryRun(parseQuery(select), 0)
  for (const [text, isTyped] of records) {
    const headers = isTyped ? [{ key: '__samsa.types', value: formatTypes(types) }] : []
    run.add(
      new FetchedRecord(
        { topic: 't', partition: 0 },
        { offset: 0, timestamp: 0, key: null, value: Buffer.from(text), headers },
      ),
    )
  }
  return [...run.finish().map(({ x }) => JSON.parse(jsonText(x))), ...run.compiled.warnings]
}

t.test('declared decimals and times have their meaning', async (t) => {
  for (const [expression, expected] of Object.entries({
    'amount < paid': true,
    'amount * 3': 2997.9,
    "placed > '2026-12-01 10:00'": true,
    "placed > '2026-12-01 10:00:00.000001'": false,
    'shipped - placed = 5m': true,
    'avg(shipped - placed) < 6m': true,
    'placed + 5m = shipped': true,
    "due + 1 = '2026-12-06'": true,
    'due > placed': true,
    '(due + 1h)::text': '2026-12-05T01:00:00.000Z',
    "opens between '09:59' and '10:00'": true,
    'placed::time': '2026-12-01T10:00:00.000001Z',
    'tiny > 1': true,
    "format_timestamp(placed, 'dd MMM yyyy HH:mm XXX', 'Asia/Kolkata')": '01 Dec 2026 15:30 +05:30',
    "parse_timestamp('01.07.2026 12:00', 'dd.MM.yyyy HH:mm', 'Europe/Copenhagen')": '2026-07-01T10:00:00.000Z',
    "parse_timestamp('2026-07-01 12 -0400', 'yyyy-MM-dd HH Z', 'Europe/Copenhagen')": '2026-07-01T16:00:00.000Z',
  }))
    t.strictSame(query(`select ${expression} as x from t`, [row, true]), [expected], expression)
  assertMatch(t, query("select parse_timestamp('30.02.2026', 'dd.MM.yyyy') as x from t", [row, true]), [
    null,
    /1 invalid argument/,
  ])
  assertThrows(t, () => query("select format_timestamp(_time, 'YYYY') from t"), { message: /unsupported letter "Y"/ })
})

t.test('a query that treats a time as a number has the same result with and without its type', async (t) => {
  for (const expression of [
    ...[
      'placed',
      'due',
      'amount',
      'max(placed)',
      'placed::text',
      'due + 1',
      'due - 20000',
      'due * 1d',
      'placed / 1000',
      'placed + 1',
    ],
    ...[
      'shipped - placed',
      '(shipped - placed) / 1000 = 5m',
      'shipped - placed = 5m * 1000',
      'placed > 1796119200000000',
    ],
  ]) {
    const select = `select ${expression} as x from t`
    t.strictSame(query(select, [row, true]), query(select, [row, false]), expression)
  }
})

t.test('records with and without types share their groups, and doubtful results come with a warning', async (t) => {
  t.equal(query('select count(*) as x from t group by amount, placed, due', [row, true], [row, false])[0], 2)
  t.equal(query('select max(amount) as x from t', [row, false], ['{"amount":"1199.26"}', true])[0], '1199.26')
  assertMatch(t, query('select amount < paid as x from t', [row, false]), [false, /compared numbers or times as text/])
  assertMatch(t, query('select 1 as x from t group by amount', [row, true], ['{"amount":"999.3"}', true]), [
    1,
    1,
    /different scales/,
  ])
})

t.test('the types that version 0.7 does not know are in a member that it ignores', async (t) => {
  const mixed = { key: { id: 'uuid' }, value: { at: 'timestamp:us', items: [{ day: 'date:days', price: 'decimal' }] } }
  t.strictSame(JSON.parse(String(formatTypes(mixed))), {
    value: { at: 'timestamp:us', items: [{ day: 'date:days' }] },
    more: { key: { id: 'uuid' }, value: { items: [{ price: 'decimal' }] } },
  })
  t.strictSame(parseTypes(formatTypes(mixed)), mixed)
})

t.test('json() returns numbers, and warns once when it loses digits', async (t) => {
  const warnings = t.capture(process, 'emitWarning')
  for (const [text, count] of [
    ['[1234567890123456789]', 1],
    ['1.000000000000000001', 1],
    ['1e400', 1],
    ['[0.10000000000000001,1796119200000001,"a: 1234567890123456789"]', 0],
  ]) {
    const codec = json()
    for (const decoder of [codec, codec, json({ exact: false })])
      t.strictSame(decoder.decode(Buffer.from(text)), JSON.parse(text))
    t.equal(warnings().length, count, text)
  }
})

t.test('exact numbers pass through keys, repartition topics and state', async (t) => {
  const [shop, codec] = [program('shop'), json({ exact: true })]
  shop
    .stream('in', codec)
    .keyBy('id', ({ id }) => id)
    .aggregate(
      () => null,
      (_, order) => order,
    )
    .updates()
    .to('out', codec)
  const run = trial(shop, { partitions: 1 })
  const orders = ['1234567890123456789', '1234567890123456790'].map((id) => [
    id,
    `{"id":${id},"amount":1.000000000000000001}`,
  ])
  for (const [, text] of orders) run.send('in', codec.decode(Buffer.from(text)))
  t.strictSame(
    run.read('out').map(({ key, value }) => [key, String(codec.encode(value))]),
    orders,
  )
})

t.test("the outbox router reads a time without a zone as UTC, whatever the worker's zone", async (t) => {
  const zone = process.env['TZ']
  t.teardown(() => (zone === undefined ? delete process.env['TZ'] : (process.env['TZ'] = zone)))
  process.env['TZ'] = 'America/New_York'
  const config = {
    transforms: 'route',
    'transforms.route.type': 'io.debezium.transforms.outbox.EventRouter',
    'transforms.route.table.field.event.timestamp': 'at',
  }
  const { apply } = transformChain(new Map(Object.entries(config)), t.fail)
  for (const at of ['2024-07-01T12:00:00', '2024-07-01 14:00+02', 'July 1, 2024 12:00', 'July 1, 2024 08:00 EDT']) {
    const after = { id: '1', aggregatetype: 'order', aggregateid: '1', payload: 'x', at }
    t.equal(
      apply({ topic: 'rows', key: { data: null }, value: { data: { op: 'c', after } } }).timestamp,
      1_719_835_200_000,
      at,
    )
  }
})
