/** Tests joins with tables that were written after the stream's records. */
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import t from 'tap'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import type { RecordStream } from '../../../lib/client/consumer/fetched-batches.ts'
import { LeaderEpochs } from '../../../lib/client/consumer/leader-epochs.ts'
import { MemoryState } from '../../../lib/tools/streams/core/memory-state.ts'
import { SubtopologyTask } from '../../../lib/tools/streams/core/task.ts'
import type { Subtopology } from '../../../lib/tools/streams/core/types.ts'
import { planOf } from '../../../lib/tools/streams/plan.ts'
import { program } from '../../../lib/tools/streams/program.ts'
import type { TaskState } from '../../../lib/tools/streams/state/task-state.ts'
import { RunningTask } from '../../../lib/tools/streams/worker/running-task.ts'
import { TableEnds } from '../../../lib/tools/streams/worker/table-ends.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertMatch } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { range } from '../../support/range.ts'

t.test('loads a table up to its end offset before the first join', async (t) => {
  await using cluster = await createCluster({ topics: { orders: { partitions: 3 }, customers: {}, enriched: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  const folder = await temporaryFolder()
  t.teardown(() => removeFolder(folder))
  await using producer = new Producer({ ...client, key: text, value: json<string>() })
  const numbers = range(500)
  await producer.send(
    'orders',
    numbers.map((index) => ({ key: `${index}`, value: `c${index % 100}` })),
  )
  await producer.send(
    'customers',
    numbers.map((index) => ({ key: `c${index % 100}`, value: `name ${index}` })),
  )
  await using other = new Producer({ ...client, key: text, value: json<string>(), transactionalId: 'import' })
  const open = await other.beginTransaction()
  await open.send('customers', [{ key: 'c1', value: 'uncommitted' }])

  const shop = program('enrich')
  const customers = shop.table('customers', json<string>())
  shop
    .stream('orders', json<string>())
    .keyBy('customer', (customer) => customer)
    .leftJoin(customers, (customer, name) => `${customer} ${name}`)
    .to('enriched', text)
  const messages: string[] = []
  const run = async (during: () => Promise<void>): Promise<void> => {
    const ended = new AbortController()
    const running = shop.run({
      ...client,
      stateDir: join(folder, 'state'),
      signal: ended.signal,
      onMessage: (message) => messages.push(message),
    })
    await Promise.race([running, during()])
    ended.abort()
    await running
  }
  const consumer = new Consumer({ ...client, value: text, topics: ['enriched'], autoOffsetReset: 'earliest' })
  const results = consumer[Symbol.asyncIterator]()
  const next = async (): Promise<string> => String((await results.next()).value?.value)
  await run(async () => {
    const actual: string[] = []
    while (actual.length < numbers.length) actual.push(await next())
    const expected = numbers.map((index) => `c${index % 100} name ${400 + (index % 100)}`)
    t.strictSame(actual.sort(), expected.sort(), 'an open transaction in the table does not block the join')
  })

  await open.abort()
  await producer.send('orders', [{ key: '500', value: 'new' }])
  await producer.send('customers', [{ key: 'new', value: 'Ann' }])
  await run(async () => void t.equal(await next(), 'new Ann', 'a row written while the program was stopped is joined'))
  assertMatch(t, messages.at(-1), /Restored [0-3] changes/, 'the rest of the table is not read again')
  await consumer.close()
})

t.test('applies a table update before joining a stream record that was written after it', async (t) => {
  const visits = program('visits')
  const people = visits.table('people', text)
  visits
    .stream('visits', text)
    .join(people, (_, name) => name)
    .to('named', text)
  const plan = planOf(visits.graph, () => 1)
  const [part] = plan.parts as [Subtopology]
  const state = Object.assign(new MemoryState(), { take: () => [], loaded: () => Promise.resolve(), changedBytes: 0 })
  const inputs = ['people', 'visits'].map((topic) => ({
    topic,
    offset: 0,
    end: 0,
    notes: undefined,
    epochs: LeaderEpochs.committed(0, -1),
  }))
  const task = new RunningTask({
    part,
    partition: 0,
    inputs,
    now: 0,
    wallClock: 0,
    startedWith: '{}',
    task: new SubtopologyTask(plan, part, 0, state, []),
    state: state as unknown as TaskState,
  })
  const batch = (topic: string, value: string, timestamp: number): RecordStream => {
    const record = { offset: 0, key: Buffer.from('a'), value: Buffer.from(value), headers: [], timestamp }
    return { topic, partition: 0, records: [record], count: 1, nextOffset: 1, highWatermark: 1, endOffset: 1 }
  }
  const add = (to: RunningTask, next: RecordStream): void => {
    to.add(next, 0)
    to.process(() => t.fail('the task should not need to yield'))
  }
  const ends = new TableEnds({
    pause: () => Promise.resolve(),
    endsOf: (tables) => Promise.resolve(tables.map((table) => ({ ...table, offset: 1 }))),
    release: add,
    onFailure: (error) => t.fail(String(error)),
  })
  void ends.hold(task, batch('visits', 'x', 2))
  await setImmediate()
  t.equal([...(task.take()?.records ?? [])].length, 0, 'the record waits for the row')
  add(task, batch('people', 'Ann', 1))
  t.strictSame(
    Array.from(task.take()?.records ?? [], ({ value }) => String(value)),
    ['Ann'],
  )
})
