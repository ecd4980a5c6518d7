/**
 * One partition with a replica on this node. It decides whether the replica can serve clients, holds its config and
 * metadata, and tracks the producers and consumers that wait for it. Replication is in replication/replica-driver.ts.
 */
import { AssertionError } from '../../common/assert.ts'
import type { ErrorName } from '../../common/errors.ts'
import type { LeaderEpoch, Millis, Offset, Timestamp, TopicPartition } from '../../common/ids.ts'
import type { Logger } from '../../common/deps.ts'
import type { TransactionMarker } from '../../common/transaction-marker.ts'
import type { PartitionImage } from '../metadata/image.ts'
import { isUnderMinIsr } from '../replication/leader.ts'
import type { ClusterView, ReplicationOptions, Role } from '../replication/state.ts'
import { isCorruption, type PartitionLog } from '../../../storage/types.ts'
import { endOfEpoch } from './fetch/epoch-end.ts'
import { type ReadListener, Readers } from './fetch/readers.ts'
import type { ControllerContact, Need } from './leadership/controller-contact.ts'
import { type LogConfig, segmentLimitsOf } from './log-config.ts'
import { AckWaits, type WaitDone } from './produce/ack-waits.ts'
import { type Appended, appendAsLeader, appendMarker } from './produce/leader-append.ts'
import { isDispensable, type LogDefect, type RepairStage, type Resignations } from './corruption/resignations.ts'
import type { ReplicaOwner, ReplicaDeps } from './replication/driver-deps.ts'
import type { HighWatermarkCheckpoint } from './replication/high-watermark-checkpoint.ts'
import { ReplicaDriver } from './replication/replica-driver.ts'
import { logIsr, logRole } from './replication/role-log.ts'
import { lastStableOffset } from './transactions/last-stable-offset.ts'

/** The dependencies that all partitions of a node share. */
export interface PartitionDeps extends ReplicaDeps {
  readonly logger: Logger
  readonly highWatermarks: HighWatermarkCheckpoint
  readonly resignations: Pick<Resignations, 'add'>
  readonly repairs: { add(partition: Partition): void }
  readonly controllerContact: ControllerContact<Partition>
  readonly replication: Omit<ReplicationOptions, 'minInSyncReplicas' | 'flushMessages' | 'isCompacted'>
}

/** The replicas that may serve a client: the leader only, or followers too (KIP-392). */
export type ReplicaChoice = 'leader' | 'anyReplica'

const noCallbacks: readonly (() => void)[] = []

/**
 * A local partition. It opens with `online`, and ends with `offline` if its log is unusable or with `close` if the
 * replica is removed.
 */
export class Partition implements ReplicaOwner {
  readonly topicPartition: TopicPartition
  readonly topicName: string
  /** Topic and index, such as "orders-0". */
  readonly name: string
  /** The configs of the topic. Only `configure` changes them. */
  config: LogConfig
  /** Whether this replica has been the leader since its log was opened. */
  hasLed = false
  repairStage: RepairStage | undefined
  /** The offset up to which the repair of another replica needs this log to be compacted. */
  requestedCleanTo: Offset = 0
  readonly #deps: PartitionDeps
  #state: 'opening' | 'online' | 'offline' | 'closed' = 'opening'
  #replica: ReplicaDriver | undefined
  #whenOpened = noCallbacks
  /** True if the partition is offline because a change of its log has failed on corrupt data. */
  #hasFailedOnCorruption = false
  #image: PartitionImage | undefined
  #cluster: ClusterView | undefined
  readonly #ackWaits: AckWaits
  /** The clients that wait until all in-sync replicas have deleted records. It is created on demand. */
  #deletionWaits: AckWaits | undefined
  /** The clients that wait for the local disk. If the disk stalls, they must be redirected to another leader. */
  #writeWaits: Set<WaitDone> | undefined
  readonly #readers = new Readers()
  #reported: Set<string> | undefined
  #lowestTruncation: Offset = Infinity

  constructor(topicPartition: TopicPartition, topicName: string, config: LogConfig, deps: PartitionDeps) {
    this.topicPartition = topicPartition
    this.topicName = topicName
    this.name = `${topicName}-${topicPartition.partition}`
    this.config = config
    this.#deps = deps
    this.#ackWaits = new AckWaits(deps.clock)
  }

  // State

  /**
   * Returns NONE if this replica may serve a client, or else the error to respond with. All APIs use this one rule.
   * `currentLeaderEpoch` is the epoch that the client sent, or -1. Some clients assume Kafka's first epoch, 0, which
   * no leader has here, so it counts as unspecified too.
   */
  servingError(choice: ReplicaChoice, need: Need, currentLeaderEpoch: LeaderEpoch = -1): ErrorName {
    if (this.#state === 'closed') return 'UNKNOWN_TOPIC_OR_PARTITION'
    if (currentLeaderEpoch !== -1 && currentLeaderEpoch !== 0 && currentLeaderEpoch !== this.leaderEpoch)
      return currentLeaderEpoch < this.leaderEpoch ? 'FENCED_LEADER_EPOCH' : 'UNKNOWN_LEADER_EPOCH'
    const replica = this.#replica
    const isLeader = replica?.state.role.kind === 'leader'
    if ((!isLeader && !this.#isChosen(choice)) || this.#state === 'opening') return 'NOT_LEADER_OR_FOLLOWER'
    if (this.#state === 'offline') return 'KAFKA_STORAGE_ERROR'
    if (need === 'local') return 'NONE'
    // A follower outside the ISR may never receive another record, so its consumers must return to the leader.
    if (!isLeader && need !== 'now' && this.#image?.isr.includes(this.#deps.nodeId) !== true)
      return 'NOT_LEADER_OR_FOLLOWER'
    const { controllerContact } = this.#deps
    if (controllerContact.isLost && controllerContact.mayBeReplaced(this, need)) return 'NOT_LEADER_OR_FOLLOWER'
    return need === 'acksAll' && isLeader && isUnderMinIsr(replica.state, replica.state.role)
      ? 'NOT_ENOUGH_REPLICAS'
      : 'NONE'
  }

  /** Whether `choice` lets this replica accept a request although it does not have the leader role. */
  #isChosen(choice: ReplicaChoice): boolean {
    const { role } = this
    if (choice === 'anyReplica') return role === 'follower'
    // If this node is the leader but its log failed to open, accept the request so that it gets a storage error.
    return role === undefined && this.#image?.leader === this.#deps.nodeId
  }

  /**
   * Redirects waiting clients after losing contact with the active controller, if another replica may now be the
   * leader.
   */
  contactLost(): void {
    if (!this.#deps.controllerContact.mayBeReplaced(this)) return
    const writeWaits = [...(this.#writeWaits ?? [])]
    this.#writeWaits?.clear()
    for (const done of writeWaits) done('NOT_LEADER_OR_FOLLOWER')
    this.#endWaits()
  }

  /** See `LeadershipChecks.confirmEnd`. */
  confirmEnd(): Promise<ErrorName> | undefined {
    return this.#deps.controllerContact.confirmEnd(this)
  }

  /** The open replica, for replication. */
  get replica(): ReplicaDriver | undefined {
    return this.#state === 'online' ? this.#replica : undefined
  }

  /** The log. Use it only after `servingError` returned NONE. */
  get log(): PartitionLog {
    return this.#openReplica().log
  }

  // This is a method because V8 calls a private getter through its runtime, which is slow.
  #openReplica(): ReplicaDriver {
    if (this.#replica === undefined) throw new AssertionError(`the log of ${this.name} is not open`)
    return this.#replica
  }

  /** The role of this replica; undefined until its log is open. */
  get role(): Role['kind'] | undefined {
    return this.#replica?.role.kind
  }

  /** The partition in the metadata. */
  get image(): PartitionImage | undefined {
    return this.#image
  }

  get leaderEpoch(): LeaderEpoch {
    return this.#image?.leaderEpoch ?? -1
  }

  /** The offset below which all in-sync replicas have every record. */
  get highWatermark(): Offset {
    return this.#replica?.state.highWatermark ?? 0
  }

  /** Exclusive end of what a `read_committed` consumer may read. */
  get lastStableOffset(): Offset {
    return this.#replica === undefined ? 0 : lastStableOffset(this.#replica.log, this.highWatermark)
  }

  /**
   * Whether the end offset may be reported: the high watermark of a new leader may be below one that an earlier leader
   * reported (KIP-207).
   */
  get isEndKnown(): boolean {
    return this.#replica?.isEndKnown === true
  }

  /**
   * Whether all replicas are in sync, and therefore have all committed records. False while the metadata may be stale.
   */
  get isFullyReplicated(): boolean {
    const image = this.#image
    return !this.#deps.controllerContact.isLost && image !== undefined && image.isr.length === image.replicas.length
  }

  /** Bytes of the log; 0 until it is open. */
  get sizeBytes(): number {
    return this.#replica?.log.sizeBytes ?? 0
  }

  /** The number of records by which a follower is behind the high watermark that its leader last sent. */
  get offsetLag(): number {
    const replica = this.#replica
    return replica?.role.kind === 'follower'
      ? Math.max(0, replica.role.leaderHighWatermark - replica.log.logEndOffset)
      : 0
  }

  /** Lowest offset that the log was truncated to since `resetLowestTruncation`; Infinity if it was not. */
  get lowestTruncation(): Offset {
    return this.#lowestTruncation
  }

  resetLowestTruncation(): void {
    this.#lowestTruncation = Infinity
  }

  // Opening and closing

  get isOpening(): boolean {
    return this.#state === 'opening'
  }

  /**
   * Calls `callback` once the partition is no longer opening. Callbacks run in the order in which they were registered.
   */
  whenOpened(callback: () => void): void {
    if (this.#state === 'opening') this.#whenOpened = [...this.#whenOpened, callback]
    else callback()
  }

  /** Brings the partition online once its log is open. */
  online(log: PartitionLog): void {
    if (this.#state === 'closed') return
    log.setSegmentLimits(segmentLimitsOf(this.config))
    this.repairStage = undefined
    this.#hasFailedOnCorruption = false
    const highWatermark = this.#deps.logs.savedHighWatermark(this.topicPartition)
    this.#replica = new ReplicaDriver(this, log, highWatermark, this.#replicationOptions(), this.#deps)
    this.#resetLastStable()
    this.#state = 'online'
    if (this.#image !== undefined && this.#cluster !== undefined)
      this.#replica.applyAssignment(this.#image, this.#cluster)
    this.#handleDefect()
    this.#callWhenOpened()
  }

  /**
   * The defect of the log, if any. A log that could not be opened on a full disk is not defective, because it will open
   * once there is space.
   */
  get defect(): LogDefect | undefined {
    if (this.#state === 'closed' || this.#state === 'opening') return undefined
    const log = this.#replica?.log
    if (log?.isDamaged === true || this.#hasFailedOnCorruption || this.repairStage === 'suspended') return 'damaged'
    if (this.#state === 'online' && log?.corruptRanges.length !== 0) return 'unreadable'
    return this.#state === 'offline' && this.#deps.logs.state === 'open' ? 'offline' : undefined
  }

  #handleDefect(): void {
    if (this.defect === undefined) return
    this.#deps.resignations.add(this)
    this.#deps.repairs.add(this)
  }

  /** Takes the replica offline, so that its repair can empty the log. */
  #suspend(): void {
    this.repairStage = 'suspended'
    this.#lowestTruncation = 0
    this.#end('offline')
  }

  /** Ends a suspension without emptying the log. */
  resume(): void {
    this.repairStage = undefined
    if (!this.#hasFailedOnCorruption) this.online(this.log)
  }

  /** Called when the log has no known corruption any more. */
  repaired(): void {
    this.repairStage = undefined
    this.#reported = undefined
    this.replica?.resumeFetching()
    this.#resetLastStable()
    this.#readers.changed()
  }

  /** Takes the partition offline because its log cannot be opened or used. Other partitions are not affected. */
  offline(error: unknown): void {
    if (this.#state === 'closed' || this.#state === 'offline') return
    this.#deps.logger.error({ partition: this.name, err: error }, 'partition is offline: its log cannot be used')
    this.#end('offline')
    this.#hasFailedOnCorruption = isCorruption(error) && this.#replica !== undefined
    this.#handleDefect()
  }

  /** Closes the partition because its replica was removed or the node is stopping. */
  close(): void {
    if (this.#state !== 'closed') this.#end('closed')
  }

  #end(state: 'offline' | 'closed'): void {
    this.#state = state
    this.#replica?.close()
    this.#endWaits()
    this.#callWhenOpened()
  }

  #callWhenOpened(): void {
    const callbacks = this.#whenOpened
    this.#whenOpened = noCallbacks
    for (const callback of callbacks) callback()
  }

  /** Resolves when all writes have finished. */
  async idle(): Promise<void> {
    await this.#replica?.writes.idle()
  }

  /** Resumes the partition after the disk has started to accept writes again. */
  storeOpened(): void {
    this.#replica?.storeOpened()
  }

  /** Logs an error only once for each `message`, because clients keep retrying. A corrupt log starts its repair. */
  report(error: Error, message: string): void {
    if (isCorruption(error) && this.repairStage !== 'suspended') this.#handleDefect()
    this.#reported ??= new Set()
    if (this.#reported.has(message)) return
    this.#reported.add(message)
    this.#deps.logger.error({ partition: this.name, err: error }, message)
  }

  // Metadata and configs

  applyMetadata(image: PartitionImage, cluster: ClusterView): void {
    const before = this.#image
    this.#image = image
    this.#cluster = cluster
    this.#replica?.applyAssignment(image, cluster)
    if (before === undefined) return
    // The leader may add this replica to the ISR after any fetch in the current partition epoch, so the log is emptied
    // only at the beginning of a new partition epoch.
    const needsNewCopy = this.repairStage === 'needsNewCopy' && this.defect !== undefined
    if (needsNewCopy && image.partitionEpoch > before.partitionEpoch && isDispensable(image, this.#deps.nodeId))
      this.#suspend()
    this.#handleDefect()
    if (before.leaderEpoch !== image.leaderEpoch) this.#endWaits()
    else if (this.#replica?.role.kind === 'leader') logIsr(this.#deps.logger, this.name, this.#replica, before, image)
    else if (!image.isr.includes(this.#deps.nodeId)) this.#readers.changed()
  }

  configure(config: LogConfig): void {
    const before = this.config
    this.config = config
    this.#replica?.log.setSegmentLimits(segmentLimitsOf(config))
    const ofReplication = ['minInSyncReplicas', 'compacted', 'flushMessages', 'flushMs', 'restoreId'] as const
    if (ofReplication.some((name) => config[name] !== before[name]))
      this.#replica?.configure(this.#replicationOptions())
  }

  #replicationOptions(): ReplicationOptions {
    const { minInSyncReplicas, flushMessages, compacted: isCompacted, restoreId } = this.config
    const { lagMs, isrRetryMs, standingOf, isRecovered } = this.#deps.replication
    const isRestoring = restoreId !== undefined
    // With a spread, V8 gives each partition's options their own hidden class, and discards the compiled write path.
    return { lagMs, isrRetryMs, minInSyncReplicas, flushMessages, isCompacted, isRestoring, standingOf, isRecovered }
  }

  // Produce

  /**
   * Appends a batch that `validateBatch` accepted, after `servingError` returned NONE. Offsets are assigned and
   * producer sequences checked before this returns, so batches keep the order of the calls.
   */
  append(batch: Buffer): Appended {
    return appendAsLeader(this.#replica ?? this.#openReplica(), batch)
  }

  /** Appends a marker, after `servingError` returned NONE. */
  appendMarker(marker: TransactionMarker, transactionVersion: number): Appended {
    return appendMarker(this.#openReplica(), marker, transactionVersion, this.#deps.clock.now())
  }

  /** Calls `done` when this replica has stored an append, or with an error as soon as another replica may lead. */
  whenStored({ stored }: Appended, done: WaitDone): void {
    const waits = (this.#writeWaits ??= new Set()).add(done)
    stored.listen((error) => (waits.delete(done) ? done(error) : undefined))
  }

  /**
   * Calls `done` with NONE when all in-sync replicas hold everything below `endOffset` that was appended in
   * `leaderEpoch`, or with an error when this node can no longer determine the outcome.
   */
  whenReplicated(endOffset: Offset, leaderEpoch: LeaderEpoch, timeoutMs: Millis, done: WaitDone): void {
    const isReplicated = (this.#replica?.state.highWatermark ?? 0) >= endOffset
    if (
      this.servingError('leader', isReplicated ? 'local' : 'wait') !== 'NONE' ||
      leaderEpoch !== this.#image?.leaderEpoch
    )
      done('NOT_LEADER_OR_FOLLOWER')
    else if (!isReplicated) this.#ackWaits.add(endOffset, timeoutMs, done)
    else done(this.#openReplica().isUnderMinIsr ? 'NOT_ENOUGH_REPLICAS_AFTER_APPEND' : 'NONE')
  }

  /** Resolves with the result of `whenReplicated`. */
  replicated(endOffset: Offset, leaderEpoch: LeaderEpoch, timeoutMs: Millis): Promise<ErrorName> {
    return new Promise((resolve) => this.whenReplicated(endOffset, leaderEpoch, timeoutMs, resolve))
  }

  /** Expires the producers that have written nothing since `timestamp`. */
  expireProducers(timestamp: Timestamp): void {
    this.replica?.log.producers.expire(timestamp)
  }

  // Fetch

  /** Calls `reader` on changes until `unwatch`. */
  watch(reader: ReadListener): void {
    this.#readers.watch(reader)
  }

  unwatch(reader: ReadListener): void {
    this.#readers.unwatch(reader)
  }

  /**
   * Returns the end (exclusive) of the largest epoch that is at most `epoch`, which consumers use to detect truncation
   * (KIP-320).
   */
  endOfEpoch(epoch: LeaderEpoch): { readonly epoch: LeaderEpoch; readonly endOffset: Offset } | undefined {
    return this.#replica === undefined ? undefined : endOfEpoch(this.#replica, epoch, this.leaderEpoch)
  }

  /** Reports that retention or DeleteRecords has raised the log start. */
  logStartRaised(): void {
    this.#replica?.logStartRaised()
  }

  /** Resolves with NONE when no in-sync replica has records below `offset`, or with an error. */
  deleted(offset: Offset, timeoutMs: Millis): Promise<ErrorName> {
    const error = this.servingError('leader', 'wait')
    if (error !== 'NONE') return Promise.resolve(error)
    const { role } = this.#openReplica()
    if (role.kind === 'leader' && role.lowWatermark >= offset) return Promise.resolve('NONE')
    const waits = (this.#deletionWaits ??= new AckWaits(this.#deps.clock))
    return new Promise((resolve) => waits.add(offset, timeoutMs, resolve))
  }

  // Replica events

  highWatermarkRaised(to: Offset): void {
    this.#ackWaits.end('NONE', to)
    const { log } = this.#replica ?? this.#openReplica()
    log.replicated(to)
    this.#readers.highWatermarkRaised(to, lastStableOffset(log, to))
    this.#deps.highWatermarks.schedule(this)
  }

  lowWatermarkRaised(to: Offset): void {
    this.#deletionWaits?.end('NONE', to)
  }

  roleChanged(): void {
    this.hasLed ||= this.role === 'leader'
    logRole(this.#deps.logger, this.name, this.#openReplica(), this.#image)
    this.#endWaits()
  }

  logTruncated(): void {
    const { logEndOffset } = this.log
    this.#lowestTruncation = Math.min(this.#lowestTruncation, logEndOffset)
    // Fail the waits for lost records, or replicating other records at the same offsets would acknowledge them.
    this.#ackWaits.endAbove('KAFKA_STORAGE_ERROR', logEndOffset)
    this.#readers.truncatedTo(logEndOffset)
    this.#resetLastStable()
    this.#deps.highWatermarks.schedule(this)
    this.#readers.changed()
  }

  appended(endOffset: Offset, bytes: number): void {
    this.#readers.appended(endOffset, bytes)
  }

  /** Fails all waiting requests, so that their clients look up the current leader. */
  #endWaits(): void {
    this.#ackWaits.endAll('NOT_LEADER_OR_FOLLOWER')
    this.#deletionWaits?.endAll('NOT_LEADER_OR_FOLLOWER')
    this.#readers.changed()
  }

  /** Recomputes the last stable offset after the log was opened or truncated. */
  #resetLastStable(): void {
    this.log.replicated(this.highWatermark)
    this.#readers.resetOffsets(this.highWatermark, this.lastStableOffset)
  }
}
