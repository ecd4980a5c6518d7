/** The table of operations. Each one runs once for each node, which is its first leader, coordinator or contact. */
import type { Connection } from '../../../lib/client/connection.ts'
import { ApiError, errorCode } from '../../../lib/common/errors.ts'
import { type NodeId, type TopicId, zeroUuid } from '../../../lib/common/ids.ts'
import { systemClock as clock } from '../../../lib/common/system-deps.ts'
import { type BatchOptions, buildBatch } from '../../../lib/protocol/records/batch-builder.ts'
import { produce } from '../../../lib/protocol/schemas/00-produce.ts'
import { fetch } from '../../../lib/protocol/schemas/01-fetch.ts'
import { listOffsets } from '../../../lib/protocol/schemas/02-list-offsets.ts'
import { metadata } from '../../../lib/protocol/schemas/03-metadata.ts'
import { offsetCommit } from '../../../lib/protocol/schemas/08-offset-commit.ts'
import { offsetFetch } from '../../../lib/protocol/schemas/09-offset-fetch.ts'
import { joinGroup } from '../../../lib/protocol/schemas/11-join-group.ts'
import { heartbeat } from '../../../lib/protocol/schemas/12-heartbeat.ts'
import { syncGroup } from '../../../lib/protocol/schemas/14-sync-group.ts'
import { createTopics } from '../../../lib/protocol/schemas/19-create-topics.ts'
import { deleteRecords } from '../../../lib/protocol/schemas/21-delete-records.ts'
import { initProducerId } from '../../../lib/protocol/schemas/22-init-producer-id.ts'
import { endTxn } from '../../../lib/protocol/schemas/26-end-txn.ts'
import { consumerGroupHeartbeat } from '../../../lib/protocol/schemas/68-consumer-group-heartbeat.ts'
import { shareGroupHeartbeat } from '../../../lib/protocol/schemas/76-share-group-heartbeat.ts'
import { shareFetch } from '../../../lib/protocol/schemas/78-share-fetch.ts'
import { random } from '../cluster.ts'
import { check, type ModelClient } from './model-client.ts'

export const [busyTopic, idleTopic] = ['busy', 'idle']

/** The place of one operation in the cluster. */
export interface Lane {
  readonly client: ModelClient
  readonly node: NodeId
  /** The partition of both topics that the node leads at first. */
  readonly partition: number
  readonly partitions: readonly number[]
  readonly busyTopicId: TopicId
  /** Returns a key that the node coordinates at first. Keys of different slots are in different partitions. */
  readonly keyOn: (internalTopic: string, prefix: string, slot?: 0 | 1) => string
}

/** Prepares an operation, and returns a function that performs it once. */
type Operation = (lane: Lane) => Promise<() => Promise<unknown>>

function write(client: ModelClient, topic: string, partition: number, records: Buffer, transactionalId?: string) {
  const topicData = [{ name: topic, partitionData: [{ index: partition, records }] }]
  const input = { transactionalId: transactionalId ?? null, acks: -1, timeoutMs: 30_000, topicData }
  return client.send({ topic, partition }, async (to) =>
    check((await to.request(produce, input, { maxVersion: 12 })).responses[0]?.partitionResponses[0]?.errorCode),
  )
}

function batchOf(count: number, bytes: number, options?: BatchOptions): Buffer {
  const record = { value: Buffer.alloc(bytes), timestamp: clock.now() }
  return buildBatch(
    Array.from({ length: count }, () => record),
    options,
  )
}

/** The records are larger than a packet. */
const plainWrite: Operation =
  async ({ client, partition }) =>
  () =>
    write(client, busyTopic, partition, batchOf(1, 1500))

const transaction: Operation = async ({ client, partitions, keyOn }) => {
  const transactionalId = keyOn('__transaction_state', 'writer')
  const coordinator = { key: transactionalId, keyType: 1 } as const
  // The timeout must outlast the pauses of the whole machine in noise.ts.
  let producer = await client.send(coordinator, (to) =>
    to.request(initProducerId, { transactionalId, transactionTimeoutMs: 900_000 }).then(identityOf),
  )
  return async () => {
    const batch = () => batchOf(1, 1, { ...producer, baseSequence: 0, transactional: true })
    await Promise.all(partitions.map((partition) => write(client, busyTopic, partition, batch(), transactionalId)))
    const input = { transactionalId, ...producer, committed: true }
    producer = await client.send(coordinator, (to) => to.request(endTxn, input).then(identityOf))
  }
}

function identityOf(response: { errorCode: number; producerId: number; producerEpoch: number }) {
  check(response.errorCode)
  return { producerId: response.producerId, producerEpoch: response.producerEpoch }
}

/** Waits for a new record. It sends no leader epoch, so nothing protects it from a stale leader. */
const readCommitted: Operation = async ({ client, partition }) => {
  let fetchOffset = 0
  const poll = async (to: Connection): Promise<void> => {
    const topics = [{ topic: busyTopic, partitions: [{ partition, fetchOffset, partitionMaxBytes: 1 << 20 }] }]
    const input = { maxWaitMs: 500, minBytes: 1, isolationLevel: 1, topics }
    const result = (await to.request(fetch, input, { maxVersion: 10 })).responses[0]?.partitions[0]
    check(result?.errorCode)
    fetchOffset = Math.max(fetchOffset, result?.lastStableOffset ?? 0)
  }
  return async () => {
    for (const from = fetchOffset; fetchOffset === from;) await client.send({ topic: busyTopic, partition }, poll)
  }
}

const endOffset: Operation = async ({ client, partition }) => {
  const topics = [{ name: busyTopic, partitions: [{ partitionIndex: partition, timestamp: -1 }] }]
  return () =>
    client.send({ topic: busyTopic, partition }, async (to) => {
      const response = await to.request(listOffsets, { replicaId: -1, timeoutMs: 30_000, topics })
      check(response.topics[0]?.partitions[0]?.errorCode)
    })
}

const groupOf = (key: string) => ({ key, keyType: 0 }) as const

async function commit(to: Connection, groupId: string, memberId = '', generationIdOrMemberEpoch = -1): Promise<void> {
  const topics = [{ name: idleTopic, partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }] }]
  const input = { groupId, memberId, generationIdOrMemberEpoch, topics }
  check((await to.request(offsetCommit, input, { maxVersion: 9 })).topics[0]?.partitions[0]?.errorCode)
}

const classicMember: Operation = async ({ client, keyOn }) => {
  const groupId = keyOn('__consumer_offsets', 'classic')
  const member = await client.send(groupOf(groupId), async (to) => {
    const protocols = [{ name: 'any', metadata: Buffer.alloc(0) }]
    const input = { groupId, sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 45_000, protocolType: 'model', protocols }
    const joined = await to.request(joinGroup, { ...input, memberId: '' }, { maxVersion: 3 })
    check(joined.errorCode)
    const identity = { groupId, memberId: joined.memberId, generationId: joined.generationId }
    check((await to.request(syncGroup, { ...identity, assignments: [] }, { maxVersion: 3 })).errorCode)
    return identity
  })
  return () =>
    client.send(groupOf(groupId), async (to) => {
      check((await to.request(heartbeat, member)).errorCode)
      await commit(to, groupId, member.memberId, member.generationId)
    })
}

const consumerMember: Operation = async ({ client, keyOn }) => {
  const member = { groupId: keyOn('__consumer_offsets', 'consumer'), memberId: random.uuid(), memberEpoch: 0 }
  const subscription = { rebalanceTimeoutMs: 45_000, subscribedTopicNames: [idleTopic], topicPartitions: [] }
  return () =>
    client.send(groupOf(member.groupId), async (to) => {
      const response = await to.request(consumerGroupHeartbeat, { ...member, ...subscription })
      check(response.errorCode)
      member.memberEpoch = response.memberEpoch
      await commit(to, member.groupId, member.memberId, member.memberEpoch)
    })
}

/** Reads from a partition of `__consumer_offsets` that gets no writes. */
const stableOffsets: Operation = async ({ client, keyOn }) => {
  const groupId = keyOn('__consumer_offsets', 'idle', 1)
  await client.send(groupOf(groupId), (to) => commit(to, groupId))
  return () =>
    client.send(groupOf(groupId), async (to) => {
      const response = await to.request(offsetFetch, { groupId, topics: null, requireStable: true }, { maxVersion: 7 })
      const result = response.topics[0]?.partitions[0]
      check(response.errorCode, result?.errorCode)
      if (result?.committedOffset !== 7) throw new Error(`the committed offset is ${result?.committedOffset}`)
    })
}

/** Acknowledges the previous records, and waits for new ones. */
const shareMember: Operation = async ({ client, partition, busyTopicId: topicId, keyOn }) => {
  const member = { groupId: keyOn('__consumer_offsets', 'share'), memberId: random.uuid() }
  for (let [memberEpoch, isAssigned] = [0, false]; !isAssigned;)
    await client.send(groupOf(member.groupId), async (to) => {
      const input = { ...member, memberEpoch, subscribedTopicNames: [busyTopic] }
      const response = await to.request(shareGroupHeartbeat, input)
      check(response.errorCode)
      memberEpoch = response.memberEpoch
      isAssigned = (response.assignment?.topicPartitions.length ?? 0) > 0
      if (!isAssigned) throw new ApiError('COORDINATOR_LOAD_IN_PROGRESS')
    })
  let session:
    | { to: Connection; epoch: number; held: readonly { firstOffset: number; lastOffset: number }[] }
    | undefined
  const poll = async (to: Connection): Promise<boolean> => {
    const { epoch = 0, held = [] } = session?.to === to ? session : {}
    session = undefined
    const acknowledgementBatches = held.map((range) => ({ ...range, acknowledgeTypes: [1] }))
    const topics = [{ topicId, partitions: [{ partitionIndex: partition, acknowledgementBatches }] }]
    const limits = { maxWaitMs: 500, minBytes: 1, maxRecords: 500, batchSize: 500, forgottenTopicsData: [] }
    const response = await to.request(shareFetch, { ...member, ...limits, shareSessionEpoch: epoch, topics })
    const result = response.responses[0]?.partitions[0]
    check(response.errorCode, result?.errorCode)
    session = { to, epoch: epoch + 1, held: result?.acquiredRecords ?? [] }
    return session.held.length > 0 && result?.acknowledgeErrorCode === 0
  }
  return async () => {
    while (!(await client.send({ topic: busyTopic, partition, isShareSession: true }, poll)));
  }
}

const deletion: Operation = async ({ client, partition }) => {
  await write(client, idleTopic, partition, batchOf(1000, 0))
  let offset = 0
  return () => {
    const topics = [{ name: idleTopic, partitions: [{ partitionIndex: partition, offset: ++offset }] }]
    return client.send({ topic: idleTopic, partition }, async (to) =>
      check((await to.request(deleteRecords, { topics, timeoutMs: 30_000 })).topics[0]?.partitions[0]?.errorCode),
    )
  }
}

/** Alternately creates a topic, and waits until a broker describes it. */
const administration: Operation = async ({ client, node }) => {
  let step = 0
  const create = async (to: Connection, name: string): Promise<void> => {
    const topics = [{ name, numPartitions: 1, replicationFactor: 2, assignments: [], configs: [] }]
    const code = (await to.request(createTopics, { topics, timeoutMs: 30_000 })).topics[0]?.errorCode
    if (code === errorCode('TOPIC_ALREADY_EXISTS')) client.failures = [...client.failures, 'TOPIC_ALREADY_EXISTS']
    else check(code)
  }
  const describe = async (to: Connection, name: string): Promise<void> => {
    const input = { topics: [{ name, topicId: zeroUuid }], allowAutoTopicCreation: false }
    check((await to.request(metadata, input)).topics[0]?.errorCode)
  }
  return () => {
    const name = `created-${node}-${step >> 1}`
    return step++ % 2 === 0
      ? client.send('controller', (to) => create(to, name))
      : client.send('any', (to) => describe(to, name))
  }
}

export const operations: Readonly<Record<string, Operation>> = {
  'plain write': plainWrite,
  transaction,
  read_committed: readCommitted,
  'end offset': endOffset,
  'classic group': classicMember,
  'consumer group': consumerMember,
  'stable offsets': stableOffsets,
  'share group': shareMember,
  DeleteRecords: deletion,
  'topic administration': administration,
}
