/** Reads stored logs, from running nodes or from the data directory of a stopped one. */
import type { LogFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ClientError } from '../../../client/errors.ts'
import { type LogPage, readStored, type StoredFault, verifyStored } from '../../../client/admin/stored-log.ts'
import { inspectStoppedNode, isNodeDirectory, type StoppedNode } from '../../../node/start/disk/stopped-node.ts'
import { existingTopics } from '../../common/existing-topics.ts'
import { withCluster } from '../shared/with-cluster.ts'
import { exit, Failure, failureOf, noSuchPartition } from '../../common/failure.ts'
import { withStoppedNode } from '../shared/stopped-directory.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { requireComplete } from '../shared/incomplete.ts'

/** A replica on a node. */
export interface StoredReplica {
  readonly nodeId: number
  readonly topic: string
  readonly partition: number
}

/** Access to stored logs. */
export interface LogSource {
  /**
   * Finds online replicas, leaders first, and passes the others to `onOffline`. An undefined `topic` or `partition`
   * selects all. Throws Failure.
   */
  find(
    topic: string | undefined,
    partition: number | undefined,
    onOffline?: (replica: StoredReplica) => void,
  ): Promise<readonly StoredReplica[]>
  read(replica: StoredReplica, from: number): Promise<LogPage>
  verify(replica: StoredReplica, onProgress: (bytes: number) => void): Promise<readonly StoredFault[]>
}

/** How long a node may take to verify a log. */
const verifyMs = 3_600_000

/** Runs `work` on the logs that the flags select. Throws Failure. */
export async function withLogs<T>(flags: LogFlags, work: (source: LogSource) => Promise<T>): Promise<T> {
  const directory = flags.data ?? ((await isNodeDirectory(flags.dir)) ? flags.dir : undefined)
  if (directory !== undefined) {
    const ifRunning = 'Omit --data to query the running node, or stop it first.'
    return withStoppedNode(directory, (node) => work(stoppedNode(node, directory)), ifRunning, inspectStoppedNode)
  }
  return withCluster(flags, async (cluster, timeoutMs) => {
    try {
      return await work(runningNodes(cluster, flags, timeoutMs))
    } catch (error) {
      if (!(error instanceof ClientError) || error.kind !== 'closed') throw error
      throw new Failure(exit.failed, 'the node closed the connection: it is not a Samsa node, or has crashed.', {
        advice: '--data DIRECTORY reads the data of a stopped node.',
        cause: error,
      })
    }
  })
}

function runningNodes(cluster: Cluster, flags: LogFlags, timeoutMs: number): LogSource {
  return {
    async find(topic, partition, onOffline) {
      if (topic === undefined) requireComplete(await topicsGap(cluster, 'topics', timeoutMs), 'cannot read all logs')
      const topics = await existingTopics(cluster, topic === undefined ? null : [topic], timeoutMs)
      const partitions = topics[0]?.partitions.length ?? 0
      if (topic !== undefined && partition !== undefined && partition >= partitions)
        throw noSuchPartition(topic, partition, partitions)
      const replicas: StoredReplica[] = []
      for (const info of topics)
        for (const candidate of info.partitions) {
          if (partition !== undefined && candidate.partition !== partition) continue
          for (const nodeId of new Set([candidate.leader, ...candidate.replicas])) {
            if (nodeId < 0 || (flags.node !== undefined && nodeId !== flags.node)) continue
            const replica = { nodeId, topic: info.name, partition: candidate.partition }
            if (candidate.offline.includes(nodeId)) onOffline?.(replica)
            else replicas.push(replica)
          }
        }
      if (replicas.length === 0 && topic !== undefined) throw noReplica(topic, partition, flags)
      return replicas
    },
    read: (replica, from) => readStored(cluster, replica, from, timeoutMs),
    verify: async (replica, onProgress) => {
      const { bytes, faults } = await verifyStored(cluster, replica, verifyMs)
      onProgress(bytes)
      return faults
    },
  }
}

function noReplica(topic: string, partition: number | undefined, { node }: LogFlags): Failure {
  const target = partition === undefined ? topic : `${topic}/${partition}`
  const message =
    node === undefined
      ? `no running node has a replica of ${target}.`
      : `node ${node} is down, or has no replica of ${target}.`
  return new Failure(exit.notFound, message, {
    advice: `"samsa topic describe ${topic}" shows its replicas. --data DIRECTORY reads the data of a stopped node.`,
  })
}

function stoppedNode(node: StoppedNode, directory: string): LogSource {
  const topicOf = ({ topic, topicPartition }: StoppedNode['logs'][number]): string => topic ?? topicPartition.topicId
  const noLog = (target: string): Failure =>
    new Failure(exit.notFound, `directory "${directory}" has no log of ${target}.`, {
      advice: `"samsa storage verify --data ${directory}" lists its logs.`,
    })
  const logOf = ({ topic, partition }: StoredReplica) => {
    const log = node.logs.find((stored) => topicOf(stored) === topic && stored.topicPartition.partition === partition)
    if (log === undefined) throw noLog(`${topic}/${partition}`)
    return log
  }
  return {
    find(topic, partition) {
      const replicas = node.logs
        .map((stored) => ({ nodeId: node.nodeId, topic: topicOf(stored), partition: stored.topicPartition.partition }))
        .filter(
          (stored) =>
            (topic === undefined || stored.topic === topic) &&
            (partition === undefined || stored.partition === partition),
        )
      if (replicas.length > 0 || topic === undefined) return Promise.resolve(replicas)
      throw noLog(partition === undefined ? topic : `${topic}/${partition}`)
    },
    read: async (replica, from) =>
      node.read(logOf(replica), from).catch((error: unknown) => {
        throw storeFailure(error)
      }),
    verify: (replica, onProgress) => node.verify(logOf(replica), onProgress),
  }
}

/** Converts a storage error, which has a `kind` and a user-facing message, to a Failure. */
function storeFailure(error: unknown): Failure {
  return error instanceof Error && 'kind' in error
    ? new Failure(exit.failed, error.message, {
        advice: '"samsa storage verify" reports all corruption.',
        cause: error,
      })
    : failureOf(error)
}
