/** Tests admin requests: broker selection, retries, and brokers that die or hang. */
import t from 'tap'
import { createPartitions, createTopics, deleteTopics } from '../../lib/client/admin/topics.ts'
import { electLeaders, unregisterBroker, updateFeatures } from '../../lib/client/admin/brokers.ts'
import { partitionBounds } from '../../lib/client/admin/group-offsets.ts'
import { listGroups } from '../../lib/client/admin/groups.ts'
import { addRaftVoter, describeQuorum, removeRaftVoter, transferLeadership } from '../../lib/client/admin/quorum.ts'
import { errorCode, type ErrorName } from '../../lib/common/errors.ts'
import { zeroUuid } from '../../lib/common/ids.ts'
import { metadata } from '../../lib/protocol/schemas/03-metadata.ts'
import { listGroups as listGroupsApi } from '../../lib/protocol/schemas/16-list-groups.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import { createTopics as createTopicsApi } from '../../lib/protocol/schemas/19-create-topics.ts'
import { deleteTopics as deleteTopicsApi } from '../../lib/protocol/schemas/20-delete-topics.ts'
import { createPartitions as createPartitionsApi } from '../../lib/protocol/schemas/37-create-partitions.ts'
import { electLeaders as electLeadersApi } from '../../lib/protocol/schemas/43-elect-leaders.ts'
import { describeQuorum as describeQuorumApi } from '../../lib/protocol/schemas/55-describe-quorum.ts'
import { updateFeatures as updateFeaturesApi } from '../../lib/protocol/schemas/57-update-features.ts'
import { unregisterBroker as unregisterBrokerApi } from '../../lib/protocol/schemas/64-unregister-broker.ts'
import { addRaftVoter as addRaftVoterApi } from '../../lib/protocol/schemas/80-add-raft-voter.ts'
import { removeRaftVoter as removeRaftVoterApi } from '../../lib/protocol/schemas/81-remove-raft-voter.ts'
import { transferLeadership as transferLeadershipApi } from '../../lib/protocol/schemas/10000-transfer-leadership.ts'
import { assertMatch, assertRejects } from '../support/assertions.ts'
import { FakeCluster } from './fake-cluster.ts'

const directoryId = 'directoryAAAAAAAAAAAAA'
const bootstrap = [1, 2, 3].map((id) => ({ host: 'fake', port: 9000 + id }))

/** Builds a topic entry for a Metadata response. */
function topicMetadata(name: string, topicId: string, partitions: number) {
  const partition = (partitionIndex: number) => ({
    errorCode: 0,
    partitionIndex,
    leaderId: 1,
    replicaNodes: [1, 2],
    isrNodes: [1],
  })
  return { errorCode: 0, name, topicId, partitions: Array.from({ length: partitions }, (_, index) => partition(index)) }
}

t.test('errors are reported per topic, and a request is resent to the controller after NOT_CONTROLLER', async (t) => {
  const fake = new FakeCluster(2)
  const requested: number[] = []
  fake.intercept(createTopicsApi, ({ topics }, broker) => {
    requested.push(broker)
    const error: ErrorName = requested.length === 1 ? 'NOT_CONTROLLER' : 'NONE'
    return {
      topics: topics.map(({ name }) => ({
        name,
        errorCode: errorCode(name === 'bad' && error === 'NONE' ? 'INVALID_CONFIG' : error),
        errorMessage: name === 'bad' ? 'no such config' : null,
        configs: null,
      })),
    }
  })
  const newTopics = ['good', 'bad'].map((name) => ({ name, partitions: 1, replicationFactor: 1, configs: { a: 'b' } }))
  const outcomes = await createTopics(fake.client({ bootstrap: bootstrap.slice(1, 2) }), newTopics, 5000)
  t.strictSame(requested, [2, 1], 'any broker first, then the controller')
  assertMatch(t, outcomes, [
    { name: 'good', result: { name: 'good' } },
    { name: 'bad', error: { error: 'INVALID_CONFIG', detail: 'no such config' } },
  ])
})

t.test(
  'an admin request whose response is lost is retried on another broker, and detects its earlier success',
  async (t) => {
    const fake = new FakeCluster(3)
    const cluster = fake.client({ bootstrap })
    const topic = (name: string, partitions: number) => ({ name, partitions, replicationFactor: 2, configs: {} })
    let calls = 0
    fake.intercept(createTopicsApi, ({ topics }) => {
      if (calls++ === 0) return 'closeAfter'
      return {
        topics: topics.map(({ name }) => ({
          name,
          errorCode: name === 'later' ? 0 : errorCode('TOPIC_ALREADY_EXISTS'),
          errorMessage: null,
          configs: null,
        })),
      }
    })
    fake.intercept(metadata, ({ topics }) => ({
      brokers: bootstrap.map((address, index) => ({ nodeId: index + 1, ...address, rack: null })),
      clusterId: 'c',
      controllerId: 1,
      topics: (topics ?? []).map(({ name }) => topicMetadata(name ?? '', `id-of-${name ?? ''}`.padEnd(22, 'A'), 4)),
    }))
    const outcomes = await createTopics(
      cluster,
      [topic('mine', 4), topic('default', -1), topic('other', 5), topic('later', 1)],
      5000,
    )
    assertMatch(t, outcomes, [
      { name: 'mine', result: { id: 'id-of-mineAAAAAAAAAAAA', partitions: 4, replicationFactor: 2 } },
      { name: 'default', result: { partitions: 4 } },
      { name: 'other', error: { error: 'TOPIC_ALREADY_EXISTS' } },
      { name: 'later', result: Object },
    ])
    t.equal(calls, 2)
    await createTopics(cluster, [topic('mine', 4)], 5000).then(([outcome]) =>
      assertMatch(
        t,
        outcome,
        { error: { error: 'TOPIC_ALREADY_EXISTS' } },
        'without an earlier attempt, the topic belongs to another client',
      ),
    )
    calls = 0
    fake.intercept(createPartitionsApi, ({ topics }) =>
      calls++ === 0
        ? 'close'
        : {
            throttleTimeMs: 0,
            results: topics.map(({ name }) => ({
              name,
              errorCode: errorCode('INVALID_PARTITIONS'),
              errorMessage: 'has 4',
            })),
          },
    )
    assertMatch(
      t,
      await createPartitions(
        cluster,
        [
          { name: 'a', count: 4 },
          { name: 'b', count: 3 },
        ],
        5000,
      ),
      [
        { name: 'a', result: null },
        { name: 'b', error: { error: 'INVALID_PARTITIONS' } },
      ],
    )
  },
)

t.test('topics are deleted by id, so that a retry cannot delete a new topic of the same name', async (t) => {
  const fake = new FakeCluster(3)
  const cluster = fake.client({ bootstrap })
  let id = 'firstAAAAAAAAAAAAAAAAA'
  fake.intercept(metadata, ({ topics }) => ({
    brokers: bootstrap.map((address, index) => ({ nodeId: index + 1, ...address, rack: null })),
    clusterId: 'c',
    controllerId: 1,
    topics: (topics ?? []).map(({ name }) =>
      name === 'never'
        ? { ...topicMetadata(name, zeroUuid, 0), errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION') }
        : topicMetadata(name ?? '', id, 1),
    ),
  }))
  const requested: unknown[] = []
  fake.intercept(deleteTopicsApi, ({ topics }) => {
    requested.push(...topics.map(({ name, topicId }) => name ?? topicId))
    id = 'secondAAAAAAAAAAAAAAAA'
    if (requested.length <= 2) return 'closeAfter'
    return {
      responses: topics.map(({ name, topicId }) => ({
        name,
        topicId,
        errorCode: errorCode(name === null ? 'UNKNOWN_TOPIC_ID' : 'UNKNOWN_TOPIC_OR_PARTITION'),
        errorMessage: null,
      })),
    }
  })
  assertMatch(t, await deleteTopics(cluster, ['t', 'never'], 5000), [
    { name: 't', result: null },
    { name: 'never', result: null },
  ])
  t.strictSame(requested, ['firstAAAAAAAAAAAAAAAAA', 'never', 'firstAAAAAAAAAAAAAAAAA', 'never'])
  assertMatch(t, await deleteTopics(cluster, ['never'], 5000), [
    { name: 'never', error: { error: 'UNKNOWN_TOPIC_OR_PARTITION' } },
  ])
})

t.test('deleting a topic by name is not retried if the response is lost', async (t) => {
  const fake = new FakeCluster(1)
  let deletions = 0
  fake.intercept(deleteTopicsApi, () => (deletions++, 'close'))
  fake.intercept(apiVersions, () => ({
    errorCode: 0,
    apiKeys: [
      [3, 12],
      [18, 3],
      [20, 5],
    ].map(([apiKey = 0, maxVersion = 0]) => ({ apiKey, minVersion: 1, maxVersion })),
  }))
  await assertRejects(t, deleteTopics(fake.client(), ['t'], 5000), { message: /may or may not have been deleted/ })
  t.equal(deletions, 1)
})

t.test('the client waits for a hung broker only while the cluster metadata lists it', async (t) => {
  const fake = new FakeCluster(3)
  fake.intercept(listGroupsApi, (_, broker) => {
    return { errorCode: 0, groups: [{ groupId: `of ${broker}`, protocolType: 'consumer' }] }
  })
  fake.stop(2)
  fake.clock.after(4000, () => fake.advertised.delete(2))
  const began = fake.clock.monotonic()
  const groups = await listGroups(fake.client(), 15_000)
  t.strictSame(
    groups.map(({ groupId }) => groupId),
    ['of 1', 'of 3'],
  )
  const took = fake.clock.monotonic() - began
  t.ok(took < 6000, `${took} ms`)
})

t.test('an admin request is retried elsewhere when a hung broker is removed from the cluster metadata', async (t) => {
  const fake = new FakeCluster(3)
  fake.intercept(createTopicsApi, ({ topics }) => ({
    topics: topics.map(({ name }) => ({ name, errorCode: 0, errorMessage: null, configs: null })),
  }))
  const cluster = fake.client({ bootstrap })
  await cluster.anyBroker()
  fake.stop(1)
  fake.clock.after(4000, () => fake.advertised.delete(1))
  const began = fake.clock.monotonic()
  const newTopics = [{ name: 'new', partitions: 1, replicationFactor: 1, configs: {} }]
  assertMatch(t, await createTopics(cluster, newTopics, 60_000), [{ name: 'new', result: Object }])
  t.ok(fake.clock.monotonic() - began < 6000, `${fake.clock.monotonic() - began} ms`)
  cluster.close()
})

t.test('a broker that accepts connections but never responds is skipped', async (t) => {
  const fake = new FakeCluster(3)
  fake.network.servers.set('fake:9001', () => undefined)
  fake.network.servers.set('fake:9002', 'silent')
  const began = fake.clock.monotonic()
  const cluster = fake.client({ bootstrap })
  await cluster.metadata([])
  const took = fake.clock.monotonic() - began
  t.ok(took >= 1000 && took < 1100, `${took} ms: half a second for each of two brokers`)
  fake.network.servers.delete('fake:9001')
  fake.network.servers.delete('fake:9003')
  cluster.close()
  await assertRejects(t, fake.client({ bootstrap, connectTimeoutMs: 2000 }).metadata([]), {
    kind: 'connect',
    message: /None of 3 brokers[^]*9001[^]*9003[^]*9002/,
  })
})

t.test('a hung leader delays offset lookups on other leaders by at most the timeout', async (t) => {
  const fake = new FakeCluster(2)
  fake.addTopic('orders', 2)
  fake.stop(2)
  const cluster = fake.client()
  const partitions = [0, 1].map((partition) => ({ topic: 'orders', partition }))
  assertMatch(t, await partitionBounds(cluster, partitions, 2000), [
    { start: 0, end: 0 },
    { start: null, end: null },
  ])
  t.ok(fake.clock.monotonic() < 2100, `after ${fake.clock.monotonic()} ms`)
  cluster.close()
})

t.test('close aborts pending connections', async (t) => {
  const fake = new FakeCluster(1)
  fake.network.servers.set('fake:9001', () => undefined)
  const cluster = fake.client()
  const asking = assertRejects(t, cluster.metadata([]), { kind: 'stopped', message: /./ })
  cluster.close()
  const began = fake.clock.monotonic()
  await asking
  t.ok(fake.clock.monotonic() - began < 100)
})

t.test('the client describes the quorum, changes voters and transfers leadership', async (t) => {
  const fake = new FakeCluster(3)
  const cluster = fake.client({ bootstrap })
  const replica = (replicaId: number) => ({
    replicaId,
    replicaDirectoryId: directoryId,
    logEndOffset: replicaId,
    lastFetchTimestamp: 1,
    lastCaughtUpTimestamp: 2,
  })
  const partition = {
    partitionIndex: 0,
    errorCode: 0,
    errorMessage: '',
    leaderId: 2,
    leaderEpoch: 3,
    highWatermark: 4,
    currentVoters: [replica(2), replica(1)],
    observers: [replica(5)],
  }
  fake.intercept(describeQuorumApi, () => ({
    errorCode: 0,
    errorMessage: '',
    topics: [{ topicName: '__cluster_metadata', partitions: [partition] }],
    nodes: [{ nodeId: 1, listeners: [{ name: 'PEERS', host: '::1', port: 19 }] }],
  }))
  assertMatch(t, await describeQuorum(cluster, 1000), {
    leaderId: 2,
    leaderEpoch: 3,
    highWatermark: 4,
    listener: 'PEERS',
    voters: [
      { id: 1, address: '[::1]:19', directoryId },
      { id: 2, address: null, logEndOffset: 2 },
    ],
    observers: [{ id: 5, address: null }],
  })
  const requested: unknown[] = []
  const plain = (error: ErrorName) => ({ throttleTimeMs: 0, errorCode: errorCode(error), errorMessage: 'words' })
  fake.intercept(
    addRaftVoterApi,
    ({ voterId, listeners }) => (
      requested.push([voterId, ...listeners]),
      requested.length === 1 ? 'closeAfter' : plain('DUPLICATE_VOTER')
    ),
  )
  await addRaftVoter(cluster, { id: 7, directoryId, address: { host: 'h', port: 20 } }, 5000)
  t.strictSame(requested, [
    [7, { name: 'PEERS', host: 'h', port: 20 }],
    [7, { name: 'PEERS', host: 'h', port: 20 }],
  ])
  await assertRejects(t, addRaftVoter(cluster, { id: 7, directoryId, address: { host: 'h', port: 20 } }, 5000), {
    error: 'DUPLICATE_VOTER',
    message: 'words',
  })
  fake.intercept(removeRaftVoterApi, () => plain('VOTER_NOT_FOUND'))
  await assertRejects(t, removeRaftVoter(cluster, 7, directoryId, 5000), { error: 'VOTER_NOT_FOUND', message: 'words' })
  fake.intercept(transferLeadershipApi, ({ voterId }) => ({ ...plain('NONE'), leaderId: voterId, leaderEpoch: 9 }))
  t.strictSame(await transferLeadership(cluster, 3, 5000), { leaderId: 3, leaderEpoch: 9 })
  fake.intercept(unregisterBrokerApi, () => plain('BROKER_ID_NOT_REGISTERED'))
  await assertRejects(t, unregisterBroker(cluster, 3, 5000), { error: 'BROKER_ID_NOT_REGISTERED', message: 'words' })
})

t.test('the client elects leaders and updates features', async (t) => {
  const fake = new FakeCluster(1)
  const cluster = fake.client()
  fake.intercept(electLeadersApi, ({ electionType, topicPartitions }) => ({
    throttleTimeMs: 0,
    errorCode: 0,
    replicaElectionResults: (topicPartitions ?? []).map(({ topic, partitions }) => ({
      topic,
      partitionResult: partitions.map((partitionId) => ({
        partitionId,
        errorCode: partitionId === electionType ? 0 : errorCode('ELECTION_NOT_NEEDED'),
        errorMessage: null,
      })),
    })),
  }))
  const elected = await electLeaders(
    cluster,
    'unclean',
    [
      { topic: 'a', partition: 0 },
      { topic: 'b', partition: 1 },
      { topic: 'a', partition: 1 },
    ],
    1000,
  )
  assertMatch(t, elected, [
    { topic: 'a', partition: 0, error: { error: 'ELECTION_NOT_NEEDED' } },
    { topic: 'a', partition: 1, error: undefined },
    { topic: 'b', partition: 1, error: undefined },
  ])
  t.strictSame(await electLeaders(cluster, 'preferred', null, 1000), [])
  fake.intercept(updateFeaturesApi, ({ featureUpdates }) => ({
    throttleTimeMs: 0,
    errorCode: featureUpdates[0]?.upgradeType === 3 ? 0 : errorCode('INVALID_UPDATE_VERSION'),
    errorMessage: 'no',
  }))
  t.strictSame(await updateFeatures(cluster, [{ name: 'f', level: 2, upgradeType: 'unsafeDowngrade' }], 1000), [
    { name: 'f', result: null },
  ])
  await assertRejects(t, updateFeatures(cluster, [{ name: 'f', level: 2, upgradeType: 'upgrade' }], 1000, true), {
    error: 'INVALID_UPDATE_VERSION',
    message: 'no',
  })
})

t.test("without a quorum majority, the broker's error message is returned after the timeout", async (t) => {
  const fake = new FakeCluster(3)
  fake.intercept(createTopicsApi, ({ topics }) => ({
    topics: topics.map(({ name }) => ({
      name,
      errorCode: errorCode('NOT_CONTROLLER'),
      errorMessage: 'no majority is reachable',
      configs: null,
    })),
  }))
  const began = fake.clock.monotonic()
  await assertRejects(
    t,
    createTopics(fake.client({ bootstrap }), [{ name: 't', partitions: 1, replicationFactor: 1, configs: {} }], 3000),
    { error: 'NOT_CONTROLLER', message: 'no majority is reachable' },
  )
  const took = fake.clock.monotonic() - began
  t.ok(took > 1500 && took < 3200, `${took} ms`)
})
