/**
 * Nodes with real replication services in one process, with simulated time and network. The replicas are models whose
 * logs contain single-record batches.
 */
import { setImmediate as turn } from 'node:timers/promises'
import type { NodeId, Offset, TopicPartition } from '../../../../lib/common/ids.ts'
import type { Clock, Logger } from '../../../../lib/common/deps.ts'
import type { Replica } from '../../../../lib/node/broker/replication/replicator.ts'
import {
  ReplicationService,
  type ReplicationSettings,
} from '../../../../lib/node/broker/replication/replication-service.ts'
import { emptyImage, type MetadataDelta, type MetadataImage } from '../../../../lib/node/metadata/image.ts'
import type { FetchResponse, FetchPosition, FetchResult } from '../../../../lib/node/replication/fetch-messages.ts'
import { frameKinds } from '../../../../lib/node/rpc/peer-frames.ts'
import { PeerError, type Payload, type Peers } from '../../../../lib/node/rpc/types.ts'
import { type LogSlice, type ReadLimits, StorageError } from '../../../../storage/types.ts'
import { SimulatedClock } from '../../../support/clock.ts'
import { emptyDelta, settledPartition } from '../../metadata/plain-records.ts'
import { ModelLink } from './model-link.ts'

/** The name of the only topic. */
export const topicName = 'orders'
const topicId = 'AAAAAAAAAAAAAAAAAAAAAg'
const epoch = 7

/** The services that a model replica needs from its node. */
export interface ModelHome {
  readonly clock: Clock
  /** Whether leaders may open streams. */
  readonly hasLinks?: boolean
  replicationOf(nodeId: NodeId): ReplicationService
}

/** A simplified replica that has no ISR and never truncates. */
export class ModelReplica implements Replica {
  readonly topicPartition: TopicPartition
  readonly topicName = topicName
  readonly nodeId: NodeId
  readonly #home: ModelHome
  leaderEpoch = epoch
  role: 'leader' | 'follower' | 'idle' = 'idle'
  leader: NodeId = -1
  readonly log: Buffer[] = []
  /**
   * A follower stores records immediately, or after `storeMs`. While `holdStore` is set, it stores them only on
   * `store`.
   */
  stored: Offset = 0
  storeMs = 0
  holdStore = false
  highWatermark: Offset = 0
  leaderHighWatermark: Offset = -1
  /** The end offset that each follower has acknowledged, keyed by node. */
  readonly heldOffsets = new Map<NodeId, Offset>()
  /** Batches below this offset are read from disk. */
  cachedFrom: Offset = 0
  failing = false
  acceptsPushes = true
  reads = 0

  constructor(partition: number, nodeId: NodeId, home: ModelHome) {
    this.topicPartition = { topicId, partition }
    this.nodeId = nodeId
    this.#home = home
  }

  get #replication(): ReplicationService {
    return this.#home.replicationOf(this.nodeId)
  }

  get state() {
    return { highWatermark: this.highWatermark, log: { logStartOffset: 0, storedEndOffset: this.stored } }
  }

  lead(leaderEpoch = epoch): void {
    this.#replication.endStreams(this)
    Object.assign(this, { role: 'leader', leader: this.nodeId, leaderEpoch })
    this.heldOffsets.clear()
    this.#replication.scheduleFetch(this)
    this.#replication.wakeFollowers(this)
  }

  follow(leader: NodeId, leaderEpoch = epoch): void {
    Object.assign(this, { role: 'follower', leader, leaderEpoch, leaderHighWatermark: -1 })
    this.#replication.scheduleFetch(this)
  }

  append(...batches: readonly Buffer[]): void {
    this.log.push(...batches)
    this.stored = this.log.length
    this.#replication.push(this, this.stored - batches.length, batches)
    this.#replication.wakeFollowers(this)
  }

  store(): void {
    this.stored = this.log.length
    this.#replication.scheduleFetch(this)
  }

  nextFetch(): { readonly leader: NodeId; readonly position: FetchPosition } | undefined {
    if (this.role !== 'follower') return undefined
    const { leader, leaderEpoch, leaderHighWatermark } = this
    const position = {
      leaderEpoch,
      partitionEpoch: 1,
      fetchOffset: this.log.length,
      lastFetchedEpoch: this.log.length > 0 ? 1 : -1,
      heldEndOffset: this.stored,
      highWatermark: leaderHighWatermark,
      logStartOffset: leaderHighWatermark < 0 ? -1 : 0,
    }
    return { leader, position }
  }

  applyResponse(response: FetchResponse, batches: readonly Buffer[]): void {
    const { result, fetchOffset, leaderEpoch } = response
    if (
      this.role !== 'follower' ||
      fetchOffset !== this.log.length ||
      leaderEpoch !== this.leaderEpoch ||
      result.kind !== 'records'
    )
      return
    for (const batch of batches) this.log.push(Buffer.from(batch))
    this.leaderHighWatermark = Math.max(this.leaderHighWatermark, result.highWatermark)
    if (!this.holdStore && this.storeMs === 0) this.stored = this.log.length
    if (this.storeMs > 0) this.#home.clock.after(this.storeMs, () => this.holdStore || this.store())
    this.#replication.scheduleFetch(this)
  }

  updateFollower(from: NodeId, _brokerEpoch: number, position: FetchPosition): void {
    if (this.role !== 'leader' || position.leaderEpoch !== this.leaderEpoch) return
    this.heldOffsets.set(from, position.heldEndOffset)
    const raised = Math.min(this.stored, ...this.heldOffsets.values())
    if (raised <= this.highWatermark) return
    this.highWatermark = raised
    this.#replication.wakeFollowers(this)
  }

  mayStream(_from: NodeId, _brokerEpoch: number, position: FetchPosition): boolean {
    return this.role === 'leader' && position.leaderEpoch === this.leaderEpoch && this.#home.hasLinks === true
  }

  followerHolds(from: NodeId, brokerEpoch: number, opened: FetchPosition, heldEndOffset: Offset): void {
    // The epoch is not checked, so that the tests show whether the streams end without that check.
    this.updateFollower(from, brokerEpoch, { ...opened, leaderEpoch: this.leaderEpoch, heldEndOffset })
  }

  pendingResponse(_from: NodeId, _brokerEpoch: number, position: FetchPosition): FetchResult | undefined {
    if (this.role !== 'leader' || position.leaderEpoch > this.leaderEpoch) return undefined
    if (position.leaderEpoch < this.leaderEpoch) return { kind: 'refused', error: 'FENCED_LEADER_EPOCH' }
    if (this.stored <= position.fetchOffset && position.highWatermark >= this.highWatermark) return undefined
    return {
      kind: 'records',
      endOffset: Math.max(this.stored, position.fetchOffset),
      highWatermark: this.highWatermark,
      logStartOffset: 0,
    }
  }

  maxBytesFrom(_offset: Offset): number {
    return Infinity
  }

  readCached(from: Offset, limits: ReadLimits): LogSlice | undefined {
    if (this.failing) throw new StorageError('corrupt', 'corrupt batch')
    return from < this.cachedFrom ? undefined : this.#slice(from, limits)
  }

  read(from: Offset, limits: ReadLimits): Promise<LogSlice> {
    this.reads++
    const slice = this.#slice(from, limits)
    return new Promise((resolve) => void this.#home.clock.after(5, () => resolve(slice)))
  }

  #slice(from: Offset, { maxBytes, endOffset, atLeastOne }: ReadLimits): LogSlice {
    const batches: Buffer[] = []
    let sizeBytes = 0
    for (let at = from; at < endOffset; at++) {
      const batch = this.log[at] as Buffer
      if (sizeBytes + batch.length > maxBytes && !(atLeastOne && batches.length === 0)) break
      batches.push(batch)
      sizeBytes += batch.length
    }
    return { batches, sizeBytes, nextOffset: from + batches.length }
  }
}

interface WorldNode {
  replication: ReplicationService
  readonly replicas: Map<number, ModelReplica>
  incarnation: number
}

/** A recorded message. */
export interface Seen {
  readonly kind: 'request' | 'response' | 'refusal' | 'push' | 'ack'
  readonly from: NodeId
  readonly to: NodeId
  readonly bytes: number
}

/** Kafka's defaults. */
export const plainSettings: ReplicationSettings = {
  maxWaitMs: 500,
  maxBytes: 2 << 20,
  maxPartitionBytes: 1 << 20,
  maxBackoffMs: 1000,
  maxTimeoutMs: 30_000,
  leaderRate: Infinity,
  followerRate: Infinity,
  throttleWindowMs: 1000,
}

/** A simulated clock that lets debounced work run before time passes. */
class TurningClock extends SimulatedClock {
  override async step(): Promise<void> {
    await super.step()
    await turn()
    await turn()
  }
}

/** A simulated network in which every message takes `latencyMs`. */
export class ReplicaWorld implements ModelHome {
  readonly clock = new TurningClock()
  readonly seen: Seen[] = []
  readonly warnings: string[] = []
  /** The disconnected node pairs, as "from>to". */
  readonly cut = new Set<string>()
  /** Returns whether a message is lost. */
  lose: (message: Seen) => boolean = () => false
  latencyMs = 1
  hasLinks = false
  readonly #links = new Map<string, ModelLink>()
  settings = plainSettings
  isr: readonly NodeId[] = [1, 2, 3]
  readonly #nodes = new Map<NodeId, WorldNode>()
  readonly #listeners = new Set<(delta: MetadataDelta, image: MetadataImage) => void>()
  #image = emptyImage
  /** Pending requests, which fail when the connection closes. */
  readonly #waiting = new Map<string, Set<(error: PeerError) => void>>()

  constructor(nodeIds: readonly NodeId[] = [1, 2, 3]) {
    for (const id of nodeIds)
      this.#nodes.set(id, { replication: this.#open(id, 1), replicas: new Map(), incarnation: 1 })
  }

  replicationOf(id: NodeId): ReplicationService {
    return this.node(id).replication
  }

  node(id: NodeId): WorldNode {
    const node = this.#nodes.get(id)
    if (node === undefined) throw new Error(`there is no node ${id}`)
    return node
  }

  replica(nodeId: NodeId, partition = 0): ModelReplica {
    const { replicas } = this.node(nodeId)
    let replica = replicas.get(partition)
    if (replica === undefined) replicas.set(partition, (replica = new ModelReplica(partition, nodeId, this)))
    return replica
  }

  /** Returns the end of the data connection between two nodes on which `from` sends. */
  link(from: NodeId, to: NodeId): ModelLink {
    const link =
      this.#links.get(`${from}>${to}`) ??
      new ModelLink((frames) => {
        const bytes = frames.reduce((sum, { length }) => sum + length, 0)
        const message: Seen = { kind: frames[0]?.[0] === frameKinds.push ? 'push' : 'ack', from, to, bytes }
        this.seen.push(message)
        if (this.lose(message)) return
        this.clock.after(this.latencyMs, () => {
          for (const frame of frames) this.replicationOf(to).streamFrame({ nodeId: from }, frame, this.link(to, from))
        })
      })
    this.#links.set(`${from}>${to}`, link)
    return link
  }

  /** Restarts a node. Its replicas start empty unless `keep` is true. */
  restart(id: NodeId, keep = true): void {
    const node = this.node(id)
    node.replication.close()
    this.disconnect(id)
    node.incarnation++
    node.replication = this.#open(id, node.incarnation)
    if (!keep) node.replicas.clear()
  }

  /** Closes all connections of the node. */
  disconnect(id: NodeId): void {
    for (const other of this.#nodes.keys()) {
      if (other === id) continue
      for (const pair of [`${id}>${other}`, `${other}>${id}`]) {
        for (const fail of this.#waiting.get(pair) ?? []) fail(new PeerError('closed', 'the connection closed'))
        this.#waiting.delete(pair)
      }
      this.node(other).replication.disconnected(id)
      this.node(id).replication.disconnected(other)
    }
  }

  /** Changes the configs of the topic, its ISR, and the settings of all nodes. */
  configure(
    configs: Readonly<Record<string, string>>,
    isr: readonly NodeId[] = this.isr,
    settings: Partial<ReplicationSettings> = {},
  ): void {
    this.settings = { ...this.settings, ...settings }
    this.isr = isr
    const common = { ...settledPartition, replicas: [1, 2, 3], leader: 1, leaderEpoch: epoch, partitionEpoch: 1 }
    const topic = {
      topicId,
      name: topicName,
      partitions: [0, 1, 2].map((partition) => ({ partition, isr, ...common })),
    }
    this.#image = {
      ...emptyImage,
      topicsById: new Map([[topicId, topic]]),
      configs: new Map([[`topic/${topicName}`, new Map(Object.entries(configs))]]),
    }
    const delta = { ...emptyDelta, configs: new Set([`topic/${topicName}`]) }
    for (const listener of this.#listeners) listener(delta, this.#image)
  }

  close(): void {
    for (const { replication } of this.#nodes.values()) replication.close()
  }

  /** Returns the number of messages of the given kind since `from`. */
  count(kind: Seen['kind'], from = 0): number {
    return this.seen.slice(from).filter((message) => message.kind === kind).length
  }

  #open(id: NodeId, brokerEpoch: number): ReplicationService {
    const image = (): MetadataImage => this.#image
    const metadata = {
      get image() {
        return image()
      },
      subscribe: (listener: (delta: MetadataDelta, image: MetadataImage) => void) => {
        this.#listeners.add(listener)
        return () => void this.#listeners.delete(listener)
      },
    }
    const keep = (fields: object, message: string): void =>
      void this.warnings.push(`${message} ${JSON.stringify(fields)}`)
    const nothing = (): void => undefined
    const logger: Logger = { debug: nothing, info: nothing, warn: keep, error: keep, fatal: keep, child: () => logger }
    return new ReplicationService(
      { nodeId: id, brokerEpoch, peerListener: 'PEER', settingsOf: () => this.settings },
      {
        peers: this.#peers(id),
        clock: this.clock,
        logger,
        metadata,
        findReplica: ({ partition }) => this.#nodes.get(id)?.replicas.get(partition),
      },
    )
  }

  #peers(id: NodeId): Peers {
    const identity = { nodeId: id, directoryId: `directory-${id}`, incarnationId: `life-${id}` }
    const note = (kind: Seen['kind'], from: NodeId, to: NodeId, payload: Payload | undefined): boolean => {
      const bytes =
        payload === undefined ? 0 : payload.attachments.reduce((sum, { length }) => sum + length, payload.header.length)
      const message = { kind, from, to, bytes }
      this.seen.push(message)
      return this.lose(message)
    }
    return {
      send: () => undefined,
      isConnected: () => true,
      request: ({ nodeId: to }, service, payload, timeoutMs) =>
        new Promise((resolve, reject) => {
          if (service !== 'replica') throw new Error(`service ${service}`)
          const pair = `${id}>${to}`
          const waiting = this.#waiting.get(pair) ?? new Set()
          this.#waiting.set(pair, waiting.add(reject))
          this.clock.after(timeoutMs, () => reject(new PeerError('timeout', `no response in ${timeoutMs} ms`)))
          const travel = (call: () => void): void =>
            void this.clock.after(this.latencyMs, () =>
              this.cut.has(pair) ? reject(new PeerError('unreachable', 'unreachable')) : call(),
            )
          if (note('request', id, to, payload)) return
          travel(() => {
            this.node(to)
              .replication.request(identity, payload, this.hasLinks ? this.link(to, id) : undefined)
              .then(
                (response) => {
                  if (!note('response', to, id, response)) travel(() => resolve(response))
                },
                (error: unknown) => {
                  note('refusal', to, id, undefined)
                  travel(() => reject(new PeerError('failed', String(error))))
                },
              )
          })
        }),
    }
  }
}

/** A batch that starts with the byte `n`. */
export function numbered(n: number, bytes = 100): Buffer {
  const batch = Buffer.alloc(bytes, 'x')
  batch[0] = n
  return batch
}
