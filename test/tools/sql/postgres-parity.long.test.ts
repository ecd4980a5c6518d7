/**
 * Tests that random queries return the same results as PostgreSQL. docs/develop/sql.md lists the intended differences,
 * such as 7 / 2 being 3.5. Amounts are sums of powers of two, so that floating point represents them exactly.
 */
import t from 'tap'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { QueryRun } from '../../../lib/tools/sql/query-run.ts'
import { chooseSeed, rounds, seeded, type Seeded } from '../../support/seed.ts'
import { postgresVersion, startPostgres } from '../connect/databases.ts'

const names = ['Ada', 'ada lovelace', ' Bo ', 'Zoë', '100%', 'a_b', "it's", '', null]
const countries = ['DK', 'DE', 'SE', null]

interface Order {
  readonly id: number
  readonly name: string | null
  readonly country: string | null
  readonly amount: number | null
  readonly paid: boolean | null
}

function ordersOf(random: Seeded): readonly Order[] {
  return Array.from({ length: 60 }, (_, id) => ({
    id,
    name: random.pick(names),
    country: random.pick(countries),
    amount: random.below(8) === 0 ? null : (random.below(40_000) - 10_000) / random.pick([1, 2, 4, 8]),
    paid: random.pick([true, false, null]),
  }))
}

/** Generates random expressions of each type, nested up to `depth`. */
class Expressions {
  readonly #random: Seeded

  constructor(random: Seeded) {
    this.#random = random
  }

  number(depth: number): string {
    const { below, pick } = this.#bound()
    const literal = (): string => `${(below(200) - 50) / 4}`.replace(/^(-?\d+)$/, '$1.0')
    if (depth === 0) return pick(['id * 1.0', 'amount', 'amount', literal()])
    const [a, b] = [this.number(depth - 1), this.number(depth - 1)]
    return pick([
      `(${a} + ${b})`,
      `(${a} - ${b})`,
      `(${a} * ${literal()})`,
      `(${a} / ${1 + below(9)}.5)`,
      `(${a} % ${1 + below(9)}.0)`,
      `abs(${a})`,
      `round(${a}, ${below(4) - 1})`,
      `round(${a})`,
      `floor(${a})`,
      `ceil(${a})`,
      `coalesce(${a}, ${b})`,
      `length(${this.text(depth - 1)}) * 1.0`,
      `case when ${this.condition(depth - 1)} then ${a} else ${b} end`,
    ])
  }

  text(depth: number): string {
    const { below, pick } = this.#bound()
    if (depth === 0) return pick(['name', 'name', 'country', "'Ab'", "''"])
    const [a, b] = [this.text(depth - 1), this.text(depth - 1)]
    return pick([
      `lower(${a})`,
      `upper(${a})`,
      `trim(${a})`,
      `substr(${a}, ${below(5) - 1})`,
      `substr(${a}, ${below(5) - 1}, ${below(4)})`,
      `replace(${a}, 'a', 'xy')`,
      `split_part(${a}, ' ', ${1 + below(2)})`,
      `(${a} || ${b})`,
      `concat(${a}, ${b})`,
      `coalesce(${a}, ${b})`,
      `nullif(${a}, ${b})`,
    ])
  }

  condition(depth: number): string {
    const { pick } = this.#bound()
    if (depth === 0) return pick(['paid', 'amount > 10', 'name is null', "country = 'DK'"])
    const inner = depth - 1
    return pick([
      `(${this.condition(inner)} and ${this.condition(inner)})`,
      `(${this.condition(inner)} or ${this.condition(inner)})`,
      `not (${this.condition(inner)})`,
      `(${this.number(inner)} ${pick(['<', '<=', '>', '>=', '=', '<>'])} ${this.number(inner)})`,
      `(${this.text(inner)} ${pick(['=', '<>'])} ${this.text(inner)})`,
      `(${this.text(inner)} ${pick(['like', 'ilike', 'not like', 'not ilike'])} ${pick(["'%a%'", "'a_b'", "'%\\\\%'", "'A%'"])})`,
      `(country ${pick(['in', 'not in'])} ('DK', ${this.text(inner)}))`,
      `(${this.number(inner)} ${pick(['between', 'not between'])} ${this.number(inner)} and ${this.number(inner)})`,
      `(${this.text(inner)} is ${pick(['', 'not '])}null)`,
    ])
  }

  query(): string {
    const { below, pick } = this.#bound()
    const where = pick(['', ` where ${this.condition(1 + below(2))}`])
    const page = pick(['', ` limit ${1 + below(20)}`, ` limit ${1 + below(20)} offset ${below(9)}`])
    if (below(3) > 0)
      return `select id, ${this.number(below(3))} as n, ${this.text(below(3))} as s, ${this.condition(below(3))} as c from orders${where} order by id${page}`
    const of = this.number(below(2))
    const sum = pick([
      `sum(${of})`,
      `avg(${of})`,
      `min(${of})`,
      `max(${of})`,
      `count(${this.text(1)})`,
      `count(distinct name)`,
    ])
    const percentile = `percentile_cont(${pick([0, 0.25, 0.5, 0.95, 1])}) within group (order by ${of})`
    const having = pick(['', ` having count(*) > ${below(20)}`])
    return `select country, count(*) as n, ${sum} as a, ${percentile} as p from orders${where} group by country${having} order by country${page}`
  }

  #bound(): { below: (bound: number) => number; pick: <T>(list: readonly T[]) => T } {
    return { below: (bound) => this.#random.below(bound), pick: (list) => this.#random.pick(list) }
  }
}

/** Formats a value for comparison, rounding numbers to a precision that both sides support. */
function shown(value: unknown): string {
  if (value === null || value === undefined) return 'null'
  if (typeof value === 'boolean') return String(value)
  const text = typeof value === 'string' ? value : JSON.stringify(value)
  return text !== '' && text.trim() === text && !Number.isNaN(Number(text))
    ? String(Number(Number(text).toPrecision(11)) + 0)
    : `'${text}'`
}

const skip = postgresVersion === 0 && 'PostgreSQL is not installed'

t.test('random queries return the same results as PostgreSQL', { skip }, async (t) => {
  const server = await startPostgres()
  if (server === undefined) return
  const database = await server.connect()
  t.teardown(async () => {
    await database.close()
    await server.stop()
  })
  const seed = chooseSeed()
  const random = seeded(seed)
  const orders = ordersOf(random)
  await database.run('create table orders (id int, name text, country text, amount numeric, paid boolean)')
  for (const { id, name, country, amount, paid } of orders)
    await database.run('insert into orders values ($1, $2, $3, $4, $5)', [id, name, country, amount, paid])
  const expressions = new Expressions(random)
  let equal = 0
  const count = rounds(500)
  for (let round = 0; round < count; round++) {
    const query = expressions.query()
    const { rows: expected } = await database.run(query)
    const run = new QueryRun(parseQuery(query), Date.now())
    for (const order of orders)
      run.add({
        topic: 'orders',
        partition: 0,
        offset: order.id,
        time: 0,
        key: null,
        headers: {},
        value: { ...order },
      })
    const actual = [...run.take(), ...run.finish()]
    const rows = (some: readonly object[]): string =>
      some.map((row) => Object.values(row).map(shown).join(' ')).join('\n')
    if (rows(actual) === rows(expected)) equal++
    else t.equal(rows(actual), rows(expected), `SEED=${seed}: ${query}`)
    if (round - equal > 3) break
  }
  t.equal(equal, count)

  const posts = [
    { id: 1, tags: ['a', 'b', null], scores: [1, 2] },
    { id: 2, tags: [], scores: [3] },
    { id: 3, tags: null, scores: [4, 5, 6] },
    { id: 4, tags: ['b', 'b'], scores: null },
  ]
  await database.run('create table posts (id int, tags text[], scores int[])')
  for (const { id, tags, scores } of posts)
    await database.run('insert into posts values ($1, $2, $3)', [id, tags, scores])
  for (const query of unnesting) {
    const run = new QueryRun(parseQuery(query), Date.now())
    for (const value of posts) run.add({ topic: '', partition: 0, offset: 0, time: 0, key: null, headers: {}, value })
    t.strictSame([...run.take(), ...run.finish()], (await database.run(query)).rows, query)
  }
})

/** These queries avoid integer sums and counts, which the driver returns as strings. */
const unnesting = [
  'select id, unnest(tags) as tag from posts',
  'select id, unnest(tags) as tag, unnest(scores) as score from posts where id <> 4',
  'select unnest(tags) as tag, max(id) as last from posts group by tag order by tag',
  'select max(id) as last from posts group by unnest(tags) order by 1',
  'select distinct unnest(tags) as tag from posts order by tag limit 1',
  'select id, unnest(scores) + 1 as next from posts order by next desc limit 2 offset 1',
  'select id, tag from posts, unnest(tags) as tag where tag is not null',
  'select id, tag, score from posts cross join unnest(tags) as tag, unnest(scores) score where score > 1',
  'select id, tag from posts p left join unnest(p.tags) as t(tag) on true',
  'select id, unnest from posts join unnest(scores) on true',
  'select max(score) as most from posts, unnest(scores) as score',
]
