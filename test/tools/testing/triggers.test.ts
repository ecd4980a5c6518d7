/** Tests `at()` of a test cluster, with kafkajs as the client. */
import { Kafka, logLevel } from 'kafkajs'
import t from 'tap'
import type { CrashPoint } from '../../../lib/tools/testing/index.ts'
import { assertRejects } from '../../support/assertions.ts'
import { createPatientCluster } from '../../support/patient-cluster.ts'
import { until, within } from '../../support/waiting.ts'

const topics = { invoices: { partitions: 3 }, orders: { partitions: 1 } }
const cluster = await createPatientCluster({ nodes: 3, topics })
const kafka = new Kafka({
  brokers: cluster.brokers,
  logLevel: logLevel.NOTHING,
  retry: { initialRetryTime: 20, retries: 20 },
})
const [admin, producer] = [kafka.admin(), kafka.producer()]
await Promise.all([admin.connect(), producer.connect()])
t.teardown(async () => {
  await Promise.all([admin.disconnect(), producer.disconnect()])
  await cluster.stop()
})

const send = (topic: string, partition = 0) => producer.send({ topic, messages: [{ partition, value: 'coffee' }] })
const stored = async (topic: string): Promise<number> =>
  (await admin.fetchTopicOffsets(topic)).reduce((sum, { high }) => sum + Number(high), 0)

async function startMember(groupId: string) {
  const consumer = kafka.consumer({ groupId, maxWaitTimeInMs: 50, heartbeatInterval: 50 })
  const memberIds: string[] = []
  consumer.on('consumer.group_join', ({ payload }) => memberIds.push(payload.memberId))
  await consumer.connect()
  await consumer.subscribe({ topic: 'orders' })
  await consumer.run({ autoCommit: false, eachMessage: async () => undefined })
  // If the coordinator is not ready, run() resolves and kafkajs restarts later. Until then, it silently skips commits.
  await until(`the member has joined ${groupId}`, () => memberIds.length > 0)
  return {
    consumer,
    memberIds,
    commit: (offset: string) => consumer.commitOffsets([{ topic: 'orders', partition: 0, offset }]),
  }
}

t.test('a dropped response duplicates one batch of its topic in the whole cluster', async (t) => {
  await Promise.all([0, 1, 2].map((partition) => send('invoices', partition)))
  const trigger = await cluster.at('after-produce:drop', { topic: 'invoices' })
  await send('orders')
  await Promise.all([0, 1, 2].map((partition) => send('invoices', partition)))
  t.strictSame([await trigger.done, await stored('invoices'), await stored('orders')], [1, 7, 1])
})

t.test('a kill happens while the request is held, before or after it takes effect', async (t) => {
  for (const [point, expected] of [
    ['before-produce:kill', 0],
    ['after-produce:kill', 1],
  ] as const) {
    const before = await stored('orders')
    let atKill = -1
    const trigger = await cluster.at(point, { kill: async () => (atKill = (await stored('orders')) - before) })
    await Promise.all([send('orders'), trigger.done])
    t.strictSame([atKill, (await stored('orders')) - before], [expected, expected + 1], point)
  }
})

t.test('an error and a rebalance affect only the selected group', async (t) => {
  const [billing, shipping] = await Promise.all([startMember('billing'), startMember('shipping')])
  t.teardown(() => Promise.all([billing.consumer.disconnect(), shipping.consumer.disconnect()]))
  await cluster.at('before-offset-commit:error', { group: 'billing', error: 'OFFSET_METADATA_TOO_LARGE' })
  await shipping.commit('1')
  await assertRejects(t, billing.commit('1'), { message: /metadata field of the offset request was too large/ })
  const [offsets] = await admin.fetchOffsets({ groupId: 'billing', topics: ['orders'] })
  t.equal(offsets?.partitions[0]?.offset, '-1')

  await cluster.at('before-produce:rebalance', { group: 'billing' })
  await send('orders')
  await until('a new member id', () => new Set(billing.memberIds).size === 2)
  t.equal(shipping.memberIds.length, 1)
})

t.test('a cancelled trigger has no effect, and stopping a cluster cancels its triggers', async (t) => {
  const trigger = await cluster.at('before-produce:error', { error: 'MESSAGE_TOO_LARGE', times: Infinity })
  await assertRejects(t, send('orders'), { message: /larger than/ })
  await trigger.cancel()
  await send('orders')
  t.equal(await trigger.done, 1)
  const other = await createPatientCluster()
  const { done } = await other.at('after-fetch:drop')
  await other.stop()
  t.equal(await within('the end of the trigger', done), 0)
})

t.test('rejects triggers that could never match', async (t) => {
  const cases: readonly (readonly [string, object, RegExp])[] = [
    ['during-produce:drop', {}, /is not a crash point\.\nUse before-STEP:ACTION/],
    ['before-produce:outage', {}, /is not a crash point/],
    ['before-produce:drop', { group: 'billing' }, /requests of produce name no group/],
    ['before-join:drop', { topic: 'orders' }, /requests of join name no topic/],
    ['before-produce:rebalance', {}, /needs the group to rebalance/],
    ['before-produce:kill', {}, /needs the process to kill/],
    ['before-produce:error', { error: 'OOPS' }, /"OOPS" is not the name of an error/],
    ['before-produce:drop', { times: 0 }, /must be at least 1/],
    ['before-produce:drop', { groupId: 'billing' }, /has no option "groupId"/],
  ]
  for (const [point, options, message] of cases)
    await assertRejects(t, cluster.at(point as CrashPoint, options), { message })
})
