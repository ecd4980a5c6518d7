/** Topics get more partitions: a program counts on with them, or says why it cannot. */
import { join } from 'node:path'
import t from 'tap'
import { Admin } from '../../../lib/client/api/admin.ts'
import { json, text } from '../../../lib/client/api/codecs.ts'
import { Consumer } from '../../../lib/client/api/consumer.ts'
import { Producer } from '../../../lib/client/api/producer.ts'
import { TaskTime } from '../../../lib/tools/streams/core/time.ts'
import { program, type Program } from '../../../lib/tools/streams/program.ts'
import { createCluster } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'
import { removeFolder, temporaryFolder } from '../../support/node-process.ts'
import { until } from '../../support/waiting.ts'

t.test('windows that were closed before stay closed', (t) => {
  const input = { topic: 'words', kind: 'repartition', writers: 3 } as ConstructorParameters<typeof TaskTime>[0][number]
  const time = new TaskTime([input])
  time.restore('words', `${(9000).toString(36)} ${(8000).toString(36)}`)
  t.equal(time.now(false), 8000, 'two of three writers were there')
  t.end()
})

t.test('more partitions', async (t) => {
  const two = { partitions: 2 }
  await using cluster = await createCluster({ topics: { lines: two, keyed: two, rows: two, counts: {}, joined: {} } })
  const client = { bootstrapServers: cluster.bootstrap }
  const folder = await temporaryFolder()
  const admin = new Admin(client)
  t.teardown(async () => {
    await admin.close()
    await removeFolder(folder)
  })
  const start = (of: Program) => {
    const ended = new AbortController()
    const messages: string[] = []
    const running = of.run({
      ...client,
      stateDir: join(folder, 'state'),
      signal: ended.signal,
      onMessage: (message) => messages.push(message),
    })
    const runs = (tasks: number): Promise<unknown> =>
      Promise.race([running, until('it runs', () => messages.some((each) => each.startsWith(`Runs ${tasks} of`)))])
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
    const sent = Array.from({ length: 60 }, (_, at) => ({ value: `w${at % 5}`, partition: at % partitions }))
    await producer.send('lines', sent)
  }
  await using producer = new Producer({ ...client, key: text, value: json<string>() })
  await producer.send('rows', [{ key: 'w1', value: '!' }])
  await sendWords(2)
  const counting = start(words)
  await counting.runs(4)
  for (const each of [keyed, joined]) {
    const first = start(each)
    await first.runs(each === keyed ? 2 : 4)
    if (each === joined)
      await until('it has joined', async () => {
        const [end] = await admin.listOffsets([{ topic: 'joined', partition: 0 }], 'latest')
        return (end?.nextOffset ?? 0) >= 12
      })
    await first.stop()
  }

  for (const topic of ['lines', 'keyed', 'rows']) await admin.createPartitions(topic, 3)
  await sendWords(3)
  await until('it is noticed', () => counting.messages.some((each) => each.includes('"lines" has 3 partitions now')))
  // The member that it was.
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
  t.strictSame([...counts.values()], [24, 24, 24, 24, 24], 'also the words of the new partition')
  await counting.stop()

  await assertRejects(t, start(keyed).running, { message: /Bring them together with keyBy, and begin anew/ })
  await assertRejects(t, start(joined).running, { message: /Table "rows" has 3 partitions now, not 2/ })
})
