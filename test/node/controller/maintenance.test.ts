/** Maintenance mode in the controller: the node leads nothing that another replica can lead. */
import t from 'tap'
import { activationRecords } from '../../../lib/node/controller/activation.ts'
import { nodesInMaintenance } from '../../../lib/node/controller/broker-state.ts'
import { complete } from '../../../lib/common/steps.ts'
import { Cluster } from './cluster.ts'

const name = 'samsa.maintenance.nodes'

function alter(cluster: Cluster, operation: 'append' | 'subtract', id: number, resourceName = ''): string {
  const resources = [
    { resourceType: 'broker', resourceName, changes: [{ name, operation, value: String(id) }] },
  ] as const
  const [result] = cluster.do({ kind: 'alterConfigs', resources, replace: false, validateOnly: false }).resources
  return result.failed?.message ?? 'ok'
}

const create = (cluster: Cluster, topic: string, replicas: number[]) =>
  cluster.create([{ name: topic, assignments: [{ partition: 0, replicas }] }])

function threeBrokers(): Cluster {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }])
  create(cluster, 'led', [1, 2, 3])
  create(cluster, 'followed', [2, 1, 3])
  create(cluster, 'alone', [1])
  return cluster
}

function joinIsr(cluster: Cluster, topic: string, ids: number[]): void {
  const { leader, leaderEpoch, partitionEpoch } = cluster.found(topic)
  const epochOf = (id: number) => cluster.image.brokers.get(id).brokerEpoch
  const isr = ids.map((id) => ({ id, brokerEpoch: epochOf(id) }))
  const { topicId } = cluster.image.topicsByName.get(topic)
  const partitions = [{ topicId, partition: 0, leaderEpoch, partitionEpoch, isr }]
  cluster.do({ kind: 'alterPartition', brokerId: leader, brokerEpoch: epochOf(leader), partitions })
}

t.test('a node in maintenance mode stays in sync, and gets no leadership until the mode ends', (t) => {
  const cluster = threeBrokers()
  t.equal(alter(cluster, 'append', 1), 'ok')
  t.strictSame([cluster.partition('led'), cluster.partition('alone')], ['2 1,2,3/1,2,3', '1 1/1'])
  create(cluster, 'new', [1, 3, 2])
  t.equal(cluster.partition('new'), '3 1,3,2/1,3,2')
  cluster.fence(1)
  cluster.register(1)
  cluster.heartbeat(1)
  for (const topic of ['led', 'followed']) joinIsr(cluster, topic, [1, 2, 3])
  t.strictSame(cluster.decide({ kind: 'balanceLeaders' }).records, [], 'the mode outlasts a restart')
  const election = {
    kind: 'electLeaders',
    election: 'preferred',
    partitions: [{ topic: 'led', partition: 0 }],
  } as const
  t.equal(cluster.do(election).partitions[0].failed?.message, 'The preferred leader is in maintenance mode.')
  cluster.fence(2)
  t.equal(cluster.found('followed').leader, 3, 'a failover skips the node')
  t.equal(alter(cluster, 'subtract', 1), 'ok')
  cluster.do({ kind: 'balanceLeaders' })
  t.equal(cluster.found('led').leader, 1)
  t.end()
})

t.test('a node in maintenance mode leads as the last in-sync replica, until another one has caught up', (t) => {
  const cluster = threeBrokers()
  alter(cluster, 'append', 1)
  for (const id of [2, 3]) cluster.fence(id)
  t.equal(cluster.partition('led'), '1 1/1,2,3')
  cluster.heartbeat(3)
  joinIsr(cluster, 'led', [1, 3])
  t.equal(cluster.partition('led'), '3 1,3/1,2,3')
  t.end()
})

t.test('a new controller takes the leaderships that a controller of an earlier release has left on the node', (t) => {
  const cluster = threeBrokers()
  cluster.replay([{ type: 'config', resourceType: 'broker', resourceName: '', name, value: '1' }])
  cluster.replay(complete(activationRecords(cluster.image, cluster.inputs.config)))
  t.equal(cluster.found('led').leader, 2)
  t.end()
})

t.test('only one node can be in maintenance mode, and unregistering it ends the mode', (t) => {
  const cluster = threeBrokers()
  const invalid = (value: string) => `Invalid value ${value} for configuration ${name}: `
  t.equal(alter(cluster, 'append', 1, '1'), `${invalid('1')}it can only be set for the whole cluster`)
  t.strictSame([alter(cluster, 'append', 1), alter(cluster, 'append', 1)], ['ok', 'ok'])
  t.equal(alter(cluster, 'append', 2), `${invalid('1,2')}only one node can be in maintenance mode at a time`)
  t.equal(alter(cluster, 'subtract', 2), 'ok')
  t.strictSame(nodesInMaintenance(cluster.image), [1])
  cluster.do({ kind: 'unregisterBroker', brokerId: 1 })
  t.strictSame(nodesInMaintenance(cluster.image), [])
  t.end()
})

t.test('by default, leader balancing returns even a single partition to its preferred leader', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }])
  cluster.create([
    { name: 'a', assignments: Array.from({ length: 20 }, (_, partition) => ({ partition, replicas: [1, 2] })) },
  ])
  cluster.setIsr('a', [1, 2], 2)
  cluster.do({ kind: 'balanceLeaders' })
  t.equal(cluster.found('a').leader, 1)
  t.end()
})
