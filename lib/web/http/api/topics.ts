/** `/api/topics`: lists, describes, creates, alters and deletes topics. */
import { type Context, Hono } from 'hono'
import * as v from 'valibot'
import { plainConfigs } from '../../../common/config-value.ts'
import { alterConfigs, describeTopicsConfigs } from '../../../client/admin/configs.ts'
import type { Outcome } from '../../../client/admin/changes.ts'
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import { describeHistory, isHistoryUnsupported } from '../../../client/admin/history.ts'
import { describeEvents, type EventText } from '../../../client/admin/history-text.ts'
import { replicaSizes } from '../../../client/admin/log-dirs.ts'
import { describeTopics } from '../../../client/admin/partitions.ts'
import { createPartitions, createTopics, deleteTopics, emptyTopic } from '../../../client/admin/topics.ts'
import { ResponseError } from '../../../client/errors.ts'
import type { Timestamp } from '../../../common/ids.ts'
import { problemsOf } from '../../../common/partition-problems.ts'
import { HttpFailure } from '../failure.ts'
import { body, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { withAddingReplicas } from '../live/adding-replicas.ts'
import { TopicUsage } from '../live/topic-usage.ts'
import type { Topology } from '../live/topology.ts'
import type { TopicWithAdding } from '../types.ts'
import { isHiddenTopic, schemaLossWarning, schemasTopic } from '../../../common/topic-names.ts'
import { topicsGap } from '../../../client/admin/views.ts'
import { messageOf } from '../../../common/errors.ts'

/** A topic's entry in the topic list. */
export interface TopicSummary {
  readonly name: string
  readonly internal: boolean
  readonly partitions: number
  readonly replicas: number
  /** The number of partitions with a replica that is not in sync, other than one that a reassignment is adding. */
  readonly underReplicated: number
  /** The number of partitions without a leader. */
  readonly offline: number
}

/** Summarizes a topic for the topic list. */
export function summaryOf({ name, internal, partitions }: TopicWithAdding): TopicSummary {
  return {
    name,
    internal: isHiddenTopic({ name, internal }),
    partitions: partitions.length,
    replicas: partitions[0]?.replicas.length ?? 0,
    underReplicated: partitions.filter((partition) => problemsOf({ adding: [], ...partition }, 1).underReplicated)
      .length,
    offline: partitions.filter(({ leader }) => leader < 0).length,
  }
}

const configs = v.record(v.string(), v.nullable(v.string()))
const newTopic = v.strictObject({
  name: v.string(),
  partitions: v.optional(whole(1, 100_000)),
  replicationFactor: v.optional(whole(1, 1000)),
  configs: v.optional(v.record(v.string(), v.string()), {}),
})
const topicChange = v.strictObject({ partitions: v.optional(whole(1, 100_000)), configs: v.optional(configs) })

/** Creates the topic routes. */
export function topicRoutes(kafka: Kafka, topology: Topology): Hono {
  const routes = new Hono()
  // A node can list its topics during an outage, in which this request may fail.
  const incomplete = (): Promise<string | undefined> =>
    topicsGap(kafka.cluster, 'userTopics', 0).then(
      (gap) => gap?.message,
      (error: unknown) => `Some topics may be missing. ${messageOf(error)}`,
    )
  routes.get('/topics', async (context) => {
    const topics = Array.from((await topology.topics()).values(), summaryOf)
    return context.json({ at: kafka.deps.clock.now(), topics: topics.sort(byName), incomplete: await incomplete() })
  })
  const usage = new TopicUsage(kafka, topology)
  routes.get('/usage', async (context) =>
    context.json({ at: kafka.deps.clock.now(), topics: await usage.metrics(), incomplete: await incomplete() }),
  )
  routes.post('/topics', async (context) => {
    const { name, partitions = -1, replicationFactor = -1, configs: requested } = await body(context, newTopic)
    const topic = { name, partitions, replicationFactor, configs: plainConfigs(requested) }
    return context.json(only(await createTopics(kafka.cluster, [topic], timeoutMs)), 201)
  })
  routes.get('/topics/:topic', async (context) => context.json(await describe(kafka, context.req.param('topic'))))
  routes.get('/topics/:topic/partitions/:partition{[0-9]{1,9}}/history', async (context) => {
    const { topic, partition } = context.req.param()
    return context.json(await fetchHistory(kafka, topic, Number(partition)))
  })
  routes.patch('/topics/:topic', async (context) => {
    const name = context.req.param('topic')
    const change = await body(context, topicChange)
    const changes = Object.entries(plainConfigs(change.configs ?? {})).map(([key, value]) => ({ name: key, value }))
    const resource = { type: 'topic', name } as const
    // Validate the configs first, so that an invalid one does not leave the topic partly changed.
    if (changes.length > 0) await alterConfigs(kafka.cluster, resource, changes, timeoutMs, true)
    if (change.partitions !== undefined)
      only(await createPartitions(kafka.cluster, [{ name, count: change.partitions }], timeoutMs))
    if (changes.length > 0) await alterConfigs(kafka.cluster, resource, changes, timeoutMs)
    return context.json(await describe(kafka, name))
  })
  routes.delete('/topics/:topic', async (context) => {
    only(await deleteTopics(kafka.cluster, [confirmedTopic(context)], timeoutMs))
    return context.body(null, 204)
  })
  routes.delete('/topics/:topic/records', async (context) => {
    await deleteAllRecords(kafka, confirmedTopic(context))
    return context.body(null, 204)
  })
  return routes
}

/** Returns the topic that a request deletes or empties. Throws HttpFailure if that needs a confirmation. */
function confirmedTopic({ req }: Context): string {
  const topic = req.param('topic') ?? ''
  if (topic !== schemasTopic || req.query('loseSchemas') === 'true') return topic
  throw new HttpFailure(409, 'POLICY_VIOLATION', `${schemaLossWarning} Add loseSchemas=true to continue anyway.`)
}

/** Deletes all records of a topic. Throws HttpFailure, ResponseError and ClientError. */
async function deleteAllRecords({ cluster }: Kafka, topic: string): Promise<void> {
  try {
    await emptyTopic(cluster, topic, timeoutMs)
  } catch (error) {
    if (!(error instanceof ResponseError) || error.error !== 'POLICY_VIOLATION' || error.detail !== null) throw error
    const advice =
      'set its cleanup.policy to "compact,delete" first, with retention.ms and retention.bytes of -1, so that later records do not expire.'
    throw new HttpFailure(
      409,
      error.error,
      `Cannot delete the records of "${topic}" because the topic is compacted: ${advice}`,
    )
  }
}

function byName(a: { readonly name: string }, b: { readonly name: string }): number {
  return a.name < b.name ? -1 : 1
}

/** Returns the result of a request with a single item, or throws its error. */
function only<T>([outcome]: readonly Outcome<T>[]): T {
  if (outcome?.error !== undefined) throw outcome.error
  return outcome?.result as T
}

/** Describes a topic with its offsets and replica sizes. A value is null if its node does not respond. */
async function describe({ cluster }: Kafka, name: string) {
  const [topic] = await withAddingReplicas(cluster, await describeTopics(cluster, [name], timeoutMs))
  if (topic === undefined || topic.error !== 'NONE')
    throw new ResponseError(topic?.error ?? 'UNKNOWN_TOPIC_OR_PARTITION', '', `Topic "${name}" does not exist.`)
  const named = topic.partitions.map(({ partition }) => ({ topic: name, partition }))
  // A request to an offline node would delay the whole description until its timeout.
  const nodes = [
    ...new Set(topic.partitions.flatMap(({ replicas, offline }) => replicas.filter((id) => !offline.includes(id)))),
  ]
  const [bounds, configs, ...sizes] = await Promise.all([
    partitionBounds(cluster, named, detailsTimeoutMs),
    describeTopicsConfigs(cluster, [name], ['cleanup.policy'], detailsTimeoutMs).catch(() => undefined),
    ...nodes.map((id) => replicaSizes(cluster, id, named, detailsTimeoutMs).catch(() => [])),
  ])
  const size = new Map(sizes.flat().map((replica) => [`${replica.nodeId} ${replica.partition}`, replica.sizeBytes]))
  return {
    ...summaryOf(topic),
    id: topic.id,
    cleanup: configs?.get(name)?.[0]?.value ?? null,
    partitions: topic.partitions.map(({ error: _, ...partition }, index) => ({
      ...partition,
      start: bounds[index]?.start ?? null,
      end: bounds[index]?.end ?? null,
      sizes: Object.fromEntries(partition.replicas.map((id) => [id, size.get(`${id} ${partition.partition}`) ?? null])),
    })),
  }
}

/** A partition's history as `samsa explain` reports it, oldest event first. */
export interface PartitionHistory {
  readonly at: Timestamp
  readonly topic: string
  readonly partition: number
  readonly events: readonly (EventText & { readonly at: Timestamp })[]
}

async function fetchHistory({ cluster, deps }: Kafka, topic: string, partition: number): Promise<PartitionHistory> {
  const request = { topic, partition, since: -1, maxEvents: maxHistory }
  const { events } = await describeHistory(cluster, request, timeoutMs).catch((error: unknown) => {
    if (!isHistoryUnsupported(error)) throw error
    throw new HttpFailure(
      400,
      'UNSUPPORTED_VERSION',
      'This cluster does not provide partition history. Only Samsa clusters do.',
    )
  })
  const described = describeEvents(events).map(({ event: { timestamp: at }, text, style }) => ({ at, text, style }))
  return { at: deps.clock.now(), topic, partition, events: described }
}

const maxHistory = 100

/** The timeout for offsets and sizes. It is short, because the rest of the description is useful without them. */
const detailsTimeoutMs = 1500
