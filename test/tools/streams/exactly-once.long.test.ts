/**
 * Runs counts, windows and joins in several processes while those processes and the cluster's nodes are killed. Every
 * result must match a reference computation and appear exactly once. STREAMS_RATE and STREAMS_PROCESSES set the load.
 */
import { rm, writeFile } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import t from 'tap'
import { Admin } from '../../../lib/client/api/admin.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { type Child, startChild } from '../../support/children.ts'
import { type ClusterProcesses, startCluster } from '../../support/cluster-processes.ts'
import { program } from '../../support/node-process.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'

const seconds = rounds(6)
const rate = Number(process.env['STREAMS_RATE'] ?? 1000)
const processes = Number(process.env['STREAMS_PROCESSES'] ?? 2)
/** Longer runs leave more time between kills for catching up. */
const killEveryMs = 1000 * Math.max(2, Math.min(10, seconds / 12))
const partitions = 4
const total = seconds * rate
t.setTimeout((2 * seconds + 1200) * 1000)

interface Order {
  readonly number: number
  readonly shop: string
  readonly customer: string
}

const code = `
import { json, program } from 'samsa/streams'
const shop = program('shop', { idleAfter: false })
const orders = shop.stream('orders', json())
const byShop = orders.keyBy('shop', ({ shop }) => shop)
const counts = byShop.count()
counts.to('counts', json())
counts.every('10m').to('reminders', json())
byShop.window({ every: '1s', grace: '1s' }).aggregate(() => 0, (sum, { number }) => sum + number, 'sums').final().to('sums', json())
const customers = shop.table('customers', json())
orders.keyBy('customer', ({ customer }) => customer)
  .join(customers, ({ number }, name) => ({ number, name }))
  .to('joined', json())
export default shop
`

const orderOf = (number: number): Order => ({ number, shop: `s${number % 7}`, customer: `c${number % 1000}` })
const startedAt = Date.now()
/** The last order of each partition is half an hour later, so that all earlier windows close. */
const timeOf = (number: number): number =>
  startedAt + (number < total ? Math.floor((number * 1000) / rate) : 30 * 60_000)

/** Collects the program's output and the violations found in it. */
class Results {
  readonly counts = new Map<string, number>()
  readonly sums = new Map<string, number>()
  /** The due times of each shop's reminders. */
  readonly reminders = new Map<string, readonly number[]>()
  /** 1 for each order that was joined. */
  readonly isJoined = new Uint8Array(total + partitions)
  readonly faults: string[] = []
  counted = 0
  joined = 0

  get remindersLeft(): number {
    return 7 * remindersPerShop - [...this.reminders.values()].flat().length
  }

  add(topic: string, key: string, value: unknown, window: string, time: number): void {
    if (topic === 'reminders') this.reminders.set(key, [...(this.reminders.get(key) ?? []), time])
    else if (topic === 'counts') {
      const next = (this.counts.get(key) ?? 0) + 1
      if (value !== next) this.faults.push(`count ${key} is ${String(value)}, not ${next}`)
      this.counts.set(key, Number(value))
      this.counted++
    } else if (topic === 'sums') {
      const id = `${key} ${Date.parse(window.split('/')[0] ?? '')}`
      if (this.sums.has(id)) this.faults.push(`sum ${id} came twice`)
      this.sums.set(id, Number(value))
    } else {
      const { number, name } = value as { readonly number: number; readonly name: string }
      if (this.isJoined[number] !== 0) this.faults.push(`order ${number} was joined twice`)
      if (name !== `name of ${key}`) this.faults.push(`order ${number} was joined with ${name}`)
      this.isJoined[number] = 1
      this.joined++
    }
  }
}

/** The last orders come 30 minutes after the first. Due times are rounded up, so the third reminder is not yet due. */
const remindersPerShop = 2

function expectedSums(): Map<string, number> {
  const sums = new Map<string, number>()
  for (let number = 0; number < total; number++) {
    const id = `${orderOf(number).shop} ${Math.floor(timeOf(number) / 1000) * 1000}`
    sums.set(id, (sums.get(id) ?? 0) + number)
  }
  return sums
}

async function sendCustomers(producer: Producer<string, unknown>): Promise<void> {
  for (let number = 0; number < 1000; number++)
    await producer.enqueue('customers', { key: `c${number}`, value: `name of c${number}`, timestamp: startedAt - 1000 })
  await producer.flush()
}

/** Sends the orders in [from, to) at the target rate, or as fast as the cluster accepts them if that is slower. */
async function sendOrders(producer: Producer<string, unknown>, from: number, to: number): Promise<void> {
  const beganAt = Date.now()
  for (let number = from; number < to; number++) {
    const order = { value: orderOf(number), partition: number % partitions, timestamp: timeOf(number) }
    await producer.enqueue('orders', order)
    const aheadMs = beganAt + (Math.min(number, total - 1) * 1000) / rate - Date.now()
    if (aheadMs > 20) await new Promise((resolve) => setTimeout(resolve, aheadMs))
  }
  await producer.flush()
}

/** Kills and restarts processes and nodes until the signal is aborted. Returns a summary. */
async function killSome(
  cluster: ClusterProcesses,
  running: Child[],
  start: () => Promise<Child>,
  ended: AbortSignal,
): Promise<string> {
  const random = seeded(chooseSeed())
  const killed = { processes: 0, nodes: 0 }
  while (!ended.aborted) {
    await new Promise((resolve) => setTimeout(resolve, killEveryMs / 2 + random.below(killEveryMs)))
    const victim = random.below(running.length)
    const node = killed.processes++ % 2 === 0 ? cluster.node(1 + random.below(3)) : undefined
    running[victim]?.process.kill('SIGKILL')
    await Promise.all([running[victim]?.ended, node?.kill()])
    running[victim] = await start()
    if (node === undefined) continue
    killed.nodes++
    await new Promise((resolve) => setTimeout(resolve, random.below(1000)))
    await node.start()
  }
  return `${killed.processes} processes and ${killed.nodes} nodes were killed`
}

t.test('produces every result exactly once while processes and nodes are killed', async (t) => {
  const cluster = await startCluster({
    set: { 'default.replication.factor': '3', 'min.insync.replicas': '2', 'group.initial.rebalance.delay.ms': '0' },
  })
  const bootstrap = cluster.nodes.map(({ port }) => `127.0.0.1:${port}`).join()
  // The file must be inside the package, so that it can import samsa/streams.
  const file = resolve(`dist-test/tools/streams/shop-${process.pid}.mjs`)
  await writeFile(file, code)
  const start = (): Promise<Child> =>
    startChild(process.execPath, [
      ...[
        program,
        'stream',
        'run',
        file,
        '--bootstrap',
        bootstrap,
        '--dir',
        join(cluster.folder, 'state'),
        '--verbose',
      ],
    ])
  const running: Child[] = []
  const ended = new AbortController()
  t.teardown(async () => {
    ended.abort()
    for (const child of running) child.process.kill('SIGKILL')
    await cluster.end()
    await rm(file)
  })

  await using admin = new Admin({ bootstrapServers: bootstrap })
  for (const topic of ['orders', 'customers']) await admin.createTopic(topic, { partitions })
  for (const topic of ['counts', 'sums', 'joined', 'reminders']) await admin.createTopic(topic)
  const client = { bootstrapServers: bootstrap, value: json<unknown>() }
  const producer = new Producer({ ...client, key: text })
  await sendCustomers(producer)
  // Seed every partition, because one that is empty at startup would not keep windows open.
  await sendOrders(producer, 0, partitions)
  while (running.length < processes) running.push(await start())
  await until('all processes have tasks', () => running.every((child) => child.stderr().includes('Running ')))
  const killing = killSome(cluster, running, start, ended.signal)
  const results = new Results()
  const consumer = new Consumer({
    ...client,
    key: text,
    isolation: 'read-committed',
    autoOffsetReset: 'earliest',
    topics: ['counts', 'sums', 'joined', 'reminders'],
  })
  const reading = (async () => {
    for await (const { topic, records } of consumer.batches())
      for (const { key, value, headers, timestamp } of records)
        results.add(topic, key ?? '', value, topic === 'sums' ? String(new Map(headers).get('window')) : '', timestamp)
  })()
  const beganAt = performance.now()
  const perSecond = (): string => `${Math.round((total * 1000) / (performance.now() - beganAt))} a second`
  await sendOrders(producer, partitions, total + partitions)
  t.comment(`${total} orders were sent: ${perSecond()}`)
  ended.abort()
  t.comment(await killing)
  const sums = expectedSums()
  const isDone = (): boolean =>
    results.faults.length > 0 ||
    (results.counted >= total + partitions &&
      results.sums.size >= sums.size &&
      results.joined >= total + partitions &&
      results.remindersLeft === 0)
  await until('all results have arrived', isDone, (60 + seconds) * 1000).catch((error: unknown) => {
    const { counted, joined } = results
    t.comment(running.map((child) => child.stderr()).join('\n'))
    t.fail(`${String(error)}: ${counted} counted, ${results.sums.size} of ${sums.size} sums, ${joined} joined`)
  })
  t.comment(`and processed: ${perSecond()}`)
  t.strictSame(results.faults.slice(0, 5), [], 'each result came once, and in order')
  const wrong = [...sums].flatMap(([id, sum]) => {
    const actual = results.sums.get(id)
    return actual === sum ? [] : `${id}: ${actual}, not ${sum}`
  })
  t.strictSame(wrong.slice(0, 5), [], `${sums.size} windows`)
  t.equal(results.sums.size, sums.size)
  t.equal(results.counted, total + partitions)
  t.equal(results.joined, total + partitions)
  for (const [shop, [first = 0, ...others]] of results.reminders)
    t.strictSame(others, [first + 600_000], `two reminders of ${shop}`)
  await consumer.close()
  await reading
  await producer.close()
  const [last] = running
  // The process may have just restarted and not have installed its signal handlers yet.
  await until('the process runs', () => last?.stderr().includes('Running ') === true)
  last?.process.kill('SIGTERM')
  t.equal((await last?.ended)?.code, 0, `the process shuts down gracefully: ${last?.stderr()}`)
})
