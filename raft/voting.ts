/** Granting votes and pre-votes (Raft §5.2 and §5.4.1, KIP-996). */
import { unreachable } from '../lib/common/assert.ts'
import type { Position } from './epochs.ts'
import type { VoteRequest } from './messages.ts'
import { isVoter, sameReplica, type ReplicaKey } from './replica.ts'
import { becomeUnattached, isDamaged, knownLeader, randomElectionTicks, send, voteFor, type State } from './state.ts'

/** Handles a request for a vote or pre-vote. */
export function handleVoteRequest(state: State, from: ReplicaKey, request: VoteRequest): void {
  if (request.epoch > state.epoch && acceptsEpochFrom(state, from)) becomeUnattached(state, request.epoch)
  const granted = request.epoch === state.epoch && canGrantVote(state, from, request)
  if (granted && !request.preVote) grantVote(state, from)
  if (granted && request.preVote) yieldTo(state, from, request.position)
  if (request.epoch === state.epoch && !request.preVote) shortenSplitVote(state, from, request.position)
  send(state, from, {
    type: 'voteResponse',
    epoch: state.epoch,
    leader: knownLeader(state),
    preVote: request.preVote,
    granted: granted && !state.isUnverified,
    ...(granted && state.isUnverified ? { grantedUnverified: true } : {}),
  })
  if (request.epoch === state.epoch && request.preVote) repeatPreVote(state, from, request.position)
}

/**
 * Asks a voter with a shorter log for its pre-vote again. That voter may have rejected the first request as a follower,
 * but its own request shows that it has lost the leader since. Without this, the election would wait for the retry.
 */
function repeatPreVote(state: State, voter: ReplicaKey, position: Position): void {
  if (state.role.kind !== 'prospective' || isUpToDate(position, state.log.position)) return
  if (state.role.refused.delete(voter.id))
    send(state, voter, { type: 'voteRequest', epoch: state.epoch, preVote: true, position: state.log.position })
}

/**
 * Whether `from` may raise this replica's epoch. A voter always may, even with a pre-vote, because a voter whose epoch
 * is higher than the leader's could otherwise never rejoin. A non-voter may only while there is no leader. A removed
 * voter must not depose a leader, but `from` may also be a new voter whose addition is not in this log yet.
 */
function acceptsEpochFrom(state: State, from: ReplicaKey): boolean {
  return knownLeader(state) === undefined || isVoter(state.log.voters, from)
}

function canGrantVote(state: State, from: ReplicaKey, request: VoteRequest): boolean {
  // A corrupt log is not just a shorter one. If A and B commit an entry that C lacks, and B loses the entry, B's vote
  // would elect C.
  if (isDamaged(state)) return false
  if (!isUpToDate(request.position, state.log.position)) return false
  const role = state.role
  switch (role.kind) {
    case 'unattached':
    case 'prospective':
    case 'candidate':
      return request.preVote || state.votedFor === undefined || sameReplica(state.votedFor, from)
    case 'resigned':
      // This replica has already voted for itself in this epoch, but it can grant a pre-vote, because its leadership is
      // over.
      return request.preVote
    case 'follower':
    case 'leader':
      return false
    default:
      return unreachable(role)
  }
}

/**
 * Whether a log that ends at `candidate` is at least as up to date as one that ends at `own`: the higher last epoch
 * wins, then the longer log (Raft §5.4.1).
 */
export function isUpToDate(candidate: Position, own: Position): boolean {
  return candidate.epoch > own.epoch || (candidate.epoch === own.epoch && candidate.offset >= own.offset)
}

/** Whether `other` should stand for election before this replica: its log is longer, or its id breaks the tie. */
function goesFirst(state: State, other: ReplicaKey, position: Position): boolean {
  return (
    isUpToDate(position, state.log.position) && (other.id < state.self.id || !isUpToDate(state.log.position, position))
  )
}

/**
 * Lets another prospective voter stand for election first, because two concurrent candidates would split the votes.
 * A replica yields only once per epoch, so that a replica that can send but not receive does not keep the others from
 * standing.
 */
function yieldTo(state: State, other: ReplicaKey, position: Position): void {
  if (state.role.kind !== 'prospective' || state.yieldedInEpoch === state.epoch || !isVoter(state.log.voters, other))
    return
  if (!goesFirst(state, other, position)) return
  state.yieldedInEpoch = state.epoch
  becomeUnattached(state, state.epoch)
}

/**
 * Handles a rival candidate. If the remaining voters are down, neither candidate can win, or learn that it has lost.
 * The one that goes first therefore waits only as long as their responses may take, and then stands again.
 */
function shortenSplitVote(state: State, rival: ReplicaKey, position: Position): void {
  if (state.role.kind !== 'candidate' || goesFirst(state, rival, position)) return
  state.role.electionTicks = Math.min(state.role.electionTicks, state.options.retryTicks)
}

function grantVote(state: State, to: ReplicaKey): void {
  voteFor(state, to)
  // Give the candidate time to win before standing for election.
  if (state.role.kind === 'unattached') state.role.electionTicks = randomElectionTicks(state)
  else if (state.role.kind === 'prospective') becomeUnattached(state, state.epoch)
}
