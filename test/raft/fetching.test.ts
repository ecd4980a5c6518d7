/** Checks how followers fetch entries and snapshots, and how a leader tracks and changes its replicas. */
import { deepStrictEqual } from 'node:assert'
import t from 'tap'
import { between, checkMatch } from '../support/assertions.ts'
import { booleans, checkCombinations } from '../support/combinations.ts'
import { position, replicaIn, roles, voter } from './replica-in-role.ts'

const snapshot = { endOffset: 9, epoch: 4 }
const voterSet = { offset: 0, voters: [1, 2, 3].map(voter) }
const entriesTo = (to, from = 3) => ({ from, to, epochs: [{ epoch: 2, startOffset: 1 }], voterSets: [] })
const results = {
  empty: { kind: 'entries', entries: entriesTo(3), logEndOffset: 3 },
  entries: { kind: 'entries', entries: entriesTo(4), logEndOffset: 4 },
  diverging: { kind: 'diverging', epoch: 2, endOffset: 2 },
  snapshot: { kind: 'snapshot', snapshot },
}
const chunk = { kind: 'chunk', voterSet, sizeBytes: 10, last: false }

function downloading() {
  const follower = replicaIn('follower')
  follower.receive(2, 'fetchResponse', { position, result: results.snapshot })
  return follower
}

t.test('only a response from the leader restarts the fetch timeout', async (t) => {
  await checkCombinations(t, { kind: [...Object.keys(results), 'chunk'], from: [2, 3] }, ({ kind, from }) => {
    const follower = kind === 'chunk' ? downloading() : replicaIn('follower')
    const timeoutTicks = replicaIn('follower').ticksInRole()
    follower.tick(10)
    if (kind === 'chunk') follower.receive(from, 'fetchSnapshotResponse', { snapshot, bytePosition: 0, result: chunk })
    else follower.receive(from, 'fetchResponse', { position, result: results[kind] })
    deepStrictEqual(follower.ticksInRole(), from === 2 ? timeoutTicks : timeoutTicks - 10)
  })
})

t.test('only the loss of the connection to the leader shortens the fetch timeout', async (t) => {
  await checkCombinations(t, { role: ['follower', 'unattached'], peer: [2, 3] }, ({ role, peer }) => {
    const replica = replicaIn(role)
    replica.raft.disconnected(peer)
    const isLeaderLost = role === 'follower' && peer === 2
    checkMatch(replica.ticksInRole(), isLeaderLost ? between(2, 10) : replicaIn(role).ticksInRole())
  })
})

t.test('only the exit of the leader starts an election immediately', async (t) => {
  await checkCombinations(t, { role: ['follower', 'unattached', 'leader'], peer: [2, 3] }, ({ role, peer }) => {
    const replica = replicaIn(role)
    replica.raft.exited(peer)
    deepStrictEqual(replica.raft.role.kind, role === 'follower' && peer === 2 ? 'prospective' : role)
  })
})

t.test('a download accepts only the response for its snapshot and position', async (t) => {
  const choices = { endOffset: [8, 9], epoch: [3, 4], bytePosition: [0, 10], result: [chunk, { kind: 'notLeader' }] }
  await checkCombinations(t, choices, ({ endOffset, epoch, bytePosition, result }) => {
    const follower = downloading()
    const sent = follower.receive(2, 'fetchSnapshotResponse', { snapshot: { endOffset, epoch }, bytePosition, result })
    const isExpected = endOffset === 9 && epoch === 4 && bytePosition === 0
    deepStrictEqual(
      sent.map((request) => request.bytePosition),
      isExpected && result === chunk ? [10] : [],
    )
    deepStrictEqual(follower.state, isExpected && result !== chunk ? 'unattached 5' : 'follower 5')
  })
})

t.test('a follower downloads a snapshot only above its high watermark, and only until entries arrive', async (t) => {
  const nextRequest = (follower, result) => follower.receive(2, 'fetchResponse', { position, result })[0].type
  t.equal(nextRequest(downloading(), results.empty), 'fetchSnapshotRequest')
  t.equal(nextRequest(downloading(), results.entries), 'fetchRequest')
  const follower = replicaIn('follower')
  nextRequest(follower, { ...results.empty, highWatermark: 3 })
  const requests = [3, 4].map((endOffset) =>
    nextRequest(follower, { kind: 'snapshot', snapshot: { endOffset, epoch: 2 } }),
  )
  t.strictSame(requests, ['fetchRequest', 'fetchSnapshotRequest'])
})

t.test('a damaged replica has recovered at the first log end that the current leader has reported', async (t) => {
  const follower = replicaIn('follower', { damaged: true })
  const receive = (to, logEndOffset, epoch = 5) => {
    const { position } = follower.raft.log
    const result = { kind: 'entries', entries: entriesTo(to, position.offset), logEndOffset }
    follower.receive(2, 'fetchResponse', { epoch, leader: voter(2), position, result })
    return follower.raft.status().isRecovering
  }
  t.equal(receive(4, 5), true)
  const { position: end } = follower.raft.log
  follower.raft.step(voter(2), {
    type: 'fetchResponse',
    epoch: 5,
    position: end,
    result: { ...results.entries, entries: entriesTo(5, 4) },
  })
  follower.receive(2, 'beginEpochRequest', { epoch: 6, leader: voter(2) })
  t.equal(follower.raft.status().isRecovering, true, 'the target of an earlier leader does not count')
  t.strictSame([receive(6, 7, 6), receive(7, 20, 6)], [true, false])
})

/** Returns a leader whose first entry is committed. */
function activeLeader() {
  const leader = replicaIn('leader')
  leader.fetchBy(2)
  return leader
}

const observersOf = ({ raft }) => raft.status().replicas.flatMap(({ key, isVoter }) => (isVoter ? [] : [key.id]))

t.test('a leader is active once its first entry is committed', async (t) => {
  t.strictSame(
    [replicaIn('leader'), activeLeader()].map(({ raft }) => raft.status().isActive),
    [false, true],
  )
})

t.test('a leader serves only its newest snapshot, and a download counts as contact', async (t) => {
  await checkCombinations(t, { endOffset: [3, 4], epoch: [2, 5] }, (asked) => {
    const leader = activeLeader()
    leader.raft.compacted(4, 4)
    leader.tick(10)
    const [{ result }] = leader.receive(3, 'fetchSnapshotRequest', { snapshot: asked, bytePosition: 0 })
    deepStrictEqual(
      result,
      asked.endOffset === 4 && asked.epoch === 5 ? { ...chunk, sizeBytes: 0 } : { kind: 'notFound' },
    )
    deepStrictEqual(leader.ticksInRole(), 70)
  })
})

t.test('a waiting fetch is replaced by the next one, and gets no entries that were compacted meanwhile', async (t) => {
  const leader = activeLeader()
  const wait = (id) => leader.receive(id, 'fetchRequest', { position: { offset: 4, epoch: 5 }, highWatermark: 4 })
  wait(3)
  leader.receive(3, 'fetchRequest', { position: { offset: 4, epoch: 4 }, highWatermark: 0 })
  t.strictSame(
    leader.tick(5).filter(({ type }) => type === 'fetchResponse'),
    [],
  )
  leader.raft.propose(2)
  leader.fetchBy(2, 4)
  leader.fetchBy(2, 6)
  leader.raft.step(voter(3), { type: 'fetchRequest', epoch: 5, position: { offset: 4, epoch: 5 }, highWatermark: 4 })
  leader.raft.compacted(6, 5)
  t.strictSame(leader.settle()[0].result.entries, { from: 4, to: 4, epochs: [], voterSets: [] })
})

t.test('an observer can become a voter while it is caught up, and is forgotten when it stays silent', async (t) => {
  await checkCombinations(t, { offset: [3, 4], silentTicks: [49, 50, 69, 70] }, ({ offset, silentTicks }) => {
    const leader = activeLeader()
    leader.fetchBy(4, offset)
    leader.tick(40)
    leader.fetchBy(2)
    leader.tick(silentTicks - 40)
    deepStrictEqual(observersOf(leader), silentTicks < 70 ? [4] : [])
    const isAdded = offset === 4 && silentTicks < 50
    deepStrictEqual(leader.raft.addVoter(voter(4)).kind, isAdded ? 'appended' : 'notCaughtUp')
    if (isAdded)
      deepStrictEqual(
        leader.raft.status().replicas.map(({ key, fetchOffset }) => [key.id, fetchOffset]),
        [
          [2, 4],
          [3, 0],
          [4, 4],
        ],
      )
  })
})

t.test('only a leader with a committed voter set changes voters', async (t) => {
  const choices = { role: [...roles, 'active'], change: ['addVoter', 'removeVoter', 'updateVoter'], id: [3, 4] }
  await checkCombinations(t, choices, ({ role, change, id }) => {
    const { raft } = role === 'active' ? activeLeader() : replicaIn(role)
    const ifActive = change === 'addVoter' ? ['duplicateVoter', 'notCaughtUp'] : ['appended', 'voterNotFound']
    deepStrictEqual(
      raft[change](voter(id)).kind,
      { active: ifActive[id - 3], leader: 'changePending' }[role] ?? 'notLeader',
    )
  })
})

t.test('a leader that removes itself resigns when the removal is committed, and then stands no more', async (t) => {
  const leader = activeLeader()
  leader.raft.propose(1)
  leader.raft.removeVoter(voter(1))
  const states = [5, 6].map((offset) => (leader.fetchBy(2, offset), leader.fetchBy(3, offset), leader.state))
  leader.ticksInRole()
  t.strictSame([...states, leader.state], ['leader 5', 'resigned 5', 'unattached 5'])
})

t.test('a leader that resigns before its removal is committed may stand again', async (t) => {
  const leader = activeLeader()
  leader.raft.removeVoter(voter(1))
  leader.raft.resign()
  leader.ticksInRole()
  t.equal(leader.state, 'prospective 5')
})

t.test('a leader can transfer its leadership to another voter, and gives up after an election timeout', async (t) => {
  await checkCombinations(
    t,
    { role: ['leader', 'follower'], to: [1, 3, 4], isLate: booleans },
    ({ role, to, isLate }) => {
      const replica = replicaIn(role)
      const starts = role === 'leader' && to === 3
      deepStrictEqual(replica.raft.transferLeadership(voter(to)), starts)
      replica.tick(isLate ? 20 : 19)
      replica.fetchBy(3)
      deepStrictEqual(replica.state, starts && !isLate ? 'resigned 5' : `${role} 5`)
    },
  )
})
