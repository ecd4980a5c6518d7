/**
 * `node bin/build/run.js test/tools/sql/changing-table.bench.ts` measures the memory of an aggregate over a changing
 * table and the cost of an update as the table grows to ROWS rows. With the argument `delay`, it measures the time from
 * a commit in PostgreSQL to the updated row in the sink's table. It needs Linux.
 */
import { readFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { startPostgres } from '../connect/databases.ts'
import { captureConfig, openWorkbench, sinkConfig } from './workbench.ts'

const [bench, topic, updates] = [await openWorkbench(), 'shop.public.orders', 50_000]
await bench.topics(1, topic, 'totals')
await bench.write(
  'totals.sql',
  `create table totals as select shop, count(*) as n, sum(amount) as total, max(amount) as top from table ${topic} group by shop`,
)
const { pid } = await bench.start('stream', 'run', 'totals.sql')

function cpuMicros(): number {
  const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(' ')
  return (Number(fields[13]) + Number(fields[14])) * 10_000
}

let written = 0

/** Writes rows with new amounts, and waits for their results. */
async function write(count: number, idAt: (index: number) => number): Promise<void> {
  for (let from = 0; from < count; from += 10_000) {
    const ids = Array.from({ length: 10_000 }, (_, index) => idAt(from + index))
    await bench.producer.send(
      topic,
      ids.map((id) => ({
        key: `{"id":${id}}`,
        value: JSON.stringify({ id, shop: id % 100, amount: (written++ * 7919) % 100_003 }),
      })),
    )
  }
  for (let hasLag = true; hasLag; await sleep(200)) {
    const offsets = await bench.admin.listGroupOffsets('totals').catch(() => [])
    const ends = await bench.admin.listOffsets(offsets, 'latest')
    hasLag = offsets.length < 2 || ends.some(({ nextOffset }, index) => nextOffset > offsets[index].nextOffset)
  }
}

async function measureGrowth(): Promise<void> {
  const rows = Number(process.env['ROWS'] ?? 2_000_000)
  let size = 0
  for (const next of [rows / 20, rows / 4, rows]) {
    await write(next - size, (index) => size + index)
    size = next
    const before = cpuMicros()
    await write(updates, (index) => (index * 104_729) % size)
    const peak = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))[1]) * 1024
    console.log(
      `${size} rows: ${Math.round((cpuMicros() - before) / updates)} µs of CPU time per update, peak ${Math.round(peak / 1e6)} MB`,
    )
  }
}

async function measureDelay(): Promise<void> {
  const [server, worker] = [await startPostgres(), await bench.worker()]
  const database = await server.connect()
  await database.run('create table orders (id int primary key, shop int, amount int)')
  await worker.add('shop', captureConfig(server.port, 'shop', 'public.orders'))
  await worker.add('sink', sinkConfig(server.port, ['totals']))
  const delays = []
  for (let amount = 0; amount <= 40; amount++) {
    await database.run(`insert into orders values (1, 1, ${amount}) on conflict (id) do update set amount = ${amount}`)
    const startedAt = performance.now()
    while (
      (await database.run(`select 1 from totals where total = ${amount}`).catch(() => undefined))?.rows.length !== 1
    )
      await sleep(5)
    if (amount > 0) delays.push(Math.round(performance.now() - startedAt))
    await sleep((amount * 37) % 100)
  }
  delays.sort((a, b) => a - b)
  console.log(`delay: median ${delays[20]} ms (${delays[0]} to ${delays.at(-1)})`)
  await bench.stop(worker.child)
  await database.close()
  await server.stop()
}

await (process.argv[2] === 'delay' ? measureDelay() : measureGrowth()).finally(() => bench.close())
