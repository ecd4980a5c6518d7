/**
 * Tests how a broker follows the metadata by opening and deleting logs and changing roles and configs. It also covers
 * producer ids and shutdown.
 */
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { assertMatch, assertRejects } from '../../support/assertions.ts'
import { batchOf, batchOfSize } from './batches.ts'
import { brokerOver, heldBroker, plainConfig, TestQuorum, topicImage, turns } from './fixture.ts'
import { HeldLogs } from './held-logs.ts'

t.test('at startup, the broker opens the logs that the metadata assigns to it and deletes the rest', async (t) => {
  const logs = new HeldLogs()
  const quorum = new TestQuorum()
  const before = await brokerOver(logs, quorum)
  const a = await before.topic('a')
  const stray = await before.topic('stray')
  await before.produce(a, batchOf(3))
  await before.broker.close()
  quorum.remove(quorum.image.topicsByName.get('stray')!)
  t.equal(logs.partitions().length, 2)

  const after = await brokerOver(logs, quorum)
  t.strictSame(logs.partitions(), [a])
  assertMatch(t, await after.fetch(a, 0), { error: 'NONE', highWatermark: 3, records: { length: 1 } })
  assertMatch(t, await after.produce(stray, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

t.test('a log that cannot be opened affects only its partition', async (t) => {
  const logs = new HeldLogs()
  const quorum = new TestQuorum()
  const before = await brokerOver(logs, quorum)
  const a = await before.topic('a')
  const b = await before.topic('b')
  await before.broker.close()
  logs.log(a).broken = true
  const { produce, fetch, broker } = await brokerOver(logs, quorum)
  assertMatch(t, await produce(a, batchOf(1)), { error: 'KAFKA_STORAGE_ERROR' })
  assertMatch(t, await fetch(a, 0), { error: 'KAFKA_STORAGE_ERROR' })
  assertMatch(t, await broker.listOffset(a, -1, -1, 'readUncommitted'), { error: 'KAFKA_STORAGE_ERROR' })
  assertMatch(t, await produce(b, batchOf(1)), { error: 'NONE' })
})

t.test('requests for a new topic wait until its log is open', async (t) => {
  const { topic, produce, fetch, broker, logs, clock } = await heldBroker()
  logs.opensHeld = true
  const a = await topic('a')
  const answers = [
    produce(a, batchOf(1)),
    fetch(a, 0, { maxWaitMs: 500 }),
    broker.listOffset(a, -2, -1, 'readUncommitted'),
    broker.deleteRecords(a, 0, 1000),
  ]
  assertMatch(t, broker.endOffsetForEpoch(a, 3, -1), { error: 'NOT_LEADER_OR_FOLLOWER' })
  await turns()
  logs.releaseOpens()
  for (const answer of await Promise.all(answers)) assertMatch(t, answer, { error: 'NONE' })
  clock.advance(5000)
  await turns()
  t.equal(clock.timers, 1, 'the only timer is that of producer expiry')
})

t.test('deleting a topic deletes its logs once they are idle', async (t) => {
  const { topic, produce, fetch, quorum, logs } = await heldBroker()
  const a = await topic('a', 2)
  await produce(a, batchOf(1))
  logs.held = true
  const [all, one] = [produce(a, batchOf(1)), produce(a, batchOf(1), { acks: 1 })]
  const image = quorum.image.topicsByName.get('a')!
  quorum.remove(image)
  assertMatch(t, await produce(a, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  assertMatch(t, await fetch(a, 0), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  await turns()
  t.equal(logs.partitions().length, 1, 'the log is deleted after its pending writes')
  logs.release()
  assertMatch(t, await all, { error: 'NOT_LEADER_OR_FOLLOWER' })
  assertMatch(t, await one, { error: 'NONE' })
  await turns()
  t.strictSame(logs.partitions(), [])

  logs.opensHeld = true
  const b = await topic('b')
  const waiting = produce(b, batchOf(1))
  quorum.remove(quorum.image.topicsByName.get('b')!)
  assertMatch(t, await waiting, { error: 'UNKNOWN_TOPIC_OR_PARTITION' }, 'deleted while its log was opening')
  logs.releaseOpens()
  await turns()
  t.strictSame(logs.partitions(), [])
})

t.test('an added partition is opened, and a replica that moves to another node is deleted', async (t) => {
  const { topic, produce, quorum, logs } = await heldBroker()
  const a = await topic('a', 1)
  assertMatch(t, await produce({ ...a, partition: 1 }, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
  quorum.put(topicImage('a', 2))
  assertMatch(t, await produce({ ...a, partition: 1 }, batchOf(1)), { error: 'NONE' })
  const moved = { type: 'partitionChange', ...a, replicas: [2] }
  quorum.history = () => [{ records: [moved, { ...moved, partition: 1, election: 'unclean' }] }]
  quorum.put(topicImage('a', 2, { replicas: [2], isr: [2], leader: 2 }))
  assertMatch(t, await produce(a, batchOf(1)), { error: 'NOT_LEADER_OR_FOLLOWER' })
  await turns()
  t.strictSame(logs.partitions(), [{ ...a, partition: 1 }], 'the log that an unclean election has passed over is kept')
})

t.test('requests that wait for replication fail when the broker loses leadership', async (t) => {
  const { topic, produce, quorum, logs } = await heldBroker()
  const replicas = { replicas: [1, 2], isr: [1, 2] }
  const a = await topic('a', 1, {}, replicas)
  const waiting = produce(a, batchOf(1))
  await turns()
  logs.held = true
  const writing = produce(a, batchOf(1))
  await turns()
  quorum.put(topicImage('a', 1, { ...replicas, leader: 2, leaderEpoch: 8, partitionEpoch: 1 }))
  assertMatch(t, await waiting, { error: 'NOT_LEADER_OR_FOLLOWER' }, 'not known to be replicated')
  // Node 1 leads again before the write completes, but another record may have taken its offset in the meantime.
  quorum.put(topicImage('a', 1, { replicas: [1], isr: [1], leader: 1, leaderEpoch: 9, partitionEpoch: 2 }))
  logs.release()
  assertMatch(t, await writing, { error: 'NOT_LEADER_OR_FOLLOWER' }, 'appended in an earlier leader epoch')
})

t.test('config changes take effect immediately', async (t) => {
  const { topic, produce, quorum, configs } = await heldBroker()
  const a = await topic('a')
  const b = await topic('b')
  for (const name of ['a', 'b']) configs.set(name, { ...plainConfig, maxMessageBytes: 1000 })
  quorum.configChanged('topic/a')
  assertMatch(t, await produce(a, batchOfSize(2000)), { error: 'MESSAGE_TOO_LARGE' })
  assertMatch(t, await produce(b, batchOfSize(2000)), { error: 'NONE' })
  quorum.configChanged('broker/')
  assertMatch(
    t,
    await produce(b, batchOfSize(2000)),
    { error: 'MESSAGE_TOO_LARGE' },
    "a broker's configs are defaults of topics",
  )
})

t.test('producer ids are unique, and the next producer id block is prefetched', async (t) => {
  const { broker, quorum } = await heldBroker()
  const ids = await Promise.all(Array.from({ length: 25 }, () => broker.nextProducerId()))
  t.strictSame(new Set(ids).size, 25)
  for (let i = 0; i < 4; i++) ids.push(await broker.nextProducerId())
  t.equal(quorum.blocks, 3)
  ids.push(await broker.nextProducerId())
  await turns()
  t.equal(quorum.blocks, 4, 'the fourth block comes before it is needed')
  t.strictSame(new Set(ids).size, 30)

  quorum.refusal = new ApiError('NOT_CONTROLLER')
  for (let i = 0; i < 10; i++) await broker.nextProducerId()
  await turns()
  await assertRejects(
    t,
    broker.nextProducerId(),
    new ApiError('COORDINATOR_LOAD_IN_PROGRESS', 'could not get producer ids from the controller: NOT_CONTROLLER'),
  )
  quorum.refusal = undefined
  t.equal(await broker.nextProducerId(), 40)
})

t.test('the state of idle producers expires', async (t) => {
  const { topic, produce, clock, logs } = await heldBroker()
  const a = await topic('a')
  const batch = (producerId: number, baseSequence: number): Buffer =>
    batchOf(1, { producerId, producerEpoch: 0, baseSequence }, clock.now())
  await produce(a, batch(1, 0))
  for (let i = 0; i < 143; i++) clock.advance(600_000)
  await produce(a, batch(2, 0))
  t.equal(logs.log(a).producers.size, 2)
  for (let i = 0; i < 2; i++) clock.advance(600_000)
  t.equal(logs.log(a).producers.size, 1)
  assertMatch(t, await produce(a, batch(1, 7)), { error: 'NONE' }, 'an expired producer may continue with any sequence')
})

t.test('closing the broker ends pending requests and timers, and finishes pending writes', async (t) => {
  const { topic, produce, fetch, broker, clock, logs } = await heldBroker()
  const a = await topic('a')
  await produce(a, batchOf(1))
  logs.held = true
  const writing = produce(a, batchOf(1), { acks: 1 })
  const waiting = fetch(a, 1, { maxWaitMs: 500 })
  await turns()
  let closed = false
  const closing = broker.close().then(() => (closed = true))
  await waiting
  await turns()
  t.notOk(closed)
  logs.release()
  assertMatch(t, await writing, { error: 'NONE' })
  await closing
  t.equal(logs.savedHighWatermark(a), 1, 'the high watermark is saved')
  t.equal(clock.timers, 0)
  assertMatch(t, await produce(a, batchOf(1)), { error: 'UNKNOWN_TOPIC_OR_PARTITION' })
})

t.test('an append that throws midway stops the node, because the state of the log is unknown', async (t) => {
  const failures: string[] = []
  const { topic, produce, logs } = await heldBroker({ onFailure: ({ message }) => void failures.push(message) })
  const a = await topic('a')
  assertMatch(t, await produce(a, batchOf(1)), { error: 'NONE' })
  logs.log(a).append = () => {
    throw new TypeError('half written')
  }
  await assertRejects(t, produce(a, batchOf(1)), { message: 'half written' })
  t.strictSame(failures, ['half written'])
})
