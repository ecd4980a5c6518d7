/** The rules that decide whether a node can be stopped. */
import t from 'tap'
import {
  type ClusterSnapshot,
  type ReplicatedPartition,
  stopVerdict,
  toleratedFailures,
} from '../../lib/common/stop-safety.ts'

function partition(replicas: number[], isr: number[], minInsyncReplicas: number, adding: number[] = []) {
  return { name: 'orders/0', leader: isr[0] ?? -1, replicas, isr, adding, minInsyncReplicas }
}

/** Returns the verdict for node 1 of four live brokers, whose voters are the nodes 7, 8 and 9 by default. */
function verdict(partitions: readonly ReplicatedPartition[], cluster: Partial<ClusterSnapshot> = {}) {
  const healthy = { voters: [7, 8, 9], unfencedBrokers: [1, 2, 3, 4], liveNodes: new Set([1, 2, 3, 4, 7, 8, 9]) }
  return stopVerdict(1, { ...healthy, partitions, ...cluster })
}

const safe = { reasons: [], warnings: [] }
const blocked = (...reasons: string[]) => ({ reasons, warnings: [] })
const tooFew = (nodes: string): string =>
  `1 partition (orders/0) would have too few in-sync replicas until the replicas on ${nodes} are in sync.`

t.test('a broker can stop if its partitions keep min.insync.replicas', async (t) => {
  t.strictSame(verdict([partition([1, 2, 3], [1, 2, 3], 2)]), safe)
  t.strictSame(verdict([partition([1, 2, 3], [1, 2], 1)]), safe)
  t.strictSame(verdict([partition([1, 2, 3], [2], 2)]), safe, 'a replica outside the ISR is not needed')
  t.strictSame(verdict([partition([1, 2, 3], [1, 2], 2)]), blocked(tooFew('node 3')))
  t.strictSame(verdict([partition([1, 2, 3], [1], 1)]), blocked(tooFew('nodes 2 and 3')))
})

t.test('an ISR member that has failed, but is not fenced yet, does not count as in sync', async (t) => {
  t.strictSame(
    verdict([partition([1, 2, 3], [1, 2, 3], 2)], { liveNodes: new Set([1, 2, 4, 7, 8, 9]) }),
    blocked(tooFew('node 3'), 'Broker 3 is not fenced, but it does not have the current metadata.'),
  )
})

t.test('an outage that cannot be avoided by waiting is reported as a warning', async (t) => {
  const offline = '1 partition (orders/0) will be offline while the node is down, because there is no other replica.'
  t.strictSame(verdict([partition([1], [1], 2)]), { reasons: [], warnings: [offline] })
  t.strictSame(verdict([partition([1, 2], [1], 1, [2])]), { reasons: [], warnings: [offline] })
  t.strictSame(verdict([partition([1, 2], [1, 2], 2)]), {
    reasons: [],
    warnings: [
      '1 partition (orders/0) will reject writes with acks=all while the node is down, because "min.insync.replicas" requires all replicas.',
    ],
  })
  t.strictSame(verdict([], { voters: [1, 2] }), {
    reasons: [],
    warnings: ['The quorum has only 2 voters, so it has no leader while the node is down.'],
  })
})

t.test('a voter can stop if the other live voters are a majority', async (t) => {
  t.strictSame(verdict([], { voters: [1, 2, 3] }), safe)
  t.strictSame(verdict([], { voters: [1, 2, 3, 4, 5] }), safe)
  t.strictSame(verdict([], { voters: [5, 7, 8] }), safe, 'the node is not a voter')
  const reason = 'The quorum would lose its majority, because node 5 is down or behind.'
  t.strictSame(verdict([], { voters: [1, 2, 5] }), blocked(reason))
  t.strictSame(verdict([], { voters: [1, 2, 3, 5] }), blocked(reason))
})

t.test('only live voters count towards the fault tolerance', async (t) => {
  const tolerated = [[1], [1, 2], [1, 2, 3], [1, 2, 9], [1, 2, 3, 4], [1, 2, 3, 4, 5], [1, 2, 3, 4, 9], [1, 8, 9]].map(
    (voters) => toleratedFailures(voters, new Set([1, 2, 3, 4, 5])),
  )
  t.strictSame(tolerated, [0, 0, 1, 0, 1, 2, 1, 0])
})

t.test('a node must not stop while the others depend on a bad link or a slow node', async (t) => {
  const link = blocked('The cluster needs this node while the link between nodes 2 and 3 is slow or broken.')
  const whole = [partition([1, 2, 3], [1, 2, 3], 2)]
  const withFault = (...nodes: number[]) => ({ faults: [{ nodes }] })
  t.strictSame(verdict(whole, withFault(2, 3)), link)
  t.strictSame(verdict([], { ...withFault(2, 3), voters: [1, 2, 3] }), link)
  t.strictSame(verdict(whole, withFault(2)), blocked('The cluster needs this node while node 2 is slow.'))
  t.strictSame(verdict(whole, withFault(1, 2)), safe, 'an end of the link may stop')
  t.strictSame(verdict(whole, withFault(3, 4)), safe, 'no partition uses the link')
  t.strictSame(verdict([partition([1, 2, 3, 4], [1, 2, 3, 4], 2)], withFault(2, 3)), safe, 'a replica is spare')
})
