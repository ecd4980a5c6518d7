/** Elections. A prospective voter asks whether it would win (pre-vote, KIP-996), and a candidate collects votes. */
import { assert, unreachable } from '../lib/common/assert.ts'
import { becomeLeader } from './leader.ts'
import type { VoteResponse } from './messages.ts'
import { isVoter, majority, type ReplicaKey, type Voter } from './replica.ts'
import type { Candidate, Prospective, Role } from './roles.ts'
import {
  adoptEpoch,
  enterEpoch,
  enterRole,
  isElectable,
  randomElectionTicks,
  send,
  voteFor,
  type State,
} from './state.ts'

/** Asks the other voters whether they would vote for this replica. */
export function becomeProspective(state: State): void {
  assert(isElectable(state), 'a replica that is not electable must not stand for election')
  const electionTicks = randomElectionTicks(state)
  const lost = lostLeader(state.role)
  const own = isVoter(state.log.voters, state.self) ? [state.self.id] : []
  const role: Prospective = {
    kind: 'prospective',
    lostLeader: lost,
    granted: new Set(own),
    refused: new Set(),
    unverified: new Set(state.isUnverified ? [state.self.id] : []),
    electionTicks,
    retryTicks: 0,
  }
  enterRole(state, role)
  if (hasWon(state, role)) becomeCandidate(state)
  else requestVotes(state, role)
}

function lostLeader(role: Role): Voter | undefined {
  switch (role.kind) {
    case 'follower':
      return role.leader
    case 'prospective':
    case 'unattached':
      return role.lostLeader
    case 'candidate':
    case 'leader':
    case 'resigned':
      return undefined
    default:
      return unreachable(role)
  }
}

/** Stands for election in the next epoch. */
export function becomeCandidate(state: State): void {
  assert(isElectable(state), 'a replica that is not electable must not stand for election')
  enterEpoch(state, state.epoch + 1)
  voteFor(state, state.self)
  const role: Candidate = {
    kind: 'candidate',
    granted: new Set(),
    refused: new Set(),
    unverified: new Set(state.isUnverified ? [state.self.id] : []),
    electionTicks: randomElectionTicks(state),
    retryTicks: 0,
  }
  enterRole(state, role)
  requestVotes(state, role)
}

/**
 * Counts a candidate's vote for itself, which is valid once it is durable. Otherwise, it could win with that vote,
 * crash, forget the vote, and help to elect a second leader of the same epoch.
 */
export function countOwnVote(state: State): void {
  if (state.role.kind !== 'candidate' || !isVoter(state.log.voters, state.self)) return
  state.role.granted.add(state.self.id)
  if (hasWon(state, state.role)) becomeLeader(state)
}

/** Handles the response to a vote or pre-vote request. */
export function handleVoteResponse(state: State, from: ReplicaKey, response: VoteResponse): void {
  adoptEpoch(state, from, response.epoch, response.leader)
  if (response.epoch < state.epoch || !isVoter(state.log.voters, from)) return
  const role = state.role
  switch (role.kind) {
    case 'prospective':
      if (response.preVote) recordVote(role, from, response)
      if (hasWon(state, role)) becomeCandidate(state)
      return
    case 'candidate':
      if (!response.preVote) recordVote(role, from, response)
      if (hasWon(state, role)) becomeLeader(state)
      else if (cannotWin(state, role.refused))
        role.electionTicks = Math.min(role.electionTicks, 1 + state.random.below(state.options.electionTicks))
      return
    case 'unattached':
    case 'follower':
    case 'leader':
    case 'resigned':
      return
    default:
      unreachable(role)
  }
}

/** Advances the timers of a prospective voter or candidate. */
export function tickElection(state: State, role: Prospective | Candidate): void {
  role.electionTicks--
  role.retryTicks--
  if (role.electionTicks <= 0) becomeProspective(state)
  else if (role.retryTicks <= 0) requestVotes(state, role)
}

function requestVotes(state: State, role: Prospective | Candidate): void {
  role.retryTicks = state.options.retryTicks
  const preVote = role.kind === 'prospective'
  if (role.kind === 'prospective' && role.lostLeader !== undefined && !isVoter(state.log.voters, role.lostLeader)) {
    send(state, role.lostLeader, { type: 'voteRequest', epoch: state.epoch, preVote, position: state.log.position })
  }
  for (const voter of state.log.voters) {
    if (voter.id === state.self.id || role.granted.has(voter.id)) continue
    send(state, voter, { type: 'voteRequest', epoch: state.epoch, preVote, position: state.log.position })
  }
}

function recordVote(role: Prospective | Candidate, from: ReplicaKey, response: VoteResponse): void {
  if (response.grantedUnverified === true) role.unverified.add(from.id)
  if (response.granted || response.grantedUnverified === true) {
    role.granted.add(from.id)
    role.refused.delete(from.id)
  } else if (!role.granted.has(from.id)) {
    role.refused.add(from.id)
  }
}

/**
 * Whether a majority of verified voters, or all voters, have granted their votes. An unverified voter may have
 * forgotten entries that it acknowledged, so it does not count toward a majority. For example, A and B commit an entry
 * that C lacks, and B is then restored from an older backup. B and C could elect C, which would overwrite the entry. A
 * unanimous election includes A, which rejects C. It lets a cluster elect a leader after all its disks were restored.
 */
function hasWon(state: State, { granted, unverified }: Prospective | Candidate): boolean {
  const voters = state.log.voters.length
  const verified = [...granted].filter((id) => !unverified.has(id)).length
  return verified >= majority(voters) || granted.size >= voters
}

function cannotWin(state: State, rejected: ReadonlySet<number>): boolean {
  return state.log.voters.length - rejected.size < majority(state.log.voters.length)
}
