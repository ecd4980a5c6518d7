/** The state of one replica, and the steps that all roles share. Only the files of this folder change it. */
import { assert, unreachable } from '../lib/common/assert.ts'
import type { Epoch, NodeId, Offset, Ticks } from '../lib/common/ids.ts'
import type { Log } from './log.ts'
import type { Destination, Envelope, Message } from './messages.ts'
import type { RaftOptions, RaftRandom } from './options.ts'
import { isVoter, sameReplica, type ReplicaKey, type Voter } from './replica.ts'
import { transitions, type Progress, type Role } from './roles.ts'

/** The epoch and vote, which must be on disk before any message that depends on them is sent. */
export interface HardState {
  readonly epoch: Epoch
  readonly votedFor: ReplicaKey | undefined
}

/** The complete state of one replica. */
export interface State {
  readonly self: Voter
  readonly options: RaftOptions
  readonly random: RaftRandom
  readonly log: Log
  /** The current epoch. Invariant: it never decreases. */
  epoch: Epoch
  /** The replica this one voted for in `epoch`. */
  votedFor: ReplicaKey | undefined
  /** Messages wait in the outbox until the hard state is durable. */
  hardState: 'durable' | 'changed' | 'writing'
  role: Role
  /** The last epoch in which this replica let another voter stand for election first. */
  yieldedInEpoch: Epoch | undefined
  outbox: Envelope[]
  /** Nodes that connected while this replica knew no voters. They may know the leader. */
  readonly contacts: Set<NodeId>
  /**
   * Set while the log may lack entries that this replica has acknowledged, because its disk lost them. The replica does
   * not vote or stand for election until its log reaches `target`, the log end offset of the leader of `epoch`. A later
   * leader sets a new target: it has every acknowledged entry too, but its log may be shorter.
   */
  recovery: { readonly epoch: Epoch; readonly target: Offset } | 'targetUnknown' | undefined
  /**
   * Set during a recovery whose cause is not a corrupt log but a disk that may be an older copy. Such a replica votes
   * and stands for election, but its vote counts only if all voters vote for the same candidate. That candidate has the
   * best log that exists, so a cluster whose disks were all restored from backups can still elect a leader.
   */
  isUnverified: boolean
}

/** The maximum number of messages that wait for the hard state. It is never reached while the disk is working. */
const maxWaitingMessages = 1000

/**
 * Queues a message, to be sent once the hard state is durable. If the disk hangs, the oldest messages are dropped:
 * the peers will have retried by then.
 */
export function send(state: State, to: Destination, message: Message): void {
  state.outbox.push({ to, message })
  if (state.outbox.length > maxWaitingMessages) state.outbox.shift()
}

/** The leader of the current epoch, if this replica knows it. */
export function knownLeader(state: State): Voter | undefined {
  switch (state.role.kind) {
    case 'leader':
      return state.self
    case 'follower':
      return state.role.leader
    case 'unattached':
    case 'prospective':
    case 'candidate':
    case 'resigned':
      return undefined
  }
}

/**
 * Whether this replica may stand for election. A voter may still stand if its removal is in its log but is not known to
 * be committed, because it may be the only voter that can win if no other voter has that entry (Raft thesis §4.2.2). It
 * then counts only the votes of the others.
 */
export function isElectable(state: State): boolean {
  const { log, self } = state
  if (isDamaged(state)) return false
  if (isVoter(log.voters, self)) return true
  const before = log.voterSets.at(-2)
  return before !== undefined && log.voterSet.offset >= log.highWatermark && isVoter(before.voters, self)
}

/** Whether the log is known to have lost entries, so that this replica must not vote at all. */
export function isDamaged({ recovery, isUnverified }: State): boolean {
  return recovery !== undefined && !isUnverified
}

/** Ends a recovery: the votes of this replica count again. */
export function endRecovery(state: State): void {
  state.recovery = undefined
  state.isUnverified = false
}

/** A random election timeout. */
export function randomElectionTicks(state: State): Ticks {
  return state.options.electionTicks + state.random.below(state.options.electionTicks)
}

/** A random fetch timeout, so that followers do not all stand for election at the same time. */
export function randomFetchTimeoutTicks(state: State): Ticks {
  return state.options.fetchTimeoutTicks + state.random.below(Math.max(1, state.options.electionTicks >> 2))
}

/** Enters a higher epoch, without a vote in it. */
export function enterEpoch(state: State, epoch: Epoch): void {
  assert(epoch > state.epoch, `epoch ${epoch} is not above ${state.epoch}`)
  state.epoch = epoch
  state.votedFor = undefined
  state.hardState = 'changed'
}

/** Votes in the current epoch. Voting for the same replica again changes nothing. */
export function voteFor(state: State, key: ReplicaKey): void {
  if (sameReplica(state.votedFor, key)) return
  assert(state.votedFor === undefined, `second vote in epoch ${state.epoch}`)
  state.votedFor = { id: key.id, directoryId: key.directoryId }
  state.hardState = 'changed'
}

/** Changes the role. */
export function enterRole(state: State, role: Role): void {
  assert(transitions[state.role.kind].includes(role.kind), `${role.kind} after ${state.role.kind}`)
  const previous = state.role
  state.role = role
  if (previous.kind === 'leader')
    rejectPendingFetches(state, [...previous.voters.values(), ...previous.observers.values()])
}

/** Rejects the pending fetches when this replica stops leading, so that followers do not have to wait for a timeout. */
function rejectPendingFetches(state: State, replicas: readonly Progress[]): void {
  const leader = knownLeader(state)
  for (const { key, pendingFetch } of replicas) {
    if (pendingFetch === undefined) continue
    send(state, key, {
      type: 'fetchResponse',
      epoch: state.epoch,
      leader,
      position: pendingFetch.position,
      result: { kind: 'notLeader' },
    })
  }
}

/** Waits in `epoch` for a leader or an election. */
export function becomeUnattached(state: State, epoch: Epoch, electionTicks: Ticks = randomElectionTicks(state)): void {
  const { role } = state
  // A replica that yields to another voter must not return to the lost leader on the word of a third one.
  const lostLeader = epoch === state.epoch && 'lostLeader' in role ? role.lostLeader : undefined
  if (epoch > state.epoch) enterEpoch(state, epoch)
  enterRole(state, { kind: 'unattached', electionTicks, findLeaderTicks: 0, ...(lostLeader && { lostLeader }) })
}

/** Follows the leader of `epoch`. */
export function becomeFollower(state: State, epoch: Epoch, leader: Voter): void {
  assert(leader.id !== state.self.id, 'a replica cannot follow itself')
  if (epoch > state.epoch) enterEpoch(state, epoch)
  enterRole(state, {
    kind: 'follower',
    leader,
    timeoutTicks: randomFetchTimeoutTicks(state),
    fetchTicks: undefined,
    download: undefined,
  })
}

/**
 * Adopts the epoch and leader from a message, unless they are older than what this replica knows. A leader with this
 * replica's own id is ignored, because it is this node before it lost its disk.
 */
export function adoptEpoch(state: State, from: ReplicaKey, epoch: Epoch, leader: Voter | undefined): void {
  if (epoch < state.epoch) return
  const other = leader !== undefined && leader.id !== state.self.id ? leader : undefined
  if (epoch > state.epoch) {
    if (other === undefined) becomeUnattached(state, epoch)
    else becomeFollower(state, epoch, other)
    return
  }
  if (other === undefined) return
  const role = state.role
  switch (role.kind) {
    case 'unattached':
    case 'prospective':
      // Ignore other voters that still report the lost leader, because they may not have noticed yet that it is gone.
      // Only a message from that leader itself proves that it is alive.
      if (role.lostLeader?.id === other.id && from.id !== other.id) return
      becomeFollower(state, epoch, other)
      return
    case 'candidate':
      becomeFollower(state, epoch, other)
      return
    case 'follower':
      assert(role.leader.id === other.id, `epoch ${epoch} has two leaders, ${role.leader.id} and ${other.id}`)
      return
    case 'leader':
    case 'resigned':
      assert(false, `epoch ${epoch} has two leaders, ${state.self.id} and ${other.id}`)
      return
    default:
      unreachable(role)
  }
}
