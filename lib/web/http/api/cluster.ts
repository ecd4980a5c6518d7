/** `/api/cluster`: the cluster's nodes and its controller quorum. */
import { Hono } from 'hono'
import type { BrokerHealth } from '../../../common/health/reports.ts'
import { listQuarantine } from '../../../client/admin/quarantine.ts'
import { describeQuorum, type QuorumDescription, type QuorumReplica } from '../../../client/admin/quorum.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import { isTransient } from '../../../client/errors.ts'
import type { Fault } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { ChaosNews, HttpOptions } from '../types.ts'
import { listForks } from '../../../client/admin/forks.ts'
import type { HealthWatch } from '../live/health-watch.ts'
import type { NodeFacts } from '../../../common/health/facts.ts'

/** The timeout for describing the quorum, so that an election does not delay the rest of the response. */
const quorumMs = 500

/** A broker. */
export interface NodeView {
  readonly id: NodeId
  readonly host: string
  readonly port: number
  readonly rack: string | null
  /** Whether the broker is fenced, because it is down or has lost contact with the controller. */
  readonly fenced: boolean
  /** The URL of the node's web UI, or null if it has none. */
  readonly page: string | null
  /** Injected faults. */
  readonly faults: readonly Fault[]
}

/** A snapshot of the cluster's state. */
export interface ClusterView {
  /** The server's wall-clock time. */
  readonly at: number
  readonly clusterId: string | null
  readonly nodes: readonly NodeView[]
  /** The verdicts of the brokers that have responded. They are missing in recordings of earlier releases. */
  readonly verdicts?: readonly BrokerHealth[]
  /** The status of `samsa chaos run`, or null if there has been no recent run. */
  readonly chaosRun?: ChaosNews | null
  /** Whether the quorum is null because no active controller responded. */
  readonly isQuorumUnavailable?: boolean
  /** The controller quorum, or null if the cluster cannot describe it, as with ZooKeeper. */
  readonly quorum:
    | (Pick<QuorumDescription, 'leaderId' | 'leaderEpoch' | 'highWatermark'> & {
        readonly voters: readonly QuorumReplica[]
        readonly observers: readonly QuorumReplica[]
      })
    | null
}

/** Reads the metadata, and adds the faults and verdicts of `observed`. Throws ResponseError and ClientError. */
export async function clusterView(
  { node }: HttpOptions,
  kafka: Kafka,
  observed: readonly NodeFacts[],
): Promise<ClusterView> {
  const { cluster } = kafka
  let isQuorumUnavailable = false
  const [{ clusterId, brokers }, quorum] = await Promise.all([
    kafka.hedged(() => describeCluster(cluster, timeoutMs)),
    kafka
      .hedged(() => describeQuorum(cluster, quorumMs))
      .catch((error: unknown) => void (isQuorumUnavailable = isTransient(error))),
  ])
  const pages = node?.pages()
  return {
    at: kafka.deps.clock.now(),
    clusterId,
    nodes: brokers.map(({ id, host, port, rack, fenced }) => ({
      id,
      host,
      port,
      rack,
      fenced,
      page: pages?.get(id) ?? null,
      faults: observed.find((facts) => facts.id === id)?.faults ?? [],
    })),
    verdicts: observed.flatMap(({ verdicts }) => verdicts ?? []),
    chaosRun: (await node?.chaosNews()) ?? null,
    isQuorumUnavailable,
    quorum:
      quorum === undefined
        ? null
        : {
            leaderId: quorum.leaderId,
            leaderEpoch: quorum.leaderEpoch,
            highWatermark: quorum.highWatermark,
            voters: quorum.voters,
            observers: quorum.observers,
          },
  }
}

/** Creates the `/cluster`, `/health`, `/forks` and `/quarantine` routes. */
export function clusterRoutes(options: HttpOptions, kafka: Kafka, watch: HealthWatch): Hono {
  const routes = new Hono()
  routes.get('/cluster', async (context) =>
    context.json(await clusterView(options, kafka, (await watch.collect()).nodes)),
  )
  routes.get('/health', async (context) => context.json((await watch.collect()).health))
  routes.get('/quarantine', async (context) => context.json({ logs: await listQuarantine(kafka.cluster) }))
  routes.get('/forks', async (context) => {
    // A forked node serves no Kafka requests, so its own web UI reads the fork message directly from the node.
    const [nodeId, message] = [options.node?.nodeId, options.node?.fork()]
    return context.json({ forks: message === undefined ? await listForks(kafka.cluster) : [{ nodeId, message }] })
  })
  return routes
}
