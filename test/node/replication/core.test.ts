/** Unit tests of the replication core, some against simple models. */
import { test } from 'tap'
import { compare, truncationFor } from '../../../lib/node/replication/divergence.ts'
import type { FetchPosition, FetchResult } from '../../../lib/node/replication/fetch-messages.ts'
import { FetchSessionHandler } from '../../../lib/node/replication/fetch-session-handler.ts'
import { FlushedEnd } from '../../../lib/node/replication/flushed-end.ts'
import {
  recordFetch,
  isCaughtUp,
  recordGrowth,
  initialProgress,
} from '../../../lib/node/replication/follower-progress.ts'
import { PartitionReplica } from '../../../lib/node/replication/partition-replica.ts'
import { PlainSession } from './plain-session.ts'
import type { Effect } from '../../../lib/node/replication/state.ts'
import { assertMatch } from '../../support/assertions.ts'
import { chooseSeed, seeded, type Seeded } from '../../support/seed.ts'
import { ModelLog, type Entry } from './model-log.ts'

const seed = chooseSeed()
const repeat = `SEED=${seed}`

const options = { minInSyncReplicas: 1, lagMs: 10, flushMessages: Infinity, isrRetryMs: 5, isCompacted: false }
const cluster = { ownBrokerEpoch: 1, brokers: new Map([1, 2, 3].map((id) => [id, { brokerEpoch: 1, fenced: false }])) }
const assignment = { leader: 1, leaderEpoch: 5, partitionEpoch: 1, replicas: [1, 2, 3], isr: [1, 2] }

function position(fetchOffset: number, more: Partial<FetchPosition> = {}): FetchPosition {
  return {
    leaderEpoch: 5,
    partitionEpoch: 1,
    fetchOffset,
    lastFetchedEpoch: -1,
    heldEndOffset: fetchOffset,
    highWatermark: -1,
    logStartOffset: -1,
    ...more,
  }
}

function logOf(entries: readonly Entry[], start = 0): ModelLog {
  return new ModelLog({ start, entries, keptEpoch: undefined })
}

/** Generates logs with a common history, in which the leader of each epoch extends its own log. */
function relatedLogs(random: Seeded, logs: number): Entry[][] {
  const all: Entry[][] = Array.from({ length: logs }, () => [])
  for (let epoch = 1, batch = 0; epoch <= 6; epoch++) {
    const leader = all[random.below(logs)] ?? []
    for (let left = random.below(4); left > 0; left--) leader.push({ epoch, name: String(++batch), batch })
    for (const log of all)
      if (log !== leader && random.below(3) === 0)
        log.splice(0, log.length, ...leader.slice(0, random.below(leader.length + 1)))
  }
  return all
}

void test('a follower truncates to the longest common prefix, in any number of rounds', (t) => {
  const random = seeded(seed)
  for (let round = 0; round < 5000; round++) {
    const [a = [], b = []] = relatedLogs(random, 3)
    let shared = 0
    while (shared < a.length && a[shared] === b[shared]) shared++
    const [leader, follower] = [logOf(a), logOf(b)]
    for (let left = 20; ; left--) {
      const found = compare(leader, {
        fetchOffset: follower.logEndOffset,
        lastFetchedEpoch: follower.epochs.latest ?? -1,
      })
      if (found === 'agrees') break
      if (left === 0) throw new Error(`truncation does not end: ${JSON.stringify([a, b])}; ${repeat}`)
      const cut = found === 'incomparable' ? { kind: 'reset' as const, to: 0 } : truncationFor(follower, found)
      if (cut.kind === 'reset') follower.resetTo(cut.to)
      else follower.truncateTo(cut.to)
    }
    if (follower.logEndOffset !== shared)
      throw new Error(`${follower.logEndOffset}, not ${shared}: ${JSON.stringify([a, b])}; ${repeat}`)
  }
  t.end()
})

void test('a follower resets its log if it keeps no record, and truncates it otherwise', (t) => {
  const entries = [1, 2, 3].map((batch) => ({ epoch: 1, name: String(batch), batch }))
  const log = logOf(entries, 10)
  t.strictSame(
    [9, 10, 11].map((endOffset) => truncationFor(log, { epoch: 1, endOffset })),
    [
      { kind: 'reset', to: 9 },
      { kind: 'reset', to: 10 },
      { kind: 'truncate', to: 11 },
    ],
  )
  t.end()
})

void test('a flush covers only records that were in the log at its start and were not truncated', (t) => {
  const random = seeded(seed)
  for (let round = 0; round < 2000; round++) {
    const flushed = new FlushedEnd(0)
    let log: number[] = []
    let [next, flushedLog]: [number, number[]] = [0, []]
    const flying: { mark: ReturnType<FlushedEnd['mark']>; log: number[] }[] = []
    for (let step = 0; step < 30; step++) {
      const what = random.below(4)
      if (what === 0) log = [...log, ++next]
      if (what === 1) {
        const to = random.below(log.length + 1)
        log = log.slice(0, to)
        flushedLog = flushedLog.slice(0, to)
        flushed.truncatedTo(to)
      }
      if (what === 2) flying.push({ mark: flushed.mark(log.length), log })
      const done = what === 3 ? flying.splice(random.below(flying.length), 1)[0] : undefined
      if (done !== undefined) {
        flushed.flushed(done.mark)
        let same = 0
        while (same < log.length && log[same] === done.log[same]) same++
        if (same > flushedLog.length) flushedLog = log.slice(0, same)
      }
      if (flushed.endOffset > flushedLog.length)
        throw new Error(`${flushed.endOffset} is more than ${flushedLog.length}; ${repeat}`)
    }
  }
  const flushed = new FlushedEnd(0)
  const mark = flushed.mark(10)
  flushed.truncatedTo(8)
  flushed.flushed(mark)
  t.equal(flushed.endOffset, 8, 'records below the truncation are flushed')
  t.end()
})

void test('follower lag is measured against the log end offset at the time of each fetch', (t) => {
  const progress = initialProgress(2, true, 10, 0)
  t.ok(isCaughtUp(progress, 10, 10, 10))
  t.notOk(isCaughtUp(progress, 10, 11, 10), 'never fetched')
  // Under constant load, the follower is always one record behind.
  for (let now = 0; now < 100; now++) {
    recordFetch(progress, 1, position(10 + now), 11 + now, now)
    t.ok(isCaughtUp(progress, 11 + now, now, 2), `at ${now}`)
  }
  recordFetch(progress, 1, position(200), 200, 100)
  t.ok(isCaughtUp(progress, 200, 9999, 2), 'idle')
  recordGrowth(progress, 201, 5000)
  t.ok(isCaughtUp(progress, 201, 5002, 2))
  t.notOk(isCaughtUp(progress, 201, 5003, 2))
  recordFetch(progress, 1, position(100), 201, 5003)
  t.equal(progress.heldEndOffset, 200, 'an outdated request does not count')
  recordFetch(progress, 2, position(100), 201, 5003)
  t.equal(progress.heldEndOffset, 100, 'a new process')
  t.end()
})

void test('a follower ignores responses for a different fetch position', (t) => {
  const log = new ModelLog()
  const replica = new PartitionReplica(1, log, options)
  replica.applyAssignment({ ...assignment, leader: 2 }, cluster, 0)
  const response = {
    leaderEpoch: 5,
    fetchOffset: 0,
    lastFetchedEpoch: -1,
    result: { kind: 'records', endOffset: 2, highWatermark: 2, logStartOffset: 0 },
  } as const
  const kinds = (effects: readonly Effect[]): string => effects.map((effect) => effect.kind).join()
  t.equal(kinds(replica.applyResponse({ ...response, leaderEpoch: 4 })), '', 'from an earlier leader')
  t.equal(kinds(replica.applyResponse(response)), 'append,fetch')
  log.append([
    { epoch: 5, name: 'a', batch: 1 },
    { epoch: 5, name: 'b', batch: 1 },
  ])
  t.equal(kinds(replica.applyResponse(response)), '', 'again')
  for (const result of [
    { kind: 'records', endOffset: 1, highWatermark: 2, logStartOffset: 0 },
    { kind: 'diverging', epoch: 6, endOffset: 1 },
    { kind: 'diverging', epoch: 5, endOffset: 2 },
  ] satisfies FetchResult[])
    t.equal(
      kinds(replica.applyResponse({ leaderEpoch: 5, fetchOffset: 2, lastFetchedEpoch: 5, result })),
      '',
      `inconsistent: ${JSON.stringify(result)}`,
    )
  log.finishWrite()
  t.equal(kinds(replica.stored(1)), 'highWatermark,fetch', 'the records are stored')
  t.end()
})

void test('the high watermark waits for a replica that is about to join the ISR', (t) => {
  const log = new ModelLog()
  const replica = new PartitionReplica(1, log, { ...options, lagMs: 20 })
  replica.applyAssignment({ ...assignment, isr: [1] }, cluster, 0)
  const write = (now: number): void => {
    log.append([{ epoch: 5, name: 'x', batch: now }])
    log.finishWrite()
    replica.stored(now)
  }
  write(1)
  t.equal(replica.highWatermark, 1)
  replica.updateFollower(2, 1, position(0), 2)
  write(3)
  replica.updateFollower(2, 1, position(1, { lastFetchedEpoch: 5 }), 4)
  t.equal(replica.isrProposal()?.isr.length, 2, 'it holds all committed records')
  // After a metadata change, the replica has to fetch again.
  replica.applyAssignment({ ...assignment, isr: [1], partitionEpoch: 2 }, cluster, 5)
  t.equal(replica.isrProposal(), undefined)
  t.equal(replica.highWatermark, 2)
  replica.updateFollower(2, 1, position(1, { lastFetchedEpoch: 5, partitionEpoch: 2 }), 6)
  write(7)
  t.equal(replica.highWatermark, 2, 'it lags for a short time only, so nothing is committed without it')
  replica.tick(30)
  t.equal(replica.highWatermark, 3, 'but not forever')
  t.end()
})

void test('the leader ignores impossible fetch offsets from a follower', (t) => {
  const log = logOf([{ epoch: 5, name: 'a', batch: 1 }])
  const replica = new PartitionReplica(1, log, options)
  replica.applyAssignment({ ...assignment, leaderEpoch: 6 }, cluster, 0)
  replica.updateFollower(2, 1, position(1, { leaderEpoch: 6, lastFetchedEpoch: 5, heldEndOffset: 1e9 }), 1)
  t.equal(replica.highWatermark, 1)
  replica.updateFollower(2, 1, position(1e9, { leaderEpoch: 6, lastFetchedEpoch: 6 }), 1)
  replica.updateFollower(9, 1, position(1e9, { leaderEpoch: 6 }), 1)
  replica.updateFollower(2, 1, position(1e9, { leaderEpoch: 9 }), 1)
  t.equal(replica.highWatermark, 1)
  t.strictSame(replica.pendingResponse(2, 1, position(1e9, { leaderEpoch: 6 })), {
    kind: 'outOfRange',
    logStartOffset: 0,
  })
  t.equal(replica.pendingResponse(9, 1, position(0, { leaderEpoch: 6 })), undefined, 'not a replica')
  t.equal(replica.pendingResponse(2, 1, position(0, { leaderEpoch: 9 })), undefined, 'a later epoch')
  t.strictSame(replica.pendingResponse(2, 1, position(0)), { kind: 'refused', error: 'FENCED_LEADER_EPOCH' })
  t.end()
})

void test('a fetch session lists only changed partitions', (t) => {
  const follower = new FetchSessionHandler<string>(1)
  const leader = new PlainSession<string>()
  const records = (endOffset: number): FetchResult => ({
    kind: 'records',
    endOffset,
    highWatermark: 0,
    logStartOffset: 0,
  })
  for (let i = 0; i < 1000; i++) follower.setPosition(`p${i}`, position(i))
  const full = follower.nextRequest()
  t.equal(full?.changed.length, 1000)
  t.equal(follower.nextRequest(), undefined, 'a request is pending')
  if (full === undefined) throw new Error('expected the first request')
  t.equal(leader.receive(full).response, undefined)
  let looked = 0
  const due = (key: string): FetchResult | undefined => (looked++, key === 'p7' ? records(9) : undefined)
  const response = leader.nextResponse(due, 100)
  t.strictSame(
    response?.partitions.map(({ key }) => key),
    ['p7'],
  )
  t.equal(looked, 1000)
  leader.wake('p7')
  leader.wake('p8')
  t.equal(leader.hasPendingRequest, false)
  if (response === undefined) throw new Error('expected a response')
  t.equal(follower.receive(response).length, 1)
  follower.setPosition('p7', position(9))
  const second = follower.nextRequest()
  t.strictSame(
    second?.changed.map(({ key }) => key),
    ['p7'],
  )
  if (second === undefined) throw new Error('expected a second request')
  looked = 0
  leader.receive(second)
  leader.nextResponse(due, 100)
  t.equal(looked, 2, 'only changed partitions are checked')
  follower.setPosition('p9', undefined)
  const third = follower.nextRequest()
  t.strictSame(third?.forgotten, ['p9'])
  if (third === undefined) throw new Error('expected a third request')
  assertMatch(t, leader.receive({ ...third, sequence: 7 }), { response: { unknown: true }, accepted: false }, 'a gap')
  assertMatch(
    t,
    leader.receive({ ...third, brokerEpoch: 2 }),
    { response: { unknown: true }, accepted: false },
    'another process',
  )
  assertMatch(t, leader.receive({ ...third, sequence: 0 }), { accepted: true }, 'a new session')
  t.strictSame(follower.receive({ ...response, brokerEpoch: 2, sequence: third.sequence }), [], 'for another process')
  follower.failed(third)
  t.equal(follower.nextRequest()?.changed.length, 999)
  t.end()
})

void test('records are not sent twice if a request and a response cross in flight', (t) => {
  const follower = new FetchSessionHandler<string>(1)
  const leader = new PlainSession<string>()
  follower.setPosition('p', position(0))
  const first = follower.nextRequest()
  follower.setPosition('p', position(0, { heldEndOffset: -1 }))
  const second = follower.nextRequest()
  if (first === undefined || second === undefined) throw new Error('expected two requests in flight')
  t.equal(follower.nextRequest(), undefined, 'at most two requests')
  leader.receive(first)
  const response = leader.nextResponse(
    () => ({ kind: 'records', endOffset: 5, highWatermark: 0, logStartOffset: 0 }),
    1,
  )
  leader.receive(second)
  t.equal(
    leader.nextResponse(() => ({ kind: 'records', endOffset: 5, highWatermark: 0, logStartOffset: 0 }), 1),
    undefined,
  )
  t.ok(response)
  t.end()
})

void test('a fetch response has at most the given number of partitions, and the next response has the rest', (t) => {
  const leader = new PlainSession<string>()
  const request = { brokerEpoch: 1, sessionId: 1, forgotten: [] }
  const nextKeys = () =>
    leader
      .nextResponse(() => ({ kind: 'records', endOffset: 5, highWatermark: 0, logStartOffset: 0 }), 2)
      ?.partitions.map(({ key }) => key)
  const changed = ['a', 'b', 'c'].map((key) => ({ key, position: position(0) }))
  leader.receive({ ...request, sequence: 0, seen: -1, changed })
  t.strictSame(nextKeys(), ['a', 'b'])
  leader.receive({ ...request, sequence: 1, seen: 0, changed: [] })
  t.strictSame(nextKeys(), ['c'])
  t.end()
})

void test('a follower sends no request for changes that are undone before its next request', (t) => {
  const follower = new FetchSessionHandler<string>(1)
  follower.setPosition('a', position(0))
  t.ok(follower.nextRequest())
  follower.setPosition('a', undefined)
  follower.setPosition('a', position(0))
  follower.setPosition('b', position(0))
  follower.setPosition('b', undefined)
  t.equal(follower.nextRequest(), undefined)
  t.end()
})

void test('a reset reports a possible loss of committed records, unless the follower only missed tombstones', (t) => {
  const effectsOf = (result: FetchResult): readonly Effect[] => {
    const replica = new PartitionReplica(2, logOf([{ epoch: 5, name: 'a', batch: 1 }]), options)
    replica.applyAssignment(assignment, cluster, 0)
    const fetched = { leaderEpoch: 5, fetchOffset: 1, lastFetchedEpoch: 5 }
    const committed = { kind: 'records', endOffset: 1, highWatermark: 1, logStartOffset: 0 } as const
    replica.applyResponse({ ...fetched, result: committed })
    return replica.applyResponse({ ...fetched, result })
  }
  t.strictSame(effectsOf({ kind: 'outOfRange', logStartOffset: 0 }), [
    { kind: 'reset', to: 0, belowHighWatermark: true },
    { kind: 'fetch' },
  ])
  t.strictSame(effectsOf({ kind: 'outOfRange', logStartOffset: 0, missedTombstones: true }), [
    { kind: 'reset', to: 0, belowHighWatermark: false },
    { kind: 'fetch' },
  ])
  t.end()
})

void test('a follower behind a gap starts over, unless the gap comes from a restore', (t) => {
  const kinds = [false, true].map((isRestoring) => {
    const log = logOf([1, 2, 3].map((batch) => ({ epoch: 5, name: String(batch), batch })))
    const replica = new PartitionReplica(1, Object.defineProperty(log, 'purgedTo', { value: 2 }), {
      ...options,
      isRestoring,
    })
    replica.applyAssignment(assignment, cluster, 0)
    return replica.pendingResponse(2, 1, position(1, { lastFetchedEpoch: 5 }))?.kind
  })
  t.strictSame(kinds, ['outOfRange', 'records'])
  t.end()
})
