/** The topic, partition, broker and produce routes of the Kafka REST Proxy API (v2). */
import { type Context, Hono } from 'hono'
import { describeConfigs } from '../../../client/admin/configs.ts'
import { partitionBounds } from '../../../client/admin/group-offsets.ts'
import type { PartitionInfo } from '../../../client/cluster.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { RestFailure } from './failure.ts'
import { plainType } from './formats.ts'
import { produce } from './produce.ts'

/** Creates the routes for topics and brokers. */
export function restTopicRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  const respond = (context: Context, value: unknown): Response =>
    context.body(JSON.stringify(value), 200, { 'Content-Type': plainType })

  routes.get('/brokers', async (context) => {
    const { brokers } = await kafka.cluster.metadata([])
    return respond(context, { brokers: brokers.map(({ id }) => id) })
  })
  routes.get('/topics', async (context) => {
    const { topics } = await kafka.cluster.metadata(null)
    return respond(context, topics.map(({ name }) => name).sort())
  })
  routes.get('/topics/:topic', async (context) => {
    const name = context.req.param('topic')
    const partitions = await fetchPartitions(kafka, name)
    const configs = await describeConfigs(kafka.cluster, { type: 'topic', name }, timeoutMs)
    return respond(context, {
      name,
      configs: Object.fromEntries(configs.map((config) => [config.name, config.value])),
      partitions: partitions.map(partitionJson),
    })
  })
  routes.post('/topics/:topic', async (context) => produce(kafka, context, undefined))

  routes.get('/topics/:topic/partitions', async (context) =>
    respond(context, (await fetchPartitions(kafka, context.req.param('topic'))).map(partitionJson)),
  )
  routes.get('/topics/:topic/partitions/:partition', async (context) =>
    respond(context, partitionJson(await fetchPartition(kafka, context.req.param()))),
  )
  routes.post('/topics/:topic/partitions/:partition', async (context) => {
    const { partition } = await fetchPartition(kafka, context.req.param())
    return produce(kafka, context, partition)
  })
  routes.get('/topics/:topic/partitions/:partition/offsets', async (context) => {
    const { partition } = await fetchPartition(kafka, context.req.param())
    const named = { topic: context.req.param('topic'), partition }
    const [bounds] = await partitionBounds(kafka.cluster, [named], timeoutMs)
    return respond(context, { beginning_offset: bounds?.start ?? null, end_offset: bounds?.end ?? null })
  })
  return routes
}

/** Fetches a topic's current partitions. Throws ResponseError and ClientError. */
async function fetchPartitions({ cluster }: Kafka, topic: string): Promise<readonly PartitionInfo[]> {
  cluster.markStale(topic)
  return (await cluster.topic(topic)).partitions
}

/** Fetches one partition. Throws RestFailure, ResponseError and ClientError. */
async function fetchPartition(
  kafka: Kafka,
  { topic = '', partition = '' }: { readonly topic?: string; readonly partition?: string },
): Promise<PartitionInfo> {
  const info = (await fetchPartitions(kafka, topic)).find((candidate) => String(candidate.partition) === partition)
  if (info === undefined) throw new RestFailure(404, 40402, 'Partition not found.')
  return info
}

function partitionJson({ partition, leader, replicas, isr }: PartitionInfo) {
  return {
    partition,
    leader,
    replicas: replicas.map((broker) => ({ broker, leader: broker === leader, in_sync: isr.includes(broker) })),
  }
}
