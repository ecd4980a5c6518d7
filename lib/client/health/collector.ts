/** The one collector of health, which serves `status`, `explain`, debug bundles, HTTP, the web UI and the metrics. */
import { type Address, formatAddress } from '../../common/address.ts'
import { messageOf } from '../../common/errors.ts'
import { assess, type Assessment } from '../../common/health/assessment.ts'
import type { ControllerFacts, DiskFacts, HealthFacts, NodeFacts } from '../../common/health/facts.ts'
import type { Millis, NodeId } from '../../common/ids.ts'
import { leaderTime, quorumLiveness, type RequiredFetch } from '../admin/quorum-liveness.ts'
import { describeQuorum, type QuorumDescription } from '../admin/quorum.ts'
import { type ClusterDescription, describeCluster } from '../admin/topics.ts'
import { Cluster, type TopicInfo } from '../cluster.ts'
import { ClientError, KafkaError, ResponseError } from '../errors.ts'
import { firstResponse } from '../hedged-request.ts'
import { withTimeLimit } from '../time-limit.ts'
import { BrokerProbe, notProbed, type ProbedBroker } from './broker-probe.ts'
import { partitionFacts } from './partition-facts.ts'
import { describeHidden } from '../admin/hidden-topics.ts'
import { gapInCounts } from '../admin/views.ts'

/** A node of a local cluster, as the operating system shows it. */
export interface LocalProcess extends Pick<NodeFacts, 'id' | 'address' | 'process'> {
  readonly disk: DiskFacts | null
}

/** The options of one collection. */
export interface CollectOptions {
  /** The limit for each step. */
  readonly timeoutMs: Millis
  readonly requiredFetch: RequiredFetch
  readonly local: readonly LocalProcess[]
  /** Replaces the request for all topics, for a caller that has a cache. */
  readonly topics?: (client: Cluster, liveNodes: ReadonlySet<NodeId> | undefined) => Promise<readonly TopicInfo[]>
}

/** The health of a cluster, with the observations from which it was derived. */
export interface Observation extends HealthFacts {
  readonly health: Assessment
  readonly nodes: readonly (NodeFacts & ProbedBroker)[]
  readonly clusterId: string | null
  readonly quorum: QuorumDescription | null
  readonly topics: readonly TopicInfo[] | null
  /** The number of topics that are missing from `topics`, although their partitions are counted. */
  readonly hiddenTopics: number
  /** The error if the user may not describe the quorum. */
  readonly denial: ResponseError | null
  /** A client of the broker with the best metadata, or null if no broker responds. The collector closes it. */
  readonly client: Cluster | null
}

interface Endpoint {
  readonly client: Cluster
  readonly probe: BrokerProbe
}

interface QuorumFindings {
  readonly controller: ControllerFacts
  readonly quorum?: QuorumDescription
  readonly liveNodes?: ReadonlySet<NodeId>
  readonly denial?: ResponseError
}

const noMetadata = { topics: null, partitions: null, hiddenTopics: 0, incomplete: undefined }

const hedgeMs: Millis = 200
/** The longest wait for an election, or for the first response of any broker. */
const maxSearchMs: Millis = 5000

/** Runs one collection at a time, and keeps its connections for the next one. The caller must close it. */
export class HealthCollector {
  readonly #settings: Pick<Cluster, 'options' | 'deps'>
  readonly #endpoints = new Map<string, Endpoint>()
  /** The broker that has responded last. A broker that is cut off would report a cluster without a controller. */
  #preferred: Endpoint | undefined
  #described: ClusterDescription | undefined

  /** Uses the addresses and credentials of a client, but not its connections. */
  constructor({ options, deps }: Pick<Cluster, 'options' | 'deps'>) {
    this.#settings = { options, deps }
  }

  /** Observes and assesses the cluster. Failures of the cluster are results, and are not thrown. */
  async collect(options: CollectOptions): Promise<Observation> {
    const { timeoutMs, local } = options
    const isReachable = await this.#describe(options)
    const gone = new Set(local.filter((node) => node.process !== 'running').map(({ id }) => id))
    const probes = new Map(this.#addresses(local).map(([id, address]) => [id, this.#probe(id, address, gone)]))
    const [found] = await Promise.all([
      isReachable ? this.#findQuorum(options, gone) : withoutBroker(local),
      ...probes.values(),
    ])
    const { controller, quorum = null, liveNodes, denial = null } = found
    const optional = <T>(query: Promise<T>): Promise<T | undefined> =>
      withTimeLimit(this.#settings.deps.clock, timeoutMs, 'no response', query).catch(ignoreKafkaError)
    const metadata = isReachable ? await optional(this.#readCurrentPartitions(liveNodes, options)) : undefined
    const source = isReachable ? this.#preferred : undefined
    const [described, forks = []] = await Promise.all([
      source && optional(describeCluster(source.client, 0)),
      source && quorum !== null ? optional(source.probe.forks()) : [],
    ])
    this.#described = described ?? this.#described
    const { brokers = [], clusterId = null } = this.#described ?? {}
    const addresses = new Map(this.#addresses(local))
    const ids = [
      ...[...brokers, ...(quorum?.voters ?? []), ...local].map(({ id }) => id),
      ...forks.map(({ nodeId }) => nodeId),
    ]
    const factsOf = async (id: NodeId): Promise<NodeFacts & ProbedBroker> => {
      const [broker, own, address] = [
        brokers.find((node) => node.id === id),
        local.find((node) => node.id === id),
        addresses.get(id),
      ]
      const probed = address === undefined ? notProbed : await (probes.get(id) ?? this.#probe(id, address, gone))
      return {
        ...probed,
        id,
        address: broker === undefined ? (own?.address ?? null) : { host: broker.host, port: broker.port },
        rack: broker?.rack ?? null,
        process: own?.process ?? null,
        disk: probed.disk ?? own?.disk ?? null,
        fenced: broker?.fenced ?? null,
        isFollowing: liveNodes?.has(id) ?? null,
      }
    }
    const nodes = await Promise.all([...new Set(ids)].sort((a, b) => a - b).map(factsOf))
    const { topics, hiddenTopics, ...counted } = metadata ?? noMetadata
    const facts = { controller, nodes, ...counted, forks }
    return {
      ...facts,
      health: assess(facts),
      clusterId,
      quorum,
      topics,
      hiddenTopics,
      denial,
      client: source?.client ?? null,
    }
  }

  close(): void {
    for (const endpoint of this.#endpoints.values()) closeEndpoint(endpoint)
  }

  /** Lists the brokers, and returns whether any has responded. Otherwise, the previous list remains. */
  async #describe(options: CollectOptions): Promise<boolean> {
    const inUse = this.#candidates(options.local)
    for (const [name, endpoint] of this.#endpoints)
      if (!inUse.includes(endpoint) && this.#endpoints.delete(name)) closeEndpoint(endpoint)
    const described = await this.#askAny(options, (client) => describeCluster(client, 0)).catch(ignoreKafkaError)
    this.#described = described ?? this.#described
    return described !== undefined
  }

  /** Returns the address of each broker that may respond. Another cluster may be using the port of a stopped node. */
  #addresses(local: readonly LocalProcess[]): readonly (readonly [NodeId, Address])[] {
    const remote = this.#described?.brokers.filter(({ id }) => !local.some((node) => node.id === id)) ?? []
    return [
      ...local.flatMap((node) =>
        node.process === 'running' && node.address !== null ? [[node.id, node.address] as const] : [],
      ),
      ...remote.map(({ id, host, port }) => [id, { host, port }] as const),
    ]
  }

  #candidates(local: readonly LocalProcess[]): readonly Endpoint[] {
    const addresses = [
      ...(local.length > 0 ? [] : this.#settings.options.bootstrap),
      ...this.#addresses(local).map(([, address]) => address),
    ]
    const endpoints = [...new Set(addresses.map((address) => this.#endpoint(address)))]
    return endpoints.sort((a, b) => Number(b === this.#preferred) - Number(a === this.#preferred))
  }

  #endpoint(address: Address): Endpoint {
    const { options, deps } = this.#settings
    const endpoint = this.#endpoints.get(formatAddress(address)) ?? {
      // The client stays with this broker, even after it has learned the addresses of brokers with stale metadata.
      client: new Cluster(
        { ...options, bootstrap: [address] },
        { ...deps, connect: (_, listener) => deps.connect(address, listener) },
      ),
      probe: new BrokerProbe(address, this.#settings),
    }
    this.#endpoints.set(formatAddress(address), endpoint)
    return endpoint
  }

  /** Returns the first response, and prefers its broker from now on. Throws ResponseError and ClientError. */
  async #askAny<T>({ local, timeoutMs }: CollectOptions, ask: (client: Cluster) => Promise<T>): Promise<T> {
    const { clock } = this.#settings.deps
    const attempts = this.#candidates(local).map((endpoint) => async () => {
      // All brokers would reject the request for the same reason, so such a rejection ends the search.
      const response = ask(endpoint.client)
      await response.catch((error: unknown) => {
        if (!isDenial(error) && !isUnsupported(error)) throw error
      })
      return { endpoint, response }
    })
    const search = firstResponse(attempts, clock, hedgeMs).catch(({ errors }: AggregateError) => {
      const failures = errors as readonly Error[]
      throw (
        failures.find((error) => !(error instanceof ClientError)) ??
        failures[0] ??
        new ClientError('connect', 'no broker is running')
      )
    })
    const { endpoint, response } = await withTimeLimit(
      clock,
      Math.min(timeoutMs, maxSearchMs),
      'no broker has reached one in time',
      search,
    )
    this.#preferred = endpoint
    return response
  }

  /** Like `#askAny`, but skips a node of another cluster that has taken the address of a broker. */
  #askOwnCluster<T>(options: CollectOptions, ask: (client: Cluster) => Promise<T>): Promise<T> {
    return this.#askAny(options, async (client) => {
      const expected = this.#described?.clusterId
      if (client !== this.#preferred?.client && (await describeCluster(client, 0)).clusterId !== expected)
        throw new ClientError('connect', 'a node of another cluster responds at the address of a broker')
      return ask(client)
    })
  }

  /** Probes a broker, and adds it to `gone` if it does not respond, so that nothing waits for its next fetch. */
  async #probe(id: NodeId, address: Address, gone: Set<NodeId>): Promise<ProbedBroker> {
    const { clusterId = null, brokers = [] } = this.#described ?? {}
    const probed = await this.#endpoint(address).probe.probe(id, clusterId)
    if (probed.contact === 'responds') return probed
    // Behind a port mapping, a broker may be reachable only at the bootstrap address.
    const advertised = [address, ...brokers].map(formatAddress)
    const [entry, ...others] = this.#settings.options.bootstrap
    if (entry !== undefined && others.length === 0 && !advertised.includes(formatAddress(entry))) {
      const direct = await this.#endpoint(entry).probe.probe(id, clusterId)
      if (direct.verdicts?.nodeId === id) return { ...direct, isOnlyAtBootstrap: true }
    }
    if (brokers.some((broker) => broker.id === id && broker.fenced)) gone.add(id)
    return probed
  }

  async #findQuorum(options: CollectOptions, gone: ReadonlySet<NodeId>): Promise<QuorumFindings> {
    // There are no retries, because a broker itself waits for a leader if one can be elected.
    const describe = (): Promise<QuorumDescription> =>
      this.#askOwnCluster(options, (client) => describeQuorum(client, 0))
    try {
      const { quorum, liveNodes } = await quorumLiveness(
        describe,
        options.requiredFetch,
        this.#settings.deps.clock,
        gone,
      )
      const silences = quorum.voters.flatMap(({ id, lastFetchTimestamp }) =>
        lastFetchTimestamp < 0 ? [] : { nodeId: id, absentMs: leaderTime(quorum) - lastFetchTimestamp },
      )
      return { controller: { kind: 'active', voters: quorum.voters.map(({ id }) => id), silences }, quorum, liveNodes }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      if (isUnsupported(error)) return { controller: { kind: 'active', voters: [], silences: [] } }
      if (error instanceof ResponseError && isDenial(error))
        return { controller: { kind: 'unknown', reason: 'this user may not describe it' }, denial: error }
      return {
        controller: { kind: 'none', reason: (error instanceof ResponseError && error.detail) || messageOf(error) },
      }
    }
  }

  /** Skips outdated brokers, which may still describe the quorum, but disconnect a client that asks for topics. */
  async #readCurrentPartitions(
    liveNodes: QuorumFindings['liveNodes'],
    options: CollectOptions,
  ): Promise<Pick<Observation, keyof typeof noMetadata> | undefined> {
    for (const endpoint of this.#candidates(options.local)) {
      const read = await this.#readPartitions(endpoint.client, liveNodes, options).catch((error: unknown) => {
        if (!(error instanceof ClientError)) throw error
      })
      if (read === undefined) continue
      this.#preferred = endpoint
      return read
    }
    return undefined
  }

  async #readPartitions(
    client: Cluster,
    liveNodes: QuorumFindings['liveNodes'],
    options: CollectOptions,
  ): Promise<Pick<Observation, keyof typeof noMetadata>> {
    const topics = (await options.topics?.(client, liveNodes)) ?? (await client.metadata(null)).topics
    // The warnings about racks also depend on the settings of the topics that are in sync.
    const hasRacks = this.#described?.brokers.some(({ rack }) => rack !== null) === true
    const hidden = await describeHidden(client, 0)
    const partitions = await partitionFacts(client, { visible: topics, hidden }, hasRacks ? 'all' : 'outOfSync', 0)
    return { topics, partitions, hiddenTopics: hidden.topics, incomplete: gapInCounts(hidden)?.message }
  }
}

/** Collects once, and closes the connections after `use`. */
export async function withHealth<T>(
  settings: Pick<Cluster, 'options' | 'deps'>,
  options: CollectOptions,
  use: (observation: Observation) => T | Promise<T>,
): Promise<T> {
  const collector = new HealthCollector(settings)
  try {
    return await use(await collector.collect(options))
  } finally {
    collector.close()
  }
}

function withoutBroker(local: readonly LocalProcess[]): QuorumFindings {
  const isStopped = local.length > 0 && local.every((node) => node.process !== 'running')
  return {
    controller: isStopped
      ? { kind: 'none', reason: 'no node is running' }
      : { kind: 'unknown', reason: 'no broker is responding' },
  }
}

function closeEndpoint({ client, probe }: Endpoint): void {
  client.close()
  probe.close()
}

function isDenial(error: unknown): boolean {
  return error instanceof ResponseError && error.error === 'CLUSTER_AUTHORIZATION_FAILED'
}

function isUnsupported(error: unknown): boolean {
  return error instanceof ClientError && error.kind === 'unsupported'
}

/** The assessment reports a missing observation as unknown. */
function ignoreKafkaError(error: unknown): undefined {
  if (!(error instanceof KafkaError)) throw error
  return undefined
}
