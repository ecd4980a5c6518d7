/** Tests the public producer and consumer on an in-process cluster. */
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { Admin, Consumer, type ConsumerRecord, json, KafkaError, Producer, text } from '../../lib/client/index.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects, assertThrows } from '../support/assertions.ts'
import { take } from '../support/waiting.ts'

const cluster = await createCluster({ topics: { orders: { partitions: 2 }, typed: { partitions: 1 } } })
const bootstrapServers = cluster.bootstrap
const admin = new Admin({ bootstrapServers })
const producer = new Producer({ bootstrapServers })
t.teardown(async () => {
  await Promise.all([admin.close(), producer.close()])
  await cluster.stop()
})

/** Resets the cluster and writes ten records to each partition of `orders`. */
async function fill(): Promise<void> {
  await cluster.reset()
  const records = Array.from({ length: 20 }, (_, index) => ({ partition: index % 2, value: String(index >> 1) }))
  await producer.send('orders', records)
}

const options = {
  bootstrapServers,
  groupId: 'g',
  topics: ['orders'],
  autoOffsetReset: 'earliest',
  value: text,
} as const

const placeOf = ({ partition, offset }: ConsumerRecord<unknown, unknown, unknown>): string => `${partition}/${offset}`
const committed = async (): Promise<number> =>
  (await admin.listGroupOffsets('g')).reduce((sum, { nextOffset }) => sum + nextOffset, 0)

t.test('only records that the loop has finished processing are committed', async (t) => {
  await fill()
  const first = new Consumer(options)
  const seen = await take(first, 5)
  await first.close()
  t.equal(await committed(), 4, 'the loop exited during the fifth record')
  const second = new Consumer(options)
  const again = await take(second, 1)
  t.ok(placeOf(again[0] as never) === placeOf(seen[4] as never) || again[0]?.offset === 0, 'that record is redelivered')
  t.equal(placeOf((await take(second, 1))[0] as never), placeOf(again[0] as never), 'also in the next loop')
  await second.commit()
  t.not(placeOf((await take(second, 1))[0] as never), placeOf(again[0] as never), 'unless it is committed')
  await second.close()
})

t.test('without autoCommit, offsets are committed only by commit()', async (t) => {
  await fill()
  const consumer = new Consumer({ ...options, autoCommit: false })
  const [, second] = await take(consumer, 2)
  await consumer.commit(second)
  await take(consumer, 5)
  await consumer.close()
  t.equal(await committed(), 2)
})

t.test('a paused partition delivers no records after the current one', async (t) => {
  await fill()
  const consumer = new Consumer({ ...options, groupId: undefined })
  const seen: string[] = []
  for await (const record of consumer) {
    seen.push(placeOf(record))
    if (seen.length === 1) consumer.pause([record])
    if (seen.length === 11) consumer.resume(consumer.assignment)
    if (seen.length === 20) break
  }
  const [first = ''] = seen
  t.ok(
    seen.slice(1, 11).every((place) => place[0] !== first[0]),
    'ten of the other partition',
  )
  t.equal(new Set(seen).size, 20, 'then the others, each once')
  await consumer.close()
})

t.test('an aborted signal ends the loop after the current record', async (t) => {
  await fill()
  const stop = new AbortController()
  const consumer = new Consumer({ ...options, signal: stop.signal })
  let count = 0
  for await (const record of consumer) {
    t.ok(record.value)
    if (++count === 3) stop.abort()
    await delay(10)
  }
  t.equal(count, 3)
  t.equal(await committed(), 3, 'the last record is committed')
  t.equal((await admin.describeGroup('g')).members.length, 0, 'the consumer has left the group')
})

t.test('a decoding error includes the topic, partition and offset of the record', async (t) => {
  await producer.send('typed', [{ value: '1' }, { value: 'no JSON' }, { value: '3' }])
  const consumer = new Consumer({ ...options, groupId: undefined, topics: ['typed'], value: json<number>() })
  const read = async (): Promise<unknown> => (await take(consumer, 3)).map(({ value }) => value)
  const place = { topic: 'typed', partition: 0 }
  await assertRejects(t, read(), { code: 'INVALID_RECORD', retriable: false, offset: 1, ...place })
  consumer.seek({ ...place, nextOffset: 2 })
  t.strictSame((await take(consumer, 1))[0]?.value, 3, 'seek skips it')
  await consumer.close()
})

t.test('errors have a code and a retriable flag', async (t) => {
  const error = await producer.send('missing', { value: '' }).catch((error: unknown) => error)
  t.ok(error instanceof KafkaError)
  assertMatch(t, error, { name: 'KafkaError', code: 'UNKNOWN_TOPIC_OR_PARTITION', errorCode: 3, retriable: true })
  await assertRejects(t, producer.send('orders', { value: '' }, { signal: AbortSignal.abort() }), {
    name: 'AbortError',
  })
  await assertRejects(t, admin.createTopic('orders'), { code: 'TOPIC_ALREADY_EXISTS', errorCode: 36, retriable: false })

  const lossy = new Producer({ bootstrapServers })
  cluster.fail({ api: 'Produce', error: 'MESSAGE_TOO_LARGE' })
  await lossy.enqueue('orders', { value: '' })
  await assertRejects(t, lossy.flush(), { code: 'MESSAGE_TOO_LARGE' }, 'flush reports enqueued records')
  await lossy.close()
  await assertRejects(t, lossy.send('orders', { value: '' }), { code: 'CLIENT_CLOSED' })
  assertThrows(t, () => new Producer({ bootstrapServers: 'localhost:x' }), { message: /bootstrapServers/ })
})

t.test('a regular expression subscribes to matching topics, including ones created later', async (t) => {
  await cluster.reset()
  for (const name of ['shop.tea', 'shop.Coffee', 'workshop.tools']) await admin.createTopic(name)
  const consumer = new Consumer({ ...options, groupId: 'shops', topics: /^SHOP\./i })
  await producer.send('workshop.tools', { value: 'hammer' })
  await producer.send('shop.tea', { value: 'green' })
  t.equal((await take(consumer, 1))[0]?.value, 'green')
  await producer.send('shop.Coffee', { value: 'black' })
  t.equal((await take(consumer, 2))[1]?.value, 'black')
  await admin.createTopic('shop.cake', { configs: { 'retention.ms': '7d' } })
  const configs = await admin.describeConfigs({ type: 'topic', name: 'shop.cake' })
  assertMatch(
    t,
    configs.find(({ name }) => name === 'retention.ms'),
    { value: '604800000' },
    'a duration is a number',
  )
  await producer.send('shop.cake', { value: 'apple' })
  t.equal((await take(consumer, 2))[1]?.value, 'apple')
  await consumer.close()
  assertThrows(t, () => new Consumer({ bootstrapServers, topics: /x/ }), { message: /requires a groupId/ })
})
