/** Admin operations for topics, partitions and the cluster. All functions throw ResponseError and ClientError. */
import type { Millis, NodeId, Offset, TopicId } from '../../common/ids.ts'
import { zeroUuid } from '../../common/ids.ts'
import { createTopics as createTopicsApi } from '../../protocol/schemas/19-create-topics.ts'
import { deleteRecords as deleteRecordsApi } from '../../protocol/schemas/21-delete-records.ts'
import { deleteTopics as deleteTopicsApi } from '../../protocol/schemas/20-delete-topics.ts'
import { createPartitions as createPartitionsApi } from '../../protocol/schemas/37-create-partitions.ts'
import { describeCluster as describeClusterApi } from '../../protocol/schemas/60-describe-cluster.ts'
import { retryChange, throwIfUndecided, type Outcome, outcome, responseTimeout, confirmRepeated } from './changes.ts'
import { deletionProtectionConfig, deletionProtectionMessage, isProtectedBy } from '../../common/deletion-protection.ts'
import { errorName } from '../../common/errors.ts'
import { type ConfigEntry, describeTopicsConfigs } from './configs.ts'
import type { BrokerInfo, Cluster, TopicInfo } from '../cluster.ts'
import { checkCode, ClientError, responseError } from '../errors.ts'
import { latestTimestamp, listOffsets } from './offsets.ts'

export interface NewTopic {
  readonly name: string
  /** The number of partitions, or -1 for the cluster's default. */
  readonly partitions: number
  /** The replication factor, or -1 for the cluster's default. */
  readonly replicationFactor: number
  readonly configs: Readonly<Record<string, string>>
  /** Replicas by partition; requires `partitions` and `replicationFactor` to be -1. */
  readonly assignments?: readonly (readonly NodeId[])[]
}

/** A topic that was created. Brokers older than Kafka 2.4 return -1 for both counts. */
export interface CreatedTopic {
  readonly name: string
  readonly id: TopicId
  readonly partitions: number
  readonly replicationFactor: number
}

/** Creates topics, each of which succeeds or fails independently. With `validateOnly`, nothing is created. */
export async function createTopics(
  cluster: Cluster,
  topics: readonly NewTopic[],
  timeoutMs: Millis,
  validateOnly = false,
): Promise<readonly Outcome<CreatedTopic>[]> {
  const requested = topics.map(({ name, partitions, replicationFactor, configs, assignments }) => ({
    name,
    numPartitions: partitions,
    replicationFactor,
    assignments: (assignments ?? []).map((brokerIds, partitionIndex) => ({ partitionIndex, brokerIds })),
    configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
  }))
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const response = await connection.request(
      createTopicsApi,
      { topics: requested, timeoutMs: attempt.timeoutMs, validateOnly },
      responseTimeout(attempt),
    )
    const outcomes = response.topics.map(
      ({ name, topicId, errorCode, errorMessage, numPartitions, replicationFactor }) =>
        outcome(
          name,
          errorCode,
          errorMessage,
          connection.address,
          { name, id: topicId, partitions: numPartitions, replicationFactor },
          { topic: name, operation: 'create' },
        ),
    )
    throwIfUndecided(outcomes)
    return confirmRepeated(outcomes, attempt, 'TOPIC_ALREADY_EXISTS', async (name) =>
      matchRequest(
        await findTopic(cluster, name),
        topics.find((topic) => topic.name === name),
      ),
    )
  })
}

/**
 * Returns the settings that a new topic would get, without needing permission to read broker configs. There are no
 * configs if the cluster would not create the topic.
 */
export function newTopicDefaults(
  cluster: Cluster,
  name: string,
  timeoutMs: Millis,
): Promise<{ readonly replicas: number; readonly configs: readonly Pick<ConfigEntry, 'name' | 'value'>[] }> {
  const topics = [{ name, numPartitions: 1, replicationFactor: -1, assignments: [], configs: [] }]
  return retryChange(cluster, timeoutMs, async (connection) => {
    const [result] = (await connection.request(createTopicsApi, { topics, timeoutMs, validateOnly: true })).topics
    const error = result?.errorCode
      ? responseError(result.errorCode, connection.address, result.errorMessage, { topic: name })
      : undefined
    if (error?.retriable === true) throw error
    return { replicas: Math.max(1, result?.replicationFactor ?? 1), configs: result?.configs ?? [] }
  })
}

async function findTopic(cluster: Cluster, name: string): Promise<TopicInfo | undefined> {
  const { topics } = await cluster.metadata([name])
  return topics.find((topic) => topic.name === name && topic.error === 'NONE')
}

/** Returns an existing topic as a creation result if it matches the request, or undefined if its settings differ. */
function matchRequest(topic: TopicInfo | undefined, requested: NewTopic | undefined): CreatedTopic | undefined {
  if (topic === undefined || requested === undefined) return undefined
  const { name, id, partitions } = topic
  const replicationFactor = partitions[0]?.replicas.length ?? -1
  const count = requested.assignments?.length ?? requested.partitions
  const replicas = requested.assignments?.[0]?.length ?? requested.replicationFactor
  const matches = (count === -1 || count === partitions.length) && (replicas === -1 || replicas === replicationFactor)
  return matches ? { name, id, partitions: partitions.length, replicationFactor } : undefined
}

/**
 * Resolves topic names to ids and deletes the topics by id. Retrying by name could delete a topic that was recreated in
 * the meantime.
 */
export async function deleteTopics(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: Millis,
): Promise<readonly Outcome<null>[]> {
  const { topics: existing } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  const ids = new Map(
    existing.flatMap(({ name, id, error }) => (error === 'NONE' && id !== zeroUuid ? [[name, id] as const] : [])),
  )
  const nameOf = new Map(Array.from(ids, ([name, id]) => [id, name]))
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    if (attempt.mayBeDone && !connection.supports(deleteTopicsApi, firstVersionByIds)) {
      throw new ClientError(
        'stopped',
        'A broker closed the connection before it responded, so the topics may or may not have been deleted.',
      )
    }
    const topics = names.map((name) => ({ name: ids.has(name) ? null : name, topicId: ids.get(name) ?? zeroUuid }))
    const response = await connection.request(
      deleteTopicsApi,
      { topics, topicNames: names, timeoutMs: attempt.timeoutMs },
      responseTimeout(attempt),
    )
    const outcomes = response.responses.map(({ name, topicId, errorCode, errorMessage }) => {
      const topic = name ?? nameOf.get(topicId) ?? ''
      return outcome(topic, errorCode, errorMessage, connection.address, null, { topic, operation: 'delete' })
    })
    throwIfUndecided(outcomes)
    for (const name of names) cluster.markStale(name)
    return confirmRepeated(
      await confirmRepeated(outcomes, attempt, 'UNKNOWN_TOPIC_ID', gone),
      attempt,
      'UNKNOWN_TOPIC_OR_PARTITION',
      gone,
    )
  })
}

const firstVersionByIds = 6

function gone(): Promise<null> {
  return Promise.resolve(null)
}

/** Adds partitions to topics; `count` is the new total. With `validateOnly`, nothing is changed. */
export async function createPartitions(
  cluster: Cluster,
  topics: readonly { readonly name: string; readonly count: number }[],
  timeoutMs: Millis,
  validateOnly = false,
): Promise<readonly Outcome<null>[]> {
  return retryChange(cluster, timeoutMs, async (connection, attempt) => {
    const requested = topics.map(({ name, count }) => ({ name, count, assignments: null }))
    const input = { topics: requested, timeoutMs: attempt.timeoutMs, validateOnly }
    const response = await connection.request(createPartitionsApi, input, responseTimeout(attempt))
    const outcomes = response.results.map(({ name, errorCode, errorMessage }) =>
      outcome(name, errorCode, errorMessage, connection.address, null, { topic: name, operation: 'alter' }),
    )
    throwIfUndecided(outcomes)
    for (const { name } of topics) cluster.markStale(name)
    return confirmRepeated(outcomes, attempt, 'INVALID_PARTITIONS', async (name) => {
      const count = (await findTopic(cluster, name))?.partitions.length
      return topics.some((topic) => topic.name === name && topic.count === count) ? null : undefined
    })
  })
}

/** Cluster id, active controller and brokers. */
export interface ClusterDescription {
  readonly clusterId: string | null
  readonly controllerId: NodeId
  readonly brokers: readonly (BrokerInfo & { readonly fenced: boolean })[]
  readonly answeredBy: string
}

/** Describes the cluster. The result includes fenced brokers if the broker supports DescribeCluster version 2. */
export async function describeCluster(cluster: Cluster, timeoutMs: Millis): Promise<ClusterDescription> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.anyBroker()
    if (!connection.supports(describeClusterApi)) {
      const view = await cluster.metadata([])
      return { ...view, brokers: view.brokers.map((broker) => ({ ...broker, fenced: false })) }
    }
    const response = await connection.request(describeClusterApi, {
      includeClusterAuthorizedOperations: false,
      includeFencedBrokers: true,
    })
    checkCode(response.errorCode, connection.address, response.errorMessage, { operation: 'describe' })
    return {
      clusterId: response.clusterId,
      controllerId: response.controllerId,
      brokers: response.brokers
        .map(({ brokerId, host, port, rack, isFenced }) => ({ id: brokerId, host, port, rack, fenced: isFenced }))
        .sort((a, b) => a.id - b.id),
      answeredBy: connection.address,
    }
  })
}

/** Deletes all records of a topic, but keeps its partitions and configs. */
export async function emptyTopic(cluster: Cluster, topic: string, timeoutMs: Millis): Promise<void> {
  const { partitions } = await cluster.topic(topic)
  // An offline partition must not leave the topic partly emptied.
  await listOffsets(
    cluster,
    partitions.map(({ partition }) => ({ topic, partition, timestamp: latestTimestamp })),
    timeoutMs,
  )
  await Promise.all(partitions.map(({ partition }) => deleteRecords(cluster, topic, partition, -1, timeoutMs)))
}

/** Deletes the records below `beforeOffset`, or all records if it is -1. Returns the new log start offset. */
export async function deleteRecords(
  cluster: Cluster,
  topic: string,
  partition: number,
  beforeOffset: Offset,
  timeoutMs: Millis,
): Promise<Offset> {
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.broker(await cluster.leaderOf(topic, partition))
    const topics = [{ name: topic, partitions: [{ partitionIndex: partition, offset: beforeOffset }] }]
    const response = await connection.request(deleteRecordsApi, { topics, timeoutMs }, { timeoutMs: timeoutMs + 1000 })
    const result = response.topics[0]?.partitions[0]
    if (result === undefined)
      throw new ClientError('corrupt', `Broker ${connection.address} did not return the result of the deletion.`)
    if (result.errorCode !== 0) cluster.markStale(topic)
    // The response has no error message, and a compacted topic gets the same error code as a protected one.
    const isProtected =
      errorName(result.errorCode) === 'POLICY_VIOLATION' &&
      (await protectedTopics(cluster, [topic], timeoutMs)).has(topic)
    const message = isProtected ? deletionProtectionMessage(topic) : null
    checkCode(result.errorCode, connection.address, message, { topic, operation: 'delete' })
    return result.lowWatermark
  })
}

/** Returns the topics that have deletion protection. It omits topics whose configs the user may not describe. */
export async function protectedTopics(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: Millis,
): Promise<ReadonlySet<string>> {
  const configs = await describeTopicsConfigs(cluster, names, [deletionProtectionConfig], timeoutMs)
  return new Set(names.filter((name) => isProtectedBy(configs.get(name)?.[0]?.value)))
}
