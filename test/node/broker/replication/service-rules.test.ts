/** Tests how the replication service routes replicas to fetchers and sessions, and applies the throttles. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { decodeRequest, encodeRequest, encodeResponse } from '../../../../lib/node/broker/replication/replica-codec.ts'
import { ReplicationService } from '../../../../lib/node/broker/replication/replication-service.ts'
import { decodeAcks, encodePushHeader } from '../../../../lib/node/broker/replication/stream-frames.ts'
import { emptyImage } from '../../../../lib/node/metadata/image.ts'
import { PeerError } from '../../../../lib/node/rpc/types.ts'
import { keepingLogger } from '../../../storage/stores.ts'
import { assertMatch, between } from '../../../support/assertions.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { turns } from '../fixture.ts'
import { at, batchBytes, drainReferences, FakeReplica } from './fake-replica.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'

const limits = { maxWaitMs: 500, maxBytes: 1 << 20, maxPartitionBytes: 1 << 20 }
const link = { unsentBytes: 0, sendFrames() {} }

/** Creates the service of node 1 with two partitions. Its fetches stay in flight until the test responds. */
function replicating({ throttled = {}, isr = [], rate = batchBytes } = {}) {
  const [clock, logger, requests, listeners] = [new SimulatedClock(), keepingLogger(), [], new Set()]
  const replicas = [0, 1].map((partition) => new FakeReplica(partition))
  const brokers = new Map([[2, { endpoints: [{ listener: 'PEER', host: 'two', port: 9 }] }]])
  const topicsById = new Map([[replicas[0].topicPartition.topicId, { partitions: [{ isr }, { isr }] }]])
  const configsOf = (sides) =>
    new Map([
      [
        'topic/orders',
        new Map(Object.entries(sides).map(([side, list]) => [`${side}.replication.throttled.replicas`, list])),
      ],
    ])
  const subscribe = (listener) => (listeners.add(listener), () => listeners.delete(listener))
  const metadata = { image: { ...emptyImage, brokers, topicsById, configs: configsOf(throttled) }, subscribe }
  const request = (to, _service, payload) =>
    new Promise((resolve, reject) => requests.push({ to, resolve, reject, ...decodeRequest(payload) }))
  const settings = {
    ...limits,
    maxBackoffMs: 100,
    maxTimeoutMs: 1000,
    leaderRate: rate,
    followerRate: rate,
    throttleWindowMs: 1000,
  }
  const service = new ReplicationService(
    { nodeId: 1, brokerEpoch: 1, peerListener: 'PEER', settingsOf: () => settings },
    { peers: { request }, clock, logger, metadata, findReplica: ({ partition }) => replicas[partition] },
  )
  const follow = (replica, leader, position = at(0)) => {
    replica.next = leader && { leader, position }
    service.scheduleFetch(replica)
    return turns(2)
  }
  /** Responds with one batch for each of the partitions. */
  const respond = ({ request, resolve }, partitions = [0], unknown = false) => {
    const result = { kind: 'records', endOffset: 1, highWatermark: 0, logStartOffset: 0 }
    const results = partitions.map((partition) => ({ key: new FakeReplica(partition), response: { ...at(0), result } }))
    resolve(encodeResponse({ ...request, unknown, partitions: results }, () => [Buffer.alloc(batchBytes)]))
    return turns(2)
  }
  const push = (handle, fetchOffset = 0) => {
    const frame = encodePushHeader({ handle, fetchOffset, highWatermark: 0, logStartOffset: 0 })
    service.streamFrame({ nodeId: 2 }, frame.subarray(4), link)
  }
  const fetchFrom = (nodeId, position = at(0), sequence = 0) => {
    const request = {
      brokerEpoch: 1,
      sessionId: 1,
      sequence,
      seen: -1,
      changed: [{ key: replicas[0], position }],
      forgotten: [],
    }
    return service.request({ nodeId }, encodeRequest(request, limits, [1]), link).catch(({ message }) => message)
  }
  const throttle = (sides, changed = ['topic/orders']) => {
    metadata.image = { ...metadata.image, configs: configsOf(sides) }
    for (const listener of listeners) listener({ configs: new Set(changed) }, metadata.image)
  }
  const stateFor = (nodeId) => service.sendStateOf(replicas[0].topicPartition, nodeId)
  return { service, clock, logger, requests, listeners, replicas, follow, respond, push, fetchFrom, throttle, stateFor }
}

/** Describes a request as its receiver, and the partitions that it adds or removes. */
const summary = ({ to, request }) =>
  [
    to.nodeId,
    ...request.changed.map(({ key }) => `+${key.partition}`).sort(),
    ...request.forgotten.map((key) => `-${key.partition}`),
  ].join(' ')

t.test('a fetch goes to the peer listener of the leader, and only the first one has the limits', async (t) => {
  const { service, replicas, requests, follow } = replicating()
  const following = follow(replicas[0], 2)
  t.equal(service.activity.isSendScheduled, true)
  await following
  t.equal(service.activity.isSendScheduled, false)
  await follow(replicas[1], 2)
  t.strictSame(requests.map(summary), ['2 +0', '2 +1'])
  const to = { address: 'two:9' }
  assertMatch(t, requests[0], { to, limits })
  assertMatch(t, requests[1], { to, limits: undefined })
})

t.test(
  'a replica that pauses, is removed or has a new leader leaves the session, and gets nothing from it',
  async (t) => {
    const changes = {
      pauses: ({ follow, replicas }) => follow(replicas[0], undefined),
      moves: ({ follow, replicas }) => follow(replicas[0], 3),
      removed: ({ service, replicas }) => (service.scheduleFetch(replicas[0]), service.remove(replicas[0]), turns(2)),
    }
    await checkCombinations(t, { change: Object.keys(changes) }, async ({ change }) => {
      const node = replicating()
      const { replicas, requests, follow, respond, push } = node
      void follow(replicas[1], 2)
      await follow(replicas[0], 2)
      await changes[change](node)
      deepStrictEqual(requests.map(summary).sort(), ['2 +0 +1', '2 -0', ...(change === 'moves' ? ['3 +0'] : [])])
      push(requests[0].handles[1])
      await respond(requests[0], [0, 1, 7])
      deepStrictEqual(
        replicas.map(({ applied }) => applied),
        [change === 'pauses' ? [1] : [], [1]],
      )
    })
  },
)

t.test('a stream ends with its session, and a replica that pauses or is removed accepts no more pushes', async (t) => {
  const causes = {
    nothing: () => undefined,
    unknown: ({ respond, requests }) => respond(requests[0], [], true),
    failed: ({ requests }) => (requests[0].reject(new PeerError('timeout', 'lost')), turns(2)),
    removed: ({ service, replicas }) => service.remove(replicas[0]),
    closed: ({ service }) => service.close(),
  }
  await checkCombinations(t, { cause: Object.keys(causes), isActive: booleans }, async ({ cause, isActive }) => {
    const node = replicating()
    await node.follow(node.replicas[0], 2)
    const [handle] = node.requests[0].handles
    if (isActive) node.push(handle)
    await causes[cause](node)
    node.replicas[0].applied.length = 0
    node.push(handle)
    deepStrictEqual(node.replicas[0].applied, cause === 'nothing' || (cause === 'failed' && !isActive) ? [0] : [])
  })
})

t.test('a closed service leaves no timer, subscription or pending request, and ignores late responses', async (t) => {
  await checkCombinations(t, { outcome: ['response', 'failure', 'backoff', 'storing'] }, async ({ outcome }) => {
    const { service, clock, listeners, replicas, requests, follow, respond, fetchFrom } = replicating()
    await follow(replicas[1], 2)
    const fail = () => (requests[0].reject(new PeerError('timeout', 'lost')), turns(2))
    if (outcome === 'backoff') await fail()
    if (outcome === 'storing') await respond(requests[0], [1])
    const pending = fetchFrom(3)
    service.close()
    if (outcome === 'response') await respond(requests[0], [1])
    if (outcome === 'failure') await fail()
    await follow(replicas[0], 4)
    deepStrictEqual(await pending, 'the connection was closed')
    deepStrictEqual(await fetchFrom(3), 'this node is stopping')
    deepStrictEqual(requests.slice(1), [], 'no fetch is sent')
    const left = { timers: clock.timers, listeners: listeners.size, sessions: service.activity.sessions.size }
    deepStrictEqual(left, { timers: 0, listeners: 0, sessions: 0 })
    deepStrictEqual(replicas[1].applied, outcome === 'storing' ? [1] : [])
  })
})

t.test('a pooled response is released once it has been applied', async (t) => {
  const { replicas, requests, follow } = replicating()
  await follow(replicas[0], 2)
  const [{ request, resolve }] = requests
  const { header } = encodeResponse({ ...request, unknown: false, partitions: [] }, () => [])
  const pooled = new FakeReplica().store()
  resolve({ header: pooled.subarray(0, header.copy(pooled)), attachments: [] })
  await turns(2)
  t.equal(drainReferences(pooled), 0)
})

t.test('only a listed follower outside the ISR uses up the throttle, and waits until it refills or ends', async (t) => {
  const choices = { list: ['', '0:1', '1:1'], isr: [[], [1]], end: ['refills', 'lifted', 'removed', 'closed'] }
  await checkCombinations(t, choices, async ({ list, isr, end }) => {
    const node = replicating({ throttled: { follower: list }, isr })
    const { service, clock, replicas, requests } = node
    await node.follow(replicas[0], 2)
    replicas[0].next.position = at(1)
    await node.respond(requests[0])
    const waits = list === '0:1' && isr.length === 0
    deepStrictEqual(requests.slice(1).map(summary), waits ? [] : ['2 +0'])
    deepStrictEqual(service.activity.fetchers.get(2).unstoredBytes, 0)
    if (!waits) return
    if (end === 'lifted') node.throttle({})
    if (end === 'removed') service.remove(replicas[0])
    if (end === 'closed') service.close()
    if (end === 'lifted' || end === 'closed') deepStrictEqual(clock.timers, 0)
    else await clock.pass(200)
    await turns(2)
    deepStrictEqual(requests.slice(1).map(summary), end === 'refills' || end === 'lifted' ? ['2 +0'] : [])
  })
})

t.test('an exhausted follower throttle neither delays other partitions nor is charged for them', async (t) => {
  for (const first of [0, 1]) {
    const { replicas, requests, follow, respond } = replicating({ throttled: { follower: '0:1' } })
    await follow(replicas[first], 2)
    replicas[first].next.position = at(1)
    await respond(requests[0], [first])
    await follow(replicas[1 - first], 2)
    t.equal(summary(requests.at(-1)), `2 +${1 - first}`)
  }
})

t.test('a leader throttles only listed replicas for followers outside the ISR, which get no stream', async (t) => {
  await checkCombinations(t, { list: ['', '0:1', '1:1'], isr: [[], [2]] }, async ({ list, isr }) => {
    const { replicas, fetchFrom, throttle, stateFor } = replicating({ isr, rate: 0 })
    void fetchFrom(2)
    await turns(2)
    throttle({ leader: '*' }, [])
    deepStrictEqual(stateFor(2), 'streaming', 'the configs have not changed')
    throttle({ leader: list })
    deepStrictEqual(stateFor(2), list === '' ? 'streaming' : 'ready')
    replicas[0].store()
    void fetchFrom(2, at(0), 1)
    await turns(2)
    deepStrictEqual(stateFor(2), list === '0:1' && isr.length === 0 ? 'throttled' : 'streaming')
    throttle({})
    await turns(2)
    deepStrictEqual(stateFor(2), 'streaming')
  })
})

t.test('a removal or a disconnect affects only its own streams and sessions', async (t) => {
  const { service, replicas, fetchFrom, stateFor } = replicating()
  const pending = [2, 3].map((nodeId) => fetchFrom(nodeId))
  await turns(2)
  replicas[0].allowsStreams = false
  void fetchFrom(4)
  await turns(2)
  t.equal(service.activity.responding.size, 0)
  void fetchFrom(2, at(0), 1)
  for (const nodeId of [2, 9]) service.disconnected(nodeId)
  await pending[0]
  t.strictSame([2, 3, 4].map(stateFor), [undefined, 'streaming', 'idle'])
  t.equal(service.activity.responding.size, 0)
  service.remove(replicas[0])
  t.strictSame([3, 4].map(stateFor), ['ready', 'ready'])
})

t.test('an unexpected error in a fetch is logged, and its message is not sent to the follower', async (t) => {
  const { logger, replicas, fetchFrom } = replicating()
  replicas[0].updateFollower = undefined
  t.equal(await fetchFrom(2), 'the leader failed to respond')
  assertMatch(t, logger.lines, [{ level: 'error' }])
})

t.test('a throttled follower waits again each time that it has used up the rate', async (t) => {
  const { clock, replicas, requests, follow, respond } = replicating({ throttled: { follower: '*' } })
  await follow(replicas[0], 2)
  const times = []
  for (let offset = 1; offset <= 2; offset++) {
    replicas[0].next.position = at(offset)
    await respond(requests.at(-1))
    await clock.step()
    await turns(2)
    times.push({ at: clock.monotonic(), requests: requests.length })
  }
  // The burst and the rate are one batch per second.
  assertMatch(t, times, [
    { at: between(1, 200), requests: 2 },
    { at: between(990, 1200), requests: 3 },
  ])
})

t.test('pushes continue from the epoch of the previous batch, and are acknowledged together', async (t) => {
  const { service, replicas, requests, follow } = replicating()
  const [replica, epochs, acks] = [replicas[0], [], []]
  replica.applyResponse = ({ lastFetchedEpoch, result }) => {
    epochs.push(lastFetchedEpoch)
    replica.next.position = at(result.endOffset)
  }
  await follow(replica, 2)
  const [handle] = requests[0].handles
  const link = { sendFrames: ([frame]) => acks.push(decodeAcks(frame.subarray(4))) }
  for (const fetchOffset of [0, 1]) {
    const batch = tinyBatch({ base: fetchOffset, epoch: 5 })
    const header = encodePushHeader({ handle, fetchOffset, highWatermark: 0, logStartOffset: 0, batch })
    service.streamFrame({ nodeId: 2 }, Buffer.concat([header.subarray(4), batch]), link)
  }
  await turns(2)
  t.strictSame({ epochs, acks }, { epochs: [1, 5], acks: [[{ handle, heldEndOffset: 2 }]] })
})

t.test('a replica that resumes after a pause ends the backoff of its fetcher', async (t) => {
  const { replicas, requests, follow } = replicating()
  await follow(replicas[0], 2)
  requests[0].reject(new PeerError('timeout', 'lost'))
  await follow(replicas[0], undefined)
  await follow(replicas[0], 2)
  t.strictSame(requests.map(summary), ['2 +0', '2 +0'])
})

t.test('two requests that fail together cause one backoff', async (t) => {
  const { clock, replicas, requests, follow } = replicating()
  for (const replica of replicas) await follow(replica, 2)
  for (const { reject } of requests) reject(new PeerError('timeout', 'lost'))
  await turns(2)
  t.strictSame({ requests: requests.length, timers: clock.timers }, { requests: 2, timers: 1 })
})
