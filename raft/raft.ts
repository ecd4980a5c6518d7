/**
 * One replica of the metadata log: pull-based Raft, as in KRaft. It does no I/O. Messages, ticks
 * and completed writes go in; `ready()` returns the messages to send and the write to perform.
 *
 * The driver (lib/node/quorum) calls `ready()` after every other call, sends its messages immediately, performs its
 * write durably and in order, and then calls `persisted`. During a write `ready()` may return more messages, but no
 * second write. Messages that depend on a write (a vote, anything in a new epoch, the fetch that acknowledges new
 * entries) are held back until `persisted`.
 *
 * The core knows entries by offset and epoch only. The driver keeps the bytes of proposed and fetched entries under
 * that key; a write's `append` specifies which of them go to disk, since a response may be ignored or overtaken by
 * another leader. It attaches the bytes to fetch responses (`clipEntries` if it sends fewer entries) and to snapshot
 * chunks.
 */
import { assert, unreachable } from '../lib/common/assert.ts'
import type { Epoch, NodeId, Offset, Ticks } from '../lib/common/ids.ts'
import { becomeProspective, countOwnVote, handleVoteResponse, tickElection } from './election.ts'
import { completeFetches, handleFetchRequest, handleFetchSnapshotRequest } from './fetch-requests.ts'
import {
  handleBeginEpochRequest,
  handleEndEpochRequest,
  handleFetchResponse,
  handleFetchSnapshotResponse,
  loseLeader,
  sendFetch,
  tickFollower,
  tickUnattached,
} from './follower.ts'
import { checkInvariants } from './invariants.ts'
import {
  advanceHighWatermark,
  finishTransfer,
  hasCommittedInEpoch,
  resign,
  tickLeader,
  ticksUntilLeaderActs,
} from './leader.ts'
import { Log, type LogWrite, type RestoredLog } from './log.ts'
import {
  addVoter,
  leaderOrRejection,
  removeVoter,
  updateVoter,
  type ProposalResult,
  type VoterChangeResult,
} from './membership.ts'
import type { Envelope, Message } from './messages.ts'
import { optionErrors, type RaftOptions, type RaftRandom } from './options.ts'
import { isVoter, sameReplica, type ReplicaKey, type Voter } from './replica.ts'
import { validateRestored } from './restore.ts'
import type { Role } from './roles.ts'
import {
  adoptEpoch,
  becomeUnattached,
  isDamaged,
  isElectable,
  knownLeader,
  randomElectionTicks,
  type HardState,
  type State,
} from './state.ts'
import { handleVoteRequest } from './voting.ts'

/** The state on disk at startup. */
export interface Restored {
  readonly hardState: HardState
  readonly log: RestoredLog
  /** The log has lost durable entries: see State.recovery. */
  readonly damaged: boolean
}

/**
 * A write to perform in this order: hard state, snapshot, truncation, append. A replica can restart after a crash
 * between any two of these steps.
 */
export interface Write extends LogWrite {
  readonly hardState: HardState | undefined
  /**
   * Offset of the entry in `append` that starts this leader's epoch. The driver creates its bytes, as it does for voter
   * sets. The entry of the very first leader is a voter set.
   */
  readonly epochStartOffset: Offset | undefined
}

/** The work that the driver must perform. */
export interface Ready {
  readonly messages: readonly Envelope[]
  readonly write: Write | undefined
  /** Entries below this offset may be applied, even if this node's own disk is still writing them. */
  readonly highWatermark: Offset
}

/** The quorum as this replica sees it. */
export interface RaftStatus {
  readonly role: Role['kind']
  readonly epoch: Epoch
  readonly leader: Voter | undefined
  /**
   * True if this replica leads and has committed an entry of its epoch. It then knows every committed entry and may
   * decide requests.
   */
  readonly isActive: boolean
  readonly isVoter: boolean
  /** True if the log has lost entries and has not caught up yet. */
  readonly isRecovering: boolean
  /** See State.isUnverified. */
  readonly isUnverified: boolean
  readonly highWatermark: Offset
  readonly logStartOffset: Offset
  readonly logEndOffset: Offset
  readonly voters: readonly Voter[]
  /** Progress of the other replicas. Empty unless this replica leads. */
  readonly replicas: readonly {
    readonly key: ReplicaKey
    readonly isVoter: boolean
    readonly fetchOffset: Offset
    readonly silentTicks: number
  }[]
}

/** The Raft state machine of one replica. */
export class Raft {
  readonly #state: State
  /** The result of `ready` whose write is in progress. */
  #writing: Ready | undefined
  #reportedHighWatermark: Offset = -1

  /** Starts from the state on disk. Throws RestoreError if that is inconsistent. */
  constructor(self: Voter, options: RaftOptions, restored: Restored, random: RaftRandom) {
    const errors = optionErrors(options)
    assert(errors.length === 0, errors.join('; '))
    validateRestored(restored.hardState, restored.log)
    this.#state = {
      self,
      options,
      random,
      log: new Log(restored.log),
      epoch: restored.hardState.epoch,
      votedFor: restored.hardState.votedFor,
      hardState: 'durable',
      role: { kind: 'unattached', electionTicks: 0, findLeaderTicks: 0 },
      yieldedInEpoch: undefined,
      outbox: [],
      recovery: restored.damaged ? 'targetUnknown' : undefined,
      isUnverified: false,
      contacts: new Set(),
    }
    // A single voter elects itself immediately. A restarted leader must be reelected, because it has lost its unflushed
    // entries.
    const alone = this.#state.log.voters.length === 1 && isVoter(this.#state.log.voters, self)
    becomeUnattached(this.#state, this.#state.epoch, alone ? 1 : randomElectionTicks(this.#state))
  }

  /** Advances time by one tick. */
  tick(): void {
    const role = this.#state.role
    switch (role.kind) {
      case 'unattached':
        return tickUnattached(this.#state, role)
      case 'follower':
        return tickFollower(this.#state, role)
      case 'prospective':
      case 'candidate':
        return tickElection(this.#state, role)
      case 'leader':
        return tickLeader(this.#state, role)
      case 'resigned':
        if (--role.electionTicks > 0) return
        return isElectable(this.#state)
          ? becomeProspective(this.#state)
          : becomeUnattached(this.#state, this.#state.epoch)
      default:
        return unreachable(role)
    }
  }

  /**
   * The number of the first tick that can have an effect, which is 1 for the next tick, or Infinity. The earlier ticks
   * only count the time, so the driver may sleep, and perform them just before its next call.
   */
  get ticksUntilDue(): Ticks {
    const { role } = this.#state
    if (role.kind === 'follower') return Math.max(1, Math.min(role.timeoutTicks, role.fetchTicks ?? Infinity))
    return role.kind === 'leader' ? Math.max(1, ticksUntilLeaderActs(this.#state, role)) : 1
  }

  /** Handles a message. The driver has checked its address with `deliveryError`. */
  step(from: ReplicaKey, message: Message): void {
    switch (message.type) {
      case 'voteRequest':
        return handleVoteRequest(this.#state, from, message)
      case 'voteResponse':
        return handleVoteResponse(this.#state, from, message)
      case 'beginEpochRequest':
        return handleBeginEpochRequest(this.#state, from, message)
      case 'beginEpochResponse':
        return adoptEpoch(this.#state, from, message.epoch, message.leader)
      case 'endEpochRequest':
        return handleEndEpochRequest(this.#state, from, message)
      case 'fetchRequest':
        return handleFetchRequest(this.#state, from, message)
      case 'fetchResponse':
        return handleFetchResponse(this.#state, from, message)
      case 'fetchSnapshotRequest':
        return handleFetchSnapshotRequest(this.#state, from, message)
      case 'fetchSnapshotResponse':
        return handleFetchSnapshotResponse(this.#state, from, message)
      default:
        return unreachable(message)
    }
  }

  /**
   * Reports that this replica's disk may be a stale copy, so it may have lost votes and acknowledged entries. A
   * leader ignores this call, because the other voters have already accepted its log.
   */
  markUnverified(): void {
    const state = this.#state
    if (state.recovery !== undefined || state.role.kind === 'leader') return
    state.recovery = 'targetUnknown'
    state.isUnverified = true
    if (state.role.kind === 'prospective' || state.role.kind === 'candidate') state.role.unverified.add(state.self.id)
  }

  /** Reports that a node has connected. A replica that knows no voters yet asks that node for the leader. */
  connected(peer: NodeId): void {
    if (this.#state.log.voters.length === 0) this.#state.contacts.add(peer)
  }

  /**
   * Reports that the connection to a node has closed, so the node has probably crashed. If it was the leader, its
   * followers wait only for a short grace period.
   */
  disconnected(peer: NodeId): void {
    this.#state.contacts.delete(peer)
    const { role, options } = this.#state
    if (role.kind !== 'follower' || role.leader.id !== peer) return
    role.timeoutTicks = Math.min(
      role.timeoutTicks,
      options.graceTicks + 1 + this.#state.random.below(options.graceTicks + 1),
    )
    role.fetchTicks = undefined
  }

  /** Reports that a node has exited. If it was the leader, its followers do not wait for it any longer. */
  exited(peer: NodeId): void {
    const { role } = this.#state
    if (role.kind === 'follower' && role.leader.id === peer) loseLeader(this.#state, role)
  }

  /**
   * Appends `count` entries if this replica leads. They are committed if the high watermark passes them in this epoch.
   */
  propose(count: number): ProposalResult {
    assert(Number.isSafeInteger(count) && count > 0, `cannot propose ${count} entries`)
    const role = leaderOrRejection(this.#state)
    if (role.kind !== 'leader') return role
    return {
      kind: 'appended',
      baseOffset: this.#state.log.appendAsLeader(count, this.#state.epoch),
      epoch: this.#state.epoch,
    }
  }

  /** Promotes an observer to a voter, if it has caught up. */
  addVoter(voter: Voter): VoterChangeResult {
    return addVoter(this.#state, voter)
  }

  /** Demotes a voter to an observer. */
  removeVoter(key: ReplicaKey): VoterChangeResult {
    return removeVoter(this.#state, key)
  }

  /** Changes the address of a voter. */
  updateVoter(voter: Voter): VoterChangeResult {
    return updateVoter(this.#state, voter)
  }

  /**
   * Transfers leadership to a voter once it has the whole log, or gives up after an election timeout. Returns whether
   * the transfer has started.
   */
  transferLeadership(to: ReplicaKey): boolean {
    const { role, log, self, options } = this.#state
    if (role.kind !== 'leader' || sameReplica(to, self) || !isVoter(log.voters, to)) return false
    role.transfer = { to, ticks: options.electionTicks }
    return true
  }

  /** Steps down as leader, for example before a shutdown. The voter with the longest log takes over. */
  resign(): void {
    if (this.#state.role.kind === 'leader') resign(this.#state, this.#state.role)
  }

  /**
   * Reports that the driver has saved a snapshot of everything below `endOffset`, and deleted the entries below
   * `startOffset`.
   */
  compacted(endOffset: Offset, startOffset: Offset): void {
    this.#state.log.compact(endOffset, startOffset)
  }

  /** Returns the work that the driver must perform next, or undefined if there is none. */
  ready(): Ready | undefined {
    const state = this.#state
    if (state.role.kind === 'leader') advanceHighWatermark(state, state.role)
    if (state.role.kind === 'leader') finishTransfer(state, state.role)
    if (state.role.kind === 'leader') completeFetches(state, state.role)
    if (state.role.kind === 'follower') sendFetch(state, state.role)
    const write = this.#writing === undefined ? this.#takeWrite() : undefined
    const messages = state.hardState === 'durable' ? state.outbox : []
    const highWatermark = state.log.highWatermark
    if (write === undefined && messages.length === 0 && highWatermark === this.#reportedHighWatermark) return undefined
    this.#reportedHighWatermark = highWatermark
    if (messages.length > 0) state.outbox = []
    const ready: Ready = { messages, write, highWatermark }
    if (write !== undefined) this.#writing = ready
    return ready
  }

  #takeWrite(): Write | undefined {
    const { log, role, epoch, votedFor } = this.#state
    const hardState = this.#state.hardState === 'changed' ? { epoch, votedFor } : undefined
    if (hardState === undefined && !log.hasWrite) return undefined
    if (hardState !== undefined) this.#state.hardState = 'writing'
    const logWrite = log.takeWrite()
    const started =
      role.kind === 'leader' && logWrite.append !== undefined && logWrite.append.from <= role.epochStartOffset
    return { hardState, ...logWrite, epochStartOffset: started ? role.epochStartOffset : undefined }
  }

  /** Reports that the write of `ready` is durable. */
  persisted(ready: Ready): void {
    assert(ready === this.#writing, 'each write must be persisted once, and in order')
    this.#writing = undefined
    const state = this.#state
    state.log.written()
    if (state.hardState === 'writing') state.hardState = 'durable'
    if (state.hardState === 'durable') countOwnVote(state)
  }

  /** The quorum as this replica sees it. */
  status(): RaftStatus {
    const { role, log, epoch, self, isUnverified } = this.#state
    const progress = role.kind === 'leader' ? [...role.voters.values(), ...role.observers.values()] : []
    return {
      role: role.kind,
      epoch,
      leader: knownLeader(this.#state),
      isActive: role.kind === 'leader' && hasCommittedInEpoch(this.#state, role),
      isVoter: isVoter(log.voters, self),
      isRecovering: isDamaged(this.#state),
      isUnverified,
      highWatermark: log.highWatermark,
      logStartOffset: log.startOffset,
      logEndOffset: log.endOffset,
      voters: log.voters,
      replicas: progress.map(({ key, fetchOffset, silentTicks }) => ({
        key,
        isVoter: isVoter(log.voters, key),
        fetchOffset,
        silentTicks,
      })),
    }
  }

  /** The current epoch. */
  get epoch(): Epoch {
    return this.#state.epoch
  }

  /** See State.isUnverified. */
  get isUnverified(): boolean {
    return this.#state.isUnverified
  }

  /** The current role, which is not a copy. Callers must not modify it. */
  get role(): Readonly<Role> {
    return this.#state.role
  }

  /** The current log, which is not a copy. Callers must not modify it. */
  get log(): Log {
    return this.#state.log
  }

  /** Throws AssertionError for a broken invariant. */
  invariants(): void {
    checkInvariants(this.#state)
  }
}
