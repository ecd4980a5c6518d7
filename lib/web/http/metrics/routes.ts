/** `/metrics`: the Prometheus scrape endpoint. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Hono } from 'hono'
import { failureOf } from '../failure.ts'
import type { Kafka } from '../kafka.ts'
import type { Topology } from '../live/topology.ts'
import type { HttpOptions } from '../types.ts'
import { streamed, type StreamDeps } from '../stream.ts'
import { clusterMetrics } from './cluster-metrics.ts'
import { metricsText, metricsType, single } from '../../../common/metric-families.ts'

/** Creates the `/metrics` route. */
export function metricsRoutes({ node }: HttpOptions, kafka: Kafka, topology: Topology, streams: StreamDeps): Hono {
  const routes = new Hono()
  routes.get('/metrics', async (context) => {
    const own = (await node?.metrics()) ?? []
    const shared = await clusterMetrics(kafka, topology, node?.nodeId).catch((error: unknown) => {
      // If the cluster is unreachable, still serve the node's own metrics, which matter most in that situation.
      if (node === undefined || failureOf(error) === undefined) throw error
      return undefined
    })
    const up = single(
      'samsa_cluster_up',
      'gauge',
      '1 if the cluster responded during this scrape, otherwise 0.',
      shared === undefined ? 0 : 1,
    )
    context.header('Content-Type', metricsType)
    return streamed(context, streams, async (write) => {
      for (const text of metricsText([...own, up, ...(shared ?? [])])) {
        await write(text)
        // A write to a fast client resolves without returning to the event loop.
        await nextTurn()
      }
    })
  })
  return routes
}
