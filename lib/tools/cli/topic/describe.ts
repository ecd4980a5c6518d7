/** `samsa topic describe` */
import type { TopicDescribeFlags } from './flags.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { describeConfigs } from '../../../client/admin/configs.ts'
import { ResponseError, isTransient } from '../../../client/errors.ts'
import { earliestTimestamp, latestTimestamp, offsetsOfLeader } from '../../../client/admin/offsets.ts'
import { describeTopics, type TopicDescription } from '../../../client/admin/partitions.ts'
import { replicaSizes } from '../../../client/admin/log-dirs.ts'
import { type Reassignment, reassignmentsIfSupported } from '../../../client/admin/reassignments.ts'
import { partitionKey } from '../../../client/topic-partition.ts'
import { reportFailures, withCluster } from '../shared/with-cluster.ts'
import { failureOf } from '../../common/failure.ts'
import { bytes, plural } from '../../../common/quantities.ts'
import { print, printJson, say, styled, table } from '../shared/output.ts'

import { type PartitionProblems, problemsOf } from '../../../common/partition-problems.ts'
import { noTopicsText, topicJson } from './format.ts'
import { isHiddenTopic } from '../../../common/topic-names.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { noteGap } from '../shared/incomplete.ts'
import type { TopicUsers } from '../../../client/admin/clients.ts'
import { usersIfKnown, usersText } from './users.ts'
import { selectTopics } from './selection.ts'
import { noControllerFailure, quorumHealth } from '../shared/cluster-health.ts'

/** Shows some or all topics: partitions with leaders, replicas and offsets, and configs that are set. */
export async function topicDescribe(words: readonly string[], flags: TopicDescribeFlags): Promise<number> {
  const filters = (['underReplicated', 'offline', 'underMinIsr'] as const).filter((filter) => flags[filter] === true)
  const isFiltered = filters.length > 0
  return withCluster(flags, async (cluster, timeoutMs) => {
    const gap = words.length > 0 ? undefined : await topicsGap(cluster, isFiltered ? 'topics' : 'userTopics', timeoutMs)
    noteGap(gap)
    const { names, incomplete: hidden = gap?.message } = await selectTopics(cluster, words, flags, timeoutMs)
    const health = isFiltered ? await quorumHealth(cluster, 'recent', timeoutMs) : undefined
    const outage = health?.kind === 'noLeader' ? noControllerFailure(health.reason) : undefined
    const topics = await describeTopics(cluster, names.length === 0 ? null : names, timeoutMs)
    const order = names.length === 0 ? topics.map(({ name }) => name).sort() : names
    const selected = order.flatMap((name) =>
      topics.filter(
        (topic) =>
          topic.name === name && topic.error === 'NONE' && (names.length > 0 || isFiltered || !isHiddenTopic(topic)),
      ),
    )
    const reassigned = new Map(
      (await reassignmentsIfSupported(cluster, timeoutMs)).map((reassignment) => [
        partitionKey(reassignment),
        reassignment,
      ]),
    )
    const unresponsive = new Map<number, unknown>()
    const sizes = flags.sizes === true ? await sizesOf(cluster, selected, unresponsive, timeoutMs) : undefined
    const described: Described[] = []
    for (let index = 0; index < selected.length; index += batchSize) {
      const options = { filters, reassigned, unresponsive, sizes, timeoutMs }
      const shown = await Promise.all(
        selected.slice(index, index + batchSize).map((topic) => describe(cluster, topic, options)),
      )
      described.push(...shown.filter(({ partitionList }) => !isFiltered || partitionList.length > 0))
    }
    // The last known metadata can show that a problem exists, but not that there is none.
    if (outage !== undefined && described.length === 0) throw outage
    const stale = outage && `${outage.message} Further partitions may have problems.`
    if (stale !== undefined) say(`samsa: warning: ${stale}`)
    const incomplete = stale ?? hidden
    const users = isFiltered
      ? undefined
      : await usersIfKnown(
          cluster,
          described.map(({ name }) => name),
        )
    if (flags.json === true)
      printJson({ topics: described.map((topic) => ({ ...topic, users: users?.get(topic.name) })), incomplete })
    else if (described.length > 0)
      print(described.map((topic) => describedText(topic, users?.get(topic.name))).join('\n\n'))
    else if (names.length === 0 && !isFiltered) say(noTopicsText(incomplete))
    else if (selected.length > 0) say('No partition matches.')
    const missing = topics
      .filter(({ error }) => error !== 'NONE')
      .map(({ name, error }) => failureOf(new ResponseError(error, ''), name))
    return reportFailures([...missing, ...[...unresponsive.values()].map((error) => failureOf(error))], flags)
  })
}

/** The number of topics that are described concurrently. */
const batchSize = 20

type Described = Awaited<ReturnType<typeof describe>>

/** Timeout for a node to report offsets or sizes. The rest of the description does not depend on that node. */
const nodeTimeoutMs = 3000

interface DescribeOptions {
  /** Shows only partitions with one of these problems. If the list is empty, all partitions are shown. */
  readonly filters: readonly (keyof PartitionProblems)[]
  readonly reassigned: ReadonlyMap<string, Reassignment>
  /** The errors of nodes that did not respond, keyed by node id. */
  readonly unresponsive: Map<number, unknown>
  /** The replica sizes, or undefined without --sizes. */
  readonly sizes: Sizes | undefined
  readonly timeoutMs: number
}

async function describe(
  cluster: Cluster,
  topic: TopicDescription,
  { filters, reassigned, unresponsive, sizes, timeoutMs }: DescribeOptions,
) {
  const configs = await describeConfigs(cluster, { type: 'topic', name: topic.name }, timeoutMs)
  const minIsr = Number(configs.find(({ name }) => name === 'min.insync.replicas')?.value ?? 1)
  const reassignmentOf = (partition: number): Reassignment | undefined =>
    reassigned.get(partitionKey({ topic: topic.name, partition }))
  const partitions = topic.partitions.filter((info) => {
    const problems = problemsOf({ ...info, adding: reassignmentOf(info.partition)?.adding ?? [] }, minIsr)
    return filters.length === 0 || filters.some((problem) => problems[problem])
  })
  const led = partitions.filter(({ leader }) => leader >= 0)
  const offsetsAt = async (timestamp: number) => {
    const leaders = [...new Set(led.map(({ leader }) => leader))]
    const responses = await Promise.all(
      leaders.map(async (id) => {
        const queries = led
          .filter(({ leader }) => leader === id)
          .map(({ partition }) => ({ topic: topic.name, partition, timestamp }))
        try {
          return await offsetsOfLeader(cluster, queries, Math.min(timeoutMs, nodeTimeoutMs))
        } catch (error) {
          if (!isTransient(error)) throw error
          unresponsive.set(id, error)
          return []
        }
      }),
    )
    return responses.flat()
  }
  const [starts, ends] = await Promise.all([offsetsAt(earliestTimestamp), offsetsAt(latestTimestamp)])
  const set = configs.filter(({ source }) => source === 'topic')
  return {
    ...topicJson(topic),
    configs: Object.fromEntries(set.map(({ name, value }) => [name, value])),
    minInSyncReplicas: minIsr,
    partitionList: partitions.map(({ partition, leader, leaderEpoch, replicas, isr, elr, lastKnownElr, offline }) => ({
      partition,
      leader: leader < 0 ? null : leader,
      leaderEpoch,
      replicas,
      isr,
      elr,
      lastKnownElr,
      adding: reassignmentOf(partition)?.adding ?? [],
      removing: reassignmentOf(partition)?.removing ?? [],
      offline,
      startOffset: starts.find((info) => info.partition === partition)?.offset ?? null,
      endOffset: ends.find((info) => info.partition === partition)?.offset ?? null,
      ...(sizes === undefined
        ? {}
        : {
            sizes: replicas.map((node) => ({ node, bytes: sizes.get(sizeKey(topic.name, partition, node)) ?? null })),
          }),
    })),
  }
}

type Sizes = ReadonlyMap<string, number>

function sizeKey(topic: string, partition: number, node: number): string {
  return `${topic} ${partition} ${node}`
}

/** The sizes of all replicas, from the nodes that hold them. */
async function sizesOf(
  cluster: Cluster,
  topics: readonly TopicDescription[],
  unresponsive: Map<number, unknown>,
  timeoutMs: number,
): Promise<Sizes> {
  const nodes = [
    ...new Set(
      topics.flatMap(({ partitions }) =>
        partitions.flatMap(({ replicas, offline }) => replicas.filter((id) => !offline.includes(id))),
      ),
    ),
  ]
  const requested = topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partition }) => ({ topic: name, partition })),
  )
  const responses = await Promise.all(
    nodes.map(async (id) => {
      try {
        return await replicaSizes(cluster, id, requested, Math.min(timeoutMs, nodeTimeoutMs))
      } catch (error) {
        if (!isTransient(error)) throw error
        unresponsive.set(id, error)
        return []
      }
    }),
  )
  return new Map(
    responses.flat().map(({ topic, partition, nodeId, sizeBytes }) => [sizeKey(topic, partition, nodeId), sizeBytes]),
  )
}

function totalText({ partitionList }: Described): readonly string[] {
  const sizes = partitionList.flatMap((info) => info.sizes ?? [])
  if (partitionList.every((info) => info.sizes === undefined)) return []
  const total = sizes.reduce((sum, size) => sum + (size.bytes ?? 0), 0)
  const unknown = sizes.filter((size) => size.bytes === null).length
  return [`${bytes(total)} in ${plural(sizes.length, 'replica')}${unknown === 0 ? '' : `, ${unknown} of them unknown`}`]
}

function describedText(topic: Described, users: TopicUsers | undefined): string {
  const heading = [
    'PARTITION',
    'LEADER',
    'REPLICAS',
    'ISR',
    'ELR',
    'START',
    'END',
    ...(topic.partitionList.some((info) => info.sizes !== undefined) ? ['SIZES'] : []),
  ]
  const configs = Object.entries(topic.configs).map(([name, value]) => `${name}=${value ?? ''}`)
  const head = `${styled(topic.name, 'bold')}  ${plural(topic.partitions, 'partition')}, ${plural(topic.replicationFactor, 'replica')}, id ${topic.id}`
  const rows = topic.partitionList.map((info) => [
    info.partition,
    info.leader ?? 'none',
    // Marks replicas that a reassignment adds or removes.
    info.replicas
      .map((id) => `${info.adding.includes(id) ? '+' : info.removing.includes(id) ? '-' : ''}${id}`)
      .join(','),
    info.isr.join(',') || 'none',
    (info.elr ?? []).join(',') || '-',
    info.startOffset ?? '?',
    info.endOffset ?? '?',
    ...(info.sizes === undefined
      ? []
      : [info.sizes.map((size) => (size.bytes === null ? '?' : bytes(size.bytes))).join(', ')]),
  ])
  return [
    head,
    ...(configs.length > 0 ? [`configs: ${configs.join(', ')}`] : []),
    table(heading, rows),
    ...totalText(topic),
    ...(users === undefined ? [] : usersText(users)),
  ].join('\n')
}
