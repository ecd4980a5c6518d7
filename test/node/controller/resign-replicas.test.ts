/** A replica with a corrupt log resigns from the ISR, but only if a complete replica can lead. */
import t from 'tap'
import { Cluster } from './cluster.ts'

function threeReplicas(): Cluster {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }], { 'min.insync.replicas': '2' })
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [1, 2, 3] }] }])
  return cluster
}

function resign(cluster: Cluster, brokerId: number, isWritable: boolean, epochsAgo = 0): string {
  const topicId = cluster.image.topicsByName.get('a')?.topicId ?? ''
  const replica = { topicId, partition: 0, partitionEpoch: cluster.found('a').partitionEpoch - epochsAgo, isWritable }
  const brokerEpoch = cluster.image.brokers.get(brokerId)?.brokerEpoch ?? -1
  cluster.do({ kind: 'resignReplicas', brokerId, brokerEpoch, replicas: [replica, replica] })
  return cluster.partition('a')
}

t.test('resigning replicas leave the ISR without joining the ELR, but the last replica stays', async (t) => {
  const cluster = threeReplicas()
  t.equal(resign(cluster, 1, false), '2 2,3/1,2,3')
  t.equal(resign(cluster, 3, false), '2 2/1,2,3')
  t.equal(resign(cluster, 2, false), '2 2/1,2,3')
})

t.test('a leader resigns in favour of an eligible replica only once that replica is alive', async (t) => {
  const cluster = threeReplicas()
  cluster.fence(3)
  cluster.fence(2)
  t.equal(resign(cluster, 1, false), '1 1/1,2,3 elr 2')
  cluster.heartbeat(2)
  t.equal(resign(cluster, 1, false), '2 2/1,2,3')
})

t.test('a writable replica resigns only if min.insync.replicas other replicas stay in sync', async (t) => {
  const cluster = threeReplicas()
  t.equal(resign(cluster, 1, true), '2 2,3/1,2,3')
  t.equal(resign(cluster, 2, true), '2 2,3/1,2,3')
})

t.test('a writable replica does not resign if only one other replica is in sync', async (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }], { 'min.insync.replicas': '1' })
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  t.equal(resign(cluster, 1, true), '1 1,2/1,2')
})

t.test('resigning outside the ISR bumps the partition epoch, and a stale request is ignored', async (t) => {
  const cluster = threeReplicas()
  cluster.setIsr('a', [1, 2])
  const { partitionEpoch } = cluster.found('a')
  resign(cluster, 3, true)
  t.equal(cluster.found('a').partitionEpoch, partitionEpoch + 1)
  t.equal(resign(cluster, 1, false, 1), '1 1,2/1,2,3')
})
