/** Shares the collections of the cluster's health between all requests and streams of one user. */
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { HealthCollector, type Observation } from '../../../client/health/collector.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { Kafka } from '../kafka.ts'
import type { Topology } from './topology.ts'

/** An election normally takes less time than this. */
const timeoutMs: Millis = 4000
/** The times for which results are reused. They grow with the partitions, so that the CPU usage does not. */
const freshMs = { min: 500, perPartition: 0.2, perRequestedPartition: 2 } as const

/** The health of the cluster. It is collected only on demand. */
export class HealthWatch {
  readonly #kafka: Kafka
  readonly #topology: Topology
  readonly #nodeId: NodeId | undefined
  readonly #stopped: AbortSignal
  #source: { readonly cluster: Cluster; readonly collector: HealthCollector } | undefined
  #collecting: Promise<Observation> | undefined
  #last: { readonly observation: Observation; readonly staleAt: Millis } | undefined
  #requested: { readonly topics: readonly TopicInfo[]; readonly staleAt: Millis } | undefined

  constructor(kafka: Kafka, topology: Topology, nodeId: NodeId | undefined, stopped: AbortSignal) {
    this.#kafka = kafka
    this.#topology = topology
    this.#nodeId = nodeId
    this.#stopped = stopped
    stopped.addEventListener('abort', () => this.#source?.collector.close())
  }

  /** Returns the result of the running collection, or of a new one. */
  collect(): Promise<Observation> {
    return (this.#collecting ??= this.#collect().finally(() => (this.#collecting = undefined)))
  }

  /** Like `collect`, but reuses a recent result. */
  async recent(): Promise<Observation> {
    return this.#last !== undefined && this.#now < this.#last.staleAt ? this.#last.observation : this.collect()
  }

  get #now(): Millis {
    return this.#kafka.deps.clock.monotonic()
  }

  async #collect(): Promise<Observation> {
    const { cluster } = this.#kafka
    if (this.#source?.cluster !== cluster) {
      this.#source?.collector.close()
      this.#source = { cluster, collector: new HealthCollector(cluster) }
    }
    const { collector } = this.#source
    const topics = this.#topics.bind(this)
    const observation = await collector.collect({ timeoutMs, requiredFetch: 'recent', local: [], topics })
    if (this.#stopped.aborted) collector.close()
    const ageMs = Math.max(freshMs.min, (observation.partitions?.length ?? 0) * freshMs.perPartition)
    this.#last = { observation, staleAt: this.#now + ageMs }
    return observation
  }

  /** Uses the node's own metadata, unless the active controller has seen the node fall behind. */
  async #topics(client: Cluster, liveNodes: ReadonlySet<NodeId> | undefined): Promise<readonly TopicInfo[]> {
    if (!this.#topology.isPolled && liveNodes?.has(this.#nodeId ?? -1) !== false)
      return [...(await this.#topology.topics()).values()]
    if (this.#requested !== undefined && this.#now < this.#requested.staleAt) return this.#requested.topics
    const { topics } = await client.metadata(null)
    const count = topics.reduce((sum, { partitions }) => sum + partitions.length, 0)
    this.#requested = { topics, staleAt: this.#now + count * freshMs.perRequestedPartition }
    return topics
  }
}
