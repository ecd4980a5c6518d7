/** Tests that `samsa redrive` sends each record exactly once, even to consumers that read uncommitted records. */
import { randomBytes } from 'node:crypto'
import { resolve } from 'node:path'
import t from 'tap'
import { openCluster } from '../../../../lib/client/api/open-cluster.ts'
import { wholeRanges } from '../../../../lib/client/consumer/ranges.ts'
import { Producer } from '../../../../lib/client/index.ts'
import { numbers, startQueues } from '../../../client/share/queue-fixture.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { startChild } from '../../../support/children.ts'
import { runCommand } from '../../../support/commands.ts'
import { until } from '../../../support/waiting.ts'

const { cluster, admin, producer, create, consumer, read, bootstrapServers } = await startQueues(t)
const samsa = (...args: string[]) => runCommand([...args, '--bootstrap', bootstrapServers])
const redrive = async (...args: string[]) => JSON.parse((await samsa('redrive', ...args, '--execute', '--json')).stdout)
const valuesOf = async (topic: string) =>
  (await samsa('consume', topic, '-e', '--isolation', 'read-uncommitted')).stdout.split('\n').slice(0, -1)

async function createTopics(...names: string[]): Promise<void> {
  for (const name of names) await admin.createTopic(name, { partitions: 1 })
}

/** A dead letter as Kafka Connect writes it. */
const letter = (topic: string, offset: number, value: string | Buffer, key: string | null = null) => ({
  key,
  value,
  headers: {
    '__connect.errors.topic': topic,
    '__connect.errors.partition': '0',
    '__connect.errors.offset': String(offset),
  },
})

/** Rejects the first record that a group receives. */
async function rejectOne(groupId: string, topic = groupId): Promise<void> {
  const stop = new AbortController()
  await consumer(groupId, { topics: [topic], signal: stop.signal }).forEach((record) => (stop.abort(), record.reject()))
}

t.test('a run that fails between two batches is completed by the next run', async (t) => {
  await createTopics('left', 'right', 'split-errors')
  await producer.send('split-errors', [letter('left', 0, 'a'), letter('right', 0, 'b')])
  cluster.fail({ api: 'Produce', topic: 'right', error: 'UNKNOWN_SERVER_ERROR' })
  assertMatch(t, await samsa('redrive', 'split-errors', '--execute'), {
    code: 1,
    stderr: /1 dead letter had been sent/,
  })
  assertMatch(t, await samsa('redrive', 'split-errors', '--execute'), {
    code: 0,
    stderr: /^Sent 1 dead letter that an interrupted run/,
  })
  t.strictSame([await valuesOf('left'), await valuesOf('right')], [['a'], ['b']])
})

t.test('a run fails once if retention has removed the evidence of an interrupted run', async (t) => {
  await createTopics('aged', 'aged-errors')
  await producer.send('aged-errors', letter('aged', 0, 'a'))
  cluster.fail({ api: 'Produce', topic: 'aged', error: 'UNKNOWN_SERVER_ERROR' })
  await samsa('redrive', 'aged-errors', '--execute')
  await producer.send('aged', { value: 'other' })
  await admin.deleteRecords({ topic: 'aged', partition: 0, nextOffset: 1 })
  assertMatch(t, await samsa('redrive', 'aged-errors', '--execute'), { code: 6, stderr: /may have sent 1 dead letter/ })
  t.strictSame(await valuesOf('aged'), [])
  await redrive('aged-errors')
  t.strictSame(await valuesOf('aged'), ['a'])
})

t.test('runs that are killed leave neither gaps nor duplicates', async (t) => {
  await createTopics('many', 'many-errors')
  const values = numbers(12_000)
  await producer.send(
    'many-errors',
    values.map((value, offset) => letter('many', offset, value)),
  )
  const client = openCluster({ bootstrapServers })
  t.teardown(() => client.close())
  const end = async () =>
    (await wholeRanges(client, [{ topic: 'many', partition: 0 }], 60_000, 'readUncommitted'))[0].to
  let interruptions = 0
  for (let run = 0; run < 3; run++) {
    const before = await end()
    const words = ['redrive', 'many-errors', '--execute', '--bootstrap', bootstrapServers]
    const child = await startChild(process.execPath, [resolve('bin/samsa.cjs'), ...words])
    await until('a batch', async () => before === values.length || (await end()) > before, 120_000)
    child.process.kill('SIGKILL')
    await child.ended
    interruptions += Number((await end()) < values.length)
  }
  await redrive('many-errors')
  t.ok(interruptions > 0)
  t.strictSame(await valuesOf('many'), values)
})

t.test('a record that its topic rejects is reported, and does not affect the others', async (t) => {
  await admin.createTopic('strict', {
    partitions: 1,
    configs: { 'cleanup.policy': 'compact', 'max.message.bytes': '2000' },
  })
  await createTopics('strict-errors')
  const values = ['first', 'no key', randomBytes(3000), 'x'.repeat(3000), 'last']
  await producer.send(
    'strict-errors',
    values.map((value, offset) => letter('strict', offset, value, offset === 1 ? null : `k${offset}`)),
  )
  const problems = [
    { offset: 1, problem: /rejects it/ },
    { offset: 2, problem: /too large.*topic strict max.message.bytes/ },
  ]
  assertMatch(t, await redrive('strict-errors'), { selected: 3, impossible: 2, problems })
  assertMatch(t, await redrive('strict-errors'), { selected: 0, alreadySent: 3, impossible: 2 })
  t.strictSame(await valuesOf('strict'), ['first', values[3], 'last'])
})

t.test('a record that only fits when compressed survives the loss of its source topic', async (t) => {
  await create('large', [])
  const value = 'a line of an order. '.repeat(100_000)
  const compressing = new Producer({ bootstrapServers, compression: 'gzip', maxRequestSize: 4_000_000 })
  await compressing.send('large', { value }).finally(() => compressing.close())
  await rejectOne('large')
  await read('dlq.large', 1)
  await admin.deleteTopic('large')
  await createTopics('large')
  assertMatch(t, await redrive('dlq.large'), { selected: 1 })
  t.ok((await read('large', 1))[0].value === value)
})

t.test('the record at the same offset of a recreated topic is not sent, even if it is older', async (t) => {
  await create('again', ['failed'], { 'errors.deadletterqueue.copy.record.enable': 'false' })
  await rejectOne('again')
  await read('dlq.again', 1)
  await admin.deleteTopic('again')
  await createTopics('again')
  const fresh = new Producer({ bootstrapServers })
  await fresh.send('again', { value: 'unrelated', timestamp: Date.now() - 3_600_000 }).finally(() => fresh.close())
  assertMatch(t, await redrive('dlq.again'), { selected: 0, impossible: 1 })
})

t.test('groups that share a dead-letter topic get the record once in each target', async (t) => {
  await create('one', ['job'])
  await admin.alterConfigs(
    { type: 'group', name: 'two' },
    { 'share.auto.offset.reset': 'earliest', 'errors.deadletterqueue.topic.name': 'dlq.one' },
  )
  await createTopics('one-retry', 'two-retry')
  await rejectOne('one')
  await rejectOne('two', 'one')
  await read('dlq.one', 2)
  for (const group of ['one', 'two'])
    assertMatch(t, await redrive('dlq.one', '--group', group, '--to', `${group}-retry`), { selected: 1 })
  assertMatch(t, await redrive('dlq.one'), { selected: 1, alreadySent: 1 })
  await admin.deleteRecords({ topic: 'dlq.one', partition: 0, nextOffset: 1 })
  assertMatch(
    t,
    await redrive('dlq.one'),
    { selected: 0, alreadySent: 1 },
    'the duplicate outlives the letter that was sent',
  )
  t.strictSame(await Promise.all(['one', 'one-retry', 'two-retry'].map(valuesOf)), [['job', 'job'], ['job'], ['job']])
})

t.test('the ledger forgets dead letters that no longer exist', async (t) => {
  await createTopics('pruned', 'pruned-errors')
  await producer.send(
    'pruned-errors',
    numbers(5).map((value, offset) => letter('pruned', offset, value)),
  )
  const liveKeys = async () => {
    await redrive('pruned-errors')
    const lines = (await samsa('consume', '_redriven.pruned-errors', '-e', '--json')).stdout.trimEnd().split('\n')
    const latest = new Map(lines.map((line) => JSON.parse(line)).map(({ key, value }) => [key, value]))
    return [...latest.values()].filter((value) => value !== null).length
  }
  t.equal(await liveKeys(), 5)
  await admin.deleteRecords({ topic: 'pruned-errors', partition: 0, nextOffset: 4 })
  t.equal(await liveKeys(), 1)
  t.strictSame(await valuesOf('pruned'), numbers(5))
})
