/** Tests `advance()`, with kafkajs as the client. */
import { connect, type Socket } from 'node:net'
import { type Consumer, type ISocketFactory, Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import { Admin, Consumer as SamsaConsumer, Producer } from '../../../lib/client/index.ts'
import { systemClock } from '../../../lib/common/system-deps.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { until } from '../../support/waiting.ts'

const brokerResource = 4
const cluster = await createPatientCluster({
  nodes: 3,
  topics: { orders: { config: { 'retention.ms': '7d' } }, teas: {} },
})
t.teardown(() => cluster.stop())

/** Creates a separate client, so that it has its own connections. */
const client = (clientId: string, socketFactory?: ISocketFactory): Kafka =>
  new Kafka({
    clientId,
    brokers: cluster.brokers,
    logLevel: logLevel.NOTHING,
    retry: { initialRetryTime: 20, retries: 2 },
    ...(socketFactory === undefined ? {} : { socketFactory }),
  })
/** A socket factory whose connections can be cut, to simulate a client that dies without leaving its group. */
class Line {
  readonly #sockets: Socket[] = []
  #isCut = false

  readonly connect: ISocketFactory = ({ host, port, onConnect }) => {
    const socket = connect({ host, port }, onConnect)
    if (this.#isCut) socket.destroy(new Error('cut'))
    this.#sockets.push(socket)
    return socket
  }

  cut(): void {
    this.#isCut = true
    for (const socket of this.#sockets) socket.destroy(new Error('cut'))
  }
}

const admin = client('admin').admin()
const producer = client('producer').producer()
await Promise.all([admin.connect(), producer.connect()])
t.teardown(() => Promise.all([admin.disconnect(), producer.disconnect()]))

t.test('advancing time deletes records that exceed retention.ms', async (t) => {
  const send = (value: string) => producer.send({ topic: 'orders', messages: [{ value }] })
  const range = async () => {
    const [partition] = await admin.fetchTopicOffsets('orders')
    return [partition?.low, partition?.high]
  }
  await send('coffee')
  await cluster.advance('4d')
  t.strictSame(await range(), ['0', '1'], 'not old enough')
  await cluster.advance('3d')
  t.strictSame(await range(), ['1', '1'], 'deleted after seven days')
  await send('tea')
  await cluster.advance('6d')
  t.strictSame(await range(), ['1', '2'], 'new records are as old as the time that passed since')
})

t.test('advancing time expires disconnected and silent group members, but not connected members', async (t) => {
  const consumers: Consumer[] = []
  t.teardown(() => Promise.all(consumers.map((consumer) => consumer.disconnect())))
  /** Returns the id of the member. */
  const join = async (kafka: Kafka): Promise<string> => {
    const consumer = kafka.consumer({
      groupId: 'shop',
      sessionTimeout: 45_000,
      heartbeatInterval: 20,
      maxWaitTimeInMs: 100,
    })
    consumers.push(consumer)
    await consumer.connect()
    await consumer.subscribe({ topic: 'orders' })
    const joined = new Promise<string>((resolve) =>
      consumer.on('consumer.group_join', ({ payload }) => resolve(payload.memberId)),
    )
    await consumer.run({ eachMessage: async () => undefined })
    return await joined
  }
  const remain = async (...memberIds: string[]) => {
    const { groups } = await admin.describeGroups(['shop'])
    return memberIds.map((id) => groups[0]?.members.some(({ memberId }) => memberId === id))
  }
  const line = new Line()
  const ids = [await join(client('first')), await join(client('second')), await join(client('third', line.connect))]
  await cluster.advance('1h')
  t.strictSame(await remain(...ids), [true, true, true], 'connected members stay')
  line.cut()
  await cluster.advance('30s', { silent: 'first' })
  t.strictSame(await remain(...ids), [true, true, true])
  await cluster.advance('45s', { silent: 'first' })
  t.strictSame(await remain(...ids), [false, true, false], 'those that are gone or send no heartbeats time out')
})

t.test('consumer protocol members rebalance without waiting for the default 5-second heartbeat', async (t) => {
  const join = (): SamsaConsumer => {
    const { bootstrap: bootstrapServers } = cluster
    const consumer = new SamsaConsumer({ bootstrapServers, groupId: 'cafe', topics: ['orders', 'teas'] })
    t.teardown(() => consumer.close())
    void consumer[Symbol.asyncIterator]().next()
    return consumer
  }
  const [first, second] = [join(), join()]
  await until('both have a partition', () => first.assignment.length === 1 && second.assignment.length === 1)
  await second.close()
  await until('the first has both', () => first.assignment.length === 2)
  const { resources } = await admin.describeConfigs({
    includeSynonyms: false,
    resources: [{ type: brokerResource, name: '1', configNames: ['group.consumer.heartbeat.interval.ms'] }],
  })
  assertMatch(t, resources, [{ configEntries: [{ configValue: '20' }] }])
})

t.test('the times of concurrent calls to advance add up', async (t) => {
  await producer.send({ topic: 'orders', messages: [{ value: 'cocoa' }] })
  await Promise.all([cluster.advance('4d'), cluster.advance('4d')])
  const [partition] = await admin.fetchTopicOffsets('orders')
  t.strictSame([partition?.low, partition?.high], ['3', '3'], 'the record is older than seven days')
})

t.test('an invalid duration is rejected', async (t) => {
  await assertRejects(t, cluster.advance('week'), { message: /"week" is not a valid duration.*\n.*7d/ })
})

t.test('the records of a saved cluster age only in its copies', async (t) => {
  const retentionMs = 3_600_000
  const original = await createPatientCluster({ topics: { orders: { config: { 'retention.ms': retentionMs } } } })
  t.teardown(() => original.stop())
  const writer = new Producer({ bootstrapServers: original.bootstrap })
  await writer.send('orders', { value: 'coffee' })
  await writer.close()
  const saved = await original.save()
  // The snapshot and its record look as if a day had passed since the save.
  const dayMs = 24 * retentionMs
  const { now } = systemClock
  systemClock.now = () => now() + dayMs
  t.teardown(() => void (systemClock.now = now))
  const copy = await createPatientCluster({ from: saved })
  const reader = new Admin({ bootstrapServers: copy.bootstrap })
  t.teardown(() => reader.close().then(() => copy.stop()))
  const startAfter = async (time: string) => {
    await copy.advance(time)
    return (await reader.listOffsets([{ topic: 'orders', partition: 0 }], 'earliest'))[0].nextOffset
  }
  t.strictSame([await startAfter('30m'), await startAfter('31m')], [0, 1])
})
