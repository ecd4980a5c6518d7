/** The view of this node that its HTTP listener serves. Each startup phase adds the components that it has started. */
import type { NodeBroker } from '../broker/broker.ts'
import type { HealthMonitor } from '../broker/health/health-monitor.ts'
import { ClientError } from '../../client/errors.ts'
import { type Address, formatAddress } from '../../common/address.ts'
import type { NodeId } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { StopVerdict } from '../../common/stop-safety.ts'
import { isInternalTopic } from '../../config/internal-topics.ts'
import { isHttpListener } from '../../config/listeners.ts'
import { type BrokerConfig, dataDirOf, authenticationListener, nodeIdOf } from '../../config/resolve.ts'
import type { LocalNode, NodeTopics, TopicWithAdding } from '../../web/http/types.ts'
import type { MetricFamily } from '../../common/metric-families.ts'
import type { Endpoint } from '../metadata/records.ts'
import type { NodeQuorum } from '../quorum/quorum.ts'
import type { Store } from '../../../storage/types.ts'
import type { LocalReplica } from './listeners/controller-clients.ts'
import type { CertificateExpiry } from '../security/certificate-expiry.ts'
import type { LeaseWatch } from '../membership/lease-watch.ts'
import { healthMetrics } from './metrics/health-metrics.ts'
import { NodeMetrics } from './metrics/node-metrics.ts'
import type { NodeOptions } from './types.ts'
import type { NodeBudget } from './budget.ts'
import { budgetMetrics } from './metrics/budget-metrics.ts'
import type { LogRepairs } from '../broker/corruption/log-repairs.ts'
import type { Scrubber } from '../broker/corruption/scrubber.ts'
import { scrubMetrics } from './metrics/scrub-metrics.ts'

/** The components of the node that have started so far. */
export interface NodeParts {
  readonly quorum?: NodeQuorum
  /** Unlike `quorum`, this is set while the node is still waiting for the active controller. */
  readonly replica?: LocalReplica
  readonly certificates?: CertificateExpiry
  readonly store?: Store
  readonly budget?: NodeBudget
  readonly directoryCheck?: { readonly advice: string | undefined }
  /** Set if the node has left its cluster because of a fork. The message gives the cause and the operator's options. */
  readonly fork?: string
  readonly lease?: LeaseWatch
  readonly broker?: NodeBroker
  readonly health?: HealthMonitor
  readonly logRepairs?: Pick<LogRepairs, 'corrupt'>
  readonly scrubber?: Scrubber
  /** The endpoints at which this node serves clients. */
  readonly endpoints?: readonly Endpoint[]
  /** Whether the node is currently serving clients. */
  readonly isServing?: boolean
}

/** The node as lib/web/http sees it. */
export class LocalNodeView implements LocalNode {
  readonly nodeId: NodeId
  readonly topics: NodeTopics = {
    describe: (names) => this.#describe(names),
    onChange: (listener) => this.#onTopics(listener),
  }
  readonly chaos: LocalNode['chaos']
  readonly chaosNews: LocalNode['chaosNews']
  readonly counters: NodeMetrics
  readonly #config: BrokerConfig
  readonly #clock: Clock
  #parts: NodeParts = {}

  constructor({ config, storage = 'disk', runChaos, chaosNews }: NodeOptions, clock: Clock) {
    this.counters = new NodeMetrics(config, storage === 'disk' ? dataDirOf(config) : undefined, clock)
    this.nodeId = nodeIdOf(config)
    this.#config = config
    this.#clock = clock
    this.chaos = config['chaos.enabled'] ? runChaos : undefined
    this.chaosNews = chaosNews ?? (() => Promise.resolve(undefined))
  }

  /** Adds components that have started. */
  add(parts: NodeParts): void {
    this.#parts = { ...this.#parts, ...parts }
  }

  get parts(): NodeParts {
    return this.#parts
  }

  /** The name of the listener whose addresses `bootstrap` returns, or empty if it is unknown. */
  get clientListener(): string {
    return authenticationListener(this.#config)?.name ?? this.#clientEndpoints()[0]?.listener ?? ''
  }

  /** Returns this node's own client address, or the addresses of all brokers if this node is not a broker. */
  bootstrap(): readonly Address[] {
    const listener = authenticationListener(this.#config)
    const own = this.#parts.endpoints?.find((candidate) => candidate.listener === listener?.name)
    if (own !== undefined && listener !== undefined) {
      const isWildcard = ['', '0.0.0.0', '::', 'localhost'].includes(listener.host)
      // Use the bound address, because the advertised address may be reachable only from other machines.
      return [{ host: isWildcard ? '127.0.0.1' : listener.host, port: listener.port || own.port }]
    }
    return this.#clientEndpoints()
  }

  /** Returns one client endpoint for each broker. */
  #clientEndpoints(): readonly Endpoint[] {
    const forNodes = this.#config['controller.listener.names']
    return this.brokers().flatMap(({ endpoints }) =>
      endpoints.filter(({ listener }) => !isHttpListener(listener) && !forNodes.includes(listener)).slice(0, 1),
    )
  }

  fork(): string | undefined {
    return this.#parts.fork
  }

  unreadyReason(): string | undefined {
    if (this.#parts.fork !== undefined) return this.#parts.fork
    const { quorum, store, lease, broker, isServing } = this.#parts
    if (quorum === undefined || store === undefined)
      return ['The node is starting.', this.#parts.directoryCheck?.advice].filter(Boolean).join(' ')
    if (store.logs.state !== 'open') return 'The disk is full.'
    if (!this.#config['process.roles'].includes('broker'))
      return quorum.leader === undefined ? 'There is no active controller.' : undefined
    if (isServing !== true || lease === undefined) return 'The broker is starting or stopping.'
    // A load balancer must keep sending clients to a broker that serves them while the controller is down.
    const isCutOff = lease.isExpired && broker?.leadership.isFollowed !== true
    if (isCutOff || quorum.image.brokers.get(this.nodeId)?.fenced !== false)
      return 'The broker has no contact with the active controller.'
    return undefined
  }

  async outOfSyncReason(): Promise<string | undefined> {
    const { outOfSyncReason } = await import('./restart-checks.ts')
    const { quorum } = this.#parts
    return this.unreadyReason() ?? (quorum && outOfSyncReason(this.nodeId, quorum))
  }

  async stopVerdict(): Promise<StopVerdict> {
    const { quorum } = this.#parts
    if (this.#parts.fork !== undefined) return { reasons: [], warnings: [] }
    if (quorum === undefined) return { reasons: ['The node is starting.'], warnings: [] }
    const { ownStopVerdict } = await import('./restart-checks.ts')
    return ownStopVerdict(this.nodeId, quorum, this.#config, this.#clock)
  }

  pages(): ReadonlyMap<NodeId, string> {
    return new Map(
      this.brokers().flatMap(({ brokerId, endpoints }) => {
        const endpoint = endpoints.find(({ listener }) => isHttpListener(listener))
        return endpoint === undefined
          ? []
          : [[brokerId, `${endpoint.listener.toLowerCase()}://${formatAddress(endpoint)}`] as const]
      }),
    )
  }

  async metrics(): Promise<readonly MetricFamily[]> {
    const { quorum, broker, store, certificates, health } = this.#parts
    return [
      ...(await this.counters.families(quorum, broker, store?.layout())),
      ...(this.parts.scrubber ? scrubMetrics(this.parts.scrubber.describe()) : []),
      ...(health ? healthMetrics(health.report) : []),
      ...(certificates ? [certificates.metric()] : []),
      ...(this.#parts.budget ? budgetMetrics(this.#parts.budget, store) : []),
    ]
  }

  #describe(names: readonly string[] | null): readonly TopicWithAdding[] {
    const { quorum } = this.#parts
    if (quorum === undefined) throw new ClientError('connect', 'The node is starting.')
    const { topicsByName, brokers } = quorum.image
    const isDown = (id: NodeId): boolean => brokers.get(id)?.fenced !== false
    return (names?.flatMap((name) => topicsByName.get(name) ?? []) ?? [...topicsByName.values()]).map((topic) => ({
      name: topic.name,
      id: topic.topicId,
      error: 'NONE',
      internal: isInternalTopic(topic.name),
      partitions: topic.partitions.map(
        ({ partition, leader, leaderEpoch, replicas, isr, elr, lastKnownElr, addingReplicas }) => ({
          partition,
          error: leader < 0 ? 'LEADER_NOT_AVAILABLE' : 'NONE',
          leader,
          leaderEpoch,
          replicas,
          isr,
          offline: replicas.filter(isDown),
          elr,
          lastKnownElr,
          adding: addingReplicas,
        }),
      ),
    }))
  }

  #onTopics(listener: (names: readonly string[]) => void): () => void {
    const { quorum } = this.#parts
    if (quorum === undefined) return () => undefined
    return quorum.subscribe((delta, { topicsById }) => {
      const names = [...delta.topics].flatMap((id) => topicsById.get(id)?.name ?? [])
      const topics = [...names, ...delta.deletedTopics.map(({ name }) => name)]
      if (topics.length > 0) listener(topics)
    })
  }

  brokers() {
    return [...(this.#parts.quorum?.image.brokers.values() ?? [])]
  }
}
