/** Checks the rules for epochs and elections in every role. */
import { deepStrictEqual, throws } from 'node:assert'
import t from 'tap'
import { between, checkMatch } from '../support/assertions.ts'
import { booleans, checkCombinations } from '../support/combinations.ts'
import { position, replicaIn, roles, TestReplica, voter } from './replica-in-role.ts'

const snapshot = { endOffset: 9, epoch: 4 }
const messages = {
  voteRequest: { position, preVote: false },
  voteResponse: { granted: true, preVote: false },
  beginEpochRequest: {},
  beginEpochResponse: {},
  endEpochRequest: { successors: [voter(3)] },
  fetchRequest: { position, highWatermark: 0 },
  fetchResponse: { position, result: { kind: 'notLeader' } },
  fetchSnapshotRequest: { snapshot, bytePosition: 0 },
  fetchSnapshotResponse: { snapshot, bytePosition: 0, result: { kind: 'notFound' } },
}
const types = Object.keys(messages)

t.test('a message of an earlier epoch changes nothing, and a request gets the current epoch', async (t) => {
  await checkCombinations(t, { role: roles, type: types, preVote: booleans }, ({ role, type, preVote }) => {
    const replica = replicaIn(role)
    if (role === 'follower') replica.receive(2, 'fetchResponse', { position, result: { kind: 'snapshot', snapshot } })
    const before = structuredClone([replica.raft.role, replica.state])
    const sent = replica.receive(2, type, { ...messages[type], preVote, epoch: 4, successors: [voter(1)] })
    deepStrictEqual([replica.raft.role, replica.state], before)
    const isAnswered = type.endsWith('Request') && type !== 'endEpochRequest'
    deepStrictEqual(
      sent.map((response) => [response.type, response.epoch, response.granted === true]),
      isAnswered ? [[type.replace('Request', 'Response'), 5, false]] : [],
    )
  })
})

t.test('a higher epoch is adopted, except from fetches and from non-voters that would depose a leader', async (t) => {
  await checkCombinations(
    t,
    { role: roles, type: types, from: [3, 4], preVote: booleans },
    ({ role, type, from, preVote }) => {
      const replica = replicaIn(role)
      replica.receive(from, type, { ...messages[type], preVote, epoch: 6 })
      const knowsLeader = role === 'follower' || role === 'leader'
      const isIgnored = {
        fetchRequest: role !== 'leader',
        fetchSnapshotRequest: true,
        voteRequest: from === 4 && knowsLeader,
      }
      deepStrictEqual(replica.state, isIgnored[type] ? `${role} 5` : 'unattached 6')
    },
  )
})

t.test('of two candidates in one epoch, the one with the longer log or the lower id stands again early', async (t) => {
  const ticksAfterRival = (rivalPosition) => {
    const replica = replicaIn('candidate')
    replica.receive(3, 'voteRequest', { position: rivalPosition, preVote: false })
    return replica.ticksInRole()
  }
  const usualTicks = replicaIn('candidate').ticksInRole()
  t.ok(ticksAfterRival(position) < usualTicks / 2, 'the rival has an equal log and a higher id')
  t.ok(ticksAfterRival({ ...position, offset: 2 }) < usualTicks / 2, 'the rival has a shorter log')
  t.equal(ticksAfterRival({ ...position, offset: 4 }), usualTicks, 'the rival has a longer log')
})

t.test(
  'the first successor stands immediately, unless it has stood in this epoch or follows another leader',
  async (t) => {
    await checkCombinations(t, { role: roles, from: [2, 3], first: [1, 3] }, ({ role, from, first }) => {
      const replica = replicaIn(role)
      replica.receive(from, 'endEpochRequest', { successors: [voter(first), voter(1)] })
      const applies = ['unattached', 'prospective'].includes(role) || (role === 'follower' && from === 2)
      const otherwise = applies && role === 'follower' ? 'unattached 5' : `${role} 5`
      deepStrictEqual(replica.state, applies && first === 1 ? 'candidate 6' : otherwise)
    })
  },
)

t.test('pre-votes and votes are not interchangeable, and count only from voters', async (t) => {
  const choices = { role: ['prospective', 'candidate'], preVote: booleans, from: [2, 4] }
  await checkCombinations(t, choices, ({ role, preVote, from }) => {
    const replica = replicaIn(role)
    replica.receive(from, 'voteResponse', { granted: true, preVote })
    const wins = from === 2 && preVote === (role === 'prospective')
    deepStrictEqual(replica.state, wins ? { prospective: 'candidate 6', candidate: 'leader 5' }[role] : `${role} 5`)
  })
})

t.test('a replica that learns during its election that its disk is unverified needs all votes', async (t) => {
  await checkCombinations(t, { role: roles, damaged: booleans }, ({ role, damaged }) => {
    if (damaged && role !== 'follower') return
    const replica = replicaIn(role, { damaged })
    replica.raft.markUnverified()
    deepStrictEqual(replica.raft.isUnverified, role !== 'leader' && !damaged)
    if (role !== 'prospective' && role !== 'candidate') return
    const states = [2, 3].map(
      (id) => (replica.receive(id, 'voteResponse', { granted: true, preVote: role === 'prospective' }), replica.state),
    )
    deepStrictEqual(states, [`${role} 5`, role === 'prospective' ? 'candidate 6' : 'leader 5'])
  })
})

t.test('the own vote of an unverified replica does not count toward a majority in either round', async (t) => {
  const replica = replicaIn('unattached')
  replica.raft.markUnverified()
  replica.ticksInRole()
  const states = [true, false].flatMap((preVote) =>
    [2, 3].map(
      (id) => (
        replica.receive(id, 'voteResponse', { epoch: replica.raft.epoch, granted: true, preVote }),
        replica.state
      ),
    ),
  )
  t.strictSame(states, ['prospective 5', 'candidate 6', 'candidate 6', 'leader 6'])
})

t.test('a candidate does not count its own vote when an earlier write completes', async (t) => {
  const { raft } = new TestReplica({ voters: [1] })
  raft.step(voter(2), { type: 'beginEpochResponse', epoch: 6 })
  const earlier = raft.ready()
  for (let ticks = 0; ticks < 39; ticks++) if (raft.role.kind !== 'candidate') raft.tick()
  raft.persisted(earlier)
  t.equal(raft.role.kind, 'candidate')
  raft.persisted(raft.ready())
  t.equal(raft.role.kind, 'leader')
})

t.test('a replica that has led an epoch stops at the report of another leader of that epoch', async (t) => {
  await checkCombinations(t, { role: ['leader', 'resigned'] }, ({ role }) =>
    throws(() => replicaIn(role).receive(2, 'beginEpochRequest', { leader: voter(2) }), /epoch 5 has two leaders/),
  )
})

t.test('each role times out after its own random interval', async (t) => {
  await checkCombinations(t, { role: roles, isShortest: booleans }, ({ role, isShortest }) => {
    const replica = replicaIn(role, isShortest ? { below: () => 0 } : {})
    const [shortest, longest] = { follower: [50, between(51, 75)], leader: [70, 70] }[role] ?? [20, 39]
    checkMatch(replica.ticksInRole(), isShortest ? shortest : longest)
    deepStrictEqual(replica.state, role === 'leader' ? 'resigned 5' : 'prospective 5')
  })
})

t.test('a candidate gives up early once the remaining voters cannot elect it', async (t) => {
  const choices = { responses: ['', '2-', '2- 3-', '2- 3- 4-', '2- 3- 2+ 4-', '2+ 2- 3- 4-', '2+ 3- 4- 5-'] }
  await checkCombinations(t, choices, ({ responses }) => {
    const replica = replicaIn('candidate', { voters: [1, 2, 3, 4, 5] })
    for (const [id, sign] of responses.match(/\d./g) ?? [])
      replica.receive(Number(id), 'voteResponse', { granted: sign === '+' })
    deepStrictEqual(replica.ticksInRole(), ['2- 3- 4-', '2+ 3- 4- 5-'].includes(responses) ? 20 : 39)
  })
})

t.test('a vote restarts the election timeout, and a resigned leader grants only pre-votes', async (t) => {
  await checkCombinations(
    t,
    { role: ['unattached', 'prospective', 'resigned'], preVote: booleans },
    ({ role, preVote }) => {
      const replica = replicaIn(role)
      replica.tick(10)
      const [{ granted }] = replica.receive(3, 'voteRequest', { position: replica.raft.log.position, preVote })
      const hasVoted = !preVote && role !== 'resigned'
      deepStrictEqual(granted, preVote || hasVoted)
      deepStrictEqual(replica.state, hasVoted ? 'unattached 5' : `${role} 5`)
      deepStrictEqual(replica.ticksInRole(), hasVoted ? 39 : 29)
    },
  )
})

t.test('a prospective voter yields once in an epoch, to a voter with a better log or a lower id', async (t) => {
  const choices = { from: [0, 2, 4], offset: [3, 4], epoch: [2, 3], role: ['prospective', 'unattached', 'candidate'] }
  await checkCombinations(t, choices, ({ from, offset, epoch, role }) => {
    const replica = replicaIn(role, { voters: [0, 1, 2] })
    const yields = () => {
      const before = replica.raft.role
      replica.receive(from, 'voteRequest', { position: { offset, epoch }, preVote: true })
      return replica.raft.role !== before
    }
    deepStrictEqual(yields(), role === 'prospective' && from !== 4 && (from === 0 || offset > 3 || epoch > 2))
    if (role !== 'prospective') return
    replica.ticksInRole()
    deepStrictEqual(yields(), false)
  })
})

t.test('a prospective voter believes reports of a leader, except of the one that it has lost', async (t) => {
  await checkCombinations(t, { hasLost: booleans, rounds: [1, 2], from: [2, 3] }, ({ hasLost, rounds, from }) => {
    const replica = replicaIn(hasLost ? 'follower' : 'unattached')
    for (let round = 0; round < rounds; round++) replica.ticksInRole()
    replica.receive(from, 'voteResponse', { granted: false, preVote: true, leader: voter(2) })
    deepStrictEqual(replica.state, hasLost && from === 3 ? 'prospective 5' : 'follower 5')
  })
})

t.test('a replica without a leader asks each other voter, bootstrap node and contact equally often', async (t) => {
  const choices = { voters: [[], [2, 3], [1, 2]], bootstrap: [[], [1, 2, 5]], isConnected: booleans }
  await checkCombinations(t, choices, ({ voters, bootstrap, isConnected }) => {
    let draws = 0
    const replica = new TestReplica({ voters, bootstrap, electionTicks: 1000, below: (bound) => draws++ % bound })
    replica.raft.connected(6)
    if (!isConnected) replica.raft.disconnected(6)
    const peers = new Set([...voters, ...bootstrap, ...(isConnected && voters.length === 0 ? [6] : [])])
    peers.delete(1)
    const asked = replica.tick(6 * 12).map(({ to }) => to)
    deepStrictEqual(asked.sort(), [...peers].flatMap((id) => Array(12 / peers.size).fill(id)).sort())
  })
})

t.test('a voter that rejected a pre-vote is asked again when it stands with a shorter log', async (t) => {
  await checkCombinations(t, { hasRejected: booleans, isShorter: booleans }, ({ hasRejected, isShorter }) => {
    const replica = replicaIn('prospective')
    if (hasRejected) replica.receive(3, 'voteResponse', { granted: false, preVote: true })
    const request = { preVote: true, position: isShorter ? { offset: 0, epoch: 0 } : position }
    const sent = replica.receive(3, 'voteRequest', request)
    deepStrictEqual(sent.length, hasRejected && isShorter ? 2 : 1)
  })
})
