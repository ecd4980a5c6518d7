/** Tests what surrounds the Raft core: the receiver and the sender of messages, snapshots, and status changes. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { generationSize } from '../../../lib/common/generations.ts'
import { emptyImage } from '../../../lib/node/metadata/image.ts'
import { EntryCache } from '../../../lib/node/quorum/entry-cache.ts'
import { encodeMessage, noAttachment, decodeMessage } from '../../../lib/node/quorum/raft-codec.ts'
import { RaftReceiver } from '../../../lib/node/quorum/raft-receiver.ts'
import { openReplica } from '../../../lib/node/quorum/replica.ts'
import { encodeSnapshot } from '../../../lib/node/quorum/snapshot-codec.ts'
import { Snapshots } from '../../../lib/node/quorum/snapshots.ts'
import { StatusChanges } from '../../../lib/node/quorum/status-changes.ts'
import { silentLogger } from '../../../lib/node/start/process/logger.ts'
import { RaftSender } from '../../../lib/node/quorum/raft-sender.ts'
import { assertMatch, between, checkMatch } from '../../support/assertions.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { seeded } from '../../support/seed.ts'
import { setting } from './replica-world.ts'
import { emptyDisk, SimulatedStore } from './simulated-store.ts'
import { complete } from '../../../lib/common/steps.ts'
import { Turns } from '../../../lib/io/turns.ts'

const [self, sender, third] = [1, 2, 3].map((id) => ({ id, directoryId: `d${id}`, address: `n${id}:1` }))
const peer = { nodeId: 2, directoryId: 'd2' }
const from = { id: 2, directoryId: 'd2' }
const turns = new Turns(new SimulatedClock())
const position = { offset: 10, epoch: 2 }
const epochs = [
  { epoch: 1, startOffset: 0, id: 11 },
  { epoch: 2, startOffset: 4, id: 22 },
]
const forkedEpochs = [epochs[0], { ...epochs[1], id: 99 }]
const roles = [
  { role: { kind: 'unattached' }, knownLeader: undefined },
  { role: { kind: 'candidate' }, knownLeader: undefined },
  { role: { kind: 'resigned' }, knownLeader: self },
  { role: { kind: 'leader' }, knownLeader: self },
  { role: { kind: 'follower', leader: sender }, knownLeader: sender },
  { role: { kind: 'follower', leader: third }, knownLeader: third },
]

/** Creates the receiver of a replica in epoch 5, whose log has ten entries, of which six are committed. */
function receiverIn(role = { kind: 'unattached' }, overrides = {}) {
  const seen = { steps: [], sent: [], forks: [], warnings: [], failures: [] }
  const cache = new EntryCache(1000)
  const log = { endOffset: 10, highWatermark: 6, epochs: { last: 2 }, truncationOffset: ({ offset }) => offset }
  const receiver = new RaftReceiver({
    raft: { role, epoch: 5, log },
    self,
    clusterId: 'cluster',
    cache,
    lineage: { stored: { epochs, committedEnd: 6, endOffset: 10 } },
    logger: { warn: (_, message) => seen.warnings.push(message) },
    turns,
    step: (delivery) => seen.steps.push(delivery),
    send: (envelope) => seen.sent.push(envelope),
    onFork: (_, leader) => seen.forks.push(leader),
    onFailure: (error) => seen.failures.push(error),
    ...overrides,
  })
  const receive = (message, { to = self, attached = noAttachment, ...ids } = {}) =>
    receiver.receive(peer, encodeMessage(to, message, attached, { positionId: 0, lineage: [], ...ids }))
  return { ...seen, cache, receive }
}

t.test('a message from a forked log never reaches the core, and is reported unless another node leads', async (t) => {
  const messages = [
    { type: 'fetchRequest', epoch: 5, position, highWatermark: 0 },
    { type: 'voteRequest', epoch: 5, position, preVote: false },
    ...[sender, third, undefined].map((leader) => ({ type: 'beginEpochResponse', epoch: 6, leader })),
  ]
  const choices = { state: roles, message: messages, committedEnd: [undefined, 4, 5] }
  await checkCombinations(t, choices, ({ state: { role }, message, committedEnd }) => {
    const { receive, steps, sent, forks, warnings } = receiverIn(role)
    // In a fetch, version 0.3.0 sends only the id of its last epoch.
    const isLegacy = committedEnd === undefined && message.type === 'fetchRequest'
    receive(message, isLegacy ? { positionId: 99 } : { lineage: forkedEpochs, committedEnd })
    checkMatch({ steps, warnings }, { steps: [], warnings: [String] })
    const result = { kind: 'diverging', epoch: 0, endOffset: 0 }
    const response = { to: from, message: { type: 'fetchResponse', epoch: 5, leader: self, position, result } }
    deepStrictEqual(sent, role.kind === 'leader' && 'position' in message ? [response] : [])
    const provenLeader = message.leader === sender && committedEnd !== 4 ? sender : undefined
    deepStrictEqual(forks, role.kind === 'leader' || role.leader === third ? [] : [provenLeader])
  })
})

t.test('different entries prove a fork only if the sender has committed them or is a current leader', async (t) => {
  const choices = { epoch: [4, 5, 6], leader: [sender, third, undefined], committedEnd: [undefined, 4, 5] }
  await checkCombinations(t, choices, ({ epoch, leader, committedEnd }) => {
    const { receive, steps, forks } = receiverIn()
    const lineage = [epochs[0], { epoch: 3, startOffset: 4, id: 33 }]
    receive({ type: 'beginEpochResponse', epoch, leader }, { lineage, committedEnd })
    const isFork = committedEnd === 5 || (leader === sender && epoch >= 5)
    deepStrictEqual({ isFork: forks.length > 0, reachesCore: steps.length > 0 }, { isFork, reachesCore: !isFork })
  })
})

t.test('a replica reports every fork, but stops only for the established leader of another history', async (t) => {
  await checkCombinations(t, { isEstablished: booleans }, async ({ isEstablished }) => {
    const [clock, forks] = [new SimulatedClock(), []]
    const disk = {
      ...emptyDisk(),
      entries: [1, 1, 1, 1, 2, 2].map((epoch) => ({ epoch, bytes: setting('a', 'b') })),
      quorumState: { epoch: 2, recovering: false },
      lineage: { epochs, endOffset: 6, committedEnd: 6 },
    }
    const replica = await openReplica(
      { self, clusterId: 'cluster', epochId: 1, initialVoters: [self, sender, third], bootstrap: [] },
      {
        store: new SimulatedStore(disk, clock, () => 0),
        peers: { send() {} },
        clock,
        turns,
        random: seeded(1),
        logger: silentLogger,
        onFork: (...fork) => forks.push(fork),
      },
    )
    const ids = { positionId: 0, lineage: forkedEpochs, committedEnd: isEstablished ? 5 : 4 }
    const announcement = { type: 'beginEpochRequest', epoch: 2, leader: sender }
    replica.message(peer, encodeMessage(self, announcement, noAttachment, ids))
    const proof = 'compared with node 2, metadata epoch 2 was started twice'
    deepStrictEqual(forks, [[proof, isEstablished ? sender : undefined]])
    replica.markUnverified()
    deepStrictEqual(replica.status().isUnverified, !isEstablished, 'only a running replica handles events')
  })
})

t.test('a message that names a second leader of the current epoch is dropped', async (t) => {
  const choices = { state: roles, epoch: [4, 5, 6], leader: [undefined, self, sender, third] }
  await checkCombinations(t, choices, ({ state: { role, knownLeader }, epoch, leader }) => {
    const { receive, steps, warnings } = receiverIn(role)
    const message = { type: 'beginEpochResponse', epoch, leader }
    receive(message)
    const isSecond = epoch === 5 && knownLeader !== undefined && ![undefined, self, knownLeader].includes(leader)
    deepStrictEqual(steps, isSecond ? [] : [{ from, message, lineage: [] }])
    deepStrictEqual(warnings.length, isSecond ? 1 : 0)
  })
})

t.test('a response that would truncate committed entries is dropped', async (t) => {
  await checkCombinations(t, { offset: [9, 10], epoch: [1, 2], endOffset: [5, 6, 7] }, ({ endOffset, ...at }) => {
    const { receive, steps } = receiverIn()
    receive({ type: 'fetchResponse', epoch: 5, position: at, result: { kind: 'diverging', epoch: 2, endOffset } })
    deepStrictEqual(steps.length, at.offset === 10 && at.epoch === 2 && endOffset === 5 ? 0 : 1)
  })
})

t.test('a candidate that lacks committed entries counts as having an empty log', async (t) => {
  await checkCombinations(t, { type: ['voteRequest', 'fetchRequest'], offset: [5, 6, 7] }, ({ type, offset }) => {
    const { receive, steps } = receiverIn()
    const end = { offset, epoch: 2 }
    receive({ type, epoch: 6, preVote: false, highWatermark: 0, position: end }, { lineage: epochs })
    const seen = steps.map(({ message }) => [message.type, message.position])
    deepStrictEqual(seen, [[type, type === 'voteRequest' && offset < 6 ? { offset: 0, epoch: 0 } : end]])
  })
})

t.test('fetched entries are cached only if they extend the log and their leader is current', async (t) => {
  await checkCombinations(t, { epoch: [4, 5, 6], offset: [9, 10, 11] }, ({ epoch, offset }) => {
    const { receive, cache } = receiverIn()
    const entries = { epochs: [0, 1].map((i) => ({ epoch: 2 + i, startOffset: offset + i })), voterSets: [] }
    const result = { kind: 'entries', entries, logEndOffset: 20 }
    const attached = { kind: 'entries', bytes: [Buffer.of(7), Buffer.of(8)] }
    receive({ type: 'fetchResponse', epoch, position: { offset, epoch: 2 }, result }, { attached })
    const cached = [0, 1].flatMap((i) => cache.get(offset + i, 2 + i)?.bytes[0] ?? [])
    deepStrictEqual(cached, epoch >= 5 && offset === 10 ? [7, 8] : [])
  })
})

t.test('a leader responds to voters in earlier epochs that still address its lost directory', async (t) => {
  const recovered = generationSize + 1
  const choices = {
    state: roles,
    epoch: [5, recovered - 1, recovered, recovered + 1],
    id: [1, 3],
    type: ['voteRequest', 'fetchRequest'],
  }
  await checkCombinations(t, choices, ({ state: { role }, epoch, id, type }) => {
    const { receive, steps } = receiverIn(role, { raft: { role, epoch: recovered } })
    receive({ type, epoch, position, preVote: true, highWatermark: 0 }, { to: { id, directoryId: 'lost' } })
    deepStrictEqual(
      steps.length,
      Number(role.kind === 'leader' && epoch < recovered && id === 1 && type === 'voteRequest'),
    )
  })
})

t.test('messages for other replicas are dropped, and a limited number of reasons is logged, each once', async (t) => {
  const { receive, steps, warnings } = receiverIn()
  for (let i = 0; i < 2000; i++) receive({ type: 'beginEpochResponse', epoch: 5 }, { to: { id: 2 + (i >> 1) } })
  assertMatch(t, { steps, logged: warnings.length }, { steps: [], logged: between(10, 500) })
  t.equal(new Set(warnings).size, warnings.length)
})

const snapshotId = { endOffset: 20, epoch: 4 }
const snapshotBytes = complete(encodeSnapshot(emptyImage))

function downloader(overrides = {}) {
  const role = { kind: 'follower', leader: sender }
  const { receive, steps, failures, warnings } = receiverIn(role, overrides)
  /** Delivers a chunk, which is the one that the core expects unless `expected` overrides that. */
  const deliver = (bytes, bytePosition, totalBytes, snapshot = snapshotId, expected = {}) => {
    role.download = { snapshot, bytePosition, ...expected }
    const result = { kind: 'chunk', voterSet: { offset: -1, voters: [] } }
    const message = { type: 'fetchSnapshotResponse', epoch: 5, leader: sender, snapshot, bytePosition, result }
    receive(message, { attached: { kind: 'chunk', bytes, totalBytes } })
  }
  const results = () => steps.map(({ message, downloaded }) => (downloaded ? 'installed' : message.result.kind))
  return { deliver, results, steps, failures, warnings }
}

t.test('a complete download is installed once if it is valid, and otherwise counts as not found', async (t) => {
  const contents = [snapshotBytes, Buffer.of(8, 127), Buffer.of(255, 255)]
  await checkCombinations(
    t,
    { first: contents, second: contents, size: [1, 1000] },
    async ({ first, second, size }) => {
      const { deliver, results, steps, warnings } = downloader()
      for (const bytes of [first, second]) {
        steps.length = 0
        for (let at = 0; at < bytes.length; at += size) deliver(bytes.subarray(at, at + size), at, bytes.length)
        // This duplicate arrives while the snapshot is being decoded.
        deliver(bytes, 0, bytes.length)
        await turn()
        const chunks = Array(Math.ceil(bytes.length / size) - 1).fill('chunk')
        deepStrictEqual(results(), [...chunks, bytes === snapshotBytes ? 'installed' : 'notFound'])
        if (bytes !== snapshotBytes) deepStrictEqual(/format 127|invalid protobuf/.test(warnings.at(-1)), true)
        const { message, downloaded } = steps.at(-1)
        deepStrictEqual(message.snapshot, snapshotId)
        if (downloaded === undefined) continue
        const { snapshot, image } = downloaded
        deepStrictEqual({ ...snapshot, bytes: Buffer.from(snapshot.bytes) }, { ...snapshotId, bytes })
        checkMatch(image, snapshotId)
      }
    },
  )
  const bug = new Error('bug')
  const { deliver, steps, failures } = downloader({ turns: { hurry: () => Promise.reject(bug) } })
  deliver(snapshotBytes, 0, snapshotBytes.length)
  await turn()
  t.strictSame({ steps, failures }, { steps: [], failures: [bug] }, 'any other error fails the replica')
})

t.test(
  'a chunk must be expected, start or continue a download, and belong to a snapshot of plausible size',
  async (t) => {
    const choices = {
      id: [snapshotId, { endOffset: 21, epoch: 4 }, { endOffset: 20, epoch: 5 }],
      at: [0, 1, 2, 3],
      total: [200 << 20, 2 ** 31 - 1],
      expected: [{}, { bytePosition: 9 }, { snapshot: snapshotId }],
    }
    await checkCombinations(t, choices, ({ id, at, total, expected }) => {
      const { deliver, results, warnings } = downloader()
      deliver(Buffer.alloc(2), 0, 100)
      deliver(Buffer.alloc(2), at, total, id, expected)
      if (expected.bytePosition === 9 || (expected.snapshot ?? id) !== id) return deepStrictEqual(results(), ['chunk'])
      const fits = total === 200 << 20 && (at === 0 || (at === 2 && id === snapshotId))
      deepStrictEqual(results(), ['chunk', fits ? 'chunk' : 'notFound'])
      deepStrictEqual(warnings.length, fits ? 0 : 1)
      deliver(Buffer.alloc(2), 2, 100)
      if (!fits) deepStrictEqual(results()[2], 'notFound', 'a failed download cannot be continued')
    })
  },
)

/** Creates the snapshots of a replica whose previous snapshot ends at 3. `reached` is told each stage of a new one. */
function snapshotsWith(options, { logStart = 1, reached = () => {} } = {}) {
  const [clock, events, log] = [new SimulatedClock(), [], { hasNewerSnapshot: false }]
  const store = {
    latest: { ...snapshotId, bytes: Buffer.from('abcde') },
    latestSnapshot: async () => store.latest,
    saveSnapshot: async ({ endOffset }, start) => {
      await turn()
      reached('saving')
      events.push(`saved ${start}-${endOffset}`)
    },
  }
  const compacted = (end, start) => events.push(`compacted ${start}-${end}`)
  const mayCompact = () => (log.hasNewerSnapshot ? undefined : { previousEnd: 3, logStart })
  const inTurn = (job) => (reached('waiting for the disk'), job())
  const deps = { store, clock, logger: silentLogger, turns, mayCompact, inTurn, compacted, beforeSave: turn }
  const snapshots = new Snapshots({ afterBytes: 100, afterMs: 0, chunkBytes: 2, ...options }, deps)
  return { snapshots, store, clock, events, log, check: () => snapshots.takeIfDue({ ...emptyImage, ...snapshotId }) }
}

t.test('only the newest snapshot is served, in chunks that are never empty', async (t) => {
  const { snapshots } = snapshotsWith({})
  const choices = { endOffset: [19, 20, 21], epoch: [3, 4, 5], at: [0, 1, 2, 3, 4, 5, 6] }
  await checkCombinations(t, choices, async ({ at, ...id }) => {
    const text = id.endOffset === 20 && id.epoch === 4 ? ['ab', 'bc', 'cd', 'de', 'e'][at] : undefined
    deepStrictEqual(await snapshots.chunk(id, at), text && { bytes: Buffer.from(text), totalBytes: 5 })
  })
})

t.test('a replaced snapshot can still be downloaded until its downloads have stopped for a while', async (t) => {
  const newer = { endOffset: 30, epoch: 4, bytes: Buffer.of(1) }
  await checkCombinations(t, { idleMs: [3000, 120_000], latest: [undefined, newer] }, async ({ idleMs, latest }) => {
    const { snapshots, store, clock, check } = snapshotsWith({})
    await snapshots.chunk(snapshotId, 0)
    store.latest = latest
    await clock.pass(idleMs)
    check()
    deepStrictEqual((await snapshots.chunk(snapshotId, 2))?.totalBytes, idleMs === 3000 ? 5 : undefined)
    deepStrictEqual((await snapshots.chunk(newer, 0))?.bytes, latest?.bytes)
  })
})

t.test('a snapshot is due after enough bytes, or after enough time with any entry, since the last one', async (t) => {
  const choices = { afterMs: [0, 50], bytes: [0, 99, 100], elapsedMs: [49, 50], isFirst: booleans }
  await checkCombinations(t, choices, async ({ afterMs, bytes, elapsedMs, isFirst }) => {
    const { snapshots, clock, events, check } = snapshotsWith({ afterMs })
    const replay = async (size, ms) => {
      for (let i = 0; i < size; i++) snapshots.applied(1, 1)
      await clock.pass(ms)
      check()
      await clock.pass(0)
      return events.splice(0)
    }
    if (!isFirst) await replay(100, 30)
    const isDue = bytes === 100 || (bytes > 0 && elapsedMs === afterMs)
    deepStrictEqual(await replay(bytes, elapsedMs), isDue ? ['saved 3-20', 'compacted 3-20'] : [])
  })
})

t.test('one snapshot is taken at a time, and it never replaces a newer one that is installed meanwhile', async (t) => {
  const cases = {
    undisturbed: { expected: ['saved 3-20', 'compacted 3-20'] },
    laterLogStart: { logStart: 5, expected: ['saved 5-20', 'compacted 5-20'] },
    installedBefore: { installedAt: 'start', expected: [] },
    installedWhileWaiting: { installedAt: 'waiting for the disk', expected: [] },
    installedWhileSaving: { installedAt: 'saving', expected: ['saved 3-20'] },
  }
  await checkCases(t, cases, async ({ logStart, installedAt, expected }) => {
    const reached = (stage) => (log.hasNewerSnapshot ||= stage === installedAt)
    const { snapshots, clock, events, log, check } = snapshotsWith({}, { logStart, reached })
    reached('start')
    for (let i = 0; i < 2; i++) {
      snapshots.applied(1, 100)
      check()
    }
    await clock.pass(0)
    deepStrictEqual(events, expected)
  })
})

/** Sends a message, and returns the decoded messages and the failures that result. */
async function sent(message, { to = sender, role = { kind: 'leader' }, ...deps } = {}) {
  const results = []
  new RaftSender({
    raft: { role, log: { voters: [self, sender, third] } },
    peers: { send: ({ address }, _, payload) => results.push({ address, ...decodeMessage(payload) }) },
    lineage: { stored: { epochs, committedEnd: 6 }, recent: { epochs: epochs.slice(1), committedEnd: 6 } },
    onFailure: (error) => results.push(error),
    ...deps,
  }).send({ to, message })
  await turn()
  return results
}

t.test(
  'a fetch response has the cached entries that fit, or else the stored entries that are still valid',
  async (t) => {
    // The core asks for three entries of epoch 2. A cached entry has two bytes.
    const cases = {
      allCached: { cached: 4, expected: [0, 1, 2] },
      firstCached: { cached: 1, expected: [0] },
      twoFit: { cached: 4, maxFetchBytes: 4, expected: [0, 1] },
      oneFits: { cached: 4, maxFetchBytes: 3, expected: [0] },
      firstTooLarge: { cached: 4, maxFetchBytes: 1, expected: [0] },
      allStored: { expected: [0, 1, 2] },
      secondReplaced: { stored: [2, 1, 2], expected: [0] },
      firstReplaced: { stored: [1], expected: undefined },
      deleted: { stored: [], expected: undefined },
    }
    await checkCases(t, cases, async ({ cached = 0, stored = [2, 2, 2, 2], maxFetchBytes = 99, expected }) => {
      const cache = new EntryCache(1000)
      for (let i = 0; i < cached; i++) cache.put(10 + i, { epoch: 2, bytes: Buffer.of(i, i) })
      const store = { read: async () => stored.map((epoch, i) => ({ epoch, bytes: Buffer.of(i) })) }
      const entries = { from: 10, to: 13, epochs: [{ epoch: 2, startOffset: 4 }], voterSets: [] }
      const result = { kind: 'entries', entries, logEndOffset: 20 }
      const responses = await sent(
        { type: 'fetchResponse', epoch: 5, position, result },
        { cache, store, maxFetchBytes },
      )
      const found = responses.map(({ attached, lineage }) => ({ entries: attached.bytes.map(([i]) => i), lineage }))
      deepStrictEqual(found, expected ? [{ entries: expected, lineage: epochs.slice(1) }] : [])
    })
  },
)

t.test("messages use the newest known address, and only a follower's fetch shortens the lineage", async (t) => {
  const follower = { kind: 'follower', leader: { ...sender, address: 'moved:1' } }
  const choices = { role: [follower, { kind: 'unattached' }], id: [2, 3, 4], type: ['fetchRequest', 'voteRequest'] }
  await checkCombinations(t, choices, async ({ role, id, type }) => {
    const message = { type, epoch: 5, position, highWatermark: 0, preVote: false }
    const [{ address, lineage, positionId, committedEnd }] = await sent(message, { role, to: { id } })
    deepStrictEqual(address, { 2: role === follower ? 'moved:1' : 'n2:1', 3: 'n3:1' }[id])
    deepStrictEqual(lineage, role === follower && type === 'fetchRequest' ? epochs.slice(1) : epochs)
    deepStrictEqual({ positionId, committedEnd }, { positionId: type === 'fetchRequest' ? 22 : 0, committedEnd: 6 })
  })
})

t.test('a snapshot that is gone is reported as not found, and one that is unreadable fails the replica', async (t) => {
  const result = { kind: 'chunk', voterSet: { offset: -1, voters: [] } }
  const message = {
    type: 'fetchSnapshotResponse',
    epoch: 5,
    leader: self,
    snapshot: snapshotId,
    bytePosition: 0,
    result,
  }
  const [response] = await sent(message, { snapshots: { chunk: async () => undefined } })
  t.strictSame(response.message, { ...message, result: { kind: 'notFound' } })
  const error = new Error('EIO')
  t.strictSame(await sent(message, { snapshots: { chunk: () => Promise.reject(error) } }), [error])
})

t.test('every status change notifies the listeners, and changes of leaders and voters are logged', async (t) => {
  const moved = { ...sender, address: 'moved:1' }
  const [candidate, unattached, resigned] = ['candidate', 'unattached', 'resigned'].map((role) => ({
    role,
    leader: undefined,
  }))
  const leading = { role: 'leader', leader: self }
  const cases = {
    equalLeader: { after: { leader: { ...sender } }, notifies: false },
    active: { after: { isActive: true } },
    recovering: { after: { isRecovering: true } },
    unverified: { after: { isUnverified: true } },
    movedLeader: { after: { leader: moved } },
    newEpoch: { after: { epoch: 2 }, logged: [/^following the leader/] },
    newLeader: { after: { leader: third }, logged: [/^following the leader/] },
    lostLeader: { after: candidate, logged: [/^lost the leader/] },
    firstElection: { before: unattached, after: candidate },
    won: { before: candidate, after: leading, logged: [/^won the election/] },
    lost: { before: candidate, after: unattached, logged: [/^lost the election/] },
    resigned: { before: leading, after: resigned, logged: [/^resigned as leader/] },
    deposed: { before: leading, after: { epoch: 2 }, logged: [/^following the leader/, /^no longer leader/] },
    firstVoters: { before: { voters: [] } },
    replacedVoter: { after: { voters: [self, third] }, logged: [/^voter added/, /^voter removed/] },
    movedVoter: { after: { voters: [self, moved] }, logged: [/^voter of the/] },
  }
  await checkCases(t, cases, ({ before, after, logged = [], notifies = true }) => {
    const [messages, notified] = [[], new Set()]
    const following = { role: 'follower', epoch: 1, leader: sender, voters: [self, sender] }
    const status = new StatusChanges({ info: (_, message) => messages.push(message) })
    status.update({ ...following, ...before })
    messages.length = 0
    status.subscribe(() => notified.add('subscribed'))
    status.subscribe(() => notified.add('unsubscribed'))()
    status.update({ ...following, ...after })
    checkMatch(
      { logged: messages.sort(), notified: [...notified] },
      { logged, notified: notifies ? ['subscribed'] : [] },
    )
  })
})

t.test('a malformed message is dropped with a warning', async (t) => {
  const { receive, steps, warnings } = receiverIn()
  receive({ type: 'beginEpochRequest', epoch: 5, leader: { ...sender, id: -1 } })
  assertMatch(
    t,
    { steps, warnings },
    { steps: [], warnings: [/^dropped a raft message: (?!unexpected).*a replica with id -1/] },
  )
})

t.test('a forked leader is established only if it has committed an entry of its last epoch', async (t) => {
  const { receive, forks } = receiverIn()
  const lineage = [...forkedEpochs, { epoch: 6, startOffset: 9, id: 66 }]
  for (const committedEnd of [9, 10])
    receive({ type: 'beginEpochRequest', epoch: 6, leader: sender }, { lineage, committedEnd })
  t.strictSame(forks, [undefined, sender])
})

t.test('a rejected snapshot fetch is answered without reading the snapshot, also to node 0', async (t) => {
  const sent = []
  const raft = { role: { kind: 'unattached' }, log: { voters: [{ id: 0, address: 'n0:1' }] } }
  const peers = { send: (to, _, payload) => sent.push([to, decodeMessage(payload).message.result]) }
  const result = { kind: 'notLeader' }
  const message = { type: 'fetchSnapshotResponse', epoch: 5, snapshot: snapshotId, bytePosition: 0, result }
  new RaftSender({ raft, peers, lineage: { stored: { epochs } }, bootstrap: [] }).send({ to: { id: 0 }, message })
  t.strictSame(sent, [[{ nodeId: 0, address: 'n0:1' }, result]])
})

t.test('a snapshot response without a chunk reaches the core', async (t) => {
  const { receive, steps } = receiverIn()
  const result = { kind: 'notFound' }
  receive({ type: 'fetchSnapshotResponse', epoch: 5, snapshot: snapshotId, bytePosition: 0, result })
  assertMatch(t, steps, [{ message: { result } }])
})
