/** Tests the timers of the active controller: automatic leader balancing, and the expiry of broker sessions. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { type BrokerConfigName, brokerConfigs } from '../../../lib/config/broker-configs.ts'
import type { PartitionImage } from '../../../lib/node/metadata/image.ts'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { SessionMonitor } from '../../../lib/node/quorum/session-monitor.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { checkCombinations } from '../../support/combinations.ts'
import { plainTopic } from '../controller/plain-requests.ts'
import { QuorumWorld } from './quorum-world.ts'
import { RunningClock } from '../../../lib/io/running-clock.ts'

type Settings = Partial<Record<BrokerConfigName, string>>

/** A partition with preferred leader `a` that is led by `b`, although `a` is back in sync. */
async function unbalancedPartition(settings: Settings) {
  const world = new QuorumWorld(1, { 'leader.imbalance.check.interval.seconds': '10', ...settings })
  await world.form(3)
  const leader = await world.leader()
  for (const id of [1, 2, 3]) await world.broker(id)
  const [a = 0, b = 0] = [1, 2, 3].filter((id) => id !== leader)
  const topics = [{ ...plainTopic, name: 't', assignments: [{ partition: 0, replicas: [a, b, leader] }] }]
  await world.done('created', world.quorum(b).request({ kind: 'createTopics', validateOnly: false, topics }))
  const partition = (): PartitionImage => world.quorum(b).image.topicsByName.get('t')?.partitions[0] as PartitionImage
  const unbalance = async (): Promise<void> => {
    world.kill(a)
    await world.clock.until('another leads', () => partition().leader === b)
    await world.start(a)
    await world.broker(a)
    const { brokers, topicsByName } = world.quorum(b).image
    const member = (id: number) => ({ id, brokerEpoch: brokers.get(id)?.brokerEpoch ?? -1 })
    const { leaderEpoch, partitionEpoch } = partition()
    const change = {
      topicId: topicsByName.get('t')?.topicId ?? '',
      partition: 0,
      leaderEpoch,
      partitionEpoch,
      isr: [a, b, leader].map(member),
    }
    const brokerEpoch = brokers.get(b)?.brokerEpoch ?? -1
    await world.done(
      'in sync',
      world.quorum(b).request({ kind: 'alterPartition', brokerId: b, brokerEpoch, partitions: [change] }),
    )
    await world.clock.until('all are in sync', () => partition().isr.length === 3)
  }
  await unbalance()
  return { world, leader, a, b, partition, unbalance }
}

t.test('automatic leader balancing elects the preferred replica within the check interval', async (t) => {
  const { world, a, b, partition, unbalance } = await unbalancedPartition({})
  t.equal(partition().leader, b, 'not immediately')
  await world.clock.until('the preferred one leads', () => partition().leader === a, 10_500)
  const { partitionEpoch } = partition()
  await world.clock.pass(30_000)
  t.equal(partition().partitionEpoch, partitionEpoch, 'no more changes are written')
  await unbalance()
  await world.clock.until('a later check elects the preferred one again', () => partition().leader === a, 10_500)
})

t.test('with the default configs, leadership returns to the preferred replica within a minute', async (t) => {
  const { default: interval } = brokerConfigs['leader.imbalance.check.interval.seconds']
  const { world, a, partition } = await unbalancedPartition({ 'leader.imbalance.check.interval.seconds': interval })
  await world.clock.pass(60_000)
  t.equal(partition().leader, a)
})

t.test('a new active controller balances leaders too', async (t) => {
  const { world, leader, a, partition } = await unbalancedPartition({ 'leader.imbalance.check.interval.seconds': '30' })
  await world.done('leadership transferred', world.quorum(a).request({ kind: 'transferLeadership', id: a }))
  t.equal(await world.leader(), a)
  await world.clock.pass(29_000)
  t.not(partition().leader, a, 'the previous controller has stopped balancing')
  await world.clock.until('the preferred one leads', () => partition().leader === a, 2000)
  t.not(leader, a)
})

t.test('leadership does not move if automatic balancing is disabled', async (t) => {
  const { world, b, partition } = await unbalancedPartition({ 'auto.leader.rebalance.enable': 'false' })
  await world.clock.pass(60_000)
  t.equal(partition().leader, b)
})

t.test('a broker is fenced when its session expires, not counting a suspension of the controller', async (t) => {
  // The events are 10 ms apart, and a number suspends the process for that many ms. The results are running times.
  // A session without a heartbeat lasts half of the timeout.
  const fencedAt = {
    begin: [500],
    'begin touch': [1010],
    'begin disconnected': [110],
    'disconnected begin': [110],
    'begin disconnected connected': [500],
    'disconnected connected begin': [520],
    'begin forget': [],
    'begin end disconnected': [],
    'begin 60000': [500],
  }
  await checkCombinations(t, { events: Object.keys(fencedAt) }, async ({ events }) => {
    const [timers, fenced] = [new SimulatedClock(), []]
    const clock = new RunningClock(timers)
    const [peerView, broker] = [new PeerView(1000), { brokerId: 0, nodeId: 0, brokerEpoch: 7, incarnationId: 'first' }]
    const fence = () => fenced.push(clock.monotonic())
    const monitor = new SessionMonitor({ timeoutMs: 1000, graceMs: 100 }, { clock, peerView, fence })
    const actions = {
      begin: () => monitor.begin([broker]),
      touch: () => monitor.touch(broker),
      forget: () => monitor.forget(0),
      end: () => monitor.end(),
      connected: () => peerView.connected(broker),
      disconnected() {
        peerView.failed({ nodeId: 0, registered: 'first' }, clock.monotonic())
        monitor.schedule()
      },
    }
    for (const event of events.split(' ')) {
      if (event in actions) actions[event]()
      else timers.suspend(Number(event))
      await timers.pass(10)
    }
    await timers.pass(3000)
    deepStrictEqual(fenced, fencedAt[events])
  })
})
