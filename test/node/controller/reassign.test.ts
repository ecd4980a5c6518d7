/** Reassignments (KIP-455): started, redirected, cancelled, and completed by ISR changes. */
import t from 'tap'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { assertMatch } from '../../support/assertions.ts'
import { chooseSeed, seeded } from '../../support/seed.ts'
import { Cluster } from './cluster.ts'
import { reassignmentOf } from './plain-requests.ts'

/** A cluster that records its metadata log. */
class Recorded extends Cluster {
  readonly records: MetadataRecord[] = []

  override replayUnchecked(records: readonly MetadataRecord[]): void {
    super.replayUnchecked(records)
    // The constructor of Cluster replays records before this field exists.
    if (this.records !== undefined) this.records.push(...records)
  }
}

function cluster(
  settings: ConstructorParameters<typeof Cluster>[1] = {},
  ids: readonly number[] = [1, 2, 3, 4, 5],
): Recorded {
  return new Recorded(
    ids.map((id) => ({ id })),
    settings,
  )
}

function topic(on: Cluster, name: string, ...partitions: readonly (readonly number[])[]): void {
  on.create([{ name, assignments: partitions.map((replicas, partition) => ({ partition, replicas })) }])
}

/** Returns the error or `ok`. */
function reassign(
  on: Cluster,
  name: string,
  replicas: readonly number[] | null,
  allowReplicationFactorChange = true,
  partition = 0,
): string {
  const [answer] = on.do(
    reassignmentOf([{ topic: name, partition, replicas }], allowReplicationFactorChange),
  ).partitions
  return answer?.failed === undefined ? 'ok' : `${answer.failed.error}: ${answer.failed.message}`
}

/** The leader changes the ISR. Returns the error or `ok`. */
function changeIsr(on: Cluster, name: string, isr: readonly number[]): string {
  const { leader, leaderEpoch, partitionEpoch } = on.found(name)
  const { topicId = '' } = on.image.topicsByName.get(name) ?? {}
  const brokerEpoch = on.image.brokers.get(leader)?.brokerEpoch ?? -1
  const change = { topicId, partition: 0, leaderEpoch, partitionEpoch, isr: isr.map((id) => ({ id, brokerEpoch: -1 })) }
  return (
    on.do({ kind: 'alterPartition', brokerId: leader, brokerEpoch, partitions: [change] }).partitions[0]?.failed
      ?.error ?? 'ok'
  )
}

/** The partition as `leader isr/replicas +added -removed`. */
function shown(on: Cluster, name: string): string {
  const { leader, isr, replicas, elr, addingReplicas, removingReplicas } = on.found(name)
  const eligible = elr.length === 0 ? '' : ` elr ${elr.join()}`
  return `${leader} ${[...isr].sort().join()}/${replicas.join()}${eligible} +${addingReplicas.join()} -${removingReplicas.join()}`
}

t.test('a reassignment removes the old replicas once all new replicas are in sync', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2, 3])
  t.equal(reassign(on, 'a', [4, 5]), 'ok')
  t.equal(shown(on, 'a'), '1 1,2,3/4,5,1,2,3 +4,5 -1,2,3', 'the target replicas first, in their order')
  const { partitionEpoch, leaderEpoch } = on.found('a')
  t.equal(reassign(on, 'a', [4, 5]), 'ok')
  t.equal(on.found('a').partitionEpoch, partitionEpoch, 'a repeated request writes nothing')
  changeIsr(on, 'a', [1, 2, 3, 5])
  t.equal(shown(on, 'a'), '1 1,2,3,5/4,5,1,2,3 +4,5 -1,2,3')
  t.equal(on.found('a').leaderEpoch, leaderEpoch)
  changeIsr(on, 'a', [1, 2, 3, 4, 5])
  t.equal(shown(on, 'a'), '4 4,5/4,5 + -')
  t.equal(on.found('a').leaderEpoch, leaderEpoch + 1, 'a new leader starts a new leader epoch')
  t.equal(on.records.at(-1)?.type, 'partitionChange')
  assertMatch(t, on.records.at(-1), { reason: 'reassignmentStep', because: 1, election: 'inSync', leader: 4 })
  t.end()
})

t.test('a reassignment to in-sync replicas completes immediately', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2, 3])
  const { leaderEpoch } = on.found('a')
  reassign(on, 'a', [3, 2, 1])
  t.equal(shown(on, 'a'), '1 1,2,3/3,2,1 + -')
  t.equal(on.found('a').leaderEpoch, leaderEpoch, 'the leader stays until an election')
  reassign(on, 'a', [3, 1])
  t.equal(shown(on, 'a'), '1 1,3/3,1 + -')
  reassign(on, 'a', [3])
  t.equal(shown(on, 'a'), '3 3/3 + -')
  assertMatch(t, on.records.at(-1), { reason: 'reassignment', leader: 3 })
  const before = on.image
  reassign(on, 'a', [3])
  t.equal(on.image, before)
  t.end()
})

t.test('a reassignment completes only once min.insync.replicas target replicas are in sync', (t) => {
  const on = cluster({ 'min.insync.replicas': '2' })
  topic(on, 'a', [1, 2, 3])
  changeIsr(on, 'a', [1, 2])
  reassign(on, 'a', [4, 3])
  changeIsr(on, 'a', [1, 2, 4])
  t.equal(shown(on, 'a'), '1 1,2,4/4,3,1,2 +4 -1,2', '4 alone would be too few, so 1 and 2 stay')
  changeIsr(on, 'a', [1, 2, 3, 4])
  t.equal(shown(on, 'a'), '4 3,4/4,3 + -')
  reassign(on, 'a', [3])
  t.equal(shown(on, 'a'), '3 3/3 + -', 'the minimum is capped by the replication factor')
  t.end()
})

t.test('replicas that are being added do not raise the minimum ISR', (t) => {
  const on = cluster({ 'min.insync.replicas': '2' })
  topic(on, 'a', [1])
  reassign(on, 'a', [1, 2, 3])
  t.equal(shown(on, 'a'), '1 1/1,2,3 +2,3 -')
  changeIsr(on, 'a', [1, 2])
  on.fence(2)
  t.equal(shown(on, 'a'), '1 1/1,2,3 +2,3 -', 'one in-sync replica is still enough, so 2 is not eligible')
  on.heartbeat(2)
  changeIsr(on, 'a', [1, 2, 3])
  t.equal(shown(on, 'a'), '1 1,2,3/1,2,3 + -')
  on.fence(2)
  on.fence(3)
  t.equal(shown(on, 'a'), '1 1/1,2,3 elr 3 + -', 'now the minimum is higher')
  t.end()
})

t.test('changing the target replicas of a reassignment removes replicas that are no longer needed', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2])
  reassign(on, 'a', [3, 4])
  changeIsr(on, 'a', [1, 2, 3])
  reassign(on, 'a', [3, 5])
  t.equal(shown(on, 'a'), '1 1,2,3/3,5,1,2 +3,5 -1,2')
  reassign(on, 'a', [2, 5])
  t.equal(shown(on, 'a'), '1 1,2/2,5,1 +5 -1')
  reassign(on, 'a', [1, 2])
  t.equal(shown(on, 'a'), '1 1,2/1,2 + -', 'a reassignment to the original replicas ends it')
  t.end()
})

t.test('a cancelled reassignment restores the original replicas', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2])
  assertMatch(t, reassign(on, 'a', null), /^NO_REASSIGNMENT_IN_PROGRESS/)
  reassign(on, 'a', [3, 4])
  changeIsr(on, 'a', [1, 2, 3])
  t.equal(reassign(on, 'a', null), 'ok')
  t.equal(shown(on, 'a'), '1 1,2/1,2 + -')
  assertMatch(t, on.records.at(-1), { reason: 'reassignmentCancelled', leader: undefined })
  reassign(on, 'a', [3, 4])
  changeIsr(on, 'a', [1, 2, 3])
  on.fence(1)
  on.fence(2)
  t.equal(shown(on, 'a'), '3 3/3,4,1,2 +3,4 -1,2', 'a new replica that is in sync may lead')
  assertMatch(
    t,
    reassign(on, 'a', null),
    /^INVALID_REPLICA_ASSIGNMENT: .* \(3\) have all records/,
    'only 3 has all acknowledged records',
  )
  assertMatch(t, reassign(on, 'a', [1, 2]), /^INVALID_REPLICA_ASSIGNMENT/, 'a redirection without it is rejected too')
  on.heartbeat(1)
  changeIsr(on, 'a', [3, 1])
  t.equal(reassign(on, 'a', null), 'ok')
  t.equal(shown(on, 'a'), '1 1/1,2 + -', 'another replica leads')
  t.end()
})

t.test('a reassignment survives broker fencing and elections, and ends if the topic is deleted', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2])
  on.fence(5)
  t.equal(reassign(on, 'a', [5, 4]), 'ok', 'a fenced broker is a valid target')
  changeIsr(on, 'a', [1, 2, 4])
  on.fence(4)
  t.equal(shown(on, 'a'), '1 1,2/5,4,1,2 +5,4 -1,2')
  t.equal(changeIsr(on, 'a', [1, 2, 5]), 'INELIGIBLE_REPLICA')
  on.fence(1)
  t.equal(shown(on, 'a'), '2 2/5,4,1,2 +5,4 -1,2', 'a replica that will be removed may still lead')
  on.heartbeat(5)
  on.heartbeat(4)
  changeIsr(on, 'a', [2, 4, 5])
  t.equal(shown(on, 'a'), '5 4,5/5,4 + -')
  reassign(on, 'a', [1])
  const { topicId = '' } = on.image.topicsByName.get('a') ?? {}
  on.do({ kind: 'deleteTopics', topicIds: [topicId] })
  assertMatch(t, reassign(on, 'a', null), /^UNKNOWN_TOPIC_OR_PARTITION/)
  t.end()
})

t.test('invalid reassignments are rejected per partition', (t) => {
  const on = cluster()
  topic(on, 'a', [1, 2], [2, 3])
  t.strictSame(
    [[], [1, 1], [9], [-1]].map((replicas) => reassign(on, 'a', replicas).split(':')[0]),
    Array(4).fill('INVALID_REPLICA_ASSIGNMENT'),
  )
  assertMatch(t, reassign(on, 'nope', [1]), 'UNKNOWN_TOPIC_OR_PARTITION: Unable to find a topic named nope.')
  assertMatch(t, reassign(on, 'a', [1], true, 7), 'UNKNOWN_TOPIC_OR_PARTITION: Unable to find partition a:7.')
  t.equal(
    reassign(on, 'a', [1, 2, 3], false),
    'INVALID_REPLICATION_FACTOR: The replication factor is changed from 2 to 3',
  )
  t.equal(reassign(on, 'a', [3, 4], false), 'ok')
  t.equal(reassign(on, 'a', [4, 5], false), 'ok', 'the replication factor does not count replicas that are being added')
  const partitions = [
    { topic: 'a', partition: 1, replicas: [1] },
    { topic: 'a', partition: 5, replicas: [1] },
    { topic: 'a', partition: 1, replicas: null },
  ]
  const answers = on.do(reassignmentOf(partitions)).partitions
  t.strictSame(
    answers.map(({ failed }) => failed?.error),
    [undefined, 'UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_REQUEST'],
  )
  t.equal(
    on.do({ kind: 'createPartitions', topics: [{ name: 'a', count: 3, assignments: null }], validateOnly: false })
      .topics[0]?.failed,
    undefined,
  )
  t.equal(on.found('a', 2).replicas.length, 2, 'a new partition gets the target replication factor of the first')
  t.end()
})

t.test('random reassignments never drop the last replica with all acknowledged records', (t) => {
  const random = seeded(chooseSeed())
  const on = cluster({ 'min.insync.replicas': '2' }, [1, 2, 3, 4, 5, 6])
  topic(on, 'a', [1, 2, 3])
  let [ended, cancelled] = [0, 0]
  for (let step = 0; step < 4000; step++) {
    const was = shown(on, 'a')
    const { isr, elr, replicas, leader, addingReplicas } = on.found('a')
    const holders = [...isr, ...elr]
    const some = (list: readonly number[], most: number): number[] => [
      ...new Set(Array.from({ length: 1 + random.below(most) }, () => random.pick(list))),
    ]
    const deed = random.below(10)
    if (deed < 2) reassign(on, 'a', some([1, 2, 3, 4, 5, 6], 3))
    else if (deed === 2) cancelled += reassign(on, 'a', null) === 'ok' ? 1 : 0
    else if (deed < 5) on.fence(1 + random.below(6))
    else if (deed < 8) on.heartbeat(1 + random.below(6))
    else if (leader >= 0) changeIsr(on, 'a', [...new Set([leader, ...some(replicas, 5)])])
    const now = on.found('a')
    const say = `step ${step}, SEED=${random.seed}: ${was} became ${shown(on, 'a')}`
    if (deed < 8 && ![...now.isr, ...now.elr].some((id) => holders.includes(id)))
      throw new Error(`no replica with all records is left: ${say}`)
    if (now.replicas.length === 0 || now.addingReplicas.some((id) => now.removingReplicas.includes(id)))
      throw new Error(say)
    if (now.leader >= 0 && !now.isr.includes(now.leader)) throw new Error(say)
    if (addingReplicas.length > 0 && now.addingReplicas.length === 0) ended++
    const fit = now.isr.some((id) => on.image.brokers.get(id)?.fenced === false)
    if (fit && now.leader < 0) throw new Error(`a replica could lead, but the partition has no leader: ${say}`)
  }
  t.ok(ended > 50 && cancelled > 20, `${ended} completed, ${cancelled} cancelled`)
  t.end()
})
