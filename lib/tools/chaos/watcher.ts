/**
 * Polls each broker separately for its metadata, the high watermarks of the partitions that it leads, and some records
 * of a partition that it follows. This also detects a broker that has a stale view because of a network partition.
 */
import { Connection } from '../../client/connection.ts'
import type { Address } from '../../common/address.ts'
import type { ClientDeps } from '../../client/deps.ts'
import { errorName } from '../../common/errors.ts'
import type { Epoch, LeaderEpoch, Millis, NodeId, Offset } from '../../common/ids.ts'
import { zeroUuid } from '../../common/ids.ts'
import { listOffsets } from '../../protocol/schemas/02-list-offsets.ts'
import { metadata } from '../../protocol/schemas/03-metadata.ts'
import { describeQuorum } from '../../protocol/schemas/55-describe-quorum.ts'
import { latestTimestamp } from '../../client/admin/offsets.ts'
import { answerTimeoutMs } from './clients.ts'
import { readFromFollower } from './follower-read.ts'
import { delay } from '../../io/delay.ts'
import type { Recorder } from './recorder.ts'
import type { ObservationRates } from './observation-rates.ts'
import type { RunPace } from './pace.ts'

/** A broker with its client address. */
export interface WatchedBroker extends Address {
  readonly id: NodeId
}

/** A partition in one broker's metadata. */
export interface PartitionView {
  /** The leader, or -1 if there is none. */
  readonly leader: NodeId
  readonly epoch: LeaderEpoch
  readonly isr: readonly NodeId[]
  readonly replicas: readonly NodeId[]
  /** The size of a full ISR. It follows a reassignment, but excludes new replicas that have never been in sync. */
  readonly fullSize: number
}

/** The metadata of one broker. */
interface BrokerView {
  /** The time of the broker's last response. */
  readonly at: Millis
  readonly partitions: readonly PartitionView[]
}

/** Polls all brokers of a run. */
export class Watcher {
  readonly #brokers: readonly WatchedBroker[]
  readonly #topic: string
  readonly #replicas: number
  readonly #recorder: Recorder
  readonly #deps: ClientDeps
  readonly #monitoring: ObservationRates & RunPace
  readonly #views = new Map<NodeId, BrokerView>()
  readonly #ends = new Map<number, Offset>()
  readonly #stopped = new AbortController()
  /** The brokers whose last poll has failed. */
  readonly #failing = new Set<NodeId>()
  #quorumEpoch: Epoch = -1
  /** The active controller, if the quorum is polled. */
  controller: NodeId | undefined

  constructor(
    {
      brokers,
      topic,
      replicas,
    }: { readonly brokers: readonly WatchedBroker[]; readonly topic: string; readonly replicas: number },
    recorder: Recorder,
    deps: ClientDeps,
    monitoring: ObservationRates & RunPace,
  ) {
    this.#brokers = brokers
    this.#topic = topic
    this.#replicas = replicas
    this.#recorder = recorder
    this.#deps = deps
    this.#monitoring = monitoring
  }

  /** Polls until `stop` is called. */
  async run(): Promise<void> {
    const { pollMs, quorumPollMs } = this.#monitoring
    // A broker forwards DescribeQuorum, which would hold up the other requests of its connection during a fault.
    await Promise.all(
      this.#brokers.flatMap((broker) => [
        this.#watch(
          broker,
          pollMs,
          (connection) => this.#poll(broker.id, connection),
          () => this.#failing.add(broker.id),
        ),
        ...(quorumPollMs === undefined ? [] : [this.#watch(broker, quorumPollMs, this.#pollQuorum.bind(this))]),
      ]),
    )
  }

  stop(): void {
    this.#stopped.abort()
  }

  /** Returns the highest high watermark that a leader has reported. */
  endOf(partition: number): Offset {
    return this.#ends.get(partition) ?? 0
  }

  /** Returns the brokers that have responded recently. */
  answering(): readonly NodeId[] {
    const now = this.#recorder.now()
    return [...this.#views].filter(([, { at }]) => now - at < this.#monitoring.viewMaxAgeMs).map(([id]) => id)
  }

  /** Returns the brokers that have not responded recently, or whose last poll has failed. */
  unresponsive(): readonly NodeId[] {
    const answering = this.answering()
    return this.#brokers.flatMap(({ id }) => (answering.includes(id) && !this.#failing.has(id) ? [] : id))
  }

  /** Returns the newest view of each partition. */
  partitions(): readonly PartitionView[] {
    const views = this.answering().map((id) => this.#views.get(id)?.partitions ?? [])
    const count = Math.max(0, ...views.map(({ length }) => length))
    return Array.from({ length: count }, (_, index) => {
      const candidates = views.flatMap((view) => view[index] ?? [])
      return candidates.reduce((best, view) => (view.epoch > best.epoch ? view : best))
    })
  }

  /** Whether every broker responds, and reports a leader and a full ISR for each partition. */
  isHealthy(): boolean {
    const answering = this.answering()
    return this.#brokers.every(({ id }) => {
      const partitions = answering.includes(id) ? (this.#views.get(id)?.partitions ?? []) : []
      return (
        partitions.length > 0 && partitions.every(({ leader, isr, fullSize }) => leader >= 0 && isr.length >= fullSize)
      )
    })
  }

  async #watch(
    broker: WatchedBroker,
    intervalMs: Millis,
    poll: (connection: Connection) => Promise<void>,
    onFailure?: () => void,
  ): Promise<void> {
    const options = {
      clientId: 'samsa-chaos',
      clientVersion: '0',
      connectTimeoutMs: 1000,
      requestTimeoutMs: answerTimeoutMs,
    }
    // Node.js warns about more than ten listeners on one signal.
    const stopped = AbortSignal.any([this.#stopped.signal])
    while (!this.#stopped.signal.aborted) {
      try {
        const connection = await Connection.open(broker, this.#deps, options, stopped)
        while (!this.#stopped.signal.aborted) {
          await poll(connection)
          await delay(this.#deps.clock, intervalMs)
        }
        connection.close()
      } catch {
        // Expected: the broker is down, paused or busy.
        onFailure?.()
        await delay(this.#deps.clock, this.#monitoring.reconnectMs)
      }
    }
  }

  async #pollQuorum(connection: Connection): Promise<void> {
    const topics = [{ topicName: '__cluster_metadata', partitions: [{ partitionIndex: 0 }] }]
    const quorum = (await connection.request(describeQuorum, { topics })).topics[0]?.partitions[0]
    if (quorum?.errorCode !== 0 || quorum.leaderEpoch <= this.#quorumEpoch) return
    this.#quorumEpoch = quorum.leaderEpoch
    this.controller = quorum.leaderId
    this.#recorder.add({ e: 'controller', t: this.#recorder.now(), leader: quorum.leaderId, epoch: quorum.leaderEpoch })
  }

  async #poll(id: NodeId, connection: Connection): Promise<void> {
    const topics = [{ name: this.#topic, topicId: zeroUuid }]
    const response = await connection.request(metadata, { topics, allowAutoTopicCreation: false })
    const topic = response.topics.find(({ name }) => name === this.#topic)
    if (topic === undefined || topic.errorCode !== 0) return
    const before = this.#views.get(id)?.partitions ?? []
    const partitions = topic.partitions
      .map(({ partitionIndex: index, leaderId: leader, leaderEpoch: epoch, isrNodes: isr, replicaNodes: replicas }) => {
        const fullSize = Math.min(replicas.length, Math.max(before[index]?.fullSize ?? this.#replicas, isr.length))
        return { index, leader, epoch, isr, replicas, fullSize }
      })
      .sort((a, b) => a.index - b.index)
    for (const [partition, view] of partitions.entries()) {
      const { leader, epoch, isr, replicas } = view
      if (JSON.stringify(before[partition]) !== JSON.stringify(view))
        this.#recorder.add({ e: 'view', t: this.#recorder.now(), broker: id, partition, leader, epoch, isr, replicas })
    }
    this.#failing.delete(id)
    this.#views.set(id, { at: this.#recorder.now(), partitions })
    await this.#pollEndOffsets(
      id,
      connection,
      partitions.filter(({ leader }) => leader === id),
    )
    const followed = topic.partitions.filter(
      ({ leaderId, replicaNodes }) => leaderId !== id && replicaNodes.includes(id),
    )
    const sampled = followed[this.#deps.random.below(Math.max(1, followed.length))]
    if (sampled === undefined) return
    const from = Math.max(
      0,
      this.endOf(sampled.partitionIndex) - this.#deps.random.below(this.#monitoring.followerReadBack),
    )
    await readFromFollower(
      connection,
      { broker: id, topic: this.#topic, partition: sampled.partitionIndex, from },
      this.#recorder,
    )
  }

  async #pollEndOffsets(
    id: NodeId,
    connection: Connection,
    led: readonly { readonly index: number; readonly epoch: LeaderEpoch }[],
  ): Promise<void> {
    if (led.length === 0) return
    const asked = this.#recorder.now()
    const partitions = led.map(({ index, epoch }) => ({
      partitionIndex: index,
      currentLeaderEpoch: epoch,
      timestamp: latestTimestamp,
    }))
    const response = await connection.request(listOffsets, {
      replicaId: -1,
      isolationLevel: 0,
      topics: [{ name: this.#topic, partitions }],
    })
    for (const { partitionIndex, errorCode, offset } of response.topics[0]?.partitions ?? []) {
      const epoch = led.find(({ index }) => index === partitionIndex)?.epoch
      if (epoch === undefined) continue
      // Errors are expected from a broker that no longer leads in this epoch, or does not know the high watermark yet.
      if (errorCode !== 0) this.#recorder.trouble(`end of ${partitionIndex} at broker ${id}`, errorName(errorCode))
      else {
        this.#recorder.add({
          e: 'mark',
          t: this.#recorder.now(),
          asked,
          broker: id,
          partition: partitionIndex,
          epoch,
          highWatermark: offset,
        })
        this.#ends.set(partitionIndex, Math.max(this.endOf(partitionIndex), offset))
      }
    }
  }
}
