/** Tests how a node sends requests to the active controller, and how controllers join and leave the voter set. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { ApiError } from '../../../lib/common/errors.ts'
import { generationSize } from '../../../lib/common/generations.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { decodeOutcome, encodeOutcome, encodeRequest, refused } from '../../../lib/node/quorum/controller-codec.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { ClusterQuorum } from '../../../lib/node/quorum/quorum.ts'
import { QuorumRequests } from '../../../lib/node/quorum/quorum-requests.ts'
import { RepeatedRequests } from '../../../lib/node/quorum/repeated-requests.ts'
import { LeadershipLostError } from '../../../lib/node/quorum/replica-types.ts'
import { voterAddressProblem } from '../../../lib/node/quorum/voter-address.ts'
import { VoterJoin } from '../../../lib/node/quorum/voter-join.ts'
import { PeerError } from '../../../lib/node/rpc/types.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCombinations } from '../../support/combinations.ts'

const voterOf = (id, disk = id) => ({ id, directoryId: `${disk}`.padEnd(22, 'A'), address: `n${id}:1` })
const voters = [1, 2, 3].map((id) => voterOf(id))
const [self, second, third] = voters
const unregister = { kind: 'unregisterBroker', brokerId: 7 }
const answered = { kind: 'answered', response: {}, endOffset: 0 }
const never = () => new Promise(() => {})
const nameOf = (outcome) => outcome.error?.error ?? outcome.kind

const subscribeTo = (listeners) => (listener) => {
  listeners.add(listener)
  return () => listeners.delete(listener)
}

/** Creates node 1 with a replica whose status the test sets. `decide` acts as the local and the remote controller. */
function nodeWith(initial, decide = async () => answered) {
  const [clock, listeners] = [new SimulatedClock(), new Set()]
  let status = { role: 'follower', epoch: 1, voters, replicas: [], ...initial }
  const change = (fields) => {
    status = { ...status, ...fields }
    for (const listener of [...listeners]) listener()
  }
  const replica = {
    image: emptyImage,
    tickMs: 10,
    lineage: { stored: { epochs: [], endOffset: 5 } },
    status: () => status,
    onStatus: subscribeTo(listeners),
    resign: () => change({ role: 'resigned', leader: undefined }),
    markUnverified: () => change({ isUnverified: true }),
    connected() {},
    disconnected() {},
    close() {},
  }
  const controller = { request: decide, connected() {}, disconnected() {}, close() {} }
  const request = async () => ({ header: encodeOutcome(unregister.kind, await decide()) })
  const peers = { request, isConnected: () => false }
  const quorum = new ClusterQuorum(
    { nodeId: 1, requestTimeoutMs: 5000 },
    { replica, controller, peers, clock, turns: new Turns(clock) },
  )
  /** Returns the value or the error name of a promise, and the time at which it settled. */
  const timed = (promise) => {
    let result
    void promise.catch((error) => error.error ?? error.message).then((value) => (result = [value, clock.monotonic()]))
    return clock.until('a result', () => result)
  }
  return { quorum, replica, clock, change, timed, listeners }
}

t.test('a request waits for a leader until its timeout, a shutdown, or two seconds with a stalled disk', async (t) => {
  const choices = { stall: [undefined, 'slow', 'full'], electedAt: [1500, 4500, 9000], closedAt: [900, 3000, 9000] }
  await checkCombinations(t, choices, async ({ stall, electedAt, closedAt }) => {
    const { quorum, replica, clock, change, timed, listeners } = nodeWith({})
    replica.stall = stall
    clock.after(100, () => change({ epoch: 2 }))
    clock.after(electedAt, () => change({ leader: second }))
    clock.after(closedAt, () => void quorum.close())
    const limit = stall === undefined ? ['NOT_CONTROLLER', 5000] : ['KAFKA_STORAGE_ERROR', 2000]
    const [first] = [[{}, electedAt], ['NOT_CONTROLLER', closedAt], limit].sort((a, b) => a[1] - b[1])
    deepStrictEqual(await timed(quorum.request(unregister)), first)
    deepStrictEqual([listeners.size, quorum.isStalled], [0, stall !== undefined])
  })
})

t.test('the result of a retried request depends on whether an attempt may have taken effect', async (t) => {
  const harmless = ['notActive', 'unreachable', 'busy', 'refused', 'unsupported']
  const choices = { kind: [...harmless, 'unknown', 'closed', 'timeout', 'failed'], recovers: booleans }
  await checkCombinations(t, choices, async ({ kind, recovers }) => {
    const attempts = []
    const { quorum, clock, timed } = nodeWith({ leader: second }, async () => {
      if (attempts.push(clock.monotonic()) > 1)
        return recovers ? refused('BROKER_ID_NOT_REGISTERED', 'gone') : { kind: 'notActive' }
      if (kind === 'notActive' || kind === 'unknown') return { kind }
      throw new PeerError(kind, kind)
    })
    const results = harmless.includes(kind) ? ['BROKER_ID_NOT_REGISTERED', 'NOT_CONTROLLER'] : [{}, 'REQUEST_TIMED_OUT']
    deepStrictEqual(await timed(quorum.request(unregister, 810)), recovers ? [results[0], 10] : [results[1], 810])
    deepStrictEqual(attempts, recovers ? [0, 10] : [0, 10, 30, 70, 150, 310, 560])
  })
})

t.test('a request to a hung controller is resent early only when a later epoch has a leader', async (t) => {
  await checkCombinations(t, { epoch: [1, 2], leader: [undefined, second] }, async (next) => {
    let attempts = 0
    const decide = async () => (attempts++ === 0 ? never() : refused('BROKER_ID_NOT_REGISTERED', 'gone'))
    const { quorum, clock, change, timed } = nodeWith({ leader: second }, decide)
    clock.after(50, () => change(next))
    deepStrictEqual(await timed(quorum.request(unregister)), [{}, next.epoch === 2 && next.leader ? 50 : 1000])
  })
})

t.test('a response waits for the local replay, but only briefly for heartbeats and on a stalled disk', async (t) => {
  const choices = {
    kind: ['brokerHeartbeat', 'unregisterBroker'],
    stall: [undefined, 'slow'],
    replayMs: [100, 300, 9000],
    timeoutMs: [150, 5000],
    endOffset: [0, 1],
  }
  await checkCombinations(t, choices, async ({ kind, stall, replayMs, timeoutMs, endOffset }) => {
    const decide = async (_, limitMs) => ({ ...answered, response: { limitMs }, endOffset })
    const { quorum, replica, clock, timed } = nodeWith({ leader: self }, decide)
    let cancelled = 0
    replica.stall = stall
    replica.replayed = () => ({ done: new Promise((done) => clock.after(replayMs, done)), cancel: () => cancelled++ })
    const waitMs = Math.min(replayMs, timeoutMs, stall || kind === 'brokerHeartbeat' ? 200 : Infinity)
    const response = { limitMs: timeoutMs === 150 ? 135 : 4800 }
    deepStrictEqual(await timed(quorum.request({ kind }, timeoutMs)), [response, endOffset === 0 ? 0 : waitMs])
    deepStrictEqual(cancelled, endOffset)
  })
})

t.test('requests are rejected while 1000 others are pending, and after a shutdown', async (t) => {
  const { quorum } = nodeWith({ leader: self })
  const send = async (length) => {
    const results = await Promise.allSettled(Array.from({ length }, () => quorum.request(unregister)))
    return results.flatMap(({ reason }) => reason?.error ?? [])
  }
  t.strictSame([await send(1001), await send(1)], [['NOT_CONTROLLER'], []])
  await quorum.close()
  t.strictSame(await send(1), ['NOT_CONTROLLER'])
})

t.test('a leader resigns unless it is alone, and waits for a successor only if a majority is reachable', async (t) => {
  const choices = { role: ['leader', 'follower'], count: [1, 2, 3], lost: [[], [2], [2, 3]], electedAt: [40, 900] }
  await checkCombinations(t, choices, async ({ role, count, lost, electedAt }) => {
    const { quorum, clock, change, timed } = nodeWith({ role, voters: voters.slice(0, count) })
    for (const id of [1, 2, 3]) quorum.handlers.disconnected(id)
    for (const nodeId of [2, 3]) if (!lost.includes(nodeId)) quorum.handlers.connected({ nodeId })
    clock.after(20, () => change({ leader: self }))
    clock.after(electedAt, () => change({ leader: second }))
    const resigns = role === 'leader' && count > 1
    const waitMs = resigns && lost.length < count / 2 ? Math.min(electedAt, 100) : 0
    deepStrictEqual(await timed(quorum.resign(100)), [undefined, waitMs])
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
  const choices = { sender: [second, third, twin], silentTicks: [undefined, 199, 200], committedEnd: [5, 6] }
  await checkCombinations(t, choices, async ({ sender, silentTicks, committedEnd }) => {
    const replicas = [{ key: third, silentTicks: 0 }, ...(silentTicks ? [{ key: second, silentTicks }] : [])]
    const header = encodeRequest({ kind: 'removeVoter', ...second }, 100, 1, { epochs: [], committedEnd })
    const peer = { nodeId: sender.id, directoryId: sender.directoryId, incarnationId: 'i' }
    const response = await nodeWith({ replicas }).quorum.handlers.request(peer, 'controller', { header })
    const decided = sender === twin && silentTicks === 199 ? 'DUPLICATE_VOTER' : 'answered'
    deepStrictEqual(nameOf(decodeOutcome('removeVoter', response.header)), committedEnd > 5 ? 'notActive' : decided)
  })
})

t.test('a duplicate of the last 1000 decided requests of a process is not decided again', async (t) => {
  const peer = { nodeId: 2, incarnationId: 'a' }
  const isDecidedAgain = async ({ kind = 'answered', sender = peer, number, others = 0 }) => {
    const requests = new RepeatedRequests()
    const first = await requests.once(peer, number, async () => ({ kind }))
    for (let i = 0; i < others; i++) await requests.once(peer, 2 + i, async () => answered)
    return (await requests.once(sender, number, async () => answered)) !== first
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
  for (const others of [999, 1000]) t.equal(await isDecidedAgain({ number: 1, others }), others === 1000)
})

function leaderWith(status, methods = {}, problem = undefined) {
  const node = nodeWith({ role: 'leader', leader: self, ...status })
  const replica = Object.assign(node.replica, methods)
  const requests = new QuorumRequests(1, replica, node.clock, undefined, async () => problem)
  const send = (request, describe = nameOf) => node.timed(requests.request(request, 100).then(describe))
  return { ...node, send }
}

t.test('a voter change is retried until its timeout only if its obstacle is temporary', async (t) => {
  const expected = {
    changePending: ['REQUEST_TIMED_OUT', 100],
    transferring: ['REQUEST_TIMED_OUT', 100],
    notCaughtUp: ['REQUEST_TIMED_OUT', 100],
    duplicateVoter: ['DUPLICATE_VOTER', 0],
    voterNotFound: ['VOTER_NOT_FOUND', 0],
    lastVoter: ['INVALID_REQUEST', 0],
    notLeader: ['notActive', 0],
  }
  const kinds = ['addVoter', 'updateVoter', 'removeVoter']
  await checkCombinations(t, { kind: kinds, obstacle: Object.keys(expected) }, async ({ kind, obstacle }) => {
    const { send } = leaderWith({}, { [kind]: () => ({ kind: obstacle }) })
    deepStrictEqual(await send({ kind, voter: voterOf(4), ...voterOf(4) }), expected[obstacle])
  })
  const commits = [
    [async () => {}, { ...answered, endOffset: 8 }],
    [() => Promise.reject(new LeadershipLostError('lost')), { kind: 'unknown' }],
    [() => Promise.reject(new Error('bug')), 'bug'],
  ]
  await checkCombinations(t, { kind: kinds, commit: commits }, async ({ kind, commit: [committed, outcome] }) => {
    const { send } = leaderWith({}, { [kind]: () => ({ kind: 'appended', baseOffset: 7 }), committed })
    deepStrictEqual(await send({ kind, voter: voterOf(4), ...voterOf(4) }, (value) => value), [outcome, 0])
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
    deepStrictEqual(await send({ kind: 'addVoter', voter }), [isNew ? checked : 'DUPLICATE_VOTER', 0])
  })
})

t.test('a voter is removed only after a majority of the others has fetched since the request', async (t) => {
  const choices = { count: [3, 4, 5], alive: [1, 2, 3, 4], leaving: [1, 2, 3], knowsDead: booleans }
  await checkCombinations(t, choices, async ({ count, alive, leaving, knowsDead }) => {
    const all = Array.from({ length: count }, (_, i) => voterOf(i + 1))
    const known = all.filter(({ id }) => id > 1 && (knowsDead || id <= alive))
    const replicas = known.map((key) => ({ key, silentTicks: key.id <= alive ? 2 : 9 }))
    const methods = { removeVoter: () => ({ kind: 'appended' }), committed() {} }
    const { send } = leaderWith({ voters: all, replicas }, methods)
    const hasMajority = 2 * all.filter(({ id }) => id <= alive && id !== leaving).length > count - 1
    const expected = hasMajority ? ['answered', 40] : ['REQUEST_TIMED_OUT', 100]
    deepStrictEqual(await send({ kind: 'removeVoter', ...voterOf(leaving) }), expected)
  })
})

t.test('a leadership transfer returns whichever node leads the next epoch', async (t) => {
  const choices = { id: [1, 2, 9], starts: booleans, leader: [undefined, third], epoch: [1, 2] }
  await checkCombinations(t, choices, async ({ id, starts, ...next }) => {
    const { send, clock, change } = leaderWith({}, { transferLeadership: (to) => starts && to === second })
    clock.after(30, () => change(next))
    const result = await send({ kind: 'transferLeadership', id }, (outcome) => outcome.response ?? nameOf(outcome))
    if (id !== 2) deepStrictEqual(result, [id === 1 ? { leaderId: 1, leaderEpoch: 1 } : 'VOTER_NOT_FOUND', 0])
    else if (!starts) deepStrictEqual(result, ['notActive', 0])
    else if (next.leader && next.epoch === 2) deepStrictEqual(result, [{ leaderId: 3, leaderEpoch: 2 }, 40])
    else deepStrictEqual(result, ['REQUEST_TIMED_OUT', 100])
  })
})

t.test('the leader lists the latest fork report of each node for three seconds', async (t) => {
  const { send, clock } = leaderWith({})
  const lists = []
  for (const [i, brokerId] of [2, 3, 2, 0, 0, 0].entries()) {
    if (brokerId > 0) await send({ kind: 'reportFork', brokerId, message: `${brokerId}@${i}` })
    const [forks] = await send({ kind: 'listForks' }, ({ response }) => response.forks)
    lists.push(forks.map(({ message }) => message).join())
    await clock.pass(1000)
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
      const [view] = await send({ kind: 'describeQuorum' }, ({ response }) => response)
      const rows = view.voters.map((row) => [row.logEndOffset, row.lastFetchTimestamp, row.lastCaughtUpTimestamp])
      const unknown = [-1, -1, -1]
      const follower = fetchOffset > 0 ? [fetchOffset, clock.now() - 30, caughtUp] : unknown
      deepStrictEqual([rows, view.observers], [[[6, clock.now(), clock.now()], follower, unknown], []])
    }
  })
})

/** Starts a controller whose leader needs 10 ms for a request. `entry` is the voter with the controller's id. */
function joining({ entry, autoJoin = true, wasVoter = false, isRestored = false, errors = [] }) {
  const [clock, onStatus, onImage, requests, logged] = [new SimulatedClock(), new Set(), new Set(), [], []]
  const history = { wasVoter, setWasVoter: (value) => (history.wasVoter = value), isRestored: () => isRestored }
  const quorum = { onStatus: subscribeTo(onStatus), subscribe: subscribeTo(onImage) }
  const commit = (own, epoch = 1) => {
    const set = own === undefined ? [second] : [second, own]
    quorum.raftStatus = () => ({ leader: second, voters: set, isVoter: own?.directoryId === self.directoryId })
    for (const listener of onStatus) listener()
    quorum.image = { epoch, voters: { voters: set } }
    for (const listener of onImage) listener(undefined, quorum.image)
  }
  quorum.request = async ({ kind, voter }) => {
    const error: unknown = errors[requests.push(`${kind}@${clock.monotonic()}`) - 1]
    await new Promise((resolve) => clock.after(10, resolve))
    if (error !== undefined) throw error as Error
    if (kind !== 'describeQuorum') commit(voter, quorum.image.epoch)
    return quorum.image.voters
  }
  commit(entry)
  const logger = { ...silentLogger, warn: () => logged.push('warn'), error: () => logged.push('error') }
  const join = new VoterJoin({ self, autoJoin }, quorum, { clock, logger, votingHistory: history })
  return { join, clock, requests, logged, history, commit, subscriptions: () => onStatus.size + onImage.size }
}

t.test('a controller repairs its voter entry without pauses, unless an operator has removed it', async (t) => {
  const entries = { current: self, moved: { ...self, address: 'old:1' }, replaced: voterOf(1, 9), missing: undefined }
  const choices = { state: Object.keys(entries), autoJoin: booleans, wasVoter: booleans, isRestored: booleans }
  await checkCombinations(t, choices, async ({ state, ...settings }) => {
    const { clock, requests, history } = joining({ entry: entries[state], ...settings })
    await clock.pass(2000)
    const automatic = {
      current: ['describeQuorum@0'],
      moved: ['updateVoter@0', 'describeQuorum@10'],
      replaced: ['removeVoter@0', 'addVoter@10', 'describeQuorum@20'],
      missing: settings.wasVoter && !settings.isRestored ? [] : ['addVoter@0', 'describeQuorum@10'],
    }
    deepStrictEqual(requests, (settings.autoJoin ? automatic : { moved: ['updateVoter@0'] })[state] ?? [])
    deepStrictEqual(history.wasVoter, settings.wasVoter || settings.autoJoin || ['current', 'moved'].includes(state))
  })
})

t.test('a running voter rejoins only if a quorum recovery has removed it', async (t) => {
  const choices = { epoch: [2, generationSize], wasRemoved: booleans, isRestored: booleans }
  await checkCombinations(t, choices, async ({ epoch, wasRemoved, isRestored }) => {
    const { clock, requests, commit } = joining({ entry: self, isRestored })
    await clock.pass(100)
    if (wasRemoved) commit(undefined)
    commit(undefined, epoch)
    await clock.pass(2000)
    deepStrictEqual(requests.slice(1), epoch > 2 && !wasRemoved ? ['addVoter@100', 'describeQuorum@110'] : [])
  })
})

t.test('a controller retries failed requests after 500 ms until it closes, and logs new reasons', async (t) => {
  const [a, b] = ['a', 'b'].map((reason) => new ApiError('REQUEST_TIMED_OUT', reason))
  const errors = [a, a, b, new Error('bug'), undefined, b, undefined, a]
  const times = { removeVoter: [0, 510, 1020, 1530, 2040], addVoter: [2050, 2560], describeQuorum: [2570, 3080] }
  await checkCombinations(t, { closedAt: [5, 100, 2045, 9000] }, async ({ closedAt }) => {
    const { join, clock, requests, logged, subscriptions } = joining({ entry: voterOf(1, 9), errors })
    clock.after(closedAt, () => join.close())
    await clock.pass(10_000)
    const sent = Object.entries(times).flatMap(([kind, all]) =>
      all.flatMap((at) => (at < closedAt ? `${kind}@${at}` : [])),
    )
    deepStrictEqual([requests, subscriptions()], [sent, 0])
    if (closedAt === 9000) deepStrictEqual(logged, ['warn', 'warn', 'error', 'warn'])
  })
})
