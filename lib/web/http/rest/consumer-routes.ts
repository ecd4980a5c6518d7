/** The consumer routes of the Kafka REST Proxy API (v2). Clients create, subscribe and poll in separate requests. */
import { type Context, Hono } from 'hono'
import * as v from 'valibot'
import {
  earliestTimestamp,
  latestTimestamp,
  listOffsets,
  type OffsetQuery,
  type OffsetResult,
} from '../../../client/admin/offsets.ts'
import type { Millis } from '../../../common/ids.ts'
import { timeOfText } from '../../../values/times.ts'
import { body, commitRules, listRules, numberText, query, tooLarge, whole } from '../input.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import { RestConsumer } from './consumer.ts'
import { RestFailure } from './failure.ts'
import { rejectMisspelled, unprocessable } from './fields.ts'
import { MemoryAccount } from '../../../io/memory-pool.ts'
import { onClosed, responseHolder } from '../budget.ts'
import { formatOf, plainType, typeOf } from './formats.ts'
import type { Instances } from './instances.ts'
import type { AppBindings } from '../app-server.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'

const defaultWaitMs: Millis = 1000

const flag = v.union([
  v.boolean(),
  v.pipe(
    v.picklist(['true', 'false']),
    v.transform((text) => text === 'true'),
  ),
])
const creation = v.looseObject({
  name: v.optional(v.string()),
  id: v.optional(v.string()),
  format: v.optional(
    v.pipe(v.string(), v.toLowerCase(), v.picklist(['json', 'binary'], 'Expected json or binary.')),
    'binary',
  ),
  'auto.offset.reset': v.optional(v.picklist(['earliest', 'latest', 'none'])),
  'auto.commit.enable': v.optional(flag),
  /** The name that another REST proxy uses for this option. */
  'enable.auto.commit': v.optional(flag),
  'fetch.min.bytes': v.nullish(v.union([whole(-1), numberText(-1)]), 0),
  'consumer.request.timeout.ms': v.optional(v.union([whole(1), numberText(1)]), defaultWaitMs),
})
const partition = v.object({ topic: v.string(), partition: whole(0) })
const partitions = v.object({ partitions: v.array(partition) })
const position = v.object({
  topic: v.string(),
  partition: whole(0),
  offset: whole(0),
  metadata: v.optional(v.nullable(v.string())),
})
const instant = v.pipe(
  v.string(),
  v.transform((text) => timeOfText(text, NaN)?.getTime() ?? -1),
  v.minValue(0, 'Expected a time such as 2026-01-31T12:00:00Z.'),
)
const seeking = v.looseObject({
  offsets: v.nullish(v.array(position)),
  timestamps: v.nullish(v.array(v.object({ ...partition.entries, timestamp: instant }))),
})
const subscription = v.looseObject({
  topics: v.optional(v.array(v.string())),
  topic_pattern: v.optional(v.nullable(v.string())),
})
const commit = v.looseObject({ offsets: v.optional(v.array(position)) })
const reading = v.object({ timeout: v.optional(numberText(-1), '-1'), max_bytes: v.optional(numberText(-1), '-1') })

const maxCommittedPartitions = 25_000
const instance = '/:group/instances/:instance'

/** Creates the routes under `/consumers`. */
export function restConsumerRoutes(kafka: Kafka, instances: Instances): Hono {
  const routes = new Hono()
  // The examples in Confluent's documentation end this path with a slash.
  routes.on('POST', ['/:group', '/:group/'], async (context) => {
    const request = await body(context, creation)
    rejectMisspelled(Object.keys(request), ['auto.offset.reset', 'auto.commit.enable', 'enable.auto.commit'])
    const group = context.req.param('group')
    const name = request.name ?? request.id ?? `rest-consumer-${kafka.deps.random.uuid()}`
    const options = {
      groupId: group,
      format: request.format,
      offsetReset: request['auto.offset.reset'] ?? 'latest',
      autoCommit: request['auto.commit.enable'] ?? request['enable.auto.commit'] ?? true,
      minBytes: request['fetch.min.bytes'],
      maxWaitMs: request['consumer.request.timeout.ms'],
    }
    instances.add(group, name, new RestConsumer(kafka, options))
    const path = ['consumers', group, 'instances', name].map(encodeURIComponent).join('/')
    // The original URL has the prefix of the cluster, if the server has several.
    const [prefix = ''] = /^\/clusters\/[^/]+/.exec((context.env as AppBindings).incoming.url ?? '') ?? []
    return respond(context, { instance_id: name, base_uri: `${originOf(context)}${prefix}/${path}` })
  })
  routes.delete(instance, async (context) => {
    await instances.remove(context)
    return done(context)
  })

  addTopicChoice(routes, kafka, instances)
  addReading(routes, instances)
  return routes
}

/** Returns the origin at which the client reaches this server, which is HTTPS behind a proxy that terminates TLS. */
function originOf({ req }: Context): string {
  const isSecure =
    /^\s*https\s*(,|$)/i.test(req.header('x-forwarded-proto') ?? '') ||
    /^[^,]*\bproto="?https\b/i.test(req.header('forwarded') ?? '')
  return isSecure ? `https://${req.header('host') ?? ''}` : new URL(req.url).origin
}

/** Adds the routes for subscriptions, assignments and positions. */
function addTopicChoice(routes: Hono, kafka: Kafka, instances: Instances): void {
  routes.post(`${instance}/subscription`, async (context) => {
    const request = await body(context, subscription, listRules)
    rejectMisspelled(Object.keys(request), Object.keys(subscription.entries))
    const { topics = [], topic_pattern: pattern } = request
    await instances.get(context).subscribe(topics, pattern ?? undefined)
    return done(context)
  })
  routes.get(`${instance}/subscription`, (context) => respond(context, { topics: instances.get(context).topics }))
  routes.delete(`${instance}/subscription`, async (context) => {
    await instances.get(context).unsubscribe()
    return done(context)
  })

  routes.post(`${instance}/assignments`, async (context) => {
    await instances.get(context).assign((await body(context, partitions, listRules)).partitions)
    return done(context)
  })
  routes.get(`${instance}/assignments`, (context) =>
    respond(context, { partitions: instances.get(context).assignment }),
  )

  routes.post(`${instance}/positions`, async (context) => {
    const consumer = instances.get(context)
    const request = await body(context, seeking, listRules)
    rejectMisspelled(Object.keys(request), Object.keys(seeking.entries))
    const { offsets, timestamps } = request
    if (!offsets && !timestamps) throw unprocessable('Expected "offsets" or "timestamps".')
    consumer.seek([...(offsets ?? []), ...(await positionsAt(kafka, timestamps ?? []))])
    return done(context)
  })
  for (const [edge, timestamp] of [
    ['beginning', earliestTimestamp],
    ['end', latestTimestamp],
  ] as const) {
    routes.post(`${instance}/positions/${edge}`, async (context) => {
      const queries = (await body(context, partitions, listRules)).partitions.map((entry) => ({ ...entry, timestamp }))
      instances.get(context).seek(await listOffsets(kafka.cluster, queries, timeoutMs))
      return done(context)
    })
  }
}

/** Returns the offset of the first record at or after each time, or else the end of its partition. */
async function positionsAt({ cluster }: Kafka, times: readonly OffsetQuery[]): Promise<readonly OffsetResult[]> {
  // The ends are read first, so that a record that arrives in between is not skipped.
  const ends = await listOffsets(
    cluster,
    times.map((time) => ({ ...time, timestamp: latestTimestamp })),
    timeoutMs,
  )
  const matches = await listOffsets(cluster, times, timeoutMs)
  return matches.map((match, index) => (match.offset < 0 ? (ends[index] ?? match) : match))
}

/** Adds the routes for records and committed offsets. */
function addReading(routes: Hono, instances: Instances): void {
  routes.get(`${instance}/records`, async (context) => {
    const consumer = instances.get(context)
    const { format, maxWaitMs } = consumer.options
    const requested = formatOf(context.req.header('accept'), 406)
    if (requested !== undefined && requested !== format)
      throw new RestFailure(
        406,
        40601,
        'The requested embedded data format does not match the deserializer for this consumer instance',
      )
    const { timeout, max_bytes: maxBytes } = query(context, reading)
    const { incoming, outgoing, memory } = context.env as AppBindings
    if (incoming.method === 'HEAD') return context.body(null, 200, { 'Content-Type': typeOf(format) })
    const left = new AbortController()
    const account = new MemoryAccount(responseHolder(outgoing))
    onClosed(outgoing, () => {
      left.abort()
      memory.set(account, 0)
    })
    const texts = await consumer.records({
      maxBytes: maxBytes > 0 ? maxBytes : Infinity,
      waitMs: timeout > 0 ? timeout : maxWaitMs,
      left: left.signal,
      isConnected: () => !left.signal.aborted && !incoming.socket.readableEnded && !incoming.socket.destroyed,
      account,
    })
    return context.body(`[${texts.join(',')}]`, 200, { 'Content-Type': typeOf(format) })
  })

  routes.post(`${instance}/offsets`, async (context) => {
    const requireConsumer = (): void => void instances.get(context)
    const { offsets, ...others } = await body(context, commit, commitRules(requireConsumer))
    // A request without offsets commits all delivered records, which a client that names a position does not want.
    if (offsets === undefined && namesPosition(others))
      throw unprocessable('Expected {"offsets": [{"topic", "partition", "offset"}]}, or no body to commit all records.')
    // This API commits the offset of the last processed record, whereas Kafka stores the offset of the next one.
    const next = (offsets && lastOfEachPartition(offsets))?.map(({ topic, partition: index, offset, metadata }) => ({
      topic,
      partition: index,
      offset: offset + 1,
      metadata: metadata ?? '',
    }))
    await instances.get(context).commit(next)
    return respond(context, [])
  })
  routes.get(`${instance}/offsets`, async (context) => {
    const requested = (await body(context, partitions, listRules)).partitions
    const committed = await instances.get(context).committed(requested)
    const offsets = committed.map(({ leaderEpoch: _, ...offset }) => offset)
    return respond(context, { offsets })
  })
}

/** Whether a value names a position at any depth. It needs no recursion, because the depth is up to the client. */
function namesPosition(root: object): boolean {
  const pending: unknown[] = [root]
  while (pending.length > 0) {
    const value = pending.pop()
    if (typeof value !== 'object' || value === null) continue
    for (const [name, child] of Array.isArray(value) ? value.entries() : Object.entries(value)) {
      const [, word, plural] = /^(topic|partition|offset)(s?)$/i.exec(String(name)) ?? []
      if (word !== undefined && (plural === '' || (Array.isArray(child) && child.length > 0))) return true
      pending.push(child)
    }
  }
  return false
}

/** Returns the entry that takes effect for each partition. Throws HttpFailure if there are too many partitions. */
function lastOfEachPartition<T extends NamedPartition>(entries: readonly T[]): readonly T[] {
  const last = new Map(entries.map((entry) => [partitionKey(entry), entry]))
  if (last.size > maxCommittedPartitions) throw tooLarge(`${maxCommittedPartitions} partitions`)
  return [...last.values()]
}

const done = (context: Context): Response => context.body(null, 204)

const respond = (context: Context, value: unknown): Response =>
  context.body(JSON.stringify(value), 200, { 'Content-Type': plainType })
