/** Tests how a follower handles pushes, storage errors, a damaged log, and conflicts with its leader's log. */
import { deepStrictEqual } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { ApiError } from '../../../../lib/common/errors.ts'
import { generationSize } from '../../../../lib/common/generations.ts'
import { LogConflicts } from '../../../../lib/node/broker/divergence/log-conflicts.ts'
import { quarantinedLogs } from '../../../../lib/node/broker/divergence/quarantined-logs.ts'
import { Resignations } from '../../../../lib/node/broker/corruption/resignations.ts'
import { TruncationGuard } from '../../../../lib/node/broker/divergence/truncation-guard.ts'
import { IncomingStreams } from '../../../../lib/node/broker/replication/incoming-streams.ts'
import { decodeAcks, encodePushHeader, noHandle } from '../../../../lib/node/broker/replication/stream-frames.ts'
import { silentLogger as logger } from '../../../../lib/node/start/process/logger.ts'
import { LeaderEpochs } from '../../../../storage/state/leader-epochs.ts'
import { StorageError } from '../../../../storage/types.ts'
import { assertMatch, between, checkMatch } from '../../../support/assertions.ts'
import { pausesBetween } from '../../../support/backoff.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../../support/combinations.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { HeldLogs } from '../held-logs.ts'
import { drivenReplica } from './driven-replica.ts'

const topicPartition = { topicId: 'a', partition: 0 }
const broker = { brokerId: 1, brokerEpoch: 7 }
const full = new StorageError('full', 'full')
const corrupt = new StorageError('corrupt', 'corrupt')
const closed = new StorageError('closed', 'closed')
const bug = new Error('bug')

/** Creates a log with four records of epoch 1. */
function fourRecords() {
  const epochs = new LeaderEpochs()
  epochs.assign(1, 0, 0)
  return { topicPartition, logStartOffset: 0, logEndOffset: 4, storedEndOffset: 4, cleanedTo: 0, purgedTo: 0, epochs }
}

function incoming() {
  let seen = { ended: 0, wakesFetcher: false, frames: [] }
  const streams = new IncomingStreams(2, {
    acceptsPushes: ({ accepts }) => accepts,
    ended: () => seen.ended++,
    storedFetched: () => (seen.wakesFetcher = true),
  })
  const links = [0, 1].map((link) => ({
    sendFrames: ([frame]) => seen.frames.push({ link, acks: decodeAcks(frame.subarray(4)) }),
  }))
  const takeEvents = async () => {
    await turn()
    const taken = seen
    seen = { ended: 0, wakesFetcher: false, frames: [] }
    return taken
  }
  /** Offers a stream for a replica whose log ends at offset 4. */
  const offer = (heldEndOffset = 4) => {
    const epochs = { leaderEpoch: 3, partitionEpoch: 1, lastFetchedEpoch: 1 }
    const position = { ...epochs, fetchOffset: 4, heldStartOffset: 0, heldEndOffset }
    const replica = {
      accepts: true,
      leader: 2,
      nextFetch: () => replica.leader && { leader: replica.leader, position },
      applyResponse: ({ result }) => (position.fetchOffset = result.endOffset),
    }
    const handle = streams.offer(replica, { ...position })
    const push = (fetchOffset, link = 0) => {
      const batch = tinyBatch({ base: fetchOffset, count: 2, epoch: 3 })
      const header = encodePushHeader({ handle, fetchOffset, highWatermark: 0, logStartOffset: 0, batch })
      streams.receive(Buffer.concat([header.subarray(4), batch]), links[link])
    }
    return { replica, position, handle, push }
  }
  return { streams, offer, takeEvents }
}

t.test('a stream acknowledges all progress, and wakes the fetcher only for records that were fetched', async (t) => {
  const { streams, offer, takeEvents } = incoming()
  const { replica, position, handle, push } = offer(2)
  const store = (heldEndOffset) => {
    position.heldEndOffset = heldEndOffset
    streams.changed(replica)
    return takeEvents()
  }
  const acknowledging = (heldEndOffset) => ({ ended: 0, frames: [{ link: 0, acks: [{ handle, heldEndOffset }] }] })
  push(4)
  t.strictSame(await store(2), { ended: 0, wakesFetcher: false, frames: [] })
  t.strictSame(await store(3), { ...acknowledging(3), wakesFetcher: true })
  t.strictSame(await store(4), { ...acknowledging(4), wakesFetcher: true })
  t.strictSame(await store(5), { ...acknowledging(5), wakesFetcher: false }, 'offset 4 was pushed')
  t.strictSame(await store(5), { ended: 0, wakesFetcher: false, frames: [] })
})

t.test('any change other than progress ends a stream once, and later pushes are ignored', async (t) => {
  const fields = ['leaderEpoch', 'partitionEpoch', 'heldStartOffset', 'fetchOffset']
  const changes = {
    ...Object.fromEntries(fields.map((field) => [field, ({ position }) => position[field]++])),
    lostRecords: ({ position }) => (position.heldEndOffset = 3),
    otherLeader: ({ replica }) => (replica.leader = 3),
    noLeader: ({ replica }) => (replica.leader = undefined),
    lostFrame: ({ push }) => push(8),
    repeatedFrame: ({ push }) => push(4),
    otherConnection: ({ push }) => push(6, 1),
    backpressure: ({ replica, push }) => {
      replica.accepts = false
      push(6)
    },
    endedByLeader: ({ handle }, streams) => streams.endedByLeader(handle),
    endedSession: (_, streams) => streams.endAll(),
    newOffer: ({ replica, position }, streams) => streams.offer(replica, position),
  }
  await checkCombinations(t, { change: Object.keys(changes) }, async ({ change }) => {
    const { streams, offer, takeEvents } = incoming()
    const [stream, unused] = [offer(), offer()]
    stream.push(4)
    stream.position.heldEndOffset = 6
    changes[change](stream, streams)
    deepStrictEqual(await takeEvents(), { ended: 1, wakesFetcher: false, frames: [] })
    stream.push(6)
    streams.endedByLeader(stream.handle)
    deepStrictEqual(stream.position.fetchOffset, change === 'fetchOffset' ? 7 : 6)
    deepStrictEqual([streams.changed(stream.replica), streams.changed(unused.replica)], [false, false])
    deepStrictEqual(await takeEvents(), { ended: 0, wakesFetcher: false, frames: [] })
  })
  t.equal(incoming().streams.offer({ accepts: false }, {}), noHandle)
})

t.test('acknowledgements use the connection of their stream, and share a frame on one connection', async (t) => {
  await checkCombinations(t, { a: [0, 1], b: [0, 1], c: [0, 1] }, async ({ a, b, c }) => {
    const { offer, takeEvents } = incoming()
    const expected = [a, b, c].map((link) => {
      const { position, handle, push } = offer()
      push(4, link)
      position.heldEndOffset = 6
      return { link, handle, heldEndOffset: 6 }
    })
    const { frames } = await takeEvents()
    const sent = frames.flatMap(({ link, acks }) => acks.map((ack) => ({ link, ...ack })))
    deepStrictEqual(new Set(sent), new Set(expected))
    if (a === b && b === c) deepStrictEqual(frames.length, 1)
  })
})

/** Creates a follower of node 2 in epoch 3. `store` decides the result of each truncation, reset and deletion. */
async function follower({ store, highWatermark = 0 } = {}) {
  const replica = await drivenReplica(2, highWatermark)
  const { driver, log, clock } = replica
  for (const name of store === undefined ? [] : ['truncateTo', 'resetTo', 'deleteTo']) {
    const change = log[name].bind(log)
    log[name] = (offset) => (void change(offset), store())
  }
  const assign = (leaderEpoch) => replica.assign({ leaderEpoch, partitionEpoch: leaderEpoch })
  const nextFetchAt = () => clock.until('a fetch', () => driver.nextFetch() && clock.monotonic())
  return { ...replica, assign, nextFetchAt }
}

const diverging = { kind: 'diverging', epoch: 1, endOffset: 2 }
const outOfRange = { kind: 'outOfRange', logStartOffset: 9 }
const records = { kind: 'records', endOffset: 4, highWatermark: 4, logStartOffset: 2 }

t.test('a log that rejects a change goes offline, and only an unexpected error of the write is fatal', async (t) => {
  const choices = { result: [diverging, outOfRange, records], error: [full, corrupt, bug], isImmediate: booleans }
  await checkCombinations(t, choices, async ({ result, error, isImmediate }) => {
    const store = () => {
      if (isImmediate) throw error
      return Promise.reject(error)
    }
    const { driver, errors, respond } = await follower({ store })
    respond(result)
    await turn()
    deepStrictEqual(errors, isImmediate ? [{ offline: error }] : error === bug ? [{ fatal: bug }] : [])
    deepStrictEqual(driver.nextFetch() !== undefined, errors.length === 0)
  })
})

t.test('a reset is stored again after each full disk, and stays pending until it succeeds', async (t) => {
  await checkCombinations(t, { fullDisks: [0, 1, 2], last: [undefined, closed, bug] }, async ({ fullDisks, last }) => {
    let writes = 0
    const store = async () => {
      const error = writes++ < fullDisks ? full : last
      if (error !== undefined) throw error
    }
    const { driver, errors, respond } = await follower({ store })
    respond(outOfRange)
    for (let i = 0; i < 4; i++) await turn().then(() => driver.storeOpened())
    deepStrictEqual(writes, fullDisks + 1)
    deepStrictEqual(driver.state.pendingResets === 0, last === undefined)
    deepStrictEqual(errors, last === bug ? [{ fatal: bug }] : [])
  })
})

t.test('a truncation that a full disk blocks defers fetches and assignments until there is space', async (t) => {
  await checkCombinations(t, { result: [diverging, outOfRange], isClosed: booleans }, async ({ result, isClosed }) => {
    const { driver, log, logs, assign, respond } = await follower()
    const state = () => ({ end: log.logEndOffset, epoch: driver.role.leaderEpoch, fetches: !!driver.nextFetch() })
    const blocked = { end: 4, epoch: 3, fetches: false }
    logs.state = 'full'
    respond(result)
    assign(4)
    driver.storeOpened()
    deepStrictEqual(state(), blocked)
    if (isClosed) driver.close()
    logs.state = 'open'
    driver.storeOpened()
    deepStrictEqual(state(), isClosed ? blocked : { end: result === diverging ? 2 : 9, epoch: 4, fetches: true })
  })
})

t.test('every read error reaches the caller, and an open replica reports corruption', async (t) => {
  await checkCombinations(t, { error: [corrupt, closed, bug], isClosed: booleans }, async ({ error, isClosed }) => {
    const { driver, log, errors } = await follower()
    log.read = () => Promise.reject(error)
    const reading = driver.read(0, {})
    if (isClosed) driver.close()
    deepStrictEqual(await Promise.allSettled([reading]), [{ status: 'rejected', reason: error }])
    deepStrictEqual(errors, error === corrupt && !isClosed ? [{ reported: error }] : [])
  })
})

t.test('a follower backs off after a failure, until the leader epoch changes or the disk has space', async (t) => {
  const receiveOnFullDisk = ({ logs, respond }) => {
    logs.state = 'full'
    respond({ ...records, endOffset: 5 }, [tinyBatch({ base: 4, epoch: 1 })])
  }
  // docs/internals/replication.md and docs/reference/disk-faults.md state these backoffs.
  const failures = {
    invalidBatch: [1000, ({ respond }) => respond(records, [Buffer.of(1)])],
    invalidBatchAtOldOffset: [0, ({ respond }) => respond(records, [Buffer.of(1)], { fetchOffset: 3 })],
    invalidBatchOfOldEpoch: [0, ({ respond }) => respond(records, [Buffer.of(1)], { leaderEpoch: 2 })],
    failedWrite: [1000, ({ driver }) => driver.appendFailed(corrupt)],
    writeThatFillsDisk: [0, ({ driver }) => driver.appendFailed(full)],
    responseOnFullDisk: [1050, receiveOnFullDisk],
  }
  const choices = { failure: Object.keys(failures), relief: ['none', 'epoch', 'space'] }
  await checkCombinations(t, choices, async ({ failure, relief }) => {
    const [backoffMs, fail] = failures[failure]
    const replica = await follower()
    fail(replica)
    if (relief === 'epoch') replica.assign(4)
    if (relief === 'space') replica.driver.storeOpened()
    deepStrictEqual(await replica.nextFetchAt(), relief === 'none' ? backoffMs : 0)
  })
})

t.test('committed records are truncated only as far as a resolution in the same epoch allows', async (t) => {
  const choices = { resolution: ['truncate', 'refetch'], leaderEpoch: [3, 4], endOffset: [1, 2, 3] }
  await checkCombinations(t, choices, async ({ resolution, leaderEpoch, endOffset }) => {
    let conflicts = 0
    const { log, clock, hooks, assign, respond, nextFetchAt } = await follower({ highWatermark: 4 })
    hooks.resolvesConflict = () => clock.sleep(50 * ++conflicts).then(() => resolution)
    respond({ ...diverging, endOffset: 1 }, [], { leaderEpoch: 2 })
    respond(diverging)
    respond(diverging)
    assign(leaderEpoch)
    const backsOff = resolution === 'refetch' && leaderEpoch === 3
    checkMatch(await nextFetchAt(), backsOff ? between(150, 5000) : 50, 'time of the next fetch')
    respond({ ...diverging, endOffset }, [], { leaderEpoch })
    const isAllowed = resolution === 'truncate' && leaderEpoch === 3 && endOffset >= 2
    deepStrictEqual(log.logEndOffset, isAllowed ? endOffset : 4)
    deepStrictEqual(conflicts, isAllowed ? 1 : 2, 'any other truncation is a new conflict')
  })
})

t.test('a leader describes its log as unverified until it has shared an ISR', async (t) => {
  const choices = {
    earlier: ['idle', 'follower', 'leader'],
    isr: [[1], [1, 2], [2, 3]],
    result: [diverging, outOfRange, undefined],
    id: [11, 12],
  }
  await checkCombinations(t, choices, ({ earlier, isr, result, id }) => {
    const replica = { log: fourRecords(), role: { kind: earlier }, highWatermark: 3 }
    replica.log.epochs.ids = [{ epoch: 1, id: 11 }]
    const guard = new TruncationGuard(replica, false)
    guard.assigned(1, { isr, partitionEpoch: 5 })
    replica.role = { kind: 'leader', epochStartOffset: 4 }
    guard.assigned(1, { isr: [1], partitionEpoch: 6 })
    const unverifiedEnd = earlier !== 'idle' && isr.join() === '1,2' ? -1 : 4
    const history = { isOtherHistory: id === 12, nextEpochStart: id === 12 ? 0 : 4 }
    const leader = { partitionEpoch: 6, logStartOffset: 0, highWatermark: 3, unverifiedEnd, ...history }
    const described = guard.describe(result, { lastFetchedEpoch: 1, lastFetchedEpochId: id })
    deepStrictEqual(described, result && { ...result, leader })
  })
})

t.test('uncommitted records are guarded after a recovery, and after a fork until the logs agree', async (t) => {
  const choices = { isForked: booleans, next: ['follower', 'leader', 'records'], leaderEpoch: [3, generationSize] }
  await checkCombinations(t, choices, ({ isForked, next, leaderEpoch }) => {
    const role = { kind: 'follower', leader: 2, leaderEpoch }
    const guard = new TruncationGuard({ log: fourRecords(), role, highWatermark: 0 }, false)
    guard.conflictIn({ ...diverging, leader: { isOtherHistory: isForked } })
    if (next === 'records') guard.conflictIn(records)
    else role.kind = next
    guard.assigned(1, { isr: [] })
    role.kind = 'follower'
    const isOtherHistory = isForked && next === 'follower'
    const conflict = { from: 2, isCommitted: true, replaceableIn: undefined, leader: 2, leaderEpoch, isOtherHistory }
    deepStrictEqual(guard.conflictIn(diverging), isOtherHistory || leaderEpoch > 3 ? conflict : undefined)
  })
})

t.test(
  'a reset is guarded like a truncation, unless an earlier release may only have compacted the records',
  async (t) => {
    const choices = { kind: ['follower', 'idle'], isCompacted: booleans, result: [diverging, outOfRange] }
    await checkCombinations(t, choices, ({ kind, isCompacted, result }) => {
      const role = { kind, leader: 2, leaderEpoch: 3 }
      const guard = new TruncationGuard({ log: fourRecords(), role, highWatermark: 4 }, isCompacted)
      const conflict = guard.conflictIn({ ...result, leader: undefined, logStartOffset: 0 })
      deepStrictEqual(conflict?.isCommitted, kind === 'follower' && !isCompacted ? true : undefined)
    })
  },
)

/** Resolves a conflict at offset 2. `quarantined` has the offsets whose copies were flushed before the resolution. */
async function resolved({ uncleanEpoch = 0, challenged, readError, ...conflict }) {
  const [copied, outcome] = [[], { challenges: false, quarantined: [] }]
  const election = { type: 'partitionChange', ...topicPartition, leader: 2, election: 'unclean' }
  const quorum = {
    image: { endOffset: 1, topicsById: new Map([['a', { partitions: [{ leaderEpoch: uncleanEpoch }] }]]) },
    history: () => [{ offset: 0, records: [election] }],
    request: async () => {
      outcome.challenges = true
      if (challenged instanceof Error) throw challenged
      return { failed: challenged && { error: challenged } }
    },
  }
  const copy = {
    topicPartition,
    logEndOffset: 0,
    resetTo: (to) => turn().then(() => (copy.logEndOffset = to)),
    append: ([batch]) => turn().then(() => copied.push(batch[0] === copy.logEndOffset++ && batch[0])),
  }
  const logs = { open: async () => copy, flush: () => turn().then(() => (outcome.quarantined = [...copied])) }
  const read = async (offset) => {
    if (offset === 3 && readError !== undefined) throw readError
    return { batches: [Buffer.of(offset)] }
  }
  const replica = { topicPartition, log: { ...fourRecords(), read } }
  const { resolve } = new LogConflicts({ ...broker, quorum, logs, logger })
  const resolution = await resolve(replica, { leader: 2, leaderEpoch: 3, from: 2, ...conflict })
  return { ...outcome, resolution }
}

const discards = { challenges: false, quarantined: [], resolution: 'truncate' }
const quarantines = { ...discards, quarantined: [2, 3] }
const keeps = { ...discards, resolution: 'refetch' }

t.test('committed records are discarded only after a later unclean election', async (t) => {
  const challenges = { ...keeps, challenges: true }
  const cases = {
    committed: [{}, quarantines],
    uncommitted: [{ isCommitted: false }, discards],
    uncommittedOfOtherHistory: [{ isCommitted: false, isOtherHistory: true }, discards],
    laterUncleanElection: [{ uncleanEpoch: 2, replaceableIn: 5 }, discards],
    uncleanElectionOfOwnEpoch: [{ uncleanEpoch: 1 }, quarantines],
    uncleanElectionInOtherHistory: [{ uncleanEpoch: 2, isOtherHistory: true, replaceableIn: 5 }, quarantines],
    replaceableLeader: [{ uncleanEpoch: 1, replaceableIn: 5 }, challenges],
    replaceableLeaderOfOtherHistory: [{ isOtherHistory: true, replaceableIn: 5 }, challenges],
  }
  await checkCases(t, cases, async ([conflict, expected]) =>
    deepStrictEqual(await resolved({ isCommitted: true, ...conflict }), expected),
  )
})

t.test('a follower keeps its records after a failed challenge or quarantine that may succeed later', async (t) => {
  const cases = {
    leaderIsBetter: { challenged: 'ELECTION_NOT_NEEDED', uncommitted: discards, committed: quarantines },
    newEpoch: { challenged: 'FENCED_LEADER_EPOCH', uncommitted: keeps, committed: keeps },
    oldController: { challenged: new ApiError('UNSUPPORTED_VERSION', 'old'), uncommitted: discards, committed: keeps },
    noController: { challenged: new ApiError('NOT_CONTROLLER', 'none'), uncommitted: keeps, committed: keeps },
  }
  await checkCases(t, cases, async ({ challenged, uncommitted, committed }) => {
    const challenge = (isCommitted) => resolved({ challenged, isCommitted, replaceableIn: 5 })
    deepStrictEqual(await challenge(false), { ...uncommitted, challenges: true })
    deepStrictEqual(await challenge(true), { ...committed, challenges: true })
  })
  const afterFailedRead = (readError) => resolved({ readError, isCommitted: true })
  assertMatch(t, await afterFailedRead(corrupt), { resolution: 'truncate' })
  for (const error of [closed, bug]) assertMatch(t, await afterFailedRead(error), { resolution: 'refetch' })
})

t.test('every log that is not assigned to the node is listed as quarantined, with its reason', async (t) => {
  const image = { topicsById: new Map([['a', { name: 'orders', partitions: [{ replicas: [1] }, { replicas: [2] }] }]]) }
  const sizes = { startOffset: 1, endOffset: 4, sizeBytes: 70 }
  const expected = [
    ['a', 1, 'orders', 'notAssigned', 9],
    ['a', 2, 'orders', 'notAssigned', 9],
    ['a~2-4', 0, 'orders', 'conflict', -1],
    ['a~repair-7', 0, 'orders', 'repair', -1],
    ['b', 0, null, 'unknownTopic', -1],
    ['b~2-4', 1, null, 'conflict', 9],
    ['metadata~1', 0, null, 'metadata', -1],
  ].map(([topicId, partition, topic, reason, maxTimestamp]) => ({
    topicPartition: { topicId, partition },
    topic,
    reason,
    maxTimestamp,
    ...sizes,
  }))
  const open = async (id) => {
    const segments = (id.partition === 0 ? [] : [5, 9, 7]).map((maxTimestamp) => ({ maxTimestamp }))
    return { topicPartition: id, logStartOffset: 1, storedEndOffset: 4, sizeBytes: 70, segments }
  }
  const partitions = () => [topicPartition, ...expected.map((log) => log.topicPartition).reverse()]
  t.strictSame(await quarantinedLogs({ partitions, open }, 1, image), expected)
})

t.test('a defective replica resigns if it obstructs its partition, or needs a new copy of its log', async (t) => {
  const dispensable = { replicas: [0, 1], leader: 0, isr: [0], elr: [], partitionEpoch: 5 }
  const needed = [{ leader: -1 }, { leader: 1 }, { isr: [0, 1] }, { elr: [1] }].map((it) => ({ ...dispensable, ...it }))
  const images = [undefined, { ...dispensable, replicas: [1], leader: 1 }, dispensable, ...needed]
  const choices = {
    image: images,
    defect: [undefined, 'unreadable', 'damaged', 'offline'],
    repairStage: [undefined, 'stuck', 'needsNewCopy'],
  }
  await checkCombinations(t, choices, async ({ image, defect, repairStage }) => {
    const [clock, requests] = [new SimulatedClock(), []]
    const quorum = { request: async (request) => requests.push(request) }
    new Resignations({ ...broker, quorum, clock, logger }).add({ topicPartition, image, defect, repairStage })
    await clock.pass(0)
    const [isWritable, needsNewCopy] = [defect === 'unreadable', repairStage === 'needsNewCopy']
    const obstructing = isWritable ? (repairStage === 'stuck' ? [needed[1]] : []) : needed
    const resigns = defect !== undefined && (needsNewCopy ? [dispensable, ...needed] : obstructing).includes(image)
    const replicas = [{ ...topicPartition, partitionEpoch: 5, isWritable, needsNewCopy }]
    deepStrictEqual(requests, resigns ? [{ kind: 'resignReplicas', ...broker, replicas }] : [])
  })
})

t.test('a resignation is repeated at a moderate rate, until the repair or the shutdown', async (t) => {
  const choices = { fails: booleans, end: ['repair', 'shutdown'], isInFlight: booleans }
  await checkCombinations(t, choices, async ({ fails, end, isInFlight }) => {
    const [clock, times] = [new SimulatedClock(), []]
    const request = async () => {
      times.push(clock.monotonic())
      await clock.sleep(10)
      if (fails) throw new ApiError('NOT_CONTROLLER', 'none')
    }
    const resignations = new Resignations({ ...broker, quorum: { request }, clock, logger })
    const replica = { topicPartition, image: { replicas: [1, 2] } }
    const damage = () => resignations.add(Object.assign(replica, { defect: 'damaged' }))
    for (const at of [0, 2, 50]) clock.after(at, damage)
    await clock.until('three requests', () => times.length === 3)
    if (!isInFlight) await clock.pass(10)
    if (end === 'repair') replica.defect = undefined
    else resignations.close()
    await clock.pass(end === 'repair' ? 60_000 : 10)
    const pause = between(200, 5000)
    checkMatch({ first: times[0], pauses: pausesBetween(times) }, { first: 0, pauses: [pause, pause] })
    deepStrictEqual(clock.timers, 0)
    if (end === 'shutdown') return
    damage()
    await clock.pass(0)
    deepStrictEqual(times.length, 4, 'a new defect is reported immediately')
  })
})

t.test('the log names the partition, the conflict and the quarantined log', async (t) => {
  const lines = []
  const logs = new HeldLogs()
  const log = await logs.open(topicPartition)
  await log.append([tinyBatch({ base: 0, count: 4, epoch: 1 })])
  const quorum = { image: { endOffset: 0, topicsById: new Map() }, history: () => [] }
  const { resolve } = new LogConflicts({ ...broker, quorum, logs, logger: { error: (fields) => lines.push(fields) } })
  const conflict = { leader: 2, leaderEpoch: 3, from: 0 }
  await resolve({ topicName: 'orders', topicPartition, log, highWatermark: 3 }, { ...conflict, isCommitted: true })
  const offsets = { highWatermark: 3, logEndOffset: 4 }
  t.strictSame(lines, [{ partition: 'orders-0', ...conflict, ...offsets, quarantined: 'a~0-4-e1-0/0' }])
})
