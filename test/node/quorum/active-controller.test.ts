/** Tests the controller of a node against a fake replica: activation, responses, sessions and background work. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { configOf } from '../../../lib/config/resolve.ts'
import { initialFeatures } from '../../../lib/node/controller/features.ts'
import { PeerView } from '../../../lib/node/liveness/peer-view.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { ActiveController } from '../../../lib/node/quorum/active-controller.ts'
import { decodeOutcome, encodeOutcome } from '../../../lib/node/quorum/controller-codec.ts'
import { LogComparisons } from '../../../lib/node/quorum/log-comparisons.ts'
import { assertMatch, between, checkMatch } from '../../support/assertions.ts'
import { pausesBetween } from '../../support/backoff.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { Cluster, CountingRandom, noChange } from '../controller/cluster.ts'
import { plainBrokerHeartbeat } from '../controller/plain-requests.ts'
import { FakeReplica, recordingLogger, watch } from './fake-replica.ts'
import { create } from './quorum-world.ts'
import { Turns } from '../../../lib/io/turns.ts'

const activated = 'this node is the active controller'
const deactivated = 'this node is no longer the active controller'
const notActive = { kind: 'notActive' }
const bug = new Error('bug')
const bugLine = ['internal error in the active controller', { err: bug }]
const config = configOf({
  'broker.session.timeout.ms': '40000',
  'samsa.broker.disconnect.grace.ms': '1000',
  'leader.imbalance.check.interval.seconds': '10',
  'controller.quota.window.num': '3',
  'controller.quota.window.size.seconds': '2',
})

/** Three brokers. The epoch of each is its id minus one. */
const threeBrokers = () => new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }])
const peer = (nodeId, fields = {}) => ({ nodeId, incarnationId: `incarnation-${nodeId}`, ...fields })
const heartbeat = (brokerId, fields = {}) => ({
  ...plainBrokerHeartbeat,
  brokerId,
  brokerEpoch: brokerId - 1,
  metadataEndOffset: 100,
  ...fields,
})
const registration = (brokerId, incarnationId = 'new') => ({
  kind: 'registerBroker',
  brokerId,
  incarnationId,
  directoryId: `directory-${brokerId}`,
  endpoints: [],
  rack: 'a',
  keptLogs: true,
})

async function start({ image = threeBrokers().image, status = {}, budgetMs = 10, ...behavior } = {}) {
  const [clock, logger] = [new SimulatedClock(), recordingLogger()]
  const replica = Object.assign(new FakeReplica(status, image), behavior)
  const peerView = new PeerView(config['broker.session.timeout.ms'])
  const controller = new ActiveController(
    { nodeId: 1, config },
    { replica, peerView, clock, turns: new Turns(clock, budgetMs), logger, random: new CountingRandom() },
  )
  await turn()
  const send = async (request) => {
    const watched = watch(controller.request(request, 1000))
    await turn()
    return watched
  }
  return {
    clock,
    replica,
    controller,
    send,
    connect: (identity) => peerView.connected(identity),
    disconnect(nodeId) {
      peerView.failed({ nodeId, isRefused: false, registered: peer(nodeId).incarnationId }, clock.monotonic())
      controller.peerFailed()
    },
    /** Returns the error of a request, or else the kind of its outcome. */
    outcomeOf: (request) => send(request).then(({ result }) => result.error?.error ?? result.kind ?? result),
    takeLines: () => logger.lines.splice(0),
    takeMessages: () => logger.lines.splice(0).map(([message]) => message),
  }
}

/** A cluster in which partition a-0 has the replicas 2 and 3, and no leader. */
function leaderless(elr = []) {
  const cluster = threeBrokers()
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [2, 3] }] }])
  const { topicId } = cluster.image.topicsByName.get('a')
  const id = { topicId, partition: 0 }
  cluster.replay([{ ...noChange, ...id, leader: -1, isr: [], replicas: [2, 3, 9], elr }])
  const { leaderEpoch } = cluster.found('a')
  const report = (brokerId, logEndOffset = 5) => ({
    kind: 'reportLogs',
    brokerId,
    brokerEpoch: brokerId - 1,
    logs: [{ ...id, leaderEpoch, logEndOffset, highWatermark: 0, epochs: [{ epoch: 0, startOffset: 0 }] }],
  })
  return { cluster, image: cluster.image, id, report }
}

const leaderOf = (image) => image.topicsByName.get('a').partitions[0].leader

t.test('a controller that does not lead, or is closed, rejects requests and has no timers', async (t) => {
  const ends = {
    neverLed: () => {},
    lostLeadership: ({ replica }) => replica.loseLeadership(),
    resigned: ({ replica }) => replica.change({ role: 'resigned', isActive: false }),
    closed: ({ controller }) => controller.close(),
  }
  await checkCombinations(t, { end: Object.keys(ends) }, async ({ end }) => {
    const node = await start({ status: end === 'neverLed' ? { role: 'follower', isActive: false } : {} })
    ends[end](node)
    deepStrictEqual(node.clock.timers, 0)
    node.disconnect(2)
    deepStrictEqual(node.clock.timers, 0)
    for (const request of [create('a'), heartbeat(2), { kind: 'describeQuorum' }])
      deepStrictEqual((await node.send(request)).result, notActive)
    if (end === 'closed') deepStrictEqual(node.replica.listeners.size, 0)
    else deepStrictEqual(node.controller.describeQuorum(), undefined)
    node.replica.change({})
    deepStrictEqual(node.takeMessages(), end === 'neverLed' ? [] : [activated, deactivated])
  })
})

t.test('a new leader decides requests only after it has replayed its whole log', async (t) => {
  const { replica, controller, clock, send, takeLines } = await start({ status: { role: 'follower', isActive: false } })
  replica.change({ role: 'candidate' })
  replica.change({ role: 'leader' })
  const request = await send(heartbeat(2))
  t.equal(request.result, 'pending')
  t.strictSame({ logged: takeLines(), timers: clock.timers }, { logged: [], timers: 0 })
  replica.appendDirectly()
  replica.change({ isActive: true })
  await turn()
  const first = replica.latest
  replica.appendDirectly()
  replica.commit(first)
  await turn()
  t.strictSame({ result: request.result, logged: takeLines() }, { result: 'pending', logged: [] })
  replica.commit()
  await turn()
  t.strictSame(takeLines(), [[activated, { epoch: 5, endOffset: 6, topics: 0, brokers: 3 }]])
  t.equal(request.result.kind, 'answered')
  t.equal(controller.describeQuorum().leaderId, 1)
  controller.close()
  t.equal(replica.listeners.size, 0)
})

t.test('activation records that the replica has rejected are proposed again in the same epoch', async (t) => {
  const { replica, send } = await start({ image: emptyImage, acceptsProposals: false, commitsAtOnce: true })
  replica.acceptsProposals = true
  await send({ kind: 'describeQuorum' })
  t.strictSame(
    [...replica.image.features.keys()],
    initialFeatures().map(({ name }) => name),
  )
})

t.test('a controller that stops leading or is closed during its replay does not become active', async (t) => {
  await checkCombinations(t, { end: ['resigned', 'closed'] }, async ({ end }) => {
    const { replica, controller, clock, takeMessages } = await start({ status: { role: 'follower', isActive: false } })
    replica.appendDirectly()
    replica.change({ role: 'leader', isActive: true })
    if (end === 'closed') controller.close()
    else replica.change({ role: 'resigned', isActive: false })
    replica.commit()
    await turn()
    deepStrictEqual({ logged: takeMessages(), timers: clock.timers }, { logged: [], timers: 0 })
  })
})

t.test('each epoch is activated once, without waiting for a request', async (t) => {
  const { replica, clock, send, takeMessages } = await start()
  const { timers } = clock
  t.strictSame(takeMessages(), [activated])
  replica.appendDirectly()
  replica.change({})
  const request = await send(heartbeat(2))
  t.equal(request.result, 'pending', 'a request waits for a voter change')
  replica.commit()
  await turn()
  t.strictSame({ kind: request.result.kind, logged: takeMessages() }, { kind: 'answered', logged: [] })
  replica.change({ epoch: 7 })
  t.strictSame(takeMessages(), [deactivated])
  await turn()
  t.strictSame(takeMessages(), [activated])
  t.equal(clock.timers, timers, 'the background work of the new epoch replaces that of the old one')
})

t.test('a request is not decided in a state that the replica has left before it notifies its listeners', async (t) => {
  await checkCombinations(t, { status: [{ epoch: 7 }, { role: 'resigned', isActive: false }] }, async ({ status }) => {
    const { replica, clock, outcomeOf } = await start({ commitsAtOnce: true })
    const { timers } = clock
    replica.listeners.clear()
    replica.change(status)
    deepStrictEqual(await outcomeOf(create('a')), status.epoch === 7 ? 'answered' : 'notActive')
    deepStrictEqual({ epoch: replica.image.epoch, timers: clock.timers }, { epoch: status.epoch ?? 1, timers })
  })
})

t.test('the first controller writes the bootstrap records, and decides requests before their commit', async (t) => {
  const { replica, send } = await start({ image: emptyImage })
  assertMatch(t, replica.latest, { endOffset: 1, features: { size: initialFeatures().length } })
  await send(registration(2))
  t.equal(replica.latest.endOffset, 2)
  const refusing = await start({ image: emptyImage, acceptsProposals: false })
  t.strictSame(refusing.takeMessages(), [activated, deactivated])
})

t.test('a response waits for the commit of all earlier decisions, except for an idle heartbeat', async (t) => {
  const cases = [
    { request: create('b'), kind: 'answered', appends: true },
    { request: heartbeat(2, { wantFence: true }), kind: 'answered', appends: true },
    { request: { ...create('b'), validateOnly: true }, kind: 'answered', appends: false },
    { request: { kind: 'unregisterBroker', brokerId: 9 }, kind: 'refused', appends: false },
  ]
  await checkCombinations(t, { row: cases, end: ['commit', 'loss', 'bug'] }, async ({ row, end }) => {
    const { replica, send, takeMessages } = await start()
    await send(create('a'))
    deepStrictEqual((await send({ kind: 'describeQuorum' })).result.kind, 'answered')
    const [idle, request] = [await send(heartbeat(3)), await send(row.request)]
    checkMatch(
      { idle, request },
      { idle: { result: { kind: 'answered', endOffset: 0 } }, request: { result: 'pending' } },
    )
    deepStrictEqual(takeMessages(), [activated])
    if (end === 'commit') replica.commit()
    else if (end === 'loss') replica.loseLeadership()
    else replica.failWaits(bug)
    await turn()
    if (end === 'bug') return deepStrictEqual(request.result, bug)
    if (end === 'loss') return deepStrictEqual(request.result, { kind: row.appends ? 'unknown' : 'notActive' })
    checkMatch(request.result, { kind: row.kind, endOffset: row.appends ? 6 : 5 })
    deepStrictEqual(takeMessages(), row.request.wantFence ? ['broker fenced'] : [])
  })
})

t.test('a decision that the replica does not accept has no effect', async (t) => {
  const { replica, send } = await start({ acceptsProposals: false, commitsAtOnce: true })
  for (const request of [create('a'), heartbeat(2, { wantFence: true })])
    t.strictSame((await send(request)).result, notActive)
  replica.acceptsProposals = true
  assertMatch(t, (await send(create('a'))).result, { endOffset: 5, response: { topics: [{ failed: undefined }] } })
  replica.propose = () => {
    throw bug
  }
  t.equal((await send(create('b'))).result, bug, 'a bug is not reported as a rejection')
})

t.test('changes of brokers are logged, and a session starts with the registration', async (t) => {
  const { clock, outcomeOf, takeLines } = await start({ image: new Cluster([]).image, commitsAtOnce: true })
  takeLines()
  await outcomeOf(registration(2))
  t.equal(await outcomeOf(registration(2, 'other')), 'DUPLICATE_BROKER_REGISTRATION')
  await outcomeOf(heartbeat(2))
  await outcomeOf({ kind: 'allocateProducerIds', brokerId: 2, brokerEpoch: 1 })
  await clock.pass(39_999)
  const broker = { brokerId: 2, brokerEpoch: 1 }
  t.strictSame(takeLines(), [
    ['broker registered', { ...broker, rack: 'a' }],
    ['broker unfenced', { ...broker, reason: undefined }],
  ])
  await clock.pass(1)
  await outcomeOf({ kind: 'unregisterBroker', brokerId: 2 })
  t.strictSame(takeLines(), [
    ['broker fenced', { ...broker, reason: 'sessionTimeout' }],
    ['broker unregistered', broker],
  ])
})

t.test('a broker is fenced if it does not reconnect within the grace period', async (t) => {
  const { clock, connect, disconnect, takeLines } = await start({ commitsAtOnce: true })
  takeLines()
  for (const id of [2, 3]) disconnect(id)
  await clock.pass(999)
  connect(peer(3))
  t.strictSame(takeLines(), [])
  await clock.pass(1)
  t.strictSame(takeLines(), [['broker fenced', { brokerId: 2, brokerEpoch: 1, reason: 'connectionLost' }]])
})

t.test(
  'a revocation outlasts the leases of a replaced controller, whose own ends early only if it is known',
  async (t) => {
    const resignsMs = 1.5 * config['controller.quorum.fetch.timeout.ms']
    for (const [epochsBetween, ownMs] of [
      [0, 40_000],
      [1, 40_000 + resignsMs],
    ]) {
      const following = { role: 'follower', isActive: false, epoch: 3, leader: { id: 3 } }
      const { replica, send } = await start({ status: following, commitsAtOnce: true })
      replica.change({ role: 'leader', isActive: true, epoch: 4 + epochsBetween, leader: { id: 1 } })
      const { result } = await send({ kind: 'deleteTopics', topicIds: [] })
      const { leases } = decodeOutcome('deleteTopics', encodeOutcome('deleteTopics', result))
      t.strictSame(leases, [
        { brokerId: 1, leftMs: 40_000 + resignsMs },
        { brokerId: 2, leftMs: 40_000 + resignsMs },
        { brokerId: 3, leftMs: ownMs },
      ])
    }
  },
)

t.test('no timer is spent on the session of an unregistered broker', async (t) => {
  const { clock, disconnect, outcomeOf } = await start({ commitsAtOnce: true })
  await outcomeOf({ kind: 'unregisterBroker', brokerId: 2 })
  await clock.pass(2000)
  disconnect(2)
  await clock.step()
  t.equal(clock.monotonic(), 10_000, 'the next timer balances leaders')
})

t.test('a bug in background work is logged', async (t) => {
  const fenced = new Cluster([{ id: 2, fenced: true }]).image
  const cases = {
    fencing: { image: threeBrokers().image, disconnects: true, withinMs: 1000, lines: [bugLine] },
    noFencing: { image: fenced, disconnects: true, withinMs: 1000, lines: [] },
    balancing: { image: fenced, withinMs: 10_000, lines: [bugLine] },
    logComparison: { image: leaderless().image, withinMs: 1000, lines: [bugLine] },
  }
  await checkCases(t, cases, async ({ image, disconnects, withinMs, lines }) => {
    const { replica, disconnect, clock, takeLines } = await start({ image })
    takeLines()
    replica.committed = () => Promise.reject(bug)
    if (disconnects) disconnect(2)
    await clock.pass(withinMs)
    deepStrictEqual(takeLines().slice(0, 1), lines)
  })
  t.strictSame((await start({ committed: () => Promise.reject(bug) })).takeLines(), [bugLine], 'in the activation')
})

t.test('a broker of an earlier release may not register or be unfenced, but may shut down', async (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2, fenced: true }])
  cluster.replay([{ type: 'featureLevel', name: 'transaction.version', level: 2 }])
  const cases = [
    { request: registration(2), isChecked: true },
    { request: heartbeat(2), isChecked: true },
    { request: heartbeat(2, { wantShutDown: true }), isChecked: false },
    { request: { kind: 'unregisterBroker', brokerId: 2 }, isChecked: false },
  ]
  await checkCombinations(t, { row: cases, isConnected: booleans }, async ({ row, isConnected }) => {
    const { connect, disconnect, outcomeOf } = await start({ image: cluster.image, commitsAtOnce: true })
    connect(peer(2, { metadataVersion: 2 }))
    if (!isConnected) disconnect(2)
    deepStrictEqual(await outcomeOf(row.request), row.isChecked && isConnected ? 'UNSUPPORTED_VERSION' : 'answered')
  })
})

t.test('records of a new version are not written until all nodes can read them', async (t) => {
  const { connect, outcomeOf } = await start({ commitsAtOnce: true })
  const request = { kind: 'alterQuotas', changes: [{ entity: { user: 'u' }, key: 'producer_byte_rate', value: 1 }] }
  t.equal(await outcomeOf(request), 'UNSUPPORTED_VERSION')
  for (const id of [2, 3]) connect(peer(id, { metadataVersion: 3 }))
  t.equal(await outcomeOf(request), 'answered')
})

t.test('the burst of a mutation quota is its rate times the length of all windows', async (t) => {
  const { send } = await start()
  const { result } = await send({ kind: 'countChanges', scope: 'u', limit: 10, partitions: [60, 5, 1], refuses: true })
  t.strictSame(result.response, { accepted: [true, true, false], pauseMs: 500 })
})

t.test('the replica with the longest log is elected once all have reported, or after five seconds', async (t) => {
  const { image, report } = leaderless()
  const reported = await start({ image, commitsAtOnce: true })
  await reported.send(report(2))
  t.equal(leaderOf(reported.replica.image), -1)
  await reported.send(report(3, 6))
  t.equal(leaderOf(reported.replica.image), 3)
  const { clock, replica } = await start({ image, commitsAtOnce: true })
  await clock.until('an election', () => leaderOf(replica.image) !== -1)
  assertMatch(t, clock.monotonic(), between(5000, 6000))
})

t.test('only an unclean election waits for log reports, and only for a few seconds', async (t) => {
  const { image, report } = leaderless([9])
  const choices = { election: ['unclean', 'preferred'], event: ['none', 'reports', 'loss'] }
  await checkCombinations(t, choices, async ({ election, event }) => {
    const { clock, replica, send, outcomeOf } = await start({ image, commitsAtOnce: true })
    const request = await send({ kind: 'electLeaders', election, partitions: null })
    deepStrictEqual(await outcomeOf(heartbeat(2)), 'answered')
    if (event === 'reports') for (const id of [2, 3]) await send(report(id, id))
    if (event === 'loss') replica.loseLeadership()
    await clock.until('a response', () => request.result !== 'pending')
    const expected = {
      none: { kind: 'answered', leader: 2, at: between(1500, 5000) },
      reports: { kind: 'answered', leader: 3, at: between(0, 1000) },
      loss: { kind: 'notActive', leader: -1, at: between(0, 1000) },
    }
    const outcome = { kind: request.result.kind, leader: leaderOf(replica.image), at: clock.monotonic() }
    checkMatch(outcome, election === 'preferred' ? { leader: -1, at: 0 } : expected[event])
  })
})

t.test('an unclean election that arrives before the activation also waits for log reports', async (t) => {
  const { clock, replica, send } = await start({ ...leaderless([9]), status: { isActive: false }, commitsAtOnce: true })
  const request = await send({ kind: 'electLeaders', election: 'unclean', partitions: null })
  replica.change({ isActive: true })
  await clock.until('a response', () => request.result !== 'pending')
  assertMatch(t, clock.monotonic(), between(1500, 5000))
})

t.test('a change of the metadata that makes a log comparison necessary starts one', async (t) => {
  const { clock, replica, send } = await start({ ...leaderless([9]), commitsAtOnce: true })
  await clock.pass(1000)
  t.equal(leaderOf(replica.image), -1)
  const changes = [{ name: 'unclean.leader.election.enable', operation: 'set', value: 'true' }]
  await send({ kind: 'alterConfigs', resources: [{ resourceType: 'topic', resourceName: 'a', changes }] })
  await clock.pass(7000)
  t.equal(leaderOf(replica.image), 2)
})

t.test('logs are compared repeatedly while that is pending, and obsolete reports are discarded', async (t) => {
  const { image: pending, id, report } = leaderless()
  const nextImages = { deleted: threeBrokers().image, inactive: undefined, ended: pending }
  await checkCombinations(t, { event: Object.keys(nextImages) }, async ({ event }) => {
    const [clock, times] = [new SimulatedClock(), []]
    let image = pending
    const compare = () => times.push(clock.monotonic())
    const comparisons = new LogComparisons({ clock, config, image: () => image, compare })
    comparisons.receive(image, report(2))
    comparisons.schedule()
    comparisons.schedule()
    await clock.until('two comparisons', () => times.length === 2, 2000)
    deepStrictEqual(comparisons.reportsOf(pending, id).logOf(2), report(2).logs[0])
    image = nextImages[event]
    if (event === 'ended') comparisons.end()
    await clock.pass(2000)
    checkMatch({ pauses: pausesBetween(times), timers: clock.timers }, { pauses: [between(50, 1000)], timers: 0 })
    deepStrictEqual(comparisons.reportsOf(pending, id).logOf(2) === undefined, event !== 'inactive')
    image = pending
    comparisons.schedule()
    await clock.until('the comparisons to resume', () => times.length === 3, 1000)
  })
})

/** Starts a controller whose decisions take one turn of the event loop for each step, and 100 partitions. */
async function slowController() {
  const cluster = threeBrokers()
  cluster.create([{ name: 'a', partitions: 100, replicationFactor: 3 }])
  const node = await start({ image: cluster.image, budgetMs: 0, commitsAtOnce: true })
  const finished = []
  const request = (name, sent) => node.controller.request(sent, 1000).then((outcome) => (finished.push(name), outcome))
  await request('activation', heartbeat(1))
  finished.length = 0
  return { ...node, request, finished }
}

const largeCreation = (name) => {
  const { topics, ...request } = create(name)
  return { ...request, topics: [{ ...topics[0], partitions: 100 }] }
}
const fencing = { kind: 'fenceBroker', brokerId: 2, brokerEpoch: 1, reason: 'sessionTimeout' }

t.test('a heartbeat does not wait for a long decision, and a fencing overtakes waiting clients', async (t) => {
  const { request, finished } = await slowController()
  await Promise.all([
    request('first topic', largeCreation('b')),
    request('second topic', largeCreation('c')),
    request('fencing', fencing),
    request('heartbeat', heartbeat(3)),
  ])
  t.strictSame(finished, ['heartbeat', 'first topic', 'fencing', 'second topic'])
})

t.test('the lease of a broker is not renewed while the controller is deciding to fence that broker', async (t) => {
  const { request, finished, takeMessages } = await slowController()
  takeMessages()
  await Promise.all([request('fencing', fencing), request('heartbeat', heartbeat(2))])
  t.strictSame(finished, ['fencing', 'heartbeat'])
  t.strictSame(takeMessages(), ['broker fenced', 'broker unfenced'])
})

t.test('a long decision is repeated if the log has changed meanwhile, and dropped if leadership is lost', async (t) => {
  const { request, replica } = await slowController()
  const creation = request('topic', largeCreation('b'))
  await turn()
  replica.appendDirectly()
  replica.commit()
  t.equal((await creation).kind, 'answered')
  t.equal(replica.image.topicsByName.get('b').partitions.length, 100)

  const second = request('topic', largeCreation('c'))
  await turn()
  replica.loseLeadership()
  t.strictSame(await second, notActive)
  t.equal(replica.latest.topicsByName.has('c'), false)
})
