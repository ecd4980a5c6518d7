/** `/api/live`: a stream of server-sent events with the changing state of the cluster. */
import { Hono } from 'hono'
import * as v from 'valibot'
import type { Millis } from '../../../common/ids.ts'
import { clusterView } from '../api/cluster.ts'
import { summaryOf } from '../api/topics.ts'
import { failureOf, HttpFailure } from '../failure.ts'
import { query } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import type { HttpOptions } from '../types.ts'
import { delay } from '../../../io/delay.ts'
import { eventText, eventType, streamed, type StreamDeps, type Write } from '../stream.ts'
import { EventFeed } from './event-feed.ts'
import { GroupProgress } from './group-progress.ts'
import { PartitionHealthReader } from './partition-health.ts'
import { PartitionMetricsReader, type WatchedTopic } from './partition-metrics.ts'
import type { Topology } from './topology.ts'
import type { HealthWatch } from './health-watch.ts'
import type { NodeFacts } from '../../../common/health/facts.ts'

const parameters = v.object({
  health: v.optional(v.string()),
  topics: v.optional(v.string()),
  partitions: v.optional(v.string()),
  group: v.optional(v.string()),
  events: v.optional(v.string()),
})

const clusterMs: Millis = 1000
const healthMs: Millis = 500
const topicsMs: Millis = 100
const partitionsMs: Millis = 100
const groupMs: Millis = 1000
const eventsRetryMs: Millis = 1000
/**
 * An event is sent at least this often even if nothing has changed, so that clients can tell how fresh their data is.
 */
const heartbeatMs: Millis = 1000
const maxPartitions = 1000

/** Creates the `/live` route. */
export function liveRoutes(
  options: HttpOptions,
  kafka: Kafka,
  topology: Topology,
  watch: HealthWatch,
  streams: StreamDeps,
): Hono {
  const routes = new Hono()
  const health = new PartitionHealthReader(topology, kafka)
  const feed = new EventFeed(kafka)
  routes.get('/live', (context) => {
    const params = query(context, parameters)
    const watched = watchedTopics(params.partitions ?? '')
    context.header('Content-Type', eventType)
    return streamed(context, streams, async (write, ended) => {
      const repeat = (event: string, intervalMs: Millis, send: () => Promise<unknown>): Promise<void> =>
        sendPeriodically(kafka, { event, intervalMs, write, ended }, send)
      // A hung node delays a collection, so the `cluster` events use the previous one and do not wait.
      let observed: readonly NodeFacts[] = []
      const assess = async () => {
        const observation = await watch.recent()
        observed = observation.nodes
        return { ...observation.health, at: kafka.deps.clock.now() }
      }
      const parts = [
        repeat(
          'assessment',
          healthMs,
          params.health === undefined ? assess : changes(kafka, write, 'assessment', assess, Infinity),
        ),
        repeat(
          'cluster',
          clusterMs,
          changes(kafka, write, 'cluster', () => clusterView(options, kafka, observed)),
        ),
      ]
      if (params.health !== undefined) {
        const read = async () => ({ ...(await health.read()), at: kafka.deps.clock.now() })
        parts.push(repeat('health', healthMs, changes(kafka, write, 'health', read, Infinity)))
      }
      if (params.topics !== undefined)
        parts.push(repeat('topics', topicsMs, topicChanges(kafka, topology, params.topics, write, ended)))
      if (params.events !== undefined) {
        const send = feed.sender(params.events, (event) => write(eventText('events', event)), ended)
        parts.push(repeat('events', eventsRetryMs, send))
      }
      if (params.group !== undefined) {
        const progress = new GroupProgress(kafka, params.group)
        parts.push(repeat('group', groupMs, async () => write(eventText('group', await progress.read()))))
      }
      if (watched.length > 0) {
        const reader = new PartitionMetricsReader(kafka, topology, watched)
        let sentAt: Millis = -Infinity
        const send = async (): Promise<void> => {
          const event = await reader.next()
          const now = kafka.deps.clock.monotonic()
          if (event.partitions.length === 0 && now - sentAt < heartbeatMs) return
          sentAt = now
          await write(eventText('partitions', event))
        }
        parts.push(repeat('partitions', partitionsMs, send))
      }
      await Promise.all(parts)
    })
  })
  return routes
}

/** Parses `orders,payments:0-49`. Throws HttpFailure. */
function watchedTopics(text: string): readonly WatchedTopic[] {
  const watched = text.split(',').flatMap((part) => {
    if (part === '') return []
    const [, topic = '', first = '0', last] = /^([^:]+)(?::(\d{1,6})(?:-(\d{1,6}))?)?$/.exec(part) ?? []
    if (topic === '') throw new HttpFailure(400, 'INVALID_REQUEST', `"${part}" is not TOPIC or TOPIC:FIRST-LAST.`)
    const end = last ?? (part.includes(':') ? first : String(maxPartitions - 1))
    return [{ topic, first: Number(first), last: Number(end) }]
  })
  return watched
}

/** Calls `send` periodically until the stream ends. A failure is sent as an event, because the cluster may recover. */
async function sendPeriodically(
  { deps: { clock } }: Kafka,
  stream: { readonly event: string; readonly intervalMs: Millis; readonly write: Write; readonly ended: AbortSignal },
  send: () => Promise<unknown>,
): Promise<void> {
  const { event, intervalMs, write, ended } = stream
  while (!ended.aborted) {
    try {
      await send()
    } catch (error) {
      const failure = failureOf(error)
      if (failure === undefined) throw error
      await write(eventText('failure', { at: clock.now(), of: event, error: failure.error, message: failure.message }))
    }
    await delay(clock, intervalMs, ended)
  }
}

/** Returns a function that sends a value if it has changed, or if it was last sent `repeatMs` ago. */
function changes(
  { deps: { clock } }: Kafka,
  write: Write,
  event: string,
  read: () => Promise<{ readonly at: number }>,
  repeatMs = heartbeatMs,
): () => Promise<void> {
  let sent = ''
  let sentAt: Millis = -Infinity
  return async () => {
    const value = await read()
    const text = JSON.stringify({ ...value, at: 0 })
    if (text === sent && clock.monotonic() - sentAt < repeatMs) return
    sent = text
    sentAt = clock.monotonic()
    await write(eventText(event, value))
  }
}

/**
 * Returns a function that sends changed topics. The first call sends all topics, or the changes since `clientState`.
 */
function topicChanges(
  { deps: { clock } }: Kafka,
  topology: Topology,
  clientState: string,
  write: Write,
  ended: AbortSignal,
): () => Promise<void> {
  let changed = topology.changedSince(clientState)
  const unwatch = topology.watch((names) => {
    for (const name of names) changed?.add(name)
  })
  ended.addEventListener('abort', unwatch, { once: true })
  return async () => {
    if (changed?.size === 0) return
    const topics = await topology.topics()
    const names = changed
    changed = new Set()
    const updated = names === undefined ? [...topics.values()] : [...names].flatMap((name) => topics.get(name) ?? [])
    const deleted = [...(names ?? [])].filter((name) => !topics.has(name))
    await write(
      eventText('topics', {
        at: clock.now(),
        state: topology.state,
        all: names === undefined,
        topics: updated.map(summaryOf),
        deleted,
      }),
    )
  }
}
