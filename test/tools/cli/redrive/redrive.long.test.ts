/** Tests `samsa redrive` with the dead letters of share groups, Connect, Streams and Spring. */
import t from 'tap'
import { numbers, startQueues } from '../../../client/share/queue-fixture.ts'
import { assertExcludes, assertMatch } from '../../../support/assertions.ts'
import { runCommand } from '../../../support/commands.ts'

const { admin, producer, create, consumer, read, bootstrapServers } = await startQueues(t)
const run = (...args: string[]) => runCommand(['redrive', ...args, '--bootstrap', bootstrapServers])
const json = async (...args: string[]) => JSON.parse((await run(...args, '--json')).stdout)
const valuesOf = async (topic: string) =>
  (await runCommand(['consume', topic, '-e', '--bootstrap', bootstrapServers])).stdout.trimEnd().split('\n')

const origin = (prefix: string, topic: string, partition: number, offset: number) => ({
  [`${prefix}topic`]: topic,
  [`${prefix}partition`]: String(partition),
  [`${prefix}offset`]: String(offset),
})
const springOrigin = (prefix: string, topic: string, partition: number, offset: number) => ({
  [`${prefix}topic`]: topic,
  [`${prefix}partition`]: Buffer.from([0, 0, 0, partition]),
  [`${prefix}offset`]: Buffer.from([0, 0, 0, 0, 0, 0, 0, offset]),
})

t.test('the dead letters of a share group are previewed, selected, and sent only once', async (t) => {
  await create('jobs', [])
  const records = [1, 2, 3].map((id) => ({ key: `k${id}`, value: `{"id":${id}}`, headers: { trace: `t${id}` } }))
  await producer.send('jobs', records)
  const stop = new AbortController()
  await consumer('jobs', { signal: stop.signal }).forEach(async (record) => {
    await record.reject(record.offset === 0 ? 'Timeout \u001B[2J' : 'Invalid')
    if (record.offset === 2) stop.abort()
  })
  await read('dlq.jobs', 3)
  const preview = await run('dlq.jobs')
  assertMatch(t, preview, {
    code: 0,
    stdout: /jobs +2 +Offset rejected by client. Invalid[^]*0:0 +jobs\/0:0 +k1 +\{"id":1\}/,
    stderr: /Would send 3/,
  })
  assertExcludes(t, preview.stdout, '\u001B', 'control characters do not reach the terminal')
  t.strictSame(await admin.listTopics(), ['dlq.jobs', 'jobs'], 'a preview writes nothing')
  assertMatch(t, await json('dlq.jobs', '--where', 'id = 3', '--execute'), { selected: 1, notSelected: 2 })
  assertMatch(t, await json('dlq.jobs', '--reason', 'timeOUT', '--execute'), { selected: 1, alreadySent: 1 })
  assertMatch(t, await json('dlq.jobs', '--execute'), { selected: 1, alreadySent: 2 })
  assertMatch(t, await json('dlq.jobs', '--execute'), { selected: 0, alreadySent: 3 })
  const expected = [0, 1, 2, 2, 0, 1].map((index) => ({ partition: 0, ...records[index] }))
  t.strictSame(await read('jobs', 6), expected, 'key, value and headers are those of the original')
  t.equal((await valuesOf('jobs')).length, 6)
})

t.test('the headers of other frameworks are understood, and duplicate dead letters count as one', async (t) => {
  await admin.createTopic('source', { partitions: 2 })
  await admin.createTopic('errors', { partitions: 1 })
  const connect = { ...origin('__connect.errors.', 'source', 1, 7), '__connect.errors.exception.message': 'Bad row' }
  const older = origin('__streams.errors.', 'elsewhere', 0, 0)
  await producer.send('errors', [
    { value: 'connect', headers: { own: 'kept', ...connect } },
    { value: 'connect', headers: connect },
    { value: 'same offset, recreated topic', headers: connect },
    { value: 'streams', headers: origin('__streams.errors.', 'source', 1, 8) },
    { value: 'spring', headers: { ...older, ...springOrigin('kafka_dlt-original-', 'source', 1, 9) } },
    {
      value: 'spring retries',
      headers: { ...springOrigin('kafka_original-', 'source', 1, 10), 'retry_topic-attempts': '3' },
    },
  ])
  assertMatch(t, await json('errors', '--execute'), { selected: 5, alreadySent: 1, impossible: 0 })
  t.strictSame(
    (await read('source', 5)).map(({ partition, value, headers }) => [partition, value, headers]),
    [
      [1, 'connect', { own: 'kept' }],
      [1, 'same offset, recreated topic', {}],
      [1, 'streams', {}],
      [1, 'spring', older],
      [1, 'spring retries', {}],
    ],
  )
})

t.test(
  'dead letters from Kafka that lack a copy of the record are read from the source topic, and unusable ones are reported',
  async (t) => {
    await admin.createTopic('originals', { partitions: 1 })
    await admin.createTopic('pointers', { partitions: 1 })
    await producer.send(
      'originals',
      ['deleted', 'kept', 'copied'].map((value) => ({ value, headers: { own: value } })),
    )
    await admin.deleteRecords({ topic: 'originals', partition: 0, nextOffset: 1 })
    const pointer = (topic: string, offset: number) => ({
      value: null,
      headers: origin('__dlq.errors.', topic, 0, offset),
    })
    await producer.send('pointers', [
      pointer('originals', 0),
      pointer('originals', 1),
      { ...pointer('originals', 2), value: 'copied' },
      pointer('missing', 0),
      { value: 'x', headers: origin('__connect.errors.', '__consumer_offsets', 0, 0) },
      { value: 'no headers' },
    ])
    const result = await run('pointers', '--execute')
    t.equal(result.code, 1)
    t.strictSame(result.stderr.trimEnd().split('\n'), [
      'Dead letter 0:0 cannot be sent: it does not contain a copy of the record, and the original record no longer exists.',
      'Dead letter 0:3 cannot be sent: its source topic "missing" does not exist.',
      'Dead letter 0:4 cannot be sent: its source "__consumer_offsets" is an internal topic.',
      'Dead letter 0:5 cannot be sent: its headers do not name a source record.',
      'Sent 2 dead letters. Skipped: 4 that cannot be sent.',
    ])
    assertMatch(t, await json('pointers', '--to', 'originals', '--where', '_offset = 5', '--execute'), { selected: 1 })
    assertMatch(t, (await read('originals', 5)).slice(2), [
      { value: 'kept', headers: { own: 'kept' } },
      { value: 'copied', headers: { own: 'copied' } },
      { value: 'no headers' },
    ])
  },
)

t.test('concurrent runs send each dead letter only once in total', async (t) => {
  await admin.createTopic('many', { partitions: 1 })
  await admin.createTopic('many-errors', { partitions: 1 })
  const values = numbers(3500)
  await producer.send(
    'many-errors',
    values.map((value, offset) => ({ value, headers: origin('__connect.errors.', 'many', 0, offset) })),
  )
  await Promise.all([run('many-errors', '--execute'), run('many-errors', '--execute')])
  assertMatch(t, await run('many-errors', '--execute'), { code: 0 })
  t.strictSame(await valuesOf('many'), values)
})

t.test('invalid arguments are reported', async (t) => {
  assertMatch(t, await run('nothing'), { stderr: /topic "nothing" does not exist/ })
  assertMatch(t, await run('errors', '--where', 'id ='), { code: 2, stderr: /--where is invalid/ })
  assertMatch(t, await run('many', '--where', 'idd = 1'), { code: 0, stderr: /no record has a value for "idd"/ })
})
