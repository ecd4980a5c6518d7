/**
 * A cluster of brokers in one process, with `HeldLogs` as stores and one clock that the test advances. Messages arrive
 * in the next event loop turn or are dropped. It contains a simple controller.
 */
import type { BrokerEpoch, NodeId, TopicPartition } from '../../../lib/common/ids.ts'
import type { Clock } from '../../../lib/common/deps.ts'
import { baseOffset, partitionLeaderEpoch } from '../../../lib/common/record-batch.ts'
import { createBroker, type NodeBroker } from '../../../lib/node/broker/broker.ts'
import type { LogConfig } from '../../../lib/node/broker/log-config.ts'
import type { IsrResponse, IsrProposal, MetadataQuorum } from '../../../lib/node/broker/metadata-quorum.ts'
import { isDispensable } from '../../../lib/node/broker/corruption/resignations.ts'
import type { RecoveryQuorum } from '../../../lib/node/broker/divergence/recovery-quorum.ts'
import type { MetadataRecord } from '../../../lib/node/metadata/records.ts'
import { SimulatedClock } from '../../support/clock.ts'
import { noChange } from '../controller/cluster.ts'
import type { FetchRequest, FetchResult, ProduceResult } from '../../../lib/node/broker/types.ts'
import {
  emptyImage,
  type MetadataDelta,
  type MetadataImage,
  type PartitionImage,
  type TopicImage,
} from '../../../lib/node/metadata/image.ts'
import { loadCodecs } from '../../../lib/protocol/records/codecs.ts'
import { emptyDelta } from '../metadata/plain-records.ts'
import {
  groupsOptions,
  liveBroker,
  plainConfig,
  raise,
  silent,
  topicImage,
  transactionsOptions,
  turns,
} from './fixture.ts'
import { type HeldLog, HeldLogs } from './held-logs.ts'
import { plainFetch } from './plain-requests.ts'
import { type MemoryNetwork, MemoryReplicator } from './replication/memory-replicator.ts'
import { Turns } from '../../../lib/io/turns.ts'
import { RunningClock } from '../../../lib/io/running-clock.ts'
import { everyMinute, type WorldOptions } from './world-options.ts'

type Listener = (delta: MetadataDelta, image: MetadataImage) => void

/** The simulated cluster. Broker ids start at 1. */
export class World implements MemoryNetwork {
  readonly clock = new SimulatedClock()
  readonly logs = new Map<NodeId, HeldLogs>()
  readonly brokers = new Map<NodeId, NodeBroker>()
  readonly replicators = new Map<NodeId, MemoryReplicator>()
  /** All requested ISR changes. */
  readonly proposals: IsrProposal[] = []
  confirmsResignations = true
  /** All replica resignations. The controller confirms one only if its replica is out of sync already. */
  readonly resignations: { readonly id: NodeId; readonly isWritable: boolean }[] = []
  /** The brokers whose session has expired according to the clock, but which have not been notified yet. */
  readonly sessionsOver = new Set<NodeId>()
  /** While this is set, the controller does not respond. */
  controllerDown = false
  image: MetadataImage = emptyImage
  readonly configs = new Map<string, LogConfig>()
  readonly #listeners = new Map<NodeId, Listener[]>()
  /** The elections and reassignments, as recorded in the metadata log. */
  readonly #records: MetadataRecord[] = []
  /** The last metadata seen by each node that receives no updates. */
  readonly #deaf = new Map<NodeId, MetadataImage>()
  readonly #cuts = new Set<string>()
  readonly #processes = new Map<NodeId, { lives: boolean }>()
  readonly #options: WorldOptions
  #nextEpoch: BrokerEpoch = 100

  constructor(options: WorldOptions) {
    this.#options = options
  }

  /**
   * Starts or restarts a node: the controller registers it unfenced, and removes it from every ISR with other members.
   */
  async start(id: NodeId): Promise<void> {
    const brokerEpoch = this.#nextEpoch++
    const logs = this.logs.get(id) ?? new HeldLogs()
    this.logs.set(id, logs)
    logs.state = 'open'
    logs.held = logs.flushesHeld = false
    const others = (partition: PartitionImage): PartitionImage => {
      const other = partition.isr.find((one) => one !== id && this.brokers.has(one))
      if (partition.leader === id && other !== undefined) return this.#elected(partition, other, id)
      if (partition.leader === id || (partition.leader === -1 && partition.isr.includes(id)))
        return next(partition, { leader: id, leaderEpoch: partition.leaderEpoch + 1 })
      return partition.isr.includes(id) && partition.isr.length > 1
        ? next(partition, { isr: partition.isr.filter((one) => one !== id) })
        : partition
    }
    this.#publish(
      {
        ...this.#withPartitions(others),
        brokers: new Map([...this.image.brokers, [id, liveBroker(id, { brokerEpoch })]]),
      },
      { brokers: new Set([id]), topics: new Set(this.image.topicsById.keys()) },
    )
    this.#listeners.set(id, [])
    const broker = await createBroker(
      {
        nodeId: id,
        brokerEpoch,
        epochId: 1000 * id + brokerEpoch,
        fetchMaxBytes: 57_671_680,
        replicaLagMs: this.#options.lagMs ?? 10_000,
        highWatermarkSaveMs: 5000,
        rackAware: false,
        producerExpirationMs: 86_400_000,
        producerExpirationCheckMs: 600_000,
        configOf: (name) => ({
          ...(this.configs.get(name) ?? plainConfig),
          ...(this.#options.flushBeforeAck === true ? { flushMessages: 1 } : {}),
        }),
        groups: groupsOptions,
        transactions: transactionsOptions,
        cleanup: this.#options.cleanup === true ? everyMinute : undefined,
      },
      {
        quorum: this.#quorumOf(id),
        recovery: this.#recoveryOf(id),
        logs,
        clock: this.#clockOf(id),
        runningClock: this.#options.hasRunningClock === true ? new RunningClock(this.#clockOf(id)) : undefined,
        turns: new Turns(this.clock),
        logger: this.#options.logger ?? silent,
        onFailure: raise,
        askForBatches: async (peer, payload) => this.brokers.get(peer).logRepairs.respond(payload),
        participation: this.#options.participation,
        askFollowers: async (to, payload) => {
          if (this.#cuts.has(`${id}>${to}`)) throw new Error('cut')
          return this.brokers.get(to).respondToPoll(payload)
        },
        lease: leaseOf(this.sessionsOver, id),
        createReplicator: (findReplica) => {
          const replicator = new MemoryReplicator(id, brokerEpoch, findReplica, this)
          this.replicators.set(id, replicator)
          return replicator
        },
      },
    )
    this.brokers.set(id, broker)
    // Requests to the previous process are lost.
    for (const other of this.replicators.values()) other.lost(id)
    await turns()
  }

  /** Kills the process. The controller does not notice until `fence` is called. */
  kill(id: NodeId, what: 'killed' | 'powerLost' = 'killed'): void {
    this.replicators.get(id)?.stop()
    this.replicators.delete(id)
    this.#listeners.delete(id)
    this.#deaf.delete(id)
    const process = this.#processes.get(id)
    if (process !== undefined) process.lives = false
    const broker = this.brokers.get(id)
    this.brokers.delete(id)
    // The old broker object stays alive, but it works on logs that the next process does not use.
    const logs = this.logs.get(id)
    if (broker === undefined || logs === undefined) return
    logs.die(what)
    this.logs.set(id, logs.successor())
    for (const other of this.replicators.values()) other.lost(id)
  }

  /** Fences the node, which removes it from the ISR and makes another member the leader. */
  fence(id: NodeId): void {
    const without = (partition: PartitionImage): PartitionImage => {
      const isr = partition.isr.filter((one) => one !== id)
      if (isr.length === 0)
        return partition.leader === id
          ? next(partition, { leader: -1, leaderEpoch: partition.leaderEpoch + 1 })
          : partition
      if (partition.leader === id) return this.#elected(partition, isr[0] as NodeId, id)
      return isr.length < partition.isr.length ? next(partition, { isr }) : partition
    }
    const broker = this.image.brokers.get(id) ?? liveBroker(id)
    this.#publish(
      {
        ...this.#withPartitions(without),
        brokers: new Map([...this.image.brokers, [id, { ...broker, fenced: true }]]),
      },
      { brokers: new Set([id]), topics: new Set(this.image.topicsById.keys()) },
    )
  }

  /** Unfences the node. */
  unfence(id: NodeId): void {
    const broker = this.image.brokers.get(id)
    if (broker === undefined) return
    const led = (partition: PartitionImage): PartitionImage =>
      partition.leader === -1 && partition.isr.includes(id)
        ? next(partition, { leader: id, leaderEpoch: partition.leaderEpoch + 1 })
        : partition
    this.#publish(
      { ...this.#withPartitions(led), brokers: new Map([...this.image.brokers, [id, { ...broker, fenced: false }]]) },
      { brokers: new Set([id]), topics: new Set(this.image.topicsById.keys()) },
    )
  }

  #elected(partition: PartitionImage, leader: NodeId, gone: NodeId): PartitionImage {
    return next(partition, {
      leader,
      isr: partition.isr.filter((one) => one !== gone),
      leaderEpoch: partition.leaderEpoch + 1,
    })
  }

  #withPartitions(
    change: (partition: PartitionImage) => PartitionImage,
  ): Pick<MetadataImage, 'topicsById' | 'topicsByName'> {
    const topics = [...this.image.topicsById.values()].map((topic) => ({
      ...topic,
      partitions: topic.partitions.map(change),
    }))
    return {
      topicsById: new Map(topics.map((topic) => [topic.topicId, topic])),
      topicsByName: new Map(topics.map((topic) => [topic.name, topic])),
    }
  }

  /** Changes partition 0 of a topic. */
  change({ topicId }: TopicPartition, change: Partial<PartitionImage>): void {
    if (change.replicas !== undefined)
      this.#records.push({ ...noChange, topicId, partition: 0, replicas: change.replicas })
    this.#publish(
      this.#withPartitions((one) =>
        this.image.topicsById.get(topicId)?.partitions[0] === one ? next(one, change) : one,
      ),
      { topics: new Set([topicId]) },
    )
  }

  /** Elects a leader, in a new epoch. The election is unclean if the leader is not in the ISR. */
  lead(topicPartition: TopicPartition, leader: NodeId, change: Partial<PartitionImage> = {}): void {
    const election = this.partition(topicPartition).isr.includes(leader) ? 'inSync' : 'unclean'
    this.#records.push({ ...noChange, ...topicPartition, leader, election })
    this.change(topicPartition, { leader, leaderEpoch: this.partition(topicPartition).leaderEpoch + 1, ...change })
  }

  /** Withholds metadata from the node until `hears` is called. */
  deafen(id: NodeId): void {
    this.#deaf.set(id, this.image)
  }

  isDeaf(id: NodeId): boolean {
    return this.#deaf.has(id)
  }

  hears(id: NodeId): void {
    this.#deaf.delete(id)
    const everything: MetadataDelta = {
      brokers: new Set(this.image.brokers.keys()),
      topics: new Set(this.image.topicsById.keys()),
      deletedTopics: [],
      configs: new Set(),
    }
    for (const listener of this.#listeners.get(id) ?? []) listener(everything, this.image)
  }

  partition({ topicId, partition }: TopicPartition): PartitionImage {
    const image = this.image.topicsById.get(topicId)?.partitions[partition]
    if (image === undefined) throw new Error('no such partition')
    return image
  }

  #publish(change: Partial<MetadataImage>, delta: Partial<MetadataDelta>): void {
    this.image = { ...this.image, ...change, endOffset: this.image.endOffset + 1 }
    const whole: MetadataDelta = { ...emptyDelta, ...delta }
    for (const [id, listeners] of this.#listeners)
      if (!this.#deaf.has(id)) for (const listener of listeners) listener(whole, this.image)
  }

  /** Returns a clock whose timers are cancelled when the process dies. */
  #clockOf(id: NodeId): Clock {
    const process = { lives: true }
    this.#processes.set(id, process)
    const { clock } = this
    return {
      now: () => clock.now(),
      monotonic: () => clock.monotonic(),
      after: (delayMs, callback) => clock.after(delayMs, () => (process.lives ? callback() : undefined)),
    }
  }

  #recoveryOf(id: NodeId): RecoveryQuorum {
    const quorum = this.#quorumOf(id)
    const records = this.#records
    return {
      get image() {
        return quorum.image
      },
      async *history() {
        yield { offset: 0, epoch: 1, timestamp: -1, records }
      },
      // Leader challenges need no handling, because no disk is replaced here and no leader can be missing committed
      // records.
      request: (request) => {
        if (request.kind === 'resignReplicas') {
          this.resignations.push(...request.replicas.map(({ isWritable }) => ({ id, isWritable })))
          for (const replica of request.replicas)
            if (this.confirmsResignations && isDispensable(this.partition(replica), id)) this.change(replica, {})
          return Promise.resolve({} as never)
        }
        return request.kind === 'challengeLeader' && !request.challenge.isCommitted
          ? Promise.resolve({ failed: { error: 'ELECTION_NOT_NEEDED', message: '' } } as never)
          : Promise.reject(new Error(`unexpected ${request.kind}`))
      },
    }
  }

  #quorumOf(id: NodeId): MetadataQuorum {
    const imageOf = (): MetadataImage => this.#deaf.get(id) ?? this.image
    const request = async (asked: {
      readonly kind: string
      readonly partitions?: readonly IsrProposal[]
      readonly brokerEpoch: BrokerEpoch
    }): Promise<never> => {
      const process = this.#processes.get(id)
      await turns(1)
      if (process?.lives === false) await new Promise(() => undefined)
      if (asked.kind !== 'alterPartition') throw new Error(`unexpected ${asked.kind}`)
      if (this.controllerDown) await new Promise(() => undefined)
      const answers = (asked.partitions ?? []).map((proposal) => this.#alter(id, asked.brokerEpoch, proposal))
      return { partitions: answers } as never
    }
    return {
      get image() {
        return imageOf()
      },
      subscribe: (listener) => {
        const listeners = this.#listeners.get(id)
        listeners?.push(listener)
        return () => void listeners?.splice(listeners.indexOf(listener), 1)
      },
      request,
    }
  }

  #alter(id: NodeId, brokerEpoch: BrokerEpoch, proposal: IsrProposal): IsrResponse {
    this.proposals.push(proposal)
    const { topicId, partition, leaderEpoch, partitionEpoch, isr } = proposal
    const image = this.partition(proposal)
    const isStale = image.leader !== id || image.leaderEpoch !== leaderEpoch || image.partitionEpoch !== partitionEpoch
    const bad = isr.some((member) => {
      const broker = this.image.brokers.get(member.id)
      return (
        broker === undefined ||
        broker.fenced ||
        (member.brokerEpoch !== -1 && member.brokerEpoch !== broker.brokerEpoch)
      )
    })
    if (isStale || this.image.brokers.get(id)?.brokerEpoch !== brokerEpoch)
      return { topicId, partition, failed: { error: 'INVALID_UPDATE_VERSION', message: 'stale' } }
    if (bad) return { topicId, partition, failed: { error: 'INELIGIBLE_REPLICA', message: 'not eligible' } }
    this.#publish(
      this.#withPartitions((one) => (one === image ? next(one, { isr: isr.map((member) => member.id) }) : one)),
      { topics: new Set([topicId]) },
    )
    return { topicId, partition, failed: undefined }
  }

  isCut(from: NodeId, to: NodeId): boolean {
    return this.#cuts.has(`${from}>${to}`)
  }

  at(id: NodeId): MemoryReplicator | undefined {
    return this.replicators.get(id)
  }

  /** Drops all messages between two nodes. */
  cut(a: NodeId, b: NodeId): void {
    this.#cuts.add(`${a}>${b}`).add(`${b}>${a}`)
  }

  heal(): void {
    this.#cuts.clear()
    for (const [id, replicator] of this.replicators)
      for (const other of this.replicators.keys()) if (other !== id) replicator.lost(other)
  }

  log(id: NodeId, topicPartition: TopicPartition): HeldLog {
    const logs = this.logs.get(id)
    if (logs === undefined) throw new Error('no such node')
    return logs.log(topicPartition)
  }

  /** Creates a topic with one partition on all nodes, led by node 1. */
  async topic(
    name: string,
    config: Partial<LogConfig> = {},
    change: Partial<PartitionImage> = {},
  ): Promise<TopicPartition> {
    this.configs.set(name, { ...plainConfig, minInSyncReplicas: 2, ...config })
    const ids = [...this.brokers.keys()]
    const topic: TopicImage = topicImage(name, 1, { replicas: ids, isr: ids, leader: 1, ...change })
    this.#publish(
      {
        topicsById: new Map([...this.image.topicsById, [topic.topicId, topic]]),
        topicsByName: new Map([...this.image.topicsByName, [name, topic]]),
      },
      { topics: new Set([topic.topicId]) },
    )
    await turns(10)
    return { topicId: topic.topicId, partition: 0 }
  }

  /** Deletes a topic. */
  remove(name: string): void {
    const topic = this.image.topicsByName.get(name)
    if (topic === undefined) throw new Error('no such topic')
    const [topicsById, topicsByName] = [new Map(this.image.topicsById), new Map(this.image.topicsByName)]
    topicsById.delete(topic.topicId)
    topicsByName.delete(name)
    this.#publish({ topicsById, topicsByName }, { topics: new Set([topic.topicId]), deletedTopics: [topic] })
  }

  async produce(
    id: NodeId,
    topicPartition: TopicPartition,
    records: Buffer,
    acks = -1,
    timeoutMs = 60_000,
  ): Promise<ProduceResult> {
    const transactionalId = this.#options.participation === undefined ? null : 'orders'
    const request = { acks, timeoutMs, transactionalId, partitions: [{ topicPartition, records }] }
    const [result] = (await this.brokers.get(id)?.produce(request)) ?? []
    if (result === undefined) throw new Error(`node ${id} is down`)
    return result
  }

  /** Fetches from node `id`, by default as a consumer that may also read from followers. */
  async fetch(
    id: NodeId,
    topicPartition: TopicPartition,
    fetchOffset: number,
    fromFollower = true,
    isolation: FetchRequest['isolation'] = 'readUncommitted',
  ): Promise<FetchResult> {
    const part = { topicPartition, fetchOffset, currentLeaderEpoch: -1, lastFetchedEpoch: -1, maxBytes: 1 << 20 }
    const request = { ...plainFetch, isolation, fromFollower, partitions: [part] } as const
    const [result] = (await this.brokers.get(id)?.fetch(request, new AbortController().signal)) ?? []
    if (result === undefined) throw new Error(`node ${id} is down`)
    return result
  }
}

function next(partition: PartitionImage, change: Partial<PartitionImage>): PartitionImage {
  return { ...partition, ...change, partitionEpoch: partition.partitionEpoch + 1 }
}

/** Starts a cluster of `count` nodes. */
export async function world(count: number, options: WorldOptions = {}): Promise<World> {
  await loadCodecs()
  const made = new World(options)
  for (let id = 1; id <= count; id++) await made.start(id)
  return made
}

/** Returns the base offset and leader epoch of each batch in a node's log. */
export function contents(w: World, id: NodeId, topicPartition: TopicPartition): string[] {
  return w.log(id, topicPartition).batches.map((batch) => `${baseOffset(batch)}@${partitionLeaderEpoch(batch)}`)
}

/** Resolves when all messages have been delivered. */
export function settled(): Promise<void> {
  return turns(20)
}

const leaseOf = (expired: ReadonlySet<NodeId>, id: NodeId) => ({
  get isExpired() {
    return expired.has(id)
  },
})
