/** A replica with a corrupt log resigns from the ISR, but only if a complete replica can lead. */
import t from 'tap'
import { type Cluster, threeReplicas } from './cluster.ts'

function resign(
  cluster: Cluster,
  brokerId: number,
  isWritable: boolean,
  { epochsAgo = 0, needsNewCopy = true } = {},
): string {
  const topicId = cluster.image.topicsByName.get('a')?.topicId ?? ''
  const replica = {
    topicId,
    partition: 0,
    partitionEpoch: cluster.found('a').partitionEpoch - epochsAgo,
    isWritable,
    needsNewCopy,
  }
  const brokerEpoch = cluster.image.brokers.get(brokerId)?.brokerEpoch ?? -1
  cluster.do({ kind: 'resignReplicas', brokerId, brokerEpoch, replicas: [replica, replica] })
  return cluster.partition('a')
}

t.test(
  'a replica that asks to leave the ISR does not become an eligible leader, and the last ISR member cannot leave',
  async (t) => {
    const cluster = threeReplicas()
    t.equal(resign(cluster, 1, false), '2 2,3/1,2,3')
    t.equal(resign(cluster, 3, false), '2 2/1,2,3')
    t.equal(resign(cluster, 2, false), '2 2/1,2,3')
  },
)

t.test('a leader that asks to leave the ISR is replaced by an ELR member only once that is unfenced', async (t) => {
  const cluster = threeReplicas()
  cluster.fence(3)
  cluster.fence(2)
  t.equal(resign(cluster, 1, false), '1 1/1,2,3 elr 2')
  cluster.heartbeat(2)
  t.equal(resign(cluster, 1, false), '2 2/1,2,3')
})

t.test(
  'a replica with a writable log may leave the ISR on request only if min.insync.replicas other members remain',
  async (t) => {
    const cluster = threeReplicas()
    t.equal(resign(cluster, 1, true), '2 2,3/1,2,3')
    t.equal(resign(cluster, 2, true), '3 2,3/1,2,3', 'it only hands over leadership')
  },
)

t.test(
  'a leader that keeps its corrupt log stays in sync, and hands over only to a replica without known corruption',
  async (t) => {
    const cluster = threeReplicas()
    cluster.setCorrupt('a', [1, 2, 3])
    t.equal(resign(cluster, 1, true, { needsNewCopy: false }), '1 1,2,3/1,2,3')
    cluster.setCorrupt('a', [1, 2])
    t.equal(resign(cluster, 1, true, { needsNewCopy: false }), '3 1,2,3/1,2,3')
  },
)

t.test(
  'a request to leave the ISR is ignored if it is stale, and only bumps the partition epoch if the replica has already left',
  async (t) => {
    const cluster = threeReplicas()
    cluster.setIsr('a', [1, 2])
    const { partitionEpoch } = cluster.found('a')
    resign(cluster, 3, true)
    t.equal(cluster.found('a').partitionEpoch, partitionEpoch + 1)
    t.equal(resign(cluster, 1, false, { epochsAgo: 1 }), '1 1,2/1,2,3')
  },
)
