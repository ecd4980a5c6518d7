/** Creates a program's repartition and changelog topics. */
import type { Millis } from '../../../common/ids.ts'
import { describeTopicsConfigs } from '../../../client/admin/configs.ts'
import { createTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { ResponseError } from '../../../client/errors.ts'
import { versionsStore } from '../core/row-versions.ts'
import type { InternalTopic, Plan } from '../core/types.ts'
import { internalTopic, outputTopics } from '../plan.ts'

const timeoutMs: Millis = 30_000

const configs = {
  // Repartition topics have no time-based retention, because their records are deleted once they are processed.
  repartition: { 'cleanup.policy': 'delete', 'retention.ms': '-1' },
  changelog: { 'cleanup.policy': 'compact' },
  table: { 'cleanup.policy': 'compact' },
} as const

/** Returns the changelogs of the row versions of joined tables. They are empty until a table has rows. */
export function versionTopics({ program, parts }: Plan): readonly string[] {
  const tables = parts.flatMap(({ stores }) => stores.filter(({ isJoined }) => isJoined))
  return tables.map(({ name }) => internalTopic(program, versionsStore(name), 'changelog'))
}

/** Creates the internal topics, and returns the plan with the limits of all topics. Throws KafkaError. */
export async function prepareTopics(cluster: Cluster, plan: Plan, warn: (text: string) => void): Promise<Plan> {
  const optional = versionTopics(plan)
  const denied = new Set<string>()
  await createInternalTopics(
    cluster,
    plan.topics.filter(({ name }) => !optional.includes(name)),
  )
  // A program that ran with version 0.6 did not need these topics, so it must also run without permission for them.
  for (const topic of plan.topics.filter(({ name }) => optional.includes(name)))
    await createInternalTopics(cluster, [topic]).catch((error: unknown) => {
      if (!(error instanceof ResponseError) || !/AUTHORIZATION_FAILED|POLICY_VIOLATION/.test(error.error)) throw error
      denied.add(topic.name)
      warn(
        `Warning: topic "${topic.name}" cannot be created (${error.error}), so joins use the table's latest rows instead of the rows of each record's time. Allow the program to create, read and write that topic.`,
      )
    })
  const topics = plan.topics.filter(({ name }) => !denied.has(name))
  const parts = plan.parts.map((part) => ({
    ...part,
    stores: part.stores.filter(({ changelog }) => !denied.has(changelog)),
  }))
  const written = new Set([...topics.map(({ name }) => name), ...outputTopics(plan)])
  const names = ['max.message.bytes', 'message.timestamp.after.max.ms', 'message.timestamp.type']
  const [maxRecordBytes, maxAheadMs] = [new Map<string, number>(), new Map<string, number>()]
  for (const [topic, own] of await describeTopicsConfigs(cluster, [...written], names, timeoutMs)) {
    const [bytes, aheadMs, type] = names.map((wanted) => own.find(({ name }) => name === wanted)?.value)
    maxRecordBytes.set(topic, Number(bytes ?? Infinity))
    const isChangelog = topics.some(({ name, kind }) => name === topic && kind === 'changelog')
    if (!isChangelog && type !== 'LogAppendTime' && topic !== plan.errorTopic)
      maxAheadMs.set(topic, Number(aheadMs ?? Infinity))
  }
  return { ...plan, topics, parts, maxRecordBytes, maxAheadMs }
}

/** Creates the missing topics. Throws if creation fails or an existing topic has the wrong partition count. */
async function createInternalTopics(cluster: Cluster, topics: readonly InternalTopic[]): Promise<void> {
  if (topics.length === 0) return
  const newTopics = topics.map(({ name, kind, partitions }) => ({
    name,
    partitions,
    replicationFactor: -1,
    configs: configs[kind],
  }))
  for (const { name, error } of await createTopics(cluster, newTopics, timeoutMs)) {
    if (error === undefined) continue
    if (error.error !== 'TOPIC_ALREADY_EXISTS') throw error
    const { partitions } = await cluster.retryTopic(timeoutMs, () => cluster.topic(name))
    const count = topics.find((topic) => topic.name === name)?.partitions
    if (count !== partitions.length)
      throw new ResponseError(
        'INVALID_PARTITIONS',
        '',
        `Topic "${name}" has ${partitions.length} partitions, but the program now needs ${count}. Its input topics have changed, so the records of one key may be in several partitions. Repartition them with keyBy, and start over with "samsa stream reset".`,
      )
  }
}
