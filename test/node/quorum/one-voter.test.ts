/** A quorum of one voter: responses after the write, group commit, restarts from log and snapshot, failed writes. */
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import type { BrokerConfigName } from '../../../lib/config/broker-configs.ts'
import type { MetadataImage } from '../../../lib/node/metadata/image.ts'
import type { NodeQuorum } from '../../../lib/node/quorum/quorum.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { create, QuorumWorld, refusal } from './quorum-world.ts'
import type { SimulatedStore } from './simulated-store.ts'

interface SingleVoter {
  readonly world: QuorumWorld
  readonly quorum: NodeQuorum
  readonly store: SimulatedStore
  readonly brokerEpoch: number
}

async function singleVoter(settings: Partial<Record<BrokerConfigName, string>> = {}): Promise<SingleVoter> {
  const world = new QuorumWorld(1, settings)
  await world.form(1)
  await world.leader()
  const brokerEpoch = await world.broker(1)
  return { world, quorum: world.quorum(1), store: world.store(1), brokerEpoch }
}

t.test('a new cluster starts with the default records and its first voter', async (t) => {
  const { quorum, world } = await singleVoter({ 'min.insync.replicas': '2' })
  t.equal(quorum.leader, 1)
  t.equal(quorum.epoch, 1)
  assertMatch(t, world.node(1).disk.quorumState, { epoch: 1, votedFor: 1 })
  t.equal(quorum.image.configs.get('broker/')?.get('min.insync.replicas'), '2')
  assertMatch(t, quorum.image.voters.voters, [{ id: 1, address: 'n1:1' }])
  assertMatch(t, quorum.status(), { role: 'leader', isVoter: true, voters: [{ id: 1, reachable: true }] })
})

t.test('changes become visible, and responses are sent, only when durable', async (t) => {
  const { world, quorum, store } = await singleVoter()
  const before = quorum.image
  const images: MetadataImage[] = []
  quorum.subscribe((_, image) => images.push(image))
  let answered = false
  const written = store.writes
  const creation = quorum.request(create('a')).then((answer) => {
    answered = true
    t.equal(store.writes, written + 1)
    t.ok(quorum.image.topicsByName.has('a'), 'the client sees the effect of its request')
    t.equal(images.length, 1, 'listeners are notified')
    return answer
  })
  for (let i = 0; i < 5; i++) await turn()
  t.equal(store.writing, true)
  t.equal(answered, false)
  t.equal(quorum.image, before)
  t.equal(images.length, 0)
  assertMatch(t, await world.done('created', creation), { topics: [{ name: 'a', partitions: 2 }] })
})

t.test('controller requests see earlier changes that are not yet durable, and share disk writes', async (t) => {
  const { world, quorum, store } = await singleVoter()
  const writes = store.writes
  const first = quorum.request(create('a'))
  await turn()
  const others = Array.from({ length: 20 }, (_, i) => quorum.request(create(`b${i}`)))
  const again = quorum.request(create('a'))
  await world.done('all are created', Promise.all([first, ...others]))
  assertMatch(t, await world.done('refused', again), { topics: [{ failed: { error: 'TOPIC_ALREADY_EXISTS' } }] })
  t.equal(store.writes - writes, 2, 'the first one, then all others together')
  t.equal(quorum.image.topicsById.size, 21)
})

t.test('a controller request that fails with an error does not affect the next request', async (t) => {
  const { world, quorum, brokerEpoch } = await singleVoter()
  assertMatch(
    t,
    await world.done(
      'refused',
      refusal(quorum.request({ kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 1e6 })),
    ),
    /^STALE_BROKER_EPOCH/,
  )
  assertMatch(
    t,
    await world.done('allocated', quorum.request({ kind: 'allocateProducerIds', brokerId: 1, brokerEpoch })),
    {
      first: 0,
      count: 1000,
    },
  )
})

t.test('a restart increases the epoch and preserves the state', async (t) => {
  const { world, quorum } = await singleVoter()
  for (const name of ['a', 'b', 'c']) await world.done(name, quorum.request(create(name)))
  await world.done(
    'deleted',
    quorum.request({ kind: 'deleteTopics', topicIds: [quorum.image.topicsByName.get('b')?.topicId ?? ''] }),
  )
  const was = quorum.image
  world.kill(1)
  await world.start(1)
  await world.leader()
  const again = world.quorum(1)
  t.equal(again.epoch, 2)
  t.strictSame([...again.image.topicsById], [...was.topicsById])
  t.strictSame([...again.image.configs], [...was.configs])
  t.strictSame(again.image.voters.voters, was.voters.voters)
})

t.test('snapshots are triggered by log size and loaded on restart', async (t) => {
  const { world, quorum } = await singleVoter({ 'metadata.log.max.record.bytes.between.snapshots': '600' })
  for (let i = 0; i < 30; i++) await world.done(`topic ${i}`, quorum.request(create(`t${i}`)))
  await world.clock.pass(100)
  const { disk } = world.node(1)
  t.ok(disk.snapshot !== undefined && disk.startOffset > 10, `the log starts at ${disk.startOffset}`)
  world.kill(1)
  await world.start(1)
  await world.leader()
  t.equal(world.quorum(1).image.topicsById.size, 30)
  assertMatch(t, await world.done('refused', world.quorum(1).request(create('t3'))), {
    topics: [{ failed: { error: 'TOPIC_ALREADY_EXISTS' } }],
  })
})

t.test('a failed write stops the node: pending requests have unknown outcomes, and new requests fail', async (t) => {
  const { world, quorum, store } = await singleVoter()
  const before = quorum.image
  store.failures.push(new Error('no such disk'))
  const waiting = [quorum.request(create('a'), 200), quorum.request(create('b'), 200)]
  const errors = await world.done('all are rejected', Promise.all(waiting.map(refusal)))
  for (const one of errors) assertMatch(t, one, /^REQUEST_TIMED_OUT.*may or may not/)
  t.strictSame(
    world.failures.map(({ message }) => message),
    ['no such disk'],
  )
  t.equal(quorum.image, before)
  assertMatch(
    t,
    await world.done('refused', refusal(quorum.request(create('d'), 100))),
    /^(NOT_CONTROLLER|REQUEST_TIMED_OUT)/,
  )
  await quorum.close()
  t.equal(world.failures.length, 1)
})

t.test('a closed quorum rejects requests', async (t) => {
  const { quorum } = await singleVoter()
  await quorum.close()
  await assertRejects(t, quorum.request(create('b')), ApiError)
})

t.test('requests beyond the pending request limit are rejected immediately', async (t) => {
  const { world, quorum } = await singleVoter()
  const all = Array.from({ length: 1001 }, (_, i) => refusal(quorum.request(create(`t${i}`))))
  const errors = await world.done('all are answered', Promise.all(all))
  t.strictSame(
    errors.filter((one) => one !== 'none'),
    ['NOT_CONTROLLER: 1000 requests are already waiting for the active controller'],
  )
})

t.test('a node that was suspended does not fence its own broker', async (t) => {
  const { world, quorum } = await singleVoter()
  const before = quorum.image.endOffset
  world.hang(1)
  await world.clock.pass(20_000)
  world.resume(1)
  await world.clock.pass(1000)
  t.equal(quorum.image.brokers.get(1)?.fenced, false)
  t.equal(quorum.image.endOffset, before, 'it was not fenced meanwhile')
})

t.test('the metadata records for many topics are split into log entries only at topic boundaries', async (t) => {
  const { world, quorum } = await singleVoter()
  const request = create('many')
  const topics = Array.from({ length: 250 }, (_, i) => ({
    name: `many-${i}`,
    topicId: `id-${i}`,
    partitions: 10,
    replicationFactor: 1,
    assignments: [],
    configs: [],
  }))
  const seen: number[] = []
  const leave = quorum.subscribe((delta, image) => {
    if (delta.topics.size === 0) return
    seen.push(delta.topics.size)
    for (const topicId of delta.topics) t.equal(image.topicsById.get(topicId)?.partitions.length, 10)
  })
  const answer = await world.done('creates', quorum.request({ ...request, topics }, 1000))
  leave()
  t.equal(answer.topics.filter(({ failed }) => failed === undefined).length, 250)
  t.strictSame(seen, [90, 90, 70], 'at most 1000 records each')
})
