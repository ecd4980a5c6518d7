/** Disk usage of brokers and replicas. */
import type { Millis, NodeId } from '../../common/ids.ts'
import { describeLogDirs as describeLogDirsApi } from '../../protocol/schemas/35-describe-log-dirs.ts'
import type { Cluster } from '../cluster.ts'
import type { Connection } from '../connection.ts'
import { checkCode, isTransient } from '../errors.ts'
import { groupByTopic, type NamedPartition, partitionKey } from '../topic-partition.ts'

/** Returns whether a broker's disk is full. Brokers older than Kafka 3.3 do not report this, so the result is false. */
export async function isDiskFull(connection: Connection): Promise<boolean> {
  const { results } = await connection.request(describeLogDirsApi, { topics: [] })
  return results.some(({ usableBytes }) => usableBytes === 0)
}

/** Returns the ids of the brokers that report a full disk. */
export function fullDisks(cluster: Cluster): Promise<readonly NodeId[]> {
  return brokersWhere(cluster, isDiskFull)
}

/** Returns the ids of the brokers that accept no new replicas, because all their directories are cordoned. */
export function cordonedBrokers(cluster: Cluster): Promise<readonly NodeId[]> {
  return brokersWhere(cluster, async (connection) => {
    const { results } = await connection.request(describeLogDirsApi, { topics: [] })
    return results.length > 0 && results.every(({ isCordoned }) => isCordoned)
  })
}

/** Returns the ids of the brokers that respond and pass the test. */
async function brokersWhere(
  cluster: Cluster,
  test: (connection: Connection) => Promise<boolean>,
): Promise<readonly NodeId[]> {
  const { brokers } = await cluster.metadata([])
  const passed = await Promise.all(
    brokers.map(({ id }) =>
      cluster
        .broker(id)
        .then(test)
        .catch(() => false),
    ),
  )
  return brokers
    .filter((_, index) => passed[index] === true)
    .map(({ id }) => id)
    .sort((a, b) => a - b)
}

/** The size of a replica on its broker's disk. */
export interface ReplicaSize extends NamedPartition {
  readonly nodeId: NodeId
  readonly sizeBytes: number
}

/** Returns the sizes of the replicas that a broker hosts for these partitions. Throws ResponseError and ClientError. */
export async function replicaSizes(
  cluster: Cluster,
  nodeId: NodeId,
  partitions: readonly NamedPartition[],
  timeoutMs: Millis,
): Promise<readonly ReplicaSize[]> {
  const topics = Array.from(groupByTopic(partitions), ([topic, ofTopic]) => ({
    topic,
    partitions: ofTopic.map(({ partition }) => partition),
  }))
  return cluster.retry(timeoutMs, async () => {
    const connection = await cluster.broker(nodeId)
    const response = await connection.request(describeLogDirsApi, { topics })
    checkCode(response.errorCode, connection.address, null, { operation: 'describe' })
    return response.results.flatMap(({ errorCode, topics: dirTopics }) => {
      checkCode(errorCode, connection.address, null, { operation: 'describe' })
      return dirTopics.flatMap(({ name, partitions: replicas }) =>
        replicas
          .filter(({ isFutureKey }) => !isFutureKey)
          .map(({ partitionIndex, partitionSize }) => ({
            nodeId,
            topic: name,
            partition: partitionIndex,
            sizeBytes: partitionSize,
          })),
      )
    })
  })
}

/** The timeout for a broker to report the sizes of its replicas. */
const maxSizesMs = 3000

/** Returns the sizes of the partitions' replicas on one broker, or an empty list if it does not respond. */
export async function sizesOnBroker(
  cluster: Cluster,
  broker: number,
  partitions: readonly NamedPartition[],
  timeoutMs: number,
): Promise<readonly ReplicaSize[]> {
  try {
    return await replicaSizes(cluster, broker, partitions, Math.min(timeoutMs, maxSizesMs))
  } catch (error) {
    if (!isTransient(error)) throw error
    return []
  }
}

/** The disk of a broker. Several log directories are added up. */
export interface BrokerDisk {
  readonly freeBytes: number
  /** The size of each replica on the disk, by partition key. */
  readonly replicaBytes: ReadonlyMap<string, number>
}

/** Describes the disks of the live brokers. It omits brokers that do not respond or do not report their free space. */
export async function describeDisks(cluster: Cluster, timeoutMs: Millis): Promise<ReadonlyMap<NodeId, BrokerDisk>> {
  const { brokers } = await cluster.retry(timeoutMs, () => cluster.metadata([]))
  const disks = await Promise.all(
    brokers.map(async ({ id }) => {
      try {
        const disk = await cluster.retry(Math.min(timeoutMs, maxSizesMs), async () => diskOf(await cluster.broker(id)))
        return disk === undefined ? [] : [[id, disk] as const]
      } catch (error) {
        if (!isTransient(error)) throw error
        return []
      }
    }),
  )
  return new Map(disks.flat())
}

async function diskOf(connection: Connection): Promise<BrokerDisk | undefined> {
  const { errorCode, results } = await connection.request(describeLogDirsApi, { topics: null })
  checkCode(errorCode, connection.address, null, { operation: 'describe' })
  const online = results.filter((result) => result.errorCode === 0)
  if (online.length === 0 || online.some(({ usableBytes }) => usableBytes < 0)) return undefined
  const sizes = online.flatMap(({ topics }) =>
    topics.flatMap(({ name: topic, partitions }) =>
      partitions.map(
        ({ partitionIndex: partition, partitionSize }) => [partitionKey({ topic, partition }), partitionSize] as const,
      ),
    ),
  )
  return { freeBytes: online.reduce((sum, { usableBytes }) => sum + usableBytes, 0), replicaBytes: new Map(sizes) }
}
