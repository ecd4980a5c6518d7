/** Keeps the state of a cluster up to date. Events say when the partitions have changed, so they are not polled. */
import { describeTraffic } from '../../../client/admin/traffic.ts'
import type { Cluster, TopicInfo } from '../../../client/cluster.ts'
import { maxRecentEvents } from '../../../client/events/event-text.ts'
import { recentEvents, unsupportedMs } from '../../../client/events/recent-events.ts'
import { HealthCollector, type Observation } from '../../../client/health/collector.ts'
import { withTimeLimit } from '../../../client/time-limit.ts'
import type { Millis, NodeId } from '../../../common/ids.ts'
import type { MetadataEvent } from '../../../common/metadata-events.ts'
import { delay } from '../../../io/delay.ts'
import { readState } from '../../local-cluster/cluster-state.ts'
import { localProcesses } from '../../local-cluster/local-processes.ts'

/** The records per second of one broker's clients. */
export interface Rates {
  readonly recordsIn: number
  readonly recordsOut: number
}

const stepTimeoutMs: Millis = 1000
const [minIntervalMs, maxIntervalMs]: readonly [Millis, Millis] = [1000, 5000]
/** A large cluster is polled less often, because each observation costs more. */
const msPerPartition: Millis = 1
/** The topics are read again after this time, in case an event was missed. */
const maxTopicsAgeMs: Millis = 30_000

/** The latest observations of one cluster. */
export class LiveCluster {
  observation: Observation | undefined
  /** The last observation that has the partitions. */
  described: Observation | undefined
  rates: ReadonlyMap<NodeId, Rates | undefined> = new Map()
  /** The latest events, oldest first, or undefined if the cluster provides none. */
  events: readonly MetadataEvent[] | undefined = []
  readonly #cluster: Cluster
  readonly #dir: string | undefined
  readonly #onChange: () => void
  #topics: { readonly all: readonly TopicInfo[]; readonly readAt: Millis } | undefined
  /** Counts the reasons to read the topics again. */
  #changes = 0
  #wake = new AbortController()

  /** `dir` is the directory of a local cluster. */
  constructor(cluster: Cluster, dir: string | undefined, onChange: () => void) {
    this.#cluster = cluster
    this.#dir = dir
    this.#onChange = onChange
  }

  /** Runs until the signal, and until the client is closed. */
  async run(signal: AbortSignal): Promise<void> {
    signal.addEventListener('abort', () => this.refresh())
    await Promise.all([this.#followEvents(signal), this.#poll(signal)])
  }

  /** Observes the cluster again without waiting for the interval. */
  refresh(): void {
    this.#changes++
    this.#topics = undefined
    this.#wake.abort()
  }

  /** A cluster without events may get them in an upgrade. */
  async #followEvents(signal: AbortSignal): Promise<void> {
    for (; !signal.aborted; await delay(this.#cluster.deps.clock, unsupportedMs, signal))
      for await (const page of recentEvents(this.#cluster, 0))
        if (page === 'unsupported') this.events = undefined
        else this.#add(page.events)
  }

  #add(events: readonly MetadataEvent[]): void {
    if (events.length === 0 && this.events !== undefined) return
    this.events = [...(this.events ?? []), ...events].slice(-maxRecentEvents)
    this.#onChange()
    this.refresh()
  }

  async #poll(signal: AbortSignal): Promise<void> {
    const { clock } = this.#cluster.deps
    const collector = new HealthCollector(this.#cluster)
    signal.addEventListener('abort', () => collector.close())
    while (!signal.aborted) {
      this.#wake = new AbortController()
      const startedAt = clock.monotonic()
      const local = await localProcesses(this.#dir === undefined ? undefined : await readState(this.#dir))
      const topics = (client: Cluster): Promise<readonly TopicInfo[]> => this.#readTopics(client)
      this.observation = await collector.collect({ timeoutMs: stepTimeoutMs, requiredFetch: 'recent', local, topics })
      if (this.observation.partitions !== null) this.described = this.observation
      const costMs = clock.monotonic() - startedAt
      this.#onChange()
      void this.#readRates(this.observation)
      const intervalMs = msPerPartition * (this.described?.partitions?.length ?? 0)
      await delay(clock, Math.min(Math.max(minIntervalMs, intervalMs), maxIntervalMs), this.#wake.signal)
      // The events of a restart arrive in a burst.
      await delay(clock, Math.min(costMs, 200), signal)
    }
  }

  async #readTopics(client: Cluster): Promise<readonly TopicInfo[]> {
    const changes = this.#changes
    // Metadata from a broker that may be cut off is not kept, and neither is one that an event has overtaken.
    const mayKeep = this.events !== undefined && this.observation?.health.rating === 'healthy'
    const readAt = client.deps.clock.monotonic()
    if (mayKeep && this.#topics !== undefined && readAt - this.#topics.readAt < maxTopicsAgeMs) return this.#topics.all
    const { topics: all } = await client.metadata(null)
    if (changes === this.#changes) this.#topics = { all, readAt }
    return all
  }

  async #readRates({ nodes }: Observation): Promise<void> {
    if (this.events === undefined) return
    const { clock } = this.#cluster.deps
    const ratesOf = async (id: NodeId): Promise<Rates> => {
      const { until, intervalMs, intervals } = await describeTraffic(this.#cluster, id, null, stepTimeoutMs)
      const { recordsIn = 0, recordsOut = 0 } = intervals.find(({ start }) => start === until - intervalMs) ?? {}
      return { recordsIn: (recordsIn * 1000) / intervalMs, recordsOut: (recordsOut * 1000) / intervalMs }
    }
    const known = (id: NodeId) => withTimeLimit(clock, stepTimeoutMs, 'no response', ratesOf(id)).catch(() => undefined)
    const responding = nodes.filter(({ contact }) => contact === 'responds')
    this.rates = new Map(await Promise.all(responding.map(async ({ id }) => [id, await known(id)] as const)))
    this.#onChange()
  }
}
