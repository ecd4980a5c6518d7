/** Compares the built-in engine with DuckDB, which gets the generated data directly and with declared types. */
import { type DuckDBConnection, DuckDBInstance } from '@duckdb/node-api'
import t from 'tap'
import { chooseSeed, repeatRoundCommand, rounds, seeded } from '../../support/seed.ts'
import { shopTopics, storedResult, type Topics } from './generated-data.ts'
import { inDialect, QueryGenerator } from './generated-queries.ts'

const queriesPerRound = 50

const types = {
  customers: { country: 'text', level: 'bigint' },
  payments: { order_id: 'bigint', fee: 'double', method: 'text' },
  orders: {
    id: 'bigint',
    customer: 'bigint',
    name: 'text',
    amount: 'double',
    paid: 'boolean',
    placed: 'timestamptz',
    shipped: 'timestamptz',
    tags: ['text'],
    address: { floor: 'bigint' },
    trace: 'bigint',
  },
}

async function load(database: DuckDBConnection, topics: Topics): Promise<void> {
  for (const [topic, value] of Object.entries(types))
    await database.run(
      `create or replace table ${topic} as
      select r.key as _key, epoch_ms(r.timestamp) as _time, r.value is null as deleted, unnest(r.value)
      from unnest(from_json($1, '${JSON.stringify([{ key: 'text', timestamp: 'bigint', value }])}')) as t(r)`,
      [JSON.stringify(topics[topic])],
    )
  await database.run(`create or replace table latest_customers as
    from customers qualify row_number() over (partition by _key order by _time desc) = 1 and not deleted`)
}

/** Formats a row, and rounds away the last digits of a quotient. */
function shown(row: object): string {
  return JSON.stringify(row, (_, value: unknown) =>
    typeof value === 'number' || typeof value === 'bigint' ? Number(Number(value).toPrecision(14)) : value,
  )
}

t.test('generated queries give the results of DuckDB, without a failed conversion', async (t) => {
  const database = await (
    await DuckDBInstance.create(':memory:', { threads: '1', autoinstall_known_extensions: 'false' })
  ).connect()
  t.teardown(() => database.closeSync())
  await database.run("set TimeZone = 'UTC'")
  const differences: object[] = []
  let withRows = 0
  for (let seed = chooseSeed(), last = seed + rounds(5); seed < last; seed++) {
    const random = seeded(seed)
    const topics = shopTopics(random)
    await load(database, topics)
    for (let index = 0; index < queriesPerRound; index++) {
      const query = new QueryGenerator(random).stored()
      const { lines, warnings } = storedResult(inDialect(query, 'samsa'), topics)
      const expected = await database.runAndReadAll(inDialect(query, 'duckdb')).then(
        (result) => result.getRowObjectsJS().map(shown),
        (error: unknown) => [String(error)],
      )
      const actual = lines.map((line) => shown(JSON.parse(line) as object))
      if (!query.includes('order by 1 ')) for (const rows of [actual, expected]) rows.sort()
      if (expected.length > 0) withRows++
      const at = [...actual, undefined].findIndex((row, position) => row !== expected[position])
      const problems = warnings.filter((warning) => !warning.startsWith('no record has a value'))
      if (at >= 0 || problems.length > 0)
        differences.push({
          query,
          actual: actual[at],
          expected: expected[at],
          problems,
          repeat: repeatRoundCommand(seed),
        })
    }
  }
  t.strictSame(differences.slice(0, 5), [], `${differences.length} of ${rounds(5) * queriesPerRound} queries differ`)
  t.ok(withRows > 0.7 * rounds(5) * queriesPerRound, `${withRows} queries have rows`)
})
