/** Automatic replication factor increases for internal topics. */
import t from 'tap'
import { isReassigning } from '../../../lib/node/controller/reassignment.ts'
import { Cluster, noChange } from './cluster.ts'
import { incrementalChange, reassignmentOf } from './plain-requests.ts'

const topic = '__consumer_offsets'

/** A cluster whose topic was created by a single broker, before `others` joined. */
function grown(others: readonly number[], partitions = 25): Cluster {
  const on = new Cluster([{ id: 1 }, ...others.map((id) => ({ id }))])
  on.create([
    { name: topic, assignments: Array.from({ length: partitions }, (_, partition) => ({ partition, replicas: [1] })) },
  ])
  return on
}

const raise = (on: Cluster, replicationFactor = 3): number => {
  const { records } = on.decide({ kind: 'raiseReplicas', topic, replicationFactor })
  if (records.length > 0) on.replay(records)
  return records.length
}

const reassign = (on: Cluster, partition: number, replicas: readonly number[] | null): void => {
  const [answer] = on.do(reassignmentOf([{ topic, partition, replicas }])).partitions
  if (answer?.failed !== undefined) throw new Error(answer.failed.message)
}

/** Adds all new replicas to the ISR. */
function catchUp(on: Cluster): void {
  const { topicId = '', partitions = [] } = on.image.topicsByName.get(topic) ?? {}
  for (const { partition, leader, leaderEpoch, partitionEpoch, replicas } of partitions.filter(isReassigning)) {
    const isr = replicas.map((id) => ({ id, brokerEpoch: on.image.brokers.get(id)?.brokerEpoch ?? -1 }))
    const brokerEpoch = on.image.brokers.get(leader)?.brokerEpoch ?? -1
    on.do({
      kind: 'alterPartition',
      brokerId: leader,
      brokerEpoch,
      partitions: [{ topicId, partition, leaderEpoch, partitionEpoch, isr }],
    })
  }
}

const shapes = (on: Cluster): readonly (readonly number[])[] =>
  (on.image.topicsByName.get(topic)?.partitions ?? []).map(({ replicas }) => replicas)

t.test('adds replicas to a few partitions at a time, until all reach the replication factor', (t) => {
  const on = grown([2, 3, 4])
  t.equal(raise(on), 10)
  t.equal(raise(on), 0, 'not while the limit of reassignments is reached')
  catchUp(on)
  t.equal(raise(on), 10)
  catchUp(on)
  t.equal(raise(on), 5)
  catchUp(on)
  t.equal(raise(on), 0)
  const all = shapes(on)
  t.ok(
    all.every((replicas) => new Set(replicas).size === 3 && replicas.includes(1)),
    'the existing replica stays',
  )
  const firsts = [1, 2, 3, 4].map((id) => all.filter(([first]) => first === id).length)
  t.ok(Math.max(...firsts) <= 10, `preferred leaders are spread: ${firsts.join()}`)
  t.equal(raise(on, 2), 0, 'replicas are never removed')
  t.end()
})

t.test('only active brokers are counted and assigned new replicas', (t) => {
  const on = grown([2, 3])
  on.fence(3)
  t.equal(raise(on), 0, 'fenced')
  on.heartbeat(3)
  on.heartbeat(3, { isDiskFull: true })
  t.equal(raise(on), 0, 'its disk is full')
  on.heartbeat(3)
  on.create([{ name: 'led', assignments: [{ partition: 0, replicas: [3, 2] }] }])
  on.heartbeat(3, { wantShutDown: true })
  t.equal(on.image.brokers.get(3)?.isShuttingDown, true)
  t.equal(raise(on), 0, 'shutting down')
  t.equal(raise(on, 2), 10, 'two are enough for two')
  t.ok(shapes(on).every((replicas) => !replicas.includes(3)))
  t.end()
})

t.test('the replication factor increase skips partitions while they are leaderless or being reassigned', (t) => {
  const on = grown([2, 3, 4], 2)
  reassign(on, 1, [4])
  const topicId = on.image.topicsByName.get(topic)?.topicId ?? ''
  on.replay([{ ...noChange, topicId, partition: 0, leader: -1, isr: [], elr: [1] }])
  t.equal(raise(on), 0)
  catchUp(on)
  t.equal(raise(on), 1, 'moving a replica does not disable the increase')
  t.ok(shapes(on)[1]?.includes(4))
  t.end()
})

t.test('a manual reassignment disables the automatic replication factor increase', (t) => {
  const lowered = grown([2, 3], 1)
  raise(lowered)
  catchUp(lowered)
  reassign(lowered, 0, [2])
  t.equal(raise(lowered), 0)
  const set = (value: string) =>
    lowered.do({
      ...incrementalChange,
      resources: [
        {
          resourceType: 'topic',
          resourceName: topic,
          changes: [{ name: 'samsa.raise.replicas', operation: 'set', value }],
        },
      ],
    })
  set('true')
  t.equal(raise(lowered), 1, 'until the increase is enabled again')

  const cancelled = grown([2, 3], 1)
  raise(cancelled)
  reassign(cancelled, 0, null)
  t.strictSame(shapes(cancelled), [[1]])
  t.equal(raise(cancelled), 0, 'a cancelled reassignment counts as a manual change')

  const other = grown([2, 3], 1)
  other.create([{ name: 'orders', assignments: [{ partition: 0, replicas: [1] }] }])
  t.equal(
    other.decide({ kind: 'raiseReplicas', topic: 'orders', replicationFactor: 3 }).records.length,
    0,
    'other topics are never changed',
  )
  t.end()
})
