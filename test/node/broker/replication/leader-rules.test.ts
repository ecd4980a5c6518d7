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
import { between, checkMatch } from '../../../support/assertions.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { booleans, checkCases, checkCombinations } from '../../../support/combinations.ts'
import { range } from '../../../support/range.ts'
import { tinyBatch } from '../../../support/tiny-batch.ts'
import { Turns } from '../../../../lib/io/turns.ts'

t.test('a commit waits for at most one pause, and is in flight until it succeeds or fails', async (t) => {
  await checkCombinations(t, { endedAt: [50, 150], fails: booleans }, async ({ endedAt, fails }) => {
    const clock = new SimulatedClock()
    const gate = new CommitGate(clock)
    const first = gate.pause(100)
    const commit = () => clock.sleep(10).then(() => (fails ? Promise.reject(new Error('failed')) : 'committed'))
    const result = gate.pass(commit).catch(({ message }) => message)
    deepStrictEqual(gate.pause(100), undefined, 'pauses do not overlap')
    const stateOf = (pause) => ({ inFlight: gate.inFlight, isPaused: pause.isActive() })
    deepStrictEqual(stateOf(first), { inFlight: 0, isPaused: true })
    clock.after(endedAt, first.end)
    await clock.pass(Math.min(endedAt, 100))
    const second = gate.pause(1000)
    deepStrictEqual(stateOf(first), { inFlight: 1, isPaused: false })
    await clock.pass(500)
    deepStrictEqual(stateOf(second), { inFlight: 0, isPaused: true })
    deepStrictEqual(await result, fails ? 'failed' : 'committed')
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
    const hasEnded = skipped > 0 || (isFull && action === 'push')
    deepStrictEqual({ hasEnded: ends.length > 0, isIndexed: index.size > 0 }, { hasEnded, isIndexed: !hasEnded })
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
    deepStrictEqual(ends, row.isActive && !row.isClosed ? [200 + 100 * row.acks] : [])
    deepStrictEqual(clock.timers, 0)
  })
})

t.test(
  'new offsets are sent once, with the next batch or after a delay that is longer for a busy stream',
  async (t) => {
    const cases = {
      newHighWatermark: { next: 'wake', logStartOffset: 0, times: [10] },
      newLogStart: { next: 'wake', highWatermark: 0, times: [10] },
      nothingNew: { next: 'wake', highWatermark: 0, logStartOffset: 0, times: [] },
      busy: { next: 'wake', isBusy: true, times: [between(11, 20)] },
      nextBatch: { next: 'push', times: [5] },
      nextBatchOfBusyStream: { next: 'push', isBusy: true, times: [5] },
      ended: { next: 'end', times: [] },
      closed: { next: 'close', isBusy: true, times: [] },
    }
    await checkCases(t, cases, async ({ highWatermark = 3, logStartOffset = 2, isBusy, next, times }) => {
      const { streams, stream, state, clock, push, sent } = outgoing()
      const wake = () => streams.wake(stream)
      const framesWithin = async (ms) => {
        await clock.pass(ms)
        return sent.splice(0).map(({ at, pieces }) => ({ ...decodePush(Buffer.concat(pieces).subarray(4)), at }))
      }
      if (isBusy) push()
      await framesWithin(0)
      state.highWatermark = highWatermark
      state.log.logStartOffset = logStartOffset
      wake()
      clock.after(5, { wake, push, end: stream.end, close: () => streams.close() }[next])
      const expected = times.map((at) => ({ at, highWatermark, logStartOffset }))
      checkMatch(await framesWithin(50), expected)
      if (next === 'end' || next === 'close') return deepStrictEqual(clock.timers, 0)
      state.highWatermark = 4
      wake()
      checkMatch(await framesWithin(50), [{ highWatermark: 4, logStartOffset }], 'the next update')
    })
  },
)

t.test('ISR changes are sent one request at a time, and retried after a backoff while they are wanted', async (t) => {
  // Partitions 0 and 1 want a change at once, and partition 2 while the first request is in flight for 10 ms.
  const next = { at: 10, partitions: [2] }
  const cases = {
    accepted: { outcome: 'accepted', later: [next] },
    rejected: { outcome: 'rejected', later: [next], refused: [{ topicId: 'a', partition: 1 }] },
    lost: { outcome: 'lost', later: [{ at: between(25, 1000), partitions: [0, 1, 2] }] },
    withdrawn: { outcome: 'lost', isWithdrawn: true, later: [] },
    closedInFlight: { outcome: 'accepted', closedAt: 8, later: [] },
    closedInBackoff: { outcome: 'lost', closedAt: 20, later: [] },
  }
  await checkCases(t, cases, async ({ outcome, isWithdrawn, closedAt = 5000, later, refused = [] }) => {
    const [clock, requests] = [new SimulatedClock(), []]
    const request = async ({ partitions, ...sender }) => {
      checkMatch(sender, { brokerId: 1, brokerEpoch: 7 })
      requests.push({ at: clock.monotonic(), partitions: partitions.map(({ partition }) => partition).sort() })
      const result = requests.length === 1 ? outcome : 'accepted'
      await clock.sleep(10)
      if (result === 'lost') throw new ApiError('NOT_CONTROLLER', 'none')
      const failed = result === 'rejected' ? { error: 'INELIGIBLE_REPLICA' } : undefined
      return { partitions: [partitions[0], ...[1, 9].map((partition) => ({ topicId: 'a', partition, failed }))] }
    }
    const changes = new IsrChanges(1, 7, { quorum: { request }, clock, logger })
    const sources = range(3).map((partition) => ({
      refused: [],
      isrProposal: () => (isWithdrawn && clock.monotonic() > 0 ? undefined : { topicId: 'a', partition }),
      isrRefused: (proposal) => sources[partition].refused.push(proposal),
    }))
    for (const i of [0, 1, 0]) changes.request(sources[i])
    clock.after(5, () => changes.request(sources[2]))
    await clock.pass(closedAt)
    checkMatch(requests.splice(1), later)
    changes.request(sources[2])
    changes.close()
    await clock.pass(10)
    checkMatch({ requests, timers: clock.timers }, { requests: [{ at: 0, partitions: [0, 1] }], timers: 0 })
    checkMatch(sources, [{ refused: [] }, { refused }, { refused: [] }])
  })
})

const topicPartition = { topicId: 'a', partition: 0 }

/** Creates the leader of epoch 3. Polls take 10 ms, and `epochOf` returns the epoch that a node follows. */
function polling(epochOf, lease, { isr = [1, 2], added = [], elr = [], others = [] } = {}) {
  const [clock, polls, changes] = [new SimulatedClock(), [], []]
  const role = { kind: 'leader', isr: { kind: 'pendingExpand', isr, added: added.map((id) => ({ id })) } }
  const partition = { topicPartition, role: 'leader', leaderEpoch: 3, image: { isr, elr }, replica: { role } }
  partition.servingError = () => 'NONE'
  const askNode = async (id, payload) => {
    polls.push(clock.monotonic())
    await clock.sleep(10)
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
    lease,
    health: lease?.health,
    askNode,
    partitions,
    onChange,
  })
  return { checks, partition, clock, polls, changes }
}

t.test('a leader without a lease needs a recent confirmation of its epoch from every electable replica', async (t) => {
  // Node 2 confirms the epoch. Node 3 already follows the next epoch, unless the case overrides that.
  const cases = {
    confirmed: { mayBeReplaced: false },
    confirmedByTwo: { isr: [1, 2, 3], ofThird: 3, mayBeReplaced: false },
    onlyReplica: { isr: [1], ageMs: 60_000, mayBeReplaced: false, isFollowed: false },
    deniedByIsr: { isr: [1, 2, 3], mayBeReplaced: true },
    deniedByJoiningReplica: { added: [3], mayBeReplaced: true },
    deniedByElr: { elr: [3], mayBeReplaced: true },
    expired: { ageMs: 1500, mayBeReplaced: true },
    confirmedInEarlierEpoch: { leaderEpoch: 5, mayBeReplaced: true },
  }
  await checkCases(t, cases, async ({ ofThird = 4, ageMs = 600, leaderEpoch = 3, mayBeReplaced, ...row }) => {
    const { checks, partition, clock, changes } = polling((id) => (id === 3 ? ofThird : 3), undefined, row)
    checks.heartbeatOverdue()
    await clock.pass(ageMs)
    partition.leaderEpoch = leaderEpoch
    deepStrictEqual(checks.mayBeReplaced(partition), false, 'the lease is still valid')
    checks.contactChanged(true)
    // A poll that is still in flight changes nothing.
    checks.heartbeatOverdue()
    deepStrictEqual(checks.mayBeReplaced(partition), mayBeReplaced)
    deepStrictEqual(checks.isFollowed, row.isFollowed ?? !mayBeReplaced)
    deepStrictEqual(changes, [ageMs], 'waiting requests are woken when the contact is lost')
  })
})

t.test(
  'followers are polled four times a second while a heartbeat is overdue, and a denial is not delayed',
  async (t) => {
    await checkCombinations(t, { isExpired: booleans, closes: booleans }, async ({ isExpired, closes }) => {
      const lease = { isExpired, isHeartbeatOverdue: true }
      const { checks, partition, clock, polls, changes } = polling((_, now) => (now < 500 ? 3 : 4), lease)
      for (const at of [0, 100, ...(closes ? [700] : [])]) clock.after(at, () => checks.heartbeatOverdue())
      clock.after(600, () => (closes ? checks.close() : (lease.isHeartbeatOverdue = false)))
      await clock.pass(1200)
      deepStrictEqual(polls, [0, 250, 500])
      deepStrictEqual(checks.mayBeReplaced(partition), isExpired)
      deepStrictEqual(changes, isExpired ? [250, 500, 750].slice(0, closes ? 2 : 3) : [])
    })
  },
)

t.test('a broker counts as followed only if all its partitions are, even one whose log is still opening', async (t) => {
  await checkCombinations(t, { isr: [[1], [1, 2], [1, 3]] }, async ({ isr }) => {
    const opening = { topicPartition, role: 'leader', leaderEpoch: 3, image: { isr } }
    const { checks, clock } = polling((id) => (id === 2 ? 3 : 4), { isExpired: true }, { others: [opening] })
    checks.heartbeatOverdue()
    await clock.pass(10)
    deepStrictEqual(checks.mayBeReplaced(opening), isr.includes(3))
    deepStrictEqual(checks.isFollowed, !isr.includes(3))
  })
})

t.test("a heartbeat confirms an end offset, unless it is from the broker's own, isolated controller", async (t) => {
  await checkCombinations(
    t,
    { isSelfConfirmed: booleans, hasOnlyBadLinks: booleans },
    async ({ isSelfConfirmed, hasOnlyBadLinks }) => {
      const health = { isUntroubled: false, hasOnlyBadLinks }
      const { checks, partition, clock } = polling(() => 4, {
        authority: 'leased',
        confirmedAt: 0,
        isSelfConfirmed,
        health,
      })
      const { value } = await clock.timed(checks.confirmEnd(partition))
      deepStrictEqual(value, isSelfConfirmed && hasOnlyBadLinks ? 'REQUEST_TIMED_OUT' : 'NONE')
    },
  )
})

t.test('a closed broker does not start polling', async (t) => {
  const { checks, clock, polls } = polling(() => 3)
  checks.close()
  checks.heartbeatOverdue()
  await clock.pass(1000)
  t.strictSame(polls, [])
})

t.test('a confirmation does not poll a slow follower twice, and leaves no timer behind', async (t) => {
  const { checks, partition, clock, polls } = polling(() => clock.sleep(120).then(() => 3))
  const confirmed = checks.confirm(partition, 3, 1000)
  await clock.pass(130)
  t.equal(await confirmed, 'NONE')
  t.strictSame({ polls, timers: clock.timers }, { polls: [0], timers: 0 })
})

t.test('a confirmation waits for the whole ISR, until its timeout or the end of the leadership', async (t) => {
  const unsupported = () => Promise.reject(new PeerError('unsupported', 'old'))
  const immediately = { error: 'NONE', at: 10, polls: 1 }
  const timedOut = { error: 'REQUEST_TIMED_OUT', at: between(2000, 2200), polls: between(2, 100) }
  const deposed = { error: 'NOT_LEADER_OR_FOLLOWER', at: between(20, 220) }
  const cases = {
    confirmed: { epochOf: () => 3, expected: immediately },
    confirmedWithoutSession: { epochOf: () => 3, isExpired: true, expected: immediately },
    lateMetadata: { epochOf: (_, now) => (now < 100 ? 2 : 3), expected: { error: 'NONE', at: between(100, 300) } },
    oldFollower: { epochOf: unsupported, expected: immediately },
    oldFollowerWithoutSession: { epochOf: unsupported, isExpired: true, expected: timedOut },
    denied: { expected: timedOut },
    leavesIsr: { change: ({ replica }) => replica.role.isr.isr.pop(), expected: { ...deposed, error: 'NONE' } },
    closed: { change: (partition) => (partition.replica = undefined), expected: deposed },
    newEpoch: { change: (partition) => (partition.servingError = () => 'FENCED_LEADER_EPOCH'), expected: deposed },
  }
  await checkCases(t, cases, async ({ epochOf = () => 4, change, expected, ...lease }) => {
    const { checks, partition, clock, polls } = polling(epochOf, lease)
    clock.after(20, () => change?.(partition))
    const { value: error, at } = await clock.timed(checks.confirm(partition, 3, 2000))
    checkMatch({ error, at, polls: polls.length }, expected)
  })
})

t.test('a write succeeds only if all its steps do, and any error other than a storage error is fatal', async (t) => {
  const [full, closed, bug] = [new StorageError('full', 'full'), new StorageError('closed', 'closed'), new Error('bug')]
  const failed = 'KAFKA_STORAGE_ERROR'
  // `result` is the result of the write and of a concurrent retry, and `later` is the result of a later retry.
  const cases = {
    stored: { steps: ['pushed', 'stored', 'flush scheduled'] },
    flushed: { flushMessages: 1, steps: ['pushed', 'stored', 'flushed'] },
    deposedMeanwhile: { leaderEpoch: 4, steps: ['stored', 'flush scheduled'] },
    fullDisk: { writeError: full, steps: ['reported', 'failed'], result: failed },
    closedStore: { writeError: closed, flushMessages: 1, steps: ['failed'], result: failed },
    bugInWrite: { writeError: bug, steps: ['fatal'], result: failed },
    failedFlush: { flushError: full, steps: ['pushed', 'stored', 'reported', 'failed'], result: failed, later: failed },
    bugInFlush: { flushError: bug, steps: ['pushed', 'stored', 'fatal'], result: failed, later: failed },
  }
  await checkCases(t, cases, async ({ writeError, flushError, steps, result = 'NONE', later = 'NONE', ...row }) => {
    const seen = new Set()
    const record = (step) => () => void seen.add(step)
    const write = (_, done) => void turn().then(() => done(writeError))
    const flush = () => (flushError ? Promise.reject(flushError as Error) : turn().then(record('flushed')))
    const log = { logEndOffset: 4, storedEndOffset: 5, write }
    const options = { flushMessages: flushError ? 1 : (row.flushMessages ?? 2) }
    const state = { log, options, role: { kind: 'leader', leaderEpoch: 3 }, flushed: { endOffset: 4 } }
    const writes = new ReplicaWrites(
      { log, state, stored: record('stored'), appendFailed: record('failed'), failNode: record('fatal') },
      { config: { flushMs: 100 }, appended() {}, report: record('reported') },
      { replicator: { push: record('pushed') }, flushes: { flush, flushWithin: record('flush scheduled') } },
    )
    const results = [writes.append([], 5, 0), writes.storedUpTo(5)]
    state.role.leaderEpoch = row.leaderEpoch ?? 3
    await writes.idle()
    deepStrictEqual(seen, new Set(steps))
    deepStrictEqual(await Promise.all(results), [result, result])
    deepStrictEqual(await writes.storedUpTo(5), later)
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

t.test('no batch overtakes one whose join was rejected recently, or sequence 0 of a new epoch', async (t) => {
  // The join of the batch with sequence 3 is rejected, and the join of the batch with sequence `second` succeeds.
  const cases = {
    laterBatch: { mode: 'verify', second: 4, first: 3 },
    earlierBatch: { mode: 'verify', second: 2, first: 2 },
    afterDefaultDeliveryTimeout: { mode: 'verify', second: 4, ageMs: 120_000, first: 3 },
    afterAnHour: { mode: 'verify', second: 4, ageMs: 3_600_000, first: 4 },
    unknownProducer: { mode: 'add', second: 4, first: 0 },
    newEpoch: { mode: 'add', batches: [], second: 4, first: 0 },
    usedEpoch: { mode: 'add', batches: [{}], second: 4, first: 3 },
  }
  await checkCases(t, cases, async ({ mode, batches, second, ageMs = 0, first }) => {
    const { leader, join, enter } = transactionalLeader(mode, ['NOT_COORDINATOR'])
    leader.producers.set(7, batches && { producerEpoch: 1, batches })
    await join(3)
    leader.nowMs = ageMs
    await join(second)
    deepStrictEqual(enter(first + 1), 'OUT_OF_ORDER_SEQUENCE_NUMBER')
    deepStrictEqual(enter(first), 'NONE')
  })
})
