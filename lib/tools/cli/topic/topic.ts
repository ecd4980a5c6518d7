/** `samsa topic create|list|alter` */
import type { TopicCreateFlags } from './flags.ts'
import type { TopicListFlags } from './flags.ts'
import type { TopicAlterFlags } from './flags.ts'
import { type Outcome, throwError } from '../../../client/admin/changes.ts'
import { alterConfigs } from '../../../client/admin/configs.ts'
import { createPartitions, createTopics } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { untilWritable } from '../../common/writable-topics.ts'
import { exit, Failure, failureOf, protocolError, usageFailure } from '../../common/failure.ts'
import { plural } from '../../../common/quantities.ts'
import { showPreview } from '../shared/dry-run.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { errorsJson, noTopicsText, replicationFactorOf, topicJson } from './format.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { rejectKafkaPatterns } from '../shared/kafka-tools.ts'

/** Creates topics, and waits until they are writable. */
export async function topicCreate(names: readonly string[], flags: TopicCreateFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const configs = Object.fromEntries(flags.config ?? [])
    const partitions = flags.partitions ?? -1
    const replicationFactor = flags.replicationFactor ?? -1
    const requested = names.map((name) => ({ name, partitions, replicationFactor, configs }))
    const outcomes = await createTopics(cluster, requested, timeoutMs, flags.dryRun)
    const existing = outcomes.filter(
      ({ error }) => error === undefined || (flags.ifNotExists === true && error.error === 'TOPIC_ALREADY_EXISTS'),
    )
    if (flags.dryRun === true) {
      const valid = outcomes.filter(({ error }) => error === undefined).map(({ name }) => name)
      const would = valid.map((name) => `create topic "${name}".`)
      showPreview({ json: { topics: valid, errors: errorsJson(outcomes, existing) }, would, notChecked: [] }, flags)
      return reportFailures(await failuresOf(cluster, outcomes, existing, flags), flags)
    }
    const topics = await untilWritable(cluster, new Map(existing.map(({ name }) => [name, 1])), timeoutMs)
    const created = new Set(outcomes.filter(({ error }) => error === undefined).map(({ name }) => name))
    if (flags.json === true) {
      const topicList = topics.map((topic) => ({ ...topicJson(topic), created: created.has(topic.name) }))
      printJson({ topics: topicList, errors: errorsJson(outcomes, existing) })
    } else {
      for (const topic of topics) {
        const shape = `${plural(topic.partitions.length, 'partition')}, ${plural(replicationFactorOf(topic), 'replica')}`
        print(
          created.has(topic.name)
            ? `Created topic "${topic.name}": ${shape}.`
            : `Topic "${topic.name}" already exists: ${shape}.`,
        )
      }
    }
    return reportFailures(await failuresOf(cluster, outcomes, existing, flags), flags)
  })
}

function failuresOf(
  cluster: Cluster,
  outcomes: readonly Outcome<unknown>[],
  expected: readonly Outcome<unknown>[],
  flags: TopicCreateFlags,
): Promise<readonly Failure[]> {
  const failures = outcomes.filter((outcome) => !expected.includes(outcome))
  return Promise.all(failures.map((outcome) => createFailure(cluster, outcome, flags)))
}

async function createFailure(
  cluster: Cluster,
  { name, error }: Outcome<unknown>,
  flags: TopicCreateFlags,
): Promise<Failure> {
  if (error?.error === 'INVALID_REPLICATION_FACTOR') {
    const alive = (await cluster.metadata([])).brokers.map(({ id }) => id)
    const replicationFactor = flags.replicationFactor
    if (replicationFactor !== undefined && replicationFactor > alive.length) {
      const brokers =
        alive.length === 1
          ? `1 broker is alive (${alive.join()})`
          : `${alive.length} brokers are alive (${alive.join(', ')})`
      const detail = protocolError(error)
      return new Failure(exit.failed, `topic "${name}" needs ${replicationFactor} replicas, but ${brokers}.`, {
        advice: `Start more nodes, or use --replication-factor ${alive.length}.`,
        detail,
      })
    }
  }
  return failureOf(error, name)
}

/** Lists topics. */
export async function topicList(flags: TopicListFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { topics } = await cluster.retry(timeoutMs, () => cluster.metadata(null))
    const shown = topics.filter((topic) => flags.internal === true || !isHiddenTopic(topic)).sort(byName)
    if (flags.json === true) printJson({ topics: shown.map(topicJson) })
    else if (flags.quiet === true) for (const { name } of shown) print(name)
    else if (shown.length === 0) say(noTopicsText(flags))
    else
      print(
        table(
          ['TOPIC', 'PARTITIONS', 'REPLICAS'],
          shown.map((topic) => [topic.name, topic.partitions.length, replicationFactorOf(topic)]),
        ),
      )
  })
}

/** Adds partitions to topics, or sets configs. */
export async function topicAlter(names: readonly string[], flags: TopicAlterFlags): Promise<number> {
  const { partitions, config = [] } = flags
  if (partitions === undefined && config.length === 0)
    throw usageFailure(
      'there is nothing to change.',
      'Use --partitions N (the new total), --config KEY=VALUE, or both.',
    )
  return withCluster(flags, async (cluster, timeoutMs) => {
    if (flags.kafkaNames === true) await rejectKafkaPatterns(names, cluster, timeoutMs)
    const failures: Failure[] = []
    const altered: string[] = []
    const { topics: before } = await cluster.retry(timeoutMs, () => cluster.metadata(names))
    for (const name of names) {
      try {
        // Skip a topic that already has the requested count, so that the command is idempotent.
        const hasRequestedCount = before.some((topic) => topic.name === name && topic.partitions.length === partitions)
        if (partitions !== undefined && !hasRequestedCount)
          throwError(await createPartitions(cluster, [{ name, count: partitions }], timeoutMs, flags.dryRun))
        if (config.length > 0)
          await alterConfigs(
            cluster,
            { type: 'topic', name },
            config.map(([key, value]) => ({ name: key, value })),
            timeoutMs,
            flags.dryRun,
          )
        altered.push(name)
      } catch (error) {
        failures.push(failureOf(error, name))
      }
    }
    if (flags.dryRun === true) {
      const would = altered.flatMap((name) => {
        const now = before.find((topic) => topic.name === name)?.partitions.length
        const growth = partitions === undefined || partitions === now ? [] : [`${now} to ${partitions} partitions`]
        const changes = [...growth, ...config.map(([key, value]) => `${key}=${value}`)]
        return changes.length === 0 ? [] : `alter topic "${name}": ${changes.join(', ')}.`
      })
      showPreview({ json: { topics: altered }, would, notChecked: [] }, flags)
      return reportFailures(failures, flags)
    }
    const topics = await untilWritable(cluster, new Map(altered.map((name) => [name, partitions ?? 1])), timeoutMs)
    if (flags.json === true) printJson({ topics: topics.map(topicJson) })
    else {
      const set = config.map(([key, value]) => `, ${key}=${value}`).join('')
      for (const { name, partitions: now } of topics)
        print(`Altered topic "${name}": ${plural(partitions ?? now.length, 'partition')}${set}.`)
    }
    return reportFailures(failures, flags)
  })
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1
}
