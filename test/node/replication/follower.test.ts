/** Checks what a follower reports about its log, and how it keeps its fetch session in step with the leader's. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { samePosition } from '../../../lib/node/replication/fetch-messages.ts'
import { FetchSessionHandler } from '../../../lib/node/replication/fetch-session-handler.ts'
import { FlushedEnd } from '../../../lib/node/replication/flushed-end.ts'
import { PartitionReplica } from '../../../lib/node/replication/partition-replica.ts'
import { LeaderEpochs } from '../../../storage/state/leader-epochs.ts'
import { between, checkMatch } from '../../support/assertions.ts'
import { booleans, checkCases, checkCombinations } from '../../support/combinations.ts'
import { range } from '../../support/range.ts'
import { PlainSession } from './plain-session.ts'

const position = {
  ...{ leaderEpoch: 5, partitionEpoch: 1, fetchOffset: 10, lastFetchedEpoch: 2, lastFetchedEpochId: 77 },
  ...{ heldEndOffset: 10, heldStartOffset: 0, highWatermark: -1, logStartOffset: -1 },
}
const offsetsOnly = { kind: 'records', endOffset: 10, highWatermark: 4, logStartOffset: 2 }

/** Creates a follower with five records of epoch 0 and five of epoch 2. */
function following({ ids = [{ epoch: 2, id: 77 }], cleanedTo = 0, flushMessages = Infinity } = {}) {
  const epochs = Object.assign(
    new LeaderEpochs([
      { epoch: 0, startOffset: 0 },
      { epoch: 2, startOffset: 5 },
    ]),
    { ids },
  )
  const log = { logStartOffset: 0, logEndOffset: 10, storedEndOffset: 10, cleanedTo, epochs }
  const replica = new PartitionReplica(1, log, { flushMessages })
  const cluster = { ownBrokerEpoch: 1, brokers: new Map([[1, { brokerEpoch: 1 }]]) }
  const assign = () =>
    replica.applyAssignment({ leader: 2, leaderEpoch: 5, partitionEpoch: 1, replicas: [1, 2] }, cluster, 0)
  assign()
  return { replica, log, assign, respond: (result) => replica.applyResponse({ ...position, result }) }
}

t.test('a position has the id of the last epoch if that is known, and differs from others in any field', async (t) => {
  const { lastFetchedEpochId: _, ...withoutId } = position
  t.strictSame(
    [following(), following({ ids: [] })].map(({ replica }) => replica.fetchPosition()),
    [position, withoutId],
  )
  t.equal(samePosition(position, { ...position }), true)
  t.strictSame(
    Object.keys(position).filter((field) => samePosition(position, { ...position, [field]: 99 })),
    [],
  )
})

t.test('a rejected follower ignores responses, and fetches again after the next metadata change', async (t) => {
  const { replica, assign, respond } = following()
  respond({ kind: 'refused', error: 'FENCED_LEADER_EPOCH' })
  t.equal(replica.fetchPosition(), undefined)
  t.strictSame(respond(offsetsOnly), [])
  assign()
  t.strictSame(replica.fetchPosition(), position)
})

t.test('a follower truncates to the end of the shared epoch, or resets its log below compacted records', async (t) => {
  await checkCombinations(t, { epoch: [0, 1], cleanedTo: [3, 4, 6] }, ({ epoch, cleanedTo }) => {
    const [{ kind, to }] = following({ cleanedTo }).respond({ kind: 'diverging', epoch, endOffset: 3 })
    const sharedEnd = epoch === 0 ? 3 : 5
    deepStrictEqual(
      { kind, to },
      sharedEnd < cleanedTo ? { kind: 'reset', to: 0 } : { kind: 'truncate', to: sharedEnd },
    )
  })
})

t.test('a truncated log stays flushed, but a reset log counts only after a flush that follows its write', async (t) => {
  await checkCombinations(t, { isReset: booleans }, ({ isReset }) => {
    const { replica, log, respond } = following({ flushMessages: 1 })
    replica.flushed(replica.flushMark(), 0)
    respond(isReset ? { kind: 'outOfRange', logStartOffset: 7 } : { kind: 'diverging', epoch: 2, endOffset: 7 })
    Object.assign(log, { logStartOffset: isReset ? 7 : 0, logEndOffset: 7, storedEndOffset: 7 })
    deepStrictEqual(replica.truncated(), [{ kind: 'fetch' }])
    deepStrictEqual(replica.needsFlush, isReset)
    const mark = replica.flushMark()
    if (isReset) replica.resetStored(0)
    replica.flushed(mark, 0)
    deepStrictEqual(replica.fetchPosition().heldEndOffset, isReset ? 0 : 7)
  })
})

t.test('a flush counts only up to the lowest truncation since its start, however many there are', async (t) => {
  const cases = {
    few: { offsets: [1, 2, 3, 4], endOffset: 2 },
    repeated: { offsets: [1, 3, 2, 2, 2, 2, 2, 2, 2, 2, 2, 2, 4], endOffset: 2 },
    // The memory for truncations is limited, so a flush may count for less.
    many: { offsets: range(1, 200), endOffset: between(1, 2) },
  }
  await checkCases(t, cases, ({ offsets, endOffset }) => {
    const flushed = new FlushedEnd(0)
    flushed.flushed(flushed.mark(300, 300))
    const marks = offsets.map((offset) => (flushed.truncatedTo(offset), flushed.mark(300)))
    flushed.flushed(marks[0])
    checkMatch(flushed, { startOffset: 1, endOffset })
  })
})

/** Opens a session for partition `a`, whose first request is waiting at the leader. */
function session() {
  const [follower, leader] = [new FetchSessionHandler(1), new PlainSession()]
  follower.setPosition('a', position)
  const first = follower.nextRequest()
  leader.receive(first)
  const respond = (result) => (leader.wake('a'), leader.nextResponse(() => result, 10))
  const listed = () => {
    const { changed, forgotten } = follower.nextRequest() ?? { changed: [], forgotten: [] }
    return [...changed.map(({ key }) => key), ...forgotten.map((key) => `-${key}`)]
  }
  return { follower, leader, first, respond, listed }
}

t.test('a partition is listed again after every result that is more than an update of offsets', async (t) => {
  const results = [offsetsOnly, { ...offsetsOnly, endOffset: 11 }, { kind: 'diverging', epoch: 1, endOffset: 10 }]
  await checkCombinations(t, { result: results, hasLeft: booleans }, ({ result, hasLeft }) => {
    const { follower, respond, listed } = session()
    const response = respond(result)
    if (hasLeft) {
      follower.setPosition('a', undefined)
      deepStrictEqual(listed(), ['-a'])
    }
    follower.receive(response)
    deepStrictEqual(listed(), hasLeft || result === offsetsOnly ? [] : ['a'])
    follower.setPosition('a', { ...position, highWatermark: 4, logStartOffset: 2 })
    deepStrictEqual(listed(), hasLeft || result !== offsetsOnly ? ['a'] : [])
  })
})

t.test('a partition of the session can be listed again with an unchanged position', async (t) => {
  await checkCombinations(t, { key: ['a', 'b'], next: ['nothing', 'same', 'leaves'] }, ({ key, next }) => {
    const { follower, listed } = session()
    follower.relist(key)
    if (next !== 'nothing') follower.setPosition('a', next === 'same' ? position : undefined)
    deepStrictEqual(listed(), next === 'leaves' ? ['-a'] : key === 'a' ? ['a'] : [])
  })
})

t.test('a new session lists all partitions, and ignores the requests and responses of the old one', async (t) => {
  await checkCombinations(t, { cause: ['failed', 'unknown'] }, ({ cause }) => {
    const { follower, leader, first, respond } = session()
    const old = respond(offsetsOnly)
    follower.receive(old)
    follower.failed(first)
    const second = follower.nextRequest()
    if (cause === 'failed') follower.failed(second)
    else follower.receive(new PlainSession().receive(second).response)
    const opening = follower.nextRequest()
    deepStrictEqual(opening, { ...first, sessionId: 1 })
    follower.failed(first)
    deepStrictEqual(follower.receive(old), [])
    deepStrictEqual(follower.nextRequest(), undefined)
    leader.receive(opening)
    checkMatch(leader.receive(second), { accepted: false, positions: [] })
    leader.close()
    deepStrictEqual(leader.hasPendingRequest, false)
    checkMatch(leader.receive({ ...opening, sequence: 1 }), { accepted: false })
  })
})

t.test('a leader takes a new log start as acknowledged once, when the follower has seen the response', async (t) => {
  const choices = { logStartOffset: [-1, 2], then: ['nothing', 'leaves', 'restarts'] }
  await checkCombinations(t, choices, ({ logStartOffset, then }) => {
    const { leader, first, respond } = session()
    respond({ ...offsetsOnly, logStartOffset })
    if (then === 'restarts') leader.receive(first)
    const adopted = [-1, 0, 1].map((seen, index) => {
      const request = { ...first, sequence: index + 1, seen, changed: [], forgotten: then === 'leaves' ? ['a'] : [] }
      return leader.receive(request).positions.map(({ position }) => position.logStartOffset)
    })
    deepStrictEqual(adopted, [[], logStartOffset === 2 && then === 'nothing' ? [2] : [], []])
  })
})
