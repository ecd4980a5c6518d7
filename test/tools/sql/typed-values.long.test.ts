/** Tests that decimals, 64-bit integers, floats and timestamps of decoded records behave as they do in PostgreSQL. */
import t from 'tap'
import { decodeRecords } from '../../../lib/client/schemas/schema-decoder.ts'
import { withPrefix } from '../../../lib/client/schemas/wire-format.ts'
import { parseSchema } from '../../../lib/schema/parse.ts'
import { FetchedRecord } from '../../../lib/sql/fetched-record.ts'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { textOf } from '../../../lib/sql/values.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { encoded, randomInteger } from '../../schema/values.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { postgresVersion, startPostgres } from '../connect/databases.ts'

const avroTypes = {
  id: 'int',
  note: 'string',
  price: { type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 },
  n: 'long',
  f: 'float',
  ts: { type: 'long', logicalType: 'timestamp-micros' },
}
const schemas = [
  parseSchema(
    'AVRO',
    JSON.stringify({
      type: 'record',
      name: 'R',
      fields: Object.entries(avroTypes).map(([name, type]) => ({ name, type })),
    }),
  ),
  parseSchema(
    'PROTOBUF',
    `syntax = "proto3"; import "confluent/type/decimal.proto"; import "google/protobuf/timestamp.proto";
    message M { int32 id = 1; string note = 2; confluent.type.Decimal price = 3; int64 n = 4; float f = 5; google.protobuf.Timestamp ts = 6; }`,
  ),
]

function randomRow(random: Seeded, id: number) {
  const fraction = random.pick(['', '.5', '.500', '.500001', `.${String(random.below(1e6)).padStart(6, '0')}`])
  return {
    id,
    note: 'é🙂',
    price: `${randomInteger(random, random.pick([8, 70]))}.${random.pick(['00', '10', '99'])}`,
    n: String(randomInteger(random, random.pick([8, 54, 64]))),
    f: random.pick(['NaN', 'Infinity', '-Infinity', 19.99, 9.5, 120, -0.001, 1e20]),
    ts: `${random.pick(['1969', '2026'])}-01-31T12:00:0${random.below(2)}${fraction}Z`,
  }
}

function queriesAround({ price, n, f, ts }: ReturnType<typeof randomRow>): string[] {
  const literals = {
    price,
    n,
    ts: `'${ts.replace('T', ' ').replace('Z', '+00:00')}'`,
    f: typeof f === 'number' ? f : 19.99,
  }
  return [
    ...Object.entries(literals).flatMap(([column, literal]) => [
      `select id from t order by ${column}, id`,
      `select count(distinct ${column}) as a from t`,
      ...['=', '<', '>='].map((operator) => `select id from t where ${column} ${operator} ${literal} order by id`),
    ]),
    'select min(price) as a, max(price) as b, sum(price) as c, min(n) as d, max(n) as e, sum(n) as g from t',
    'select sum(price * n) as a, sum(price + 0.1) as b, sum(abs(price) % 7) as c, sum(price / 8) as d from t where abs(price) < 1000',
    'select round(price, 1) as a, floor(price) as b, ceil(-price) as c, n * 3 - 1 as d from t order by id',
  ]
}

const withoutZeros = (text: string): string => (text.includes('.') ? text.replace(/\.?0+$/, '') : text)

t.test(
  'orders, compares and adds typed values as PostgreSQL does',
  { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
  async (t) => {
    const server = await startPostgres()
    if (server === undefined) return
    const database = await server.connect()
    t.teardown(async () => {
      await database.close()
      await server.stop()
    })
    // Without numeric columns, PostgreSQL would reject an overflow of n, and compare the float 19.99 as a double.
    await database.run('create table t (id int, price numeric, n numeric, f numeric, ts timestamptz)')
    const differences: object[] = []
    for (let seed = chooseSeed(), last = seed + rounds(10); seed < last; seed++) {
      const random = seeded(seed)
      const rows = Array.from({ length: 40 }, (_, id) => randomRow(random, id))
      await database.run('delete from t')
      for (const { id, price, n, f, ts } of rows)
        await database.run('insert into t values ($1, $2, $3, $4, $5)', [id, price, n, f, ts])
      for (const schema of schemas) {
        const stored = rows.map((row) => ({
          offset: row.id,
          timestamp: 0,
          headers: [],
          key: null,
          value: withPrefix(1, encoded(schema, JSON.stringify(row))),
        }))
        const records = decodeRecords(stored, { value: new Map([[1, { schema }]]) })
        for (const query of queriesAround(random.pick(rows))) {
          const run = new QueryRun(parseQuery(query), 0)
          for (const record of records) run.add(new FetchedRecord({ topic: 't', partition: 0 }, record))
          const [actual, expected] = [[...run.take(), ...run.finish()], (await database.run(query)).rows].map(
            (result) =>
              result
                .map((row) =>
                  Object.values(row)
                    .map((value) => withoutZeros(textOf(value)))
                    .join(' '),
                )
                .join(),
          )
          if (actual !== expected)
            differences.push({ type: schema.type, query, actual, expected, repeat: repeatRoundCommand(seed) })
        }
      }
    }
    t.strictSame(differences.slice(0, 3), [])
  },
)
