/** Tests the metadata quorum APIs: voters, leadership, features, and loss of the majority. */
import t from 'tap'
import { parseAddress } from '../../../../lib/common/address.ts'
import { ApiError, errorCode, errorName } from '../../../../lib/common/errors.ts'
import { zeroUuid } from '../../../../lib/common/ids.ts'
import type { ControllerRequest } from '../../../../lib/node/controller/requests.ts'
import type { ApiSchema, RequestInput } from '../../../../lib/protocol/schema.ts'
import { apiVersions } from '../../../../lib/protocol/schemas/18-api-versions.ts'
import { createTopics } from '../../../../lib/protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../../../lib/protocol/schemas/20-delete-topics.ts'
import { alterConfigs } from '../../../../lib/protocol/schemas/33-alter-configs.ts'
import { createPartitions } from '../../../../lib/protocol/schemas/37-create-partitions.ts'
import { electLeaders } from '../../../../lib/protocol/schemas/43-elect-leaders.ts'
import { incrementalAlterConfigs } from '../../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { describeQuorum } from '../../../../lib/protocol/schemas/55-describe-quorum.ts'
import { updateFeatures } from '../../../../lib/protocol/schemas/57-update-features.ts'
import { unregisterBroker } from '../../../../lib/protocol/schemas/64-unregister-broker.ts'
import { addRaftVoter } from '../../../../lib/protocol/schemas/80-add-raft-voter.ts'
import { removeRaftVoter } from '../../../../lib/protocol/schemas/81-remove-raft-voter.ts'
import { transferLeadership } from '../../../../lib/protocol/schemas/10000-transfer-leadership.ts'
import { assertMatch } from '../../../support/assertions.ts'
import { damagedCluster, directoryId, NodeOfSeveral } from '../several-nodes.ts'

type Asked<Kind extends ControllerRequest['kind']> = Extract<ControllerRequest, { kind: Kind }>

t.test('DescribeQuorum reports the replicas and the endpoints of the voters', async (t) => {
  const node = new NodeOfSeveral({ 'controller.listener.names': 'PEERS' })
  const replica = (id: number) => ({
    id,
    directoryId,
    logEndOffset: 100 + id,
    lastFetchTimestamp: 5,
    lastCaughtUpTimestamp: 6,
  })
  node.quorum.answers.set('describeQuorum', {
    leaderId: 2,
    leaderEpoch: 7,
    highWatermark: 99,
    voters: [
      { ...replica(1), address: '127.0.0.1:19093' },
      { ...replica(2), address: '[::1]:19094' },
      { ...replica(4), address: '' },
    ],
    observers: [replica(3)],
  })
  const send = (version: number, topicName = '__cluster_metadata', partitionIndex = 0) =>
    node.request(describeQuorum, version, { topics: [{ topicName, partitions: [{ partitionIndex }] }] })
  for (let version = 0; version <= 2; version++) {
    const response = await send(version)
    const progress = {
      logEndOffset: 101,
      lastFetchTimestamp: version === 0 ? -1 : 5,
      lastCaughtUpTimestamp: version === 0 ? -1 : 6,
      replicaDirectoryId: version < 2 ? zeroUuid : directoryId,
    }
    assertMatch(t, response.topics, [
      {
        topicName: '__cluster_metadata',
        partitions: [
          {
            errorCode: 0,
            leaderId: 2,
            leaderEpoch: 7,
            highWatermark: 99,
            currentVoters: [{ replicaId: 1, ...progress }, { replicaId: 2 }, { replicaId: 4 }],
            observers: [{ replicaId: 3 }],
          },
        ],
      },
    ])
    const listeners = (host: string, port: number) => [{ name: 'PEERS', host, port }]
    t.strictSame(
      response.nodes,
      version < 2
        ? []
        : [
            { nodeId: 1, listeners: listeners('127.0.0.1', 19093) },
            { nodeId: 2, listeners: listeners('::1', 19094) },
          ],
    )
  }
  for (const response of [await send(2, 't'), await send(2, '__cluster_metadata', 1)]) {
    assertMatch(t, response, {
      errorCode: 0,
      topics: [
        { partitions: [{ errorCode: errorCode('UNKNOWN_TOPIC_OR_PARTITION'), currentVoters: [], observers: [] }] },
      ],
    })
  }
  for (const [unreachable, waits] of [
    [[], 5000],
    [[2], 5000],
    [[2, 3], 500],
  ] as const) {
    node.quorum.unreachable = unreachable
    await send(2)
    t.equal(node.quorum.asked.at(-1)?.timeoutMs, waits, `without [${unreachable.join()}]`)
  }
})

t.test('valid AddRaftVoter, RemoveRaftVoter and TransferLeadership requests are passed to the quorum', async (t) => {
  const node = new NodeOfSeveral()
  for (const kind of ['addVoter', 'removeVoter']) node.quorum.answers.set(kind, {})
  node.quorum.answers.set('transferLeadership', { leaderId: 3, leaderEpoch: 9 })
  const listeners = [
    { name: 'OTHER', host: 'x', port: 1 },
    { name: 'CONTROLLER', host: '::1', port: 19095 },
  ]
  const voter = { clusterId: null, timeoutMs: 777, voterId: 4, voterDirectoryId: directoryId, listeners }
  for (const version of [0, 1])
    assertMatch(t, await node.request(addRaftVoter, version, voter), { errorCode: 0, errorMessage: null })
  assertMatch(
    t,
    await node.request(removeRaftVoter, 0, {
      clusterId: 'cluster-AAAAAAAAAAAAAA',
      voterId: 4,
      voterDirectoryId: directoryId,
    }),
    { errorCode: 0 },
  )
  assertMatch(t, await node.request(transferLeadership, 0, { timeoutMs: 888, voterId: 3 }), {
    errorCode: 0,
    leaderId: 3,
    leaderEpoch: 9,
  })
  const added = { request: { kind: 'addVoter', voter: { id: 4, directoryId, address: '[::1]:19095' } }, timeoutMs: 777 }
  t.strictSame(node.quorum.asked, [
    added,
    added,
    { request: { kind: 'removeVoter', id: 4, directoryId }, timeoutMs: 5000 },
    { request: { kind: 'transferLeadership', id: 3 }, timeoutMs: 888 },
  ])
  const wrong: [string, Partial<RequestInput<typeof addRaftVoter>>][] = [
    ['INCONSISTENT_CLUSTER_ID', { clusterId: 'another' }],
    ['INVALID_REQUEST', { voterId: -1 }],
    ['INVALID_REQUEST', { voterDirectoryId: zeroUuid }],
    ['INVALID_REQUEST', { listeners: [] }],
    ['INVALID_REQUEST', { listeners: [{ name: 'CONTROLLER', host: 'a b]', port: 0 }] }],
    ['INVALID_REQUEST', { listeners: [{ name: 'CONTROLLER', host: 'x'.repeat(256), port: 1 }] }],
  ]
  for (const [error, part] of wrong) {
    const response = await node.request(addRaftVoter, 1, { ...voter, ...part })
    t.equal(errorName(response.errorCode), error, JSON.stringify(part).slice(0, 80))
    t.ok(response.errorMessage)
  }
  t.equal(node.quorum.asked.length, 4, 'invalid requests do not reach the quorum')
})

t.test('AddRaftVoter accepts only addresses that peers can connect to', async (t) => {
  const node = new NodeOfSeveral()
  node.quorum.answers.set('addVoter', {})
  const admit = async (host: string, port: number) => {
    const listeners = [{ name: 'CONTROLLER', host, port }]
    const voter = { clusterId: null, timeoutMs: 777, voterId: 4, voterDirectoryId: directoryId, listeners }
    const { errorCode } = await node.request(addRaftVoter, 1, voter)
    return errorCode === 0 ? node.quorum.asked.at(-1)?.request : undefined
  }
  for (const host of ['a.example', '127.0.0.1', '::1', 'fe80::1%eth0']) {
    const request = await admit(host, 9093)
    const address = request?.kind === 'addVoter' ? request.voter.address : ''
    t.strictSame(parseAddress(address), { host, port: 9093 }, host)
  }
  for (const host of ['', 'my host', 'host:1', '[::1]', '::1%', 'a/b', 'a]'])
    t.equal(await admit(host, 9093), undefined, host)
  t.equal(await admit('a.example', 0), undefined, 'port 0')
})

t.test('TransferLeadership is served, but not advertised', async (t) => {
  const { apiKeys } = await new NodeOfSeveral().request(apiVersions, 4, {
    clientSoftwareName: 'a',
    clientSoftwareVersion: '1',
  })
  t.ok(apiKeys.some(({ apiKey }) => apiKey === describeQuorum.key))
  t.notOk(apiKeys.some(({ apiKey }) => apiKey >= 1000))
})

t.test('UpdateFeatures updates either all features or none', async (t) => {
  const node = damagedCluster()
  const update = (upgradeType: number, allowDowngrade = false) => ({
    feature: 'f',
    maxVersionLevel: 2,
    allowDowngrade,
    upgradeType,
  })
  node.quorum.answers.set('updateFeatures', { features: [{ name: 'f', failed: undefined }] })
  for (let version = 0; version <= 2; version++) {
    const response = await node.request(updateFeatures, version, {
      timeoutMs: 500,
      featureUpdates: [update(3), update(version === 0 ? 1 : 3, true)],
      validateOnly: version > 0,
    })
    assertMatch(t, response, { errorCode: 0, errorMessage: null })
    assertMatch(t, response.results, version === 2 ? [] : [{ feature: 'f', errorCode: 0 }])
  }
  const kinds = node.quorum.asked.map(
    ({ request }) =>
      request.kind === 'updateFeatures' && [
        request.updates.length,
        request.updates[0]?.upgradeType,
        request.validateOnly,
      ],
  )
  t.strictSame(kinds, [
    [1, 'safeDowngrade', false],
    [1, 'unsafeDowngrade', true],
    [1, 'unsafeDowngrade', true],
  ])
  assertMatch(t, await node.request(updateFeatures, 1, { featureUpdates: [update(9)] }), {
    errorCode: errorCode('INVALID_UPDATE_VERSION'),
    errorMessage: /9/,
    results: [],
  })
  node.quorum.answers.set('updateFeatures', {
    features: [{ name: 'f', failed: { error: 'INVALID_UPDATE_VERSION', message: 'too high' } }],
  })
  assertMatch(t, await node.request(updateFeatures, 2, { featureUpdates: [update(1)] }), {
    errorCode: errorCode('INVALID_UPDATE_VERSION'),
    errorMessage: /too high/,
  })
  assertMatch(t, await node.request(updateFeatures, 2, { featureUpdates: [] }), { errorCode: 0 })
  node.quorum.answers.set('updateFeatures', { features: [{ name: 'transaction.version', failed: undefined }] })
  const transactions = { ...update(2), feature: 'transaction.version' }
  assertMatch(t, await node.request(updateFeatures, 2, { featureUpdates: [transactions] }), { errorCode: 0 })
  node.transactions.isKnown = false
  assertMatch(
    t,
    await node.request(updateFeatures, 2, { featureUpdates: [transactions] }),
    { errorCode: errorCode('INVALID_UPDATE_VERSION'), errorMessage: /not every registered broker/ },
    'other brokers may run a release without transactions',
  )
})

t.test('UnregisterBroker succeeds for a known broker and fails for an unknown one', async (t) => {
  const node = damagedCluster()
  const response = ({ brokerId }: Asked<'unregisterBroker'>) =>
    brokerId === 3 ? {} : new ApiError('BROKER_ID_NOT_REGISTERED', 'there is no broker 9')
  node.quorum.answers.set('unregisterBroker', response)
  assertMatch(t, await node.request(unregisterBroker, 0, { brokerId: 3 }), { errorCode: 0 })
  assertMatch(t, await node.request(unregisterBroker, 0, { brokerId: 9 }), {
    errorCode: errorCode('BROKER_ID_NOT_REGISTERED'),
    errorMessage: 'there is no broker 9',
  })
})

t.test("without a majority, every request returns the quorum's error message", async (t) => {
  const node = damagedCluster()
  const words = 'no majority of the voters is reachable: node 2 and node 3 do not answer'
  for (const kind of [
    'createTopics',
    'deleteTopics',
    'createPartitions',
    'alterConfigs',
    'electLeaders',
    'updateFeatures',
    'describeQuorum',
    'addVoter',
    'removeVoter',
    'transferLeadership',
    'unregisterBroker',
  ]) {
    node.quorum.answers.set(kind, new ApiError('NOT_CONTROLLER', words))
  }
  const said = async <A extends ApiSchema>(api: A, value: RequestInput<A>) => {
    const text = JSON.stringify(await node.request(api, api.versions.max, value))
    t.ok(text.includes(words) && text.includes(`"errorCode":${errorCode('NOT_CONTROLLER')}`), `${api.name}: ${text}`)
  }
  const topic = { name: 'n', numPartitions: 1, replicationFactor: 1, assignments: [], configs: [] }
  await said(createTopics, { topics: [topic], timeoutMs: 1000 })
  await said(deleteTopics, { topics: [{ name: 't', topicId: zeroUuid }], topicNames: [], timeoutMs: 1000 })
  await said(createPartitions, {
    topics: [{ name: 't', count: 3, assignments: null }],
    timeoutMs: 1000,
    validateOnly: false,
  })
  await said(alterConfigs, { resources: [{ resourceType: 2, resourceName: 't', configs: [] }], validateOnly: false })
  await said(incrementalAlterConfigs, {
    resources: [{ resourceType: 2, resourceName: 't', configs: [] }],
    validateOnly: false,
  })
  await said(electLeaders, { electionType: 0, topicPartitions: [{ topic: 't', partitions: [0] }] })
  await said(updateFeatures, { featureUpdates: [{ feature: 'f', maxVersionLevel: 1 }] })
  await said(describeQuorum, { topics: [] })
  await said(addRaftVoter, {
    clusterId: null,
    timeoutMs: 1,
    voterId: 4,
    voterDirectoryId: directoryId,
    listeners: [{ name: 'CONTROLLER', host: 'h', port: 1 }],
  })
  await said(removeRaftVoter, { clusterId: null, voterId: 4, voterDirectoryId: directoryId })
  await said(transferLeadership, { timeoutMs: 1, voterId: 4 })
  await said(unregisterBroker, { brokerId: 3 })
  t.strictSame(node.bugs, [])
})
