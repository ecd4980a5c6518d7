/** Checks which node or link the health model names. */
import t from 'tap'
import { healthProblems } from '../../lib/common/health/problems.ts'
import { assertMatch } from '../support/assertions.ts'
import { factsOf } from '../support/health-facts.ts'
import { assess } from '../../lib/common/health/assessment.ts'

const good = { standing: 'good', waitMs: 0, lateAgoMs: -1 }
const slow = { standing: 'slow', waitMs: 2000, lateAgoMs: 50 }
const report = (nodeId, slowPeers = [], own = {}, costs = []) => ({
  nodeId,
  own: { disk: good, eventLoop: good, ...own },
  peers: slowPeers.map((peer) => ({ nodeId: peer, roundTripMs: 1, ...slow })),
  costs,
})
const problemsOf = (reports, third = {}) =>
  healthProblems(
    factsOf(
      [1, 2, 3].map((id) => ({
        verdicts: reports.find(({ nodeId }) => nodeId === id) ?? null,
        ...(id === 3 && third),
      })),
    ),
  )
const named = (reports, third = {}) => problemsOf(reports, third).map(({ kind, nodes }) => `${kind} ${nodes.join()}`)

t.test('the model names a node or a link', async (t) => {
  t.strictSame(named([report(1), report(2), report(3)]), [])
  t.strictSame(named([report(1), report(2, [3]), report(3, [2])]), ['badLink 2,3'], 'both ends complain')
  t.strictSame(named([report(1), report(2), report(3, [2])]), ['badLink 2,3'], 'one end complains')
  t.strictSame(named([report(1, [3]), report(2, [3])]), ['slowNode 3'], 'several peers agree')
  t.strictSame(
    named([report(1), report(2), report(3, [1, 2])], { fenced: true }),
    ['fenced 3', 'slowNode 3'],
    'an isolated node',
  )
  t.strictSame(named([report(1, [3]), report(3, [1], { disk: slow })]), ['slowNode 3'], 'the node reports itself')
  t.strictSame(
    named([report(1, [3]), report(2, [3])], { contact: 'absent', isFollowing: null }),
    ['dead 3'],
    'a dead node has no bad links',
  )
})

t.test('a message has the subject, the evidence and the cost', async (t) => {
  const cost = { nodeId: 3, included: 1, excluded: 206, fewestCopies: 2, ofReplicas: 3 }
  const messageWith = (disk) =>
    problemsOf([report(1, [], {}, [cost]), report(2, [], {}, [cost]), report(3, [], { disk })])[0]?.message
  t.equal(
    messageWith(slow),
    'Node 3 is slow: writes to its disk take 2.0 s or longer. 412 partitions do without node 3, with as few as 2 of 3 copies in sync. 2 partitions still rely on node 3.',
  )
  assertMatch(
    t,
    messageWith({ ...slow, lateAgoMs: 4000 }),
    /took 2\.0 s or longer, but the last delay was 4\.0 s ago\./,
  )
})

t.test('the stale leaderships of a fenced broker are not counted', async (t) => {
  const stale = { nodeId: 1, included: 2, excluded: 0, fewestCopies: 0, ofReplicas: 0 }
  t.equal(
    problemsOf([report(3, [1], {}, [stale])], { fenced: true })[1]?.message,
    'The link between nodes 1 and 3 is slow or broken: responses take 2.0 s or longer.',
  )
})

t.test('a missing observation is unknown, and never healthy', async (t) => {
  const rated = (node, others = {}) => {
    const { rating, nodes } = assess(factsOf([node], others))
    return `${rating}, ${nodes[0].state}`
  }
  t.equal(rated({}), 'healthy, running')
  t.equal(rated({ contact: 'absent', gap: 'refused' }), 'unknown, unknown', 'only the observer cannot reach the node')
  t.equal(rated({ gap: 'timed out' }), 'unknown, unknown')
  t.equal(rated({}, { partitions: null }), 'unknown, running')
  t.equal(rated({}, { controller: { kind: 'unknown', reason: 'denied' } }), 'unknown, running')
  const noQuorum = { controller: { kind: 'none', reason: 'no majority' } }
  t.equal(rated({ contact: 'notAsked', isFollowing: null }, noQuorum), 'outage, unknown', 'a dedicated controller')
})

t.test('the fix for an absent node is one that the cluster accepts', async (t) => {
  const absent = { contact: 'absent', fenced: true, isFollowing: false }
  const fixes = (third, replicas, leader = 1) => {
    const controller = { kind: 'active', voters: [1, 2, 3], silences: [{ nodeId: 3, absentMs: 3_600_000 }] }
    const partitions = [{ topic: 't', leader, replicas, isr: [], adding: [], removing: [], minInsyncReplicas: 1 }]
    return assess(factsOf([{}, {}, { ...absent, ...third }], { controller, partitions })).warnings.map(
      ({ command }) => command,
    )
  }
  t.strictSame(fixes({}, [1, 3]), ['samsa cluster decommission 3'])
  t.strictSame(fixes({}, [1, 2, 3]), ['samsa node start --config FILE'], 'no broker can take the replica')
  t.strictSame(fixes({}, [3], -1), ['samsa node start --config FILE'], 'there is no replica to copy')
  t.strictSame(fixes({ process: 'dead' }, [1, 2, 3]), ['samsa chaos start 3'])
  t.strictSame(fixes({ contact: 'responds' }, [1, 3]), [], 'a fenced node that runs is not absent')
})
