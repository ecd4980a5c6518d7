/**
 * Handles Fetch and FetchSnapshot requests. Only the leader serves them. Other replicas respond with the current
 * leader, if known.
 */
import { unreachable } from '../lib/common/assert.ts'
import type { Offset } from '../lib/common/ids.ts'
import { hasCommittedInEpoch, progressOf } from './leader.ts'
import type { FetchRequest, FetchResult, FetchSnapshotRequest, FetchSnapshotResult } from './messages.ts'
import type { ReplicaKey } from './replica.ts'
import type { Leader, Progress } from './roles.ts'
import { becomeUnattached, knownLeader, send, type State } from './state.ts'

/**
 * Handles a Fetch request. A leader adopts a higher epoch even from an observer, which ignores leaders of lower epochs
 * and would otherwise be stuck after the voters were restored from backups. An observer never raises its own epoch, so
 * it can cause only one election.
 */
export function handleFetchRequest(state: State, from: ReplicaKey, request: FetchRequest): void {
  if (state.role.kind === 'leader' && request.epoch > state.epoch) becomeUnattached(state, request.epoch)
  const role = leaderInEpoch(state, request.epoch)
  if (role === undefined) respond(state, from, request, { kind: 'notLeader' })
  else serveFetch(state, role, from, request)
}

function serveFetch(state: State, role: Leader, from: ReplicaKey, request: FetchRequest): void {
  const progress = progressOf(role, from)
  progress.silentTicks = 0
  progress.pendingFetch = undefined
  const divergence = state.log.divergence(request.position)
  switch (divergence.kind) {
    case 'none':
      // The replica has durably stored the log up to this offset. The offset may decrease if the replica has lost its
      // disk.
      progress.fetchOffset = request.position.offset
      progress.pendingFetch = {
        position: request.position,
        highWatermark: request.highWatermark,
        ticks: state.options.fetchWaitTicks,
      }
      return
    case 'diverging':
      // The end of a diverging log acknowledges nothing, so it does not update `fetchOffset`. The follower gets no high
      // watermark before it has truncated.
      respond(state, from, request, {
        kind: 'diverging',
        epoch: divergence.end.epoch,
        endOffset: divergence.end.offset,
      })
      return
    case 'snapshot':
      respond(state, from, request, { kind: 'snapshot', snapshot: divergence.snapshot })
      return
    default:
      unreachable(divergence)
  }
}

/**
 * Completes the waiting fetches that have new entries or a new high watermark. Once one fetch has waited long enough,
 * the others are completed too, so that an idle leader wakes up once for all its followers.
 */
export function completeFetches(state: State, role: Leader): void {
  const replicas = [...role.voters.values(), ...role.observers.values()]
  const wait = replicas.some(({ pendingFetch }) => (pendingFetch?.ticks ?? Infinity) <= 0) ? 'over' : 'lasts'
  for (const progress of replicas) completeFetch(state, role, progress, wait)
}

function completeFetch(state: State, role: Leader, progress: Progress, wait: 'over' | 'lasts'): void {
  const { pendingFetch } = progress
  if (pendingFetch === undefined) return
  const { position } = pendingFetch
  const highWatermark = hasCommittedInEpoch(state, role) ? state.log.highWatermark : undefined
  // A follower can apply the high watermark only up to the end of its own log.
  const hasNews =
    position.offset < state.log.endOffset || Math.min(highWatermark ?? 0, position.offset) > pendingFetch.highWatermark
  if (!hasNews && wait === 'lasts') return
  progress.pendingFetch = undefined
  const result = entriesFrom(state, position.offset, highWatermark)
  send(state, progress.key, { type: 'fetchResponse', epoch: state.epoch, leader: state.self, position, result })
}

function entriesFrom(state: State, from: Offset, highWatermark: Offset | undefined): FetchResult {
  const to = Math.min(state.log.endOffset, from + state.options.maxFetchEntries)
  // The log start may have passed `from` while the fetch waited. The response is then empty, and the next fetch gets
  // the snapshot.
  const entries = from < state.log.startOffset ? state.log.entries(from, from) : state.log.entries(from, to)
  return { kind: 'entries', entries, highWatermark, logEndOffset: state.log.endOffset }
}

/** Handles a FetchSnapshot request. The driver attaches the bytes. */
export function handleFetchSnapshotRequest(state: State, from: ReplicaKey, request: FetchSnapshotRequest): void {
  const role = leaderInEpoch(state, request.epoch)
  if (role === undefined) {
    respondWithSnapshot(state, from, request, { kind: 'notLeader' })
    return
  }
  progressOf(role, from).silentTicks = 0
  const newest = state.log.snapshot
  const held = newest?.endOffset === request.snapshot.endOffset && newest.epoch === request.snapshot.epoch
  const voterSet = held ? state.log.voterSetAt(newest.endOffset) : undefined
  respondWithSnapshot(
    state,
    from,
    request,
    voterSet === undefined ? { kind: 'notFound' } : { kind: 'chunk', voterSet, sizeBytes: 0, last: false },
  )
}

function leaderInEpoch(state: State, epoch: number): Leader | undefined {
  return state.role.kind === 'leader' && epoch === state.epoch ? state.role : undefined
}

function respond(state: State, to: ReplicaKey, request: FetchRequest, result: FetchResult): void {
  send(state, to, {
    type: 'fetchResponse',
    epoch: state.epoch,
    leader: knownLeader(state),
    position: request.position,
    result,
  })
}

function respondWithSnapshot(
  state: State,
  to: ReplicaKey,
  request: FetchSnapshotRequest,
  result: FetchSnapshotResult,
): void {
  const { snapshot, bytePosition } = request
  send(state, to, {
    type: 'fetchSnapshotResponse',
    epoch: state.epoch,
    leader: knownLeader(state),
    snapshot,
    bytePosition,
    result,
  })
}
