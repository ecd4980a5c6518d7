/**
 * Upgrades generated pipelines from a release to this build. Each has a captured table, a query, a stream program and
 * sinks. Their tables must equal those of the same input without an upgrade.
 */
import { mkdir, rm, symlink } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { range } from '../../support/range.ts'
import { type Seeded, seeded } from '../../support/seed.ts'
import { startPostgres } from '../../tools/connect/databases.ts'
import { captureConfig, openWorkbench, settled, sinkConfig } from '../../tools/sql/workbench.ts'

const pipelinesPerRound = 20

/** The columns that a pipeline can group by, with the values of each. */
const keys = {
  label: ['text', (n) => `'${['north', '7', '07', 'true'][n]}'`],
  day: ['text', (n) => `'2026-12-0${n + 1}'`],
  moment: ['text', (n) => `'2026-12-0${n + 1}T10:00:00Z'`],
  due: ['date', (n) => `'2026-12-0${n + 1}'`],
  placed: ['timestamp', (n) => `'2026-12-0${n + 1} 10:00:00.5'`],
  zoned: ['timestamptz', (n) => `'2026-12-0${n + 1} 10:00:00+01'`],
  customer: ['uuid', (n) => `md5('${n}')::uuid`],
  big: ['bigint', (n) => `123456789012345${n}`],
  price: ['numeric(10,2)', (n) => `${n}.50`],
  country: ['char(3)', (n) => `'D${n}'`],
}
const aggregates = [
  'sum(amount)',
  'avg(amount)',
  'max(amount::number)',
  'sum(qty)',
  'max(zoned)',
  'min(customer::text)',
  'max(big)',
]

function drawPipeline(random: Seeded, index: number) {
  const [key, table] = [random.pick(Object.keys(keys)), `orders${index}`]
  const query = `select ${key}, count(*) as n, ${random.pick(aggregates)} as result from shop.public.${table} group by ${key}`
  return { table, key, name: `totals${index}`, query }
}

function insertions(random: Seeded, table: string, ids: readonly number[], groups: number): string {
  const rows = ids.map((id) => {
    const cells = Object.values(keys).map(([, valueOf]) => valueOf(random.below(groups)))
    return `(${[id, ...cells, `${random.below(900)}.${random.below(100)}`, random.below(5)].join()})`
  })
  return `insert into ${table} values ${rows.join()}`
}

/** The program keeps state, and repartitions its input. */
const programText = (tables: readonly string[]) => `import { json, program } from 'samsa/streams'
const app = program('millis')
for (const table of ${JSON.stringify(tables)})
  app.stream('shop.public.' + table, json()).keyBy(table, (row) => row.label)
    .aggregate(() => ({ n: 0, latest: 0 }), (sum, row) => ({ n: sum.n + 1, latest: Math.max(sum.latest, row.placed / 1000) }))
    .to('latest_' + table, json())
export default app
`

/** Runs two halves of the input with two builds, and returns the rows of each table of the sinks. */
async function play(seed: number, builds: readonly string[]): Promise<Record<string, unknown>> {
  const random = seeded(seed)
  const pipelines = range(pipelinesPerRound).map((index) => drawPipeline(random, index))
  const programmed = pipelines.slice(0, 3).map(({ table }) => table)
  const [server, bench] = await Promise.all([startPostgres(), openWorkbench()])
  const database = await server.connect()
  try {
    const columns = Object.entries(keys).map(([name, [type]]) => `${name} ${type}`)
    for (const { table } of pipelines) {
      await database.run(`create table ${table} (id int primary key, ${columns.join()}, amount numeric(10,2), qty int)`)
      await bench.topics(1, `shop.public.${table}`)
    }
    await bench.topics(1, ...pipelines.map(({ name }) => name), ...programmed.map((table) => `latest_${table}`))
    await bench.write('shop.sql', pipelines.map(({ name, query }) => `create table ${name} as ${query};`).join('\n'))
    await bench.write('millis.mjs', programText(programmed))
    const outputs = [...pipelines, ...programmed.map((table) => ({ name: `latest_${table}`, key: 'label' }))]
    for (const [half, build] of builds.entries()) {
      bench.use(build)
      await rm(join(bench.folder, 'node_modules'), { recursive: true, force: true })
      await mkdir(join(bench.folder, 'node_modules'))
      await symlink(dirname(dirname(build)), join(bench.folder, 'node_modules/samsa'))
      const worker = await bench.worker()
      if (half === 0) await worker.add('shop', captureConfig(server.port, 'shop', 'public.orders\\d+'))
      for (const key of half === 0 ? new Set(outputs.map((output) => output.key)) : []) {
        const topics = outputs.flatMap((output) => (output.key === key ? output.name : []))
        await worker.add(key, { ...sinkConfig(server.port, topics), 'pk.fields': key })
      }
      const programs = await Promise.all(['shop.sql', 'millis.mjs'].map((file) => bench.start('stream', 'run', file)))
      // The last group appears only after the upgrade.
      for (const { table } of pipelines)
        await database.run(insertions(random, table, range(30 * half, 30 * half + 30), 3 + half))
      const behind = async (): Promise<readonly string[]> => {
        await worker.check()
        for (const child of programs) if (child.ending() !== undefined) throw new Error(child.stderr())
        const found = []
        for (const { name } of outputs) {
          const { rows } = await database.run(`select sum(n) as n from ${name}`).catch(() => ({ rows: [] }))
          if (!(Number(rows[0]?.n) >= 30 * (half + 1))) found.push(name)
        }
        return found
      }
      const late = await settled(behind, [])
      if (late.length > 0) throw new Error(`${late.join()} did not catch up`)
      await Promise.all([worker.child, ...programs].map((child) => bench.stop(child)))
    }
    const tables = {}
    for (const { name, key, query = 'the program' } of outputs) {
      // A group that is new after the upgrade is summed exactly, whereas 0.7.0 has added doubles.
      const { rows } = await database.run(`select to_jsonb(t)::text as row from ${name} t order by ${key}::text`)
      tables[query + name] = rows.map(({ row }) =>
        JSON.stringify(JSON.parse(row), (_, value) => (typeof value === 'number' ? Number(value.toFixed(8)) : value)),
      )
    }
    return tables
  } finally {
    await database.close()
    await Promise.all([bench.close(), server.stop()])
  }
}

/** Returns whether all upgrades end like the runs without one. This build is the first of `programs`. */
export async function comparePipelines(
  programs: ReadonlyMap<string, string>,
  seeds: readonly number[],
): Promise<boolean> {
  const [[, own], ...releases] = programs
  let isEqual = true
  for (const [name, release] of releases) {
    let [equal, all] = [0, 0]
    for (const seed of seeds) {
      const [expected, actual] = [await play(seed, [release, release]), await play(seed, [release, own])]
      for (const [pipeline, rows] of Object.entries(expected)) {
        all++
        if (isDeepStrictEqual(actual[pipeline], rows)) equal++
        else console.log(`${name}, seed ${seed}: ${pipeline}\n  expected ${rows}\n  actual   ${actual[pipeline]}`)
      }
    }
    console.log(`${name}: ${equal} of ${all} upgraded pipelines have equal tables.`)
    isEqual &&= equal === all
  }
  return isEqual
}
