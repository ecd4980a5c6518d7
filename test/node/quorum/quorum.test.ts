/** Tests how a node sends and receives controller requests, against a fake replica, controller and network. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { decodeOutcome, encodeRequest, requestKinds } from '../../../lib/node/quorum/controller-codec.ts'
import { isAllowed } from '../../../lib/node/quorum/allowed-requests.ts'
import { noMajority } from '../../../lib/node/quorum/no-majority.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { deferred } from '../../../storage/deferred.ts'
import { assertRejects, assertThrows, between, checkMatch } from '../../support/assertions.ts'
import { checkBackoff, pausesBetween } from '../../support/backoff.ts'
import { checkCases, checkCombinations } from '../../support/combinations.ts'
import { answered, never, quorumOf, unregister } from './fake-quorum.ts'
import { voters, watch } from './fake-replica.ts'
import { refusal } from './quorum-world.ts'

const following = { role: 'follower', leader: voters[1] }
const failWith = (kind) => () => Promise.reject(new PeerError(kind, 'no route'))

t.test('events of peers reach the replica and the view', async (t) => {
  const { quorum, told } = quorumOf({})
  const peer = { nodeId: 2 }
  quorum.handlers.connected(peer)
  t.strictSame([...quorum.peerView.peers.values()], [peer])
  quorum.handlers.message(peer, 'raft', 'payload')
  quorum.handlers.message(peer, 'other', 'ignored')
  quorum.handlers.disconnected(2)
  t.strictSame(told.replica, { connected: [2], message: [peer, 'payload'], disconnected: [2] })
  t.strictSame([...quorum.peerView.peers.values()], [])
  await assertRejects(t, quorum.handlers.request(peer, 'other', {}), /no handler for requests to other/)
  t.equal(quorum.describeIfLeader(), 'the view')
})

t.test('a voter is unreachable after a failure, until that evidence has expired on a follower', async (t) => {
  const { quorum, replica, clock } = quorumOf(following)
  const reachable = () => quorum.status().voters.flatMap(({ id, reachable }) => (reachable ? id : []))
  quorum.handlers.connected({ nodeId: 2 })
  quorum.handlers.disconnected(3)
  t.strictSame(reachable(), [1, 2])
  clock.advance(2000)
  t.strictSame(reachable(), [1, 2, 3], 'a follower has no reason to reconnect')
  replica.change({ leader: undefined })
  t.strictSame(reachable(), [1, 2], 'without a leader, the node is still trying')
  t.equal(noMajority([]), undefined, 'a node that knows no voters blames none')
})

t.test('closing ends the current waits, then closes the controller, and waits for the replica', async (t) => {
  const { quorum, replica, clock, told } = quorumOf({ leader: undefined })
  const request = watch(refusal(quorum.request(unregister)))
  const { promise, resolve } = deferred()
  replica.close = () => promise
  let wasControllerOpen
  quorum.beforeClose(() => (wasControllerOpen = told.controller.close === undefined))
  const closing = watch(quorum.close())
  await turn()
  t.strictSame(
    { wasControllerOpen, controller: told.controller },
    { wasControllerOpen: true, controller: { close: [] } },
  )
  t.equal(closing.result, 'pending')
  t.equal(request.result, 'NOT_CONTROLLER: node 1 is stopping')
  t.strictSame({ timers: clock.timers, listeners: replica.listeners.size }, { timers: 0, listeners: 0 })
  resolve()
  await turn()
  t.equal(closing.result, undefined)
  const resigning = watch(quorum.resign(1000))
  await turn()
  t.equal(resigning.result, undefined, 'no new wait starts')
})

t.test('closing fails a request that is in its backoff', async (t) => {
  const { quorum, replica } = quorumOf(following, failWith('busy'))
  const request = refusal(quorum.request(unregister))
  await turn()
  replica.change({ leader: undefined })
  await quorum.close()
  t.equal(await request, 'NOT_CONTROLLER: node 1 is stopping')
})

t.test('a wait for a leader leaves nothing behind', async (t) => {
  const { quorum, replica, clock } = quorumOf({ leader: undefined })
  const after = clock.after.bind(clock)
  let cancellations = 0
  clock.after = (ms, call) => {
    const timer = after(ms, call)
    return { cancel: () => timer.cancel(cancellations++) }
  }
  const request = watch(quorum.request(unregister))
  replica.change({ leader: voters[0] })
  await turn()
  t.strictSame(request.result, {})
  t.strictSame({ timers: clock.timers, listeners: replica.listeners.size }, { timers: 0, listeners: 0 })
  cancellations = 0
  await quorum.close()
  t.equal(cancellations, 0, 'the quorum no longer refers to the wait')
})

t.test(
  'the controller gets slightly less time than the request has, so that its response arrives in time',
  async (t) => {
    const choices = { status: [{}, following], timeoutMs: [150, 2000, 30_000] }
    await checkCombinations(t, choices, async ({ status, timeoutMs }) => {
      const { quorum, clock, sent } = quorumOf(status)
      await clock.pass(70)
      watch(quorum.request(unregister, timeoutMs))
      checkMatch(timeoutMs - sent[0].timeoutMs, between(1, Math.min(timeoutMs / 4, 1000)), 'margin')
    })
  },
)

t.test('requests go to the address of the leader, and all but describeQuorum are numbered', async (t) => {
  await checkCombinations(t, { address: ['n2:1', ''] }, ({ address }) => {
    const { quorum, sent } = quorumOf({ ...following, leader: { id: 2, address } })
    for (const request of [unregister, { kind: 'describeQuorum' }, unregister]) watch(quorum.request(request))
    const expected = { to: { nodeId: 2, address: address || undefined }, attachments: [] }
    checkMatch(
      sent,
      [1, undefined, 2].map((number) => ({ ...expected, number })),
    )
  })
})

t.test('a request fails at its deadline, and the error says whether it may have taken effect', async (t) => {
  const notFound = 'no active controller was found in time'
  const noAnswer = 'node 2 (n2:1), the active controller, did not answer: no route'
  const maybe = (why) => `REQUEST_TIMED_OUT: ${why}; the change may or may not have taken effect`
  const cases = {
    localHang: [{}, never, maybe(notFound)],
    localNotActive: [{}, async () => ({ kind: 'notActive' }), `NOT_CONTROLLER: ${notFound}`],
    notActive: [following, async () => ({ kind: 'notActive' }), `NOT_CONTROLLER: ${notFound}`],
    unknownOutcome: [following, async () => ({ kind: 'unknown' }), maybe(notFound)],
    malformed: [following, async () => ({ header: Buffer.of() }), maybe(notFound)],
    unreachable: [following, failWith('unreachable'), `NOT_CONTROLLER: ${noAnswer}`],
    closed: [following, failWith('closed'), maybe(noAnswer)],
    bug: [following, () => Promise.reject(new Error('bug')), 'Error: bug', 0],
  }
  await checkCases(t, cases, async ([status, decide, value, at = 100]) => {
    const { quorum, clock } = quorumOf(status, decide)
    deepStrictEqual(await clock.timed(refusal(quorum.request(unregister, 100))), { value, at })
  })
})

t.test('an empty outcome is malformed', async (t) => {
  assertThrows(t, () => decodeOutcome(unregister.kind, Buffer.of()), /not a response to unregisterBroker/)
})

t.test('retries back off, but stay frequent enough to find a new controller within half a second', async (t) => {
  const { quorum, clock, sent } = quorumOf(following, failWith('busy'))
  await clock.timed(quorum.request(unregister))
  t.doesNotThrow(() => checkBackoff(pausesBetween(sent.map(({ at }) => at)), 500))
})

t.test('a request is retried immediately in a new epoch, unless its time is up or the node stops', async (t) => {
  await checkCombinations(t, { event: ['none', 'timeout', 'close'] }, async ({ event }) => {
    const { promise, resolve } = deferred()
    const responses = [promise, Promise.resolve(answered)]
    const { quorum, clock, replica, sent } = quorumOf({}, () => responses.shift())
    watch(quorum.request(unregister, event === 'none' ? 5 : 100))
    replica.change({ epoch: 6 })
    if (event === 'timeout') await clock.pass(100)
    if (event === 'close') await quorum.close()
    resolve({ kind: 'notActive' })
    await turn()
    deepStrictEqual(sent.length, event === 'none' ? 2 : 1)
  })
})

t.test('requests of other nodes are decided only if they are known, allowed and not ahead of this log', async (t) => {
  const removal = (id, directoryId) => ({ kind: 'removeVoter', id, directoryId })
  const cases = [
    [unregister, 0, 'answered'],
    [unregister, 1, 'notActive'],
    [undefined, 0, 'UNSUPPORTED_VERSION'],
    [{ kind: 'reportFork', brokerId: 3, message: '' }, 0, 'INVALID_REQUEST'],
    [removal(2, 'directory-2'), 0, 'DUPLICATE_VOTER'],
    [removal(3, 'directory-3'), 0, 'answered'],
  ]
  await checkCombinations(t, { row: cases }, async ({ row: [request, committedEnd, expected] }) => {
    const replicas = voters.map((key) => ({ key, silentTicks: 10 }))
    const { quorum, sent } = quorumOf({ replicas })
    const from = { nodeId: 2, directoryId: 'new', incarnationId: 'i' }
    const header = encodeRequest(request, 700, 1, { epochs: [], committedEnd })
    const response = await quorum.handlers.request(from, 'controller', { header })
    const outcome = decodeOutcome(request?.kind ?? unregister.kind, response.header)
    deepStrictEqual(outcome.error?.error ?? outcome.kind, expected)
    deepStrictEqual(response.attachments, [])
    deepStrictEqual(sent, expected === 'answered' ? [{ request, timeoutMs: 700 }] : [])
  })
})

t.test("no node may send the controller's own requests, or requests for another broker", async (t) => {
  const forbidden = (brokerId) => requestKinds.filter((kind) => !isAllowed({ nodeId: 2 }, { kind, brokerId })).sort()
  const internal = ['balanceLeaders', 'compareLogs', 'fenceBroker', 'replaceSlowLeader']
  const ofBrokers = ['allocateProducerIds', 'alterPartition', 'brokerHeartbeat', 'challengeLeader', 'registerBroker']
  t.strictSame(forbidden(2), internal)
  t.strictSame(forbidden(3), [...internal, ...ofBrokers, 'reportFork', 'reportLogs', 'resignReplicas'].sort())
})
