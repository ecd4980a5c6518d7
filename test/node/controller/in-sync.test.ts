/** ISR, ELR and leader changes during broker failures (KIP-966). */
import t from 'tap'
import type { ConfigChange, DecidedRequest } from '../../../lib/node/controller/requests.ts'
import type { PartitionChangeRecord } from '../../../lib/node/metadata/records.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Cluster, threeReplicas } from './cluster.ts'
import { incrementalChange, plainBrokerHeartbeat, plainRegistration, reassignmentOf } from './plain-requests.ts'

function configure(
  cluster: Cluster,
  resourceName: string,
  changes: readonly (readonly [string, string | null])[],
): void {
  const texts = changes.map(([name, value]): ConfigChange => ({
    name,
    operation: value === null ? 'delete' : 'set',
    value,
  }))
  const resourceType = resourceName === '' ? 'broker' : 'topic'
  cluster.do({ ...incrementalChange, resources: [{ resourceType, resourceName, changes: texts }] })
}

t.test('if the last ISR member dies and loses its log, an eligible replica leads', (t) => {
  const cluster = threeReplicas()
  cluster.fence(3)
  t.equal(cluster.partition('a'), '1 1,2/1,2,3', 'two are enough, so 3 lacks what is acknowledged from now on')
  cluster.fence(2)
  t.equal(cluster.partition('a'), '1 1/1,2,3 elr 2', 'nothing is acknowledged from now on')
  cluster.fence(1)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 1,2 last 1')
  cluster.register(1, { directoryId: 'another disk' })
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 2')
  cluster.heartbeat(1)
  cluster.heartbeat(3)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 2', 'neither has all records')
  cluster.register(2)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 2', 'not before it is unfenced')
  cluster.heartbeat(2)
  t.equal(cluster.partition('a'), '2 2/1,2,3')
  t.end()
})

t.test('the ELR is cleared when the ISR is large enough again', (t) => {
  const cluster = threeReplicas()
  cluster.fence(3)
  cluster.fence(2)
  cluster.heartbeat(3)
  const { leaderEpoch, partitionEpoch } = cluster.found('a')
  const topicId = cluster.image.topicsByName.get('a')?.topicId ?? ''
  const isr = [
    { id: 1, brokerEpoch: 0 },
    { id: 3, brokerEpoch: 2 },
  ]
  cluster.do({
    kind: 'alterPartition',
    brokerId: 1,
    brokerEpoch: 0,
    partitions: [{ topicId, partition: 0, leaderEpoch, partitionEpoch, isr }],
  })
  t.equal(cluster.partition('a'), '1 1,3/1,2,3')
  t.end()
})

t.test('a restarted replica leaves the ISR, and also the ELR if it has lost its log', (t) => {
  const cluster = threeReplicas()
  cluster.fence(3)
  cluster.register(2)
  t.equal(cluster.partition('a'), '1 1/1,2,3 elr 2')
  cluster.register(2, { keptLogs: false })
  t.equal(cluster.partition('a'), '1 1/1,2,3')
  cluster.register(1)
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 1 last 1')
  cluster.register(1, { keptLogs: false })
  t.equal(cluster.partition('a'), '-1 /1,2,3 last 1')
  cluster.heartbeat(2)
  t.equal(cluster.partition('a'), '-1 /1,2,3 last 1')
  cluster.heartbeat(1)
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '1 1/1,2,3', 'the last leader is the best known candidate')
  cluster.register(1, { directoryId: 'another disk' })
  cluster.heartbeat(1)
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '-1 /1,2,3', 'a replica without data is not elected while another one is down')
  cluster.do({ kind: 'electLeaders', election: 'unclean', partitions: null })
  t.equal(cluster.partition('a'), '1 1/1,2,3')
  t.end()
})

t.test('after all brokers lose power, the last in-sync replica leads when it returns', (t) => {
  const cluster = threeReplicas()
  for (const id of [1, 2, 3]) cluster.register(id, { keptLogs: false })
  t.equal(cluster.partition('a'), '-1 /1,2,3 last 3')
  for (const id of [1, 2, 3]) cluster.heartbeat(id)
  cluster.compareLogsLater()
  t.equal(cluster.partition('a'), '3 3/1,2,3')
  t.end()
})

t.test('lowering min.insync.replicas to the ISR size clears the ELR before the new value takes effect', (t) => {
  const cluster = threeReplicas()
  cluster.create([
    { name: 'b', assignments: [{ partition: 0, replicas: [3, 2, 1] }] },
    {
      name: 'own',
      assignments: [{ partition: 0, replicas: [1, 2, 3] }],
      configs: [{ name: 'min.insync.replicas', value: '3' }],
    },
  ])
  cluster.fence(3)
  cluster.fence(2)
  const all = (): string[] => ['a', 'b', 'own'].map((name) => cluster.partition(name))
  t.strictSame(all(), ['1 1/1,2,3 elr 2', '1 1/3,2,1 elr 2', '1 1/1,2,3 elr 2,3'])
  configure(cluster, 'a', [['min.insync.replicas', '3']])
  t.strictSame(all(), ['1 1/1,2,3 elr 2', '1 1/3,2,1 elr 2', '1 1/1,2,3 elr 2,3'], 'still nothing can be acknowledged')
  const lower: DecidedRequest = {
    ...incrementalChange,
    resources: [
      {
        resourceType: 'topic',
        resourceName: 'own',
        changes: [{ name: 'min.insync.replicas', operation: 'set', value: '1' }],
      },
    ],
  }
  assertMatch(
    t,
    cluster.decide(lower).records,
    [{ type: 'partitionChange', elr: [], reason: 'configChanged' }, { type: 'config' }],
    'it comes first, in case the records are split',
  )
  t.strictSame(cluster.decide({ ...lower, validateOnly: true }).records, [])
  cluster.do(lower)
  t.strictSame(all(), ['1 1/1,2,3 elr 2', '1 1/3,2,1 elr 2', '1 1/1,2,3'])
  configure(cluster, '', [['min.insync.replicas', '1']])
  t.strictSame(all(), ['1 1/1,2,3 elr 2', '1 1/3,2,1', '1 1/1,2,3'])
  cluster.fence(1)
  t.strictSame(all(), ['-1 /1,2,3 elr 1,2 last 1', '-1 /3,2,1 elr 1 last 1', '-1 /1,2,3 elr 1 last 1'])
  configure(cluster, 'a', [['min.insync.replicas', '1']])
  t.equal(cluster.partition('a'), '-1 /1,2,3 elr 1,2 last 1', 'the ELR stays the same without a leader')
  t.end()
})

t.test(
  'unclean.leader.election.enable elects a leader for offline partitions, but not a replica that a reassignment is adding',
  (t) => {
    const cluster = threeReplicas()
    cluster.create([{ name: 'b', assignments: [{ partition: 0, replicas: [1] }] }])
    cluster.setIsr('a', [1])
    cluster.setIsr('b', [1])
    cluster.fence(1)
    t.strictSame([cluster.partition('a'), cluster.partition('b')], ['-1 /1,2,3 elr 1 last 1', '-1 /1 elr 1 last 1'])
    configure(cluster, 'a', [['unclean.leader.election.enable', 'true']])
    cluster.compareLogsLater()
    t.equal(cluster.partition('a'), '2 2/1,2,3', 'the new leader makes the eligible replica truncate')
    cluster.fence(2)
    cluster.compareLogsLater()
    t.equal(cluster.partition('a'), '3 3/1,2,3')
    configure(cluster, '', [['unclean.leader.election.enable', 'true']])
    cluster.do(reassignmentOf([{ topic: 'b', partition: 0, replicas: [1, 3] }]))
    t.equal(cluster.partition('b'), '-1 /1,3 elr 1 last 1')
    t.strictSame(cluster.found('b').addingReplicas, [3])
    cluster.heartbeat(1)
    t.equal(cluster.partition('b'), '1 1/1,3')
    t.end()
  },
)

t.test('a broker with a full disk leads only as a last resort, until it has space again', (t) => {
  const cluster = threeReplicas()
  cluster.create([{ name: 'b', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  cluster.setIsr('b', [1], 1)
  cluster.heartbeat(1, { isDiskFull: true })
  assertMatch(t, cluster.image.brokers.get(1), { fenced: false, isDiskFull: true })
  t.strictSame([cluster.partition('a'), cluster.partition('b')], ['2 2,3/1,2,3', '1 1/1,2'])
  const before = cluster.image
  cluster.heartbeat(1, { isDiskFull: true })
  t.equal(cluster.image, before)
  cluster.create([{ name: 'c', assignments: [{ partition: 0, replicas: [1, 2, 3] }] }])
  t.equal(cluster.partition('c'), '2 2,3/1,2,3')
  cluster.heartbeat(2, { isDiskFull: true })
  cluster.heartbeat(3, { isDiskFull: true })
  t.equal(cluster.partition('a'), '3 3/1,2,3 elr 2', 'the last one leads, for reads')
  cluster.create([{ name: 'd', assignments: [{ partition: 0, replicas: [1, 2, 3] }] }])
  t.equal(cluster.partition('d'), '1 1,2,3/1,2,3', 'if all disks are full, all replicas stay in sync')
  cluster.heartbeat(2)
  t.strictSame([cluster.partition('a'), cluster.partition('d')], ['3 3/1,2,3 elr 2', '2 2/1,2,3 elr 1,3'])
  cluster.fence(3)
  t.equal(cluster.partition('a'), '2 2/1,2,3 elr 3')
  t.end()
})

t.test('without ELR the last member stays in the ISR, unless its disk was replaced', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }], { 'min.insync.replicas': '2' }, [])
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  cluster.fence(1)
  cluster.fence(2)
  t.equal(cluster.partition('a'), '-1 2/1,2')
  cluster.register(2, { keptLogs: false })
  cluster.heartbeat(1)
  t.equal(cluster.partition('a'), '-1 2/1,2')
  cluster.register(2, { directoryId: 'another disk' })
  cluster.heartbeat(2)
  t.equal(cluster.partition('a'), '-1 /1,2')
  cluster.do({ kind: 'electLeaders', election: 'unclean', partitions: null })
  t.equal(cluster.partition('a'), '1 1/1,2')
  t.end()
})

t.test('every partition change records its reason, the broker that caused it, and the election kind', (t) => {
  const cluster = threeReplicas()
  const { topicId = '' } = cluster.image.topicsByName.get('a') ?? {}
  const beat = (brokerId: number, wants: object = {}): DecidedRequest => {
    const brokerEpoch = cluster.image.brokers.get(brokerId)?.brokerEpoch ?? -1
    return { ...plainBrokerHeartbeat, brokerId, brokerEpoch, metadataEndOffset: cluster.image.endOffset, ...wants }
  }
  const fencing = (brokerId: number): DecidedRequest => ({
    kind: 'fenceBroker',
    brokerId,
    brokerEpoch: brokerId - 1,
    reason: 'connectionLost',
  })
  const registration = (keptLogs: boolean): DecidedRequest => ({
    ...plainRegistration,
    brokerId: 1,
    incarnationId: `next ${keptLogs}`,
    directoryId: 'directory-1',
    keptLogs,
  })
  const describe = (request: () => DecidedRequest): string => {
    const { records } = cluster.decide(request())
    cluster.replay(records)
    const words = (change: PartitionChangeRecord): string =>
      [change.leader, change.reason, change.because, change.election].filter((word) => word !== undefined).join(' ')
    return records
      .map((record) =>
        record.type === 'partitionChange'
          ? words(record)
          : record.type === 'fenceBroker'
            ? record.fenced
              ? `fence ${record.reason}`
              : 'unfenced'
            : record.type,
      )
      .join(', ')
  }
  const isrChange = (): DecidedRequest => {
    const { leaderEpoch, partitionEpoch } = cluster.found('a')
    const isr = [2, 3].map((id) => ({ id, brokerEpoch: -1 }))
    return {
      kind: 'alterPartition',
      brokerId: 2,
      brokerEpoch: 1,
      partitions: [{ topicId, partition: 0, leaderEpoch, partitionEpoch, isr }],
    }
  }
  t.equal(
    describe(() => beat(1, { wantShutDown: true })),
    'brokerState, 2 brokerShuttingDown 1 inSync',
  )
  t.equal(
    describe(() => beat(1, { wantShutDown: true })),
    'brokerShuttingDown 1, fence shutDown',
  )
  t.equal(describe(isrChange), 'leaderAsked 2')
  t.equal(
    describe(() => fencing(3)),
    'brokerFenced 3, fence connectionLost',
  )
  t.equal(
    describe(() => beat(2, { wantFence: true })),
    '-1 brokerFenced 2, fence asked',
  )
  t.equal(
    describe(() => beat(3)),
    'unfenced, 3 brokerReturned 3 eligible',
  )
  t.equal(
    describe(() => beat(3, { isDiskFull: true })),
    'brokerState',
  )
  t.equal(
    describe(() => ({ kind: 'unregisterBroker', brokerId: 3 })),
    '-1 brokerUnregistered 3, unregisterBroker',
  )
  cluster.sessions.set(1, 'expired')
  t.equal(
    describe(() => registration(true)),
    'registerBroker',
  )
  t.equal(
    describe(() => beat(1)),
    'unfenced',
  )
  t.equal(
    describe(() => ({ kind: 'electLeaders', election: 'unclean', partitions: null })),
    '1 uncleanElection unclean',
  )
  t.equal(
    describe(() => registration(false)),
    '-1 brokerLostLog 1, registerBroker',
  )
  t.equal(
    describe(() => beat(1)),
    'unfenced',
  )
  cluster.do({ kind: 'compareLogs' })
  cluster.nowMs += 5000
  t.equal(
    describe(() => ({ kind: 'compareLogs' })),
    '1 logsCompared 1 lastKnown',
  )
  t.end()
})
