/** The follower role: computes the fetch position and applies the leader's responses. */
import { assert, unreachable } from '../../common/assert.ts'
import { idOfEpoch, unknownEpochId } from '../../common/epoch-ids.ts'
import type { Offset } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import { truncationFor } from './divergence.ts'
import { sameLogEnd, type FetchResponse, type FetchPosition } from './fetch-messages.ts'
import { heldEndOffset, raiseHighWatermark, type Assignment, type Effect, type Follower, type State } from './state.ts'

/**
 * Starts following a leader. The log is not truncated until the leader has reported where the logs diverge (KIP-101).
 */
export function becomeFollower(state: State, { leader, leaderEpoch }: Assignment, effects: Effect[]): void {
  assert(leader >= 0 && leader !== state.self, 'a follower needs another replica as its leader')
  state.role = {
    kind: 'follower',
    leader,
    leaderEpoch,
    leaderHighWatermark: -1,
    leaderLogStartOffset: -1,
    refused: false,
  }
  effects.push({ kind: 'role', role: 'follower', leaderEpoch }, { kind: 'fetch' })
}

/** The position for the next fetch; undefined while the follower must not fetch. */
export function fetchPosition(state: State, role: Follower): FetchPosition | undefined {
  if (state.truncating !== undefined || role.refused) return undefined
  const { log, partitionEpoch } = state
  const lastFetchedEpoch = log.epochs.latest ?? -1
  const lastFetchedEpochId = idOfEpoch(log.epochs.ids ?? [], lastFetchedEpoch)
  const position: { -readonly [Key in keyof FetchPosition]: FetchPosition[Key] } = {
    leaderEpoch: role.leaderEpoch,
    partitionEpoch,
    fetchOffset: log.logEndOffset,
    lastFetchedEpoch,
    heldEndOffset: heldEndOffset(state),
    heldStartOffset: state.flushed.startOffset,
    highWatermark: role.leaderHighWatermark,
    logStartOffset: role.leaderLogStartOffset,
  }
  // Assign the field instead of using a spread, which is slow in V8. This code runs twice for each pushed batch.
  if (lastFetchedEpochId !== unknownEpochId) position.lastFetchedEpochId = lastFetchedEpochId
  return position
}

/** Applies a response. The leader is not trusted: an inconsistent response changes nothing. */
export function applyResponse(state: State, role: Follower, response: FetchResponse, effects: Effect[]): void {
  const position = fetchPosition(state, role)
  if (position === undefined || !sameLogEnd(position, response)) return
  const { result } = response
  switch (result.kind) {
    case 'records':
      if (result.endOffset < position.fetchOffset) return
      if (result.endOffset > position.fetchOffset) effects.push({ kind: 'append', endOffset: result.endOffset })
      role.leaderHighWatermark = Math.max(role.leaderHighWatermark, result.highWatermark)
      role.leaderLogStartOffset = Math.max(role.leaderLogStartOffset, result.logStartOffset)
      applyLeaderOffsets(state, role, effects)
      break
    case 'diverging': {
      const { epoch, endOffset } = result
      if (epoch > position.lastFetchedEpoch) return
      if (epoch === position.lastFetchedEpoch && endOffset >= position.fetchOffset) return
      const truncation = truncationFor(state.log, { epoch, endOffset })
      if (truncation.to < compactedEndOffset(state)) truncate(state, 'reset', state.log.logStartOffset, effects)
      else truncate(state, truncation.kind, truncation.to, effects)
      break
    }
    case 'outOfRange':
      if (result.missedTombstones === true) copyAgain(state, result.logStartOffset, effects)
      else truncate(state, 'reset', result.logStartOffset, effects)
      break
    case 'refused':
      role.refused = true
      break
    default:
      unreachable(result)
  }
  effects.push({ kind: 'fetch' })
}

/**
 * Returns the offset below which compaction may have removed superseded records. Truncating below this offset could
 * remove the records that superseded them, and lose the last record of keys that the leader still has, so the log is
 * reset instead. All records below this offset are committed. Only an unclean election, or a leader whose log has a gap
 * in that range, causes such a truncation, and never on an in-sync replica.
 */
function compactedEndOffset({ log, options, highWatermark }: State): Offset {
  return options.isCompacted ? Math.max(log.cleanedTo, highWatermark) : log.cleanedTo
}

function truncate(state: State, kind: 'truncate' | 'reset', to: Offset, effects: Effect[]): void {
  assert(kind === 'reset' || to < state.log.logEndOffset, `truncating to ${to} removes nothing`)
  if (kind === 'truncate') markReached('a follower truncates its log')
  if (kind === 'reset') markReached('a follower empties its log')
  state.truncating = kind
  if (kind === 'reset') state.pendingResets++
  effects.push({ kind, to, belowHighWatermark: to < state.highWatermark })
}

/**
 * Empties a log so that it is replicated again from the start. No committed data is lost, because the leader has all
 * the records or has compacted them.
 */
function copyAgain(state: State, from: Offset, effects: Effect[]): void {
  markReached('a follower has missed tombstones')
  state.truncating = 'reset'
  state.pendingResets++
  effects.push({ kind: 'reset', to: from, belowHighWatermark: false })
}

/**
 * Updates the state after a truncation. The log may end slightly below the requested offset, because only whole batches
 * are removed.
 */
export function logTruncated(state: State, effects: Effect[]): void {
  const { log, flushed } = state
  // After a reset, the new log start must also be flushed before the follower acknowledges anything.
  assert(state.role.kind !== 'leader', 'a leader must never truncate its log')
  const wasReset = state.truncating === 'reset'
  state.truncating = undefined
  flushed.truncatedTo(wasReset ? 0 : log.logEndOffset)
  state.highWatermark = Math.max(log.logStartOffset, Math.min(state.highWatermark, heldEndOffset(state)))
  effects.push({ kind: 'fetch' })
}

/** Raises the high watermark and the log start to the leader's values, capped at the records that this replica has. */
export function applyLeaderOffsets(state: State, role: Follower, effects: Effect[]): void {
  raiseHighWatermark(state, Math.min(role.leaderHighWatermark, heldEndOffset(state)), effects)
  const start = Math.min(role.leaderLogStartOffset, state.highWatermark)
  if (start > state.log.logStartOffset) effects.push({ kind: 'deleteTo', to: start })
}
