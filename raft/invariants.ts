/**
 * Invariants of a single replica, checked after every step in tests. The simulator checks the cross-replica invariants.
 */
import { assert, AssertionError, unreachable } from '../lib/common/assert.ts'
import { isVoter, sameReplica } from './replica.ts'
import type { Leader } from './roles.ts'
import { isElectable, type State } from './state.ts'

/** Throws AssertionError for a broken invariant. */
export function checkInvariants(state: State): void {
  checkLog(state)
  const role = state.role
  switch (role.kind) {
    case 'unattached':
      return
    case 'follower':
      assert(role.leader.id !== state.self.id, 'a follower must not follow itself')
      return
    case 'prospective':
      assert(isElectable(state), 'a replica that is not electable stands for election')
      return
    case 'candidate':
      assert(isElectable(state), 'a replica that is not electable stands for election')
      assert(sameReplica(state.votedFor, state.self), 'a candidate must have voted for itself')
      return
    case 'leader':
      checkLeader(state, role)
      return
    case 'resigned':
      assert(sameReplica(state.votedFor, state.self), 'a resigned leader must have voted for itself')
      return
    default:
      unreachable(role)
  }
}

/** Asserts with a message that is formatted only on failure, because a simulation makes millions of these checks. */
function check(condition: boolean, message: () => string): void {
  if (!condition) throw new AssertionError(message())
}

function checkLog({ log, epoch }: State): void {
  const { startOffset, highWatermark, endOffset, durableEndOffset, snapshot } = log
  check(startOffset <= highWatermark, () => `high watermark ${highWatermark} below the log start ${startOffset}`)
  check(highWatermark <= endOffset, () => `high watermark ${highWatermark} above the log end ${endOffset}`)
  check(durableEndOffset <= endOffset, () => `durable end ${durableEndOffset} above the log end ${endOffset}`)
  check(
    startOffset === 0 || (snapshot !== undefined && snapshot.endOffset >= startOffset),
    () => `no snapshot reaches the log start ${startOffset}`,
  )
  assert(
    snapshot === undefined || snapshot.endOffset <= highWatermark,
    'a snapshot must not reach beyond the high watermark',
  )
  check(log.epochs.last <= epoch, () => `entry of epoch ${log.epochs.last} in epoch ${epoch}`)
  assert(log.voterSet.offset < endOffset, 'the voter set is beyond the log end')
  const ids = new Set(log.voters.map((voter) => voter.id))
  assert(ids.size === log.voters.length, 'two voters have the same id')
}

function checkLeader({ log, epoch, self, votedFor }: State, role: Leader): void {
  assert(sameReplica(votedFor, self), 'a leader must have voted for itself')
  assert(log.epochs.last === epoch, 'a leader must have an entry of its epoch')
  check(
    log.epochs.epochAt(role.epochStartOffset) === epoch && log.epochs.epochAt(role.epochStartOffset - 1) < epoch,
    () => `epoch ${epoch} does not start at ${role.epochStartOffset}`,
  )
  for (const voter of log.voters) {
    check(
      voter.id === self.id || sameReplica(role.voters.get(voter.id)?.key, voter),
      () => `the leader does not track voter ${voter.id}`,
    )
  }
  for (const { key, fetchOffset } of role.voters.values()) {
    check(isVoter(log.voters, key), () => `replica ${key.id} is tracked as a voter, but is not one`)
    check(fetchOffset <= log.endOffset, () => `voter ${key.id} is ahead of the leader`)
  }
  const uncommitted = log.voterSets.filter((set) => set.offset >= log.highWatermark)
  // Voter changes from earlier leaders are either truncated or committed together with this leader's first entry. This
  // leader makes no voter change before that commit.
  const own = uncommitted.filter((set) => set.offset > role.epochStartOffset)
  assert(
    own.length === 0 || log.highWatermark > role.epochStartOffset,
    'voters changed before an entry of the epoch was committed',
  )
  assert(
    own.length <= 1 && (own.length === 0 || uncommitted.length === 1),
    'more than one uncommitted change of voters',
  )
}
