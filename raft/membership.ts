/**
 * Voter set changes, made one voter at a time and through the log (Raft thesis §4, KIP-853). Safety rests on one
 * fact: a majority of one set and a majority of another always share a replica if the sets differ in a single voter.
 */
import type { Offset } from '../lib/common/ids.ts'
import { markReached } from '../lib/common/mark.ts'
import { trackVoters, hasCommittedInEpoch } from './leader.ts'
import { isVoter, replicaName, sameReplica, type ReplicaKey, type Voter, type VoterSet } from './replica.ts'
import type { Leader } from './roles.ts'
import { knownLeader, type State } from './state.ts'

/** The result of a proposal: its offset in the log, or the reason why it was rejected. */
export type ProposalResult =
  | { readonly kind: 'appended'; readonly baseOffset: Offset; readonly epoch: number }
  /** This replica does not lead. Retry at `leader`, if it is known. */
  | { readonly kind: 'notLeader'; readonly leader: Voter | undefined }
  /** Leadership is being transferred: retry soon. */
  | { readonly kind: 'transferring' }

/** The result of a voter change. */
export type VoterChangeResult =
  | ProposalResult
  /**
   * The previous change is not committed yet, or the leader has not committed an entry in this epoch (see the erratum
   * to the Raft thesis). Retry soon.
   */
  | { readonly kind: 'changePending' }
  /** A voter with this id already exists, and must be removed first. */
  | { readonly kind: 'duplicateVoter' }
  | { readonly kind: 'voterNotFound' }
  | { readonly kind: 'lastVoter' }
  /** The replica is not fetching or is behind the high watermark, so as a voter it would delay commits. */
  | { readonly kind: 'notCaughtUp' }

/** Promotes an observer to a voter. */
export function addVoter(state: State, voter: Voter): VoterChangeResult {
  const role = leaderOrRejection(state)
  if (role.kind !== 'leader') return role
  if (isChangePending(state, role)) return { kind: 'changePending' }
  if (state.log.voters.some((other) => other.id === voter.id)) return { kind: 'duplicateVoter' }
  const progress = role.observers.get(replicaName(voter))
  const follows = progress !== undefined && progress.silentTicks < state.options.fetchTimeoutTicks
  if (!follows || progress.fetchOffset < state.log.highWatermark) return { kind: 'notCaughtUp' }
  return appendVoterSet(state, role, [...state.log.voters, voter])
}

/** Demotes a voter to an observer. A leader that removes itself resigns when the change is committed. */
export function removeVoter(state: State, key: ReplicaKey): VoterChangeResult {
  const role = leaderOrRejection(state)
  if (role.kind !== 'leader') return role
  if (isChangePending(state, role)) return { kind: 'changePending' }
  if (!isVoter(state.log.voters, key)) return { kind: 'voterNotFound' }
  if (state.log.voters.length === 1) return { kind: 'lastVoter' }
  return appendVoterSet(
    state,
    role,
    state.log.voters.filter((voter) => !sameReplica(voter, key)),
  )
}

/** Changes the address of a voter. */
export function updateVoter(state: State, voter: Voter): VoterChangeResult {
  const role = leaderOrRejection(state)
  if (role.kind !== 'leader') return role
  if (isChangePending(state, role)) return { kind: 'changePending' }
  if (!isVoter(state.log.voters, voter)) return { kind: 'voterNotFound' }
  return appendVoterSet(
    state,
    role,
    state.log.voters.map((other) => (other.id === voter.id ? voter : other)),
  )
}

/** Returns the leader role if this replica accepts entries, or else the rejection. */
export function leaderOrRejection(state: State): Leader | ProposalResult {
  if (state.role.kind !== 'leader') return { kind: 'notLeader', leader: knownLeader(state) }
  if (state.role.transfer !== undefined) return { kind: 'transferring' }
  return state.role
}

/**
 * Whether a voter change must wait. A new leader must first commit an entry of its own epoch, because another replica
 * may hold an uncommitted change that the leader has never seen. For example, with the voters A to D, leader A adds E
 * and replicates that only to E. Leader B, elected by B, C and D, removes A and commits that with C. A could then be
 * elected by A, D and E, and overwrite the committed entry.
 */
function isChangePending(state: State, role: Leader): boolean {
  return !hasCommittedInEpoch(state, role) || state.log.voterSet.offset >= state.log.highWatermark
}

function appendVoterSet(state: State, role: Leader, voters: VoterSet): VoterChangeResult {
  markReached('a voter change is appended')
  const baseOffset = state.log.appendVoters(voters, state.epoch)
  trackVoters(state, role)
  return { kind: 'appended', baseOffset, epoch: state.epoch }
}
