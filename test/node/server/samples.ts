/** A sample request for every version of every API. */
import { errorCode } from '../../../lib/common/errors.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import { advertised, apis } from '../../../lib/protocol/apis.ts'
import type { ApiSchema, RequestInput } from '../../../lib/protocol/schema.ts'
import * as schemas from '../../../lib/protocol/schemas/index.ts'
import { batchOf, type Topic } from './node.ts'
import { reading, streamsJoin } from '../../support/topologies.ts'

/** Sends requests, either over a connection or directly to a node. */
export interface Requests {
  request<A extends ApiSchema>(api: A, version: number, request: RequestInput<A>): Promise<unknown>
}

/** A request that succeeds, and the part of its response that shows the success. */
export interface Sample {
  readonly api: ApiSchema
  send(to: Requests, version: number, topic: Topic): Promise<unknown>
  /** Returns the pattern that the response of a version must match. */
  readonly expect: (version: number) => unknown
}

/** Creates a sample. */
export function sample<A extends ApiSchema>(
  api: A,
  request: (topic: Topic, version: number) => RequestInput<A>,
  pattern?: object | ((version: number) => object),
): Sample {
  const expect = (version: number): unknown => (typeof pattern === 'function' ? pattern(version) : pattern)
  return { api, send: (to, version, topic) => to.request(api, version, request(topic, version)), expect }
}

const unknownGroup = { errorCode: errorCode('GROUP_ID_NOT_FOUND') }
const shareSession = (groupId: string, shareSessionEpoch: number) => ({
  groupId,
  memberId: 'm',
  shareSessionEpoch,
  topics: [],
})
const statePartition = { partition: 0, stateEpoch: 1, leaderEpoch: 0, startOffset: 0, stateBatches: [] }

const absentId = 'absentAAAAAAAAAAAAAAAA'

const allAcls = {
  resourceTypeFilter: 1,
  resourceNameFilter: null,
  patternTypeFilter: 1,
  principalFilter: null,
  hostFilter: null,
  operation: 1,
  permissionType: 1,
}
const noAuthorizer = { errorCode: errorCode('SECURITY_DISABLED') }

/** The samples, which are sent in this order. Each API and version uses a separate topic with one partition. */
export const samples: readonly Sample[] = [
  sample(
    schemas.produce,
    ({ name, topicId }) => ({
      acks: -1,
      timeoutMs: 1000,
      topicData: [{ name, topicId, partitionData: [{ index: 0, records: batchOf('a', 'b') }] }],
    }),
    {
      responses: [{ partitionResponses: [{ index: 0, errorCode: 0, baseOffset: 0 }] }],
    },
  ),
  sample(
    schemas.fetch,
    ({ name, topicId }) => ({
      maxWaitMs: 10,
      minBytes: 1,
      topics: [{ topic: name, topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    }),
    { errorCode: 0, responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0, highWatermark: 0 }] }] },
  ),
  sample(
    schemas.listOffsets,
    ({ name }) => ({ replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }),
    {
      topics: [{ partitions: [{ errorCode: 0, offset: 0 }] }],
    },
  ),
  sample(schemas.metadata, ({ name }) => ({ topics: [{ name, topicId: zeroUuid }] }), {
    brokers: [{ nodeId: 1, host: '127.0.0.1' }],
    topics: [{ errorCode: 0, partitions: [{ leaderId: 1 }] }],
  }),
  sample(
    schemas.offsetCommit,
    ({ name, topicId }) => ({
      groupId: name,
      memberId: '',
      topics: [{ name, topicId, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'm' }] }],
    }),
    { topics: [{ partitions: [{ partitionIndex: 0, errorCode: 0 }] }] },
  ),
  sample(
    schemas.offsetFetch,
    ({ name, topicId }) => {
      const topics = [{ name, topicId, partitionIndexes: [0] }]
      return { groupId: name, topics, groups: [{ groupId: name, topics }] }
    },
    { errorCode: 0 },
  ),
  sample(schemas.findCoordinator, () => ({ key: 'g', coordinatorKeys: ['g'] }), { errorCode: 0 }),
  sample(
    schemas.joinGroup,
    ({ name }) => ({
      groupId: name,
      sessionTimeoutMs: 6000,
      rebalanceTimeoutMs: 6000,
      memberId: '',
      protocolType: 'consumer',
      protocols: [{ name: 'range', metadata: Buffer.alloc(0) }],
    }),
    (version: number) => ({ errorCode: version < 4 ? 0 : errorCode('MEMBER_ID_REQUIRED'), memberId: /^samsa-test-/ }),
  ),
  sample(schemas.heartbeat, ({ name }) => ({ groupId: name, generationId: 1, memberId: 'nobody' }), {
    errorCode: errorCode('UNKNOWN_MEMBER_ID'),
  }),
  sample(
    schemas.leaveGroup,
    ({ name }, version) => ({
      groupId: name,
      memberId: 'nobody',
      members: version < 3 ? [] : [{ memberId: 'nobody' }],
    }),
    (version: number) => {
      const unknown = { errorCode: errorCode('UNKNOWN_MEMBER_ID') }
      return version < 3 ? unknown : { errorCode: 0, members: [unknown] }
    },
  ),
  sample(
    schemas.syncGroup,
    ({ name }) => ({
      groupId: name,
      generationId: 1,
      memberId: 'nobody',
      protocolType: 'consumer',
      protocolName: 'range',
      assignments: [],
    }),
    {
      errorCode: errorCode('UNKNOWN_MEMBER_ID'),
    },
  ),
  sample(
    schemas.describeGroups,
    ({ name }) => ({ groups: [name] }),
    (version: number) => ({
      groups: [{ groupState: 'Dead', errorCode: version < 6 ? 0 : errorCode('GROUP_ID_NOT_FOUND') }],
    }),
  ),
  sample(schemas.listGroups, () => ({}), { errorCode: 0 }),
  sample(schemas.saslHandshake, () => ({ mechanism: 'PLAIN' }), { errorCode: errorCode('ILLEGAL_SASL_STATE') }),
  sample(schemas.apiVersions, () => ({ clientSoftwareName: 'a', clientSoftwareVersion: '1' }), {
    errorCode: 0,
    apiKeys: apis.map((api) => ({ apiKey: api.key, minVersion: advertised(api).min, maxVersion: api.versions.max })),
  }),
  sample(
    schemas.createTopics,
    ({ name }) => ({
      topics: [
        {
          name: `${name}.new`,
          numPartitions: 2,
          replicationFactor: 1,
          assignments: [],
          configs: [{ name: 'retention.ms', value: '1000' }],
        },
      ],
    }),
    {
      topics: [{ errorCode: 0 }],
    },
  ),
  sample(
    schemas.deleteTopics,
    ({ name }) => ({ topics: [{ name, topicId: zeroUuid }], topicNames: [name], timeoutMs: 1000 }),
    {
      responses: [{ errorCode: 0 }],
    },
  ),
  sample(
    schemas.deleteRecords,
    ({ name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }], timeoutMs: 1000 }),
    {
      topics: [{ partitions: [{ errorCode: 0, lowWatermark: 0 }] }],
    },
  ),
  sample(schemas.initProducerId, () => ({ transactionalId: null, transactionTimeoutMs: 1000 }), {
    errorCode: 0,
    producerEpoch: 0,
  }),
  sample(
    schemas.offsetForLeaderEpoch,
    ({ name }) => ({ topics: [{ topic: name, partitions: [{ partition: 0, leaderEpoch: -1 }] }] }),
    { topics: [{ partitions: [{ errorCode: 0, endOffset: -1 }] }] },
  ),
  sample(
    schemas.addPartitionsToTxn,
    ({ name }, version) => ({
      transactions:
        version < 4
          ? []
          : [{ transactionalId: 'x', producerId: 1, producerEpoch: 0, topics: [{ name, partitions: [0] }] }],
      v3AndBelowTransactionalId: 'x',
      v3AndBelowProducerId: 1,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [],
    }),
    { throttleTimeMs: 0, resultsByTopicV3AndBelow: [] },
  ),
  sample(
    schemas.addOffsetsToTxn,
    ({ name }) => ({ transactionalId: '', producerId: 1, producerEpoch: 0, groupId: name }),
    {
      errorCode: errorCode('INVALID_REQUEST'),
    },
  ),
  sample(schemas.endTxn, () => ({ transactionalId: '', producerId: 1, producerEpoch: 0, committed: true }), {
    errorCode: errorCode('INVALID_REQUEST'),
  }),
  sample(
    schemas.writeTxnMarkers,
    ({ name }) => {
      const marker = { producerId: 77, producerEpoch: 0, transactionResult: true, coordinatorEpoch: 1 }
      return { markers: [{ ...marker, topics: [{ name, partitionIndexes: [0] }], transactionVersion: 0 }] }
    },
    { markers: [{ producerId: 77, topics: [{ partitions: [{ partitionIndex: 0, errorCode: 0 }] }] }] },
  ),
  sample(
    schemas.txnOffsetCommit,
    ({ name, topicId }) => ({
      transactionalId: name,
      groupId: name,
      producerId: 1,
      producerEpoch: 0,
      topics: [{ name, topicId, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'm' }] }],
    }),
    { topics: [{ partitions: [{ partitionIndex: 0 }] }] },
  ),
  sample(schemas.describeAcls, () => allAcls, noAuthorizer),
  sample(
    schemas.createAcls,
    ({ name }) => ({
      creations: [
        { resourceType: 2, resourceName: name, principal: 'User:a', host: '*', operation: 3, permissionType: 3 },
      ],
    }),
    { results: [noAuthorizer] },
  ),
  sample(schemas.deleteAcls, () => ({ filters: [allAcls] }), { filterResults: [noAuthorizer] }),
  sample(
    schemas.describeConfigs,
    ({ name }) => ({
      resources: [{ resourceType: 2, resourceName: name, configurationKeys: null }],
      includeSynonyms: true,
      includeDocumentation: true,
    }),
    {
      results: [{ errorCode: 0, resourceType: 2 }],
    },
  ),
  sample(
    schemas.alterConfigs,
    ({ name }) => ({
      resources: [{ resourceType: 2, resourceName: name, configs: [{ name: 'retention.ms', value: '5' }] }],
      validateOnly: false,
    }),
    {
      responses: [{ errorCode: 0, errorMessage: null, resourceType: 2 }],
    },
  ),
  sample(
    schemas.alterReplicaLogDirs,
    ({ name }) => ({ dirs: [{ path: '/other', topics: [{ name, partitions: [0] }] }] }),
    {
      results: [{ partitions: [{ partitionIndex: 0, errorCode: errorCode('LOG_DIR_NOT_FOUND') }] }],
    },
  ),
  sample(schemas.describeLogDirs, ({ name }) => ({ topics: [{ topic: name, partitions: [0] }] }), {
    results: [{ errorCode: 0, topics: [{ partitions: [{ partitionIndex: 0 }] }] }],
  }),
  sample(schemas.saslAuthenticate, () => ({ authBytes: Buffer.alloc(1) }), {
    errorCode: errorCode('ILLEGAL_SASL_STATE'),
  }),
  sample(
    schemas.createPartitions,
    ({ name }) => ({ topics: [{ name, count: 3, assignments: null }], timeoutMs: 1000, validateOnly: false }),
    { results: [{ errorCode: 0, errorMessage: null }] },
  ),
  sample(schemas.deleteGroups, ({ name }) => ({ groupsNames: [name] }), {
    results: [{ errorCode: errorCode('GROUP_ID_NOT_FOUND') }],
  }),
  sample(
    schemas.electLeaders,
    ({ name }) => ({ electionType: 0, topicPartitions: [{ topic: name, partitions: [0] }] }),
    {
      errorCode: 0,
      replicaElectionResults: [{ partitionResult: [{ partitionId: 0, errorCode: errorCode('ELECTION_NOT_NEEDED') }] }],
    },
  ),
  sample(
    schemas.incrementalAlterConfigs,
    ({ name }) => ({
      resources: [
        {
          resourceType: 2,
          resourceName: name,
          configs: [{ name: 'cleanup.policy', configOperation: 2, value: 'compact' }],
        },
      ],
      validateOnly: false,
    }),
    { responses: [{ errorCode: 0, errorMessage: null }] },
  ),
  sample(
    schemas.alterPartitionReassignments,
    ({ name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0, replicas: null }] }] }),
    {
      errorCode: 0,
      responses: [{ partitions: [{ partitionIndex: 0, errorCode: errorCode('NO_REASSIGNMENT_IN_PROGRESS') }] }],
    },
  ),
  sample(schemas.listPartitionReassignments, ({ name }) => ({ topics: [{ name, partitionIndexes: [0] }] }), {
    errorCode: 0,
    topics: [],
  }),
  sample(
    schemas.offsetDelete,
    ({ name }) => ({ groupId: name, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] }),
    {
      errorCode: errorCode('GROUP_ID_NOT_FOUND'),
    },
  ),
  sample(schemas.describeClientQuotas, () => ({ components: [], strict: false }), { errorCode: 0 }),
  sample(
    schemas.alterClientQuotas,
    ({ name }) => ({
      entries: [
        {
          entity: [{ entityType: 'user', entityName: name }],
          ops: [{ key: 'producer_byte_rate', value: 1000, remove: false }],
        },
      ],
      validateOnly: false,
    }),
    { entries: [{ errorCode: 0 }] },
  ),
  sample(schemas.describeUserScramCredentials, () => ({ users: null }), { errorCode: 0, results: [] }),
  sample(
    schemas.alterUserScramCredentials,
    ({ name }) => ({
      deletions: [],
      upsertions: [{ name, mechanism: 1, iterations: 4096, salt: Buffer.from('s'), saltedPassword: Buffer.from('p') }],
    }),
    { results: [{ errorCode: 0 }] },
  ),
  sample(
    schemas.describeQuorum,
    () => ({ topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }),
    {
      errorCode: 0,
      topics: [{ partitions: [{ errorCode: 0, leaderId: 1, currentVoters: [{ replicaId: 1 }], observers: [] }] }],
    },
  ),
  sample(
    schemas.updateFeatures,
    () => ({ featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 30 }], validateOnly: true }),
    { errorCode: 0, errorMessage: null },
  ),
  sample(schemas.describeCluster, () => ({ includeClusterAuthorizedOperations: true, includeFencedBrokers: true }), {
    errorCode: 0,
    controllerId: 1,
    brokers: [{ brokerId: 1, host: '127.0.0.1' }],
    clusterAuthorizedOperations: 8096,
  }),
  sample(schemas.describeProducers, ({ name }) => ({ topics: [{ name, partitionIndexes: [0] }] }), {
    topics: [{ partitions: [{ errorCode: 0, activeProducers: [] }] }],
  }),
  sample(schemas.unregisterBroker, () => ({ brokerId: 99 }), { errorCode: errorCode('BROKER_ID_NOT_REGISTERED') }),
  sample(schemas.describeTransactions, () => ({ transactionalIds: [''] }), {
    transactionStates: [{ errorCode: errorCode('INVALID_REQUEST') }],
  }),
  sample(schemas.listTransactions, () => ({ stateFilters: ['Ongoing'], producerIdFilters: [] }), {
    errorCode: 0,
    transactionStates: [],
  }),
  sample(
    schemas.consumerGroupHeartbeat,
    ({ name }, version) => ({
      groupId: name,
      memberId: version === 0 ? '' : 'm',
      memberEpoch: 0,
      rebalanceTimeoutMs: 5000,
      subscribedTopicNames: [name],
      topicPartitions: [],
    }),
    { errorCode: 0, errorMessage: null },
  ),
  sample(schemas.consumerGroupDescribe, ({ name }) => ({ groupIds: [name], includeAuthorizedOperations: false }), {
    groups: [{ errorCode: errorCode('GROUP_ID_NOT_FOUND') }],
  }),
  sample(schemas.listConfigResources, () => ({ resourceTypes: [] }), { errorCode: 0 }),
  sample(schemas.describeTopicPartitions, ({ name }) => ({ topics: [{ name }] }), {
    topics: [{ errorCode: 0, partitions: [{ leaderId: 1 }] }],
    nextCursor: null,
  }),
  sample(
    schemas.shareGroupHeartbeat,
    ({ name }) => ({ groupId: name, memberId: 'm', memberEpoch: 0, subscribedTopicNames: [name] }),
    { errorCode: 0, assignment: { topicPartitions: [{ partitions: [0] }] } },
  ),
  sample(schemas.shareGroupDescribe, ({ name }) => ({ groupIds: [name], includeAuthorizedOperations: false }), {
    groups: [unknownGroup],
  }),
  sample(
    schemas.shareFetch,
    ({ name }) => ({ ...shareSession(name, 0), maxWaitMs: 0, minBytes: 1, forgottenTopicsData: [] }),
    { errorCode: 0, acquisitionLockTimeoutMs: 30_000 },
  ),
  sample(schemas.shareAcknowledge, ({ name }) => shareSession(name, 1), {
    errorCode: errorCode('SHARE_SESSION_NOT_FOUND'),
  }),
  sample(
    schemas.addRaftVoter,
    () => ({ clusterId: 'of another', timeoutMs: 100, voterId: 2, voterDirectoryId: absentId, listeners: [] }),
    { errorCode: errorCode('INCONSISTENT_CLUSTER_ID') },
  ),
  sample(schemas.removeRaftVoter, () => ({ clusterId: null, voterId: 2, voterDirectoryId: absentId }), {
    errorCode: errorCode('VOTER_NOT_FOUND'),
  }),
  ...[
    schemas.initializeShareGroupState,
    schemas.readShareGroupState,
    schemas.writeShareGroupState,
    schemas.deleteShareGroupState,
    schemas.readShareGroupStateSummary,
  ].map((api) =>
    sample(api, ({ name, topicId }) => ({ groupId: name, topics: [{ topicId, partitions: [statePartition] }] }), {
      results: [{ partitions: [{ partition: 0 }] }],
    }),
  ),
  sample(schemas.streamsGroupHeartbeat, ({ name }) => streamsJoin(name, 'm', reading(name)), { errorCode: 0 }),
  sample(schemas.streamsGroupDescribe, ({ name }) => ({ groupIds: [name], includeAuthorizedOperations: false }), {
    groups: [{ errorCode: errorCode('GROUP_ID_NOT_FOUND') }],
  }),
  sample(schemas.describeShareGroupOffsets, ({ name }) => ({ groups: [{ groupId: name, topics: null }] }), {
    groups: [{ errorCode: 0, topics: [] }],
  }),
  sample(
    schemas.alterShareGroupOffsets,
    ({ name }) => ({
      groupId: name,
      topics: [{ topicName: name, partitions: [{ partitionIndex: 0, startOffset: 0 }] }],
    }),
    { responses: [{ partitions: [{ errorCode: 0 }] }] },
  ),
  sample(
    schemas.deleteShareGroupOffsets,
    ({ name }) => ({ groupId: name, topics: [{ topicName: name }] }),
    unknownGroup,
  ),
  sample(
    schemas.streamsGroupTopologyDescriptionUpdate,
    ({ name }) => ({
      groupId: name,
      memberId: 'm',
      topologyEpoch: 0,
      topologyDescription: { subtopologies: [], globalStores: [] },
    }),
    { errorCode: errorCode('UNSUPPORTED_VERSION') },
  ),
]
