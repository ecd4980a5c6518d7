/** Tests how a replica drives its Raft core: ticks, drains, failures, shutdown, and what it reports to its users. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { encodeMessage, noAttachment } from '../../../lib/node/quorum/raft-codec.ts'
import { encodeSnapshot } from '../../../lib/node/quorum/snapshot-codec.ts'
import { openReplica } from '../../../lib/node/quorum/replica.ts'
import { defaultReplicaTimes, raftOptions } from '../../../lib/node/quorum/replica-options.ts'
import { Raft } from '../../../raft/raft.ts'
import { assertMatch, assertRejects, assertThrows, between, checkMatch } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { CountingRandom } from '../controller/cluster.ts'
import { recordingLogger, voters, watch } from './fake-replica.ts'
import { ReplicaWorld, set, setting } from './replica-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { complete } from '../../../lib/common/steps.ts'
import { Turns } from '../../../lib/io/turns.ts'

const [self] = voters
const entry = { bytes: setting('k', 'v'), replayed: undefined }
const moved = { ...self, address: 'moved:1' }
const bug = new Error('bug')

/** Opens the replica of node 1, by default as the only voter. Each write takes one millisecond. */
async function open({ disk = emptyDisk(), ...options } = {}, overrides = {}) {
  const [clock, logger, sent, failures] = [new SimulatedClock(), recordingLogger(), [], []]
  const store = new SimulatedStore(disk, clock, () => 1)
  const replica = await openReplica(
    { self, clusterId: 'cluster', epochId: 77, initialVoters: [self], bootstrap: [], ...options },
    {
      store,
      clock,
      turns: new Turns(clock),
      logger,
      peers: { send: (to) => sent.push(to) },
      random: { below: () => 0 },
      onFailure: (error) => failures.push(error),
      ...overrides,
    },
  )
  return { replica, clock, store, sent, failures, lines: logger.lines }
}

async function openActive(options, overrides) {
  const node = await open(options, overrides)
  await node.clock.until('an active leader', () => node.replica.status().isActive)
  return node
}

/** Delivers a message from node 2. */
const receive = (replica, message, attached = noAttachment) =>
  replica.message({ nodeId: 2, ...voters[1] }, encodeMessage(self, { epoch: 1, ...message }, attached))

const announcement = { type: 'beginEpochRequest', leader: voters[1] }

async function historyOf({ replica, clock }) {
  const entries = []
  const read = async () => {
    for await (const one of replica.history(0)) entries.push(one)
  }
  const history = watch(read())
  await clock.until('the history', () => history.result !== 'pending')
  return entries.map(({ offset, records }) => `${offset} ${records.map(({ type }) => type).join()}`)
}

t.test('a single voter starts its election immediately, and marks its epochs with the id of its process', async (t) => {
  const first = await open()
  t.equal(first.replica.status().epoch, 1)
  await first.clock.pass(10)
  const second = await openActive({ disk: first.store.disk, epochId: 78 })
  t.strictSame(second.store.lineage.epochs, [
    { epoch: 1, startOffset: 0, id: 77 },
    { epoch: 2, startOffset: 1, id: 78 },
  ])
  t.strictSame(await historyOf(second), ['0 voters,extension', '1 noOp,extension'])
  await Promise.all([second.store.saveSnapshot(undefined, 1), second.clock.pass(1)])
  t.strictSame(await historyOf(second), ['1 noOp,extension'], 'the history starts where the store does')
})

t.test('a leader is active, and a commit is complete, only once the entries are replayed', async (t) => {
  const disk = { ...emptyDisk(), quorumState: { epoch: 1, recovering: false } }
  disk.entries = Array(1100).fill({ epoch: 1, bytes: entry.bytes })
  const { replica, clock } = await open({ disk })
  let finishApplying
  const unsubscribe = replica.subscribe(() => new Promise((resolve) => (finishApplying = resolve)))
  await clock.until('the commit', () => replica.status().highWatermark === 1101)
  const committed = watch(replica.committed(1101, 2))
  await turn()
  t.equal(replica.status().isActive, false)
  t.equal(committed.result, 'pending')
  unsubscribe()
  finishApplying()
  await clock.until('the replay', () => committed.result === undefined)
  t.equal(replica.image.endOffset, 1101)
  t.equal(replica.status().isActive, true)
})

t.test('a timeout lasts as long as configured, even when the timers of the replica fire late', async (t) => {
  await checkCombinations(t, { stepMs: [7, 30, 110] }, async ({ stepMs }) => {
    const { replica, clock } = await open({ initialVoters: voters, times: { fetchTimeoutMs: 2000 } })
    receive(replica, announcement)
    for (; replica.status().role === 'follower' && clock.monotonic() < 9000; await turn()) clock.advance(stepMs)
    checkMatch(clock.monotonic(), between(1950, 2200))
  })
})

t.test('timeouts are shortened only while a replica searches for its first leader', async (t) => {
  const grant = (replica, preVote, epoch) => receive(replica, { type: 'voteResponse', granted: true, preVote, epoch })
  const [shortened, configured] = [between(1, 1000), between(1950, 2100)]
  const cases = {
    starting: { act: () => {}, roundMs: shortened },
    formerFollower: { act: (replica) => receive(replica, announcement), roundMs: configured },
    candidate: { act: (replica) => grant(replica, true, 0), role: 'candidate', roundMs: configured },
    formerLeader: { act: (replica) => [grant(replica, true, 0), grant(replica, false, 1)], roundMs: configured },
  }
  await checkCases(t, cases, async ({ act, role = 'prospective', roundMs }) => {
    // Without retries, a replica sends vote requests only at the start of each round of an election.
    const times = { electionMs: 2000, fetchTimeoutMs: 20_000, retryMs: 20_000 }
    const { replica, clock, sent } = await open({ initialVoters: voters, times })
    await clock.until('the first election', () => replica.status().role === 'prospective', 1000)
    act(replica)
    await clock.pass(10)
    await clock.until('an election', () => replica.status().role === role)
    const since = clock.monotonic()
    sent.length = 0
    await clock.until('the next round', () => sent.length > 0)
    checkMatch(clock.monotonic() - since, roundMs)
  })
})

t.test('a fetch waits as long as configured, but at most half as long as the fetch timeout', async (t) => {
  const waitMs = (fetchTimeoutMs) =>
    defaultReplicaTimes.tickMs *
    raftOptions({ ...defaultReplicaTimes, fetchWaitMs: 600, fetchTimeoutMs }, 0).fetchWaitTicks
  const { tickMs } = defaultReplicaTimes
  assertMatch(t, waitMs(5000), between(600 - tickMs, 600 + tickMs))
  assertMatch(t, waitMs(600), between(tickMs, 300))
  t.equal(waitMs(1), tickMs)
})

t.test('an observer contacts connected nodes and the bootstrap addresses other than its own', async (t) => {
  const random = new CountingRandom()
  const { replica, clock, sent } = await open({ initialVoters: [], bootstrap: ['n1:1', 'n2:1', 'n3:1'] }, { random })
  replica.connected(7)
  await clock.pass(1000)
  const targets = new Set(sent.map(({ nodeId, address }) => address ?? nodeId))
  t.strictSame([...targets].sort(), [7, 'n2:1', 'n3:1'])
})

t.test('a change is written without waiting for a tick, and invariants are checked only on request', async (t) => {
  const changes = [(replica) => replica.propose([entry]), (replica) => replica.updateVoter(moved)]
  let isViolated = false
  t.capture(Raft.prototype, 'invariants', () => {
    if (isViolated) throw bug
  })
  await checkCombinations(t, { checksInvariants: [undefined, false, true], change: changes }, async (row) => {
    const { replica, store, failures } = await openActive({ checksInvariants: row.checksInvariants })
    isViolated = true
    row.change(replica)
    await turn()
    isViolated = false
    deepStrictEqual(
      { isWriting: store.writing, failures },
      { isWriting: true, failures: row.checksInvariants ? [bug] : [] },
    )
  })
})

t.test('a listener may call the replica, which finishes notifying all listeners first', async (t) => {
  await checkCombinations(t, { times: [1, 2] }, async ({ times }) => {
    const { replica } = await openActive()
    const events = []
    replica.onStatus(() => {
      events.push('begin')
      if (events.length === 1) for (let i = 0; i < times; i++) replica.resign()
      events.push('end')
    })
    replica.updateVoter(moved)
    await turn()
    checkMatch(events.join(' '), /^begin end( begin end)+$/)
    deepStrictEqual(replica.status().role, 'resigned')
  })
  const { replica, clock, store } = await open()
  replica.onStatus(() => replica.propose([entry]))
  await clock.pass(10)
  t.equal(store.endOffset, 2, 'its proposal is written before the next tick')
})

t.test('a leadership transfer starts immediately, and proposals are rejected during it', async (t) => {
  const world = new ReplicaWorld(1)
  await world.form(2)
  const leader = await world.leader()
  await world.settled(leader)
  const { messages } = world
  t.equal(leader.transferLeadership(world.node(3 - world.leaderId()).self), true)
  t.strictSame(leader.propose([entry]), { kind: 'notLeader' })
  await turn()
  t.ok(world.messages > messages)
})

t.test('proposals are rejected while too many bytes wait for the disk', async (t) => {
  const { replica } = await openActive({ cacheBytes: 0 })
  const kinds = range(1000).map(() => replica.propose([{ bytes: { length: 1 << 20 } }]).kind)
  assertMatch(t, kinds.indexOf('notLeader'), between(16, 256), 'MiB that are accepted')
  t.equal(kinds.at(-1), 'notLeader')
})

t.test('a leader whose disk hangs reports the stall and resigns', async (t) => {
  await checkCombinations(t, { isFull: [undefined, false, true] }, async ({ isFull }) => {
    const deps = isFull === undefined ? {} : { isDiskFull: () => isFull }
    const { replica, store, clock, lines } = await openActive({ times: { stallMs: 100 } }, deps)
    store.hanging = true
    replica.propose([entry])
    await clock.pass(150)
    const reason = isFull ? 'full' : 'slow'
    checkMatch(replica, { stall: reason, isDiskFull: isFull === true })
    checkMatch(lines.slice(-2), [
      ['disk write stalled: resigning as leader', { epoch: 1, stalledMs: between(100, 150), reason }],
      ['resigned as leader of the metadata quorum', { epoch: 1 }],
    ])
  })
})

t.test('closing waits for the current write, and the replica does nothing afterwards', async (t) => {
  const { replica, clock, store, failures, lines } = await openActive()
  replica.propose([entry])
  await turn()
  store.failures.push(new Error('EIO'))
  const [replayed, closing] = [watch(replica.replayed(2).done), watch(replica.close())]
  await turn()
  assertMatch(t, replayed.result, { name: 'LeadershipLostError' })
  t.equal(closing.result, 'pending')
  await clock.pass(1)
  lines.length = 0
  replica.message({ nodeId: 2 }, { header: Buffer.of(255), attachments: [] })
  t.equal(closing.result, undefined)
  t.strictSame({ timers: clock.timers, failures, lines }, { timers: 0, failures: [], lines: [] })
  t.strictSame(replica.updateVoter(moved), { kind: 'notLeader', leader: undefined })
  await assertRejects(t, replica.committed(1, 1), /the replica is closed/)
})

t.test('an exception in a proposal or in a tick stops the replica', async (t) => {
  const proposing = await openActive()
  assertThrows(t, () => proposing.replica.propose([]), /cannot propose 0 entries/)
  assertMatch(t, proposing, { failures: [Error], clock: { timers: 0 } })
  const send = () => {
    throw bug
  }
  const { clock, failures } = await open({ initialVoters: voters }, { peers: { send } })
  await clock.until('a failure', () => failures.length > 0)
  t.strictSame({ failures, timers: clock.timers }, { failures: [bug], timers: 0 })
})

t.test('a snapshot is taken after the configured interval', async (t) => {
  const { clock, store } = await openActive({ snapshotIntervalMs: 100 })
  await clock.until('a snapshot', () => store.disk.snapshot, 1000)
  assertMatch(t, clock.monotonic(), between(100, 200))
})

t.test('followers adopt the lineage of the leader, from its entries or with its snapshot', async (t) => {
  const world = new ReplicaWorld(1, { snapshotBytes: 100 })
  await world.form(1)
  await world.leader()
  await world.join(2)
  for (let epoch = 2; epoch <= 4; epoch++) {
    world.crash(1)
    await world.start(1)
    const leader = await world.leader()
    await world.settled(leader)
    for (let i = 0; i < 6; i++) await Promise.all([set(leader, `k${i}`), world.clock.pass(15)])
  }
  await world.join(3)
  await world.settled(world.replica(1))
  t.ok(world.node(3).disk.startOffset > 14, 'the first two epochs are in no log')
  const expected = [1, 2, 3, 4].map((epoch) => [epoch, 1000 + 2 * epoch - 1])
  for (const { replica } of world.running)
    t.strictSame(
      replica.lineage.stored.epochs.map(({ epoch, id }) => [epoch, id]),
      expected,
    )
})

t.test('a snapshot that cannot be saved stops the replica', async (t) => {
  const { clock, store, failures } = await openActive({ snapshotIntervalMs: 100 })
  store.failures.push(bug)
  await clock.until('the replica stops', () => failures.length > 0, 1000)
  t.strictSame(failures, [bug])
})

t.test('a leader writes one entry for the start of its epoch, and one for each voter set', async (t) => {
  const node = await openActive()
  node.replica.updateVoter(moved)
  await node.clock.pass(100)
  t.strictSame(await historyOf(node), ['0 voters,extension', '1 voters'])
})

t.test('listeners are not notified while nothing changes, and the log names the voters', async (t) => {
  const { replica, clock } = await open({ initialVoters: [] })
  await clock.pass(100)
  let notifications = 0
  replica.onStatus(() => notifications++)
  await clock.pass(100)
  t.equal(notifications, 0)
  const won = (await openActive()).lines.filter(([message]) => message.startsWith('won'))
  t.strictSame(won, [['won the election for leader of the metadata quorum', { epoch: 1, voters: [1] }]])
})

t.test('a downloaded snapshot is used only if the core accepts it, and is not taken again', async (t) => {
  const [leader, snapshot] = [voters[1], { endOffset: 20, epoch: 1 }]
  const bytes = complete(encodeSnapshot(emptyImage, async () => {}))
  await checkCombinations(t, { isAccepted: booleans }, async ({ isAccepted }) => {
    const { replica, clock, lines, failures } = await open({ initialVoters: voters, snapshotIntervalMs: 100 })
    const fromLeader = (message, attached) => receive(replica, { leader, ...message }, attached)
    fromLeader(announcement)
    await clock.pass(5)
    const entries = { from: 0, to: 1, epochs: [{ epoch: 1, startOffset: 0 }], voterSets: [] }
    const result = { kind: 'entries', entries, highWatermark: 1, logEndOffset: 20 }
    const first = { type: 'fetchResponse', position: { offset: 0, epoch: 0 }, result }
    fromLeader(first, { kind: 'entries', bytes: [entry.bytes] })
    await clock.pass(5)
    fromLeader({ type: 'fetchResponse', position: { offset: 1, epoch: 1 }, result: { kind: 'snapshot', snapshot } })
    const chunk = { kind: 'chunk', voterSet: { offset: -1, voters } }
    const last = { type: 'fetchSnapshotResponse', snapshot, bytePosition: 0, result: chunk }
    fromLeader(last, { kind: 'chunk', bytes, totalBytes: bytes.length })
    if (!isAccepted) fromLeader({ type: 'beginEpochRequest', epoch: 2 })
    await clock.pass(200)
    const logged = lines.map(([message]) => message).filter((text) => /snapshot/.test(text))
    deepStrictEqual(logged, [isAccepted ? 'metadata snapshot installed' : 'metadata snapshot taken'])
    deepStrictEqual({ endOffset: replica.image.endOffset, failures }, { endOffset: isAccepted ? 20 : 1, failures: [] })
  })
})

t.test('a leader that is elected by other voters marks its epoch with the id of its process', async (t) => {
  const world = new ReplicaWorld(1)
  await world.form(2)
  const leader = await world.leader()
  t.equal(leader.lineage.stored.epochs.at(-1).id, 1000 * world.leaderId() + 1)
})

t.test('a voter change is written even if the leader resigns in the same turn', async (t) => {
  const { replica, clock, store, failures } = await openActive()
  replica.updateVoter(moved)
  replica.resign()
  await clock.pass(5)
  t.strictSame({ failures, endOffset: store.endOffset }, { failures: [], endOffset: 2 })
})
