/** `samsa topic alter` */
import type { ConfigChange } from '../../../client/admin/configs.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { plural } from '../../../common/quantities.ts'
import { runChange, type Stage } from '../../common/change.ts'
import { type Failure, usageFailure } from '../../common/failure.ts'
import { executePlan, planFor } from '../../topic-changes/apply.ts'
import { replicaStage } from '../../topic-changes/replica-stage.ts'
import { configStage, partitionStage } from '../../topic-changes/stages.ts'
import { confirm } from '../shared/confirm.ts'
import { modeOf, showPreview } from '../shared/dry-run.ts'
import { print, printJson, say } from '../shared/output.ts'
import { readBackConfigs } from '../shared/stored-configs.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import type { TopicAlterFlags } from './flags.ts'
import { replicationFactorOf, topicJson } from './format.ts'
import { warnOfMinIsr } from './warnings.ts'
import { selectTopics } from './selection.ts'

/** Adds partitions to topics, and changes their replication factor and configs. */
export async function topicAlter(words: readonly string[], flags: TopicAlterFlags): Promise<number> {
  if ((flags.partitions ?? flags.replicationFactor ?? flags.config) === undefined)
    throw usageFailure(
      'there is nothing to change.',
      'Use --partitions N (the new total), --replication-factor N or --config KEY=VALUE.',
    )
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { names, matched, incomplete } = await selectTopics(cluster, words, flags, timeoutMs)
    if (flags.dryRun !== true && flags.yes !== true && matched.length > 0)
      await confirm(
        `alter ${plural(matched.length, 'topic')}: ${matched.join(', ')}`,
        'Add --yes to alter them.',
        flags,
      )
    const before = await topicsByName(cluster, names, timeoutMs)
    const rejected = await runChange(stagesOf(cluster, [...before.values()], flags, timeoutMs), modeOf(flags))
    const altered = names.filter((name) => !rejected.has(name))
    const requested = { replicas: flags.replicationFactor, configs: Object.fromEntries(flags.config ?? []) }
    await warnOfMinIsr(
      cluster,
      altered.map((name) => ({ name, ...requested })),
      timeoutMs,
    )
    if (flags.dryRun === true) {
      const would = altered.flatMap((name) => previewOf(name, before.get(name), flags))
      showPreview({ json: { topics: altered, incomplete }, would, notChecked: [] }, flags)
      return reportFailures([...rejected.values()], flags)
    }
    const unfinished = await awaitReplicas(cluster, altered, flags, timeoutMs)
    const after = await topicsByName(cluster, altered, timeoutMs)
    const topics = altered.flatMap((name) => after.get(name) ?? [])
    for (const topic of topics) {
      const configs = await readBackConfigs(cluster, { type: 'topic', name: topic.name }, configsOf(flags), timeoutMs)
      const isMoving = !flags.wait || unfinished.some(({ resource }) => resource === topic.name)
      const factor = flags.replicationFactor
      const state = [
        plural(topic.partitions.length, 'partition'),
        factor === undefined
          ? []
          : isMoving
            ? `changing to ${plural(factor, 'replica')}`
            : plural(replicationFactorOf(topic), 'replica'),
        configs.map(({ name, value }) => `${name}=${value}`),
      ]
      if (flags.json !== true) print(`Altered topic "${topic.name}": ${state.flat().join(', ')}.`)
    }
    if (flags.json === true) printJson({ topics: topics.map(topicJson), incomplete })
    return reportFailures([...rejected.values(), ...unfinished], flags)
  })
}

async function topicsByName(
  cluster: Cluster,
  names: readonly string[],
  timeoutMs: number,
): Promise<ReadonlyMap<string, TopicInfo>> {
  if (names.length === 0) return new Map()
  const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
  return new Map(topics.map((topic) => [topic.name, topic]))
}

function configsOf({ config = [] }: TopicAlterFlags): readonly ConfigChange[] {
  return config.map(([name, value]) => ({ name, value }))
}

function stagesOf(
  cluster: Cluster,
  topics: readonly TopicInfo[],
  flags: TopicAlterFlags,
  timeoutMs: number,
): readonly Stage[] {
  const { partitions: count, replicationFactor: factor, config } = flags
  const grown = topics.flatMap(({ name, partitions: { length: from } }) =>
    count === undefined || count === from ? [] : { name, from, count },
  )
  // Replicas are planned for all topics together, so a missing topic gets a stage in which it fails alone.
  const groups = [
    topics.flatMap(({ name, error }) => (error === 'NONE' ? name : [])),
    ...topics.flatMap(({ name, error }) => (error === 'NONE' ? [] : [[name]])),
  ]
  return [
    configStage(
      cluster,
      new Map(config === undefined ? [] : topics.map(({ name }) => [name, configsOf(flags)])),
      timeoutMs,
    ),
    partitionStage(cluster, grown, timeoutMs),
    ...(factor === undefined ? [] : groups.map((names) => replicaStage(cluster, names, factor, timeoutMs))),
  ]
}

function previewOf(
  name: string,
  topic: TopicInfo | undefined,
  { partitions, replicationFactor: factor, config = [] }: TopicAlterFlags,
): readonly string[] {
  const now = topic?.partitions.length
  const other = topic?.partitions.find(({ replicas }) => replicas.length !== (factor ?? replicas.length))
  const changes = [
    partitions === undefined || partitions === now ? [] : `${now} to ${partitions} partitions`,
    other === undefined ? [] : `${other.replicas.length} to ${factor} replicas`,
    config.map(([key, value]) => `${key}=${value}`),
  ].flat()
  return changes.length === 0 ? [] : [`alter topic "${name}": ${changes.join(', ')}.`]
}

/** Waits for the new replication factor, as `topic apply` does. Returns a failure for each topic without progress. */
async function awaitReplicas(
  cluster: Cluster,
  names: readonly string[],
  { replicationFactor: replicas, wait }: TopicAlterFlags,
  timeoutMs: number,
): Promise<readonly Failure[]> {
  if (replicas === undefined || !wait || names.length === 0) return []
  const declared = names.map((name) => ({ name, replicas, partitions: undefined, configs: {}, isAbsent: false }))
  const plan = await planFor(cluster, declared, { wait }, timeoutMs)
  if (plan.awaited.length > 0) say('Waiting for the new replicas; "samsa reassign status" shows the progress.')
  return (await executePlan(cluster, declared, plan, timeoutMs, false)).map(({ failure }) => failure)
}
