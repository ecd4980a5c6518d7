/** Tests that persistent queries and `--follow` give the results of the same query over the stored records. */
import t from 'tap'
import { parseQuery } from '../../../lib/sql/parser.ts'
import { jsonText } from '../../../lib/values/value.ts'
import { FollowRun } from '../../../lib/tools/sql/continuous/follow-run.ts'
import { sql, trial } from '../../../lib/tools/streams/index.ts'
import { chooseSeed, repeatRoundCommand, rounds, seeded, type Seeded } from '../../support/seed.ts'
import { fetched, minute, shopTopics, start, storedResult, type Topics } from './generated-data.ts'
import { type GeneratedStatement, QueryGenerator } from './generated-queries.ts'
import { outputRows } from './output-rows.ts'

/** Returns the order in which the records arrive: the table first, and then orders and payments in turn. */
function arrivals(select: string, topics: Topics): readonly (readonly [topic: string, index: number])[] {
  const rows = (topics['customers'] ?? []).map((_, index) => ['customers', index] as const)
  const events = (topics['orders'] ?? []).flatMap((_, index) => [
    ['orders', index] as const,
    ['payments', index] as const,
  ])
  return [...rows, ...events].filter(([topic]) => select.includes(topic))
}

function persistentRows(
  { kind, select, ending }: GeneratedStatement,
  topics: Topics,
  random: Seeded,
): readonly string[] {
  const programs = sql(`create ${kind} out as ${select} ${ending}`, { onWarning: () => undefined })
  const run = trial(programs, {
    partitions: { orders: 1 + random.below(3), payments: 1 + random.below(3), customers: 2 },
  })
  for (const [topic, index] of arrivals(select, topics)) {
    const record = topics[topic]?.[index]
    run.send(topic, record?.value, { key: String(record?.key), at: record?.timestamp ?? 0 })
    if (random.below(20) === 0) run.crash()
    if (random.below(20) === 0) run.read('out')
  }
  run.advance('3d')
  return [...outputRows(kind, run.read('out')), ...run.warnings]
}

function followedRows({ select }: GeneratedStatement, topics: Topics, random: Seeded): readonly string[] {
  const run = new FollowRun(parseQuery(`${select} grace 25m`), start, {
    onWarning: () => undefined,
    checkMemory: () => undefined,
  })
  const all = arrivals(select, topics)
  const records = new Map(Object.keys(topics).map((topic) => [topic, fetched(topic, topics)]))
  const stored = random.below(all.length)
  for (const [position, [topic, index]] of all.entries()) {
    if (position === stored) run.caughtUp()
    const record = records.get(topic)?.[index]
    if (record !== undefined) run.add(topic === 'orders' ? 0 : 1, record)
  }
  run.quiet(3 * 1440 * minute)
  return run.take(0).map(jsonText).sort()
}

t.test('generated continuous queries equal the same query over stored records', async (t) => {
  const differences: object[] = []
  let withRows = 0
  for (let seed = chooseSeed(), last = seed + rounds(100); seed < last; seed++) {
    const random = seeded(seed)
    const topics = shopTopics(random)
    const statement = new QueryGenerator(random).persistent()
    const expected = storedResult(statement.select, topics).lines.sort()
    if (expected.length > 0) withRows++
    for (const rowsOf of [persistentRows, followedRows]) {
      const actual = rowsOf(statement, topics, random)
      const at = [...actual, undefined].findIndex((row, index) => row !== expected[index])
      if (at >= 0)
        differences.push({
          ...statement,
          in: rowsOf.name,
          actual: actual[at],
          expected: expected[at],
          repeat: repeatRoundCommand(seed),
        })
    }
  }
  t.strictSame(differences.slice(0, 3), [], `${differences.length} results of ${rounds(100)} queries differ`)
  t.ok(withRows >= Math.floor(0.6 * rounds(100)), `${withRows} queries have rows`)
})
