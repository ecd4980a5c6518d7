/**
 * `node dist-test/tools/sql/sql.bench.js` compares a persistent windowed sum with the same program in the TypeScript
 * API, and with Kafka Streams if KAFKA_LIBS names a folder with its jars and Jackson's. With the argument `join`, it
 * measures a join with `--duckdb`, or the next argument. RECORDS and ROUNDS set the size. It needs Linux.
 */
import { readFileSync } from 'node:fs'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin } from '../../../lib/client/api/admin.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { median } from '../../bench/target.ts'
import { type Child, runChild, startChild, stdoutOf } from '../../support/children.ts'
import { startCluster } from '../../support/cluster-processes.ts'
import { program } from '../../support/node-process.ts'

const isJoin = process.argv[2] === 'join'
const records = Number(process.env['RECORDS'] ?? (isJoin ? 2_000_000 : 300_000))
const libs = process.env['KAFKA_LIBS']
const partitions = 4
const cluster = await startCluster({ roles: ['broker,controller'] })
const { folder } = cluster
const bootstrapServers = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
const [admin, producer] = [new Admin({ bootstrapServers }), new Producer({ bootstrapServers })]
const samsa = (...args: readonly string[]): Promise<Child> =>
  startChild(process.execPath, [program, ...args, '--bootstrap', bootstrapServers, '--dir', folder])

const sources = {
  sql: (name: string) => `create table ${name} as
    select shop, tumble(1m) as minute, sum(amount) as total from orders group by shop, minute grace 1h`,
  mjs: (name: string) => `import { json, program } from 'samsa/streams'
    const sales = program('${name}')
    sales.stream('orders', json()).map(({ shop, amount }) => ({ shop, amount })).keyBy('shop', ({ shop }) => shop)
      .window({ every: '1m', grace: '1h' }).aggregate(() => 0, (sum, { amount }) => sum + amount).updates()
      .map((total, { key, window }) => ({ shop: key, minute: new Date(window.start), total })).to('${name}', json())
    export default sales`,
}
type Kind = keyof typeof sources | 'java'

function peakMegabytes({ pid }: Child): number {
  return Math.round((Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) * 1024) / 1e6)
}

async function fill(topic: string): Promise<void> {
  await admin.createTopic(topic, { partitions })
  const start = Date.now() - records
  for (let id = 0; id < records; id++) {
    const order = {
      id,
      shop: `shop-${id % 101}`,
      amount: 2,
      placed: new Date(start + id),
      note: String(id).padEnd(70, ' note'),
    }
    await producer.enqueue(topic, { key: String(id), value: JSON.stringify(order), timestamp: start + id })
  }
  await producer.flush()
}

/** Measures the rate from the first output to the last, which excludes startup, and checks the total. */
async function measure(kind: Kind, name: string): Promise<{ readonly rate: number; readonly megabytes: number }> {
  await admin.createTopic(name, { partitions })
  const file = join(folder, `${name}.${kind}`)
  if (kind !== 'java') await writeFile(file, sources[kind](name))
  const child = await (kind === 'java'
    ? startChild('java', [
        '-Xmx512m',
        '-cp',
        `${libs}/*:${folder}`,
        'WindowedSum',
        bootstrapServers,
        name,
        join(folder, name),
      ])
    : samsa('stream', 'run', file))
  const outputs = Array.from({ length: partitions }, (_, partition) => ({ topic: name, partition }))
  let [written, beganAt] = [0, 0]
  while (written < records) {
    if (child.ending() !== undefined) throw new Error(child.stderr())
    if (written === 0) beganAt = performance.now()
    await sleep(50)
    written = (await admin.listOffsets(outputs, 'latest', 'read-committed')).reduce(
      (sum, end) => sum + end.nextOffset,
      0,
    )
  }
  const result = { rate: Math.round((records * 1000) / (performance.now() - beganAt)), megabytes: peakMegabytes(child) }
  await sleep(1000)
  child.process.kill('SIGKILL')
  const check = await samsa('sql', `select max(total) from ${name} group by shop, minute`)
  await check.ended
  const total = check
    .stdout()
    .match(/\d+/g)
    ?.reduce((sum, text) => sum + Number(text), 0)
  if (total !== 2 * records) throw new Error(`${name} has the total ${total}.`)
  return result
}

async function compare(): Promise<void> {
  const kinds: Kind[] = libs === undefined ? ['sql', 'mjs'] : ['sql', 'mjs', 'java']
  if (libs !== undefined)
    stdoutOf(
      'javac',
      await runChild('javac', ['-proc:none', '-cp', `${libs}/*`, '-d', folder, 'test/tools/sql/WindowedSum.java']),
    )
  const ratios: number[] = []
  for (let round = 0; round < Number(process.env['ROUNDS'] ?? 3); round++, kinds.reverse()) {
    const rates = { sql: 0, mjs: 0, java: 0 }
    for (const kind of kinds) {
      const { rate, megabytes } = await measure(kind, `${kind}${round}`)
      rates[kind] = rate
      console.log(`${kind}: ${rate} records/s, ${megabytes} MB`)
    }
    ratios.push(rates.sql / rates.mjs)
  }
  console.log(
    `SQL / TypeScript API: ${median(ratios).toFixed(2)} (${ratios.map((ratio) => ratio.toFixed(2)).join(', ')})`,
  )
}

async function measureJoin(): Promise<void> {
  await fill('payments')
  const beganAt = performance.now()
  const child = await samsa(
    'sql',
    '--duckdb',
    process.argv[3] ??
      'select count(*), sum(p.amount), max(o.note || p.note) from orders o join payments p on o.id = p.id',
  )
  let megabytes = 0
  for (; child.process.exitCode === null && child.process.signalCode === null; await sleep(20))
    megabytes = Math.max(megabytes, peakMegabytes(child))
  await child.ended
  console.log(
    `${child.stdout().slice(-300)}${child.stderr()}${((performance.now() - beganAt) / 1000).toFixed(1)} s, ${megabytes} MB`,
  )
}

try {
  await fill('orders')
  await (isJoin ? measureJoin() : compare())
} finally {
  await Promise.all([producer.close(), admin.close()])
  await cluster.end()
}
