/** Leaders: the start and end of an epoch, the high watermark, check-quorum, and leadership transfer. */
import { assert } from '../lib/common/assert.ts'
import type { Offset, Ticks } from '../lib/common/ids.ts'
import { markReached } from '../lib/common/mark.ts'
import { isVoter, majority, replicaName, sameReplica, type ReplicaKey } from './replica.ts'
import type { Leader, Progress } from './roles.ts'
import { endRecovery, enterRole, randomElectionTicks, send, type State } from './state.ts'

/**
 * Starts an epoch by appending an entry, whose commit also commits everything before it. The entry of the very first
 * leader lists the voters that the cluster was formatted with, so that every log and snapshot contains a voter set.
 */
export function becomeLeader(state: State): void {
  assert(
    state.role.kind === 'candidate' && sameReplica(state.votedFor, state.self),
    'only a candidate can become leader',
  )
  markReached('a voter wins an election')
  const isFirst = state.log.voterSet.offset < 0
  const epochStart = isFirst
    ? state.log.appendVoters(state.log.voters, state.epoch)
    : state.log.appendAsLeader(1, state.epoch)
  const role: Leader = {
    kind: 'leader',
    epochStartOffset: epochStart,
    voters: new Map(),
    observers: new Map(),
    transfer: undefined,
  }
  enterRole(state, role)
  endRecovery(state)
  trackVoters(state, role)
  for (const { key } of role.voters.values()) sendBeginEpoch(state, key)
}

/** Tracks the progress of the current voters. Removed voters are still served, as observers. */
export function trackVoters(state: State, role: Leader): void {
  const voters = state.log.voters
  for (const [id, progress] of role.voters) {
    if (isVoter(voters, progress.key)) continue
    role.voters.delete(id)
    role.observers.set(replicaName(progress.key), progress)
  }
  for (const voter of voters) {
    if (voter.id === state.self.id || role.voters.has(voter.id)) continue
    const name = replicaName(voter)
    role.voters.set(voter.id, role.observers.get(name) ?? newProgress(voter))
    role.observers.delete(name)
  }
}

/** Returns the progress of a replica. An unknown replica is added as an observer. */
export function progressOf(role: Leader, key: ReplicaKey): Progress {
  const voter = role.voters.get(key.id)
  if (voter !== undefined && sameReplica(voter.key, key)) return voter
  const name = replicaName(key)
  let observer = role.observers.get(name)
  if (observer === undefined) {
    observer = newProgress(key)
    role.observers.set(name, observer)
  }
  return observer
}

function newProgress(key: ReplicaKey): Progress {
  return { key: { id: key.id, directoryId: key.directoryId }, fetchOffset: 0, silentTicks: 0, pendingFetch: undefined }
}

function sendBeginEpoch(state: State, to: ReplicaKey): void {
  send(state, to, { type: 'beginEpochRequest', epoch: state.epoch, leader: state.self })
}

/**
 * Returns the offset (exclusive) below which a majority has stored the log, given the offsets of all voters. Sorts
 * `held` in place.
 */
export function majorityOffset(held: Offset[]): Offset {
  held.sort((a, b) => b - a)
  const offset = held[majority(held.length) - 1]
  assert(offset !== undefined, 'a majority needs at least one voter')
  return offset
}

/**
 * Raises the high watermark to the offset that a majority of voters holds durably; the leader counts its own log only
 * as far as it is flushed. Entries of earlier epochs are committed only together with a later one of this epoch (Raft
 * §5.4.2, figure 8).
 */
export function advanceHighWatermark(state: State, role: Leader): void {
  const held: Offset[] = []
  for (const { fetchOffset } of role.voters.values()) held.push(fetchOffset)
  if (isVoter(state.log.voters, state.self)) held.push(state.log.durableEndOffset)
  const offset = majorityOffset(held)
  if (offset <= role.epochStartOffset || !state.log.commitTo(offset)) return
  // A leader that removed itself resigns when its removal is committed (Raft thesis §4.2.2).
  if (!isVoter(state.log.voters, state.self) && state.log.voterSet.offset < state.log.highWatermark) resign(state, role)
}

/** Whether an entry of this epoch is committed. Only then does the leader know which entries are committed. */
export function hasCommittedInEpoch(state: State, role: Leader): boolean {
  return state.log.highWatermark > role.epochStartOffset
}

/** Advances the timers of a leader. It resigns when it has not heard from a majority in time (check-quorum). */
export function tickLeader(state: State, role: Leader): void {
  const { checkQuorumTicks, retryTicks } = state.options
  let reachable = isVoter(state.log.voters, state.self) ? 1 : 0
  for (const progress of role.voters.values()) {
    tickProgress(progress)
    if (progress.silentTicks < checkQuorumTicks) reachable++
    const overdueTicks = overdueTicksOf(state, progress)
    if (overdueTicks > 0 && overdueTicks % retryTicks === 0) sendBeginEpoch(state, progress.key)
  }
  for (const [name, progress] of role.observers) {
    tickProgress(progress)
    if (progress.silentTicks >= checkQuorumTicks) role.observers.delete(name)
  }
  if (reachable < majority(state.log.voters.length)) {
    resign(state, role)
    return
  }
  if (role.transfer !== undefined && --role.transfer.ticks <= 0) role.transfer = undefined
}

/**
 * Returns the time since a voter should have fetched. A voter that has not fetched in this epoch may not know the
 * leader, so it is immediately overdue. For any other voter, this allows for the wait of its fetch at the leader.
 */
function overdueTicksOf({ options }: State, { silentTicks, fetchOffset }: Progress): Ticks {
  return silentTicks - (fetchOffset === 0 ? 0 : options.fetchWaitTicks)
}

/** Returns the number of the first tick at which `tickLeader` does more than count, or a waiting fetch expires. */
export function ticksUntilLeaderActs(state: State, role: Leader): Ticks {
  const { checkQuorumTicks, retryTicks } = state.options
  let ticks = role.transfer?.ticks ?? Infinity
  let reachable = isVoter(state.log.voters, state.self) ? 1 : 0
  for (const progress of role.voters.values()) {
    const overdueTicks = overdueTicksOf(state, progress)
    const resendTicks = retryTicks - (overdueTicks < 0 ? overdueTicks : overdueTicks % retryTicks)
    ticks = Math.min(ticks, resendTicks, progress.pendingFetch?.ticks ?? Infinity)
    if (progress.silentTicks >= checkQuorumTicks) continue
    reachable++
    ticks = Math.min(ticks, checkQuorumTicks - progress.silentTicks)
  }
  for (const { silentTicks, pendingFetch } of role.observers.values())
    ticks = Math.min(ticks, checkQuorumTicks - silentTicks, pendingFetch?.ticks ?? Infinity)
  // A change of the voters can leave the leader without a reachable majority.
  return reachable < majority(state.log.voters.length) ? 1 : ticks
}

function tickProgress(progress: Progress): void {
  progress.silentTicks++
  if (progress.pendingFetch !== undefined) progress.pendingFetch.ticks--
}

/** Resigns in favor of the chosen successor once the successor has the whole log. */
export function finishTransfer(state: State, role: Leader): void {
  if (role.transfer === undefined) return
  const successor = role.voters.get(role.transfer.to.id)
  if (successor?.fetchOffset === state.log.endOffset) resign(state, role)
}

/** Steps down. The first successor is the chosen one, or else the voter with the longest log. */
export function resign(state: State, role: Leader): void {
  markReached('the leader of the quorum resigns')
  const chosen = role.transfer?.to.id
  const others = [...role.voters.values()]
    .sort((a, b) => rank(b, chosen) - rank(a, chosen))
    .map((progress) => progress.key)
  enterRole(state, { kind: 'resigned', electionTicks: randomElectionTicks(state) })
  for (const key of others) send(state, key, { type: 'endEpochRequest', epoch: state.epoch, successors: others })
}

function rank(progress: Progress, chosen: number | undefined): number {
  return progress.key.id === chosen ? Infinity : progress.fetchOffset
}
