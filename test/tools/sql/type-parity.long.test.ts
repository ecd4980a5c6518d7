/**
 * Compares persistent queries with PostgreSQL for every captured type, and for the events that capture cannot follow.
 * A result must be equal, or its statement must warn about the very cause. `ROUNDS_FACTOR=15` runs 300 histories.
 */
import t from 'tap'
import { range } from '../../support/range.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { postgresVersion, startPostgres } from '../connect/databases.ts'
import { setup, types } from '../connect/postgres-types.ts'
import { captureConfig, openWorkbench, settled } from './workbench.ts'

const historiesPerRound = 20
const literal = (text: string) => `'${text.replaceAll("'", "''")}'`
const longText = "(select string_agg(md5(j::text), ' ') from generate_series(1, 200) j)"
const aboutType =
  /can differ from the database's|could not (compare|convert)|different (types|scales)|writes as null|as text/

/** Each event has the statements that cause it, and the warning that excuses a difference until a replacement. */
const events = {
  none: { sql: () => 'select' },
  'large value': {
    sql: (table) => `update ${table} set n = n + 1`,
    where: "note like 'a%'",
    warning: /"note" is unavailable/,
  },
  truncation: {
    sql: (table) =>
      `create table kept_${table} as select * from ${table} where id % 2 = 0; truncate ${table}; insert into ${table} select * from kept_${table}`,
    warning: /was truncated/,
  },
  'converted column': {
    sql: (table) => `alter table ${table} alter n type bigint using n + 2`,
    warning: /outdated values in column n/,
  },
  'renamed key': {
    sql: (table) => `alter table ${table} rename id to number; update ${table} set n = n + 1 where number < 5`,
    warning: /key of .* has changed/,
  },
  'filtering stream': {
    sql: (table) => `update ${table} set n = 0 where id < 6`,
    stream: 'where n > 0',
    warning: /as a table/,
  },
  'plain stream': { sql: (table) => `delete from ${table} where id < 4`, stream: '' },
}

async function drawHistory(random: Seeded, index: number, database) {
  const [type, ...values] = types[index % types.length]
  const [table, eventName] = [`rows${index}`, random.pick(['none', ...Object.keys(events)])]
  const event = events[eventName]
  const note = eventName === 'large value' ? `'a' || ${longText}` : "'a'"
  await database.run(`create table ${table} (id int primary key, v ${type}, n int, note text)`)
  for (const id of range(12))
    await database.run(
      `insert into ${table} values (${id}, ${random.pick([...values.map(literal), 'null'])}, ${1 + (id % 3)}, ${note})`,
    )
  const where = event.where ?? 'n > 0'
  const comparisons = ['=', '>', '<='].map(
    (operator) => `where ${where} and v ${operator} ${literal(random.pick(values))}`,
  )
  let tail = random.pick([...comparisons, `where ${where} group by v`])
  // Some types have no equality or no order. PostgreSQL applies `is null` to each field of a composite value.
  await database
    .run(`select count(*) from ${table} ${tail}`)
    .catch(() => (tail = `where ${where} and v::text is not null`))
  const select = (from: string) => `select count(*) as rows, sum(n) as total from ${from} ${tail}`
  const topic = `shop.public.${table}`
  const file =
    event.stream === undefined
      ? `create table out${index} as ${select(`table ${topic}`)};`
      : `create stream via${index} as select v, n, note from ${topic} ${event.stream}; create table out${index} as ${select(`table via${index}`)};`
  const isReplaced = event.warning !== undefined && event.stream === undefined && random.below(2) === 0
  return { index, table, type, eventName, event, file, expected: select(table), isReplaced }
}

async function playRound(seed: number, server, counts) {
  const random = seeded(seed)
  const [bench, database] = [await openWorkbench(), await server.connect()]
  try {
    for (const sql of setup) await database.run(sql)
    const histories = []
    for (const index of range(historiesPerRound))
      histories.push(await drawHistory(random, seed * historiesPerRound + index, database))
    for (const { table } of histories)
      await bench.admin.createTopic(`shop.public.${table}`, { partitions: 1, configs: { 'cleanup.policy': 'compact' } })
    await bench.write('shop.sql', histories.map(({ file }) => file).join('\n'))
    const worker = await bench.worker()
    await worker.add('shop', {
      ...captureConfig(server.port, 'shop', 'public.rows\\d+'),
      'status.update.interval.ms': '500',
    })
    const running = await bench.start('stream', 'run', 'shop.sql')
    const verdictOf = async (
      { index, table, event, expected, isReplaced, type, eventName, file },
      hasEvent: boolean,
    ) => {
      const { rows } = await database.run(expected)
      const right = rows
        .map((row) => JSON.stringify({ rows: Number(row.rows), total: row.total && Number(row.total) }))
        .sort()
      const actual = await bench.rows('table', `out${index}`).catch(() => undefined)
      if (String(actual) === String(right)) return 'equal'
      const own = running
        .stderr()
        .split('\n')
        .filter((line) => line.startsWith(`out${index}: `) || line.includes(`.${table}"`))
      if (own.some((line) => aboutType.test(line))) return 'warned about the type'
      if (hasEvent && !isReplaced && own.some((line) => event.warning?.test(line)))
        return `warned about the ${eventName}`
      return `WRONG ${type}, ${eventName}, ${file} ${actual} instead of ${right}`
    }
    let verdicts = []
    const wrong = (hasEvent: boolean) => async () => {
      await worker.check()
      if (running.ending() !== undefined) throw new Error(running.stderr())
      verdicts = []
      for (const history of histories) verdicts.push(await verdictOf(history, hasEvent))
      return verdicts.filter((verdict) => verdict.startsWith('WRONG'))
    }
    const early = await settled(wrong(false), [])
    if (early.length > 0) return early
    for (const { table, event } of histories) await database.run(event.sql(table))
    const replaced = histories.filter(({ isReplaced }) => isReplaced).map(({ table }) => `public.${table}`)
    if (replaced.length > 0)
      await bench.samsa('connect', 'snapshot', 'shop', ...replaced, '--replace', '--url', worker.url)
    const late = await settled(wrong(true), [])
    for (const verdict of verdicts) counts[verdict] = (counts[verdict] ?? 0) + 1
    return late
  } finally {
    await database.close()
    await bench.close()
  }
}

t.test(
  'a table equals the same query in PostgreSQL, or warns why it may not',
  { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
  async (t) => {
    const counts = {}
    for (const seed of range(chooseSeed(), chooseSeed() + rounds(1))) {
      const server = await startPostgres()
      t.strictSame(await playRound(seed, server, counts).finally(() => server.stop()), [], repeatRoundCommand(seed))
    }
    t.comment(`histories by verdict: ${JSON.stringify(counts)}`)
  },
)
