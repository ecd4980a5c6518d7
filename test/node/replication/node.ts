/** A model of a broker, which executes the effects of the replication core. */
import { FetchSessionHandler } from '../../../lib/node/replication/fetch-session-handler.ts'
import type { FlushMark } from '../../../lib/node/replication/flushed-end.ts'
import type { FetchResponse, SessionResponse, SessionRequest } from '../../../lib/node/replication/fetch-messages.ts'
import type { IsrProposal } from '../../../lib/node/replication/isr.ts'
import { PartitionReplica } from '../../../lib/node/replication/partition-replica.ts'
import { PlainSession } from './plain-session.ts'
import type { Effect, ReplicationOptions } from '../../../lib/node/replication/state.ts'
import type { ControllerImage, Loss } from './controller.ts'
import { ModelLog, type Entry } from './model-log.ts'

/** A message between nodes, or with the controller. */
export type Message =
  | { readonly kind: 'fetch'; readonly request: SessionRequest<number> }
  | {
      readonly kind: 'response'
      readonly response: SessionResponse<number>
      readonly records: ReadonlyMap<number, readonly Entry[]>
    }
  | { readonly kind: 'alter'; readonly p: number; readonly brokerEpoch: number; readonly proposal: IsrProposal }
  | { readonly kind: 'refusal'; readonly p: number; readonly proposal: IsrProposal; readonly error: string }

/** The controller's node id. */
export const controllerId = 0

/** The dependencies of a node. */
export interface NodeDeps {
  send(from: number, to: number, message: Message): void
  effect(node: ModelNode, p: number, effect: Effect): void
}

interface Flush {
  /** Keyed by replica, because a partition may be removed and added again during a flush. */
  readonly marks: ReadonlyMap<PartitionReplica, FlushMark>
  readonly images: ReadonlyMap<number, ModelLog['disk']>
}

/** A simulated process and its disk. The disk survives restarts. */
export class ModelNode {
  readonly id: number
  readonly options: ReplicationOptions
  readonly #deps: NodeDeps
  readonly #maxRecords: number
  readonly logs = new Map<number, ModelLog>()
  /** The replicas by partition. Empty while the process is down. */
  readonly replicas = new Map<number, PartitionReplica>()
  readonly fetching = new Map<number, FetchSessionHandler<number>>()
  readonly serving = new Map<number, PlainSession<number>>()
  /** Requests in flight. */
  readonly inFlight: { readonly to: number; readonly request: SessionRequest<number> }[] = []
  readonly flushes: Flush[] = []
  /** Partitions that need to request an ISR change. */
  readonly wanting = new Set<number>()
  isUp = false
  /** Data loss that the controller does not know about yet. */
  loss: Loss
  brokerEpoch = -1
  /** Number of replayed images. */
  seen = 0
  now = 0

  constructor(id: number, options: ReplicationOptions, maxRecords: number, deps: NodeDeps) {
    this.id = id
    this.options = options
    this.#maxRecords = maxRecords
    this.#deps = deps
  }

  start(brokerEpoch: number): void {
    this.isUp = true
    this.brokerEpoch = brokerEpoch
    for (const [p, log] of this.logs) this.replicas.set(p, new PartitionReplica(this.id, log, this.options))
    if (this.options.flushMessages < Infinity) this.beginFlush()
  }

  /** Ends the process. `after` returns the part of a log that survives. */
  stop(after: (log: ModelLog) => ModelLog): void {
    this.isUp = false
    this.brokerEpoch = -1
    for (const [p, log] of this.logs) this.logs.set(p, after(log))
    for (const one of [this.replicas, this.fetching, this.serving, this.wanting]) one.clear()
    this.inFlight.length = this.flushes.length = 0
  }

  /** Replays metadata up to `image`, which is image number `count`. */
  replay(image: ControllerImage, count: number): void {
    this.seen = count
    image.partitions.forEach((assignment, p) => {
      if (!assignment.replicas.includes(this.id)) {
        this.#drop(p)
        return
      }
      const log = this.logs.get(p) ?? new ModelLog()
      this.logs.set(p, log)
      const replica = this.replicas.get(p) ?? new PartitionReplica(this.id, log, this.options)
      this.replicas.set(p, replica)
      this.do(
        p,
        replica.applyAssignment(assignment, { ownBrokerEpoch: this.brokerEpoch, brokers: image.brokers }, this.now),
      )
    })
    this.talk()
  }

  #drop(p: number): void {
    this.replicas.delete(p)
    this.logs.delete(p)
    for (const session of this.fetching.values()) session.setPosition(p, undefined)
  }

  /** Appends a producer's batch; returns false if this node is not the leader. */
  produce(p: number, entries: readonly Entry[]): boolean {
    const replica = this.replicas.get(p)
    if (replica?.role.kind !== 'leader') return false
    this.logs.get(p)?.append(entries)
    return true
  }

  tick(): void {
    for (const [p, replica] of this.replicas) this.do(p, replica.tick(this.now))
    this.talk()
  }

  /** Finishes the oldest write of a log. */
  finishWrite(p: number): void {
    const wasReset = this.logs.get(p)?.finishWrite() === true
    const replica = this.replicas.get(p)
    if (replica !== undefined) this.do(p, wasReset ? replica.resetStored(this.now) : replica.stored(this.now))
    this.talk()
  }

  /** Fails the pending appends of a log. */
  failAppends(p: number): boolean {
    const replica = this.replicas.get(p)
    if (replica === undefined || this.logs.get(p)?.failAppends() !== true) return false
    this.do(p, replica.appendFailed(this.now))
    this.talk()
    return true
  }

  /** Whether a log start offset has advanced. That requires a flush, regardless of the flush configs. */
  get hasUnflushedStart(): boolean {
    return [...this.replicas.values()].some((replica) => replica.hasUnflushedStart)
  }

  beginFlush(): void {
    const marks = new Map<PartitionReplica, FlushMark>()
    for (const [p, replica] of this.replicas) {
      const mark = replica.flushMark()
      // A real flush first waits until a new log start is written. This model flushes only what is already written.
      marks.set(replica, { ...mark, startOffset: Math.min(mark.startOffset, this.logs.get(p)?.disk.start ?? 0) })
    }
    this.flushes.push({ marks, images: new Map([...this.logs].map(([p, log]) => [p, log.disk])) })
  }

  endFlush(): void {
    const flush = this.flushes.shift()
    if (flush === undefined) return
    for (const [p, image] of flush.images) this.logs.get(p)?.synced(image)
    for (const [p, replica] of this.replicas) {
      const mark = flush.marks.get(replica)
      if (mark !== undefined) this.do(p, replica.flushed(mark, this.now))
    }
    this.talk()
  }

  /** Deletes records, as retention or a client does. */
  deleteTo(p: number, offset: number): void {
    const [log, replica] = [this.logs.get(p), this.replicas.get(p)]
    if (
      log === undefined ||
      replica?.role.kind !== 'leader' ||
      offset <= log.logStartOffset ||
      offset > replica.highWatermark
    )
      return
    log.deleteTo(offset)
    this.do(p, replica.logStartRaised())
    this.talk()
  }

  receive(from: number, message: Message): void {
    switch (message.kind) {
      case 'fetch':
        this.#fetched(from, message.request)
        break
      case 'response':
        this.#receive(from, message.response, message.records)
        break
      case 'refusal': {
        const replica = this.replicas.get(message.p)
        if (replica !== undefined) this.do(message.p, replica.isrRefused(message.proposal, this.now))
        break
      }
      case 'alter':
        break
    }
    this.talk()
  }

  #fetched(from: number, request: SessionRequest<number>): void {
    let session = this.serving.get(from)
    if (session === undefined) this.serving.set(from, (session = new PlainSession()))
    const { response, positions } = session.receive(request)
    if (response !== undefined) this.#deps.send(this.id, from, { kind: 'response', response, records: new Map() })
    for (const { key, position } of positions) {
      const replica = this.replicas.get(key)
      if (replica !== undefined) this.do(key, replica.updateFollower(from, request.brokerEpoch, position, this.now))
    }
  }

  #receive(from: number, response: SessionResponse<number>, records: ReadonlyMap<number, readonly Entry[]>): void {
    const at = this.inFlight.findIndex(
      ({ to, request }) =>
        to === from &&
        request.brokerEpoch === response.brokerEpoch &&
        request.sessionId === response.sessionId &&
        request.sequence === response.sequence,
    )
    if (at >= 0) this.inFlight.splice(at, 1)
    for (const { key, response: one } of this.fetching.get(from)?.receive(response) ?? []) {
      const replica = this.replicas.get(key)
      if (replica?.role.kind === 'follower' && replica.role.leader === from)
        this.do(key, replica.applyResponse(one), records.get(key))
    }
  }

  /** Times out one of the follower's requests. */
  giveUp(index: number): void {
    const [one] = this.inFlight.splice(index, 1)
    if (one === undefined) return
    this.fetching.get(one.to)?.failed(one.request)
    this.talk()
  }

  /** Expires a follower's pending fetch at the leader. */
  expire(follower: number): void {
    const response = this.serving.get(follower)?.expire()
    if (response !== undefined) this.#deps.send(this.id, follower, { kind: 'response', response, records: new Map() })
  }

  /** Sends ISR changes to the controller. */
  sendIsrChanges(): void {
    for (const p of this.wanting) {
      const proposal = this.replicas.get(p)?.isrProposal()
      if (proposal !== undefined)
        this.#deps.send(this.id, controllerId, { kind: 'alter', p, brokerEpoch: this.brokerEpoch, proposal })
    }
    this.wanting.clear()
  }

  /** Executes effects in order. */
  do(p: number, effects: readonly Effect[], records: readonly Entry[] = []): void {
    const [log, replica] = [this.logs.get(p), this.replicas.get(p)]
    if (log === undefined || replica === undefined) return
    for (const effect of effects) {
      switch (effect.kind) {
        case 'append':
          log.append(records)
          break
        case 'truncate':
          log.truncateTo(effect.to)
          break
        case 'reset':
          log.resetTo(effect.to)
          break
        case 'deleteTo':
          log.deleteTo(effect.to)
          break
        case 'serve':
          for (const session of this.serving.values()) session.wake(p)
          break
        case 'highWatermark':
          for (const session of this.serving.values()) session.wake(p)
          break
        case 'isr':
          this.wanting.add(p)
          break
        case 'fetch':
          this.#want(p, replica)
          break
        case 'role':
          this.#want(p, replica)
          break
        case 'lowWatermark':
          break
      }
      this.#deps.effect(this, p, effect)
      if (effect.kind === 'truncate' || effect.kind === 'reset') this.do(p, replica.truncated())
    }
  }

  #want(p: number, replica: PartitionReplica): void {
    const { role } = replica
    const leader = role.kind === 'follower' ? role.leader : undefined
    for (const [id, session] of this.fetching) if (id !== leader) session.setPosition(p, undefined)
    if (leader === undefined) return
    let session = this.fetching.get(leader)
    if (session === undefined) this.fetching.set(leader, (session = new FetchSessionHandler(this.brokerEpoch)))
    session.setPosition(p, replica.fetchPosition())
  }

  /** Sends responses and requests. */
  talk(): void {
    for (const [follower, session] of this.serving) {
      const response = session.nextResponse(
        (p, position) => this.replicas.get(p)?.pendingResponse(follower, session.brokerEpoch, position),
        10,
      )
      if (response !== undefined) this.#deps.send(this.id, follower, this.#filled(response))
    }
    for (const [leader, session] of this.fetching) {
      for (let request = session.nextRequest(); request !== undefined; request = session.nextRequest()) {
        this.inFlight.push({ to: leader, request })
        this.#deps.send(this.id, leader, { kind: 'fetch', request })
      }
    }
  }

  #filled(response: SessionResponse<number>): Message {
    const records = new Map<number, readonly Entry[]>()
    const partitions = response.partitions.map(({ key, response: one }): { key: number; response: FetchResponse } => {
      const { result, fetchOffset } = one
      if (result.kind !== 'records' || result.endOffset === fetchOffset) return { key, response: one }
      const read = this.logs.get(key)?.read(fetchOffset, result.endOffset, this.#maxRecords) ?? []
      records.set(key, read)
      return { key, response: { ...one, result: { ...result, endOffset: fetchOffset + read.length } } }
    })
    return { kind: 'response', response: { ...response, partitions }, records }
  }
}
