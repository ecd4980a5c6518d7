/** A single broker on `HeldLogs`, with metadata and a clock that the test controls. */
import type { NodeId, TopicPartition } from '../../../lib/common/ids.ts'
import type { Clock, Logger } from '../../../lib/common/deps.ts'
import { createBroker, type NodeBroker } from '../../../lib/node/broker/broker.ts'
import type {
  AskNode,
  TransactionCoordinatorOptions,
} from '../../../lib/node/broker/transactions/transaction-coordinator-service.ts'
import type { GroupCoordinatorOptions } from '../../../lib/node/broker/groups/group-coordinator-service.ts'
import { FlushScheduler } from '../../../lib/node/broker/replication/flush-scheduler.ts'
import { HighWatermarkCheckpoint } from '../../../lib/node/broker/replication/high-watermark-checkpoint.ts'
import type { CodecThread } from '../../../lib/node/broker/codecs/codec-queue.ts'
import type { LogConfig } from '../../../lib/node/broker/log-config.ts'
import type { PartitionDeps } from '../../../lib/node/broker/partition.ts'
import { ReplicaTicks } from '../../../lib/node/broker/replication/replica-ticks.ts'
import type { Participation } from '../../../lib/node/broker/transactions/types.ts'
import type { FetchRequest, FetchResult, ProduceRequest, ProduceResult } from '../../../lib/node/broker/types.ts'
import type { ItemError } from '../../../lib/node/controller/item-error.ts'
import type {
  ControllerRequest,
  ControllerResponse,
  ControllerResponses,
  IsrChange,
} from '../../../lib/node/controller/requests.ts'
import type { GroupSettings } from '../../../lib/node/coordinator/groups/shard-types.ts'
import type { TransactionSettings } from '../../../lib/node/coordinator/transactions/shard-types.ts'
import {
  type BrokerImage,
  emptyImage,
  type MetadataDelta,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '../../../lib/node/metadata/image.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import type { HistoryEntry, LocalQuorumStatus, MetadataListener, Quorum } from '../../../lib/node/quorum/types.ts'
import type { LogStore } from '../../../storage/types.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { defaultSettings } from '../coordinator/shard-world.ts'
import { emptyDelta, healthyBroker, settledPartition } from '../metadata/plain-records.ts'
import { HeldLogs } from './held-logs.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { plainFetch } from './plain-requests.ts'

/** Metadata that the test changes. Producer ids come in blocks of ten. */
export class TestQuorum implements Quorum {
  image: MetadataImage = { ...emptyImage, brokers: new Map([1, 2, 3].map((id) => [id, liveBroker(id)])) }
  readonly leader = 1
  readonly epoch = 1
  readonly #listeners: MetadataListener[] = []
  nextProducerId = 0
  /** Number of allocated blocks. */
  blocks = 0
  /** All requested ISR changes. */
  readonly isrChanges: IsrChange[] = []
  /** While this is set, ISR changes fail with this error. */
  isrFailure: ItemError | undefined
  /** While this is set, all requests fail with this error. */
  refusal: Error | undefined

  async request<R extends ControllerRequest>(request: R): Promise<ControllerResponse<R>> {
    await new Promise<void>((resolve) => setImmediate(resolve))
    if (request.kind === 'alterPartition') return this.#alterPartition(request.partitions) as ControllerResponse<R>
    if (request.kind !== 'allocateProducerIds') throw new Error(`unexpected ${request.kind}`)
    this.blocks++
    if (this.refusal !== undefined) throw this.refusal
    const first = this.nextProducerId
    this.nextProducerId += 10
    return { first, count: 10 } as ControllerResponse<R>
  }

  #alterPartition(partitions: readonly IsrChange[]): ControllerResponses['alterPartition'] {
    this.isrChanges.push(...partitions)
    if (this.refusal !== undefined) throw this.refusal
    for (const { topicId, partition, isr } of partitions) {
      const topic = this.image.topicsById.get(topicId)
      if (topic === undefined || this.isrFailure !== undefined) continue
      const members = isr.map(({ id }) => id)
      const changed = topic.partitions.map((one) =>
        one.partition === partition ? { ...one, isr: members, partitionEpoch: one.partitionEpoch + 1 } : one,
      )
      this.put({ ...topic, partitions: changed })
    }
    return { partitions: partitions.map(({ topicId, partition }) => ({ topicId, partition, failed: this.isrFailure })) }
  }

  /** The metadata records of topic deletions. */
  readonly records: MetadataRecord[] = []

  async *history(): AsyncGenerator<HistoryEntry> {
    yield { offset: 0, epoch: 1, timestamp: -1, records: this.records }
  }

  status(): LocalQuorumStatus {
    return {
      role: 'leader',
      isVoter: true,
      highWatermark: this.image.endOffset,
      logEndOffset: this.image.endOffset,
      voters: [],
    }
  }

  subscribe(listener: MetadataListener): () => void {
    this.#listeners.push(listener)
    return () => void this.#listeners.splice(this.#listeners.indexOf(listener), 1)
  }

  async close(): Promise<void> {
    return Promise.resolve()
  }

  /** Creates or replaces a topic, and marks the given config keys as changed in the same delta. */
  put(topic: TopicImage, ...configKeys: readonly string[]): void {
    this.#set(
      {
        topicsById: new Map([...this.image.topicsById, [topic.topicId, topic]]),
        topicsByName: new Map([...this.image.topicsByName, [topic.name, topic]]),
      },
      { topics: new Set([topic.topicId]), configs: new Set(configKeys) },
    )
  }

  remove(topic: TopicImage): void {
    const topicsById = new Map(this.image.topicsById)
    topicsById.delete(topic.topicId)
    const topicsByName = new Map(this.image.topicsByName)
    topicsByName.delete(topic.name)
    this.records.push({ type: 'removeTopic', topicId: topic.topicId })
    this.#set({ topicsById, topicsByName }, { topics: new Set([topic.topicId]), deletedTopics: [topic] })
  }

  /** Adds or replaces brokers. */
  putBrokers(...brokers: readonly BrokerImage[]): void {
    const all = new Map(this.image.brokers)
    for (const broker of brokers) all.set(broker.brokerId, broker)
    this.#set({ brokers: all }, { brokers: new Set(brokers.map(({ brokerId }) => brokerId)) })
  }

  configChanged(key: string): void {
    this.#set({}, { configs: new Set([key]) })
  }

  #set(change: Partial<MetadataImage>, delta: Partial<MetadataDelta>): void {
    this.image = { ...this.image, ...change }
    const whole: MetadataDelta = { ...emptyDelta, ...delta }
    for (const listener of [...this.#listeners]) listener(whole, this.image)
  }
}

/** An unfenced broker, whose broker epoch is its id. */
export function liveBroker(brokerId: NodeId, change: Partial<BrokerImage> = {}): BrokerImage {
  return {
    ...healthyBroker,
    brokerId,
    brokerEpoch: Number(brokerId),
    incarnationId: `incarnation-${brokerId}`,
    directoryId: `directory-${brokerId}`,
    ...change,
  }
}

/** Creates the dependencies for a partition on node 1 in a cluster without other nodes. */
export function loneDeps(clock: Clock, logs: LogStore): PartitionDeps {
  const nothing = (): void => undefined
  return {
    resignations: { add: nothing },
    repairs: { add: nothing },
    resolveConflict: () => Promise.resolve('refetch'),
    controllerContact: { isLost: false },
    nodeId,
    logs,
    clock,
    logger: silent,
    flushes: new FlushScheduler(logs, clock),
    ticks: new ReplicaTicks(clock, new Turns(clock), 200),
    highWatermarks: new HighWatermarkCheckpoint(5000, { logs, clock, logger: silent }),
    replicator: { scheduleFetch: nothing, wakeFollowers: nothing, remove: nothing },
    isrChanges: { request: nothing },
    replication: { lagMs: 30_000, isrRetryMs: 200 },
    onFailure: raise,
  }
}

/** Rethrows a failure that no test expects. */
export const raise = (error: Error): never => {
  throw error
}

/** Discards all messages. */
export const silent: Logger = { debug() {}, info() {}, warn() {}, error() {}, fatal() {}, child: () => silent }

/** Kafka's defaults, except that the first rebalance does not wait for more members. */
export const plainGroups: GroupSettings = { ...defaultSettings, initialRebalanceDelayMs: 0 }

/** Options of the group coordinator in tests. */
export const groupsOptions: GroupCoordinatorOptions = {
  settingsOf: () => plainGroups,
  commitTimeoutMs: 5000,
  appendLingerMs: -1,
}

/** Kafka's defaults for new clusters. */
export const plainTransactions: TransactionSettings = {
  version: 2,
  idExpirationMs: 604_800_000,
  timeoutCheckMs: 10_000,
  expirationCheckMs: 3_600_000,
}

/** Options of the transaction coordinator in tests. */
export const transactionsOptions: TransactionCoordinatorOptions = {
  settingsOf: () => plainTransactions,
}

/** Kafka's defaults. */
export const plainConfig: LogConfig = {
  maxMessageBytes: 1_048_588,
  maxRecordBytes: Infinity,
  timestamps: 'CreateTime',
  timestampBeforeMaxMs: Number.MAX_SAFE_INTEGER,
  timestampAfterMaxMs: 3_600_000,
  codec: undefined,
  codecLevel: undefined,
  compacted: false,
  deletes: true,
  minInSyncReplicas: 1,
  flushMessages: Infinity,
  flushMs: Infinity,
  retentionMs: 7 * 24 * 3600 * 1000,
  retentionBytes: -1,
  segmentBytes: 1 << 30,
  segmentMs: 7 * 24 * 3600 * 1000,
  minCompactionLagMs: 0,
  maxCompactionLagMs: Number.MAX_SAFE_INTEGER,
  minCleanableDirtyRatio: 0.5,
  deleteRetentionMs: 24 * 3600 * 1000,
}

/** A broker and its test doubles. */
export interface Fixture<Logs extends LogStore> {
  readonly broker: NodeBroker
  readonly logs: Logs
  readonly clock: SimulatedClock
  readonly quorum: TestQuorum
  /** The topic configs, keyed by topic name. The broker reads them after `configChanged`. */
  readonly configs: Map<string, LogConfig>
  /** Creates a topic led by node 1, and waits until its partitions are online. */
  topic(
    name: string,
    partitions?: number,
    config?: Partial<LogConfig>,
    image?: Partial<PartitionImage>,
  ): Promise<TopicPartition>
  produce(
    topicPartition: TopicPartition,
    records: Buffer,
    options?: Partial<Omit<ProduceRequest, 'partitions'>>,
  ): Promise<ProduceResult>
  fetch(topicPartition: TopicPartition, fetchOffset: number, options?: FetchOptions): Promise<FetchResult>
}

/** Overrides for the default fetch, which reads one partition and does not wait. */
export type FetchOptions = Partial<Omit<FetchRequest, 'partitions'>> & {
  readonly partitionMaxBytes?: number
  readonly currentLeaderEpoch?: number
  readonly lastFetchedEpoch?: number
  readonly abandoned?: AbortSignal
}

/** Options of `heldBroker` and `brokerOver`. */
export interface FixtureOptions {
  readonly removalsTrustedFrom?: number
  readonly flushBeforeAck?: boolean
  readonly maxSectionBytes?: number
  readonly codecThread?: CodecThread
  readonly rackAware?: boolean
  /** The transaction coordinators. Without them, transactional batches are rejected. */
  readonly participation?: Participation
  readonly verifiesTransactions?: () => boolean
  /** Sends transaction requests to other nodes. */
  readonly askNode?: AskNode
  readonly onFailure?: (error: Error) => void
}

const nodeId: NodeId = 1

/** A topic in the metadata, led by node 1. */
export function topicImage(name: string, partitions: number, change: Partial<PartitionImage> = {}): TopicImage {
  const one = (partition: number): PartitionImage => ({
    ...settledPartition,
    partition,
    replicas: [nodeId],
    isr: [nodeId],
    leader: nodeId,
    leaderEpoch: 3,
    partitionEpoch: 0,
    ...change,
  })
  return {
    topicId: Buffer.from(`id of ${name}`.padEnd(16).slice(0, 16)).toString('base64url'),
    name,
    partitions: Array.from({ length: partitions }, (_, i) => one(i)),
  }
}

/** Creates a broker for node 1 on new `HeldLogs`. */
export function heldBroker(options: FixtureOptions = {}): Promise<Fixture<HeldLogs>> {
  return brokerOver(new HeldLogs(), new TestQuorum(), options)
}

/** Creates a broker for node 1 on `logs`. */
export async function brokerOver<Logs extends LogStore>(
  logs: Logs,
  quorum: TestQuorum,
  options: FixtureOptions = {},
): Promise<Fixture<Logs>> {
  await loadCodecs()
  const clock = new SimulatedClock()
  const configs = new Map<string, LogConfig>()
  const broker = await createBroker(
    {
      nodeId,
      brokerEpoch: 1,
      replicaLagMs: 30_000,
      highWatermarkSaveMs: 5000,
      rackAware: options.rackAware ?? false,
      removalsTrustedFrom: options.removalsTrustedFrom ?? 0,
      epochId: 1,
      fetchMaxBytes: 57_671_680,
      producerExpirationMs: 86_400_000,
      producerExpirationCheckMs: 600_000,
      configOf: (name) => ({
        ...(configs.get(name) ?? plainConfig),
        ...(options.flushBeforeAck === true ? { flushMessages: 1 } : {}),
      }),
      groups: groupsOptions,
      transactions: transactionsOptions,
      ...(options.maxSectionBytes === undefined ? {} : { maxSectionBytes: options.maxSectionBytes }),
      ...(options.verifiesTransactions === undefined ? {} : { verifiesTransactions: options.verifiesTransactions }),
    },
    {
      quorum,
      recovery: quorum,
      logs,
      clock,
      turns: new Turns(clock),
      logger: silent,
      onFailure: options.onFailure ?? raise,
      participation: options.participation,
      codecThread: options.codecThread,
      askNode: options.askNode,
    },
  )
  return {
    broker,
    logs,
    clock,
    quorum,
    configs,
    async topic(name, partitions = 1, config = {}, image = {}) {
      configs.set(name, { ...plainConfig, ...config })
      const topic = topicImage(name, partitions, image)
      quorum.put(topic)
      const topicPartition = { topicId: topic.topicId, partition: 0 }
      if (!(logs instanceof HeldLogs && logs.opensHeld)) {
        for (let partition = 0; partition < partitions; partition++)
          await broker.listOffset({ ...topicPartition, partition }, -2, -1, 'readUncommitted')
      }
      return topicPartition
    },
    async produce(topicPartition, records, options = {}) {
      const [result] = await broker.produce({
        acks: -1,
        timeoutMs: 1000,
        transactionalId: null,
        ...options,
        partitions: [{ topicPartition, records }],
      })
      return result as ProduceResult
    },
    async fetch(topicPartition, fetchOffset, change = {}) {
      const {
        partitionMaxBytes = 1_048_576,
        currentLeaderEpoch = -1,
        lastFetchedEpoch = -1,
        abandoned = new AbortController().signal,
        ...request
      } = change
      const [result] = await broker.fetch(
        {
          ...plainFetch,
          maxBytes: 52_428_800,
          ...request,
          partitions: [
            { topicPartition, currentLeaderEpoch, fetchOffset, lastFetchedEpoch, maxBytes: partitionMaxBytes },
          ],
        },
        abandoned,
      )
      return result as FetchResult
    },
  }
}

/** Waits for several event loop turns, so that all work that is not held can run. */
export async function turns(count = 5): Promise<void> {
  for (let i = 0; i < count; i++) await new Promise<void>((resolve) => setImmediate(resolve))
}

/** `result` returns the promise's value, or undefined while it is pending. */
export function watched<T>(promise: Promise<T>): { readonly result: () => T | undefined } {
  let result: T | undefined
  void promise.then((value) => (result = value))
  return { result: () => result }
}
