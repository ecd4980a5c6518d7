/**
 * Broker registration, heartbeats, fencing, controlled shutdown and removal, producer id allocation, and cluster
 * bootstrap records.
 */
import t from 'tap'
import { generationSize } from '../../../lib/common/generations.ts'
import { recoveredImage } from '../../../lib/node/controller/forced-recovery.ts'
import { allocateProducerIds } from '../../../lib/node/controller/allocate-producer-ids.ts'
import { configOf } from '../../../lib/config/resolve.ts'
import { activationRecords, bootstrapRecords } from '../../../lib/node/controller/activation.ts'
import { maxAtomicRecords } from '../../../lib/node/controller/decision.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { assertMatch } from '../../support/assertions.ts'
import { Cluster, refusalOf } from './cluster.ts'
import { complete } from '../../../lib/common/steps.ts'
import { plainBrokerHeartbeat, plainRegistration } from './plain-requests.ts'

/** The response to the heartbeat of a healthy broker. */
const noOffsets = { handoverEndOffset: undefined, committedEndOffset: undefined, leaseEndOffset: undefined }
const serving = { isFenced: false, isCaughtUp: true, shouldShutDown: false, ...noOffsets }

const registration = (brokerId: number, incarnationId: string, directoryId = `directory-${brokerId}`) =>
  ({
    ...plainRegistration,
    brokerId,
    incarnationId,
    directoryId,
    endpoints: [{ listener: 'PLAINTEXT', host: 'h', port: 1 }],
    rack: 'r',
  }) as const

t.test(
  'the broker epoch is the offset of the registration record, and a repeated registration gets the same response',
  (t) => {
    const cluster = new Cluster([{ id: 1 }, { id: 2 }])
    const { brokerEpoch } = cluster.do(registration(3, 'x'))
    t.equal(brokerEpoch, 3)
    assertMatch(t, cluster.image.brokers.get(3), {
      brokerEpoch: 3,
      incarnationId: 'x',
      rack: 'r',
      fenced: true,
      endpoints: [{ port: 1 }],
    })
    cluster.do({ kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 0 })
    t.strictSame(cluster.decide(registration(3, 'x')), { records: [], atomic: true, response: { brokerEpoch: 3 } })
    cluster.heartbeat(3)
    t.strictSame(cluster.decide(registration(3, 'x')).records, [], 'fenced or not')
    t.end()
  },
)

t.test(
  'a restarted broker can register immediately with the same data directory, and otherwise after its old session expires',
  (t) => {
    const cluster = new Cluster([{ id: 1 }])
    const attempt = (state: 'connected' | 'disconnected' | 'expired', directoryId: string): string => {
      cluster.sessions.set(1, state)
      return refusalOf(() => cluster.decide(registration(1, 'new', directoryId)))
    }
    const duplicate = 'DUPLICATE_BROKER_REGISTRATION'
    t.strictSame(
      [attempt('connected', 'directory-1'), attempt('disconnected', 'directory-1'), attempt('expired', 'directory-1')],
      [duplicate, '', ''],
    )
    t.strictSame(
      [attempt('connected', 'other'), attempt('disconnected', 'other'), attempt('expired', 'other')],
      [duplicate, duplicate, ''],
    )
    cluster.do(registration(1, 'new', 'other'))
    assertMatch(t, cluster.image.brokers.get(1), {
      incarnationId: 'new',
      directoryId: 'other',
      fenced: true,
      brokerEpoch: 2,
    })
    t.end()
  },
)

t.test(
  'a partition that was created with fewer replicas than min.insync.replicas gets a leader after all ISR members lose their disks',
  (t) => {
    const cluster = new Cluster([{ id: 1 }, { id: 2, fenced: true }, { id: 3, fenced: true }])
    const assignments = [{ partition: 0, replicas: [1, 2, 3] }]
    cluster.create([
      { name: 'frozen', assignments, configs: [{ name: 'min.insync.replicas', value: '2' }] },
      { name: 'written', assignments },
    ])
    const partitions = (): string[] => [cluster.partition('frozen'), cluster.partition('written')]
    t.strictSame(partitions(), ['1 1/1,2,3 elr 2,3', '1 1/1,2,3'])
    cluster.register(1, { keptLogs: false, directoryId: 'empty' })
    cluster.heartbeat(2)
    t.strictSame(partitions(), ['2 2/1,2,3 elr 3', '-1 /1,2,3'], 'unless one replica was enough to commit records')
    t.end()
  },
)

t.test('a broker that restarts before its session expires leads no partitions until it is unfenced', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }])
  cluster.create([
    { name: 'alone', assignments: [{ partition: 0, replicas: [1, 2] }] },
    { name: 'both', assignments: [{ partition: 0, replicas: [1, 2] }] },
  ])
  cluster.setIsr('alone', [1])
  cluster.sessions.set(1, 'disconnected')
  cluster.do(registration(1, 'again'))
  t.strictSame([cluster.partition('alone'), cluster.partition('both')], ['-1 /1,2 elr 1 last 1', '2 2/1,2'])
  t.strictSame(cluster.heartbeat(1), serving)
  t.strictSame([cluster.partition('alone'), cluster.partition('both')], ['1 1/1,2', '2 2/1,2'])
  t.end()
})

t.test('a heartbeat unfences a broker that has replayed its own registration', (t) => {
  const cluster = new Cluster([])
  const { brokerEpoch } = cluster.do(registration(1, 'x'))
  const beat = { ...plainBrokerHeartbeat, brokerId: 1, brokerEpoch, metadataEndOffset: Number(brokerEpoch) } as const
  t.strictSame(cluster.decide(beat), {
    records: [],
    atomic: true,
    response: { isFenced: true, isCaughtUp: false, shouldShutDown: false, ...noOffsets },
  })
  const caughtUp = { ...beat, metadataEndOffset: brokerEpoch + 1 }
  t.strictSame(cluster.decide({ ...caughtUp, wantFence: true }), {
    records: [],
    atomic: true,
    response: { isFenced: true, isCaughtUp: true, shouldShutDown: false, ...noOffsets },
  })
  t.strictSame(cluster.do(caughtUp), serving)
  t.equal(cluster.image.brokers.get(1)?.fenced, false)
  t.strictSame(cluster.decide(caughtUp).records, [], 'the next one writes nothing')
  t.strictSame(cluster.do({ ...caughtUp, wantFence: true }), { ...serving, isFenced: true })
  t.equal(cluster.image.brokers.get(1)?.fenced, true)
  t.equal(
    refusalOf(() => cluster.do({ ...beat, brokerEpoch: 7 })),
    'STALE_BROKER_EPOCH',
  )
  t.equal(
    refusalOf(() => cluster.do({ ...beat, brokerId: 9 })),
    'BROKER_ID_NOT_REGISTERED',
  )
  t.end()
})

t.test(
  'a fenced broker loses its ISR membership and leaderships; the last ISR member stays eligible and leads on return',
  (t) => {
    const cluster = new Cluster([{ id: 1 }, { id: 2 }, { id: 3 }])
    const names = ['alone', 'led', 'followed']
    cluster.create(
      names.map((name) => ({
        name,
        assignments: [{ partition: 0, replicas: name === 'followed' ? [2, 1, 3] : [1, 2, 3] }],
      })),
    )
    cluster.setIsr('alone', [1])
    const partitions = (): string[] => names.map((name) => cluster.partition(name))
    const epochs = (): number[] =>
      names.map((name) => cluster.image.topicsByName.get(name)?.partitions[0]?.leaderEpoch ?? 0)
    const [alone = 0, led = 0, followed = 0] = epochs()
    cluster.fence(1)
    t.strictSame(partitions(), ['-1 /1,2,3 elr 1 last 1', '2 2,3/1,2,3', '2 2,3/2,1,3'])
    t.strictSame(epochs(), [alone + 1, led + 1, followed], 'the leader epoch changes only with the leader')
    const before = cluster.image
    cluster.fence(1)
    cluster.do({ kind: 'fenceBroker', brokerId: 2, brokerEpoch: 0, reason: 'asked' })
    cluster.do({ kind: 'fenceBroker', brokerId: 9, brokerEpoch: 0, reason: 'asked' })
    t.equal(cluster.image, before, 'nothing is written for a fenced, replaced or unknown broker')
    cluster.heartbeat(1)
    t.strictSame(partitions(), ['1 1/1,2,3', '2 2,3/1,2,3', '2 2,3/2,1,3'])
    t.end()
  },
)

t.test('if all replicas are fenced, the partition waits for the last member of the ISR', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }])
  cluster.create([{ name: 'a', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  cluster.setIsr('a', [1, 2])
  cluster.fence(1)
  cluster.fence(2)
  t.equal(cluster.partition('a'), '-1 /1,2 elr 2 last 2')
  cluster.heartbeat(1)
  t.equal(cluster.partition('a'), '-1 /1,2 elr 2 last 2', 'the other replica may lack acknowledged records')
  cluster.heartbeat(2)
  t.equal(cluster.partition('a'), '2 2/1,2')
  t.end()
})

t.test('a controlled shutdown transfers leadership first, and fences the broker on the next heartbeat', (t) => {
  const cluster = new Cluster([{ id: 1 }, { id: 2 }])
  cluster.create([{ name: 'alone', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  cluster.setIsr('alone', [1])
  t.strictSame(
    cluster.heartbeat(1, { wantShutDown: true }),
    { isFenced: true, isCaughtUp: true, shouldShutDown: true, ...noOffsets },
    'a single replica keeps its leader',
  )
  t.equal(cluster.partition('alone'), '-1 /1,2 elr 1 last 1')
  cluster.heartbeat(1)
  cluster.create([{ name: 'both', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  cluster.setIsr('both', [1, 2])
  t.strictSame(cluster.heartbeat(1, { wantShutDown: true }), serving)
  t.strictSame(
    [cluster.partition('alone'), cluster.partition('both')],
    ['1 1/1,2', '2 1,2/1,2'],
    'it is alive and in sync',
  )
  assertMatch(t, cluster.image.brokers.get(1), { fenced: false, isShuttingDown: true })
  cluster.create([{ name: 'meanwhile', assignments: [{ partition: 0, replicas: [1, 2] }] }])
  t.equal(cluster.partition('meanwhile'), '2 2/1,2', 'it does not lead new partitions')
  t.strictSame(cluster.heartbeat(1, { wantShutDown: true }), { ...serving, isFenced: true, shouldShutDown: true })
  t.strictSame([cluster.partition('alone'), cluster.partition('both')], ['-1 /1,2 elr 1 last 1', '2 2/1,2'])
  const before = cluster.image
  t.strictSame(cluster.heartbeat(1, { wantShutDown: true }), { ...serving, isFenced: true, shouldShutDown: true })
  t.equal(cluster.image, before)
  cluster.heartbeat(1)
  assertMatch(t, cluster.image.brokers.get(1), { fenced: false, isShuttingDown: false })
  cluster.setIsr('both', [1, 2], 1)
  t.strictSame(
    cluster.heartbeat(1, { wantShutDown: true, wantFence: true }),
    { isFenced: true, isCaughtUp: true, shouldShutDown: true, ...noOffsets },
    'immediately, whatever it leads',
  )
  t.equal(cluster.partition('both'), '2 2/1,2')
  t.end()
})

t.test(
  'an unregistered broker loses its ISR membership and leaderships, and its data is not trusted if it returns',
  (t) => {
    const cluster = new Cluster([{ id: 1 }, { id: 2 }])
    cluster.create([
      { name: 'both', assignments: [{ partition: 0, replicas: [1, 2] }] },
      { name: 'alone', assignments: [{ partition: 0, replicas: [1] }] },
    ])
    cluster.setIsr('both', [1, 2])
    t.strictSame(cluster.do({ kind: 'unregisterBroker', brokerId: 1 }), {})
    t.notOk(cluster.image.brokers.has(1))
    t.strictSame([cluster.partition('both'), cluster.partition('alone')], ['2 2/1,2', '-1 /1 elr 1 last 1'])
    t.equal(
      refusalOf(() => cluster.do({ kind: 'unregisterBroker', brokerId: 1 })),
      'BROKER_ID_NOT_REGISTERED',
    )
    cluster.do(registration(1, 'back'))
    cluster.heartbeat(1)
    t.strictSame([cluster.partition('both'), cluster.partition('alone')], ['2 2/1,2', '-1 /1'])
    cluster.do({ kind: 'electLeaders', election: 'unclean', partitions: null })
    t.equal(cluster.partition('alone'), '1 1/1')
    t.end()
  },
)

t.test(
  'if the records that fence or unfence a broker are only partly written, the next controller writes the rest',
  (t) => {
    const config = configOf({})
    const cluster = new Cluster([{ id: 1 }, { id: 2 }])
    cluster.replay(bootstrapRecords(config))
    for (const name of ['a', 'b'])
      cluster.create([
        { name, assignments: Array.from({ length: 6000 }, (_, partition) => ({ partition, replicas: [1] })) },
      ])
    const leaderless = (): number =>
      [...cluster.image.topicsById.values()].flatMap(({ partitions }) =>
        partitions.filter(({ leader }) => leader === -1),
      ).length
    const fencing = { kind: 'fenceBroker', brokerId: 1, brokerEpoch: 0, reason: 'sessionTimeout' } as const
    assertMatch(t, cluster.decide(fencing), { atomic: false, records: { length: 12_001 } })
    t.ok(maxAtomicRecords < 12_001)
    cluster.replay(cluster.decide(fencing).records.slice(0, 1000))
    t.strictSame([leaderless(), cluster.image.brokers.get(1)?.fenced], [1000, false])
    cluster.do(fencing)
    t.strictSame([leaderless(), cluster.image.brokers.get(1)?.fenced], [12_000, true])
    const letIn = { ...plainBrokerHeartbeat, brokerId: 1, brokerEpoch: 0, metadataEndOffset: 9 } as const
    cluster.replay(cluster.decide(letIn).records.slice(0, 1000))
    t.strictSame([leaderless(), cluster.image.brokers.get(1)?.fenced], [11_001, false])
    cluster.replay(complete(activationRecords(cluster.image, config)))
    t.equal(leaderless(), 0)
    t.strictSame(complete(activationRecords(cluster.image, config)), [])
    t.end()
  },
)

t.test('a new controller does not reissue producer ids whose allocation record was lost', async (t) => {
  const cluster = new Cluster([{ id: 1 }])
  const allocate = () => cluster.do({ kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 0 }).first
  const rolledBack = cluster.image
  t.equal(allocate(), 0)
  cluster.image = { ...rolledBack, epoch: 2 }
  t.equal(allocate(), 1_000_000)
})

t.test('a restored controller does not reissue the producer ids of a repeated epoch', async (t) => {
  const cluster = new Cluster([{ id: 1 }])
  const restored = { ...cluster.image, epoch: 2 }
  const firstAt = (now: number) =>
    allocateProducerIds(
      restored,
      { kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 0 },
      { ...cluster.inputs, now },
    ).response.first
  const start = Date.UTC(2020, 0)
  t.strictSame([start + 5000, start + 5001].map(firstAt), [5_000_000, 5_001_000])
  t.strictSame([0, Date.UTC(3000, 0)].map(firstAt), [1_000_000, 1_000_000], 'a wrong clock is ignored')
})

t.test('a restore soon after a recovery does not reissue producer ids', async (t) => {
  const cluster = new Cluster([{ id: 1 }])
  const voter = { id: 1, directoryId: 'a', host: 'localhost', port: 1 }
  const recovered = recoveredImage({ ...cluster.image, nextProducerId: 5_000_000 }, voter, generationSize)
  const request = { kind: 'allocateProducerIds', brokerId: 1, brokerEpoch: 0 }
  const firstAt = (ms: number) =>
    allocateProducerIds(recovered, request, { ...cluster.inputs, now: Date.UTC(2020, 0) + ms }).response.first
  t.strictSame([6000, 7000].map(firstAt), [106_000_000, 107_000_000])
})

t.test('producer id blocks never overlap', (t) => {
  const cluster = new Cluster([{ id: 1 }])
  const request = (brokerId: number, brokerEpoch: number) =>
    cluster.do({ kind: 'allocateProducerIds', brokerId, brokerEpoch })
  t.strictSame(
    [request(1, 0), request(1, 0), request(1, 0)],
    [
      { first: 0, count: 1000 },
      { first: 1000, count: 1000 },
      { first: 2000, count: 1000 },
    ],
  )
  t.equal(
    refusalOf(() => request(2, 0)),
    'BROKER_ID_NOT_REGISTERED',
  )
  t.equal(
    refusalOf(() => request(1, 5)),
    'STALE_BROKER_EPOCH',
  )
  t.equal(cluster.image.nextProducerId, 3000)
  t.end()
})

t.test(
  'a new cluster gets default feature levels and min.insync.replicas, and the next controller adds them to an older cluster',
  (t) => {
    const config = configOf({ 'min.insync.replicas': '2' })
    const features: MetadataRecord[] = [
      { type: 'featureLevel', name: 'metadata.version', level: 30 },
      { type: 'featureLevel', name: 'kraft.version', level: 1 },
      { type: 'featureLevel', name: 'eligible.leader.replicas.version', level: 1 },
      { type: 'featureLevel', name: 'group.version', level: 1 },
      { type: 'featureLevel', name: 'transaction.version', level: 2 },
    ]
    const floor: MetadataRecord = {
      type: 'config',
      resourceType: 'broker',
      resourceName: '',
      name: 'min.insync.replicas',
      value: '2',
    }
    const fresh = new Cluster([], {}, [])
    t.strictSame(complete(activationRecords(fresh.image, config)), [
      ...features,
      { type: 'featureLevel', name: 'share.version', level: 2 },
      { type: 'featureLevel', name: 'streams.version', level: 1 },
      { type: 'featureLevel', name: 'samsa.store.version', level: 1 },
      floor,
    ])
    fresh.replay(complete(activationRecords(fresh.image, config)))
    t.strictSame(complete(activationRecords(fresh.image, config)), [])
    const older = new Cluster([{ id: 1 }], {}, [])
    t.strictSame(
      complete(activationRecords(older.image, config)),
      [...features, floor],
      'share groups stay disabled during an upgrade',
    )
    older.replay([{ ...floor, value: '1' }])
    t.strictSame(complete(activationRecords(older.image, config)), features, 'its own min.insync.replicas stays')
    t.end()
  },
)
