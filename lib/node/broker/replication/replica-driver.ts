/**
 * Drives an open replica: reports events to the replication core (lib/node/replication) and performs its effects on the
 * log, in order. Events are deferred while effects are being performed, and while a full disk blocks a truncation.
 */
import type { ErrorName } from '../../../common/errors.ts'
import type { BrokerEpoch, Millis, NodeId, Offset, TopicPartition } from '../../../common/ids.ts'
import type { Timer } from '../../../common/deps.ts'
import type { FetchResponse, FetchPosition, FetchResult } from '../../replication/fetch-messages.ts'
import type { FlushMark } from '../../replication/flushed-end.ts'
import { PartitionReplica } from '../../replication/partition-replica.ts'
import type { Assignment, ClusterView, Effect, ReplicationOptions, Role } from '../../replication/state.ts'
import {
  isCorruption,
  type LogSlice,
  type PartitionLog,
  type ReadLimits,
  StorageError,
} from '../../../../storage/types.ts'
import { readCached } from '../fetch/gap-end.ts'
import type { IsrProposal } from '../metadata-quorum.ts'
import { type LeaderConflict, TruncationGuard } from '../recovery/truncation-guard.ts'
import type { ReplicaOwner, ReplicaDeps } from './driver-deps.ts'
import type { Flushable } from './flush-scheduler.ts'
import { appendFault, sizeOf } from './follower-append.ts'
import type { IsrSource } from './isr-changes.ts'
import type { NextFetch, Replica } from './replicator.ts'
import type { Ticking } from './replica-ticks.ts'

interface PendingWrite {
  readonly endOffset: Offset
  stored: Promise<ErrorName>
}

type Truncation = Extract<Effect, { readonly kind: 'truncate' | 'reset' }>

/** The backoff of a follower after an invalid response or a failed append. */
const pauseMs: Millis = 1000

const alreadyStored: Promise<ErrorName> = Promise.resolve('NONE')
/** An empty array that all idle replicas share to save memory. */
const noBatches: readonly Buffer[] = []
const noWrites: PendingWrite[] = []
Object.freeze(noWrites)
const noCalls: (() => void)[] = []
Object.freeze(noCalls)

/** The driver of one replica, which lives from the opening of its log until `close`. */
export class ReplicaDriver implements Replica, Flushable, IsrSource, Ticking {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  readonly log: PartitionLog
  readonly #core: PartitionReplica
  readonly #guard: TruncationGuard
  readonly #owner: ReplicaOwner
  readonly #deps: ReplicaDeps
  /** True while effects are being performed, or a truncation is waiting for disk space. */
  #busy = false
  #closed = false
  #deferred = noCalls
  /** A truncation that waits for disk space. */
  #blockedTruncation: Truncation | undefined
  /** Resets that could not be stored because the disk was full. */
  #unstoredResets = 0
  /** Batches of the response that is being applied. */
  #fetched = noBatches
  #writes = noWrites
  #reportedStoredEnd: Offset
  #backoff: Timer | undefined

  constructor(
    owner: ReplicaOwner,
    log: PartitionLog,
    savedHighWatermark: Offset | undefined,
    options: ReplicationOptions,
    deps: ReplicaDeps,
  ) {
    this.topicPartition = owner.topicPartition
    this.topicName = owner.topicName
    this.log = log
    this.#core = new PartitionReplica(deps.nodeId, log, options, savedHighWatermark)
    this.#guard = new TruncationGuard(this, options.isCompacted)
    this.#owner = owner
    this.#deps = deps
    this.#reportedStoredEnd = log.storedEndOffset
    // The previous process may have died before it flushed its last records.
    this.#scheduleFlush()
  }

  get role(): Role {
    return this.#core.role
  }

  get highWatermark(): Offset {
    return this.#core.highWatermark
  }

  get isEndKnown(): boolean {
    return this.#core.isEndKnown
  }

  get isUnderMinIsr(): boolean {
    return this.#core.isUnderMinIsr
  }

  /** Ends replication and ignores further events; pending writes continue. */
  close(): void {
    this.#closed = true
    this.#deferred = noCalls
    this.#backoff?.cancel()
    this.#deps.ticks.remove(this)
    this.#deps.replicator.remove(this)
  }

  /** Resolves when all writes have finished. */
  async idle(): Promise<void> {
    await Promise.allSettled(this.#writes.map((write) => write.stored))
  }

  applyAssignment(assignment: Assignment, cluster: ClusterView): void {
    if (this.#defer(() => this.applyAssignment(assignment, cluster))) return
    this.#perform(() => this.#core.applyAssignment(assignment, cluster, this.#now()))
    this.#guard.assigned(this.#deps.nodeId, assignment)
  }

  configure(options: ReplicationOptions): void {
    if (this.#defer(() => this.configure(options))) return
    this.#guard.isCompacted = options.isCompacted
    this.#perform(() => this.#core.configure(options, this.#now()))
    this.#scheduleFlush()
  }

  /** Returns whether further ticks are needed. */
  tick(): boolean {
    if (this.#closed || this.role.kind !== 'leader') return false
    // Do not shrink the ISR while this disk is stalled. The stall makes followers lag, and one of them must take over.
    if (this.#busy || this.#deps.logs.isStalled) return true
    this.#perform(() => this.#core.tick(this.#now()))
    return !this.#core.isSettled
  }

  // Leader

  updateFollower(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): void {
    if (this.#defer(() => this.updateFollower(from, brokerEpoch, position))) return
    this.#perform(() => this.#core.updateFollower(from, brokerEpoch, position, this.#now()))
  }

  pendingResponse(from: NodeId, brokerEpoch: BrokerEpoch, position: FetchPosition): FetchResult | undefined {
    return this.#guard.describe(this.#core.pendingResponse(from, brokerEpoch, position), position)
  }

  readCached(from: Offset, limits: ReadLimits): LogSlice | undefined {
    return readCached(this.log, from, limits)
  }

  read(from: Offset, limits: ReadLimits): Promise<LogSlice> {
    return this.log.read(from, limits).catch((error: unknown) => {
      if (isCorruption(error) && !this.#closed) this.#owner.report(error, 'could not read a batch')
      throw error
    })
  }

  isrProposal(): IsrProposal | undefined {
    const proposal = this.#core.isrProposal()
    return proposal === undefined ? undefined : { ...this.topicPartition, ...proposal }
  }

  isrRefused(proposal: IsrProposal): void {
    if (this.#defer(() => this.isrRefused(proposal))) return
    this.#perform(() => this.#core.isrRefused(proposal, this.#now()))
  }

  logStartRaised(): void {
    if (this.#defer(() => this.logStartRaised())) return
    this.#perform(() => this.#core.logStartRaised())
    this.#flushLogStart()
    this.#owner.logTruncated()
  }

  /**
   * Appends a batch at the end of the log. Resolves with NONE when this replica may acknowledge it, or with an error.
   */
  append(batch: Buffer, endOffset: Offset): Promise<ErrorName> {
    return this.#change(() => this.#write([batch], endOffset, batch.length))
  }

  /** Waits for records that were appended earlier, and resolves with the same results as `append`. */
  storedUpTo(endOffset: Offset): Promise<ErrorName> {
    const write = this.#writes.find((pending) => pending.endOffset >= endOffset)
    if (write !== undefined) return write.stored
    // The records may still be unflushed, because an earlier flush failed or an earlier process crashed before
    // flushing.
    if (!this.#core.needsFlush) return alreadyStored
    return this.#deps.flushes.flush(this).then(
      () => 'NONE',
      () => 'KAFKA_STORAGE_ERROR',
    )
  }

  // Follower

  nextFetch(): NextFetch | undefined {
    const { role } = this.#core
    if (role.kind !== 'follower' || this.#closed || this.#backoff !== undefined || this.#deps.logs.state !== 'open')
      return undefined
    const position = this.#guard.isResolving ? undefined : this.#core.fetchPosition()
    return position === undefined ? undefined : { leader: role.leader, position }
  }

  applyResponse(response: FetchResponse, batches: readonly Buffer[]): void {
    if (this.#defer(() => this.applyResponse(response, batches))) return
    const fault = appendFault(batches, response, this.log.epochs.latest ?? -1, this.log.logStartOffset)
    // A response for a different position may be a delayed one, which the core ignores.
    if (fault !== undefined && this.#isCurrent(response)) {
      this.#owner.report(new Error(fault), 'invalid batches from the leader')
      this.#backOff()
      return
    }
    if (this.#guard.isResolving) return
    const conflict = this.#guard.conflictIn(response.result)
    if (conflict !== undefined) return this.#isCurrent(response) ? this.#resolve(conflict) : undefined
    this.#fetched = batches
    this.#perform(() => this.#core.applyResponse(response))
    this.#fetched = noBatches
  }

  #resolve(conflict: LeaderConflict): void {
    const { replicator, resolveConflict } = this.#deps
    void this.#guard.resolve(conflict, resolveConflict).then((resolution) => {
      if (this.#closed) return
      if (resolution === 'refetch' && this.role.leaderEpoch === conflict.leaderEpoch) this.#backOff()
      else replicator.scheduleFetch(this)
    })
    replicator.scheduleFetch(this)
  }

  #isCurrent({ fetchOffset, leaderEpoch }: FetchResponse): boolean {
    return fetchOffset === this.log.logEndOffset && leaderEpoch === this.role.leaderEpoch
  }

  /** Stops fetching for a while. */
  #backOff(): void {
    this.#backoff?.cancel()
    this.#backoff = this.#deps.clock.after(pauseMs, () => {
      this.#backoff = undefined
      this.#deps.replicator.scheduleFetch(this)
    })
    this.#deps.replicator.scheduleFetch(this)
  }

  // Writes and flushes

  #write(batches: readonly Buffer[], endOffset: Offset, bytes: number): Promise<ErrorName> {
    const write: PendingWrite = { endOffset, stored: alreadyStored }
    if (this.#writes === noWrites) this.#writes = []
    this.#writes.push(write)
    write.stored = this.log.append(batches).then(
      () => this.#written(write),
      (error: unknown) => this.#writeFailed(write, error),
    )
    this.#owner.appended(endOffset, bytes)
    return write.stored
  }

  #written(write: PendingWrite): ErrorName | Promise<ErrorName> {
    if (!this.#core.needsFlush) {
      this.#finish(write)
      this.#stored()
      this.#scheduleTimedFlush()
      return 'NONE'
    }
    this.#stored()
    return this.#deps.flushes.flush(this).then(
      () => {
        this.#finish(write)
        return 'NONE'
      },
      (error: unknown) => this.#writeFailed(write, error),
    )
  }

  #finish(write: PendingWrite): void {
    if (this.#writes[0] === write) this.#writes.shift()
    else if (this.#writes !== noWrites) this.#writes.splice(this.#writes.indexOf(write), 1)
    if (this.#writes.length === 0) this.#writes = noWrites
  }

  #writeFailed(write: PendingWrite, error: unknown): ErrorName {
    this.#finish(write)
    if (!(error instanceof StorageError)) {
      this.#failNode(error)
      return 'KAFKA_STORAGE_ERROR'
    }
    // The store has truncated the log to its stored end. It can still be read, and the next append may succeed.
    if (error.kind !== 'closed') this.#owner.report(error, 'could not store a batch')
    this.#appendFailed(error)
    return 'KAFKA_STORAGE_ERROR'
  }

  #appendFailed(error: StorageError): void {
    if (this.#defer(() => this.#appendFailed(error))) return
    this.#owner.logTruncated()
    if (error.kind !== 'full' && this.role.kind === 'follower') this.#backOff()
    this.#perform(() => this.#core.appendFailed(this.#now()))
  }

  #stored(): void {
    if (this.#defer(() => this.#stored())) return
    const end = this.log.storedEndOffset
    if (end <= this.#reportedStoredEnd) return
    this.#reportedStoredEnd = end
    this.#perform(() => this.#core.stored(this.#now()))
  }

  flushMark(): FlushMark {
    return this.#core.flushMark()
  }

  flushed(mark: FlushMark): void {
    if (this.#defer(() => this.flushed(mark))) return
    this.#perform(() => this.#core.flushed(mark, this.#now()))
    this.#flushLogStart()
  }

  /** Flushes a new log start regardless of the flush configs, because deleted records must never reappear. */
  #flushLogStart(): void {
    if (this.#core.hasUnflushedStart) void this.#deps.flushes.flush(this)
  }

  /** Flushes stored records as the flush configs require. */
  #scheduleFlush(): void {
    if (this.#core.needsFlush) void this.#deps.flushes.flush(this)
    else this.#scheduleTimedFlush()
    this.#flushLogStart()
  }

  #scheduleTimedFlush(): void {
    const { flushMs } = this.#owner
    if (flushMs !== Infinity) this.#deps.flushes.flushWithin(this, flushMs)
  }

  /** Resumes the replica after the disk has started to accept writes again. */
  storeOpened(): void {
    if (this.#closed) return
    const truncation = this.#blockedTruncation
    if (truncation !== undefined) {
      this.#blockedTruncation = undefined
      this.#busy = false
      this.#perform(() => [truncation])
    }
    // Writes are stored in order, so once this empty truncation is stored, the earlier resets are stored too.
    for (; this.#unstoredResets > 0; this.#unstoredResets--)
      this.#awaitReset(this.log.truncateTo(this.log.logEndOffset))
    // The full disk may have rejected a new log start offset. Retry it here, because the leader does not send it again.
    if (!this.#busy) this.#perform(() => this.#core.stored(this.#now()))
    this.#deps.replicator.scheduleFetch(this)
  }

  #now(): Millis {
    return this.#deps.clock.monotonic()
  }

  /** Wraps every change of the core and the log. An exception is fatal, because the change may be half done. */
  #change<T>(change: () => T): T {
    try {
      return change()
    } catch (error) {
      this.#failNode(error)
      throw error
    }
  }

  #failNode(error: unknown): void {
    this.close()
    this.#deps.onFailure(error instanceof Error ? error : new Error(String(error)))
  }

  // Effects

  /** Whether the caller must return: `call` was deferred, or the replica is closed. */
  #defer(call: () => void): boolean {
    if (this.#closed) return true
    if (!this.#busy) return false
    if (this.#deferred === noCalls) this.#deferred = []
    this.#deferred.push(call)
    return true
  }

  #perform(step: () => readonly Effect[]): void {
    this.#change(() => {
      const effects = step()
      this.#busy = true
      for (const effect of effects) this.#performOne(effect)
      this.#busy = this.#blockedTruncation !== undefined
      if (this.role.kind === 'leader') this.#deps.ticks.add(this)
    })
    while (!this.#busy && this.#deferred.length > 0) this.#deferred.shift()?.()
  }

  #performOne(effect: Effect): void {
    const { replicator, isrChanges } = this.#deps
    switch (effect.kind) {
      case 'append':
        void this.#write(this.#fetched, effect.endOffset, sizeOf(this.#fetched))
        break
      case 'truncate':
      case 'reset':
        this.#truncate(effect)
        break
      case 'deleteTo':
        this.#raiseLogStart(effect.to)
        break
      case 'highWatermark':
        this.#owner.highWatermarkRaised(effect.highWatermark)
        if (this.role.kind === 'leader') replicator.wakeFollowers(this)
        break
      case 'lowWatermark':
        this.#owner.lowWatermarkRaised(effect.lowWatermark)
        break
      case 'role':
        // Cancel any backoff, so that fetching from a new leader starts immediately.
        this.#backoff?.cancel()
        this.#backoff = undefined
        this.#owner.roleChanged()
        replicator.scheduleFetch(this)
        break
      case 'fetch':
        replicator.scheduleFetch(this)
        break
      case 'serve':
        replicator.wakeFollowers(this)
        break
      case 'isr':
        isrChanges.request(this)
        break
    }
  }

  #truncate(truncation: Truncation): void {
    const { log } = this
    const { kind, to } = truncation
    let stored: Promise<void>
    try {
      stored = kind === 'reset' ? log.resetTo(to) : log.truncateTo(to)
    } catch (error) {
      this.#fail(error)
      return
    }
    // If the disk is full, the store writes the truncation once there is space. Any other failure is fatal for the
    // process.
    stored.catch((error: unknown) => this.#checkStorageError(error))
    const isTruncated = log.logEndOffset <= to && (kind === 'truncate' || log.logStartOffset === to)
    if (!isTruncated) {
      this.#blockedTruncation = truncation
      return
    }
    if (kind === 'reset') this.#awaitReset(stored)
    this.#reportedStoredEnd = log.storedEndOffset
    this.#owner.logTruncated()
    for (const effect of this.#core.truncated()) this.#performOne(effect)
  }

  #awaitReset(stored: Promise<void>): void {
    stored.then(
      () => this.#resetStored(),
      (error: unknown) => {
        if (error instanceof StorageError && error.kind === 'full') this.#unstoredResets++
        else this.#checkStorageError(error)
      },
    )
  }

  #resetStored(): void {
    if (this.#defer(() => this.#resetStored())) return
    this.#perform(() => this.#core.resetStored(this.#now()))
    this.#scheduleFlush()
  }

  #raiseLogStart(to: Offset): void {
    try {
      this.log.deleteTo(to).catch((error: unknown) => this.#checkStorageError(error))
    } catch (error) {
      this.#fail(error)
      return
    }
    this.#flushLogStart()
    this.#owner.logTruncated()
  }

  #fail(error: unknown): void {
    this.close()
    this.#owner.offline(error)
  }

  /** Treats any error other than a StorageError as fatal. The store reports its own errors. */
  #checkStorageError(error: unknown): void {
    if (!(error instanceof StorageError)) this.#failNode(error)
  }
}
