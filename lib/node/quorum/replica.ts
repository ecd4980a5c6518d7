/**
 * A replica of the metadata log, which connects the Raft core to a disk, a clock and peers. The core is drained after
 * every event: its messages are sent immediately, its writes go to disk one at a time, and committed entries are
 * replayed.
 */
import { assert } from '../../common/assert.ts'
import type { Epoch, Millis, NodeId, Offset, Ticks } from '../../common/ids.ts'
import { EventHistory } from '../events/event-history.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { Payload, PeerIdentity } from '../rpc/types.ts'
import type { VoterChangeResult } from '../../../raft/membership.ts'
import { Raft, type RaftStatus } from '../../../raft/raft.ts'
import type { ReplicaKey, Voter } from '../../../raft/replica.ts'
import { EntryCache } from './entry-cache.ts'
import { readHistory } from './history.ts'
import { LogLineage } from './lineage.ts'
import { LogWriter } from './log-writer.ts'
import { MetadataLoader } from './metadata-loader.ts'
import { OwnEntries } from './own-entries.ts'
import { type LogView, PendingCommits } from './pending-commits.ts'
import { type Delivery, RaftReceiver } from './raft-receiver.ts'
import { RaftSender } from './raft-sender.ts'
import { defaultReplicaTimes, raftOptions, type ReplicaOptions, type ReplicaDeps } from './replica-options.ts'
import { LeadershipLostError, type MetadataReplica, type ProposedEntry, type ProposeResult } from './replica-types.ts'
import { restoreReplica, type RestoredReplica } from './restore.ts'
import { Snapshots } from './snapshots.ts'
import { StatusChanges } from './status-changes.ts'
import { Ticker } from './ticker.ts'
import type { HistoryEntry, MetadataListener } from './types.ts'

const defaultFetchBytes = 1 << 20
const defaultSnapshotChunkBytes = 1 << 20
const defaultSnapshotBytes = 20 << 20
const defaultCacheBytes = 4 << 20
const defaultEventRetention = { ms: Infinity, bytes: 16 << 20 }
/** Proposals are rejected while more than this many bytes of entries are waiting in memory. */
const maxPendingBytes = 64 << 20
/** Timeouts run this many times faster until the replica has found its first leader, which speeds up startup. */
const startupTickFactor = 5

/**
 * Reads the stored log and starts the replica. Throws StorageError for corruption that other voters cannot repair,
 * RestoreError for an inconsistent log, and UnknownFormatError for data written by a later release.
 */
export async function openReplica(options: ReplicaOptions, deps: ReplicaDeps): Promise<MetadataReplica> {
  const restored = await restoreReplica(deps.store, options.self, options.initialVoters)
  return new Replica(options, deps, restored)
}

class Replica implements MetadataReplica {
  readonly #self: Voter
  readonly #deps: ReplicaDeps
  readonly #checksInvariants: boolean
  readonly #raft: Raft
  readonly #cache: EntryCache
  readonly lineage: LogLineage
  readonly events: EventHistory
  readonly #ownEntries: OwnEntries
  readonly #loader: MetadataLoader
  readonly #snapshots: Snapshots
  readonly #sender: RaftSender
  readonly #receiver: RaftReceiver
  readonly #writer: LogWriter
  readonly #pendingCommits = new PendingCommits()
  readonly #statusChanges: StatusChanges
  #hasKnownLeader = false
  #state: 'open' | 'closed' | 'failed' = 'open'
  #drainState: 'idle' | 'scheduled' | 'running' | 'again' = 'idle'
  readonly #tickMs: number
  readonly #ticker: Ticker

  constructor(options: ReplicaOptions, deps: ReplicaDeps, { restored, image, quorumState }: RestoredReplica) {
    const { self, clusterId, maxFetchBytes = defaultFetchBytes } = options
    const { store, peers, clock, turns, logger, random, isDiskFull = () => false } = deps
    const times = { ...defaultReplicaTimes, ...options.times }
    const bootstrap = options.bootstrap.filter((address) => address !== self.address)
    const raft = new Raft(self, raftOptions(times, bootstrap.length), restored, random)
    const cache = new EntryCache(options.cacheBytes ?? defaultCacheBytes)
    const lineage = new LogLineage(raft.log, store)
    const onFailure = (error: unknown): void => this.#fail(error)
    this.#self = self
    this.lineage = lineage
    this.#deps = deps
    this.#checksInvariants = options.checksInvariants ?? false
    this.#raft = raft
    this.#cache = cache
    this.#statusChanges = new StatusChanges(logger)
    const onEpoch = (epoch: Epoch): void => lineage.logChanged([{ epoch, id: options.epochId }])
    this.#ownEntries = new OwnEntries({ nodeId: self.id, raft, cache, clock, onEpoch })
    const { eventRetention = defaultEventRetention } = options
    this.events = new EventHistory(eventRetention, { pages: store.events, clock, turns, logger, log: this }, image)
    this.#writer = new LogWriter(
      {
        raft,
        store,
        cache,
        lineage,
        logger,
        isDiskFull,
        stallMs: times.stallMs,
        tickMs: times.tickMs,
        onPersisted: (ready) => this.#do(() => raft.persisted(ready)),
        onFailure,
      },
      quorumState,
    )
    const epochAt = (offset: Offset): Epoch => raft.log.epochs.epochAt(offset)
    const onReplayed = (entries: number, bytes: number): void => this.#onReplayed(entries, bytes)
    this.#loader = new MetadataLoader({ store, cache, turns, epochAt, onFailure, onReplayed }, image)
    const snapshots = this.#createSnapshots(options, onFailure)
    this.#snapshots = snapshots
    const shared = { raft, cache, lineage, onFailure }
    this.#sender = new RaftSender({ ...shared, peers, store, snapshots, bootstrap, maxFetchBytes })
    this.#receiver = new RaftReceiver({
      ...shared,
      self,
      clusterId,
      logger,
      turns,
      step: (delivery) => this.#step(delivery),
      send: (envelope) => this.#sender.send(envelope),
      onFork: (proof, leader) => this.#forked(proof, leader),
    })
    this.#tickMs = times.tickMs
    this.#ticker = this.#createTicker()
    // A single voter elects itself immediately.
    if (raft.log.voters.length === 1) this.#do(() => raft.tick())
    else this.#ticker.schedule()
  }

  #createTicker(): Ticker {
    const { clock } = this.#deps
    const advance = (ticks: Ticks): void => {
      for (let i = 0; i < (this.#isStarting ? ticks * startupTickFactor : ticks); i++) this.#raft.tick()
      this.#writer.tick(ticks)
    }
    const ticksUntilDue = (): Ticks => Math.min(this.#raft.ticksUntilDue, this.#writer.ticksUntilDue)
    return new Ticker({
      clock,
      tickMs: this.#tickMs,
      ticksUntilDue,
      ticksUntilTimeout: () => (this.#raft.role.kind === 'follower' ? this.#raft.role.timeoutTicks : ticksUntilDue()),
      wakeAt: () => this.#snapshots.dueAt,
      skip: advance,
      run: (ticks) =>
        this.#do(() => {
          advance(ticks)
          this.#writer.resignIfStalled()
        }),
    })
  }

  #createSnapshots(options: ReplicaOptions, onFailure: (error: unknown) => void): Snapshots {
    const { store, clock, turns, logger } = this.#deps
    return new Snapshots(
      {
        afterBytes: options.snapshotBytes ?? defaultSnapshotBytes,
        afterMs: options.snapshotIntervalMs ?? 0,
        chunkBytes: options.maxSnapshotChunkBytes ?? defaultSnapshotChunkBytes,
      },
      {
        store,
        clock,
        logger,
        turns,
        onFailure,
        beforeSave: () => this.events.save(),
        mayCompact: (endOffset) => this.#mayCompact(endOffset),
        inTurn: (job) => this.#writer.enqueue(job),
        compacted: (endOffset, startOffset) => this.#raft.compacted(endOffset, startOffset),
      },
    )
  }

  get image(): MetadataImage {
    return this.#loader.image
  }

  get appliedEndOffset(): Offset {
    return this.#loader.appliedEndOffset
  }

  get stall(): 'full' | 'slow' | undefined {
    return this.#writer.stall
  }

  get isDiskFull(): boolean {
    return this.#deps.isDiskFull?.() ?? false
  }

  status(): RaftStatus {
    const status = this.#raft.status()
    return status.isActive && !this.#isActive ? { ...status, isActive: false } : status
  }

  silentMs({ silentTicks }: { readonly silentTicks: Ticks }): Millis {
    return silentTicks * this.#tickMs + this.#ticker.uncountedMs
  }

  subscribe(listener: MetadataListener): () => void {
    return this.#loader.subscribe(listener)
  }

  history(from: Offset): AsyncIterable<HistoryEntry> {
    const { store } = this.#deps
    const { log } = this.#raft
    // The store deletes the entries that a snapshot replaces before the core is notified, so check both log starts.
    const extent = (): { startOffset: Offset; endOffset: Offset } => ({
      startOffset: Math.max(log.startOffset, store.startOffset),
      endOffset: this.image.endOffset,
    })
    const epochAt = (offset: Offset): Epoch => log.epochs.epochAt(offset)
    return readHistory({ store, cache: this.#cache, turns: this.#deps.turns, extent, epochAt }, from)
  }

  onStatus(listener: () => void): () => void {
    return this.#statusChanges.subscribe(listener)
  }

  propose(entries: readonly ProposedEntry[]): ProposeResult {
    if (this.#state !== 'open' || this.#cache.bytes > maxPendingBytes || !this.#isActive) return { kind: 'notLeader' }
    const { endOffset } = this.#raft.log
    entries.forEach(({ replayed }, i) =>
      assert(
        replayed === undefined || replayed.image.endOffset === endOffset + i + 1,
        `entry ${endOffset + i} was prepared for another offset`,
      ),
    )
    return this.#change(() => {
      const result = this.#raft.propose(entries.length)
      if (result.kind !== 'appended') return { kind: 'notLeader' }
      const { baseOffset, epoch } = result
      entries.forEach(({ bytes, replayed }, i) => this.#cache.put(baseOffset + i, { epoch, bytes, replayed }))
      this.#scheduleDrain()
      return result
    })
  }

  async committed(endOffset: Offset, epoch: Epoch, until: 'committed' | 'replayed' = 'replayed'): Promise<void> {
    if (this.#state !== 'open') throw new LeadershipLostError('the replica is closed')
    await this.#pendingCommits.committed(endOffset, epoch, this.#logView())
    if (until === 'replayed') await this.#loader.whenReplayed(endOffset).done
  }

  replayed(endOffset: Offset): { readonly done: Promise<void>; cancel(): void } {
    return this.#loader.whenReplayed(endOffset)
  }

  addVoter(voter: Voter): VoterChangeResult {
    return this.#changeVoters(() => this.#raft.addVoter(voter))
  }

  removeVoter(key: ReplicaKey): VoterChangeResult {
    return this.#changeVoters(() => this.#raft.removeVoter(key))
  }

  updateVoter(voter: Voter): VoterChangeResult {
    return this.#changeVoters(() => this.#raft.updateVoter(voter))
  }

  transferLeadership(to: ReplicaKey): boolean {
    return this.#change(() => {
      const hasStarted = this.#raft.transferLeadership(to)
      this.#scheduleDrain()
      return hasStarted
    })
  }

  resign(): void {
    this.#do(() => this.#raft.resign())
  }

  message(from: PeerIdentity, payload: Payload): void {
    if (this.#state === 'open') this.#receiver.receive(from, payload)
  }

  markUnverified(): void {
    this.#do(() => this.#raft.markUnverified())
  }

  connected(nodeId: NodeId): void {
    this.#ownEntries.observe(nodeId, 'connected')
    this.#raft.connected(nodeId)
  }

  disconnected(nodeId: NodeId): void {
    this.#ownEntries.observe(nodeId, 'connectionLost')
    this.#do(() => this.#raft.disconnected(nodeId))
  }

  exited(nodeId: NodeId): void {
    this.#do(() => this.#raft.exited(nodeId))
  }

  async close(): Promise<void> {
    if (this.#state === 'open') this.#state = 'closed'
    this.#stop('the replica is closed')
    await this.#writer.close()
  }

  #stop(reason: string): void {
    this.#ticker.close()
    const error = new LeadershipLostError(reason)
    this.#pendingCommits.close(error)
    this.#loader.close(error)
    this.events.close()
  }

  #fail(error: unknown): void {
    if (this.#state !== 'open') return
    this.#state = 'failed'
    this.#stop('the metadata log has failed; a restart shows whether the change took effect')
    this.#deps.onFailure(error instanceof Error ? error : new Error(String(error)))
  }

  #forked(proof: string, leader: Voter | undefined): void {
    if (leader !== undefined) void this.close()
    this.#deps.onFork(proof, leader)
  }

  #step({ from, message, lineage, downloaded }: Delivery): void {
    this.#do(() => {
      const before = this.#raft.log.snapshot
      if (message.type === 'endEpochRequest') this.#ownEntries.observe(from.id, 'resigned')
      this.#raft.step(from, message)
      if (downloaded === undefined || this.#raft.log.snapshot === before) {
        if (this.#raft.role.kind !== 'leader') this.lineage.logChanged(lineage)
        return
      }
      this.lineage.snapshotInstalled(lineage)
      const { snapshot, image } = downloaded
      this.#writer.installed(snapshot)
      this.events.installed(image)
      this.#loader.install(image)
      const { endOffset, epoch, bytes } = snapshot
      this.#deps.logger.info(
        { endOffset, epoch, bytes: bytes.length, leaderId: from.id },
        'metadata snapshot installed',
      )
    })
  }

  #changeVoters(change: () => VoterChangeResult): VoterChangeResult {
    if (this.#state !== 'open') return { kind: 'notLeader', leader: undefined }
    return this.#change(() => {
      const result = change()
      this.#ownEntries.update()
      this.#scheduleDrain()
      return result
    })
  }

  /**
   * Changes the core on behalf of a request. An exception fails the replica, because the core may be partly changed.
   */
  #change<T>(change: () => T): T {
    try {
      this.#ticker.catchUp()
      return change()
    } catch (error) {
      this.#fail(error)
      throw error
    }
  }

  #do(action: () => void): void {
    if (this.#state !== 'open') return
    try {
      this.#ticker.catchUp()
      action()
      this.#drain()
      if (this.#state === 'open') this.#ticker.schedule()
    } catch (error) {
      this.#fail(error)
    }
  }

  /** Drains after the current turn of the event loop, so that all entries proposed in it share one write. */
  #scheduleDrain(): void {
    if (this.#drainState === 'running') this.#drainState = 'again'
    if (this.#drainState !== 'idle') return
    this.#drainState = 'scheduled'
    void Promise.resolve().then(() => this.#do(() => undefined))
  }

  #drain(): void {
    if (this.#drainState === 'running' || this.#drainState === 'again') {
      this.#drainState = 'again'
      return
    }
    try {
      do {
        this.#drainState = 'running'
        this.#drainOnce()
        // Listeners may have called the replica again.
      } while (this.#mustDrainAgain())
    } finally {
      this.#drainState = 'idle'
    }
  }

  #mustDrainAgain(): boolean {
    return this.#drainState === 'again'
  }

  #drainOnce(): void {
    for (;;) {
      this.#ownEntries.update()
      const ready = this.#raft.ready()
      if (ready === undefined) break
      for (const envelope of ready.messages) this.#sender.send(envelope)
      if (ready.write !== undefined) this.#writer.write(ready, ready.write)
      this.#loader.commitTo(ready.highWatermark)
    }
    if (this.#checksInvariants) this.#raft.invariants()
    this.#pendingCommits.update(this.#logView())
    this.#writer.saveRecovery()
    const { log } = this.#raft
    this.#cache.trim({
      durableEndOffset: log.durableEndOffset,
      endOffset: log.endOffset,
      epochAt: (offset) => log.epochs.epochAt(offset),
    })
    this.#updateStatus()
    this.#snapshots.takeIfDue(this.#loader.image)
  }

  #mayCompact(endOffset: Offset): { readonly previousEnd: Offset; readonly logStart: Offset } | undefined {
    const { log } = this.#raft
    const previousEnd = log.snapshot?.endOffset ?? 0
    // A replica that is closing no longer saves the events that the snapshot would replace.
    return endOffset <= previousEnd || endOffset > log.durableEndOffset || this.#state !== 'open'
      ? undefined
      : { previousEnd, logStart: log.startOffset }
  }

  #onReplayed(entries: number, bytes: number): void {
    this.#snapshots.applied(entries, bytes)
    this.events.replayed(bytes)
    // Drain again, because `isActive` depends on how far the log has been replayed.
    this.#scheduleDrain()
  }

  /**
   * Whether this replica leads and has replayed everything committed before its epoch. Only then may it decide
   * requests.
   */
  get #isActive(): boolean {
    const { role } = this.#raft
    return role.kind === 'leader' && this.#loader.image.endOffset > role.epochStartOffset
  }

  #logView(): LogView {
    const { log, role, epoch } = this.#raft
    return {
      highWatermark: log.highWatermark,
      leaderEpoch: role.kind === 'leader' ? epoch : undefined,
      epochAt: (offset) => log.epochs.epochAt(offset),
    }
  }

  #updateStatus(): void {
    const { role, epoch, log } = this.#raft
    const leader = role.kind === 'follower' ? role.leader : role.kind === 'leader' ? this.#self : undefined
    this.#hasKnownLeader ||= leader !== undefined
    this.#statusChanges.update({
      role: role.kind,
      epoch,
      leader,
      voters: log.voters,
      isActive: this.#isActive,
      isRecovering: this.#writer.isRecovering,
      isUnverified: this.#raft.isUnverified,
    })
  }

  /**
   * Whether this replica has not seen a leader since startup, in which case it need not wait for a leader to time out.
   */
  get #isStarting(): boolean {
    const { kind } = this.#raft.role
    return !this.#hasKnownLeader && (kind === 'unattached' || kind === 'prospective')
  }
}
