/** Replica placement properties and performance on random clusters. */
import t from 'tap'
import { type Candidate, placeReplicas } from '../../../lib/node/controller/placement.ts'
import { SuccessorsDraft } from '../../../lib/node/metadata/successors.ts'
import { chooseSeed, rounds, seeded } from '../../support/seed.ts'
import { Cluster } from './cluster.ts'
import { complete } from '../../../lib/common/steps.ts'

const spread = (counts: Iterable<number>): number => {
  const list = [...counts]
  return Math.max(...list) - Math.min(...list)
}

const place = (candidates: readonly Candidate[], partitions: number, replicationFactor: number, start: number) =>
  complete(placeReplicas(candidates, partitions, replicationFactor, start, new SuccessorsDraft(new Map())))

function count(ids: readonly number[], among: readonly number[]): Map<number, number> {
  const counts = new Map(among.map((id) => [id, 0]))
  for (const id of ids) counts.set(id, (counts.get(id) ?? 0) + 1)
  return counts
}

t.test('replicas are distinct and spread over racks, leaders are alive and balanced', (t) => {
  const seed = chooseSeed()
  const random = seeded(seed)
  for (let run = 0; run < 500; run++) {
    const brokers = 1 + random.below(12)
    const racks = random.below(5)
    const candidates = Array.from({ length: brokers }, (_, i): Candidate => ({
      brokerId: i * 3,
      rack: racks === 0 ? undefined : `r${random.below(racks)}`,
      fenced: i > 0 && random.below(6) === 0,
    }))
    const replicationFactor = 1 + random.below(brokers)
    const partitions = 1 + random.below(60)
    const placed = place(candidates, partitions, replicationFactor, random.below(1000))
    const live = candidates.filter(({ fenced }) => !fenced).map(({ brokerId }) => brokerId)
    const rackOf = new Map(candidates.map(({ brokerId, rack }) => [brokerId, rack ?? `own-${brokerId}`]))
    const possible = Math.min(replicationFactor, new Set(rackOf.values()).size)
    const problems = [
      placed.length === partitions ? '' : 'number of partitions',
      placed.every((replicas) => replicas.length === replicationFactor && new Set(replicas).size === replicationFactor)
        ? ''
        : 'distinct replicas',
      placed.every((replicas) => new Set(replicas.map((id) => rackOf.get(id))).size === possible) ? '' : 'racks',
      placed.every(([leader]) => live.includes(leader ?? -1)) ? '' : 'a fenced leader',
      spread(
        count(
          placed.map(([leader]) => leader ?? -1),
          live,
        ).values(),
      ) <= 1
        ? ''
        : 'leaders are uneven',
      racks > 0 || live.length < brokers || spread(count(placed.flat(), live).values()) <= 2
        ? ''
        : 'replicas are uneven',
    ].filter((problem) => problem !== '')
    if (problems.length > 0)
      t.fail(`run ${run}: ${problems.join(', ')}`, { candidates, replicationFactor, partitions, placed })
  }
  t.end()
})

t.test("no survivor takes over more than 1.5 times its fair share of a failed broker's leaderships", (t) => {
  const random = seeded(chooseSeed())
  for (let round = 0; round < rounds(8); round++) {
    const racks = random.pick([0, 0, 2, 3, 3, 5])
    const brokers = Array.from({ length: 4 + random.below(27) }, (_, id) => ({
      id,
      ...(racks === 0 ? {} : { rack: `r${id < racks ? id : random.below(racks)}` }),
    }))
    const cluster = new Cluster(brokers)
    cluster.inputs.random.below = random.below
    const [maxPartitions, replicationFactor] = [random.pick([1, 3, 6, 40]), random.pick([2, 3, 3, 4])]
    const leaders = () =>
      [...cluster.image.topicsById.values()].flatMap(({ partitions }) => partitions.map((p) => p.leader))
    const ids = brokers.map(({ id }) => id)
    for (let n = 0; Math.min(...count(leaders(), ids).values()) < 50;) {
      const topics = Array.from({ length: 1 + random.below(60) }, () => ({
        ...{ name: `t${n++}`, partitions: 1 + random.below(maxPartitions), replicationFactor },
        ...{ assignments: [], configs: [] },
      }))
      cluster.replayUnchecked(cluster.decide({ kind: 'createTopics', topics, validateOnly: false }).records)
    }
    for (const failed of brokers) {
      const { brokerEpoch } = cluster.image.brokers.get(failed.id)
      const { records } = cluster.decide({ kind: 'fenceBroker', brokerId: failed.id, brokerEpoch, reason: 'asked' })
      const heirs = records.flatMap((record) => (record.type === 'partitionChange' ? (record.leader ?? []) : []))
      const survivors = brokers.filter(({ id, rack }) => id !== failed.id && (racks === 0 || rack !== failed.rack))
      const most = Math.max(...count(heirs, ids).values())
      if (heirs.length < 50 || most > Math.ceil((1.5 * heirs.length) / survivors.length))
        t.fail(`round ${round}: one of ${survivors.length} survivors gets ${most} of ${heirs.length} leaderships`)
    }
  }
  t.end()
})

t.test('the image counts the successors of the partitions that exist', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }])
  const create = (name: string, ...lists: number[][]) =>
    cluster.create([{ name, assignments: lists.map((replicas, partition) => ({ partition, replicas })) }])
  const counts = () => Object.fromEntries([...cluster.image.successors].map(([id, of]) => [id, Object.fromEntries(of)]))
  create('a', [1, 2], [1, 2], [2, 3])
  create('b', [1, 3, 2])
  create('alone', [3])
  const before = cluster.image
  t.strictSame(counts(), { 1: { 2: 2, 3: 1 }, 2: { 3: 1 } })
  const partitions = [{ topic: 'b', partition: 0, replicas: [3, 1, 2] }]
  cluster.do({ kind: 'alterPartitionReassignments', partitions, allowReplicationFactorChange: false })
  cluster.do({ kind: 'deleteTopics', topicIds: [cluster.image.topicsByName.get('a').topicId] })
  t.strictSame(counts(), { 3: { 1: 1 } })
  t.equal(before.successors.get(1).get(2), 2, 'the earlier image is unchanged')
  t.end()
})

t.test('topics with one partition are spread over the brokers', (t) => {
  const candidates = Array.from({ length: 5 }, (_, i) => ({ brokerId: i, rack: undefined, fenced: false }))
  const leaders = Array.from({ length: 5 }, (_, start) => place(candidates, 1, 2, start)[0]?.[0])
  t.strictSame([...leaders].sort(), [0, 1, 2, 3, 4])
  t.end()
})

t.test('1,000 topics that are created in separate requests have balanced leaders', (t) => {
  const cluster = new Cluster([
    { id: 1, rack: 'a' },
    { id: 2, rack: 'b' },
    { id: 3, rack: 'c' },
  ])
  for (let i = 0; i < 1000; i++) {
    const { records } = cluster.decide({
      kind: 'createTopics',
      validateOnly: false,
      topics: [
        { name: `topic.${i}`, topicId: undefined, partitions: 10, replicationFactor: 3, assignments: [], configs: [] },
      ],
    })
    cluster.replayUnchecked(records)
  }
  t.equal(cluster.image.topicsById.size, 1000)
  const leaders = count(
    [...cluster.image.topicsById.values()].flatMap(({ partitions }) => partitions.map(({ leader }) => leader)),
    [1, 2, 3],
  )
  t.ok(spread(leaders.values()) <= 20, `10,000 leaders: ${[...leaders.values()].join()}`)
  t.end()
})
