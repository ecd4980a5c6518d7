/** When partitions are added to its topics, a program either continues with them or explains why it cannot. */
import { join } from 'node:path'
import t from 'tap'
import { Admin } from '../../../lib/client/api/admin.ts'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { TaskTime } from '../../../lib/tools/streams/core/task-time.ts'
import { planOf } from '../../../lib/tools/streams/plan.ts'
import { program, type Program } from '../../../lib/tools/streams/program.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

t.test('closed windows stay closed when an input topic gets more partitions', (t) => {
  const words = program('p')
  words.stream('lines', text).keyBy('word', String).count()
  const plan = planOf(words.graph, () => 3)
  const committed = new Map([['p-word-repartition', `${(9000).toString(36)} ${(8000).toString(36)}`]])
  const time = new TaskTime(plan, plan.parts[1]?.inputs ?? [], committed)
  t.equal(time.now, 8000, 'the new task starts at the lowest restored time')
  t.end()
})

t.test(
  'a program that uses keyBy handles new input partitions, and other stateful programs stop with an error',
  async (t) => {
    const two = { partitions: 2 }
    await using cluster = await createCluster({ topics: { lines: two, keyed: two, rows: two, counts: {}, joined: {} } })
    const client = { bootstrapServers: cluster.bootstrap }
    const folder = await temporaryFolder()
    const admin = new Admin(client)
    t.teardown(async () => {
      await admin.close()
      await removeFolder(folder)
    })
    const start = (topology: Program) => {
      const ended = new AbortController()
      const messages: string[] = []
      const running = topology.run({
        ...client,
        stateDir: join(folder, 'state'),
        signal: ended.signal,
        onMessage: (message) => messages.push(message),
      })
      const runs = (tasks: number): Promise<unknown> =>
        Promise.race([
          running,
          until('the tasks are running', () => messages.some((message) => message.startsWith(`Running ${tasks} of`))),
        ])
      const stop = async (): Promise<void> => {
        ended.abort()
        await running
      }
      return { messages, running, runs, stop }
    }

    const words = program('words', { idleAfter: false })
    words
      .stream('lines', json<string>())
      .keyBy('word', (word) => word)
      .count()
      .to('counts', json())
    const keyed = program('keyed-count')
    keyed.stream('keyed', json()).count().to('counts-of-keys', json())
    const joined = program('joined-rows')
    const rows = joined.table('rows', json<string>())
    joined
      .stream('lines', json<string>())
      .keyBy('row', (word) => word)
      .join(rows, (word, row) => word + row)
      .to('joined', json())

    const sendWords = async (partitions: number): Promise<void> => {
      await using producer = new Producer({ ...client, value: json<string>() })
      const sent = Array.from({ length: 60 }, (_, index) => ({ value: `w${index % 5}`, partition: index % partitions }))
      await producer.send('lines', sent)
    }
    await using producer = new Producer({ ...client, key: text, value: json<string>() })
    await producer.send('rows', [{ key: 'w1', value: '!' }])
    await sendWords(2)
    const counting = start(words)
    await counting.runs(4)
    for (const candidate of [keyed, joined]) {
      const first = start(candidate)
      await first.runs(candidate === keyed ? 2 : 4)
      if (candidate === joined)
        await until('the join has produced its output', async () => {
          const [end] = await admin.listOffsets([{ topic: 'joined', partition: 0 }], 'latest')
          return (end?.nextOffset ?? 0) >= 12
        })
      await first.stop()
    }

    for (const topic of ['lines', 'keyed', 'rows']) await admin.createPartitions(topic, 3)
    await sendWords(3)
    await until('the program notices the new partition', () =>
      counting.messages.some((message) => message.includes('"lines" now has 3 partitions')),
    )
    // Expire the session of the program's previous group member.
    await cluster.advance('15s')
    await counting.runs(5)
    const counts = new Map<string, number>()
    await using consumer = new Consumer({
      ...client,
      key: text,
      value: json<number>(),
      topics: ['counts'],
      autoOffsetReset: 'earliest',
      isolation: 'read-committed',
    })
    let results = 0
    for await (const { key, value } of consumer) {
      t.equal(value, (counts.get(key ?? '') ?? 0) + 1)
      counts.set(key ?? '', Number(value))
      if (++results === 120) break
    }
    t.strictSame([...counts.values()], [24, 24, 24, 24, 24], 'the words in the new partition are counted too')
    await counting.stop()

    await assertRejects(t, start(keyed).running, { message: /Repartition them with keyBy, and start over/ })
    await assertRejects(t, start(joined).running, { message: /Table "rows" now has 3 partitions instead of 2/ })
  },
)
