/** Tests a leader whose followers do not fetch: its ISR changes, and its responses in the meantime. */
import t from 'tap'
import { ApiError } from '../../../../lib/common/errors.ts'
import { assertMatch } from '../../../support/assertions.ts'
import type { SimulatedClock } from '../../../support/clock.ts'
import { batchOf } from '../batches.ts'
import { brokerOver, heldBroker, liveBroker, plainConfig, TestQuorum, topicImage, turns } from '../fixture.ts'
import { HeldLogs } from '../held-logs.ts'

const all = { replicas: [1, 2, 3], isr: [1, 2, 3], partitionEpoch: 7 }
const lagMs = 30_000

/** Advances the clock in small steps. */
async function advance(clock: SimulatedClock, ms: number): Promise<void> {
  for (let i = 0; i < ms; i += 200) {
    clock.advance(200)
    await turns(2)
  }
}

t.test('one ISR change request removes lagging replicas, and pending writes are then acknowledged', async (t) => {
  const { broker, topic, produce, fetch, quorum, clock } = await heldBroker()
  const a = await topic('a', 1, {}, all)
  const waiting = produce(a, batchOf(2), { timeoutMs: 1_000_000 })
  assertMatch(t, await produce(a, batchOf(1), { acks: 1 }), { error: 'NONE', baseOffset: 2 }, 'acks=1 does not wait')
  const latest = (isDebugging: boolean) => broker.listOffset(a, -1, -1, 'readUncommitted', isDebugging)
  assertMatch(
    t,
    [await latest(false), await latest(true)],
    [{ offset: 0 }, { offset: 3 }],
    'debugging clients see the log end',
  )
  await advance(clock, lagMs - 1000)
  t.strictSame(quorum.isrChanges, [])
  assertMatch(
    t,
    await fetch(a, 0),
    { highWatermark: 0, records: { length: 0 } },
    'consumers do not see uncommitted records',
  )
  await advance(clock, 2000)
  t.strictSame(quorum.isrChanges, [{ ...a, leaderEpoch: 3, partitionEpoch: 7, isr: [{ id: 1, brokerEpoch: -1 }] }])
  assertMatch(t, await waiting, { error: 'NONE', baseOffset: 0 })
  assertMatch(t, await fetch(a, 0), { highWatermark: 3 })
  assertMatch(t, await produce(a, batchOf(2)), { error: 'NONE' })
  await advance(clock, 2000)
  t.equal(quorum.isrChanges.length, 1, 'the leader is alone in the ISR')
})

t.test('a failed ISR change request is retried after a backoff', async (t) => {
  const { topic, produce, quorum, clock } = await heldBroker()
  const a = await topic('a', 1, {}, all)
  quorum.refusal = new ApiError('NOT_CONTROLLER')
  const waiting = produce(a, batchOf(2), { timeoutMs: 1_000_000 })
  await advance(clock, lagMs)
  while (quorum.isrChanges.length === 0) await advance(clock, 200)
  const requests = quorum.isrChanges.length
  await turns(20)
  t.equal(quorum.isrChanges.length, requests)
  await advance(clock, 1000)
  t.ok(quorum.isrChanges.length > requests && quorum.isrChanges.length <= requests + 20)
  quorum.refusal = undefined
  await advance(clock, 200)
  assertMatch(t, await waiting, { error: 'NONE', baseOffset: 0 })
})

t.test('a rejected ISR change is retried after a backoff, or when newer metadata arrives', async (t) => {
  const { topic, produce, quorum, clock } = await heldBroker()
  const a = await topic('a', 1, {}, all)
  quorum.isrFailure = { error: 'INVALID_UPDATE_VERSION', message: 'partition epoch 7 is stale; the current epoch is 8' }
  const waiting = produce(a, batchOf(2), { timeoutMs: 1_000_000 })
  await advance(clock, lagMs + 400)
  const requests = quorum.isrChanges.length
  t.ok(requests >= 1 && requests <= 4)
  quorum.isrFailure = undefined
  quorum.put(topicImage('a', 1, { ...all, isr: [1, 2], partitionEpoch: 8 }))
  await advance(clock, 400)
  assertMatch(t, await waiting, { error: 'NONE' })
  assertMatch(t, quorum.isrChanges.at(-1), { partitionEpoch: 8, isr: [{ id: 1 }] })
})

t.test(
  'if one metadata update raises min.insync.replicas and shrinks the ISR, the new minimum applies to the smaller ISR',
  async (t) => {
    const { topic, produce, fetch, quorum, configs } = await heldBroker()
    const both = { replicas: [1, 2], isr: [1, 2], partitionEpoch: 7 }
    const a = await topic('a', 1, { minInSyncReplicas: 1 }, both)
    const waiting = produce(a, batchOf(2))
    await turns()
    configs.set('a', { ...plainConfig, minInSyncReplicas: 2 })
    quorum.put(topicImage('a', 1, { ...both, isr: [1], elr: [2], partitionEpoch: 8 }), 'topic/a')
    assertMatch(t, await fetch(a, 0), { highWatermark: 0 }, 'the removed replica is in the ELR, and lacks the record')
    assertMatch(t, await produce(a, batchOf(1)), { error: 'NOT_ENOUGH_REPLICAS' })
    configs.set('a', { ...plainConfig, minInSyncReplicas: 1 })
    quorum.put(topicImage('a', 1, { ...both, isr: [1], elr: [], partitionEpoch: 9 }), 'topic/a')
    assertMatch(t, await waiting, { error: 'NONE' })
  },
)

t.test(
  'if one metadata update expands the ISR and lowers min.insync.replicas, the leader waits for the new ISR member',
  async (t) => {
    const { topic, produce, fetch, quorum, configs, clock } = await heldBroker()
    const alone = { replicas: [1, 2], isr: [1], partitionEpoch: 7 }
    const a = await topic('a', 1, { minInSyncReplicas: 2 }, alone)
    assertMatch(t, await produce(a, batchOf(2), { acks: 1 }), { error: 'NONE' })
    configs.set('a', { ...plainConfig, minInSyncReplicas: 1 })
    quorum.put(topicImage('a', 1, { ...alone, isr: [1, 2], partitionEpoch: 8 }), 'topic/a')
    assertMatch(t, await fetch(a, 0), { highWatermark: 0 })
    await advance(clock, lagMs + 400)
    assertMatch(t, await fetch(a, 0), { highWatermark: 2 })
  },
)

t.test('a pending produce request fails with NOT_LEADER_OR_FOLLOWER when another leader is elected', async (t) => {
  const { topic, produce, quorum } = await heldBroker()
  const a = await topic('a', 1, {}, all)
  const waiting = produce(a, batchOf(2))
  await turns()
  quorum.put(topicImage('a', 1, { ...all, isr: [2, 3], leader: 2, leaderEpoch: 4, partitionEpoch: 8 }))
  assertMatch(t, await waiting, { error: 'NOT_LEADER_OR_FOLLOWER' })
})

t.test('a restarted broker does not resume its previous leaderships until it has registered', async (t) => {
  const logs = new HeldLogs()
  const quorum = new TestQuorum()
  const before = await brokerOver(logs, quorum)
  const a = await before.topic('a')
  await before.produce(a, batchOf(3))
  await before.broker.close()
  quorum.putBrokers(liveBroker(1, { brokerEpoch: 0 }))
  const { fetch, produce } = await brokerOver(logs, quorum)
  assertMatch(t, await produce(a, batchOf(1)), { error: 'NOT_LEADER_OR_FOLLOWER' })
  quorum.putBrokers(liveBroker(1))
  assertMatch(t, await produce(a, batchOf(1)), { error: 'NONE', baseOffset: 3 })
  assertMatch(t, await fetch(a, 0), { error: 'NONE', highWatermark: 4 })
})

t.test('at startup, a log is deleted only if the current metadata records its deletion', async (t) => {
  const logs = new HeldLogs()
  const quorum = new TestQuorum()
  const before = await brokerOver(logs, quorum)
  const a = await before.topic('a')
  await before.produce(a, batchOf(2))
  await before.broker.close()
  const behind = new TestQuorum()
  behind.putBrokers(liveBroker(1, { brokerEpoch: 0 }))
  const early = await brokerOver(logs, behind)
  t.equal(logs.log(a).logEndOffset, 2)
  await early.broker.close()
  const unaware = await brokerOver(logs, new TestQuorum())
  t.equal(logs.log(a).logEndOffset, 2, 'a log that the metadata has never heard of is quarantined')
  await unaware.broker.close()
  const deleted = new TestQuorum()
  deleted.records.push({ type: 'removeTopic', topicId: a.topicId })
  const late = await brokerOver(logs, deleted)
  t.equal(logs.partitions().length, 0, 'the topic was deleted')
  await late.broker.close()
})

t.test('a consumer is redirected to an unfenced in-sync replica in its rack (KIP-392)', async (t) => {
  const { topic, produce, quorum, fetch, broker } = await heldBroker({ rackAware: true })
  quorum.putBrokers(liveBroker(1, { rack: 'a' }), liveBroker(2, { rack: 'b' }), liveBroker(3, { rack: 'c' }))
  const a = await topic('a', 1, {}, { ...all, isr: [1] })
  await produce(a, batchOf(2))
  quorum.put(topicImage('a', 1, { ...all, isr: [1, 2], partitionEpoch: 8 }))
  const send = (rack: string, fromFollower = true) => fetch(a, 0, { rack, fromFollower, maxWaitMs: 500 })
  assertMatch(
    t,
    await send('b'),
    { error: 'NONE', preferredReadReplica: 2, records: [], highWatermark: 2 },
    'at once, and without records',
  )
  for (const rack of ['a', 'c', 'd', ''])
    assertMatch(t, await send(rack), { preferredReadReplica: -1, records: { length: 1 } }, `rack "${rack}"`)
  assertMatch(
    t,
    await send('b', false),
    { preferredReadReplica: -1, records: { length: 1 } },
    'an old client is served by the leader',
  )
  quorum.putBrokers(liveBroker(2, { rack: 'b', fenced: true }))
  assertMatch(t, await send('b'), { preferredReadReplica: -1, records: { length: 1 } })
  await broker.close()
  const plain = await heldBroker()
  plain.quorum.putBrokers(liveBroker(1, { rack: 'a' }), liveBroker(2, { rack: 'b' }))
  const b = await plain.topic('b', 1, {}, { ...all, isr: [1, 2] })
  assertMatch(
    t,
    await plain.fetch(b, 0, { rack: 'b', fromFollower: true }),
    { preferredReadReplica: -1 },
    'only with the rack-aware selector',
  )
})

t.test(
  'a leader that cannot reach the controller still serves fetches, but tells waiting clients to look for a new leader',
  async (t) => {
    const { broker, topic, produce, fetch, clock } = await heldBroker()
    const a = await topic('a', 1, {}, all)
    const alone = await topic('alone', 1, {}, { replicas: [1, 2, 3], isr: [1], partitionEpoch: 7 })
    assertMatch(t, await produce(alone, batchOf(1)), { error: 'NONE' })
    const acknowledgement = produce(a, batchOf(2), { timeoutMs: 1_000_000 })
    const waits = { maxWaitMs: 1_000_000 }
    const reader = fetch(a, 0, waits)
    await turns(5)
    broker.leadership.contactChanged(true)
    assertMatch(t, await acknowledgement, { error: 'NOT_LEADER_OR_FOLLOWER' })
    assertMatch(t, await reader, { error: 'NOT_LEADER_OR_FOLLOWER' })
    assertMatch(
      t,
      await produce(a, batchOf(1)),
      { error: 'NOT_LEADER_OR_FOLLOWER', baseOffset: -1 },
      'refused before the append',
    )
    assertMatch(t, await produce(a, batchOf(1), { acks: 1 }), { error: 'NONE', baseOffset: 2 }, 'as in Kafka')
    assertMatch(t, await fetch(a, 0, waits), { error: 'NOT_LEADER_OR_FOLLOWER' }, 'at once')
    assertMatch(t, await produce(alone, batchOf(1)), { error: 'NONE' }, 'no other replica can lead this partition')
    assertMatch(t, await fetch(alone, 0), { error: 'NONE', highWatermark: 2 })
    assertMatch(t, await fetch(alone, 2), { error: 'NONE', records: { length: 0 } })
    broker.leadership.contactChanged(false)
    const after = fetch(a, 0, waits)
    await advance(clock, 31_000)
    assertMatch(
      t,
      await after,
      { error: 'NONE', highWatermark: 3 },
      'with the contact restored, lagging followers leave the ISR',
    )
  },
)

t.test('a follower that leaves the ISR sends its waiting consumers back to the leader', async (t) => {
  const { topic, quorum, fetch } = await heldBroker()
  const following = { replicas: [2, 1, 3], leader: 2, isr: [2, 1, 3] }
  const a = await topic('a', 1, {}, following)
  const wait = () => fetch(a, 0, { fromFollower: true, maxWaitMs: 1_000_000 })
  const waiting = wait()
  t.equal(await Promise.race([waiting, turns(5).then(() => 'waits')]), 'waits')
  quorum.put(topicImage('a', 1, { ...following, isr: [2, 3], partitionEpoch: 8 }))
  t.strictSame([(await waiting).error, (await wait()).error], ['NOT_LEADER_OR_FOLLOWER', 'NOT_LEADER_OR_FOLLOWER'])
  for (const offset of [0, 5]) {
    const response = await fetch(a, offset, { fromFollower: true, rack: 'a', maxWaitMs: 1_000_000 })
    assertMatch(t, response, { error: 'NONE', preferredReadReplica: 2 }, `a consumer with a rack at offset ${offset}`)
  }
})

t.test('a leader without contact with the controller does not redirect consumers', async (t) => {
  const { topic, quorum, fetch, broker } = await heldBroker({ rackAware: true })
  quorum.putBrokers(liveBroker(1, { rack: 'a' }), liveBroker(2, { rack: 'b' }))
  const a = await topic('a', 1, {}, all)
  const send = () => fetch(a, 0, { rack: 'b', fromFollower: true })
  assertMatch(t, await send(), { preferredReadReplica: 2 })
  broker.leadership.contactChanged(true)
  assertMatch(t, await send(), { error: 'NOT_LEADER_OR_FOLLOWER', preferredReadReplica: -1 })
})

t.test('committed records can be read without contact with the controller', async (t) => {
  const { broker, topic, produce, fetch, clock } = await heldBroker()
  const a = await topic('a', 1, {}, { replicas: [1, 2], isr: [1, 2], partitionEpoch: 7 })
  const written = produce(a, batchOf(2), { timeoutMs: 1_000_000 })
  await advance(clock, 31_000)
  assertMatch(t, await written, { error: 'NONE' })
  const b = await topic('b', 1, {}, { replicas: [1, 2], isr: [1], elr: [2], partitionEpoch: 7 })
  assertMatch(t, await produce(b, batchOf(3)), { error: 'NONE' })
  broker.leadership.contactChanged(true)
  assertMatch(t, await fetch(b, 0), { error: 'NONE', highWatermark: 3 })
  assertMatch(t, await fetch(b, 3), { error: 'NOT_LEADER_OR_FOLLOWER' }, 'a member of the ELR may lead')
})

t.test(
  'a leader that may have been replaced does not tell consumers that their offsets are out of range',
  async (t) => {
    const { broker, topic, produce, fetch } = await heldBroker()
    const a = await topic('a', 1, {}, { replicas: [1, 2], isr: [1], elr: [2], partitionEpoch: 7 })
    await produce(a, batchOf(3))
    const laterEpoch = 1000
    const errors = async () => [
      (await fetch(a, 4)).error,
      (await fetch(a, 3, { lastFetchedEpoch: laterEpoch })).error,
      broker.endOffsetForEpoch(a, laterEpoch, -1).error,
    ]
    t.strictSame(await errors(), ['OFFSET_OUT_OF_RANGE', 'OFFSET_OUT_OF_RANGE', 'NONE'])
    broker.leadership.contactChanged(true)
    t.strictSame(await errors(), Array(3).fill('NOT_LEADER_OR_FOLLOWER'))
  },
)
