/** The largest ordinary requests to the coordinators of consumer groups, transactions and share groups. */
import { codec } from '../../lib/protocol/codec.ts'
import {
  consumerProtocolAssignment,
  consumerProtocolSubscription,
} from '../../lib/protocol/schemas/consumer-protocol.ts'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { Writer } from '../../lib/protocol/writer.ts'
import { until } from '../support/waiting.ts'
import { range } from '../support/range.ts'
import { commitOf, groupIds, type LargeCluster, patienceMs } from './large-cluster.ts'
import { reading, streamsJoin } from '../support/topologies.ts'

type Steps = Record<string, (cluster: LargeCluster) => Promise<unknown>>

const members = range(200)
/** A transaction, and a share group, cover 1,000 partitions. */
const someTopics = /^small-[12]\d\d$/

function embedded(schema, value): Buffer {
  const writer = new Writer()
  writer.int16(0)
  codec(schema, 0).encode(writer, value)
  return writer.copy()
}

/** Sends each coordinator one request about all of its keys. */
async function toCoordinators(cluster: LargeCluster, api, keys, requestOf, { keyType = 0, ...options } = {}) {
  const byBroker = await cluster.coordinatorsOf(keys, keyType)
  return cluster.each(api, (id) => requestOf(byBroker.get(id)), options)
}

const toGroup = async (cluster: LargeCluster, api, request, options?) =>
  cluster.send(await cluster.coordinatorOf(request.groupId), api, request, options)

/** The members of the classic group, as their JoinGroup responses. */
let joined = []
const memberOf = ({ memberId, generationId }) => ({ groupId: 'classic', memberId, generationId })

async function asClassicMembers(cluster: LargeCluster, api, requestOf) {
  const id = await cluster.coordinatorOf('classic')
  return cluster.withClients(id, joined, (client, member) => client.send(id, api, requestOf(member), { version: 3 }))
}

export const consumerSteps: Steps = {
  FindCoordinator: (cluster) => cluster.coordinatorsOf(groupIds),

  async OffsetCommit(cluster) {
    await cluster.createGroups()
    await toGroup(cluster, schemas.offsetCommit, commitOf('mirror', cluster.parts()))
  },

  OffsetFetch: (cluster) =>
    toCoordinators(cluster, schemas.offsetFetch, [...groupIds, 'mirror'], (ids) => ({
      groups: ids.map((groupId) => ({ groupId, topics: null })),
    })),

  async JoinGroup(cluster) {
    const id = await cluster.coordinatorOf('classic')
    const metadata = embedded(consumerProtocolSubscription, { topics: ['large'], userData: null })
    const timeouts = { sessionTimeoutMs: patienceMs, rebalanceTimeoutMs: patienceMs }
    const protocol = { protocolType: 'consumer', protocols: [{ name: 'range', metadata }] }
    const request = { groupId: 'classic', memberId: '', ...timeouts, ...protocol }
    joined = await cluster.withClients(id, members, (client) =>
      client.send(id, schemas.joinGroup, request, { version: 3 }),
    )
  },

  SyncGroup(cluster) {
    const assignments = joined.map(({ memberId }, index) => {
      const assignedPartitions = [{ topic: 'large', partitions: range(25).map((offset) => 25 * index + offset) }]
      return { memberId, assignment: embedded(consumerProtocolAssignment, { assignedPartitions, userData: null }) }
    })
    return asClassicMembers(cluster, schemas.syncGroup, (member) => ({
      ...memberOf(member),
      assignments: member.leader === member.memberId ? assignments : [],
    }))
  },

  Heartbeat: (cluster) => asClassicMembers(cluster, schemas.heartbeat, memberOf),

  async ConsumerGroupHeartbeat(cluster) {
    const id = await cluster.coordinatorOf('modern')
    const join = (groupId, member, subscription) => ({
      groupId,
      memberId: `member-${member}`,
      memberEpoch: 0,
      rebalanceTimeoutMs: patienceMs,
      topicPartitions: [],
      ...subscription,
    })
    await cluster.withClients(id, members, (client, member) =>
      client.send(id, schemas.consumerGroupHeartbeat, join('modern', member, { subscribedTopicNames: ['large'] })),
    )
    const byPattern = join('pattern', 0, { subscribedTopicRegex: '(large|small-.*)' })
    const isAssigned = async () =>
      (await toGroup(cluster, schemas.consumerGroupHeartbeat, byPattern)).assignment?.topicPartitions.length === 1001
    await until('the member has all topics', isAssigned, patienceMs)
  },

  async StreamsGroupHeartbeat(cluster) {
    const id = await cluster.coordinatorOf('streams')
    const join = (member) =>
      streamsJoin('streams', `member-${member}`, reading('large'), { userEndpoint: { host: 'host', port: member } })
    await cluster.withClients(id, members, (client, member) =>
      client.send(id, schemas.streamsGroupHeartbeat, join(member)),
    )
    const isAssigned = async () => (await toGroup(cluster, schemas.streamsGroupHeartbeat, join(0))).status.length === 0
    await until('the tasks are assigned', isAssigned, patienceMs)
  },

  StreamsGroupDescribe: (cluster) =>
    toCoordinators(
      cluster,
      schemas.streamsGroupDescribe,
      [...groupIds, 'streams'],
      (ids) => ({ groupIds: ids, includeAuthorizedOperations: true }),
      { expects: ['GROUP_ID_NOT_FOUND'] },
    ),

  StreamsGroupTopologyDescriptionUpdate(cluster) {
    const topologyDescription = { subtopologies: [], globalStores: [] }
    const request = { groupId: 'streams', memberId: 'member-0', topologyEpoch: 0, topologyDescription }
    return cluster.send(1, schemas.streamsGroupTopologyDescriptionUpdate, request, { expects: ['UNSUPPORTED_VERSION'] })
  },

  ListGroups: (cluster) => cluster.each(schemas.listGroups, () => ({})),

  DescribeGroups: (cluster) =>
    toCoordinators(cluster, schemas.describeGroups, [...groupIds, 'classic'], (groups) => ({
      groups,
      includeAuthorizedOperations: true,
    })),

  ConsumerGroupDescribe: (cluster) =>
    toCoordinators(
      cluster,
      schemas.consumerGroupDescribe,
      [...groupIds, 'modern', 'pattern'],
      (ids) => ({ groupIds: ids, includeAuthorizedOperations: true }),
      { expects: ['GROUP_ID_NOT_FOUND'] },
    ),

  DescribeGroupActivity: (cluster) =>
    toGroup(cluster, schemas.describeGroupActivity, { groupId: 'modern', clients: [] }),

  LeaveGroup: (cluster) =>
    toGroup(cluster, schemas.leaveGroup, { groupId: 'classic', members: joined.map(({ memberId }) => ({ memberId })) }),
}

const transactionalIds = range(2000).map((index) => `transaction-${index}`)
let producer

const toTransaction = async (cluster: LargeCluster, api, request, version: number) =>
  cluster.send(await cluster.coordinatorOf(producer.transactionalId, 1), api, { ...producer, ...request }, { version })

export const transactionSteps: Steps = {
  async InitProducerId(cluster) {
    for (const [id, keys] of await cluster.coordinatorsOf(transactionalIds, 1)) {
      const init = (client, transactionalId) =>
        client.send(id, schemas.initProducerId, { transactionalId, transactionTimeoutMs: patienceMs }, { version: 4 })
      const [{ producerId, producerEpoch }] = await cluster.withClients(id, keys, init)
      producer = { transactionalId: keys[0], producerId, producerEpoch }
    }
  },

  AddPartitionsToTxn: (cluster) =>
    toTransaction(
      cluster,
      schemas.addPartitionsToTxn,
      {
        v3AndBelowTransactionalId: producer.transactionalId,
        v3AndBelowProducerId: producer.producerId,
        v3AndBelowProducerEpoch: producer.producerEpoch,
        v3AndBelowTopics: cluster.parts(someTopics).map(({ name, indexes }) => ({ name, partitions: indexes })),
      },
      3,
    ),

  AddOffsetsToTxn: (cluster) => toTransaction(cluster, schemas.addOffsetsToTxn, { groupId: 'mirror' }, 3),

  TxnOffsetCommit: (cluster) =>
    toGroup(
      cluster,
      schemas.txnOffsetCommit,
      { ...producer, ...commitOf('mirror', cluster.parts(someTopics)) },
      { version: 3 },
    ),

  ListTransactions: (cluster) =>
    cluster.each(schemas.listTransactions, () => ({ stateFilters: [], producerIdFilters: [] })),

  DescribeTransactions: (cluster) =>
    toCoordinators(cluster, schemas.describeTransactions, transactionalIds, (ids) => ({ transactionalIds: ids }), {
      keyType: 1,
    }),

  async EndTxn(cluster) {
    await toTransaction(cluster, schemas.endTxn, { committed: true }, 3)
    const request = { transactionalIds: [producer.transactionalId] }
    const isComplete = async () =>
      (await toTransaction(cluster, schemas.describeTransactions, request, 0)).transactionStates[0].transactionState ===
      'CompleteCommit'
    await until('all markers are written', isComplete, patienceMs)
  },

  WriteTxnMarkers: (cluster) =>
    cluster.toLeaders(
      schemas.writeTxnMarkers,
      (parts) => {
        const topics = parts.map(({ name, indexes }) => ({ name, partitionIndexes: indexes }))
        return { markers: [{ ...producer, transactionResult: false, coordinatorEpoch: 1000, topics }] }
      },
      { topics: someTopics, version: 1 },
    ),
}

const shareMember = (member: number, memberEpoch: number, subscribedTopicNames) => ({
  groupId: 'share',
  memberId: `member-${member}`,
  memberEpoch,
  subscribedTopicNames,
})

const sharePartitions = (parts, fields) =>
  parts.map(({ name, topicId, indexes }) => ({
    topicName: name,
    topicId,
    partitions: indexes.map((index) => ({ partition: index, partitionIndex: index, ...fields })),
  }))

/** Sends a request of the share coordinator's own APIs to every broker, each of which coordinates a part. */
const toShareCoordinators = (api) => (cluster: LargeCluster) => {
  const state = { stateEpoch: 1, leaderEpoch: 0, startOffset: 0, stateBatches: [] }
  const request = { groupId: 'direct', topics: sharePartitions(cluster.parts(someTopics), state) }
  return cluster.each(api, () => request, { expects: ['NOT_COORDINATOR'] })
}

/** The ShareFetch response of each broker. */
let acquired = []

export const shareSteps: Steps = {
  AlterShareGroupOffsets: (cluster) =>
    toGroup(cluster, schemas.alterShareGroupOffsets, {
      groupId: 'share',
      topics: sharePartitions(cluster.parts(someTopics), { startOffset: 1 }),
    }),

  async ShareGroupHeartbeat(cluster) {
    const id = await cluster.coordinatorOf('share')
    const names = cluster.parts(someTopics).map(({ name }) => name)
    await cluster.withClients(id, members, (client, member) =>
      client.send(id, schemas.shareGroupHeartbeat, shareMember(member, 0, names)),
    )
  },

  async ShareFetch(cluster) {
    const limits = { maxWaitMs: 5000, minBytes: 1, maxRecords: 5000, batchSize: 500 }
    const request = (parts) => ({
      ...shareMember(0, 0, null),
      ...limits,
      shareSessionEpoch: 0,
      topics: sharePartitions(parts, { acknowledgementBatches: [] }),
      forgottenTopicsData: [],
    })
    acquired = await cluster.toLeaders(schemas.shareFetch, request, { topics: someTopics })
  },

  ShareAcknowledge(cluster) {
    const accept = ({ firstOffset, lastOffset }) => ({ firstOffset, lastOffset, acknowledgeTypes: [1] })
    const topic = ({ topicId, partitions }) => ({
      topicId,
      partitions: partitions.map(({ partitionIndex, acquiredRecords }) => ({
        partitionIndex,
        acknowledgementBatches: acquiredRecords.map(accept),
      })),
    })
    return cluster.each(schemas.shareAcknowledge, (id) => ({
      ...shareMember(0, 0, null),
      shareSessionEpoch: 1,
      topics: acquired[id - 1].responses.map(topic),
    }))
  },

  ShareGroupDescribe: (cluster) =>
    toGroup(cluster, schemas.shareGroupDescribe, {
      groupId: 'share',
      groupIds: ['share'],
      includeAuthorizedOperations: true,
    }),

  DescribeShareGroupOffsets: (cluster) =>
    toGroup(cluster, schemas.describeShareGroupOffsets, {
      groupId: 'share',
      groups: [{ groupId: 'share', topics: null }],
    }),

  async DeleteShareGroupOffsets(cluster) {
    const id = await cluster.coordinatorOf('share')
    await cluster.withClients(id, members, (client, member) =>
      client.send(id, schemas.shareGroupHeartbeat, shareMember(member, -1, null)),
    )
    const topics = cluster.parts(someTopics).map(({ name }) => ({ topicName: name }))
    await toGroup(cluster, schemas.deleteShareGroupOffsets, { groupId: 'share', topics })
  },

  InitializeShareGroupState: toShareCoordinators(schemas.initializeShareGroupState),
  ReadShareGroupState: toShareCoordinators(schemas.readShareGroupState),
  WriteShareGroupState: toShareCoordinators(schemas.writeShareGroupState),
  ReadShareGroupStateSummary: toShareCoordinators(schemas.readShareGroupStateSummary),
  DeleteShareGroupState: toShareCoordinators(schemas.deleteShareGroupState),
}

/** These steps remove the groups, so they run after all others that need them. */
export const groupRemovalSteps: Steps = {
  OffsetDelete: (cluster) => toGroup(cluster, schemas.offsetDelete, commitOf('mirror', cluster.parts(/^small-/))),
  DeleteGroups: (cluster) =>
    toCoordinators(cluster, schemas.deleteGroups, groupIds.slice(1000), (groupsNames) => ({ groupsNames })),
}
