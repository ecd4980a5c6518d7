/** Checks the decisions of a partition's leader at their boundaries, and the effects that each event returns. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { PartitionReplica } from '../../../lib/node/replication/partition-replica.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { assertMatch, checkMatch } from '../../support/assertions.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'

const options = { minInSyncReplicas: 1, lagMs: 100, flushMessages: Infinity, isrRetryMs: 5, isCompacted: false }
const assignment = { leader: 1, leaderEpoch: 5, partitionEpoch: 1, replicas: [1, 2, 3], isr: [1, 2] }
const live = { brokerEpoch: 1, fenced: false }
const clusterWith = (changes = {}) => ({
  ownBrokerEpoch: 1,
  brokers: new Map([0, 1, 2, 3].flatMap((id) => (changes[id] === null ? [] : [[id, { ...live, ...changes[id] }]]))),
})
const at = (fetchOffset, fields = {}) => ({
  ...{ leaderEpoch: 5, partitionEpoch: 1, fetchOffset, lastFetchedEpoch: 0, heldEndOffset: fetchOffset },
  ...{ heldStartOffset: 0, highWatermark: -1, logStartOffset: -1, ...fields },
})
const kinds = (effects) => effects.map(({ kind }) => kind).join(' ')

/** Creates replica 1 with ten records of epoch 0, and applies an assignment at time 1000. */
function assigned(changes = {}, { brokers, highWatermark = 10, ...settings } = {}) {
  const epochs = new LeaderEpochs([{ epoch: 0, startOffset: 0 }])
  const log = { logStartOffset: 0, logEndOffset: 10, storedEndOffset: 10, cleanedTo: 0, purgedTo: 0, epochs }
  const replica = new PartitionReplica(1, log, { ...options, ...settings }, highWatermark)
  const assign = (more, now = 1000, cluster = clusterWith(brokers)) =>
    kinds(replica.applyAssignment({ ...assignment, ...changes, ...more }, cluster, now))
  assign()
  const fetch = (id, position, now = 1000, brokerEpoch = 1) =>
    kinds(replica.updateFollower(id, brokerEpoch, position, now))
  const store = (end, now = 1000) => ((log.logEndOffset = log.storedEndOffset = end), kinds(replica.stored(now)))
  const proposed = () => replica.isrProposal()?.isr.map(({ id }) => id)
  return { replica, log, assign, fetch, store, proposed }
}

t.test(
  'each event wakes the senders of a leader or the fetcher of a follower, and nothing in an idle replica',
  async (t) => {
    await checkCombinations(t, { leader: [1, 0, -1] }, ({ leader }) => {
      const { replica, assign } = assigned({ leader, replicas: [0, 1, 2] })
      const wake = { 1: 'serve', 0: 'fetch' }[leader] ?? ''
      deepStrictEqual(assign({ partitionEpoch: 2 }), wake, 'new metadata')
      deepStrictEqual(assign({ partitionEpoch: 1 }), '', 'old metadata')
      deepStrictEqual(kinds(replica.appendFailed(1000)), wake, 'a failed write')
      deepStrictEqual(kinds(replica.logStartRaised()), leader === 1 ? 'serve' : '', 'a deletion')
      deepStrictEqual(replica.tick(1000), [])
      checkMatch(replica, { isEndKnown: leader === 1, isUnderMinIsr: false, isSettled: leader !== 1 })
      deepStrictEqual(replica.fetchPosition() !== undefined, leader === 0)
      if (leader === 1) return
      const ignored = [
        replica.isrRefused({ leaderEpoch: 5 }, 1000),
        replica.updateFollower(2, 1, at(10), 1000),
        replica.followerHolds(2, 1, at(10), 10, 1000),
      ]
      deepStrictEqual(ignored.flat(), [])
      deepStrictEqual(replica.mayStream(2, 1, at(10)), false)
      deepStrictEqual(
        [4, 5].map((leaderEpoch) => replica.pendingResponse(2, 1, at(10, { leaderEpoch }))?.error),
        ['FENCED_LEADER_EPOCH', undefined],
      )
    })
  },
)

t.test('a replica stays idle if it is not registered, or once its log has been ahead of the metadata', async (t) => {
  await checkCombinations(t, { ownBrokerEpoch: [-1, 0], latest: [undefined, 0, 1] }, ({ ownBrokerEpoch, latest }) => {
    const log = { logStartOffset: 0, logEndOffset: 0, storedEndOffset: 0, epochs: { latest } }
    const replica = new PartitionReplica(1, log, options)
    const assign = (leaderEpoch, epoch) => {
      const cluster = { ...clusterWith({ 1: { brokerEpoch: epoch } }), ownBrokerEpoch: epoch }
      replica.applyAssignment({ ...assignment, leaderEpoch, partitionEpoch: leaderEpoch }, cluster, 0)
      return replica.role.kind
    }
    const isAhead = ownBrokerEpoch === 0 && latest === 1
    deepStrictEqual(assign(0, ownBrokerEpoch), ownBrokerEpoch < 0 || isAhead ? 'idle' : 'leader')
    deepStrictEqual(assign(2, 0), isAhead ? 'idle' : 'leader', 'after the registration')
  })
})

t.test('replicas that a reassignment is adding do not raise the effective min.insync.replicas', async (t) => {
  const isUnder = (addingReplicas) => assigned({ addingReplicas }, { minInSyncReplicas: 3 }).replica.isUnderMinIsr
  t.strictSame({ settled: isUnder([]), adding: isUnder([3]) }, { settled: true, adding: false })
})

t.test('a stream is valid only in the epochs of the last fetch, while the follower is still registered', async (t) => {
  const choices = {
    leaderEpoch: [5, 6],
    partitionEpoch: [0, 1],
    brokerEpoch: [0, 1],
    registered: [null, {}, { brokerEpoch: 2 }],
    offset: [10, 13],
  }
  await checkCombinations(t, choices, ({ brokerEpoch, registered, offset, ...epochs }) => {
    const { replica, assign, fetch, store } = assigned()
    fetch(2, at(10))
    store(12)
    assign({}, 1000, clusterWith({ 2: registered }))
    const isCurrent =
      epochs.leaderEpoch === 5 && epochs.partitionEpoch === 1 && brokerEpoch === 1 && registered?.brokerEpoch !== 2
    deepStrictEqual(replica.mayStream(2, brokerEpoch, at(offset, epochs)), isCurrent && offset === 10)
    replica.followerHolds(2, brokerEpoch, at(offset, epochs), 12, 1000)
    deepStrictEqual(replica.highWatermark, isCurrent ? 12 : 10)
  })
})

t.test('a fetch that was overtaken by one from a later process or partition epoch changes nothing', async (t) => {
  await checkCombinations(t, { brokerEpoch: [0, 1], partitionEpoch: [0, 1, 2] }, ({ brokerEpoch, partitionEpoch }) => {
    const { replica, fetch } = assigned({}, { brokers: { 2: null }, highWatermark: 0 })
    fetch(2, at(4))
    fetch(2, at(8, { partitionEpoch }), 1000, brokerEpoch)
    deepStrictEqual(replica.highWatermark, brokerEpoch === 1 && partitionEpoch > 0 ? 8 : 4)
  })
})

t.test('a follower below removed tombstones starts over, unless it is copying the log from the start', async (t) => {
  await checkCombinations(t, { offset: [5, 6, 11], firstEpoch: [-1, 0] }, ({ offset, firstEpoch }) => {
    const { replica, log, fetch } = assigned()
    fetch(2, at(0, { lastFetchedEpoch: firstEpoch }))
    log.purgedTo = 6
    const { kind, missedTombstones } = replica.pendingResponse(2, 1, at(offset))
    const expected = offset === 11 ? 'diverging' : offset === 5 && firstEpoch === 0 ? 'outOfRange' : 'records'
    deepStrictEqual(kind, expected)
    deepStrictEqual(missedTombstones === true, expected === 'outOfRange')
  })
})

t.test('a replica joins the ISR if its current, unfenced process has the records before the epoch', async (t) => {
  const choices = { broker: [{}, null, { fenced: true }, { brokerEpoch: 0 }], offset: [9, 10] }
  await checkCombinations(t, choices, ({ broker, offset }) => {
    const { replica, fetch, proposed } = assigned({}, { brokers: { 3: broker }, highWatermark: 0 })
    fetch(2, at(9))
    fetch(3, at(offset))
    deepStrictEqual(proposed(), broker === choices.broker[0] && offset === 10 ? [1, 2, 3] : undefined)
    fetch(2, at(10))
    deepStrictEqual(replica.isSettled, broker !== choices.broker[0])
  })
})

t.test('a member leaves the ISR when its oldest missing record is older than the lag limit', async (t) => {
  // The records below 12 were stored at 1010, and the records below 14 at 1020. The follower fetches at 1030.
  const caughtUpAt = { none: 1000, 10: 1010, 11: 1010, 12: 1010, 14: Infinity }
  await checkCombinations(t, { offset: Object.keys(caughtUpAt), now: [1100, 1101, 1110, 1111] }, ({ offset, now }) => {
    const { replica, fetch, store, proposed } = assigned()
    if (offset !== 'none') fetch(2, at(10), 1005)
    store(12, 1010)
    store(14, 1020)
    if (offset !== 'none') fetch(2, at(Number(offset)), 1030)
    deepStrictEqual(replica.isSettled, offset === '14')
    replica.tick(now)
    deepStrictEqual(proposed(), now - caughtUpAt[offset] > 100 ? [1] : undefined)
  })
})

t.test('a follower that trails a growing log by one fetch stays in the ISR, even after a failed write', async (t) => {
  await checkCombinations(t, { fails: booleans, isAdvancing: booleans }, ({ fails, isAdvancing }) => {
    const { replica, log, fetch, store, proposed } = assigned()
    fetch(2, at(10))
    if (fails) {
      store(50)
      fetch(2, at(20))
      log.logEndOffset = log.storedEndOffset = 20
      replica.appendFailed(1000)
    }
    for (let step = 1; step <= 10; step++) {
      store(20 + step, 1000 + 20 * step)
      fetch(2, at(isAdvancing ? 19 + step : 10), 1000 + 20 * step)
    }
    deepStrictEqual(proposed(), isAdvancing ? undefined : [1])
  })
})

t.test(
  'a follower that is ahead of the log after a failed write does not commit the replacement records',
  async (t) => {
    const { replica, log, fetch, store } = assigned()
    log.logEndOffset = 14
    fetch(2, at(14))
    log.logEndOffset = 10
    replica.appendFailed(1000)
    store(12)
    t.equal(replica.highWatermark, 10)
  },
)

t.test('an ISR change is repeated after the retry interval without a response, and after a rejection', async (t) => {
  // The change is requested at 2000, the rejection arrives at 2002, and the interval is 5 ms.
  const cases = {
    expansion: { expands: true, repeatedAt: [2005, 2010], isr: [1, 2, 3] },
    shrink: { repeatedAt: [2005, 2010], isr: [1] },
    rejectedExpansion: { expands: true, rejected: {}, withdraws: true, repeatedAt: [2007, 2012], isr: [1, 2] },
    rejectedShrink: { rejected: {}, repeatedAt: [2007, 2012], isr: [1] },
    oldLeaderEpoch: { expands: true, rejected: { leaderEpoch: 4 }, repeatedAt: [2005, 2010], isr: [1, 2, 3] },
    oldPartitionEpoch: { rejected: { partitionEpoch: 0 }, repeatedAt: [2005, 2010], isr: [1] },
  }
  await checkCases(t, cases, ({ expands, rejected, withdraws = false, repeatedAt, isr }) => {
    const { replica, fetch, proposed } = assigned()
    const requests = (effects) => effects.some(({ kind }) => kind === 'isr')
    if (expands) for (const id of [2, 3]) fetch(id, at(10), 2000)
    else replica.tick(2000)
    const proposal = { ...replica.isrProposal(), ...rejected }
    deepStrictEqual(replica.isSettled, false)
    if (rejected) deepStrictEqual(requests(replica.isrRefused(proposal, 2002)), withdraws)
    if (rejected) deepStrictEqual(requests(replica.isrRefused(proposal, 2003)), false, 'a duplicate rejection')
    const times = range(2003, 2013).filter((now) => requests(replica.tick(now)))
    deepStrictEqual({ repeatedAt: times, isr: proposed() }, { repeatedAt, isr })
  })
})

t.test('new metadata allows the next ISR change immediately, unless it confirms a withdrawal', async (t) => {
  await checkCombinations(t, { isWithdrawn: booleans }, ({ isWithdrawn }) => {
    const { replica, assign, fetch } = assigned()
    for (const id of [2, 3]) fetch(id, at(10))
    if (isWithdrawn) replica.isrRefused(replica.isrProposal(), 1000)
    assign({ partitionEpoch: 2 }, 1002)
    const times = [1002, 1006, 1007].filter((now) => fetch(3, at(10, { partitionEpoch: 2 }), now) === 'isr')
    deepStrictEqual(times, [isWithdrawn ? 1007 : 1002])
  })
})

t.test('an acknowledgement in a stream lets a replica join, or a deletion complete, without a tick', async (t) => {
  const holds = (replica, id, end) => kinds(replica.followerHolds(id, 1, at(4), end, 1000))
  const joining = assigned()
  for (const id of [2, 3]) joining.fetch(id, at(id === 2 ? 10 : 4))
  assertMatch(t, holds(joining.replica, 3, 10), /isr/)
  const deleting = assigned({ replicas: [1, 2] }, { highWatermark: 0 })
  deleting.fetch(2, at(4, { heldStartOffset: 6 }))
  deleting.log.logStartOffset = 4
  assertMatch(t, holds(deleting.replica, 2, 10), /highWatermark.* deleteTo/, 'the log start of an earlier leader')
})

t.test('the low watermark rises once, when all members of the ISR have flushed the log start', async (t) => {
  const { replica, log } = assigned({ replicas: [1, 2] })
  const risen = (effects) => effects.find(({ kind }) => kind === 'lowWatermark')?.lowWatermark
  const flush = (start) => ((log.logStartOffset = start), risen(replica.flushed(replica.flushMark(), 1000)))
  const report = (heldStartOffset) => risen(replica.updateFollower(2, 1, at(10, { heldStartOffset }), 1000))
  t.equal(report(0), 0)
  t.equal(report(0), undefined)
  t.equal(flush(4), undefined, 'the follower still has the records')
  t.equal(report(0), undefined)
  t.equal(report(4), 4)
  t.equal(report(4), undefined)
  log.logStartOffset = 6
  t.equal(report(6), undefined, 'the leader has not flushed the log start')
  t.equal(flush(6), 6)
})

t.test('the invariants detect a corrupted state', async (t) => {
  const corruptions = {
    'high watermark 10 below log start 11': ({ log }) => (log.logStartOffset = 11),
    'is above the end offset of the held records, 9': ({ log }) => (log.storedEndOffset = 9),
    'stored end 11 above the log end 10': ({ log }) => (log.storedEndOffset = 11),
    'record of epoch 6 in leader epoch 5': ({ log }) => log.epochs.assign(6, 9, 9),
    'the leader is not in the ISR': ({ role }) => (role.isr.isr = [2]),
    'the ISR is newer than the metadata': ({ role }) => role.isr.partitionEpoch++,
    'a replica is in the ISR twice': ({ role }) => (role.isr.isr = [1, 2, 2]),
    'the leader removes itself': ({ role }) => Object.assign(role.isr, { kind: 'pendingShrink', removed: [1] }),
    'node 1 is not a follower': ({ role }) => role.followers.set(1, { id: 1 }),
    'node 4 is not a follower': ({ role }) => role.followers.set(4, { id: 4 }),
    'node 2 holds more records': ({ role }) => (role.followers.get(2).heldEndOffset = 11),
  }
  await checkCombinations(t, { message: Object.keys(corruptions) }, ({ message }) => {
    const { replica } = assigned()
    corruptions[message](replica.state)
    throws(() => replica.invariants(), new RegExp(message))
  })
})

t.test('a follower counts as caught up at the election only if it reaches the log end of that time', async (t) => {
  await checkCombinations(t, { offset: [9, 10] }, ({ offset }) => {
    const { replica, fetch, store } = assigned({ isr: [1] }, { highWatermark: 0, minInSyncReplicas: 2 })
    store(12)
    fetch(2, at(offset), 1050)
    const { caughtUpAt } = replica.role.followers.get(2)
    deepStrictEqual(caughtUpAt, offset === 10 ? 1000 : -Infinity)
  })
})

t.test('a flush without new records does not start the lag of a follower that has them all', async (t) => {
  const { replica, fetch, store, proposed } = assigned()
  fetch(2, at(10))
  store(10, 1010)
  store(12, 1050)
  replica.tick(1150)
  t.equal(proposed(), undefined)
})

t.test('the high watermark waits for a member of the ISR that is no longer a replica', async (t) => {
  const { replica, assign, store } = assigned()
  assign({ partitionEpoch: 2, replicas: [1] })
  store(12)
  t.equal(replica.highWatermark, 10)
})

t.test(
  'a failed write checks the ISR, and a pending change needs ticks even if all followers have caught up',
  async (t) => {
    const { replica, fetch, store } = assigned({ replicas: [1, 2] })
    store(12)
    assertMatch(t, kinds(replica.appendFailed(2000)), /isr/)
    fetch(2, at(12), 2000)
    t.equal(replica.isSettled, false, 'the request is still pending')
  },
)
