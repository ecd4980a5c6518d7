/** Replicas without logs, for measuring the fetch protocol between nodes in isolation. They never use streams. */
import type { NodeId, Offset, TopicPartition } from '../../lib/common/ids.ts'
import { ReplicationService } from '../../lib/node/broker/replication/replication-service.ts'
import type { Replica, Replicator } from '../../lib/node/broker/replication/replicator.ts'
import { emptyImage } from '../../lib/node/metadata/image.ts'
import { systemClock, systemRandom } from '../../lib/common/system-deps.ts'
import type { FetchResponse, FetchPosition, FetchResult } from '../../lib/node/replication/fetch-messages.ts'
import { createPeers } from '../../lib/node/rpc/peers.ts'
import type { LogSlice, ReadLimits } from '../../storage/types.ts'
import { silentLogger } from '../node/rpc/peer-nodes.ts'

const topicId = 'AAAAAAAAAAAAAAAAAAAAAg'

/** A replica in which each batch has one offset. Only the leader keeps batches, until all followers have them. */
export class NullReplica implements Replica {
  readonly topicPartition: TopicPartition
  readonly topicName = 'bench'
  readonly acceptsPushes = false
  readonly #leader: NodeId | undefined
  readonly #replicator: Replicator
  readonly #followers: number
  #batches: Buffer[] = []
  #from: Offset = 0
  #end: Offset = 0
  #told: Offset = -1
  highWatermark: Offset = 0
  readonly #held = new Map<NodeId, Offset>()
  /** Called with each new high watermark. */
  moved: (replica: NullReplica) => void = () => undefined

  /** If `leader` is undefined, this replica leads and waits for `followers`. */
  constructor(partition: number, leader: NodeId | undefined, followers: number, replicator: Replicator) {
    this.topicPartition = { topicId, partition }
    this.#leader = leader
    this.#followers = followers
    this.#replicator = replicator
  }

  append(batch: Buffer): Offset {
    this.#batches.push(batch)
    this.#replicator.wakeFollowers(this)
    return ++this.#end
  }

  nextFetch(): { readonly leader: NodeId; readonly position: FetchPosition } | undefined {
    if (this.#leader === undefined) return undefined
    const position = {
      leaderEpoch: 1,
      partitionEpoch: 1,
      fetchOffset: this.#end,
      lastFetchedEpoch: 1,
      heldEndOffset: this.#end,
      highWatermark: this.#told,
      logStartOffset: Math.min(0, this.#told),
    }
    return { leader: this.#leader, position }
  }

  applyResponse({ fetchOffset, result }: FetchResponse, batches: readonly Buffer[]): void {
    if (fetchOffset !== this.#end || result.kind !== 'records') return
    this.#end += batches.length
    this.#told = result.highWatermark
    this.#replicator.scheduleFetch(this)
  }

  updateFollower(from: NodeId, _: number, { heldEndOffset }: FetchPosition): void {
    this.#held.set(from, heldEndOffset)
    if (this.#held.size < this.#followers) return
    const raised = Math.min(...this.#held.values())
    if (raised <= this.highWatermark) return
    this.highWatermark = raised
    this.#batches = this.#batches.slice(raised - this.#from)
    this.#from = raised
    this.#replicator.wakeFollowers(this)
    this.moved(this)
  }

  pendingResponse(
    _from: NodeId,
    _epoch: number,
    { fetchOffset, highWatermark }: FetchPosition,
  ): FetchResult | undefined {
    if (this.#leader !== undefined || (fetchOffset >= this.#end && highWatermark >= this.highWatermark))
      return undefined
    return { kind: 'records', endOffset: this.#end, highWatermark: this.highWatermark, logStartOffset: 0 }
  }

  readCached(from: Offset, { maxBytes, endOffset, atLeastOne }: ReadLimits): LogSlice {
    const batches: Buffer[] = []
    let sizeBytes = 0
    for (let at = from; at < endOffset; at++) {
      const batch = this.#batches[at - this.#from] as Buffer
      if (sizeBytes + batch.length > maxBytes && !(atLeastOne && batches.length === 0)) break
      batches.push(batch)
      sizeBytes += batch.length
    }
    return { batches, sizeBytes, nextOffset: from + batches.length }
  }

  read(): Promise<LogSlice> {
    return Promise.reject(new Error('all batches are in memory'))
  }
}

export interface BenchNode {
  readonly port: number
  readonly replicas: readonly NullReplica[]
}

/** Starts a node that leads all partitions, or follows the leader at an address. */
export async function startBenchNode(
  nodeId: NodeId,
  clusterId: string,
  partitions: number,
  followers: number,
  leaderAddress: string | undefined,
): Promise<BenchNode> {
  const peers = createPeers({}, { clock: systemClock, random: systemRandom, logger: silentLogger })
  const port = await peers.listen('127.0.0.1', 0)
  const replicas: NullReplica[] = []
  const settings = {
    maxWaitMs: 500,
    maxBytes: 10 << 20,
    maxPartitionBytes: 1 << 20,
    maxBackoffMs: 1000,
    maxTimeoutMs: 30_000,
    leaderRate: Infinity,
    followerRate: Infinity,
    throttleWindowMs: 1000,
  }
  const voters = leaderAddress === undefined ? [] : [{ id: 1, directoryId: '', address: leaderAddress }]
  const replicator = new ReplicationService(
    { nodeId, brokerEpoch: 1, peerListener: 'PEER', settingsOf: () => settings },
    {
      peers,
      clock: systemClock,
      logger: silentLogger,
      metadata: { image: { ...emptyImage, voters: { offset: 0, voters } }, subscribe: () => () => undefined },
      findReplica: ({ partition }) => replicas[partition],
    },
  )
  for (let p = 0; p < partitions; p++)
    replicas.push(new NullReplica(p, leaderAddress === undefined ? undefined : 1, followers, replicator))
  peers.serve(
    { nodeId, clusterId, directoryId: systemRandom.uuid(), incarnationId: systemRandom.uuid(), release: 'bench' },
    {
      message: () => undefined,
      request: (from, _, payload) => replicator.request(from, payload),
      connected: ({ nodeId: id }) => replicator.connected(id),
      disconnected: (id) => replicator.disconnected(id),
    },
  )
  for (const replica of replicas) replicator.scheduleFetch(replica)
  return { port, replicas }
}
