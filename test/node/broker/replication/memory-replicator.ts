/**
 * Replication between brokers in one process: real fetch sessions, and messages that arrive in the next turn of the
 * event loop.
 */
import { type BrokerEpoch, type NodeId, partitionKey, type TopicPartition } from '../../../../lib/common/ids.ts'
import type { FindReplica, Replica, Replicator } from '../../../../lib/node/broker/replication/replicator.ts'
import type { FetchResponse, SessionResponse, SessionRequest } from '../../../../lib/node/replication/fetch-messages.ts'
import { FetchSessionHandler } from '../../../../lib/node/replication/fetch-session-handler.ts'
import { PlainSession } from '../../replication/plain-session.ts'

/** Connects the replicators of all nodes. */
export interface MemoryNetwork {
  at(id: NodeId): MemoryReplicator | undefined
  isCut(from: NodeId, to: NodeId): boolean
}

/** The batches of a response, by partition. */
type Records = ReadonlyMap<string, readonly Buffer[]>

const maxBytes = 10_000
const maxPartitions = 10

/** The replicator of one node. */
export class MemoryReplicator implements Replicator {
  readonly #id: NodeId
  readonly #brokerEpoch: BrokerEpoch
  readonly #findReplica: FindReplica
  readonly #network: MemoryNetwork
  /** The fetch sessions with leaders and with followers. */
  readonly #leaders = new Map<NodeId, FetchSessionHandler<string>>()
  readonly #followers = new Map<NodeId, PlainSession<string>>()
  readonly #inFlight = new Map<NodeId, SessionRequest<string>[]>()
  readonly #changed = new Set<Replica>()
  #stopped = false
  #scheduled = false
  /** The number of requests and responses received. */
  messages = 0
  /** If set, changes the batches that a leader sends. */
  corrupt: ((batches: readonly Buffer[]) => readonly Buffer[]) | undefined
  /** Passes a response to its follower. A test can replace it. */
  deliver = (replica: Replica, response: FetchResponse, batches: readonly Buffer[]): void =>
    replica.applyResponse(response, batches)

  constructor(id: NodeId, brokerEpoch: BrokerEpoch, findReplica: FindReplica, network: MemoryNetwork) {
    this.#id = id
    this.#brokerEpoch = brokerEpoch
    this.#findReplica = findReplica
    this.#network = network
  }

  scheduleFetch(replica: Replica): void {
    this.#changed.add(replica)
    this.#schedule()
  }

  wakeFollowers({ topicPartition }: Replica): void {
    for (const session of this.#followers.values()) session.wake(partitionKey(topicPartition))
    this.#schedule()
  }

  /** This replicator has no streams. */
  push(): void {}
  endStreams(): void {}

  sendStateOf(topicPartition: TopicPartition, follower: NodeId) {
    return this.#followers.get(follower)?.partitions.get(partitionKey(topicPartition))?.state.kind
  }

  remove(replica: Replica): void {
    this.#changed.delete(replica)
    for (const session of this.#leaders.values()) session.setPosition(partitionKey(replica.topicPartition), undefined)
  }

  stop(): void {
    this.#stopped = true
  }

  /** Drops the requests in flight to `other`. */
  lost(other: NodeId): void {
    const session = this.#leaders.get(other)
    for (const request of this.#inFlight.get(other) ?? []) session?.failed(request)
    this.#inFlight.set(other, [])
    this.#schedule()
  }

  #schedule(): void {
    if (this.#scheduled) return
    this.#scheduled = true
    setImmediate(() => {
      this.#scheduled = false
      if (this.#stopped) return
      this.#sendRequests()
      this.#sendResponses()
    })
  }

  #find(key: string): Replica | undefined {
    const [topicId = '', partition] = key.split('/')
    return this.#findReplica({ topicId, partition: Number(partition) } satisfies TopicPartition)
  }

  #sendRequests(): void {
    for (const replica of this.#changed) {
      const next = replica.nextFetch()
      const key = partitionKey(replica.topicPartition)
      for (const [id, session] of this.#leaders) if (id !== next?.leader) session.setPosition(key, undefined)
      if (next !== undefined) this.#sessionWith(next.leader).setPosition(key, next.position)
    }
    this.#changed.clear()
    for (const [leader, session] of this.#leaders) {
      for (let request = session.nextRequest(); request !== undefined; request = session.nextRequest()) {
        this.#inFlight.set(leader, [...(this.#inFlight.get(leader) ?? []), request])
        const sent = request
        this.#send(leader, (to) => to.#receiveRequest(this.#id, sent))
      }
    }
  }

  #sessionWith(leader: NodeId): FetchSessionHandler<string> {
    let session = this.#leaders.get(leader)
    if (session === undefined) this.#leaders.set(leader, (session = new FetchSessionHandler(this.#brokerEpoch)))
    return session
  }

  #sendResponses(): void {
    for (const [follower, session] of this.#followers) {
      const response = session.nextResponse((key, position) => {
        const replica = this.#find(key)
        // The request may have arrived before this node learned that it is the leader.
        if (position.highWatermark < 0) replica?.updateFollower(follower, session.brokerEpoch, position)
        return replica?.pendingResponse(follower, session.brokerEpoch, position)
      }, maxPartitions)
      if (response !== undefined) this.#sendResponse(follower, response)
    }
  }

  #send(to: NodeId, deliver: (other: MemoryReplicator) => void): void {
    setImmediate(() => {
      const other = this.#network.at(to)
      if (other === undefined || other.#stopped || this.#stopped || this.#network.isCut(this.#id, to)) return
      other.messages++
      deliver(other)
      other.#schedule()
    })
  }

  #receiveRequest(from: NodeId, request: SessionRequest<string>): void {
    let session = this.#followers.get(from)
    if (session === undefined) this.#followers.set(from, (session = new PlainSession()))
    const { response, positions } = session.receive(request)
    if (response !== undefined) this.#sendResponse(from, response)
    for (const { key, position } of positions) this.#find(key)?.updateFollower(from, request.brokerEpoch, position)
  }

  #sendResponse(to: NodeId, response: SessionResponse<string>): void {
    const records = new Map<string, readonly Buffer[]>()
    const partitions = response.partitions.map(
      ({ key, response: one }): { readonly key: string; readonly response: FetchResponse } => {
        const { result, fetchOffset } = one
        if (result.kind !== 'records' || result.endOffset === fetchOffset) return { key, response: one }
        const limits = { maxBytes, endOffset: result.endOffset, atLeastOne: true }
        const slice = this.#find(key)?.readCached(fetchOffset, limits)
        const batches = slice?.batches ?? []
        records.set(key, this.corrupt?.(batches) ?? batches)
        return { key, response: { ...one, result: { ...result, endOffset: slice?.nextOffset ?? fetchOffset } } }
      },
    )
    this.#send(to, (other) => other.#receiveResponse(this.#id, { ...response, partitions }, records))
  }

  #receiveResponse(from: NodeId, response: SessionResponse<string>, records: Records): void {
    const inFlight = this.#inFlight.get(from) ?? []
    this.#inFlight.set(
      from,
      inFlight.filter(({ sessionId, sequence }) => sessionId !== response.sessionId || sequence !== response.sequence),
    )
    for (const { key, response: one } of this.#leaders.get(from)?.receive(response) ?? []) {
      const replica = this.#find(key)
      if (replica?.nextFetch()?.leader === from) this.deliver(replica, one, records.get(key) ?? [])
    }
  }
}
