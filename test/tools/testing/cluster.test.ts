/** Tests `samsa/testing` clusters, with kafkajs as the client. */
import { type Admin, Kafka, logLevel, type Producer } from 'kafkajs'
import t, { type Test } from 'tap'
import { type Cluster, createCluster } from '../../../lib/tools/testing/index.ts'
import { findFreePorts } from '../../../lib/tools/local-cluster/port-search.ts'
import { assertMatch, assertRejects, assertThrows } from '../../support/assertions.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { until } from '../../support/waiting.ts'
import { Wire } from '../../support/wire.ts'

async function clientsOf(t: Test, { brokers }: Cluster): Promise<{ kafka: Kafka; admin: Admin; producer: Producer }> {
  const kafka = new Kafka({ brokers, logLevel: logLevel.NOTHING, retry: { initialRetryTime: 20, retries: 10 } })
  const admin = kafka.admin()
  const producer = kafka.producer()
  await Promise.all([admin.connect(), producer.connect()])
  t.teardown(() => Promise.all([admin.disconnect(), producer.disconnect()]))
  return { kafka, admin, producer }
}

/** The value of the first record that a new group reads. */
async function firstValue(kafka: Kafka, topic: string): Promise<string> {
  const consumer = kafka.consumer({ groupId: 'shop', maxWaitTimeInMs: 50 })
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  const value = await new Promise<string>((resolve, reject) => {
    consumer.run({ eachMessage: async ({ message }) => resolve(String(message.value)) }).catch(reject)
  })
  await consumer.disconnect()
  return value
}

t.test('a single-node cluster serves clients, injects errors and can be reset', async (t) => {
  const cluster = await createCluster({
    topics: { orders: { partitions: 3, config: { 'retention.ms': '1h' } } },
    set: { 'num.partitions': 2 },
  })
  t.teardown(() => cluster.stop())
  const { kafka, admin, producer } = await clientsOf(t, cluster)
  const partitions = async (): Promise<Readonly<Record<string, number>>> => {
    const { topics } = await admin.fetchTopicMetadata()
    return Object.fromEntries(topics.map(({ name, partitions }) => [name, partitions.length]))
  }
  await producer.send({ topic: 'orders', messages: [{ value: 'coffee' }] })
  await producer.send({ topic: 'other', messages: [{ value: 'tea' }] })
  t.equal(await firstValue(kafka, 'orders'), 'coffee')
  assertMatch(t, await partitions(), { orders: 3, other: 2 })

  const requests: string[] = []
  producer.on('producer.network.request', ({ payload }) => requests.push(payload.apiName))
  cluster.fail({ api: 'Produce', topic: 'orders', error: 'NOT_LEADER_OR_FOLLOWER', times: 2 })
  await producer.send({ topic: 'other', messages: [{ value: 'tea' }] })
  await producer.send({ topic: 'orders', messages: [{ value: 'coffee' }] })
  t.equal(requests.filter((name) => name === 'Produce').length, 4, 'the third request for the topic succeeds')
  cluster.fail({ api: 'Produce', error: 'MESSAGE_TOO_LARGE', times: Infinity })
  await assertRejects(t, producer.send({ topic: 'orders', messages: [{ value: 'tea' }] }), { message: /larger than/ })

  await cluster.reset()
  t.strictSame(await partitions(), { orders: 3 }, 'after a reset there are only the first topics')
  t.strictSame((await admin.listGroups()).groups, [], 'no groups')
  t.ok(
    (await admin.fetchTopicOffsets('orders')).every(({ high }) => high === '0'),
    'and no records',
  )
  await producer.send({ topic: 'orders', messages: [{ value: 'cake' }] })
  t.equal(await firstValue(kafka, 'orders'), 'cake', 'connected clients keep working')
})

t.test('a three-node cluster survives the loss of a leader', async (t) => {
  const cluster = await createCluster({ nodes: 3, topics: { orders: {} } })
  t.teardown(() => cluster.stop())
  t.equal(cluster.bootstrap, cluster.brokers.join())
  const { admin, producer } = await clientsOf(t, cluster)
  const partition = async () => (await admin.fetchTopicMetadata({ topics: ['orders'] })).topics[0]?.partitions[0]
  const send = (value: string) => producer.send({ topic: 'orders', acks: -1, messages: [{ value }] })
  await send('coffee')
  const first = await partition()
  t.equal(first?.isr.length, 3)
  await cluster.chaos('kill', 'leader:orders/0')
  await send('tea')
  t.not((await partition())?.leader, first?.leader, 'another node leads')
  await cluster.chaos('start')
  await cluster.chaos('stop', 'controller')
  await send('cake')
  await cluster.chaos('start')
  while ((await partition())?.isr.length !== 3) await new Promise((resolve) => setTimeout(resolve, 20))
  assertMatch(t, await admin.fetchTopicOffsets('orders'), [{ high: '3' }], 'all records are there')
})

t.test('nodes can be paused, isolated by a network partition, and given clock skew', async (t) => {
  const cluster = await createCluster({
    nodes: 3,
    topics: { orders: { config: { 'message.timestamp.type': 'LogAppendTime' } } },
  })
  t.teardown(() => cluster.stop())
  const { producer } = await clientsOf(t, cluster)
  /** Asks one node, because an isolated broker reports no leader or disconnects its clients. */
  const leaderAt = async (nodeId: number): Promise<number> => {
    const wire = await Wire.open(Number(cluster.brokers[nodeId - 1].split(':')[1]))
    const response = await wire.request(metadata, 1, { topics: [{ name: 'orders' }] }).catch(() => undefined)
    wire.close()
    return response?.topics[0].partitions[0]?.leaderId ?? -1
  }
  const leaderAmong = (ids: number[]) =>
    until('there is a leader', () => leaderAt(ids[0]).then((id) => ids.includes(id) && id))
  const send = async () => (await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] }))[0]?.logAppendTime
  await cluster.chaos('skew', 'all', { by: '+1h' })
  t.ok(Number(await send()) > Date.now() + 3_000_000)
  const first = await leaderAmong([1, 2, 3])
  const others = [1, 2, 3].filter((id) => id !== first)
  await cluster.chaos('split', `${first}/${others.join()}`)
  const second = await leaderAmong(others)
  await cluster.chaos('heal')
  await cluster.chaos('pause', `${second}`)
  const sending = send()
  t.equal(await Promise.race([sending, new Promise((resolve) => setTimeout(() => resolve('waits'), 100))]), 'waits')
  await cluster.chaos('resume', `${second}`)
  t.ok(Number(await sending) < Date.now() + 1000)
})

t.test('a cluster created from a snapshot has the saved records and groups, and is independent', async (t) => {
  const cluster = await createCluster({ nodes: 3, topics: { orders: { partitions: 1 } }, set: { 'num.partitions': 2 } })
  t.teardown(() => cluster.stop())
  const { kafka, admin, producer } = await clientsOf(t, cluster)
  const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] })
  await send('coffee')
  await firstValue(kafka, 'orders')
  const saved = await cluster.save()
  await send('tea')
  const copy = await createCluster({ from: saved })
  t.teardown(() => copy.stop())
  const copied = await clientsOf(t, copy)
  const retriable = ['LEADER_NOT_AVAILABLE', 'NOT_LEADER_FOR_PARTITION']
  /** A leader that is new or has no lease cannot report its end offset, and kafkajs does not retry that request. */
  const endOf = async (of: Admin): Promise<string | undefined> => {
    try {
      return (await of.fetchTopicOffsets('orders'))[0]?.high
    } catch (error) {
      if (!(error instanceof Error && 'type' in error && retriable.includes(error.type))) throw error
      await new Promise((resolve) => setTimeout(resolve, 20))
      return endOf(of)
    }
  }
  const content = async (of: Admin) => [
    await endOf(of),
    (await of.fetchOffsets({ groupId: 'shop', topics: ['orders'] }))[0]?.partitions[0]?.offset,
  ]
  t.strictSame(await content(admin), ['2', '1'])
  t.strictSame(
    await content(copied.admin),
    ['1', '1'],
    'the copy has the records and offsets from the time of the save',
  )
  t.not((await copied.admin.describeCluster()).clusterId, (await admin.describeCluster()).clusterId)
  await copied.producer.send({ topic: 'new', messages: [{ value: 'cake' }] })
  t.equal((await copied.admin.fetchTopicMetadata({ topics: ['new'] })).topics[0]?.partitions.length, 2)
  await copy.reset()
  t.strictSame(await content(copied.admin), ['1', '1'], 'a reset brings back what was saved')
  t.notOk((await copied.admin.listTopics()).includes('new'))
})

t.test('a cluster listens on the requested ports', async (t) => {
  // Concurrent tests use only higher ports.
  const port = (await findFreePorts(7100, 3)) ?? 0
  await using cluster = await createCluster({ nodes: 3, port })
  t.strictSame(
    cluster.brokers,
    [0, 1, 2].map((index) => `127.0.0.1:${port + index}`),
  )
})

t.test('invalid options and arguments are rejected with an explanation', async (t) => {
  await assertRejects(t, createCluster({ nodes: 0 }), { message: /whole number of at least 1/ })
  await assertRejects(t, createCluster({ node: 3 } as object), { message: /no option "node"\.\n.*nodes/ })
  await assertRejects(t, createCluster({ topics: ['orders'] as never }), {
    message: /topics must be an object, not an array\.\n.*partitions: 6/,
  })
  await assertRejects(t, createCluster({ set: { listeners: 'x' } }), { message: /listeners is managed by Samsa/ })
  await assertRejects(t, createCluster({ set: { 'num.partition': 1 } }), { message: /num\.partitions/ })
  await assertRejects(t, createCluster({ topics: { orders: { partitions: 0 } } }), {
    message: /topics: orders: partitions/,
  })
  await using cluster = await createCluster()
  await assertRejects(t, cluster.chaos('kill', 'leader:none/0'), {
    message: /^topic "none" does not exist/,
  })
  assertThrows(t, () => cluster.fail({ api: 'produce', error: 'NOT_CONTROLLER' }), {
    message: /Did you mean "Produce"/,
  })
  assertThrows(t, () => cluster.fail({ api: 'Produce', error: 'NO_LEADER' }), {
    message: /^"NO_LEADER" is not the name of an error/,
  })
  assertThrows(t, () => cluster.fail({ api: 'Produce', error: 'NOT_CONTROLLER', times: 0 }), { message: /at least 1/ })
  await assertRejects(t, cluster.chaos('reboot' as 'kill'), {
    message: /"reboot" is not a chaos action\. The actions are kill, pause/,
  })
  await assertRejects(t, cluster.chaos('split', '1/2'), { message: /"2" does not match any node/ })
  await assertRejects(t, cluster.chaos('skew'), { message: /\+30s/ })
  await assertRejects(t, cluster.chaos('kil' as 'kill', 'leader:none/0'), { message: /did you mean "kill"/ })
  await assertRejects(t, createCluster({ port: 70_000 }), { message: /port is 70000/ })
  await assertRejects(t, createCluster({ port: Number(cluster.brokers[0]?.split(':')[1]) }), { message: /in use/ })
  await assertRejects(t, createCluster({ topics: { orders: { replicas: 3 } } }), {
    message: /"orders" cannot have 3 replicas on one node\.\n.*nodes: 3/,
  })
  await assertRejects(t, createCluster({ from: { nodes: 1 } }), { message: /save\(\)/ })
  await assertRejects(t, createCluster({ from: await cluster.save(), nodes: 3 }), { message: /same number of nodes/ })
})
