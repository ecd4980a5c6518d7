/** Tests a broker's transaction coordinator with its peers, with its limits, and while it loses its partition. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import {
  decodeErrors,
  decodePeerRequest,
  encodeErrors,
  encodePeerRequest,
} from '../../../../lib/node/broker/transactions/peer-messages.ts'
import { assertMatch, assertRejects } from '../../../support/assertions.ts'
import { checkCombinations } from '../../../support/combinations.ts'
import { batchWith, someTime } from '../batches.ts'
import { brokerOver, heldBroker, topicImage, turns, watched } from '../fixture.ts'
import { encodeTransaction } from '../../../../lib/node/broker/transactions/transaction-format.ts'

const marker = { producerId: 1, producerEpoch: 0, coordinatorEpoch: 1, outcome: 'abort', transactionVersion: 0 }

/** Starts the coordinator on node 1. Node 2 leads `orders`, and responds only when the test triggers it. */
async function coordinating() {
  const sent = []
  const askNode = (nodeId, payload) =>
    new Promise((resolve) => sent.push({ nodeId, resolve, ...decodePeerRequest(payload) }))
  const f = await heldBroker({ askNode })
  f.quorum.put(topicImage('orders', 1, { leader: 2, replicas: [2], isr: [2] }))
  await f.topic('__transaction_state')
  await turns()
  const service = f.broker.transactions
  const init = (transactionalId) =>
    service.handle({ kind: 'initProducer', transactionalId, timeoutMs: 60_000, producerId: -1, producerEpoch: -1 })
  /** Begins a transaction, and returns a function that ends it. */
  const begin = async (transactionalId) => {
    const { producerId, producerEpoch } = await init(transactionalId)
    const identity = { transactionalId, producerId, producerEpoch, version: 2 }
    await service.handle({ kind: 'addPartitions', ...identity, partitions: [{ topic: 'orders', partitions: [0] }] })
    return (outcome) => service.handle({ kind: 'endTransaction', ...identity, outcome })
  }
  /** Begins and ends a transaction, whose marker is then in flight. */
  const end = (outcome) =>
    begin('x')
      .then((finish) => finish(outcome))
      .then(() => turns())
  const respond = (error) => (sent.at(-1).resolve(encodeErrors([error])), turns())
  const states = () => service.list().listed.map(({ state }) => state)
  return { ...f, service, sent, init, begin, end, respond, states }
}

t.test('markers are numbered, and are resent as soon as their partition changes or is deleted', async (t) => {
  const { quorum, sent, end, respond, states } = await coordinating()
  await end('commit')
  await respond('NOT_LEADER_OR_FOLLOWER')
  quorum.configChanged('retention.ms')
  await turns()
  t.equal(sent.length, 1, 'an unrelated change does not end the backoff')
  const moved = topicImage('orders', 1, { leader: 3, replicas: [3], isr: [3], leaderEpoch: 4 })
  quorum.put(moved)
  await turns()
  const message = { kind: 'markers', sender: 1, startedMs: someTime }
  assertMatch(t, sent, [
    { ...message, nodeId: 2, number: 0 },
    { ...message, nodeId: 3, number: 1 },
  ])
  t.strictSame(states(), ['PrepareCommit'])
  quorum.remove(moved)
  await turns()
  t.strictSame(states(), ['CompleteCommit'])
})

t.test('a coordinator retries a marker only while it leads its partition in the same epoch', async (t) => {
  const changes = {
    none: () => undefined,
    closed: ({ service }) => service.close(),
    follows: ({ quorum }) => quorum.put(topicImage('__transaction_state', 1, { leader: -1, partitionEpoch: 1 })),
    reelected: ({ quorum }) => quorum.put(topicImage('__transaction_state', 1, { leaderEpoch: 4, partitionEpoch: 1 })),
  }
  await checkCombinations(t, { change: Object.keys(changes) }, async ({ change }) => {
    const f = await coordinating()
    await f.end('commit')
    await f.respond('NOT_ENOUGH_REPLICAS')
    changes[change](f)
    await turns(10)
    f.clock.advance(200)
    await turns()
    const epochs = f.sent.flatMap(({ markers }) => markers.map(({ coordinatorEpoch }) => coordinatorEpoch))
    deepStrictEqual(epochs, { none: [3, 3], reelected: [3, 4] }[change] ?? [3])
    deepStrictEqual(f.service.serves(0), change === 'none' || change === 'reelected')
  })
})

t.test('the completion of a transaction is retried after a pause while the disk is full', async (t) => {
  const { logs, clock, end, respond, states } = await coordinating()
  await end('abort')
  logs.state = 'full'
  await respond('NONE')
  logs.state = 'open'
  await turns()
  t.strictSame(states(), ['PrepareAbort'])
  clock.advance(1000)
  await turns()
  t.strictSame(states(), ['CompleteAbort'])
})

t.test('a pause delays commits but not aborts, and ongoing and prepared transactions count as open', async (t) => {
  const { service, clock, init, begin, states } = await coordinating()
  await init('empty')
  const [commit, abort] = [await begin('committed'), await begin('aborted')]
  const { timers } = clock
  service.commits.pause(1000).end()
  t.equal(clock.timers, timers, 'an ended pause has no timer')
  const pause = service.commits.pause(1000)
  const committed = watched(commit('commit'))
  await abort('abort')
  t.strictSame(states(), ['Empty', 'Ongoing', 'PrepareAbort'])
  t.strictSame(
    service.openProducers(0).map(({ producerId, isDecided }) => [producerId, isDecided]),
    [
      [1, false],
      [2, true],
    ],
  )
  t.equal(service.openProducers(1), undefined)
  pause.end()
  await turns()
  t.equal(committed.result().error, 'NONE')
})

t.test('a transactional id may have 32,767 bytes', async (t) => {
  const { init } = await coordinating()
  t.equal((await init('x'.repeat(32_767))).error, 'NONE')
  await assertRejects(t, init('ü'.repeat(16_384)), { error: 'INVALID_REQUEST' })
})

t.test('a running coordinator responds to pings and to markers, unless a newer request has arrived', async (t) => {
  const { service, topic, sent, init } = await coordinating()
  const local = await topic('local')
  const ask = (request) => service.handlePeerRequest(encodePeerRequest(request))
  const markers = [{ ...marker, partitions: [local, { ...local, partition: 1 }] }]
  const write = (number) => ask({ kind: 'markers', sender: 2, startedMs: 1, number, markers })
  t.strictSame(decodeErrors(await ask({ kind: 'ping' }), 0), [])
  t.strictSame(decodeErrors(await write(5), 2), ['NONE', 'UNKNOWN_TOPIC_OR_PARTITION'])
  await assertRejects(t, write(4), /a newer request/)
  void service.isKnownEverywhere()
  assertMatch(t, sent, [
    { nodeId: 2, kind: 'ping' },
    { nodeId: 3, kind: 'ping' },
  ])
  service.close()
  await assertRejects(t, ask({ kind: 'ping' }), /this node is stopping/)
  await assertRejects(t, init('x'), { error: 'NOT_COORDINATOR' })
})

t.test('a marker is acknowledged only if enough replicas are in sync and the write succeeds', async (t) => {
  const { broker, topic, logs } = await heldBroker()
  const write = async (partition) => (await broker.writeMarkers({ ...marker, partitions: [partition] }))[0].error
  const [orders, strict] = [
    await topic('orders'),
    await topic('strict', 1, { minInSyncReplicas: 2 }, { replicas: [1, 2] }),
  ]
  t.equal(await write(strict), 'NOT_ENOUGH_REPLICAS')
  t.equal(logs.log(strict).logEndOffset, 0)
  logs.state = 'full'
  t.equal(await write(orders), 'KAFKA_STORAGE_ERROR')
  t.equal(logs.log(orders).logEndOffset, 0)
  Object.assign(logs, { state: 'open', held: true })
  const writing = write(orders)
  logs.fail('full')
  t.equal(await writing, 'KAFKA_STORAGE_ERROR')
})

t.test(
  'a coordinator loads its partitions at startup, and renews a producer id whose epochs are used up',
  async (t) => {
    const first = await heldBroker()
    await first.topic('orders')
    const partition = await first.topic('__transaction_state')
    const transaction = {
      state: 'Empty',
      producerId: 77,
      producerEpoch: 32_766,
      previousProducerId: -1,
      nextProducerId: -1,
    }
    const value = { ...transaction, timeoutMs: 1000, partitions: [], lastUpdateMs: someTime, startMs: -1, version: 2 }
    await first.produce(partition, batchWith([encodeTransaction({ transactionalId: 'x', value })]))
    await first.broker.close()
    const { broker } = await brokerOver(first.logs.successor(), first.quorum)
    await turns(10)
    t.equal(broker.transactions.serves(0), true)
    const abort = { kind: 'endTransaction', transactionalId: 'x', ...transaction, outcome: 'abort', version: 2 }
    t.strictSame(await broker.transactions.handle(abort), { error: 'NONE', producerId: 0, producerEpoch: 0 })
  },
)

t.test('a closed coordinator leaves no timer for its markers', async (t) => {
  const { broker, clock, end, respond } = await coordinating()
  await end('commit')
  await respond('NOT_ENOUGH_REPLICAS')
  await broker.close()
  t.equal(clock.timers, 0)
})

t.test('a waiting request is rejected as soon as the broker loses contact with the controller', async (t) => {
  const { broker, topic, logs } = await heldBroker()
  await topic('__transaction_state', 1, {}, { replicas: [1, 2], elr: [2] })
  await turns()
  logs.held = true
  const start = { kind: 'initProducer', transactionalId: 'x', timeoutMs: 1000, producerId: -1, producerEpoch: -1 }
  const waiting = watched(broker.transactions.handle(start).catch(({ error }) => error))
  await turns()
  broker.leadership.contactChanged(true)
  await turns()
  t.equal(waiting.result(), 'NOT_COORDINATOR')
})
