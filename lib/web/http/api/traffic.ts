/** `/api/traffic`: the recent traffic of each node, and the recent cluster events. */
import { Hono } from 'hono'
import * as v from 'valibot'
import { describeTraffic } from '../../../client/admin/traffic.ts'
import { ClientError, ResponseError } from '../../../client/errors.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import type { Millis, NodeId, Timestamp } from '../../../common/ids.ts'
import type { ClusterEvent, RecentTraffic } from '../../../common/traffic.ts'
import { HttpFailure } from '../failure.ts'
import { query } from '../input.ts'
import type { Kafka } from '../kafka.ts'

/** The timeout for one node. It is short, because the traffic of the other nodes is useful without it. */
const nodeTimeoutMs: Millis = 1500
/** The backoff after no broker has supported the request. Apache Kafka logs an error for each attempt. */
const unsupportedMs: Millis = 60_000

/** The response of `GET /api/traffic`. Nodes that did not respond are omitted. */
export interface TrafficJson {
  readonly at: Timestamp
  readonly nodes: readonly (RecentTraffic & { readonly id: NodeId })[]
  /** The events as seen by the node that has recorded them for the longest time, oldest first. */
  readonly events: readonly ClusterEvent[]
}

const unsupported = (): HttpFailure =>
  new HttpFailure(400, 'UNSUPPORTED_VERSION', 'Only Samsa nodes that have an HTTP listener record their traffic.')

/** Creates the `/traffic` route. */
export function trafficRoutes(kafka: Kafka): Hono {
  const routes = new Hono()
  const { clock } = kafka.deps
  let isSupported = false
  let retryAt: Millis = -Infinity
  routes.get('/traffic', async (context) => {
    const { topic = null } = query(context, v.object({ topic: v.optional(v.pipe(v.string(), v.maxLength(249))) }))
    if (clock.monotonic() < retryAt) throw unsupported()
    const { cluster } = kafka
    const { brokers } = await kafka.hedged(() => cluster.metadata([]))
    const results = await Promise.allSettled(
      brokers.map(async ({ id }) => {
        const traffic = describeTraffic(cluster, id, topic, nodeTimeoutMs)
        return { id, ...(await withTimeLimit(clock, nodeTimeoutMs, `Node ${id} is not responding.`, traffic)) }
      }),
    )
    const nodes = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    const errors = results.flatMap((result): unknown[] => (result.status === 'rejected' ? [result.reason] : []))
    if (nodes.length === 0 && errors.length > 0) {
      if (isSupported || !errors.every(isUnsupported)) throw errors[0]
      retryAt = clock.monotonic() + unsupportedMs
      throw unsupported()
    }
    isSupported = true
    return context.json({
      at: clock.now(),
      nodes: nodes.map(({ events: _, ...traffic }) => traffic),
      events: nodes.toSorted((a, b) => a.since - b.since)[0]?.events ?? [],
    } satisfies TrafficJson)
  })
  return routes
}

function isUnsupported(error: unknown): boolean {
  if (error instanceof ClientError) return error.kind === 'closed'
  return error instanceof ResponseError && error.error === 'UNSUPPORTED_VERSION'
}
