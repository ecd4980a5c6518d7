/**
 * Sends random changes from PostgreSQL through capture, generated statements and the sink, and compares each output
 * with the same query in PostgreSQL. The histories of one round have their own tables, and share the processes and
 * faults.
 */
import { join } from 'node:path'
import t from 'tap'
import { removeFolder } from '../../support/node-process.ts'
import { chooseSeed, repeatRoundCommand, rounds, type Seeded, seeded } from '../../support/seed.ts'
import { postgresVersion, startPostgres } from '../connect/databases.ts'
import { captureConfig, openWorkbench, settled, sinkConfig } from './workbench.ts'

const historiesPerRound = Number(process.env['HISTORIES'] ?? 4)

function randomCells(random: Seeded) {
  const orNull = (text: string) => (random.below(8) === 0 ? 'null' : text)
  return {
    shop: `'${random.pick(['north', 'süd', '7', '07', 'true', '[x]', '2026-12-01'])}'`,
    due: `'2026-12-0${1 + random.below(4)}'`,
    amount: orNull(
      `${random.pick(['', '', '-', '12345678901234'])}${random.below(1300)}.${random.pick(['00', '10', '99'])}`,
    ),
    qty: String(random.below(4)),
    placed: orNull(`'${random.pick([1969, 2026, 2026])}-12-0${1 + random.below(3)} 10:00:00.${random.below(1e6)}'`),
  }
}

function randomChange(random: Seeded, table: string): string {
  const [cells, id] = [randomCells(random), random.below(120)]
  const insert = `insert into ${table} values (${id}, ${Object.values(cells).join()}) on conflict do nothing`
  const rows = random.pick([`id = ${id}`, `id % 23 = ${id % 23}`])
  const update = `update ${table} set ${random.pick(Object.entries(cells)).join(' = ')} where ${rows}`
  const move = `update ${table} set id = (select max(id) + 1 from ${table}) where id = ${id}`
  return random.pick([insert, insert, insert, insert, update, update, move, `delete from ${table} where ${rows}`])
}

/**
 * Returns one to three chained statements. Each call of `select` draws new filters and functions for the same columns.
 */
function randomChain(random: Seeded, table: string) {
  let [from, labels] = [table, ['shop', 'due']]
  return Array.from({ length: 1 + random.below(3) }, (_, index) => {
    const [source, name, isGrouped] = [from, `${table}_${index}`, random.below(3) > 0]
    if (isGrouped && random.below(2) === 0) labels = [random.pick(labels)]
    const keys = labels.join(', ')
    const select = () => {
      const where = random.pick([
        'true',
        `amount > ${random.below(900)}`,
        'qty <> 2',
        "placed < '2026-12-03 00:00'",
        'amount is null or qty > 0',
      ])
      if (!isGrouped)
        return `select ${keys}, ${random.pick(['amount', 'amount * qty', '-amount'])} as amount, qty, placed from SOURCE where ${where}`
      const [amount, qty] = [random.pick(['sum', 'min', 'max']), random.pick(['count(*)', 'count(amount)', 'sum(qty)'])]
      return `select ${keys}, ${amount}(amount) as amount, ${qty} as qty, ${random.pick(['min', 'max'])}(placed) as placed
        from SOURCE where ${where} group by ${keys} ${random.pick(['', '', 'having count(*) % 3 > 0'])}`
    }
    from = name
    return { name, source, topic: index === 0 ? `shop.public.${source}` : source, select }
  })
}

async function playRound(seed: number, server) {
  const random = seeded(seed)
  const [bench, database] = [await openWorkbench(), await server.connect()]
  try {
    const tables = Array.from({ length: historiesPerRound }, (_, index) => `orders${index}`)
    const statements = tables.flatMap((table) => randomChain(random, table))
    for (const table of tables) {
      await database.run(
        `create table ${table} (id int primary key, shop text, due date, amount numeric(22,2), qty int, placed timestamp)`,
      )
      await bench.topics(1 + random.below(3), `shop.public.${table}`)
    }
    for (const { name } of statements)
      await bench.admin.createTopic(name, { partitions: 1 + random.below(3), configs: { 'cleanup.policy': 'compact' } })
    const change = async () => {
      for (const table of tables)
        await database.run(
          `do $$ begin ${Array.from({ length: random.pick([5, 40, 150]) }, () => `${randomChange(random, table)};`).join('')} end $$`,
        )
    }
    const edit = async () => {
      const file = []
      for (const { name, source, topic, select } of statements) {
        const text = select()
        await database.run(`drop view if exists ${name}_expected cascade`)
        await database.run(
          `create view ${name}_expected as ${text.replace('SOURCE', source === topic ? `${source}_expected` : source)}`,
        )
        file.push(`create table ${name} as ${text.replace('SOURCE', `table ${topic}`)};`)
      }
      await bench.write('shop.sql', file.join('\n'))
    }
    const start = async () => {
      const child = await bench.start('stream', 'run', 'shop.sql')
      await bench.printed(child, /Running/)
      return child
    }
    await change()
    await edit()
    const worker = await bench.worker()
    await worker.add('shop', captureConfig(server.port, 'shop', 'public.orders\\d+'))
    await worker.add(
      'sink',
      sinkConfig(
        server.port,
        statements.map(({ name }) => name),
      ),
    )
    let running = await start()
    const differences = async () => {
      await worker.check()
      if (running.ending() !== undefined) throw new Error(running.stderr())
      const all = []
      for (const { name } of statements) {
        const exists = (await database.run(`select 1 from pg_tables where tablename = '${name}'`)).rows.length > 0
        // The sink adds the key of a projection, and creates a column only when it knows the type.
        const [expected, actual] = [`${name}_expected`, exists ? name : `(select where false)`].map(
          (from) => `select jsonb_strip_nulls(to_jsonb(t)) - 'id' as row from ${from} t`,
        )
        const { rows } =
          await database.run(`select '${name} lacks ' || row::text as text from (${expected} except all ${actual}) a
          union all select '${name} has ' || row::text from (${actual} except all ${expected}) b`)
        all.push(...rows.map(({ text }) => text))
      }
      return all
    }
    const steps = ['kill', 'edit', random.pick(['snapshot', 'lose state', 'reset'])]
    while (steps.length > 0) {
      const [step] = steps.splice(random.below(steps.length), 1)
      // An edit has old rows to remove only if the earlier file has been processed.
      const early = step === 'edit' || random.below(2) === 0 ? await settled(differences, []) : []
      if (early.length > 0) return early
      await change()
      if (step === 'snapshot')
        await settled(
          async () =>
            (
              await bench.attempt(
                'connect',
                'snapshot',
                'shop',
                ...tables.map((table) => `public.${table}`),
                '--url',
                worker.url,
              )
            ).code,
          0,
        )
      else {
        await bench.stop(running, step === 'kill' ? 'SIGKILL' : 'SIGTERM')
        if (step === 'lose state') await removeFolder(join(bench.folder, '.samsa'))
        if (step === 'edit') await edit()
        if (step === 'edit' || step === 'reset') await bench.samsa('stream', 'reset', 'shop.sql', '--execute')
        await change()
        running = await start()
      }
    }
    await change()
    return await settled(differences, [])
  } finally {
    await database.close()
    await bench.close()
  }
}

t.test(
  'the tables of the sink equal the same queries in PostgreSQL',
  { skip: postgresVersion === 0 && 'PostgreSQL is not installed' },
  async (t) => {
    for (let seed = chooseSeed(), last = seed + rounds(1); seed < last; seed++) {
      const server = await startPostgres()
      const differences = await playRound(seed, server).finally(() => server.stop())
      t.strictSame(differences.slice(0, 10), [], `HISTORIES=${historiesPerRound} ${repeatRoundCommand(seed)}`)
    }
  },
)
