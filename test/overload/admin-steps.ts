/** The largest ordinary requests that describe or change the cluster. */
import { zeroUuid } from '../../lib/common/ids.ts'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { until } from '../support/waiting.ts'
import { range } from '../support/range.ts'
import { type LargeCluster, patienceMs, timeoutMs, topicSizes } from './large-cluster.ts'

type Steps = Record<string, (cluster: LargeCluster) => Promise<unknown>>

const names = [...topicSizes.keys()]
const users = range(1000).map((index) => `user-${index}`)
const anyAcl = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}
const absentDirectory = 'absentAAAAAAAAAAAAAAAA'

/** A step that sends the same request to every broker. */
const toAll =
  (api, request = {}, options?) =>
  (cluster: LargeCluster) =>
    cluster.each(api, () => request, options)
/** A step that sends a request to one broker. */
const toOne = (api, request, options?) => (cluster: LargeCluster) => cluster.any(api, request, options)

const configsOfAllTopics = (configs) => ({
  resources: names.map((resourceName) => ({ resourceType: 2, resourceName, configs })),
  validateOnly: false,
})

export const creationSteps: Steps = {
  CreateAcls: (cluster) => cluster.createAcls(),
  CreateTopics: (cluster) => cluster.createTopics(),
}

export const describingSteps: Steps = {
  async Metadata(cluster) {
    const byName = names.map((name) => ({ name, topicId: zeroUuid }))
    for (const version of [1, 9, 13])
      for (const topics of [null, byName])
        await cluster.each(schemas.metadata, () => ({ topics, includeTopicAuthorizedOperations: true }), { version })
  },
  DescribeTopicPartitions: toAll(schemas.describeTopicPartitions, { topics: [] }),
  DescribeConfigs: toAll(schemas.describeConfigs, {
    resources: names.map((resourceName) => ({ resourceType: 2, resourceName, configurationKeys: null })),
    includeSynonyms: true,
  }),
  ListConfigResources: toAll(schemas.listConfigResources, { resourceTypes: [] }),
  DescribeAcls: toAll(schemas.describeAcls, anyAcl),
  DescribeClientQuotas: toAll(schemas.describeClientQuotas, { components: [], strict: false }),
  DescribeUserScramCredentials: toAll(schemas.describeUserScramCredentials, { users: null }),
  DescribePartitionHistory: toAll(schemas.describePartitionHistory, { topic: 'large' }),
  DescribeStalledReplicas: toAll(schemas.describeStalledReplicas, { topic: 'large' }),
  BackupMetadata: toAll(schemas.backupMetadata),
  DescribeNode: toAll(schemas.describeNode, { nodeId: 1 }),
  DescribeTrends: toAll(schemas.describeTrends),
  DescribeEvents: toAll(schemas.describeEvents, { fromOffset: 0 }),
  DescribeCluster: toAll(schemas.describeCluster, { includeClusterAuthorizedOperations: true }),
  DescribeQuorum: toAll(schemas.describeQuorum, {
    topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }],
  }),
  DescribeClients: toAll(schemas.describeClients, { includeClients: true, topics: [] }),
  DescribeThrottledClients: toAll(schemas.describeThrottledClients),
  DescribeQuarantine: toAll(schemas.describeQuarantine),
  DescribeStore: toAll(schemas.describeStore),
  DescribeHealth: toAll(schemas.describeHealth),
  DescribeTraffic: toAll(schemas.describeTraffic),
  DescribeForks: toAll(schemas.describeForks),
  ApiVersions: toAll(schemas.apiVersions, { clientSoftwareName: 'test', clientSoftwareVersion: '1' }),
}

export const changingSteps: Steps = {
  AlterConfigs: toOne(schemas.alterConfigs, configsOfAllTopics([{ name: 'max.message.bytes', value: '2000000' }])),
  async IncrementalAlterConfigs(cluster) {
    const api = schemas.incrementalAlterConfigs
    await cluster.any(api, configsOfAllTopics([{ name: 'min.insync.replicas', configOperation: 0, value: '1' }]))
    const configs = [{ name: 'log.retention.bytes', configOperation: 0, value: '1000000000' }]
    await cluster.any(api, { resources: [{ resourceType: 4, resourceName: '', configs }], validateOnly: false })
  },
  AlterClientQuotas: toOne(schemas.alterClientQuotas, {
    entries: users.map((entityName) => ({
      entity: [{ entityType: 'user', entityName }],
      ops: [{ key: 'producer_byte_rate', value: 1e6, remove: false }],
    })),
    validateOnly: false,
  }),
  AlterUserScramCredentials: toOne(schemas.alterUserScramCredentials, {
    deletions: [],
    upsertions: users.map((name) => ({
      name,
      mechanism: 2,
      iterations: 4096,
      salt: Buffer.alloc(16, 1),
      saltedPassword: Buffer.alloc(64, 2),
    })),
  }),
  RestoreCredential: toOne(schemas.restoreCredential, {
    user: 'restored',
    mechanism: 'SCRAM-SHA-256',
    salt: Buffer.alloc(16).toString('base64'),
    storedKey: Buffer.alloc(32).toString('base64'),
    serverKey: Buffer.alloc(32).toString('base64'),
    iterations: 4096,
  }),
  async SchemaRegistry(cluster) {
    const fields = range(200).map((index) => ({ name: `field${index}`, type: 'string' }))
    const body = Buffer.from(JSON.stringify({ schema: JSON.stringify({ type: 'record', name: 'Wide', fields }) }))
    const request = () => ({ method: 'POST', path: '/subjects/wide/versions', body })
    const isRegistered = async () => {
      const responses = await cluster.each(schemas.schemaRegistry, request, { expects: ['NOT_LEADER_OR_FOLLOWER'] })
      return responses.some(({ errorCode }) => errorCode === 0)
    }
    await until("the registry's leader has the schema", isRegistered, patienceMs)
  },

  // The cost of the following requests does not depend on the size of the cluster.
  SaslHandshake: toOne(schemas.saslHandshake, { mechanism: 'PLAIN' }, { expects: ['ILLEGAL_SASL_STATE'] }),
  SaslAuthenticate: toOne(
    schemas.saslAuthenticate,
    { authBytes: Buffer.alloc(1) },
    { expects: ['ILLEGAL_SASL_STATE'] },
  ),
  UpdateFeatures: toOne(schemas.updateFeatures, {
    featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 30 }],
  }),
  AddRaftVoter: toOne(
    schemas.addRaftVoter,
    {
      clusterId: null,
      timeoutMs,
      voterId: 1,
      voterDirectoryId: absentDirectory,
      listeners: [{ name: 'CONTROLLER', host: '127.0.0.1', port: 1 }],
    },
    { expects: ['DUPLICATE_VOTER'] },
  ),
  RemoveRaftVoter: toOne(
    schemas.removeRaftVoter,
    { clusterId: null, voterId: 9, voterDirectoryId: absentDirectory },
    { expects: ['VOTER_NOT_FOUND'] },
  ),
  InjectFaults: toAll(schemas.injectFaults, { heal: true, healPeers: null, faults: [] }),
  InterceptRequests: toAll(schemas.interceptRequests, {
    breakpoints: [],
    isTracing: false,
    releases: [],
    maxWaitMs: 0,
  }),
  RemoveQuarantine: toAll(schemas.removeQuarantine, { ids: [] }),
}

export const movingSteps: Steps = {
  async ElectLeaders(cluster) {
    await cluster.any(schemas.electLeaders, { electionType: 0, topicPartitions: null, timeoutMs })
    await cluster.settled(({ leaderId, replicaNodes }) => leaderId === replicaNodes[0])
  },
  async AlterPartitionReassignments(cluster) {
    const { partitions } = cluster.topics.find(({ name }) => name === 'large')
    const moves = partitions.map(({ partitionIndex, replicaNodes }) => ({
      partitionIndex,
      replicas: replicaNodes.slice(1),
    }))
    await cluster.any(schemas.alterPartitionReassignments, {
      topics: [{ name: 'large', partitions: moves }],
      timeoutMs,
    })
    await cluster.settled()
  },
  ListPartitionReassignments: toAll(schemas.listPartitionReassignments),
  async CreatePartitions(cluster) {
    const topics = names.slice(1).map((name) => ({ name, count: 6, assignments: null }))
    await cluster.any(schemas.createPartitions, { topics, timeoutMs, validateOnly: false })
    await cluster.settled()
    await cluster.endOffsets()
  },
}

export const deletionSteps: Steps = {
  DeleteTopics: toOne(schemas.deleteTopics, { topics: names.map((name) => ({ name, topicId: zeroUuid })), timeoutMs }),
  DeleteAcls: toOne(schemas.deleteAcls, {
    filters: [{ ...anyAcl, operation: 3 }, ...users.map((user) => ({ ...anyAcl, principalFilter: `User:${user}` }))],
  }),
}
