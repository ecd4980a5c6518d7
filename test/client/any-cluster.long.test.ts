/**
 * Tests the public client with nothing but the Kafka protocol, so that the same tests run against Samsa and against
 * Apache Kafka. BOOTSTRAP selects another cluster. CLIENT_OPTIONS adds client options as JSON, such as `ssl` and
 * `sasl`; an OAUTHBEARER token is given as a string.
 */
import { randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { openCluster } from '../../lib/client/api/open-cluster.ts'
import { GroupCoordinator } from '../../lib/client/group-coordinator.ts'
import { Admin, Consumer, type ConsumerOptions, Producer, text } from '../../lib/client/index.ts'
import { keepProcessAlive } from '../../lib/common/system-deps.ts'
import { leaveGroup } from '../../lib/protocol/schemas/13-leave-group.ts'
import { consumerGroupHeartbeat } from '../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { createCluster } from '../../lib/tools/testing/index.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { range } from '../support/range.ts'
import { seeded } from '../support/seed.ts'
import { take, until } from '../support/waiting.ts'

const given = process.env['BOOTSTRAP']
const set = { 'group.consumer.min.heartbeat.interval.ms': 200, 'group.consumer.heartbeat.interval.ms': 200 }
const own = given === undefined ? await createCluster({ set }) : undefined
const extra = JSON.parse(process.env['CLIENT_OPTIONS'] ?? '{}', (key, value) => (key === 'token' ? () => value : value))
const common = { bootstrapServers: given ?? own?.bootstrap ?? '', clientId: 'order_service @ host/1', ...extra }
const admin = new Admin(common)
const writer = new Producer(common)
const client = openCluster(common)
// Without a node in this process, the clients would close themselves whenever no public call is pending.
const allowExit = keepProcessAlive()
t.teardown(async () => {
  allowExit()
  client.close()
  await Promise.all([admin.close(), writer.close()])
  await own?.stop()
})

await admin.describeCluster()
const hasConsumerProtocol = await client.anyBroker().then((broker) => broker.supports(consumerGroupHeartbeat, 1))
const protocols = hasConsumerProtocol ? (['classic', 'consumer'] as const) : (['classic'] as const)

const numbered = (count: number, partitions = 1) =>
  range(count).map((index) => ({ value: String(index), partition: index % partitions }))

async function newTopic(partitions = 1, configs: Readonly<Record<string, string>> = {}): Promise<string> {
  const name = `client-test-${randomUUID()}`
  await admin.createTopic(name, { partitions, configs })
  return name
}

function consumerOf(topic: string, options: Partial<ConsumerOptions<string, string, string>> = {}) {
  const reading = { topics: [topic], autoOffsetReset: 'earliest', heartbeatIntervalMs: 200, onRetry: () => undefined }
  return new Consumer<string, string>({ ...common, ...reading, key: text, value: text, ...options })
}

/** Returns the committed values of a topic with one partition. */
async function valuesOf(topic: string): Promise<string[]> {
  await writer.send(topic, { key: 'end', value: null })
  await using consumer = consumerOf(topic, { isolation: 'read-committed' })
  const values: string[] = []
  for await (const { value } of consumer) {
    if (value === null) break
    values.push(value)
  }
  return values
}

const offsetsOf = async (groupId: string): Promise<number[]> =>
  (await admin.listGroupOffsets(groupId)).sort((a, b) => a.partition - b.partition).map(({ nextOffset }) => nextOffset)

t.test('admin: topics, partitions and configs', async (t) => {
  const name = await newTopic(2, { 'retention.ms': '123456789' })
  await assertRejects(t, admin.createTopic(name), { code: 'TOPIC_ALREADY_EXISTS' })
  t.equal((await admin.describeTopic(name)).partitions.length, 2)
  await admin.createPartitions(name, 3)
  await until('there are three partitions', async () => (await admin.describeTopic(name)).partitions.length === 3)
  const retention = async () =>
    (await admin.describeConfigs({ type: 'topic', name })).find((entry) => entry.name === 'retention.ms')?.value
  t.equal(await retention(), '123456789')
  await admin.alterConfigs({ type: 'topic', name }, { 'retention.ms': '987654321' })
  await until('the config has changed', async () => (await retention()) === '987654321')
  await admin.electPreferredLeaders([{ topic: name, partition: 0 }])
  t.strictSame(await admin.listReassignments(), [])
  await admin.deleteTopic(name)
  await until('the topic is gone', async () => !(await admin.listTopics()).includes(name))
})

t.test('admin: offsets of partitions and groups', async (t) => {
  const topic = await newTopic()
  const now = Date.now()
  await writer.send(
    topic,
    range(10).map((index) => ({ value: 'x', timestamp: now + index })),
  )
  const place = { topic, partition: 0 }
  t.equal(await admin.deleteRecords({ ...place, nextOffset: 3 }), 3)
  for (const [target, nextOffset] of [
    ['earliest', 3],
    ['latest', 10],
    [now + 7, 7],
  ] as const)
    t.strictSame(await admin.listOffsets([place], target), [{ ...place, nextOffset }])
  await admin.alterGroupOffsets(topic, [{ ...place, nextOffset: 5 }])
  t.strictSame(await offsetsOf(topic), [5])
  t.ok((await admin.listGroups()).some(({ groupId }) => groupId === topic))
  await admin.deleteGroup(topic)
  await assertRejects(t, admin.describeGroup(topic), { code: 'GROUP_ID_NOT_FOUND' })
})

t.test('records keep their keys, headers and timestamps with every codec', async (t) => {
  const topic = await newTopic()
  const timestamp = Date.now()
  const headers = [
    ['a', '1'],
    ['a', null],
  ] as const
  const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const
  const records = codecs.map((key) => ({ key, value: key.repeat(20_000), headers, timestamp }))
  for (const record of records) {
    await using producer = new Producer({ ...common, compression: record.key })
    await producer.send(topic, record)
  }
  await using consumer = consumerOf(topic)
  t.strictSame(
    await take(consumer, records.length),
    records.map((record, offset) => ({ topic, partition: 0, offset, ...record })),
  )
})

t.test('every acks setting stores the records in order', async (t) => {
  for (const acks of ['all', 1, 0] as const) {
    const topic = await newTopic()
    await writer.send(topic, { value: 'first' })
    await using producer = new Producer({ ...common, acks, batchSize: 1000 })
    await producer.send(topic, numbered(2000))
    await using consumer = consumerOf(topic)
    t.strictSame(
      (await take(consumer, 2001)).map(({ value }) => value),
      ['first', ...range(2000).map(String)],
    )
  }
})

t.test('batches are split until every record that fits its topic is stored', async (t) => {
  const random = seeded(1)
  for (const options of [{}, { idempotence: false }, { transactionalId: randomUUID() }]) {
    const topic = await newTopic(1, { 'max.message.bytes': '20000' })
    await using producer = new Producer({ ...common, ...options })
    const transaction = 'transactionalId' in options ? await producer.beginTransaction() : undefined
    const sizes = transaction === undefined ? [10, 10, 500, 500, 19_000, 21_000] : [10, 500, 19_000]
    const values = range(300).map((index) => String(index).padEnd(random.pick(sizes)))
    const outcomes = await Promise.allSettled(values.map((value) => producer.send(topic, { value })))
    await transaction?.commit()
    t.strictSame(
      outcomes.map((outcome) => (outcome.status === 'fulfilled' ? 'stored' : outcome.reason.code)),
      values.map(({ length }) => (length > 20_000 ? 'MESSAGE_TOO_LARGE' : 'stored')),
    )
    t.strictSame((await valuesOf(topic)).map(Number), values.filter(({ length }) => length < 20_000).map(Number))
  }
})

t.test('transactions are committed, aborted and fenced', async (t) => {
  const topic = await newTopic()
  await using old = new Producer({ ...common, transactionalId: topic })
  for (const value of ['committed', 'aborted', 'committed again']) {
    await using transaction = await old.beginTransaction()
    await transaction.send(topic, { value })
    if (value !== 'aborted') await transaction.commit()
  }
  const open = await old.beginTransaction()
  await open.send(topic, { value: 'fenced' })
  await using successor = new Producer({ ...common, transactionalId: topic })
  await successor.transaction((transaction) => transaction.send(topic, { value: 'successor' }))
  await assertRejects(t, open.commit(), { code: 'PRODUCER_FENCED', remedy: 'close' })
  t.strictSame(await valuesOf(topic), ['committed', 'committed again', 'successor'])
})

for (const groupProtocol of protocols) {
  t.test(`${groupProtocol} protocol: members divide the partitions and resume at their offsets`, async (t) => {
    const topic = await newTopic(4)
    const options = { groupId: topic, groupProtocol }
    const members = [consumerOf(topic, options), consumerOf(topic, options)]
    const values: number[] = []
    const reading = members.map((member) => member.forEach(({ value }) => values.push(Number(value))))
    await until('each member has two partitions', () => members.every(({ assignment }) => assignment.length === 2))
    assertMatch(t, await admin.describeGroup(topic), {
      type: groupProtocol,
      members: members.map(() => ({ clientId: common.clientId })),
    })
    await writer.send(topic, numbered(400, 4))
    await until('all records are read', () => values.length >= 400)
    await Promise.all([...members.map((member) => member.close()), ...reading])
    t.strictSame(
      values.toSorted((a, b) => a - b),
      range(400),
    )
    t.strictSame(await offsetsOf(topic), [100, 100, 100, 100])
    await writer.send(topic, { value: 'later' })
    await using successor = consumerOf(topic, options)
    assertMatch(t, await take(successor, 1), [{ value: 'later' }])
  })

  t.test(`${groupProtocol} protocol: an evicted member cannot copy its batch a second time`, async (t) => {
    const [input, output] = [await newTopic(), await newTopic()]
    await writer.send(input, { value: 'order' })
    let assignments = 0
    const options = { groupId: input, groupProtocol, autoCommit: false }
    await using evicted = consumerOf(input, { ...options, onAssigned: () => void assignments++ })
    await using producer = new Producer({ ...common, transactionalId: input })
    const copy = (batch: Parameters<Consumer['commit']>[0] & {}): Promise<void> =>
      producer.transaction(async (transaction) => {
        await transaction.send(output, { value: 'invoice' })
        await transaction.sendOffsets(batch, evicted.groupMetadata)
      })
    const stale = await take(evicted.batches(), 1)
    // Send LeaveGroup on behalf of the member, which has the same effect as an expired session.
    const { groupId, memberId } = evicted.groupMetadata
    const coordinator = new GroupCoordinator(client, groupId)
    const errorOf = ({ errorCode }: { readonly errorCode: number }) => ({ code: errorCode })
    const members = [{ memberId, groupInstanceId: null }]
    if (groupProtocol === 'classic')
      await coordinator.request({ api: leaveGroup, input: { groupId, memberId, members }, errorOf })
    else
      await coordinator.request({ api: consumerGroupHeartbeat, input: { groupId, memberId, memberEpoch: -1 }, errorOf })
    await until('the member has rejoined', () => assignments > 1)
    await assertRejects(t, copy(stale), { remedy: 'abort', retriable: true })
    await copy(await take(evicted.batches(), 1))
    t.strictSame(await valuesOf(output), ['invoice'])
    t.strictSame(await offsetsOf(groupId), [1])
  })
}

t.test('a producer and a consumer continue after their connections were idle', async (t) => {
  const topic = await newTopic()
  await using producer = new Producer({ ...common, connectionsMaxIdleMs: 1000 })
  await using consumer = consumerOf(topic, { groupId: topic, connectionsMaxIdleMs: 1000 })
  for (const value of ['before', 'after']) {
    await producer.send(topic, { value })
    assertMatch(t, await take(consumer, 1), [{ value }])
    await consumer.commit()
    if (value === 'before') await delay(1500)
  }
  t.strictSame(await offsetsOf(topic), [2])
})
