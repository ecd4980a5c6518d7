/** Reserves the topics of a restore with the config `samsa.restoring`, and releases them at its end. */
import { retryChange } from '../../../client/admin/changes.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { askEveryBroker } from '../../../client/admin/every-broker.ts'
import { createTopics, describeCluster } from '../../../client/admin/topics.ts'
import { wholeRanges } from '../../../client/consumer/ranges.ts'
import { checkCode } from '../../../client/errors.ts'
import { type Configs, type ExportedMetadata, type ExportedTopic, restoringConfig } from '../../../common/backup.ts'
import { plural } from '../../../common/quantities.ts'
import { metadata } from '../../../protocol/schemas/03-metadata.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import { exit, Failure, failureOf } from '../../common/failure.ts'
import { configDeltas } from './config-deltas.ts'
import type { RestoredTopic, RestoreJob } from './job.ts'

const topicsPerCreation = 50
const [topicResource, deleteOperation] = [2, 1]

/** A topic that a restore creates or fills. */
export interface PlannedTopic {
  readonly topic: RestoredTopic
  /** The replication factor in the target cluster. */
  readonly replicas: number
  readonly existing: ExportedTopic | undefined
}

/** Checks that all topics can be restored, without changing the cluster. Throws Failure. */
export async function planTopics(job: RestoreJob, target: ExportedMetadata): Promise<readonly PlannedTopic[]> {
  const byName = new Map(target.topics.map((topic) => [topic.name, topic]))
  const brokers = (await describeCluster(job.cluster, job.timeoutMs)).brokers.filter(({ fenced }) => !fenced).length
  const planned = job.topics.map((topic) => {
    const existing = byName.get(topic.name)
    return { topic, existing, replicas: existing?.replicas ?? Math.min(topic.replicas, brokers) }
  })
  for (const { topic, existing } of planned) await requireUsable(job, topic, existing)
  const reduced = planned.filter(({ topic, existing, replicas }) => existing === undefined && replicas < topic.replicas)
  if (reduced.length > 0)
    job.warn(
      `the replication factor of ${plural(reduced.length, 'topic')} is lowered to ${brokers}, the number of live brokers.`,
    )
  await configureTopics(job, planned, 'validate')
  return planned
}

/** Creates the missing topics, and reserves the existing ones. Throws Failure. */
export async function reserveTopics(job: RestoreJob, planned: readonly PlannedTopic[]): Promise<void> {
  await configureTopics(job, planned, 'apply')
  // A producer may have written to a topic just before it was reserved.
  for (const { topic, existing } of planned)
    await requireUsable(job, topic, existing).catch(async (error: unknown) => {
      const taken = planned.filter((other) => other.existing !== undefined && !other.existing.configs[restoringConfig])
      await releaseTopics({ ...job, topics: taken.map((other) => other.topic) })
      throw error
    })
}

async function configureTopics(
  { cluster, timeoutMs }: RestoreJob,
  planned: readonly PlannedTopic[],
  mode: 'validate' | 'apply',
): Promise<void> {
  const configsOf = ({ configs, restoreId }: RestoredTopic): Configs => ({ ...configs, [restoringConfig]: restoreId })
  const missing = planned.filter(({ existing }) => existing === undefined)
  while (missing.length > 0) {
    const created = missing.splice(0, topicsPerCreation).map(({ topic, replicas }) => ({
      name: topic.name,
      partitions: topic.partitions.length,
      replicationFactor: replicas,
      configs: configsOf(topic),
    }))
    for (const { name, error } of await createTopics(cluster, created, timeoutMs, mode === 'validate'))
      if (error !== undefined) throw failureOf(error, name)
  }
  for (const { topic } of planned.filter(({ existing }) => existing !== undefined)) {
    const changes = configDeltas(configsOf(topic))
    await alterConfigs(cluster, { type: 'topic', name: topic.name }, changes, timeoutMs, mode === 'validate')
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
  if (existing.configs[restoringConfig])
    throw conflict(`is reserved for another restore (topic id ${existing.configs[restoringConfig]})`)
  if (existing.leaders.length !== partitions.length)
    throw conflict(
      `already exists with ${plural(existing.leaders.length, 'partition')} instead of ${partitions.length}`,
    )
  const all = partitions.map((_, partition) => ({ topic: name, partition }))
  if ((await wholeRanges(cluster, all, timeoutMs, 'readUncommitted')).some(({ to }) => to > 0))
    throw conflict('has already been written to')
}

/** Opens all topics for producers in a single request, so that a restore is either finished or can be resumed. */
export async function releaseTopics({
  cluster,
  timeoutMs,
  topics,
}: Pick<RestoreJob, 'cluster' | 'timeoutMs'> & {
  readonly topics: readonly { readonly name: string }[]
}): Promise<void> {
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
