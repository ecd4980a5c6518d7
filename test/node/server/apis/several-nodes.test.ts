/** Tests a node's responses in a cluster with fenced brokers and leaderless partitions. */
import t from 'tap'
import { ApiError, errorCode, errorName } from '../../../../lib/common/errors.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { ControllerRequest } from '../../../../lib/node/controller/requests.ts'
import { buildBatch } from '../../../../lib/protocol/records/batch-builder.ts'
import type { RequestInput } from '../../../../lib/protocol/schema.ts'
import { produce } from '../../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../../lib/protocol/schemas/02-list-offsets.ts'
import { metadata } from '../../../../lib/protocol/schemas/03-metadata.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../../../lib/protocol/schemas/20-delete-topics.ts'
import { initProducerId } from '../../../../lib/protocol/schemas/22-init-producer-id.ts'
import { electLeaders } from '../../../../lib/protocol/schemas/43-elect-leaders.ts'
import { describeCluster } from '../../../../lib/protocol/schemas/60-describe-cluster.ts'
import { describeTopicPartitions } from '../../../../lib/protocol/schemas/75-describe-topic-partitions.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { damagedCluster, NodeOfSeveral, topicId } from '../several-nodes.ts'

type Asked<Kind extends ControllerRequest['kind']> = Extract<ControllerRequest, { kind: Kind }>

t.test('Metadata reports live brokers, leaders and offline replicas', async (t) => {
  const node = damagedCluster()
  const send = (version: number) => node.request(metadata, version, { topics: [{ name: 't', topicId: zeroUuid }] })
  for (let version = 0; version <= 13; version++) {
    const { brokers, topics } = await send(version)
    assertMatch(
      t,
      brokers.map(({ nodeId, host, port, rack }) => [nodeId, host, port, rack]),
      [
        [1, '127.0.0.1', 9092, version >= 1 ? 'r1' : null],
        [2, '127.0.0.1', 9093, null],
      ],
      `version ${version}`,
    )
    t.equal(brokers.length, 2)
    const seen = topics[0]?.partitions.map(({ errorCode: code, leaderId, replicaNodes, isrNodes, offlineReplicas }) => [
      errorName(code),
      leaderId,
      replicaNodes,
      isrNodes,
      offlineReplicas,
    ])
    t.strictSame(
      seen,
      version === 0
        ? [
            ['REPLICA_NOT_AVAILABLE', 2, [2, 1], [2, 1], []],
            ['LEADER_NOT_AVAILABLE', -1, [], [], []],
          ]
        : [
            ['NONE', 2, [3, 2, 1], [2, 1], version < 5 ? [] : [3]],
            ['LEADER_NOT_AVAILABLE', -1, [3, 4], [3], version < 5 ? [] : [3, 4]],
          ],
    )
  }
  const { topics } = await node.request(describeTopicPartitions, 0, { topics: [{ name: 't' }] })
  assertMatch(t, topics[0]?.partitions, [
    { errorCode: 0, leaderId: 2, leaderEpoch: 4, offlineReplicas: [3] },
    { errorCode: 0, leaderId: -1, offlineReplicas: [3, 4] },
  ])
})

t.test('DescribeTopicPartitions reports eligible leader replicas (KIP-966)', async (t) => {
  const node = damagedCluster()
  node.topic('e', 'topicBAAAAAAAAAAAAAAAA', '-1 /1,2,3 3,2/1', '2 2/1,2,3')
  const { topics } = await node.request(describeTopicPartitions, 0, { topics: [{ name: 'e' }] })
  assertMatch(t, topics[0]?.partitions, [
    { leaderId: -1, isrNodes: [], eligibleLeaderReplicas: [3, 2], lastKnownElr: [1], offlineReplicas: [3] },
    { leaderId: 2, isrNodes: [2], eligibleLeaderReplicas: [], lastKnownElr: [] },
  ])
  t.equal(topics[0]?.partitions[1]?.eligibleLeaderReplicas?.length, 0)
})

t.test('Fetch 11 reads from followers, and leaders return the preferred read replica (KIP-392)', async (t) => {
  const node = damagedCluster()
  const topics = [{ topic: 't', topicId, partitions: [{ partition: 0, fetchOffset: 5, partitionMaxBytes: 1 }] }]
  const read = (version: number, change: Partial<RequestInput<typeof fetch>> = {}) =>
    node.request(fetch, version, {
      maxWaitMs: 1,
      minBytes: 1,
      topics,
      forgottenTopicsData: [],
      rackId: 'r2',
      ...change,
    })
  for (const version of [4, 10, 11, 13, 18]) await read(version)
  t.strictSame(
    node.replicas.fetches.map(({ fromFollower, rack }) => [fromFollower, rack]),
    [
      [false, ''],
      [false, ''],
      [true, 'r2'],
      [true, 'r2'],
      [true, 'r2'],
    ],
  )
  node.replicas.fetched = { error: 'NONE', highWatermark: 9, preferredReadReplica: 3 }
  assertMatch(t, await read(11), {
    responses: [{ partitions: [{ errorCode: 0, highWatermark: 9, preferredReadReplica: 3 }] }],
  })
  const { sessionId } = await read(12, { sessionEpoch: 0 })
  for (const sessionEpoch of [1, 2]) {
    const response = await read(12, { sessionId, sessionEpoch, topics: [] })
    t.equal(
      response.responses[0]?.partitions[0]?.preferredReadReplica,
      3,
      'the preferred read replica is included every time, even if nothing else has changed',
    )
  }
  // Replicas fetch over the peer listener, so replica ids are rejected here, even those of brokers.
  const before = node.replicas.fetches.length
  for (const replicaId of [2, 4711]) {
    for (const response of [
      await read(14, { replicaId }),
      await read(15, { replicaState: { replicaId, replicaEpoch: 1 } }),
    ]) {
      t.equal(
        response.responses[0]?.partitions[0]?.errorCode,
        errorCode('NOT_LEADER_OR_FOLLOWER'),
        `replica ${replicaId}`,
      )
    }
  }
  t.equal(node.replicas.fetches.length, before)
})

t.test(
  'any replica serves ListOffsets for debugging clients, and OFFSET_NOT_AVAILABLE depends on the version',
  async (t) => {
    const node = damagedCluster()
    const send = async (version: number, replicaId = -1) => {
      const { topics } = await node.request(listOffsets, version, {
        replicaId,
        isolationLevel: 0,
        topics: [{ name: 't', partitions: [{ partitionIndex: 0, timestamp: -1 }] }],
      })
      return topics[0]?.partitions[0]
    }
    for (const replicaId of [-1, -2, 2]) await send(7, replicaId)
    t.strictSame(node.replicas.lookups, [false, true, false])
    node.replicas.offset = { error: 'OFFSET_NOT_AVAILABLE', offset: -1, timestamp: -1, leaderEpoch: -1 }
    for (const [version, error] of [
      [4, 'LEADER_NOT_AVAILABLE'],
      [5, 'OFFSET_NOT_AVAILABLE'],
      [11, 'OFFSET_NOT_AVAILABLE'],
    ] as const) {
      assertMatch(t, await send(version), { errorCode: errorCode(error), offset: -1 }, `version ${version}`)
    }
  },
)

t.test("a broker reports its own id as the controller id, or a live broker's id while it is fenced", async (t) => {
  const node = damagedCluster()
  const named = async () => [
    (await node.request(metadata, 12, { topics: [] })).controllerId,
    (await node.request(describeCluster, 1, { includeClusterAuthorizedOperations: false })).controllerId,
  ]
  for (const leader of [1, 2, 101, undefined]) {
    node.quorum.leader = leader
    t.strictSame(await named(), [1, 1], `leader ${leader}`)
  }
  const { brokerEpoch = -1 } = node.quorum.image.brokers.get(1) ?? {}
  node.replay({ type: 'fenceBroker', brokerId: 1, brokerEpoch, fenced: true, reason: 'sessionTimeout' })
  t.strictSame(await named(), [2, 2])
})

t.test('DescribeCluster includes fenced brokers on request', async (t) => {
  const node = damagedCluster()
  const send = async (version: number, includeFencedBrokers: boolean) => {
    const { brokers } = await node.request(describeCluster, version, {
      includeClusterAuthorizedOperations: false,
      includeFencedBrokers,
    })
    return brokers.map(({ brokerId, isFenced }) => [brokerId, isFenced])
  }
  t.strictSame(await send(2, true), [
    [1, false],
    [2, false],
    [3, true],
  ])
  t.strictSame(await send(2, false), [
    [1, false],
    [2, false],
  ])
  t.strictSame(await send(1, false), [
    [1, false],
    [2, false],
  ])
})

t.test('Produce and Fetch return the new leader with NOT_LEADER_OR_FOLLOWER (KIP-951)', async (t) => {
  const node = damagedCluster()
  const records = buildBatch([{ timestamp: 1, key: null, value: Buffer.from('v'), headers: [] }])
  const write = async (version: number) =>
    node.request(produce, version, {
      acks: -1,
      timeoutMs: 1,
      topicData: [{ name: 't', topicId, partitionData: [{ index: 0, records }] }],
    })
  assertMatch(t, await write(9), {
    responses: [{ partitionResponses: [{ errorCode: errorCode('NOT_LEADER_OR_FOLLOWER') }] }],
    nodeEndpoints: [],
  })
  assertMatch(t, await write(10), {
    responses: [{ partitionResponses: [{ errorCode: 6, currentLeader: { leaderId: 2, leaderEpoch: 4 } }] }],
    nodeEndpoints: [{ nodeId: 2, host: '127.0.0.1', port: 9093 }],
  })
  const read = async (version: number, partition: number) =>
    node.request(fetch, version, {
      maxWaitMs: 1,
      minBytes: 1,
      topics: [{ topic: 't', topicId, partitions: [{ partition, fetchOffset: 0, partitionMaxBytes: 1 }] }],
      forgottenTopicsData: [],
    })
  const before = await read(15, 0)
  assertMatch(t, before, {
    responses: [{ partitions: [{ errorCode: 6, currentLeader: { leaderId: -1 } }] }],
    nodeEndpoints: [],
  })
  assertMatch(t, await read(16, 0), {
    responses: [{ partitions: [{ errorCode: 6, currentLeader: { leaderId: 2, leaderEpoch: 4 } }] }],
    nodeEndpoints: [{ nodeId: 2, port: 9093 }],
  })
  const leaderless = await read(16, 1)
  assertMatch(t, leaderless.responses, [
    { partitions: [{ errorCode: 6, currentLeader: { leaderId: -1, leaderEpoch: 4 } }] },
  ])
  t.strictSame(leaderless.nodeEndpoints, [])
})

t.test('a leader that rejects a write as NOT_LEADER_OR_FOLLOWER does not name itself as the new leader', async (t) => {
  const node = new NodeOfSeveral()
  node.register([1, 2])
  node.topic('t', topicId, '1 1,2/1,2')
  const records = buildBatch([{ timestamp: 1, key: null, value: Buffer.from('v'), headers: [] }])
  const topicData = [{ name: 't', partitionData: [{ index: 0, records }] }]
  const { responses, nodeEndpoints } = await node.request(produce, 10, { acks: -1, timeoutMs: 1, topicData })
  const [{ errorCode: code, currentLeader }] = responses[0].partitionResponses
  t.strictSame([code, currentLeader.leaderId, nodeEndpoints], [errorCode('NOT_LEADER_OR_FOLLOWER'), -1, []])
})

t.test('ElectLeaders returns a result for each partition', async (t) => {
  const node = damagedCluster()
  node.quorum.answers.set('electLeaders', {
    partitions: [
      { topic: 't', partition: 0, failed: undefined },
      { topic: 'u', partition: 1, failed: { error: 'ELECTION_NOT_NEEDED', message: 'no' } },
      { topic: 't', partition: 1, failed: { error: 'ELIGIBLE_LEADERS_NOT_AVAILABLE', message: 'none' } },
    ],
  })
  const send = (
    version: number,
    electionType: number,
    topicPartitions: { topic: string; partitions: number[] }[] | null,
  ) => node.request(electLeaders, version, { electionType, topicPartitions, timeoutMs: 500 })
  for (let version = 0; version <= 2; version++) {
    t.strictSame(
      (
        await send(version, 1, [
          { topic: 't', partitions: [0, 1] },
          { topic: 'u', partitions: [1] },
        ])
      ).replicaElectionResults,
      [
        {
          topic: 't',
          partitionResult: [
            { partitionId: 0, errorCode: 0, errorMessage: null },
            { partitionId: 1, errorCode: errorCode('ELIGIBLE_LEADERS_NOT_AVAILABLE'), errorMessage: 'none' },
          ],
        },
        {
          topic: 'u',
          partitionResult: [{ partitionId: 1, errorCode: errorCode('ELECTION_NOT_NEEDED'), errorMessage: 'no' }],
        },
      ],
    )
  }
  await send(2, 0, null)
  const kinds = node.quorum.asked.map(
    ({ request }) => request.kind === 'electLeaders' && [request.election, request.partitions?.length],
  )
  t.strictSame(
    kinds,
    [
      ['preferred', 3],
      ['unclean', 3],
      ['unclean', 3],
      ['preferred', undefined],
    ],
    'version 0 has no type',
  )
  const refused = await send(2, 5, [{ topic: 't', partitions: [0] }])
  assertMatch(t, refused, {
    errorCode: errorCode('INVALID_REQUEST'),
    replicaElectionResults: [
      { topic: 't', partitionResult: [{ partitionId: 0, errorCode: errorCode('INVALID_REQUEST'), errorMessage: /5/ }] },
    ],
  })
})

t.test(
  'CreateTopics generates a new id for each topic, and passes the clamped timeout to the controller',
  async (t) => {
    const node = damagedCluster()
    node.quorum.answers.set('createTopics', ({ topics }: Asked<'createTopics'>) => ({
      topics: topics.map(({ name, topicId: id }) => ({ name, topicId: id, partitions: 1, replicationFactor: 1 })),
    }))
    const topics = ['a', 'b'].map((name) => ({
      name,
      numPartitions: 1,
      replicationFactor: 1,
      assignments: [],
      configs: [],
    }))
    const times = [
      [0, 100],
      [-1, 100],
      [5000, 5000],
      [0x7fffffff, 120_000],
    ] as const
    const ids = new Set<string>()
    for (const [timeoutMs, waits] of times) {
      const response = await node.request(createTopics, 7, { topics, timeoutMs })
      const { request, timeoutMs: given } = node.quorum.asked.at(-1) ?? {}
      t.equal(given, waits)
      const chosen = request?.kind === 'createTopics' ? request.topics.map((topic) => topic.topicId ?? '') : []
      t.strictSame(
        response.topics.map((topic) => topic.topicId),
        chosen,
      )
      for (const id of chosen) ids.add(id)
    }
    t.equal(ids.size, 2 * times.length)
  },
)

t.test('concurrent requests for a missing topic trigger only one auto-creation', async (t) => {
  const node = damagedCluster({ 'auto.create.topics.enable': 'true' })
  let release: (response: unknown) => void = () => undefined
  node.quorum.answers.set('createTopics', () => new Promise((resolve) => (release = resolve)))
  const send = (version: number, ...names: string[]) =>
    node.request(metadata, version, {
      topics: names.map((name) => ({ name, topicId: zeroUuid })),
      allowAutoTopicCreation: true,
    })
  for (let i = 0; i < 5; i++) await send(12, 'new')
  t.equal(node.quorum.asked.length, 1)
  const waiting = send(4, 'new')
  node.quorum.answers.set('createTopics', new ApiError('NOT_CONTROLLER', 'no majority'))
  assertMatch(t, await send(4, 'other'), { topics: [{ errorCode: errorCode('LEADER_NOT_AVAILABLE') }] })
  release({ topics: [{ name: 'new', failed: { error: 'INVALID_REPLICATION_FACTOR', message: 'too few' } }] })
  assertMatch(t, await waiting, { topics: [{ errorCode: errorCode('INVALID_REPLICATION_FACTOR') }] })
  t.equal(node.quorum.asked.length, 2)
  await send(4, 'new')
  t.equal(node.quorum.asked.length, 3, 'a later request starts a new attempt')
})

t.test('DeleteTopics checks with the controller before it reports a topic as unknown', async (t) => {
  const node = damagedCluster()
  node.quorum.answers.set('deleteTopics', ({ topicIds }: Asked<'deleteTopics'>) => {
    if (topicIds.length === 0) node.topic('late', 'lateAAAAAAAAAAAAAAAAAA', '1 1/1')
    return { topics: topicIds.map((id) => ({ topicId: id, failed: undefined })) }
  })
  const send = async (...names: string[]) => {
    const { responses } = await node.request(deleteTopics, 6, {
      topics: names.map((name) => ({ name, topicId: zeroUuid })),
      topicNames: [],
      timeoutMs: 1000,
    })
    return responses.map(({ name, errorCode: code }) => [name, errorName(code)])
  }
  t.strictSame(await send('late', 'never'), [
    ['never', 'UNKNOWN_TOPIC_OR_PARTITION'],
    ['late', 'NONE'],
  ])
  t.equal(node.quorum.asked.length, 2)
  await send('t')
  t.equal(node.quorum.asked.length, 3, 'a known topic needs no preliminary request')
})

t.test('invalid cursors, isolation levels and producer epochs are rejected, as in Kafka', async (t) => {
  const node = damagedCluster()
  const page = async (topicName: string, partitionIndex: number, ...names: string[]) => {
    const request = { topics: names.map((name) => ({ name })), cursor: { topicName, partitionIndex } }
    const { topics } = await node.request(describeTopicPartitions, 0, request)
    return topics.map(({ errorCode: code }) => errorName(code))
  }
  t.strictSame(await page('t', 1, 't'), ['NONE'])
  t.strictSame(await page('t', -1, 't'), ['INVALID_REQUEST'])
  t.strictSame(await page('s', 0, 't'), ['INVALID_REQUEST'], "the cursor's topic is not in the request")
  t.strictSame(await page('s', 0), ['NONE'], 'the cursor may point to a deleted topic if all topics are requested')
  const partitions = [{ partitionIndex: 0, timestamp: -1 }]
  const isolated = (isolationLevel: number) =>
    node.request(listOffsets, 7, { replicaId: -1, isolationLevel, topics: [{ name: 't', partitions }] })
  assertMatch(t, await isolated(1), { topics: [{ partitions: [{ errorCode: errorCode('NOT_LEADER_OR_FOLLOWER') }] }] })
  assertMatch(t, await isolated(2), { topics: [{ partitions: [{ errorCode: errorCode('UNKNOWN_SERVER_ERROR') }] }] })
  const half = { transactionalId: null, transactionTimeoutMs: 1000, producerId: 5 }
  assertMatch(t, await node.request(initProducerId, 4, half), { errorCode: errorCode('INVALID_REQUEST') }, 'no epoch')
  assertMatch(t, await node.request(initProducerId, 4, { ...half, producerEpoch: 0 }), { errorCode: 0 })
})
