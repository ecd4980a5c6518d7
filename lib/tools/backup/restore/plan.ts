/** Determines every change of a restore before the first one is made. A restore executes its plan, and nothing else. */
import type { ExportedMetadata } from '../../../common/backup.ts'
import { plural } from '../../../common/quantities.ts'
import { schemasTopic } from '../../../common/topic-names.ts'
import { exportMetadata } from '../cut.ts'
import { transactionsTopic } from '../gaps.ts'
import { type Gap, gapsOf } from '../manifest.ts'
import { topicSettings, type TopicSettings } from '../topic-settings.ts'
import { requireObjects } from './batches.ts'
import { type PlannedGroup, planGroups } from './groups.ts'
import type { RestoredTopic, RestoreJob } from './job.ts'
import { countExpired } from './retention.ts'
import { planSettings, type SettingsPlan } from './settings-plan.ts'
import { type PlannedTopic, planTopics } from './topics.ts'
import { compareSchemas } from './schemas.ts'

/** The changes of a restore. */
export interface RestorePlan {
  readonly topics: readonly PlannedTopic[]
  readonly groups: readonly PlannedGroup[]
  readonly settings: SettingsPlan
  /** The gaps of the backup that affect this restore, with the original names of their topics. */
  readonly gaps: readonly Gap[]
  /** An upper bound for the records of each topic that retention will delete right after the restore. */
  readonly expiredRecords: ReadonlyMap<string, number>
  /** The number of schema ids to skip, because clients may still use ids that were assigned after the backup. */
  readonly skippedSchemaIds: number
}

const skippedSchemaIds = 1000
const maxNamedTopics = 5

/** Plans a restore, and warns about everything that it leaves out. Throws Failure, ResponseError and ClientError. */
export async function planRestore(job: RestoreJob): Promise<RestorePlan> {
  await requireObjects(job)
  const target = await exportMetadata(job.cluster, job.timeoutMs)
  const topics = await planTopics(job, target)
  const settings = await planSettings(job, target)
  const changed = Object.fromEntries(settings.clusterConfigs.map(({ name, value }) => [name, value]))
  const existing = new Map(target.topics.map(({ name, configs }) => [name, configs]))
  const settingsOf = ({ name, configs }: RestoredTopic): TopicSettings =>
    topicSettings({ ...existing.get(name), ...configs }, target, changed)
  warnOfLowerMinIsr(job, target, topics, settingsOf)
  const expiredRecords = await countExpired(job, settingsOf)
  for (const [name, records] of expiredRecords)
    job.warn(
      `retention will delete up to ${plural(records, 'old record')} of "${name}". To keep them, restore with --config retention.ms=-1 --config retention.bytes=-1.`,
    )
  await compareSchemas(job)
  const hasSchemas = job.topics.some(({ name }) => name === schemasTopic)
  return {
    topics,
    groups: planGroups(job),
    settings,
    gaps: relevantGaps(job),
    expiredRecords,
    skippedSchemaIds: hasSchemas ? skippedSchemaIds : 0,
  }
}

function relevantGaps({ manifest, topics, includesGroups }: RestoreJob): readonly Gap[] {
  if (topics.length === 0) return []
  const restored = new Map(topics.map(({ originalName, partitions }) => [originalName, partitions]))
  // A gap beyond a point in time matters only because it can hide the rest of a transaction.
  const inTopics = gapsOf({ topics: manifest.topics }).filter(({ topic, partition, from }) => {
    const end = restored.get(topic)?.[partition]?.endOffset
    return end !== undefined && (from <= end || manifest.hasTransactions === true)
  })
  const internal = (manifest.internalGaps ?? []).filter(({ topic }) => includesGroups || topic === transactionsTopic)
  return [...inTopics, ...internal]
}

/** Warns about topics whose writes will need fewer replicas than they did in the backup, or than the target demands. */
function warnOfLowerMinIsr(
  { manifest, warn }: RestoreJob,
  target: ExportedMetadata,
  topics: readonly PlannedTopic[],
  settingsOf: (topic: RestoredTopic) => TopicSettings,
): void {
  const originals = new Map(manifest.topics.map(({ name, configs }) => [name, configs]))
  const lowered = topics.flatMap(({ topic, replicas, existing }) => {
    const saved = topicSettings(originals.get(topic.originalName) ?? {}, manifest).minInSyncReplicas
    const current = topicSettings(existing?.configs ?? {}, target).minInSyncReplicas
    const expected = Math.max(Math.min(saved, topic.replicas), current)
    const actual = Math.min(settingsOf(topic).minInSyncReplicas, replicas)
    return actual < expected ? [`"${topic.name}" (${actual} instead of ${expected})`] : []
  })
  if (lowered.length === 0) return
  const more = lowered.length > maxNamedTopics ? ` and ${plural(lowered.length - maxNamedTopics, 'other topic')}` : ''
  warn(
    `the effective min.insync.replicas is lower than in the backup or in this cluster for ${lowered.slice(0, maxNamedTopics).join(', ')}${more}. Check the configs and replicas of these topics after the restore.`,
  )
}
