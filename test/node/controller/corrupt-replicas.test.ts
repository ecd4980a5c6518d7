/** Elections and reassignments avoid the replicas that their brokers have reported as corrupt. */
import t from 'tap'
import { threeReplicas } from './cluster.ts'

function reassign(cluster, replicas) {
  const partitions = [{ topic: 'a', partition: 0, replicas }]
  const request = { kind: 'alterPartitionReassignments', partitions, allowReplicationFactorChange: true }
  return cluster.do(request).partitions[0].failed?.error
}

t.test('a reassignment removes replicas only if a remaining one has no known corruption', async (t) => {
  const cluster = threeReplicas()
  cluster.setCorrupt('a', [1, 2])
  t.strictSame(
    [[1], [1, 2], [2, 1, 3], [1, 3]].map((replicas) => reassign(cluster, replicas)),
    ['INVALID_REPLICA_ASSIGNMENT', 'INVALID_REPLICA_ASSIGNMENT', undefined, undefined],
  )
  t.equal(cluster.partition('a'), '1 1,3/1,3')
})

t.test('a reassignment that waits for a corrupt replica completes only after the repair', async (t) => {
  const cluster = threeReplicas()
  cluster.setIsr('a', [1, 2])
  t.equal(reassign(cluster, [3]), undefined)
  const expand = () => {
    const isr = [1, 2, 3].map((id) => ({ id, brokerEpoch: cluster.image.brokers.get(id).brokerEpoch }))
    const partitions = [{ ...cluster.found('a'), topicId: cluster.image.topicsByName.get('a').topicId, isr }]
    cluster.do({ kind: 'alterPartition', brokerId: 1, brokerEpoch: isr[0].brokerEpoch, partitions })
  }
  cluster.setCorrupt('a', [3])
  expand()
  t.strictSame(cluster.found('a').replicas, [3, 1, 2])
  cluster.setCorrupt('a', [])
  expand()
  t.equal(cluster.partition('a'), '3 3/3')
})

for (const request of [
  { kind: 'balanceLeaders' },
  { kind: 'electLeaders', election: 'preferred', partitions: [{ topic: 'a', partition: 0 }] },
])
  t.test(`${request.kind} elects a preferred replica only after its repair`, async (t) => {
    const cluster = threeReplicas()
    reassign(cluster, [2, 1, 3])
    const leaderWith = (corrupt) => (cluster.setCorrupt('a', corrupt), cluster.do(request), cluster.found('a').leader)
    t.strictSame([leaderWith([2]), leaderWith([])], [1, 2])
  })
