/** Runs generated persistent queries in real processes, through kills, a rebalance and the loss of local state. */
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { type Child, startChild } from '../../support/children.ts'
import { program, removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { until } from '../../support/waiting.ts'
import { minute, shopTopics, start, storedResult } from './generated-data.ts'
import { QueryGenerator } from './generated-queries.ts'
import { outputRows } from './output-rows.ts'

const partitions = { orders: 2, payments: 1, customers: 3 }
const limitMs = 600_000

t.test('the output equals the same query over the stored records', async (t) => {
  const random = seeded(chooseSeed())
  const topics = shopTopics(random, 200)
  const statements = Array.from({ length: rounds(3) }, (_, index) => {
    const feature = [/join payments/, /join table.*group by/, /session|hop/][index % 3]
    for (;;) {
      const statement = new QueryGenerator(random).persistent()
      const expected = storedResult(statement.select, topics).lines.sort()
      if (expected.length > 5 && feature?.test(statement.select) === true)
        return { ...statement, expected, name: `out${index}` }
    }
  })
  const config = { 'retention.ms': '-1' }
  const counts = [...Object.entries(partitions), ...statements.map(({ name }) => [name, 2] as const)]
  const cluster = await createCluster({
    topics: Object.fromEntries(counts.map(([name, count]) => [name, { partitions: count, config }])),
  })
  const folder = await temporaryFolder()
  const children: Child[] = []
  const kill = async (child: Child): Promise<unknown> => (child.process.kill('SIGKILL'), child.ended)
  t.teardown(async () => {
    await Promise.all(children.map(kill))
    await Promise.all([cluster.stop(), removeFolder(folder)])
  })
  const [file, state] = [join(folder, 'queries.sql'), join(folder, 'state')]
  await writeFile(
    file,
    statements.map(({ kind, name, select, ending }) => `create ${kind} ${name} as ${select} ${ending};\n`),
  )
  const begin = async (): Promise<Child> => {
    const child = await startChild(process.execPath, [
      program,
      'stream',
      'run',
      file,
      '--bootstrap',
      cluster.bootstrap,
      '--dir',
      state,
    ])
    children.push(child)
    await until(
      'all queries run',
      () => {
        if (child.ending() !== undefined) throw new Error(child.stderr())
        return statements.every(({ name }) => child.stderr().includes(`${name}: Running`))
      },
      limitMs,
    )
    return child
  }
  const client = { bootstrapServers: cluster.bootstrap, key: text, value: json<unknown>() }
  await using producer = new Producer({ ...client, transactionalId: 'input' })
  // One transaction covers all partitions, so that no partition looks quiet while another one is hours ahead.
  const send = (from: number, to: number, names = ['orders', 'payments']): Promise<void> =>
    producer.transaction(async (transaction) => {
      for (const topic of names)
        await transaction.send(
          topic,
          (topics[topic] ?? []).slice(from, to).map((record) => ({ ...record, key: String(record.key) })),
        )
    })
  const output: { readonly topic: string; readonly key: string | null; readonly value: unknown }[] = []
  const consumer = new Consumer({
    ...client,
    topics: statements.map(({ name }) => name),
    autoOffsetReset: 'earliest',
    isolation: 'read-committed',
  })
  const reading = (async () => {
    for await (const record of consumer) output.push(record)
  })()

  await send(0, Infinity, ['customers'])
  await send(0, 50)
  const first = await begin()
  await send(50, 100)
  const second = await begin()
  await until('there is committed output', () => output.length > 0, limitMs)
  await send(100, 150)
  await Promise.all([first, second].map(kill))
  await removeFolder(state)
  await send(150, 200)
  const timestamp = start + 10_000 * minute
  await producer.transaction(async (transaction) => {
    for (const topic of ['orders', 'payments'] as const)
      for (let partition = 0; partition < partitions[topic]; partition++)
        await transaction.send(topic, { partition, timestamp, value: { id: -1, placed: timestamp } })
  })
  const last = await begin()
  const rowsOf = ({ kind, name }: (typeof statements)[number]) =>
    outputRows(
      kind,
      output.filter(({ topic }) => topic === name),
    )
  const isComplete = (): boolean =>
    last.ending() !== undefined ||
    statements.every((statement) => isDeepStrictEqual(rowsOf(statement), statement.expected))
  await until('the output is complete', isComplete, limitMs).catch((error: unknown) => t.comment(String(error)))
  last.process.kill('SIGTERM')
  t.equal((await last.ended).code, 0, last.stderr())
  await consumer.close()
  await reading
  for (const statement of statements)
    t.strictSame(rowsOf(statement), statement.expected, `SEED=${random.seed}: ${statement.select}`)
})
