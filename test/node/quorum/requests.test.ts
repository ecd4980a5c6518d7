/** Tests how a node sends requests to the active controller, and how the leader handles requests about voters. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { decodeOutcome, encodeRequest, refused } from '../../../lib/node/quorum/controller-codec.ts'
import { forkReportMs, QuorumRequests } from '../../../lib/node/quorum/quorum-requests.ts'
import { RepeatedRequests } from '../../../lib/node/quorum/repeated-requests.ts'
import { LeadershipLostError } from '../../../lib/node/quorum/replica-types.ts'
import { voterAddressProblem } from '../../../lib/node/quorum/voter-address.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { between, checkMatch } from '../../support/assertions.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { answered, never, quorumOf, unregister } from './fake-quorum.ts'

const voterOf = (id, disk = id) => ({ id, directoryId: `${disk}`.padEnd(22, 'A'), address: `n${id}:1` })
const voters = [1, 2, 3].map((id) => voterOf(id))
const [self, second, third] = voters
const nameOf = (outcome) => outcome.error?.error ?? outcome.kind

/** Creates node 1 as a follower of epoch 1 that knows no leader, with a log of five entries. */
function nodeWith(status, decide) {
  const node = quorumOf({ role: 'follower', epoch: 1, leader: undefined, voters, ...status }, decide)
  node.replica.lineage.stored.endOffset = 5
  /** Returns the value or the error name of a promise, and the time at which it settled. */
  const timed = (promise) => node.clock.timed(promise.catch((error) => error.error ?? error.message))
  return { ...node, timed }
}

t.test('a request waits for a leader until its timeout or a shutdown, or briefly with a stalled disk', async (t) => {
  const diskError = { value: 'KAFKA_STORAGE_ERROR', at: between(1000, 4000) }
  const cases = {
    elected: { electedAt: 4500, expected: { value: {}, at: 4500 } },
    notElected: { expected: { value: 'NOT_CONTROLLER', at: 5000 } },
    closed: { closedAt: 3000, expected: { value: 'NOT_CONTROLLER', at: 3000 } },
    slowDisk: { stall: 'slow', expected: diskError },
    fullDisk: { stall: 'full', expected: diskError },
    electedWithSlowDisk: { stall: 'slow', electedAt: 900, expected: { value: {}, at: 900 } },
    closedWithFullDisk: { stall: 'full', closedAt: 900, expected: { value: 'NOT_CONTROLLER', at: 900 } },
  }
  await checkCases(t, cases, async ({ stall, electedAt = 9000, closedAt = 9000, expected }) => {
    const { quorum, replica, clock, change, timed } = nodeWith({})
    replica.stall = stall
    clock.after(100, () => change({ epoch: 2 }))
    clock.after(electedAt, () => change({ leader: second }))
    clock.after(closedAt, () => void quorum.close())
    checkMatch(await timed(quorum.request(unregister)), expected)
    deepStrictEqual(quorum.isStalled, stall !== undefined)
    deepStrictEqual(replica.listeners.size, 0)
  })
})

t.test('a change that a revocation can concern waits longer only if every voter authorizes it again', async (t) => {
  const choices = { checksAccess: booleans, isConnected: booleans, isStoredUser: booleans }
  await checkCombinations(t, choices, async ({ checksAccess, isConnected, isStoredUser }) => {
    const { quorum, replica, peerView, timed } = nodeWith({})
    replica.image = { ...replica.image, voters: { voters } }
    peerView.connected({ nodeId: 2, incarnationId: 'second', checksAccess })
    if (!isConnected) peerView.failed({ nodeId: 2, isRefused: false, registered: 'second' }, 0)
    const origin = { principal: 'User:bob', isStoredUser, isAbandoned: () => false }
    const at = checksAccess || !isStoredUser ? between(50_000, 59_000) : 5000
    checkMatch(await timed(quorum.request(unregister, 5000, origin)), { value: 'NOT_CONTROLLER', at })
  })
})

t.test('a committed change waits for the local replay only as long as its own timeout', async (t) => {
  const { quorum, replica, timed } = nodeWith({ leader: second }, async () => ({ ...answered, endOffset: 9 }))
  replica.replayed = () => ({ done: never(), cancel: () => undefined })
  const result = await timed(quorum.request(unregister, 500, { isAbandoned: () => false }))
  t.strictSame(result, { value: {}, at: 500 })
})

t.test('the result of a retried request depends on whether an attempt may have taken effect', async (t) => {
  const harmless = ['notActive', 'unreachable', 'busy', 'refused', 'unsupported']
  const choices = { kind: [...harmless, 'unknown', 'closed', 'timeout', 'failed'], recovers: booleans }
  await checkCombinations(t, choices, async ({ kind, recovers }) => {
    let attempts = 0
    const { quorum, timed } = nodeWith({ leader: second }, async () => {
      if (++attempts > 1) return recovers ? refused('BROKER_ID_NOT_REGISTERED', 'gone') : { kind: 'notActive' }
      if (kind === 'notActive' || kind === 'unknown') return { kind }
      throw new PeerError(kind, kind)
    })
    const [ifRecovered, ifNot] = harmless.includes(kind)
      ? ['BROKER_ID_NOT_REGISTERED', 'NOT_CONTROLLER']
      : [{}, 'REQUEST_TIMED_OUT']
    const expected = recovers ? { value: ifRecovered, at: between(1, 100) } : { value: ifNot, at: 810 }
    checkMatch(await timed(quorum.request(unregister, 810)), expected)
  })
})

t.test('a request to a hung controller is resent early only when a later epoch has a leader', async (t) => {
  await checkCombinations(t, { epoch: [1, 2], leader: [undefined, second] }, async (next) => {
    let attempts = 0
    const decide = async () => (attempts++ === 0 ? never() : refused('BROKER_ID_NOT_REGISTERED', 'gone'))
    const { quorum, clock, change, timed } = nodeWith({ leader: second }, decide)
    clock.after(50, () => change(next))
    const at = next.epoch === 2 && next.leader ? 50 : between(300, 2500)
    checkMatch(await timed(quorum.request(unregister)), { value: {}, at })
  })
})

t.test('a response waits for the local replay, but only briefly for heartbeats and on a stalled disk', async (t) => {
  const cases = {
    alreadyReplayed: { endOffset: 0, at: 0 },
    replayed: { replayMs: 3000, at: 3000 },
    timeout: { at: 5000 },
    heartbeat: { kind: 'brokerHeartbeat', at: between(50, 500) },
    replayedHeartbeat: { kind: 'brokerHeartbeat', replayMs: 30, at: 30 },
    stalledDisk: { stall: 'slow', at: between(50, 500) },
    stalledDiskAndTimeout: { stall: 'slow', timeoutMs: 40, at: 40 },
  }
  await checkCases(
    t,
    cases,
    async ({ kind = unregister.kind, stall, replayMs = 9000, timeoutMs, endOffset = 1, at }) => {
      const { quorum, replica, clock, timed } = nodeWith({ leader: self }, async () => ({ ...answered, endOffset }))
      let isWaiting = false
      replica.stall = stall
      replica.replayed = () => ((isWaiting = true), { done: clock.sleep(replayMs), cancel: () => (isWaiting = false) })
      checkMatch(await timed(quorum.request({ kind }, timeoutMs)), { value: {}, at })
      deepStrictEqual(isWaiting, false)
    },
  )
})

// docs/internals/resource-limits.md states the limits of 1,000 pending requests and 1,000 cached outcomes.
t.test('requests are rejected while 1000 others are pending, and after a shutdown', async (t) => {
  const { quorum } = nodeWith({ leader: self })
  const send = async (length) => {
    const results = await Promise.allSettled(Array.from({ length }, () => quorum.request(unregister)))
    return results.flatMap(({ reason }) => reason?.error ?? [])
  }
  t.strictSame(await send(1001), ['NOT_CONTROLLER'])
  t.strictSame(await send(1000), [], 'completed requests no longer count')
  await quorum.close()
  t.strictSame(await send(1), ['NOT_CONTROLLER'])
})

t.test('a leader resigns unless it is alone, and waits for a successor only if a majority is reachable', async (t) => {
  const choices = { role: ['leader', 'follower'], count: [1, 2, 3], lost: [[], [2], [2, 3]], electedAt: [40, 900] }
  await checkCombinations(t, choices, async ({ role, count, lost, electedAt }) => {
    const { quorum, clock, change, timed } = nodeWith({ role, voters: voters.slice(0, count) })
    for (const id of [2, 3]) quorum.handlers.disconnected(id)
    for (const nodeId of [2, 3]) if (!lost.includes(nodeId)) quorum.handlers.connected({ nodeId })
    clock.after(20, () => change({ leader: self }))
    clock.after(electedAt, () => change({ leader: second }))
    const resigns = role === 'leader' && count > 1
    const waitMs = resigns && lost.length < count / 2 ? Math.min(electedAt, 100) : 0
    deepStrictEqual(await timed(quorum.resign(100)), { value: undefined, at: waitMs })
    deepStrictEqual(quorum.raftStatus().role, resigns ? 'resigned' : role)
  })
})

t.test('the status uses the role names of Kafka, and shows that the disk is unverified', async (t) => {
  const names = { prospective: ['candidate', 'candidate'], follower: ['observer', 'follower'] }
  const choices = { role: ['unattached', 'prospective', 'follower', 'leader'], isVoter: booleans }
  await checkCombinations(t, choices, ({ role, isVoter }) => {
    const { quorum } = nodeWith({ role, isVoter })
    deepStrictEqual(quorum.status().role, names[role]?.[Number(isVoter)] ?? role)
    quorum.markUnverified()
    deepStrictEqual(quorum.raftStatus().isUnverified, true)
  })
})

t.test('a node cannot remove a live voter with its own id, and an outdated controller decides nothing', async (t) => {
  const twin = voterOf(2, 9)
  // A voter counts as live for two seconds (docs/internals/raft.md), which are 100 ticks of the fake replica.
  const choices = { sender: [second, third, twin], silentTicks: [undefined, 99, 100], committedEnd: [5, 6] }
  await checkCombinations(t, choices, async ({ sender, silentTicks, committedEnd }) => {
    const replicas = [{ key: third, silentTicks: 0 }, ...(silentTicks ? [{ key: second, silentTicks }] : [])]
    const header = encodeRequest({ kind: 'removeVoter', ...second }, 100, 1, { epochs: [], committedEnd })
    const peer = { nodeId: sender.id, directoryId: sender.directoryId, incarnationId: 'i' }
    const response = await nodeWith({ replicas }).quorum.handlers.request(peer, 'controller', { header })
    const decided = sender === twin && silentTicks === 99 ? 'DUPLICATE_VOTER' : 'answered'
    deepStrictEqual(nameOf(decodeOutcome('removeVoter', response.header)), committedEnd > 5 ? 'notActive' : decided)
  })
})

t.test('a duplicate of a decided request of a process is not decided again', async (t) => {
  const peer = { nodeId: 2, incarnationId: 'a' }
  const isDecidedAgain = async ({ kind = 'answered', sender = peer, number, others = 0 }) => {
    const requests = new RepeatedRequests()
    await requests.once(peer, number, async () => ({ kind }))
    for (let i = 0; i < others; i++) await requests.once(peer, 2 + i, async () => answered)
    return (await requests.once(sender, number, async () => answered)) === answered
  }
  const choices = {
    kind: ['answered', 'refused', 'notActive', 'unknown'],
    sender: [peer, { ...peer, nodeId: 3 }, { ...peer, incarnationId: 'b' }],
    number: [undefined, 1],
  }
  await checkCombinations(t, choices, async (row) => {
    const isDuplicate = row.sender === peer && row.number === 1 && ['answered', 'refused'].includes(row.kind)
    deepStrictEqual(await isDecidedAgain(row), !isDuplicate)
  })
  t.equal(await isDecidedAgain({ number: 1, others: 999 }), false)
  t.equal(await isDecidedAgain({ number: 1, others: 5000 }), false, 'not even after its outcome was evicted')
})

t.test('a change that is resent through another broker is decided once, wherever the link has failed', async (t) => {
  await checkCombinations(t, { lost: ['request', 'response'] }, async ({ lost }) => {
    const controller = quorumOf()
    const deliver = async (header) => {
      const sender = { nodeId: 4, incarnationId: 'a' }
      return (await controller.quorum.handlers.request(sender, 'controller', { header, attachments: [] })).header
    }
    const overBrokenLink = async (header) => {
      if (lost === 'response') await deliver(header)
      return never()
    }
    const { quorum, clock, replica, timed } = nodeWith({ leader: second }, overBrokenLink)
    controller.replica.lineage = replica.lineage
    clock.after(50, () => quorum.detours.sendAll(deliver))
    deepStrictEqual(await timed(quorum.request(unregister)), { value: {}, at: 50 })
    deepStrictEqual(
      controller.sent.map(({ request }) => request),
      [unregister],
    )
  })
})

const timedOut = { value: 'REQUEST_TIMED_OUT', at: between(100, 200) }
const immediately = (value) => ({ value, at: 0 })

function leaderWith(status, methods = {}, problem = undefined) {
  const node = nodeWith({ role: 'leader', leader: self, ...status })
  const replica = Object.assign(node.replica, { silentMs: ({ silentTicks }) => 10 * silentTicks }, methods)
  const requests = new QuorumRequests(1, replica, node.clock, undefined, async () => problem)
  const send = (request, describe = nameOf) => node.timed(requests.request(request, 100).then(describe))
  return { ...node, send }
}

t.test('a voter change is retried until its timeout only if its obstacle is temporary', async (t) => {
  const expected = {
    changePending: timedOut,
    transferring: timedOut,
    notCaughtUp: timedOut,
    duplicateVoter: immediately('DUPLICATE_VOTER'),
    voterNotFound: immediately('VOTER_NOT_FOUND'),
    lastVoter: immediately('INVALID_REQUEST'),
    notLeader: immediately('notActive'),
  }
  const kinds = ['addVoter', 'updateVoter', 'removeVoter']
  await checkCombinations(t, { kind: kinds, obstacle: Object.keys(expected) }, async ({ kind, obstacle }) => {
    const { send } = leaderWith({}, { [kind]: () => ({ kind: obstacle }) })
    checkMatch(await send({ kind, voter: voterOf(4), ...voterOf(4) }), expected[obstacle])
  })
  const commits = [
    [async () => {}, { ...answered, endOffset: 8 }],
    [() => Promise.reject(new LeadershipLostError('lost')), { kind: 'unknown' }],
    [() => Promise.reject(new Error('bug')), 'bug'],
  ]
  await checkCombinations(t, { kind: kinds, commit: commits }, async ({ kind, commit: [committed, outcome] }) => {
    const { send } = leaderWith({}, { [kind]: () => ({ kind: 'appended', baseOffset: 7 }), committed })
    checkMatch(await send({ kind, voter: voterOf(4), ...voterOf(4) }, (value) => value), immediately(outcome))
  })
})

t.test('a new voter must be the controller that responds at its address', async (t) => {
  const voter = voterOf(4)
  const right = { nodeId: 4, clusterId: 'c', directoryId: voter.directoryId, isBrokerOnly: false }
  const faults = [{ nodeId: 5 }, { clusterId: 'x' }, { directoryId: 'x' }, { isBrokerOnly: true }]
  const found = [right, undefined, ...faults.map((fault) => ({ ...right, ...fault }))]
  await checkCombinations(t, { node: found, isNew: booleans }, async ({ node, isNew }) => {
    const methods = { addVoter: () => ({ kind: isNew ? 'appended' : 'duplicateVoter' }), committed() {} }
    const problem = voterAddressProblem(voter, 'c', node)
    const { send } = leaderWith({ voters: isNew ? voters : [self, voter] }, methods, problem)
    const checked = node === right ? 'answered' : 'INVALID_REQUEST'
    checkMatch(await send({ kind: 'addVoter', voter }), immediately(isNew ? checked : 'DUPLICATE_VOTER'))
  })
})

t.test('a voter is removed only after a majority of the others has fetched since the request', async (t) => {
  const choices = { count: [3, 4, 5], alive: [1, 2, 3, 4], leaving: [1, 2, 3], knowsDead: booleans }
  await checkCombinations(t, choices, async ({ count, alive, leaving, knowsDead }) => {
    const all = Array.from({ length: count }, (_, i) => voterOf(i + 1))
    const known = all.filter(({ id }) => id > 1 && (knowsDead || id <= alive))
    const replicas = known.map((key) => ({ key, silentTicks: key.id <= alive ? 2 : 99 }))
    const methods = { removeVoter: () => ({ kind: 'appended' }), committed() {} }
    const { send } = leaderWith({ voters: all, replicas }, methods)
    const hasMajority = 2 * all.filter(({ id }) => id <= alive && id !== leaving).length > count - 1
    const expected = hasMajority ? { value: 'answered', at: between(20, 99) } : timedOut
    checkMatch(await send({ kind: 'removeVoter', ...voterOf(leaving) }), expected)
  })
})

t.test('a leadership transfer returns whichever node leads the next epoch', async (t) => {
  const choices = { id: [1, 2, 9], starts: booleans, leader: [undefined, third], epoch: [1, 2] }
  await checkCombinations(t, choices, async ({ id, starts, ...next }) => {
    const { send, clock, change } = leaderWith({}, { transferLeadership: (to) => starts && to === second })
    clock.after(30, () => change(next))
    const result = await send({ kind: 'transferLeadership', id }, (outcome) => outcome.response ?? nameOf(outcome))
    if (id !== 2) checkMatch(result, immediately(id === 1 ? { leaderId: 1, leaderEpoch: 1 } : 'VOTER_NOT_FOUND'))
    else if (!starts) checkMatch(result, immediately('notActive'))
    else if (next.leader && next.epoch === 2)
      checkMatch(result, { value: { leaderId: 3, leaderEpoch: 2 }, at: between(30, 99) })
    else checkMatch(result, timedOut)
  })
})

t.test('the leader lists the latest fork report of each node for a few report intervals', async (t) => {
  const { send, clock } = leaderWith({})
  const lists = []
  for (const [i, brokerId] of [2, 3, 2, 0, 0, 0].entries()) {
    if (brokerId > 0) await send({ kind: 'reportFork', brokerId, message: `${brokerId}@${i}` })
    const { value: forks } = await send({ kind: 'listForks' }, ({ response }) => response.forks)
    lists.push(forks.map(({ message }) => message).join())
    await clock.pass(forkReportMs)
  }
  t.strictSame(lists, ['2@0', '2@0,3@1', '3@1,2@2', '3@1,2@2', '2@2', ''])
})

t.test('the leader describes when each replica last fetched, and last had all committed entries', async (t) => {
  const offsets = [undefined, 0, 4, 5]
  await checkCombinations(t, { a: offsets, b: offsets, c: offsets }, async (fetches) => {
    const { send, clock, change } = leaderWith({ highWatermark: 5, logEndOffset: 6 })
    let caughtUp = -1
    for (const fetchOffset of Object.values(fetches)) {
      await clock.pass(100)
      const progress = { key: second, isVoter: true, fetchOffset, silentTicks: 3 }
      change({ replicas: fetchOffset === undefined ? [] : [progress] })
      if (fetchOffset === undefined) caughtUp = -1
      if (fetchOffset === 5) caughtUp = clock.now() - 30
      const { value: view } = await send({ kind: 'describeQuorum' }, ({ response }) => response)
      const rows = view.voters.map((row) => [row.logEndOffset, row.lastFetchTimestamp, row.lastCaughtUpTimestamp])
      const unknown = [-1, -1, -1]
      const follower = fetchOffset > 0 ? [fetchOffset, clock.now() - 30, caughtUp] : unknown
      deepStrictEqual(rows, [[6, clock.now(), clock.now()], follower, unknown])
      deepStrictEqual(view.observers, [])
    }
  })
})
