/** `/api/cluster`: the cluster's nodes and its controller quorum. */
import { Hono } from 'hono'
import { describeFaults } from '../../../client/admin/faults.ts'
import { collectHealth } from '../../../client/admin/health.ts'
import type { BrokerHealth } from '../../../common/health/reports.ts'
import { listQuarantine } from '../../../client/admin/quarantine.ts'
import { describeQuorum, type QuorumDescription, type QuorumReplica } from '../../../client/admin/quorum.ts'
import { describeCluster } from '../../../client/admin/topics.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { isTransient } from '../../../client/errors.ts'
import type { Fault } from '../../../common/faults.ts'
import type { NodeId } from '../../../common/ids.ts'
import { type Kafka, timeoutMs } from '../kafka.ts'
import type { ChaosNews, HttpOptions } from '../types.ts'
import { listForks } from '../../../client/admin/forks.ts'

/** The timeout for querying a node's injected faults and its verdicts. */
const faultsMs = 300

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

/** Reads the cluster's state. Throws ResponseError and ClientError. */
export async function clusterView({ node }: HttpOptions, kafka: Kafka): Promise<ClusterView> {
  const { cluster } = kafka
  let isQuorumUnavailable = false
  const [{ clusterId, brokers }, quorum] = await Promise.all([
    kafka.hedged(() => describeCluster(cluster, timeoutMs)),
    kafka
      .hedged(() => describeQuorum(cluster, quorumMs))
      .catch((error: unknown) => void (isQuorumUnavailable = isTransient(error))),
  ])
  const pages = node?.pages()
  // `samsa http` may serve Apache Kafka, which would close a connection at each poll.
  const verdicts = node === undefined ? [] : collectHealth(cluster, brokers, faultsMs)
  const faults =
    node?.chaos === undefined
      ? []
      : await Promise.all(brokers.map(async ({ id, fenced }) => (fenced ? [] : fetchFaults(cluster, id))))
  return {
    at: kafka.deps.clock.now(),
    clusterId,
    nodes: brokers.map(({ id, host, port, rack, fenced }, index) => ({
      id,
      host,
      port,
      rack,
      fenced,
      page: pages?.get(id) ?? null,
      faults: faults[index] ?? [],
    })),
    verdicts: await verdicts,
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

/** Returns a node's injected faults, or none if it does not respond. The web UI shows such a node as unresponsive. */
async function fetchFaults(cluster: Cluster, id: NodeId): Promise<readonly Fault[]> {
  return Promise.race([describeFaults(cluster, id).catch(() => []), cluster.delay(faultsMs).then(() => [])])
}

/** Creates the `/cluster`, `/forks` and `/quarantine` routes. */
export function clusterRoutes(options: HttpOptions, kafka: Kafka): Hono {
  const routes = new Hono()
  routes.get('/cluster', async (context) => context.json(await clusterView(options, kafka)))
  routes.get('/quarantine', async (context) => context.json({ logs: await listQuarantine(kafka.cluster) }))
  routes.get('/forks', async (context) => {
    // A forked node serves no Kafka requests, so its own web UI reads the fork message directly from the node.
    const [nodeId, message] = [options.node?.nodeId, options.node?.fork()]
    return context.json({ forks: message === undefined ? await listForks(kafka.cluster) : [{ nodeId, message }] })
  })
  return routes
}
