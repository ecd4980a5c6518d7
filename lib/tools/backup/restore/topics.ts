/** Reserves the topics of a restore with the config `samsa.restoring`, and releases them at its end. */
import { retryChange } from '../../../client/admin/changes.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { askEveryBroker } from '../../../client/admin/every-broker.ts'
import { createTopics, describeCluster } from '../../../client/admin/topics.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { checkCode } from '../../../client/errors.ts'
import { type ExportedMetadata, type ExportedTopic, restoringConfig } from '../../../common/backup.ts'
import { plural } from '../../../common/quantities.ts'
import { metadata } from '../../../protocol/schemas/03-metadata.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'
import type { RestoredTopic, RestoreJob } from './job.ts'

const topicsPerCreation = 50
const [topicResource, deleteOperation] = [2, 1]

/** Creates the missing topics. It changes nothing if a topic already has other records. Throws Failure. */
export async function reserveTopics(job: RestoreJob, target: ExportedMetadata): Promise<void> {
  const { cluster, timeoutMs, isDryRun } = job
  const existing = new Map(target.topics.map((topic) => [topic.name, topic]))
  const configsOf = ({ configs, restoreId }: RestoredTopic) => ({ ...configs, [restoringConfig]: restoreId })
  for (const topic of job.topics) await requireUsable(job, topic, existing.get(topic.name))
  const brokers = (await describeCluster(cluster, timeoutMs)).brokers.filter(({ fenced }) => !fenced).length
  const missing = job.topics.filter(({ name }) => !existing.has(name))
  const reduced = missing.filter(({ replicas }) => replicas > brokers).length
  if (reduced > 0)
    job.warn(
      `the replication factor of ${plural(reduced, 'topic')} is lowered to ${brokers}, the number of live brokers.`,
    )
  while (missing.length > 0) {
    const created = missing.splice(0, topicsPerCreation).map((topic) => ({
      name: topic.name,
      partitions: topic.partitions.length,
      replicationFactor: Math.min(topic.replicas, brokers),
      configs: configsOf(topic),
    }))
    for (const { name, error } of await createTopics(cluster, created, timeoutMs, isDryRun))
      if (error !== undefined) throw failureOf(error, name)
  }
  for (const topic of job.topics.filter(({ name }) => existing.has(name))) {
    const changes = Object.entries(configsOf(topic)).map(([name, value]) => ({ name, value }))
    await alterConfigs(cluster, { type: 'topic', name: topic.name }, changes, timeoutMs, isDryRun)
    // A producer may have written to the topic just before it was reserved.
    await requireUsable(job, topic, existing.get(topic.name)).catch(async (error: unknown) => {
      if (!isDryRun) await releaseTopics({ ...job, topics: [topic] })
      throw error
    })
  }
}

/**
 * Throws Failure for an existing topic that cannot be restored into. The topic must be left from an interrupted run of
 * the same restore, or must never have had a record.
 */
async function requireUsable(
  { cluster, timeoutMs }: RestoreJob,
  { name, partitions, restoreId }: RestoredTopic,
  existing: ExportedTopic | undefined,
): Promise<void> {
  if (existing === undefined || existing.configs[restoringConfig] === restoreId) return
  const conflict = (problem: string): Failure =>
    new Failure(exit.conflict, `topic "${name}" ${problem}.`, {
      advice: 'Delete it, choose another name with --rename, or select other topics with --topic.',
    })
  if (existing.configs[restoringConfig]) throw conflict('is reserved for another restore')
  if (existing.leaders.length !== partitions.length)
    throw conflict(
      `already exists with ${plural(existing.leaders.length, 'partition')} instead of ${partitions.length}`,
    )
  const all = partitions.map((_, partition) => ({ topic: name, partition }))
  if ((await wholeRanges(cluster, all, timeoutMs, 'readUncommitted')).some(({ to }) => to > 0))
    throw conflict('has already been written to')
}

/** Opens all topics for producers in a single request, so that a restore is either finished or can be resumed. */
export async function releaseTopics({ cluster, timeoutMs, topics }: RestoreJob): Promise<void> {
  const configs = [{ name: restoringConfig, value: null, configOperation: deleteOperation }]
  const resources = topics.map(({ name }) => ({ resourceType: topicResource, resourceName: name, configs }))
  await retryChange(cluster, timeoutMs, async (connection) => {
    const { responses } = await connection.request(incrementalAlterConfigs, { resources, validateOnly: false })
    for (const { errorCode, errorMessage, resourceName: topic } of responses)
      checkCode(errorCode, connection.address, errorMessage, { operation: 'alterConfigs', topic })
  })
  // A broker catches up with the controller before it describes the cluster, so producers can start right after this.
  await askEveryBroker(cluster, async (connection) => [
    await connection.request(metadata, { topics: [], allowAutoTopicCreation: false }),
  ])
}
