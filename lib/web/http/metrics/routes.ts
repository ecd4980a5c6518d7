/** `/metrics`: the Prometheus scrape endpoint. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { Hono } from 'hono'
import { failureOf } from '../failure.ts'
import type { Kafka } from '../kafka.ts'
import type { Topology } from '../live/topology.ts'
import type { HttpOptions } from '../types.ts'
import { streamed, type StreamDeps } from '../stream.ts'
import { clusterMetrics } from './cluster-metrics.ts'
import { type MetricFamily, metricsText, metricsType, single } from '../../../common/metric-families.ts'
import type { HealthWatch } from '../live/health-watch.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import { assessmentMetrics } from './assessment-metrics.ts'

/** Prometheus's default timeout. A node waits for the network during at most half of a scrape's timeout. */
const defaultScrapeSeconds = 10
const maxScrapeSeconds = 3600

const clusterUp = (value: 0 | 1): MetricFamily =>
  single('samsa_cluster_up', 'gauge', '1 if the cluster responded during this scrape, otherwise 0.', value)

/** Creates the `/metrics` route for a client that has no access to the cluster. */
export function nodeMetricsRoute(node: HttpOptions['node']): Hono {
  return new Hono().get('/metrics', async (context) => {
    const texts = metricsText([...((await node?.metrics()) ?? []), clusterUp(0)])
    return context.body([...texts].join(''), 200, { 'Content-Type': metricsType })
  })
}

/** Creates the `/metrics` route. */
export function metricsRoutes(
  { node }: HttpOptions,
  kafka: Kafka,
  topology: Topology,
  watch: HealthWatch,
  streams: StreamDeps,
): Hono {
  const routes = new Hono()
  routes.get('/metrics', async (context) => {
    const scrapeSeconds = Number(context.req.header('X-Prometheus-Scrape-Timeout-Seconds'))
    // `samsa http` has no node metrics that the wait could delay.
    const limitMs =
      node === undefined
        ? Infinity
        : ((scrapeSeconds > 0 ? Math.min(scrapeSeconds, maxScrapeSeconds) : defaultScrapeSeconds) * 1000) / 2
    const fromNetwork = <T>(work: Promise<T>): Promise<T | undefined> =>
      withTimeLimit(kafka.deps.clock, limitMs, 'no response', work).catch((error: unknown) => {
        // If the cluster is unreachable, still serve the node's own metrics, which matter most in that situation.
        if (node === undefined || failureOf(error) === undefined) throw error
        return undefined
      })
    const own = (await node?.metrics()) ?? []
    const [shared, observation] = await Promise.all([
      fromNetwork(clusterMetrics(kafka, topology, node?.nodeId)),
      fromNetwork(watch.recent()),
    ])
    const up = clusterUp(shared === undefined ? 0 : 1)
    context.header('Content-Type', metricsType)
    return streamed(context, streams, async (write) => {
      for (const text of metricsText([...own, up, ...assessmentMetrics(observation?.health), ...(shared ?? [])])) {
        await write(text)
        // A write to a fast client resolves without returning to the event loop.
        await nextTurn()
      }
    })
  })
  return routes
}
