/** Checks which node or link the health model names. */
import t from 'tap'
import { healthProblems } from '../../lib/common/health/problems.ts'
import { assertMatch } from '../support/assertions.ts'

const good = { standing: 'good', waitMs: 0, lateAgoMs: -1 }
const slow = { standing: 'slow', waitMs: 2000, lateAgoMs: 50 }
const report = (nodeId, slowPeers = [], own = {}, costs = []) => ({
  nodeId,
  own: { disk: good, eventLoop: good, ...own },
  peers: slowPeers.map((peer) => ({ nodeId: peer, roundTripMs: 1, ...slow })),
  costs,
})
const named = (reports, fenced = []) =>
  healthProblems({ reports, fenced }).map(({ kind, nodes }) => `${kind} ${nodes.join()}`)

t.test('the model names a node or a link', async (t) => {
  t.strictSame(named([report(1), report(2), report(3)]), [])
  t.strictSame(named([report(1), report(2, [3]), report(3, [2])]), ['badLink 2,3'], 'both ends complain')
  t.strictSame(named([report(1), report(2), report(3, [2])]), ['badLink 2,3'], 'one end complains')
  t.strictSame(named([report(1, [3]), report(2, [3])]), ['slowNode 3'], 'several peers agree')
  t.strictSame(named([report(1), report(2), report(3, [1, 2])], [3]), ['fenced 3', 'slowNode 3'], 'an isolated node')
  t.strictSame(named([report(1, [3]), report(3, [1], { disk: slow })]), ['slowNode 3'], 'the node reports itself')
  t.strictSame(named([report(1, [3]), report(2, [3])], [3]), ['fenced 3'], 'a dead node has no bad links')
})

t.test('a message has the subject, the evidence and the cost', async (t) => {
  const cost = { nodeId: 3, included: 1, excluded: 206, fewestCopies: 2, ofReplicas: 3 }
  const messageWith = (disk) =>
    healthProblems({
      fenced: [],
      reports: [report(1, [], {}, [cost]), report(2, [], {}, [cost]), report(3, [], { disk })],
    })[0]?.message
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
