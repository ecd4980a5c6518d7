/** Tests the parts of event time, joins and size limits that depend on a real worker. */
import t from 'tap'
import { Admin, Consumer, json, Producer, text } from '../../../lib/client/index.ts'
import { type Program, program } from '../../../lib/tools/streams/program.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'
import { take, until } from '../../support/waiting.ts'

const cluster = await createCluster()
const client = { bootstrapServers: cluster.bootstrap }
const stateDir = await temporaryFolder()
const [admin, producer] = [new Admin(client), new Producer({ ...client, key: text, value: text })]
t.teardown(async () => {
  await Promise.all([admin.close(), producer.close()])
  await Promise.all([cluster.stop(), removeFolder(stateDir)])
})

async function create(partitions: number, ...topics: readonly string[]): Promise<void> {
  for (const topic of topics) await admin.createTopic(topic, { partitions, configs: { 'retention.ms': '-1' } })
}

async function read(topic: string, count: number): Promise<readonly (string | null)[]> {
  await using consumer = new Consumer({
    ...client,
    value: text,
    topics: [topic],
    autoOffsetReset: 'earliest',
    isolation: 'read-committed',
  })
  return (await take(consumer, count)).map(({ value }) => value)
}

async function whileRunning(
  streams: Program,
  work: (said: (pattern: RegExp) => Promise<unknown>) => Promise<void>,
): Promise<void> {
  const ended = new AbortController()
  const messages: string[] = []
  const running = streams.run({ ...client, stateDir, signal: ended.signal, onMessage: (line) => messages.push(line) })
  const said = (pattern: RegExp) =>
    until(`the program says ${pattern}`, () => pattern.test(messages.join('\n')), 120_000)
  try {
    await Promise.race([running, work(said)])
  } finally {
    ended.abort()
    await running
  }
}

t.test('windows close although partitions are quiet or empty, and late records are reported', async (t) => {
  await create(3, 'clicks')
  const send = (timestamp: number, partition: number) => producer.send('clicks', { value: 'x', timestamp, partition })
  for (const [timestamp, partition] of [
    [1000, 0],
    [1000, 1],
    [9000, 1],
    [1000, 1],
  ] as const)
    await send(timestamp, partition)
  for (const strict of [true, false]) {
    const [name, expected] = strict ? ['strict', ['2']] : ['idle', ['2', '1']]
    await create(1, name)
    const streams = program(name, { strict, idleAfter: '500ms' })
    streams
      .stream('clicks', text)
      .keyBy('all', () => '')
      .window({ every: '1s', grace: '0s' })
      .count()
      .final()
      .to(name, json())
    await whileRunning(streams, async (said) => {
      t.strictSame(await read(name, expected.length), expected, name)
      await said(/1 record arrived too late for "all-count"/)
    })
  }
})

t.test('a record is joined with the row that was written before it in a repartitioned table', async (t) => {
  await create(3, 'people', 'visits', 'named')
  const streams = program('names')
  const people = streams.table('people', text, { repartition: true })
  streams
    .stream('visits', text)
    .leftJoin(people, (visit, name) => `${visit}=${name}`)
    .to('named', text)
  const send = async (n: number): Promise<void> => {
    for (const topic of ['people', 'visits'])
      await producer.send(topic, { key: `${n % 30}`, value: `${n}`, partition: n % 3, timestamp: 1000 + n })
  }
  for (const n of range(40)) await send(n)
  await whileRunning(streams, async (said) => {
    await said(/Running/)
    for (const n of range(40)) await send(40 + n)
    t.strictSame(
      [...(await read('named', 80))].sort(),
      range(80)
        .map((n) => `${n}=${n}`)
        .sort(),
    )
  })
})

t.test("another producer's open transaction does not stall a join", async (t) => {
  await create(1, 'customers', 'orders', 'joined')
  const options = { ...client, key: text, value: text, transactionTimeoutMs: 900_000 }
  await using first = new Producer({ ...options, transactionalId: 'first' })
  await using second = new Producer({ ...options, transactionalId: 'second' })
  const [committed, open] = [await first.beginTransaction(), await second.beginTransaction()]
  await committed.send('customers', { key: 'a', value: 'Ann' })
  await open.send('customers', { key: 'b', value: 'Bob' })
  await committed.commit()
  await producer.send('orders', { key: 'a', value: 'tea', timestamp: Date.now() + 1000 })
  const streams = program('enrich')
  streams
    .stream('orders', text)
    .join(streams.table('customers', text), (_, name) => name)
    .to('joined', text)
  await whileRunning(streams, async () => void t.strictSame(await read('joined', 1), ['Ann']))
  await open.abort()
})

t.test('large records are joined, and only a record whose state or result cannot fit fails', async (t) => {
  await create(1, 'documents', 'approvals', 'pairs', 'errors')
  const streams = program('large', { errors: { topic: 'errors' } })
  const inflate = (value: string): string => value.padEnd(value === 'state' ? 2e6 : 30_000)
  streams
    .stream('documents', text)
    .map(inflate)
    .join(streams.stream('approvals', text), '1h', (document) =>
      document.trim().padEnd(document.startsWith('result') ? 2e6 : 0),
    )
    .to('pairs', text)
  const documents = range(60).map(String)
  await producer.send('approvals', { key: 'a', value: 'yes', timestamp: 1 })
  await producer.send(
    'documents',
    ['state', 'result', ...documents].map((value) => ({ key: 'a', value, timestamp: 2 })),
  )
  await whileRunning(streams, async (said) => {
    t.strictSame([await read('pairs', 60), await read('errors', 2)], [documents, ['state', 'result']])
    await said(/could not be processed/)
  })
})
