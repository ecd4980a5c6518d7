/** `samsa topic create|list` */
import type { TopicCreateFlags } from './flags.ts'
import type { TopicListFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { untilWritable } from '../../common/writable-topics.ts'
import { failureOf, kafkaErrorOf, type Failure } from '../../common/failure.ts'
import { duration, plural } from '../../../common/quantities.ts'
import { showPreview, modeOf } from '../shared/dry-run.ts'
import { print, printJson, say, table } from '../shared/output.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { errorsJson, noTopicsText, replicationFactorOf, topicJson } from './format.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { runChange } from '../../common/change.ts'
import { creationStage } from '../../topic-changes/stages.ts'
import { warnOfDifferences, warnOfMinIsr } from './warnings.ts'
import { regexOf } from './selection.ts'
import { viewTopics } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'
import { ResponseError } from '../../../client/errors.ts'
import { existingTopics } from '../../common/existing-topics.ts'

/** Creates topics, and waits until they are writable. */
export async function topicCreate(names: readonly string[], flags: TopicCreateFlags): Promise<number> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const configs = Object.fromEntries(flags.config ?? [])
    const partitions = flags.partitions ?? -1
    const replicationFactor = flags.replicationFactor ?? -1
    const assignments = flags.replicaAssignment
    const settings = { partitions, replicationFactor, configs, ...(assignments && { assignments }) }
    const requested = names.map((name) => ({ name, ...settings }))
    const rejected = await runChange([creationStage(cluster, requested, timeoutMs)], modeOf(flags))
    const unexpected = new Map(
      [...rejected].filter(
        ([, failure]) => flags.ifNotExists !== true || kafkaErrorOf(failure) !== 'TOPIC_ALREADY_EXISTS',
      ),
    )
    const errors = errorsJson([...unexpected])
    const failures = await Promise.all(
      Array.from(unexpected, ([name, failure]) => createFailure(cluster, name, failure, flags)),
    )
    const created = new Set(names.filter((name) => !rejected.has(name)))
    const replicas = flags.replicationFactor ?? assignments?.[0]?.length
    if (flags.config !== undefined)
      await warnOfMinIsr(
        cluster,
        Array.from(created, (name) => ({ name, replicas, configs })),
        timeoutMs,
      )
    const kept = names.filter((name) => !created.has(name) && !unexpected.has(name))
    if (flags.dryRun === true) {
      if (kept.length > 0)
        await warnOfDifferences(cluster, await existingTopics(cluster, kept, timeoutMs), settings, timeoutMs)
      const would = Array.from(created, (name) => `create topic "${name}".`)
      showPreview({ json: { topics: [...created], errors }, would, notChecked: [] }, flags)
      return reportFailures(failures, flags)
    }
    const existing = names.filter((name) => !unexpected.has(name))
    const topics = await untilWritable(cluster, new Map(existing.map((name) => [name, 1])), timeoutMs).catch(
      (error: unknown) => {
        if (!(error instanceof ResponseError) || error.error !== 'LEADER_NOT_AVAILABLE') throw error
        // One offline topic must not hide the creation of the others.
        failures.push(failureOf(error).with({ resource: error.about.topic }))
        return existingTopics(cluster, existing, timeoutMs)
      },
    )
    await warnOfDifferences(
      cluster,
      topics.filter(({ name }) => !created.has(name)),
      settings,
      timeoutMs,
    )
    if (flags.json === true) {
      const topicList = topics.map((topic) => ({ ...topicJson(topic), created: created.has(topic.name) }))
      printJson({ topics: topicList, errors })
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
    return reportFailures(failures, flags)
  })
}

async function createFailure(
  cluster: Cluster,
  name: string,
  failure: Failure,
  flags: TopicCreateFlags,
): Promise<Failure> {
  if (kafkaErrorOf(failure) === 'INVALID_REPLICATION_FACTOR') {
    const alive = (await cluster.metadata([])).brokers.map(({ id }) => id)
    const replicationFactor = flags.replicationFactor
    if (replicationFactor !== undefined && replicationFactor > alive.length) {
      const brokers =
        alive.length === 1
          ? `1 broker is alive (${alive.join()})`
          : `${alive.length} brokers are alive (${alive.join(', ')})`
      return failure.with({
        message: `topic "${name}" needs ${replicationFactor} replicas, but ${brokers}.`,
        advice: `Start more nodes, or use --replication-factor ${alive.length}.`,
      })
    }
  }
  return failure
}

/** Lists all topics, or those that match any of the patterns. */
export async function topicList(patterns: readonly string[], flags: TopicListFlags): Promise<void> {
  return withCluster(flags, async (cluster, timeoutMs) => {
    const { visible, gap } = await viewTopics(cluster, flags.internal === true ? 'topics' : 'userTopics', timeoutMs)
    const expressions = (patterns.length === 0 ? ['*'] : patterns).map(regexOf)
    const matching = visible
      .filter((topic) => flags.internal === true || !isHiddenTopic(topic))
      .filter(({ name }) => expressions.some((expression) => expression.test(name)))
      .sort(byName)
    const { unused: shown = matching, observedMs } =
      flags.unused === undefined
        ? {}
        : await (await import('./users.ts')).unusedTopics(cluster, matching, flags.unused, timeoutMs)
    if (observedMs !== undefined) say(`All brokers have observed their clients for the last ${duration(observedMs)}.`)
    // The message for an empty table already mentions the permissions.
    if (gap?.kind === 'hidden' || shown.length + patterns.length > 0 || (flags.json ?? flags.quiet)) noteGap(gap)
    if (flags.json === true) printJson({ topics: shown.map(topicJson), observedMs, incomplete: gap?.message })
    else if (flags.quiet === true) for (const { name } of shown) print(name)
    else if (shown.length === 0)
      say(patterns.length > 0 || observedMs !== undefined ? 'No topic matches.' : noTopicsText(gap?.message))
    else
      print(
        table(
          ['TOPIC', 'PARTITIONS', 'REPLICAS'],
          shown.map((topic) => [topic.name, topic.partitions.length, replicationFactorOf(topic)]),
        ),
      )
  })
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1
}
