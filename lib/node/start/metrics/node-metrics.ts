/** Collects all metrics of a node for `/metrics`. */
import type { MetricFamily, Sample } from '../../../common/metric-families.ts'
import type { Broker } from '../../broker/types.ts'
import type { Clock } from '../../../common/deps.ts'
import type { BrokerConfig } from '../../../config/resolve.ts'
import { nodeIdOf } from '../../../config/resolve.ts'
import type { NodeQuorum } from '../../quorum/quorum.ts'
import type { RecentHistory } from '../../server/handler.ts'
import { ClusterEvents } from '../../server/monitoring/cluster-events.ts'
import { ThrottledClients } from '../../server/throttling/throttled-clients.ts'
import { logSettings } from '../settings.ts'
import { IsrCounter, partitionMetrics, quorumMetrics } from './metadata-metrics.ts'
import { diskMetrics, ProcessMetrics, storeMetrics } from './process-metrics.ts'
import { RequestTimes } from './request-times.ts'
import { type TopicTotals, TopicCounters } from './traffic.ts'
import type { StoreLayout } from '../../../../storage/types.ts'

const topicMetric = 'kafka_server_brokertopicmetrics'

const totals: readonly (readonly [name: string, help: string, field: keyof TopicTotals])[] = [
  ['messagesin', 'Records that clients have written.', 'recordsIn'],
  ['bytesin', 'Bytes that clients have written.', 'bytesIn'],
  ['messagesout', 'Records that consumers have read.', 'recordsOut'],
  ['bytesout', 'Bytes that consumers have read.', 'bytesOut'],
  ['failedproducerequests', 'Failed Produce requests, counted per partition.', 'failedProduce'],
  ['failedfetchrequests', 'Failed Fetch requests, counted per partition.', 'failedFetch'],
]

/** Holds the counters of a node, and combines them with the node's current state on each scrape. */
export class NodeMetrics {
  readonly traffic: TopicCounters
  readonly requestTimes: RequestTimes
  readonly throttledClients: ThrottledClients
  /** Undefined until `watch` is called. */
  history: RecentHistory | undefined
  readonly #clock: Clock
  readonly #config: BrokerConfig
  readonly #dataDir: string | undefined
  readonly #process = new ProcessMetrics()
  #isr: IsrCounter | undefined
  #bufferBytes: () => Readonly<Record<string, number>> = () => ({})

  /** `dataDir` is undefined if the node keeps its data in memory. */
  constructor(config: BrokerConfig, dataDir: string | undefined, clock: Clock) {
    this.#config = config
    this.#dataDir = dataDir
    this.#clock = clock
    this.traffic = new TopicCounters(clock)
    this.requestTimes = new RequestTimes(clock)
    this.throttledClients = new ThrottledClients(clock)
  }

  /** Starts recording ISR changes and events. `bufferBytes` returns the sizes of the node's buffers, by name. */
  watch(quorum: NodeQuorum, bufferBytes: () => Readonly<Record<string, number>>): void {
    this.#bufferBytes = bufferBytes
    const isr = new IsrCounter(nodeIdOf(this.#config), quorum.image)
    const events = new ClusterEvents(this.#clock, quorum.image)
    this.history = { traffic: this.traffic.history, events }
    quorum.subscribe((delta, image) => {
      if (quorum.leader !== undefined) events.observeController(quorum.leader, quorum.raftStatus().epoch)
      events.apply(delta, image)
      isr.apply(delta, image)
      // A node whose metrics are never scraped must forget deleted topics too.
      if (delta.deletedTopics.length > 0) this.traffic.keepOnly(image.topicsById)
    })
    this.#isr = isr
  }

  /** Returns the metric families of all components that have started. */
  async families(
    quorum: NodeQuorum | undefined,
    broker: Broker | undefined,
    layout: StoreLayout | undefined,
  ): Promise<readonly MetricFamily[]> {
    const own = [...this.#process.families(), ...(layout === undefined ? [] : storeMetrics(layout))]
    const disk = this.#dataDir === undefined ? [] : await diskMetrics(this.#dataDir, layout).catch(() => [])
    if (quorum === undefined) return [...own, ...disk]
    const families = [...own, ...disk, ...quorumMetrics(quorum)]
    if (broker === undefined || this.#isr === undefined) return families
    const settingsOf = logSettings(broker.nodeId, this.#config)
    const minIsrOf = (topic: string): number => settingsOf(topic, quorum.image).minInSyncReplicas
    return [
      ...families,
      ...partitionMetrics(broker.nodeId, quorum.image, this.#isr, minIsrOf),
      ...this.#topics(quorum),
      this.#sizes(quorum, broker),
      {
        name: 'samsa_stalled_replicas',
        type: 'gauge',
        help: 'Followers of the partitions that this broker leads that are behind and not advancing.',
        samples: [{ value: broker.inspection.stalledReplicas().length }],
      },
      {
        name: 'samsa_buffer_bytes',
        type: 'gauge',
        help: 'Memory held by the tail cache, by writes that wait for the disk, and by client requests.',
        samples: Object.entries(this.#bufferBytes()).map(([buffer, value]) => ({ labels: { buffer }, value })),
      },
      {
        name: 'samsa_request_duration_seconds',
        type: 'histogram',
        help: 'Time from decoding a request to its response, by API. For Fetch, it includes the wait for records.',
        samples: this.requestTimes.samples(),
      },
      {
        name: 'samsa_client_throttled_seconds_total',
        type: 'counter',
        help: 'Time for which a client was throttled by a quota, for the last 1,000 throttled clients.',
        samples: this.throttledClients.all().map(({ user, clientId, quota, pausedMs }) => ({
          labels: { user, client_id: clientId, quota },
          value: pausedMs / 1000,
        })),
      },
    ]
  }

  #topics({ image }: NodeQuorum): readonly MetricFamily[] {
    this.traffic.keepOnly(image.topicsById)
    const topics = [...this.traffic.byTopic].flatMap(([id, traffic]) => {
      const topic = image.topicsById.get(id)?.name
      return topic === undefined ? [] : [{ topic, traffic }]
    })
    return totals.map(([name, help, field]) => ({
      name: `${topicMetric}_${name}_total`,
      type: 'counter',
      help,
      samples: topics.map(({ topic, traffic }) => ({ labels: { topic }, value: traffic[field] })),
    }))
  }

  #sizes({ image }: NodeQuorum, broker: Broker): MetricFamily {
    const samples = function* (): Generator<Sample> {
      for (const { topicPartition, sizeBytes } of broker.replicaSizes()) {
        const topic = image.topicsById.get(topicPartition.topicId)?.name
        if (topic !== undefined) yield { labels: { topic, partition: topicPartition.partition }, value: sizeBytes }
      }
    }
    return { name: 'kafka_log_log_size', type: 'gauge', help: 'Size of a replica on this broker.', samples: samples() }
  }
}
