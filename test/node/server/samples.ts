/** A sample request for every version of every API. */
import { errorCode } from '../../../lib/common/errors.ts'
import { zeroUuid } from '../../../lib/common/ids.ts'
import { advertised, apis } from '../../../lib/protocol/apis.ts'
import type { ApiSchema, RequestInput } from '../../../lib/protocol/schema.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../lib/protocol/schemas/09-offset-fetch.ts'
import { findCoordinator } from '../../../lib/protocol/schemas/10-find-coordinator.ts'
import { joinGroup } from '../../../lib/protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../lib/protocol/schemas/12-heartbeat.ts'
import { leaveGroup } from '../../../lib/protocol/schemas/13-leave-group.ts'
import { syncGroup } from '../../../lib/protocol/schemas/14-sync-group.ts'
import { describeGroups } from '../../../lib/protocol/schemas/15-describe-groups.ts'
import { listGroups } from '../../../lib/protocol/schemas/16-list-groups.ts'
import { saslHandshake } from '../../../lib/protocol/schemas/17-sasl-handshake.ts'
import { apiVersions } from '../../../lib/protocol/schemas/18-api-versions.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { deleteTopics } from '../../../lib/protocol/schemas/20-delete-topics.ts'
import { deleteRecords } from '../../../lib/protocol/schemas/21-delete-records.ts'
import { initProducerId } from '../../../lib/protocol/schemas/22-init-producer-id.ts'
import { offsetForLeaderEpoch } from '../../../lib/protocol/schemas/23-offset-for-leader-epoch.ts'
import { addPartitionsToTxn } from '../../../lib/protocol/schemas/24-add-partitions-to-txn.ts'
import { addOffsetsToTxn } from '../../../lib/protocol/schemas/25-add-offsets-to-txn.ts'
import { endTxn } from '../../../lib/protocol/schemas/26-end-txn.ts'
import { writeTxnMarkers } from '../../../lib/protocol/schemas/27-write-txn-markers.ts'
import { txnOffsetCommit } from '../../../lib/protocol/schemas/28-txn-offset-commit.ts'
import { describeAcls } from '../../../lib/protocol/schemas/29-describe-acls.ts'
import { createAcls } from '../../../lib/protocol/schemas/30-create-acls.ts'
import { deleteAcls } from '../../../lib/protocol/schemas/31-delete-acls.ts'
import { describeConfigs } from '../../../lib/protocol/schemas/32-describe-configs.ts'
import { alterConfigs } from '../../../lib/protocol/schemas/33-alter-configs.ts'
import { alterReplicaLogDirs } from '../../../lib/protocol/schemas/34-alter-replica-log-dirs.ts'
import { describeLogDirs } from '../../../lib/protocol/schemas/35-describe-log-dirs.ts'
import { saslAuthenticate } from '../../../lib/protocol/schemas/36-sasl-authenticate.ts'
import { createPartitions } from '../../../lib/protocol/schemas/37-create-partitions.ts'
import { deleteGroups } from '../../../lib/protocol/schemas/42-delete-groups.ts'
import { electLeaders } from '../../../lib/protocol/schemas/43-elect-leaders.ts'
import { incrementalAlterConfigs } from '../../../lib/protocol/schemas/44-incremental-alter-configs.ts'
import { alterPartitionReassignments } from '../../../lib/protocol/schemas/45-alter-partition-reassignments.ts'
import { listPartitionReassignments } from '../../../lib/protocol/schemas/46-list-partition-reassignments.ts'
import { offsetDelete } from '../../../lib/protocol/schemas/47-offset-delete.ts'
import { describeClientQuotas } from '../../../lib/protocol/schemas/48-describe-client-quotas.ts'
import { alterClientQuotas } from '../../../lib/protocol/schemas/49-alter-client-quotas.ts'
import { describeUserScramCredentials } from '../../../lib/protocol/schemas/50-describe-user-scram-credentials.ts'
import { alterUserScramCredentials } from '../../../lib/protocol/schemas/51-alter-user-scram-credentials.ts'
import { describeQuorum } from '../../../lib/protocol/schemas/55-describe-quorum.ts'
import { updateFeatures } from '../../../lib/protocol/schemas/57-update-features.ts'
import { describeCluster } from '../../../lib/protocol/schemas/60-describe-cluster.ts'
import { describeProducers } from '../../../lib/protocol/schemas/61-describe-producers.ts'
import { unregisterBroker } from '../../../lib/protocol/schemas/64-unregister-broker.ts'
import { describeTransactions } from '../../../lib/protocol/schemas/65-describe-transactions.ts'
import { listTransactions } from '../../../lib/protocol/schemas/66-list-transactions.ts'
import { consumerGroupHeartbeat } from '../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { consumerGroupDescribe } from '../../../lib/protocol/schemas/69-consumer-group-describe.ts'
import { listConfigResources } from '../../../lib/protocol/schemas/74-list-config-resources.ts'
import { describeTopicPartitions } from '../../../lib/protocol/schemas/75-describe-topic-partitions.ts'
import { addRaftVoter } from '../../../lib/protocol/schemas/80-add-raft-voter.ts'
import { removeRaftVoter } from '../../../lib/protocol/schemas/81-remove-raft-voter.ts'
import { batchOf, type Topic } from './node.ts'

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
    produce,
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
    fetch,
    ({ name, topicId }) => ({
      maxWaitMs: 10,
      minBytes: 1,
      topics: [{ topic: name, topicId, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1000 }] }],
      forgottenTopicsData: [],
    }),
    { errorCode: 0, responses: [{ partitions: [{ partitionIndex: 0, errorCode: 0, highWatermark: 0 }] }] },
  ),
  sample(
    listOffsets,
    ({ name }) => ({ replicaId: -1, topics: [{ name, partitions: [{ partitionIndex: 0, timestamp: -1 }] }] }),
    {
      topics: [{ partitions: [{ errorCode: 0, offset: 0 }] }],
    },
  ),
  sample(metadata, ({ name }) => ({ topics: [{ name, topicId: zeroUuid }] }), {
    brokers: [{ nodeId: 1, host: '127.0.0.1' }],
    topics: [{ errorCode: 0, partitions: [{ leaderId: 1 }] }],
  }),
  sample(
    offsetCommit,
    ({ name, topicId }) => ({
      groupId: name,
      memberId: '',
      topics: [{ name, topicId, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'm' }] }],
    }),
    { topics: [{ partitions: [{ partitionIndex: 0, errorCode: 0 }] }] },
  ),
  sample(
    offsetFetch,
    ({ name, topicId }) => {
      const topics = [{ name, topicId, partitionIndexes: [0] }]
      return { groupId: name, topics, groups: [{ groupId: name, topics }] }
    },
    { errorCode: 0 },
  ),
  sample(findCoordinator, () => ({ key: 'g', coordinatorKeys: ['g'] }), { errorCode: 0 }),
  sample(
    joinGroup,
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
  sample(heartbeat, ({ name }) => ({ groupId: name, generationId: 1, memberId: 'nobody' }), {
    errorCode: errorCode('UNKNOWN_MEMBER_ID'),
  }),
  sample(
    leaveGroup,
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
    syncGroup,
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
    describeGroups,
    ({ name }) => ({ groups: [name] }),
    (version: number) => ({
      groups: [{ groupState: 'Dead', errorCode: version < 6 ? 0 : errorCode('GROUP_ID_NOT_FOUND') }],
    }),
  ),
  sample(listGroups, () => ({}), { errorCode: 0 }),
  sample(saslHandshake, () => ({ mechanism: 'PLAIN' }), { errorCode: errorCode('ILLEGAL_SASL_STATE') }),
  sample(apiVersions, () => ({ clientSoftwareName: 'a', clientSoftwareVersion: '1' }), {
    errorCode: 0,
    apiKeys: apis.map((api) => ({ apiKey: api.key, minVersion: advertised(api).min, maxVersion: api.versions.max })),
  }),
  sample(
    createTopics,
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
  sample(deleteTopics, ({ name }) => ({ topics: [{ name, topicId: zeroUuid }], topicNames: [name], timeoutMs: 1000 }), {
    responses: [{ errorCode: 0 }],
  }),
  sample(
    deleteRecords,
    ({ name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0, offset: -1 }] }], timeoutMs: 1000 }),
    {
      topics: [{ partitions: [{ errorCode: 0, lowWatermark: 0 }] }],
    },
  ),
  sample(initProducerId, () => ({ transactionalId: null, transactionTimeoutMs: 1000 }), {
    errorCode: 0,
    producerEpoch: 0,
  }),
  sample(
    offsetForLeaderEpoch,
    ({ name }) => ({ topics: [{ topic: name, partitions: [{ partition: 0, leaderEpoch: -1 }] }] }),
    { topics: [{ partitions: [{ errorCode: 0, endOffset: -1 }] }] },
  ),
  sample(
    addPartitionsToTxn,
    () => ({
      transactions: [],
      v3AndBelowTransactionalId: 'x',
      v3AndBelowProducerId: 1,
      v3AndBelowProducerEpoch: 0,
      v3AndBelowTopics: [],
    }),
    { throttleTimeMs: 0, resultsByTopicV3AndBelow: [] },
  ),
  sample(addOffsetsToTxn, ({ name }) => ({ transactionalId: '', producerId: 1, producerEpoch: 0, groupId: name }), {
    errorCode: errorCode('INVALID_REQUEST'),
  }),
  sample(endTxn, () => ({ transactionalId: '', producerId: 1, producerEpoch: 0, committed: true }), {
    errorCode: errorCode('INVALID_REQUEST'),
  }),
  sample(
    writeTxnMarkers,
    ({ name }) => {
      const marker = { producerId: 77, producerEpoch: 0, transactionResult: true, coordinatorEpoch: 1 }
      return { markers: [{ ...marker, topics: [{ name, partitionIndexes: [0] }], transactionVersion: 0 }] }
    },
    { markers: [{ producerId: 77, topics: [{ partitions: [{ partitionIndex: 0, errorCode: 0 }] }] }] },
  ),
  sample(
    txnOffsetCommit,
    ({ name }) => ({
      transactionalId: name,
      groupId: name,
      producerId: 1,
      producerEpoch: 0,
      topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'm' }] }],
    }),
    { topics: [{ partitions: [{ partitionIndex: 0 }] }] },
  ),
  sample(describeAcls, () => allAcls, noAuthorizer),
  sample(
    createAcls,
    ({ name }) => ({
      creations: [
        { resourceType: 2, resourceName: name, principal: 'User:a', host: '*', operation: 3, permissionType: 3 },
      ],
    }),
    { results: [noAuthorizer] },
  ),
  sample(deleteAcls, () => ({ filters: [allAcls] }), { filterResults: [noAuthorizer] }),
  sample(
    describeConfigs,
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
    alterConfigs,
    ({ name }) => ({
      resources: [{ resourceType: 2, resourceName: name, configs: [{ name: 'retention.ms', value: '5' }] }],
      validateOnly: false,
    }),
    {
      responses: [{ errorCode: 0, errorMessage: null, resourceType: 2 }],
    },
  ),
  sample(alterReplicaLogDirs, ({ name }) => ({ dirs: [{ path: '/other', topics: [{ name, partitions: [0] }] }] }), {
    results: [{ partitions: [{ partitionIndex: 0, errorCode: errorCode('LOG_DIR_NOT_FOUND') }] }],
  }),
  sample(describeLogDirs, ({ name }) => ({ topics: [{ topic: name, partitions: [0] }] }), {
    results: [{ errorCode: 0, topics: [{ partitions: [{ partitionIndex: 0 }] }] }],
  }),
  sample(saslAuthenticate, () => ({ authBytes: Buffer.alloc(1) }), { errorCode: errorCode('ILLEGAL_SASL_STATE') }),
  sample(
    createPartitions,
    ({ name }) => ({ topics: [{ name, count: 3, assignments: null }], timeoutMs: 1000, validateOnly: false }),
    { results: [{ errorCode: 0, errorMessage: null }] },
  ),
  sample(deleteGroups, ({ name }) => ({ groupsNames: [name] }), {
    results: [{ errorCode: errorCode('GROUP_ID_NOT_FOUND') }],
  }),
  sample(electLeaders, ({ name }) => ({ electionType: 0, topicPartitions: [{ topic: name, partitions: [0] }] }), {
    errorCode: 0,
    replicaElectionResults: [{ partitionResult: [{ partitionId: 0, errorCode: errorCode('ELECTION_NOT_NEEDED') }] }],
  }),
  sample(
    incrementalAlterConfigs,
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
    alterPartitionReassignments,
    ({ name }) => ({ topics: [{ name, partitions: [{ partitionIndex: 0, replicas: null }] }] }),
    {
      errorCode: 0,
      responses: [{ partitions: [{ partitionIndex: 0, errorCode: errorCode('NO_REASSIGNMENT_IN_PROGRESS') }] }],
    },
  ),
  sample(listPartitionReassignments, ({ name }) => ({ topics: [{ name, partitionIndexes: [0] }] }), {
    errorCode: 0,
    topics: [],
  }),
  sample(offsetDelete, ({ name }) => ({ groupId: name, topics: [{ name, partitions: [{ partitionIndex: 0 }] }] }), {
    errorCode: errorCode('GROUP_ID_NOT_FOUND'),
  }),
  sample(describeClientQuotas, () => ({ components: [], strict: false }), { errorCode: 0 }),
  sample(
    alterClientQuotas,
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
  sample(describeUserScramCredentials, () => ({ users: null }), { errorCode: 0, results: [] }),
  sample(
    alterUserScramCredentials,
    ({ name }) => ({
      deletions: [],
      upsertions: [{ name, mechanism: 1, iterations: 4096, salt: Buffer.from('s'), saltedPassword: Buffer.from('p') }],
    }),
    { results: [{ errorCode: 0 }] },
  ),
  sample(
    describeQuorum,
    () => ({ topics: [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }] }),
    {
      errorCode: 0,
      topics: [{ partitions: [{ errorCode: 0, leaderId: 1, currentVoters: [{ replicaId: 1 }], observers: [] }] }],
    },
  ),
  sample(
    updateFeatures,
    () => ({ featureUpdates: [{ feature: 'metadata.version', maxVersionLevel: 30 }], validateOnly: true }),
    { errorCode: 0, errorMessage: null },
  ),
  sample(describeCluster, () => ({ includeClusterAuthorizedOperations: true, includeFencedBrokers: true }), {
    errorCode: 0,
    controllerId: 1,
    brokers: [{ brokerId: 1, host: '127.0.0.1' }],
    clusterAuthorizedOperations: 8096,
  }),
  sample(describeProducers, ({ name }) => ({ topics: [{ name, partitionIndexes: [0] }] }), {
    topics: [{ partitions: [{ errorCode: 0, activeProducers: [] }] }],
  }),
  sample(unregisterBroker, () => ({ brokerId: 99 }), { errorCode: errorCode('BROKER_ID_NOT_REGISTERED') }),
  sample(describeTransactions, () => ({ transactionalIds: [''] }), {
    transactionStates: [{ errorCode: errorCode('INVALID_REQUEST') }],
  }),
  sample(listTransactions, () => ({ stateFilters: ['Ongoing'], producerIdFilters: [] }), {
    errorCode: 0,
    transactionStates: [],
  }),
  sample(
    consumerGroupHeartbeat,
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
  sample(consumerGroupDescribe, ({ name }) => ({ groupIds: [name], includeAuthorizedOperations: false }), {
    groups: [{ errorCode: errorCode('GROUP_ID_NOT_FOUND') }],
  }),
  sample(listConfigResources, () => ({ resourceTypes: [] }), { errorCode: 0 }),
  sample(describeTopicPartitions, ({ name }) => ({ topics: [{ name }] }), {
    topics: [{ errorCode: 0, partitions: [{ leaderId: 1 }] }],
    nextCursor: null,
  }),
  sample(
    addRaftVoter,
    () => ({ clusterId: 'of another', timeoutMs: 100, voterId: 2, voterDirectoryId: absentId, listeners: [] }),
    { errorCode: errorCode('INCONSISTENT_CLUSTER_ID') },
  ),
  sample(removeRaftVoter, () => ({ clusterId: null, voterId: 2, voterDirectoryId: absentId }), {
    errorCode: errorCode('VOTER_NOT_FOUND'),
  }),
]
