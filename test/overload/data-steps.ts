/** The largest ordinary requests that read or write partitions, as mirrors, backups and monitoring tools do. */
import { buildBatch } from '../../lib/protocol/records/batch-builder.ts'
import { cutSteps } from '../../lib/protocol/schemas/10040-backup-cut.ts'
import * as schemas from '../../lib/protocol/schemas/index.ts'
import { until } from '../support/waiting.ts'
import { range } from '../support/range.ts'
import { type LargeCluster, patienceMs, timeoutMs } from './large-cluster.ts'

const batchOf = (count: number) =>
  buildBatch(
    range(count).map((key) => ({ key: Buffer.from(`${key}`), value: Buffer.alloc(100), timestamp: Date.now() })),
  )

/** Appends one batch to each partition of the matching topics. */
export function produceToAll(cluster: LargeCluster, topics?: RegExp, records = batchOf(2)) {
  const topic = ({ name, indexes }) => ({ name, partitionData: indexes.map((index) => ({ index, records })) })
  const request = (parts) => ({ acks: -1, timeoutMs, topicData: parts.map(topic) })
  return cluster.toLeaders(schemas.produce, request, { version: 11, topics })
}

function fetchOf(parts, fetchOffset: number, maxWaitMs: number) {
  const partition = (index) => ({ partition: index, fetchOffset, partitionMaxBytes: 1 << 20 })
  const topics = parts.map(({ topicId, indexes }) => ({ topicId, partitions: indexes.map(partition) }))
  return { maxWaitMs, minBytes: 1, maxBytes: 50 << 20, sessionEpoch: 0, topics, forgottenTopicsData: [] }
}

/** Sends a request about one partition of the topic "deep" to its leader. */
const toDeepLeader = (cluster: LargeCluster, api, request) =>
  cluster.send(cluster.topics.find(({ name }) => name === 'deep').partitions[0].leaderId, api, request)

export const dataSteps: Record<string, (cluster: LargeCluster) => Promise<unknown>> = {
  async Produce(cluster) {
    await produceToAll(cluster)
    await cluster.createTopics(new Map([['deep', 1]]), [{ name: 'segment.ms', value: '1000' }])
    for (const count of [8000, 8000, 8000]) await produceToAll(cluster, /^deep$/, batchOf(count))
  },

  async Fetch(cluster) {
    await cluster.toLeaders(schemas.fetch, (parts) => fetchOf(parts, 0, 0), { version: 16 })
    // One batch wakes a thousand consumers.
    const [leader] = [...cluster.ports.keys()].filter((id) => cluster.parts(/^deep$/, id).length > 0)
    const request = fetchOf(cluster.parts(/^deep$/), 24_000, patienceMs)
    await cluster.withClients(leader, range(1000), async (client, index) => {
      if (index === 999) await produceToAll(cluster, /^deep$/)
      return client.send(leader, schemas.fetch, request, { version: 16 })
    })
  },

  async ListOffsets(cluster) {
    for (const timestamp of [-1, -2, -3, 1]) await cluster.endOffsets(timestamp)
  },

  OffsetForLeaderEpoch: (cluster) =>
    cluster.toLeaders(schemas.offsetForLeaderEpoch, (parts) => ({
      topics: parts.map(({ name, indexes }) => ({
        topic: name,
        partitions: indexes.map((partition) => ({ partition, leaderEpoch: 0 })),
      })),
    })),

  DescribeProducers: (cluster) =>
    cluster.toLeaders(schemas.describeProducers, (parts) => ({
      topics: parts.map(({ name, indexes }) => ({ name, partitionIndexes: indexes })),
    })),

  DescribeLogDirs: (cluster) => cluster.each(schemas.describeLogDirs, () => ({ topics: null })),

  AlterReplicaLogDirs: (cluster) =>
    cluster.any(
      schemas.alterReplicaLogDirs,
      {
        dirs: [{ path: '/other', topics: cluster.parts().map(({ name, indexes }) => ({ name, partitions: indexes })) }],
      },
      { expects: ['LOG_DIR_NOT_FOUND'] },
    ),

  DumpLog: (cluster) => toDeepLeader(cluster, schemas.dumpLog, { topic: 'deep', partition: 0 }),
  VerifyLog: (cluster) => toDeepLeader(cluster, schemas.verifyLog, { topic: 'deep', partition: 0 }),

  async BackupCut(cluster) {
    const topicIds = cluster.topics.map(({ topicId }) => topicId)
    // Like `samsa backup`, retry if the pause of commits has reached its time limit.
    const isCut = async () => {
      for (const step of cutSteps.keys()) {
        const request = () => ({ step, pauseLimitMs: 30_000, topicIds })
        const responses = await cluster.each(schemas.backupCut, request, { expects: ['REQUEST_TIMED_OUT'] })
        if (responses.some(({ errorCode }) => errorCode !== 0)) return false
      }
      return true
    }
    await until('all brokers have cut their partitions', isCut, patienceMs)
  },

  BackupRead: (cluster) =>
    cluster.toLeaders(schemas.backupRead, (parts) => ({
      partitions: parts.flatMap(({ topicId, indexes }) =>
        indexes.map((partition) => ({ topicId, partition, offset: 0, continuesAt: -1, history: '' })),
      ),
    })),

  async RestoreRecords(cluster) {
    await cluster.createTopics(new Map([['restored', 1]]), [{ name: 'samsa.restoring', value: 'test' }])
    const { leaderId } = cluster.topics.find(({ name }) => name === 'restored').partitions[0]
    const batches = range(4).map((index) => {
      const batch = batchOf(8000)
      batch.writeBigInt64BE(BigInt(index * 8000))
      return batch
    })
    const request = { topic: 'restored', partition: 0, restoreId: 'test', timeoutMs, previousEndOffset: 0, batches }
    await cluster.send(leaderId, schemas.restoreRecords, request)
  },

  DeleteRecords: (cluster) =>
    cluster.toLeaders(schemas.deleteRecords, (parts) => ({
      topics: parts.map(({ name, indexes }) => ({
        name,
        partitions: indexes.map((partitionIndex) => ({ partitionIndex, offset: 1 })),
      })),
      timeoutMs,
    })),

  async 'retention of 5,000 partitions'(cluster) {
    const configs = [{ name: 'retention.ms', configOperation: 0, value: '1' }]
    const resources = [{ resourceType: 2, resourceName: 'large', configs }]
    await cluster.any(schemas.incrementalAlterConfigs, { resources, validateOnly: false })
    const isEmptied = ({ name, partitions }) => name !== 'large' || partitions.every(({ offset }) => offset >= 2)
    const hasExpired = async () => (await cluster.endOffsets(-2)).every(({ topics }) => topics.every(isEmptied))
    await until('the records have expired', hasExpired, patienceMs)
  },

  async compaction(cluster) {
    const configs = [
      { name: 'cleanup.policy', configOperation: 0, value: 'compact' },
      { name: 'min.cleanable.dirty.ratio', configOperation: 0, value: '0' },
    ]
    const resources = [{ resourceType: 2, resourceName: 'deep', configs }]
    await cluster.any(schemas.incrementalAlterConfigs, { resources, validateOnly: false })
    const isCompacted = async () => {
      await produceToAll(cluster, /^deep$/)
      const { responses } = await toDeepLeader(cluster, schemas.fetch, fetchOf(cluster.parts(/^deep$/), 0, 0))
      return responses[0].partitions[0].records.readBigInt64BE(0) > 0
    }
    await until('the first batch is removed', isCompacted, patienceMs)
  },
}
