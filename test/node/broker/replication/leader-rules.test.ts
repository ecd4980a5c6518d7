/** Tests how a leader admits, stores and pushes batches, requests ISR changes, and confirms its leadership. */
import { deepStrictEqual, throws } from 'node:assert'
import { setImmediate as turn } from 'node:timers/promises'
import t from 'tap'
import { ApiError } from '../../../../lib/common/errors.ts'
import { BadFrameError } from '../../../../lib/common/frame-splitter.ts'
import { IsrChanges } from '../../../../lib/node/broker/replication/isr-changes.ts'
import { OutgoingStreams } from '../../../../lib/node/broker/replication/outgoing-streams.ts'
import { decodePush, encodeAcks } from '../../../../lib/node/broker/replication/stream-frames.ts'
import { CommitGate } from '../../../../lib/node/broker/transactions/commit-gate.ts'
import { silentLogger as logger } from '../../../../lib/node/start/process/logger.ts'
import { respondToPoll } from '../../../../lib/node/broker/leadership/follower-polls.ts'
import { LeadershipChecks } from '../../../../lib/node/broker/leadership/leadership-checks.ts'
import { ReplicaWrites } from '../../../../lib/node/broker/replication/replica-writes.ts'
import { TransactionJoins } from '../../../../lib/node/broker/transactions/joins.ts'
import { PeerError } from '../../../../lib/node/rpc/types.ts'
import { StorageError } from '../../../../storage/types.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCombinations } from '../../../support/combinations.ts'
import { range } from '../../../support/range.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { Turns } from '../../../../lib/io/turns.ts'

const sleep = (clock, ms) => new Promise((resolve) => clock.after(ms, resolve))

t.test('a commit waits for at most one pause, and is in flight until it succeeds or fails', async (t) => {
  await checkCombinations(t, { endedAt: [50, 150], fails: booleans }, async ({ endedAt, fails }) => {
    const clock = new SimulatedClock()
    const gate = new CommitGate(clock)
    const first = gate.pause(100)
    const commit = () => sleep(clock, 10).then(() => (fails ? Promise.reject(new Error('failed')) : 'committed'))
    const result = gate.pass(commit).catch(({ message }) => message)
    deepStrictEqual([gate.pause(100), gate.inFlight, first.isActive()], [undefined, 0, true])
    clock.after(endedAt, first.end)
    await clock.pass(Math.min(endedAt, 100))
    const second = gate.pause(1000)
    deepStrictEqual([gate.inFlight, first.isActive()], [1, false])
    await clock.pass(500)
    deepStrictEqual([gate.inFlight, second.isActive(), await result], [0, true, fails ? 'failed' : 'committed'])
  })
})

/** Opens stream 1 at offset 4, with a window of 200 bytes, a sweep every 100 ms, and offset updates after 10 ms. */
function outgoing(unsentBytes = 0) {
  const [clock, index, sent, held, ends] = [new SimulatedClock(), new Map(), [], [], []]
  const link = { unsentBytes, sendFrames: (pieces, batches) => sent.push({ at: clock.monotonic(), pieces, batches }) }
  const limits = { pushWindowBytes: 200, offsetUpdateDelayMs: 10 }
  const streams = new OutgoingStreams({ follower: 2, brokerEpoch: 7, link, sweepMs: 100, limits }, clock, index)
  const state = { highWatermark: 0, log: { logStartOffset: 0, storedEndOffset: 4 } }
  const replica = { state, followerHolds: (...call) => held.push(call) }
  const stream = streams.open(replica, 1, { fetchOffset: 4 }, () => {
    ends.push(clock.monotonic())
    streams.drop(stream)
  })
  const push = (batch = tinyBatch({ base: state.log.storedEndOffset })) =>
    streams.push(stream, state.log.storedEndOffset++, [batch])
  const ack = (heldEndOffset, handle = 1, on = link) =>
    streams.acknowledge(encodeAcks([{ handle, heldEndOffset }]).subarray(4), on)
  return { clock, index, sent, held, ends, streams, stream, state, push, ack }
}

t.test('a stream ends instead of skipping records or pushing into a full window', async (t) => {
  const choices = { unsentBytes: [138, 139], isSamePass: booleans, skipped: [0, 1], action: ['push', 'wake'] }
  await checkCombinations(t, choices, async ({ unsentBytes, isSamePass, skipped, action }) => {
    const { streams, stream, state, push, ends, index } = outgoing(unsentBytes)
    // A batch has 61 bytes.
    push()
    if (!isSamePass) await turn()
    const isFull = isSamePass && unsentBytes === 139
    deepStrictEqual(streams.hasRoom, !isFull)
    state.log.storedEndOffset += skipped
    if (action === 'push') push()
    else streams.wake(stream)
    deepStrictEqual([ends, index.size], skipped > 0 || (isFull && action === 'push') ? [[0], 0] : [[], 1])
    streams.endAll()
    deepStrictEqual(ends, [0])
  })
})

t.test('an acknowledgement counts only for an active stream on its connection, up to the pushed offset', async (t) => {
  const choices = {
    phase: ['waiting', 'active', 'ended'],
    handle: [1, 2],
    link: [undefined, {}],
    offset: [-1, 0, 5, 6],
  }
  await checkCombinations(t, choices, ({ phase, handle, link, offset }) => {
    const { stream, push, ack, held } = outgoing()
    if (phase !== 'waiting') push()
    if (phase === 'ended') stream.end()
    const applies = phase === 'active' && handle === 1 && link === undefined
    if (applies && (offset < 0 || offset > 5)) return throws(() => ack(offset), BadFrameError)
    ack(offset, handle, link)
    deepStrictEqual(held, applies ? [[2, 7, { fetchOffset: 4 }, offset]] : [])
  })
})

t.test('an active stream ends after a whole sweep interval without an acknowledgement', async (t) => {
  await checkCombinations(t, { acks: [0, 1, 3], isActive: booleans, isClosed: booleans }, async (row) => {
    const { streams, clock, push, ack, ends } = outgoing()
    if (row.isActive) push()
    if (row.isClosed) streams.close()
    for (const i of range(row.acks)) clock.after(150 + 100 * i, () => ack(5))
    await clock.pass(1000)
    deepStrictEqual([ends, clock.timers], [row.isActive && !row.isClosed ? [200 + 100 * row.acks] : [], 0])
  })
})

t.test(
  'new offsets are sent once, with the next batch or after a delay that is longer for a busy stream',
  async (t) => {
    const choices = {
      highWatermark: [0, 3],
      logStartOffset: [0, 2],
      isBusy: booleans,
      next: ['wake', 'push', 'end', 'close'],
    }
    await checkCombinations(t, choices, async ({ highWatermark, logStartOffset, isBusy, next }) => {
      const { streams, stream, state, clock, push, sent } = outgoing()
      const wake = () => streams.wake(stream)
      const framesWithin = async (ms) => {
        await clock.pass(ms)
        const frames = sent
          .splice(0)
          .map(({ at, pieces }) => ({ at, ...decodePush(Buffer.concat(pieces).subarray(4)) }))
        return frames.map((frame) => [frame.at, frame.highWatermark, frame.logStartOffset])
      }
      if (isBusy) push()
      await framesWithin(0)
      state.highWatermark = highWatermark
      state.log.logStartOffset = logStartOffset
      wake()
      clock.after(5, { wake, push, end: stream.end, close: () => streams.close() }[next])
      const isUpdated = next === 'wake' && highWatermark + logStartOffset > 0
      const times = next === 'push' ? [5] : isUpdated ? [isBusy ? 20 : 10] : []
      deepStrictEqual(
        await framesWithin(50),
        times.map((at) => [at, highWatermark, logStartOffset]),
      )
      deepStrictEqual(clock.timers, next !== 'close' && (isBusy || times.length > 0) ? 1 : 0, 'only the sweep is left')
      if (!isUpdated) return
      state.highWatermark = 4
      wake()
      deepStrictEqual(await framesWithin(50), [[60, 4, logStartOffset]])
    })
  },
)

t.test('ISR changes are sent one request at a time, and retried after 50 ms while they are wanted', async (t) => {
  const choices = { outcome: ['accepted', 'rejected', 'lost'], isWithdrawn: booleans, closedAt: [8, 30, 900] }
  await checkCombinations(t, choices, async ({ outcome, isWithdrawn, closedAt }) => {
    const [clock, requests, rejected] = [new SimulatedClock(), [], []]
    const request = async ({ partitions, brokerId, brokerEpoch }) => {
      deepStrictEqual([brokerId, brokerEpoch], [1, 7])
      const isFirst = requests.push([clock.monotonic(), partitions.map(({ partition }) => partition).join()]) === 1
      await sleep(clock, 10)
      if (isFirst && outcome === 'lost') throw new ApiError('NOT_CONTROLLER', 'none')
      const failed = isFirst && outcome === 'rejected' ? { error: 'INELIGIBLE_REPLICA' } : undefined
      return { partitions: [partitions[0], ...[1, 9].map((partition) => ({ topicId: 'a', partition, failed }))] }
    }
    const changes = new IsrChanges(1, 7, { quorum: { request }, clock, logger })
    const sources = range(3).map((partition) => ({
      isrProposal: () => (isWithdrawn && clock.monotonic() > 0 ? undefined : { topicId: 'a', partition }),
      isrRefused: (proposal) => rejected.push([partition, proposal.partition]),
    }))
    for (const i of [0, 1, 0]) changes.request(sources[i])
    for (const at of [5, 200]) clock.after(at, () => changes.request(sources[2]))
    await clock.pass(closedAt)
    changes.close()
    deepStrictEqual(clock.timers, { 8: 2, 30: 1, 900: 0 }[closedAt], 'only the request and the later change are left')
    await clock.pass(1000)
    const later = isWithdrawn ? [] : [outcome === 'lost' ? [60, '2,0,1'] : [10, '2'], [200, '2']]
    deepStrictEqual(requests, [[0, '0,1'], ...later.filter(([at]) => at < closedAt)])
    deepStrictEqual(rejected, outcome === 'rejected' ? [[1, 1]] : [])
  })
})

const topicPartition = { topicId: 'a', partition: 0 }

/** Creates the leader of epoch 3. Polls take 10 ms, and `epochOf` returns the epoch that a node follows. */
function polling(epochOf, session, { isr = [1, 2], added = [], elr = [], others = [] } = {}) {
  const [clock, polls, changes] = [new SimulatedClock(), [], []]
  const role = { kind: 'leader', isr: { kind: 'pendingExpand', isr, added: added.map((id) => ({ id })) } }
  const partition = { topicPartition, role: 'leader', leaderEpoch: 3, image: { isr, elr }, replica: { role } }
  partition.servingError = () => 'NONE'
  const askNode = async (id, payload) => {
    polls.push(clock.monotonic())
    await sleep(clock, 10)
    const leaderEpoch = await epochOf(id, clock.monotonic())
    return respondToPoll(payload, () => ({ kind: 'follower', leaderEpoch }))
  }
  const followed = { role: 'follower', topicPartition, leaderEpoch: 9, image: { isr: [2] } }
  const partitions = () => [partition, followed, ...others]
  const onChange = () => changes.push(clock.monotonic())
  const checks = new LeadershipChecks({
    nodeId: 1,
    clock,
    turns: new Turns(clock),
    session,
    askNode,
    partitions,
    onChange,
  })
  return { checks, partition, clock, polls, changes }
}

t.test('a leader without a session needs every electable replica to confirm its epoch within 1.5 s', async (t) => {
  const members = [{ isr: [1] }, {}, { isr: [1, 2, 3] }, { added: [3] }, { elr: [3] }]
  const choices = { replicas: members, ofThird: [3, 4], ageMs: [1499, 1500], leaderEpoch: [3, 5] }
  await checkCombinations(t, choices, async ({ replicas, ofThird, ageMs, leaderEpoch }) => {
    const { checks, partition, clock, changes } = polling((id) => (id === 3 ? ofThird : 3), undefined, replicas)
    checks.heartbeatOverdue()
    await clock.pass(ageMs)
    partition.leaderEpoch = leaderEpoch
    deepStrictEqual(checks.mayBeReplaced(partition), false)
    checks.contactChanged(true)
    // A poll that is still in flight changes nothing.
    checks.heartbeatOverdue()
    const isConfirmed = ageMs < 1500 && leaderEpoch === 3 && (ofThird === 3 || replicas === members[1])
    const expected = replicas === members[0] ? [false, false] : [!isConfirmed, isConfirmed]
    deepStrictEqual([checks.mayBeReplaced(partition), checks.isFollowed, changes], [...expected, [ageMs]])
  })
})

t.test('followers are polled every 250 ms while a heartbeat is overdue, and a denial is not delayed', async (t) => {
  await checkCombinations(t, { isSessionExpired: booleans, closes: booleans }, async ({ isSessionExpired, closes }) => {
    const session = { isSessionExpired, isHeartbeatOverdue: true }
    const { checks, partition, clock, polls, changes } = polling((_, now) => (now < 500 ? 3 : 4), session)
    for (const at of [0, 100, ...(closes ? [700] : [])]) clock.after(at, () => checks.heartbeatOverdue())
    clock.after(600, () => (closes ? checks.close() : (session.isHeartbeatOverdue = false)))
    await clock.pass(1200)
    deepStrictEqual([polls, checks.mayBeReplaced(partition)], [[0, 250, 500], isSessionExpired])
    deepStrictEqual(changes, isSessionExpired ? [250, 500, 750].slice(0, closes ? 2 : 3) : [])
  })
})

t.test('a broker counts as followed only if all its partitions are, even one whose log is still opening', async (t) => {
  await checkCombinations(t, { isr: [[1], [1, 2], [1, 3]] }, async ({ isr }) => {
    const opening = { topicPartition, role: 'leader', leaderEpoch: 3, image: { isr } }
    const { checks, clock } = polling((id) => (id === 2 ? 3 : 4), { isSessionExpired: true }, { others: [opening] })
    checks.heartbeatOverdue()
    await clock.pass(10)
    deepStrictEqual([checks.mayBeReplaced(opening), checks.isFollowed], [isr.includes(3), !isr.includes(3)])
  })
})

t.test('a closed broker does not start polling', async (t) => {
  const { checks, clock, polls } = polling(() => 3)
  checks.close()
  checks.heartbeatOverdue()
  await clock.pass(1000)
  t.strictSame(polls, [])
})

t.test('a confirmation does not poll a slow follower twice, and leaves no timer behind', async (t) => {
  const { checks, partition, clock, polls } = polling(() => sleep(clock, 120).then(() => 3))
  const confirmed = checks.confirm(partition, 3, 1000)
  await clock.pass(130)
  t.strictSame([await confirmed, polls, clock.timers], ['NONE', [0], 0])
})

t.test('a confirmation waits for the whole ISR, until its timeout or the end of the leadership', async (t) => {
  const unsupported = () => Promise.reject(new PeerError('unsupported', 'old'))
  const cases = [
    { epochOf: () => 3, expected: ['NONE', 10, 1] },
    { epochOf: (_, now) => (now < 100 ? 2 : 3), expected: ['NONE', 110, 3] },
    { epochOf: unsupported, expected: ['NONE', 10, 1] },
    { epochOf: unsupported, isSessionExpired: true, expected: ['REQUEST_TIMED_OUT', 200, 4] },
    { expected: ['REQUEST_TIMED_OUT', 200, 4] },
    { epochOf: () => 3, isSessionExpired: true, expected: ['NONE', 10, 1] },
    { change: ({ replica }) => replica.role.isr.isr.pop(), expected: ['NONE', 50, 1] },
    { change: (partition) => (partition.replica = undefined), expected: ['NOT_LEADER_OR_FOLLOWER', 50, 1] },
    {
      change: (partition) => (partition.servingError = () => 'FENCED_LEADER_EPOCH'),
      expected: ['NOT_LEADER_OR_FOLLOWER', 50, 1],
    },
  ]
  await checkCombinations(t, { row: cases }, async ({ row: { epochOf = () => 4, change, expected, ...session } }) => {
    const { checks, partition, clock, polls } = polling(epochOf, session)
    clock.after(20, () => change?.(partition))
    let result
    void checks.confirm(partition, 3, 200).then((error) => (result = [error, clock.monotonic(), polls.length]))
    deepStrictEqual(await clock.until('a result', () => result), expected)
  })
})

t.test('a write succeeds only if all its steps do, and any error other than a storage error is fatal', async (t) => {
  const errors = [new StorageError('full', 'full'), new StorageError('closed', 'closed'), new Error('bug')]
  const choices = { failing: ['none', 'write', 'flush'], error: errors, flushMessages: [1, 2], epochThen: [3, 4] }
  await checkCombinations(t, choices, async ({ failing, error, flushMessages, epochThen }) => {
    const events = []
    const record = (event) => () => void events.push(event)
    const write = (_, done) => void turn().then(() => done(failing === 'write' ? error : undefined))
    const flush = () => (failing === 'flush' ? Promise.reject(error) : turn().then(record('flushed')))
    const log = { logEndOffset: 4, storedEndOffset: 5, write }
    const state = {
      log,
      role: { kind: 'leader', leaderEpoch: 3 },
      flushed: { endOffset: 4 },
      options: { flushMessages },
    }
    const writes = new ReplicaWrites(
      { log, state, stored: record('stored'), appendFailed: record('failed'), failNode: record('fatal') },
      { config: { flushMs: 100 }, appended() {}, report: record('reported') },
      { replicator: { push: record('pushed') }, flushes: { flush, flushWithin: record('flush scheduled') } },
    )
    const results = [writes.append([], 5, 0), writes.storedUpTo(5)]
    state.role.leaderEpoch = epochThen
    await writes.idle()
    const flushFails = failing === 'flush' && flushMessages === 1
    const fails = failing === 'write' || flushFails
    const stored = failing === 'write' ? [] : [...(epochThen === 3 ? ['pushed'] : []), 'stored']
    const failure = { full: ['reported', 'failed'], closed: ['failed'], bug: ['fatal'] }[error.message]
    deepStrictEqual(events, [...stored, ...(fails ? failure : [flushMessages === 1 ? 'flushed' : 'flush scheduled'])])
    deepStrictEqual(
      await Promise.all([...results, writes.storedUpTo(5)]),
      [fails, fails, flushFails].map((hasFailed) => (hasFailed ? 'KAFKA_STORAGE_ERROR' : 'NONE')),
    )
  })
})

/** Creates a leader whose coordinator responds with `errors` in turn, and then with NONE. */
function transactionalLeader(mode, errors = []) {
  const leader = { nowMs: 0, requests: 0, producers: new Map() }
  const joins = new TransactionJoins({
    replicas: { get: () => ({ servingError: () => 'NONE', replica: { log: leader } }) },
    clock: { monotonic: () => leader.nowMs },
    participation: { join: async () => [errors[leader.requests++] ?? 'NONE'] },
  })
  const join = (sequence, producerEpoch = 1) =>
    joins.join({ producerId: 7, producerEpoch }, [{ topicPartition, sequence }], mode)[0]
  const enter = (sequence, producerEpoch = 1) =>
    joins.enter({ topicPartition, sequence }, { producerId: 7, producerEpoch })
  return { leader, join, enter }
}

t.test(
  'a successful join admits one first batch of its epoch, unless a marker has voided a verification',
  async (t) => {
    const choices = {
      mode: ['add', 'verify'],
      error: ['NONE', 'INVALID_TXN_STATE'],
      epoch: [1, 2],
      hasMarker: booleans,
    }
    await checkCombinations(t, choices, async ({ mode, error, epoch, hasMarker }) => {
      const { leader, join, enter } = transactionalLeader(mode, [error])
      const joining = join(0)
      deepStrictEqual([enter(0), await joining], ['CONCURRENT_TRANSACTIONS', error])
      if (hasMarker) leader.producers.set(7, { producerEpoch: 1, batches: [] })
      const isValid = error === 'NONE' && epoch === 1 && (mode === 'add' || !hasMarker)
      if (!isValid) deepStrictEqual(enter(0, epoch), 'CONCURRENT_TRANSACTIONS')
      deepStrictEqual([await join(0, epoch), leader.requests], ['NONE', isValid ? 1 : 2])
      deepStrictEqual([enter(0, epoch), enter(0, epoch)], ['NONE', 'CONCURRENT_TRANSACTIONS'])
    })
  },
)

t.test(
  'no batch overtakes one whose join was rejected in the last five minutes, or sequence 0 of a new epoch',
  async (t) => {
    const choices = {
      mode: ['add', 'verify'],
      batches: [undefined, [], [{}]],
      second: [2, 4],
      ageMs: [300_000, 300_001],
    }
    await checkCombinations(t, choices, async ({ mode, batches, second, ageMs }) => {
      const { leader, join, enter } = transactionalLeader(mode, ['NOT_COORDINATOR'])
      leader.producers.set(7, batches && { producerEpoch: 1, batches })
      await join(3)
      leader.nowMs = ageMs
      await join(second)
      const first = mode === 'add' && !batches?.length ? 0 : Math.min(second, ageMs > 300_000 ? Infinity : 3)
      deepStrictEqual([enter(first + 1), enter(first)], ['OUT_OF_ORDER_SEQUENCE_NUMBER', 'NONE'])
    })
  },
)
