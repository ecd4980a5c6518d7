/** Tests how a node sends and receives controller requests, against a fake replica, controller and network. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import {
  decodeOutcome,
  decodeRequest,
  encodeOutcome,
  encodeRequest,
  requestKinds,
} from '../../../lib/node/quorum/controller-codec.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { isAllowed } from '../../../lib/node/quorum/allowed-requests.ts'
import { noMajority } from '../../../lib/node/quorum/no-majority.ts'
import { ClusterQuorum } from '../../../lib/node/quorum/quorum.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { deferred } from '../../../storage/deferred.ts'
import { assertRejects, assertThrows } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'
import { FakeReplica, voters, watch } from './fake-replica.ts'
import { refusal } from './quorum-world.ts'

const change = { kind: 'unregisterBroker', brokerId: 3 }
const answered = { kind: 'answered', response: {}, endOffset: 0 }
const following = { role: 'follower', leader: voters[1] }
const never = () => new Promise(() => {})
const respondWith = (outcome) => async () => ({ header: encodeOutcome(change.kind, outcome), attachments: [] })
const failWith = (kind) => () => Promise.reject(new PeerError(kind, 'no route'))

/** Creates the quorum of node 1. `respond` produces the response of the controller, whether it is local or remote. */
function quorumOf(status, respond = never) {
  const [clock, replica, calls, sent] = [new SimulatedClock(), new FakeReplica(status), [], []]
  const recorder = (owner, names) =>
    Object.fromEntries(names.map((name) => [name, (...args) => void calls.push([`${owner}.${name}`, ...args])]))
  Object.assign(replica, recorder('replica', ['message', 'connected', 'disconnected', 'close', 'resign']))
  const controller = {
    ...recorder('controller', ['connected', 'disconnected', 'close']),
    describeQuorum: () => 'the view',
    request: (request, timeoutMs) => {
      sent.push({ request, timeoutMs })
      return respond()
    },
  }
  const peers = {
    isConnected: () => false,
    request: (to, _, payload) => {
      sent.push({ to, atMs: clock.monotonic(), attachments: payload.attachments, ...decodeRequest(payload.header) })
      return respond()
    },
  }
  const quorum = new ClusterQuorum(
    { nodeId: 1, requestTimeoutMs: 1000 },
    { replica, controller, peers, clock, turns: new Turns(clock) },
  )
  /** Sends a request, and returns the time of its failure and the error. */
  const failure = async (timeoutMs) => {
    const request = watch(refusal(quorum.request(change, timeoutMs)))
    await clock.until('a failure', () => request.result !== 'pending')
    return [clock.monotonic(), request.result]
  }
  return { quorum, clock, replica, calls, sent, failure }
}

t.test('events of peers reach the replica and the controller', async (t) => {
  const { quorum, calls } = quorumOf({})
  const peer = { nodeId: 2 }
  quorum.handlers.connected(peer)
  for (const service of ['raft', 'other']) quorum.handlers.message(peer, service, 'payload')
  quorum.handlers.disconnected(2)
  t.strictSame(calls, [
    ['replica.connected', 2],
    ['controller.connected', peer],
    ['replica.message', peer, 'payload'],
    ['replica.disconnected', 2],
    ['controller.disconnected', 2],
  ])
  await assertRejects(t, quorum.handlers.request(peer, 'other', {}), /no handler for requests to other/)
  t.equal(quorum.describeIfLeader(), 'the view')
})

t.test('a node is unreachable only if its connection closed while it was a voter', async (t) => {
  const { quorum, replica } = quorumOf({ voters: voters.slice(0, 2) })
  for (const id of [2, 3]) quorum.handlers.disconnected(id)
  replica.change({ voters })
  t.strictSame(
    quorum.status().voters.map(({ reachable }) => reachable),
    [true, false, true],
  )
  t.equal(noMajority([]), undefined, 'a node that knows no voters blames none')
})

t.test('closing ends the current waits, then closes the controller, and waits for the replica', async (t) => {
  const { quorum, replica, clock, calls } = quorumOf({ leader: undefined })
  const request = watch(refusal(quorum.request(change)))
  const { promise, resolve } = deferred()
  replica.close = () => promise
  quorum.beforeClose(() => calls.push('before'))
  const closing = watch(quorum.close())
  await turn()
  t.strictSame([calls, closing.result], [['before', ['controller.close']], 'pending'])
  t.strictSame([request.result, clock.timers, replica.listeners.size], ['NOT_CONTROLLER: node 1 is stopping', 0, 0])
  resolve()
  await turn()
  t.equal(closing.result, undefined)
  const resigning = watch(quorum.resign(1000))
  await turn()
  t.strictSame([resigning.result, clock.timers], [undefined, 0], 'no new wait starts')
})

t.test('closing fails a request that is in its backoff', async (t) => {
  const { quorum, replica } = quorumOf(following, failWith('busy'))
  const request = refusal(quorum.request(change))
  await turn()
  replica.change({ leader: undefined })
  await quorum.close()
  t.equal(await request, 'NOT_CONTROLLER: node 1 is stopping')
})

t.test('a wait for a leader leaves nothing behind', async (t) => {
  const { quorum, replica, clock } = quorumOf({ leader: undefined }, async () => answered)
  const after = clock.after.bind(clock)
  let cancellations = 0
  clock.after = (ms, call) => {
    const timer = after(ms, call)
    return { cancel: () => timer.cancel(cancellations++) }
  }
  const request = watch(quorum.request(change))
  replica.change({ leader: voters[0] })
  await turn()
  t.strictSame([request.result, clock.timers, replica.listeners.size], [{}, 0, 0])
  cancellations = 0
  await quorum.close()
  t.equal(cancellations, 0)
})

t.test('the controller gets a tenth less time than the request has, but at most 200 ms less', async (t) => {
  const choices = { status: [{}, following], timeoutMs: [1000, 2000, 5000] }
  await checkCombinations(t, choices, async ({ status, timeoutMs }) => {
    const { quorum, clock, sent } = quorumOf(status)
    await clock.pass(70)
    watch(quorum.request(change, timeoutMs))
    deepStrictEqual(sent[0].timeoutMs, { 1000: 900, 2000: 1800, 5000: 4800 }[timeoutMs])
  })
})

t.test('requests go to the address of the leader, and all but describeQuorum are numbered', async (t) => {
  await checkCombinations(t, { address: ['n2:1', ''] }, ({ address }) => {
    const { quorum, sent } = quorumOf({ ...following, leader: { id: 2, address } })
    for (const request of [change, { kind: 'describeQuorum' }, change]) watch(quorum.request(request))
    deepStrictEqual(
      sent.map(({ to, number, attachments }) => [to, number, attachments]),
      [1, undefined, 2].map((number) => [{ nodeId: 2, address: address || undefined }, number, []]),
    )
  })
})

t.test('a request fails at its deadline, and the error says whether it may have taken effect', async (t) => {
  const notFound = 'no active controller was found in time'
  const noAnswer = 'node 2 (n2:1), the active controller, did not answer: no route'
  const maybe = (why) => `REQUEST_TIMED_OUT: ${why}; the change may or may not have taken effect`
  const cases = [
    [{}, never, maybe(notFound)],
    [{}, async () => ({ kind: 'notActive' }), `NOT_CONTROLLER: ${notFound}`],
    [following, respondWith({ kind: 'notActive' }), `NOT_CONTROLLER: ${notFound}`],
    [following, respondWith({ kind: 'unknown' }), maybe(notFound)],
    [following, async () => ({ header: Buffer.of() }), maybe(notFound)],
    [following, failWith('unreachable'), `NOT_CONTROLLER: ${noAnswer}`],
    [following, failWith('closed'), maybe(noAnswer)],
  ]
  await checkCombinations(t, { row: cases }, async ({ row: [status, respond, error] }) =>
    deepStrictEqual(await quorumOf(status, respond).failure(100), [100, error]),
  )
  const bug = () => Promise.reject(new Error('bug'))
  t.strictSame(await quorumOf(following, bug).failure(100), [0, 'Error: bug'])
})

t.test('an empty outcome is malformed', async (t) => {
  assertThrows(t, () => decodeOutcome(change.kind, Buffer.of()), /not a response to unregisterBroker/)
})

t.test('retries back off from 10 to 250 ms', async (t) => {
  const { failure, sent } = quorumOf(following, failWith('busy'))
  await failure(810)
  t.strictSame(
    sent.map(({ atMs }) => atMs),
    [0, 10, 30, 70, 150, 310, 560],
  )
})

t.test('a request is retried immediately in a new epoch, unless its time is up or the node stops', async (t) => {
  await checkCombinations(t, { event: ['none', 'timeout', 'close'] }, async ({ event }) => {
    const { promise, resolve } = deferred()
    const responses = [promise, Promise.resolve(answered)]
    const { quorum, clock, replica, sent } = quorumOf({}, () => responses.shift())
    watch(quorum.request(change, event === 'none' ? 5 : 100))
    replica.change({ epoch: 6 })
    if (event === 'timeout') await clock.pass(100)
    if (event === 'close') await quorum.close()
    resolve({ kind: 'notActive' })
    await turn()
    deepStrictEqual(sent.length, event === 'none' ? 2 : 1)
  })
})

t.test('a response waits for the local replay, but only 200 ms for a heartbeat or on a stalled disk', async (t) => {
  await checkCombinations(t, { isHeartbeat: booleans, stall: [undefined, 'slow'] }, async ({ isHeartbeat, stall }) => {
    const { quorum, clock, replica } = quorumOf({}, async () => ({ ...answered, endOffset: 1 }))
    let cancelledAtMs
    replica.stall = stall
    replica.replayed = () => ({ done: never(), cancel: () => (cancelledAtMs = clock.monotonic()) })
    const request = watch(quorum.request(isHeartbeat ? { kind: 'brokerHeartbeat' } : change))
    await clock.pass(1000)
    deepStrictEqual([request.result, cancelledAtMs], [{}, isHeartbeat || stall ? 200 : 1000])
  })
})

t.test('requests of other nodes are decided only if they are known, allowed and not ahead of this log', async (t) => {
  const removal = (id, directoryId) => ({ kind: 'removeVoter', id, directoryId })
  const cases = [
    [change, 0, 'answered'],
    [change, 1, 'notActive'],
    [undefined, 0, 'UNSUPPORTED_VERSION'],
    [{ kind: 'reportFork', brokerId: 3, message: '' }, 0, 'INVALID_REQUEST'],
    [removal(2, 'directory-2'), 0, 'DUPLICATE_VOTER'],
    [removal(3, 'directory-3'), 0, 'answered'],
  ]
  await checkCombinations(t, { row: cases }, async ({ row: [request, committedEnd, expected] }) => {
    const replicas = voters.map((key) => ({ key, silentTicks: 99 }))
    const { quorum, sent } = quorumOf({ replicas }, async () => answered)
    const from = { nodeId: 2, directoryId: 'new', incarnationId: 'i' }
    const header = encodeRequest(request, 700, 1, { epochs: [], committedEnd })
    const response = await quorum.handlers.request(from, 'controller', { header })
    const outcome = decodeOutcome(request?.kind ?? change.kind, response.header)
    deepStrictEqual([outcome.error?.error ?? outcome.kind, response.attachments], [expected, []])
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
