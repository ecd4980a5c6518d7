/** The leader role: tracks the progress of followers, and maintains the ISR and the high watermark. */
import { assert } from '../../common/assert.ts'
import type { BrokerEpoch, Millis, NodeId, Offset } from '../../common/ids.ts'
import { compare } from './divergence.ts'
import type { FetchPosition, FetchResult } from './fetch-messages.ts'
import {
  initialProgress,
  isCaughtUp,
  recordFetch,
  recordGrowth,
  updateCaughtUp,
  type FollowerProgress,
} from './follower-progress.ts'
import { maximalIsr, proposalOf, refused, type IsrMember, type IsrProposal } from './isr.ts'
import { isKeptOut, joiningLagOf, removableEarly } from './slow-followers.ts'
import { heldEndOffset, raiseHighWatermark, type Assignment, type Effect, type Leader, type State } from './state.ts'

/**
 * Becomes the leader. The log has all acknowledged records, but the offsets of the followers are unknown until they
 * fetch.
 */
export function becomeLeader(state: State, assignment: Assignment, now: Millis, effects: Effect[]): void {
  const { isr, partitionEpoch, leaderEpoch } = assignment
  assert((state.log.epochs.latest ?? -1) <= leaderEpoch, 'a leader must not have records of a later epoch')
  const role: Leader = {
    kind: 'leader',
    leaderEpoch,
    epochStartOffset: state.log.logEndOffset,
    followers: new Map(),
    isr: { kind: 'committed', isr, partitionEpoch },
    isrChangedAt: -Infinity,
    lowWatermark: -1,
  }
  state.role = role
  updateFollowers(state, role, assignment, now)
  effects.push({ kind: 'role', role: 'leader', leaderEpoch }, { kind: 'serve' })
  updateCommitted(state, role, now, effects)
}

/** Applies a metadata change within a leader epoch. Its ISR takes effect, and pending ISR requests become invalid. */
export function updateAssignment(
  state: State,
  role: Leader,
  assignment: Assignment,
  now: Millis,
  effects: Effect[],
): void {
  const { isr, partitionEpoch } = assignment
  assert(assignment.leaderEpoch === role.leaderEpoch, 'a new leader epoch needs a new role')
  if (partitionEpoch > role.isr.partitionEpoch) {
    // Back off before retrying a rejected request.
    role.isrChangedAt = role.isr.kind === 'withdrawing' ? now : -Infinity
    role.isr = { kind: 'committed', isr, partitionEpoch }
  }
  updateFollowers(state, role, assignment, now)
  effects.push({ kind: 'serve' })
  updateCommitted(state, role, now, effects)
}

function updateFollowers(state: State, role: Leader, { replicas, isr }: Assignment, now: Millis): void {
  assert(isr.includes(state.self), 'the leader must be in the ISR')
  for (const id of role.followers.keys()) if (!replicas.includes(id)) role.followers.delete(id)
  for (const id of replicas) {
    if (id !== state.self && !role.followers.has(id))
      role.followers.set(id, initialProgress(id, isr.includes(id), state.log.storedEndOffset, now))
  }
}

/** Called when more records have been stored or flushed on the leader. */
export function logGrew(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  for (const progress of role.followers.values()) recordGrowth(progress, state.log.storedEndOffset, now)
  effects.push({ kind: 'serve' })
  offsetsRose(state, role, now, effects)
}

/**
 * Called when a write has failed and the log was truncated. Records that followers have above its end have diverged.
 */
export function logShrank(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  const { logEndOffset, storedEndOffset } = state.log
  for (const progress of role.followers.values()) {
    progress.heldEndOffset = Math.min(progress.heldEndOffset, logEndOffset)
    if (progress.mark !== undefined)
      progress.mark = { endOffset: Math.min(progress.mark.endOffset, storedEndOffset), at: progress.mark.at }
  }
  effects.push({ kind: 'serve' })
  updateCommitted(state, role, now, effects)
}

/** Called when retention or DeleteRecords has raised the log start. */
export function logStartRose(state: State, role: Leader, effects: Effect[]): void {
  effects.push({ kind: 'serve' })
  maybeRaiseLowWatermark(state, role, effects)
}

/** Detects lagging followers, and retries a request to the controller that got no response. */
export function tickLeader(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  updateCommitted(state, role, now, effects)
  if (role.isr.kind === 'committed' || now - role.isrChangedAt < state.options.isrRetryMs) return
  role.isrChangedAt = now
  effects.push({ kind: 'isr' })
}

/**
 * Handles a follower's fetch. Its position is accepted only if it is for this leader epoch, comes from the current
 * broker epoch, and the follower's log is a prefix of the leader's.
 */
export function updateFollower(
  state: State,
  role: Leader,
  from: NodeId,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
  now: Millis,
  effects: Effect[],
): void {
  if (checkPosition(state, role, from, brokerEpoch, position) !== 'agrees') return
  const progress = role.followers.get(from)
  assert(progress !== undefined, 'a replica whose fetch position was accepted must be a follower')
  recordFetch(progress, brokerEpoch, position, state.log.storedEndOffset, now)
  updateCommitted(state, role, now, effects)
}

/**
 * Returns a follower's progress if `brokerEpoch` and the leader and partition epochs of `position` are still the ones
 * that the leader has recorded for it. A stream may continue only from such a position.
 */
export function streamProgress(
  state: State,
  role: Leader,
  from: NodeId,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
): FollowerProgress | undefined {
  const progress = role.followers.get(from)
  const isCurrent =
    position.leaderEpoch === role.leaderEpoch &&
    progress?.brokerEpoch === brokerEpoch &&
    progress.partitionEpoch === position.partitionEpoch &&
    brokerEpoch >= (state.cluster.brokers.get(from)?.brokerEpoch ?? -1)
  return isCurrent ? progress : undefined
}

/** Whether the leader may push its records to a follower, starting at `position`. */
export function mayStream(
  state: State,
  role: Leader,
  from: NodeId,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
): boolean {
  return (
    checkPosition(state, role, from, brokerEpoch, position) === 'agrees' &&
    streamProgress(state, role, from, brokerEpoch, position) !== undefined
  )
}

/**
 * Handles an acknowledgement in a stream. The logs need not be compared, because they agreed when the stream was
 * opened, and the follower has since appended only what this leader has stored in this epoch.
 */
export function followerHolds(
  state: State,
  role: Leader,
  progress: FollowerProgress,
  heldEnd: Offset,
  now: Millis,
  effects: Effect[],
): void {
  const { storedEndOffset } = state.log
  assert(heldEnd <= storedEndOffset, 'a follower cannot hold records that were not pushed')
  if (heldEnd > progress.heldEndOffset) progress.advancedAt = now
  progress.heldEndOffset = Math.max(progress.heldEndOffset, heldEnd)
  updateCaughtUp(progress, storedEndOffset, now)
  offsetsRose(state, role, now, effects)
}

/**
 * Returns the response for a follower at `position`, or undefined while there is nothing new. In a `records` result,
 * `endOffset` is the upper limit of what may be sent.
 */
export function responseFor(
  state: State,
  role: Leader,
  from: NodeId,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
): FetchResult | undefined {
  const check = checkPosition(state, role, from, brokerEpoch, position)
  if (check === 'wait') return undefined
  if (check !== 'agrees') return check
  const { log, highWatermark } = state
  // Never send records that are not stored here yet, because they may still be lost and their offsets reused in this
  // epoch.
  const endOffset = Math.max(position.fetchOffset, log.storedEndOffset)
  const isUpToDate = position.highWatermark >= highWatermark && position.logStartOffset >= log.logStartOffset
  if (endOffset === position.fetchOffset && isUpToDate) return undefined
  return { kind: 'records', endOffset, highWatermark, logStartOffset: log.logStartOffset }
}

type PositionCheck = 'agrees' | 'wait' | Exclude<FetchResult, { kind: 'records' }>

function checkPosition(
  state: State,
  role: Leader,
  from: NodeId,
  brokerEpoch: BrokerEpoch,
  position: FetchPosition,
): PositionCheck {
  const { leaderEpoch, fetchOffset, lastFetchedEpoch } = position
  if (leaderEpoch < role.leaderEpoch) return { kind: 'refused', error: 'FENCED_LEADER_EPOCH' }
  if (brokerEpoch < registeredEpoch(state, from)) return { kind: 'refused', error: 'STALE_BROKER_EPOCH' }
  // The follower has newer metadata than this node.
  if (leaderEpoch > role.leaderEpoch || !role.followers.has(from)) return 'wait'
  const { logStartOffset, logEndOffset, purgedTo } = state.log
  if (fetchOffset < logStartOffset || (lastFetchedEpoch < 0 && fetchOffset > logEndOffset))
    return { kind: 'outOfRange', logStartOffset }
  const comparison = compare(state.log, position)
  if (comparison === 'agrees') {
    const isCopying = lastFetchedEpoch < 0 || role.followers.get(from)?.emptyInEpoch === brokerEpoch
    // If the follower's log ends before tombstones or markers that compaction has removed here, the follower would keep
    // deleted values and aborted records. It must start over, unless it is already copying this log from the start.
    return fetchOffset >= purgedTo || isCopying || state.options.isRestoring === true
      ? 'agrees'
      : { kind: 'outOfRange', logStartOffset, missedTombstones: true }
  }
  // The logs may have diverged before the leader's log start, so the follower restarts there with an empty log.
  return comparison === 'incomparable' ? { kind: 'outOfRange', logStartOffset } : { kind: 'diverging', ...comparison }
}

function registeredEpoch({ cluster }: State, id: NodeId): BrokerEpoch {
  return cluster.brokers.get(id)?.brokerEpoch ?? -1
}

/**
 * Reacts to a higher end offset of the leader or a follower. In the steady state, that can only move the high
 * watermark: no replica is left to join the ISR, and the log start is settled. Ticks detect a follower that lags.
 */
function offsetsRose(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  const isSteady =
    role.isr.kind === 'committed' &&
    role.isr.isr.length > role.followers.size &&
    state.highWatermark >= role.epochStartOffset &&
    role.lowWatermark >= state.flushed.startOffset
  if (isSteady) maybeAdvanceHighWatermark(state, role, now, effects)
  else updateCommitted(state, role, now, effects)
}

/** Updates the ISR, the high watermark and the low watermark. */
function updateCommitted(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  if (role.isr.kind === 'committed' && now - role.isrChangedAt >= state.options.isrRetryMs)
    maybeChangeIsr(state, role, now, effects)
  maybeAdvanceHighWatermark(state, role, now, effects)
  maybeAdoptLogStart(state, role, effects)
  maybeRaiseLowWatermark(state, role, effects)
}

/**
 * Raises the log start offset to the highest one among the in-sync followers. This completes a deletion by an earlier
 * leader that reached a follower but not this replica. That follower may be elected at any time, so the records would
 * otherwise disappear and reappear with every election.
 */
function maybeAdoptLogStart({ log, highWatermark }: State, role: Leader, effects: Effect[]): void {
  let highest = 0
  for (const id of role.isr.isr) highest = Math.max(highest, role.followers.get(id)?.logStartOffset ?? 0)
  const to = Math.min(highest, highWatermark, role.epochStartOffset)
  if (to > log.logStartOffset) effects.push({ kind: 'deleteTo', to }, { kind: 'serve' })
}

function maybeRaiseLowWatermark({ self, flushed }: State, role: Leader, effects: Effect[]): void {
  let to = flushed.startOffset
  if (role.lowWatermark >= to) return
  for (const id of maximalIsr(role.isr))
    if (id !== self) to = Math.min(to, role.followers.get(id)?.logStartOffset ?? -1)
  if (to <= role.lowWatermark) return
  role.lowWatermark = to
  effects.push({ kind: 'lowWatermark', lowWatermark: to })
}

function maybeChangeIsr(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  const { isr, partitionEpoch } = role.isr
  assert(role.isr.kind === 'committed', 'only one ISR change may be pending')
  const { lagMs } = state.options
  const added: IsrMember[] = []
  const removed: NodeId[] = []
  const slow = removableEarly(state, role, now)
  for (const progress of role.followers.values()) {
    if (!isr.includes(progress.id)) {
      if (canJoinIsr(state, role, progress)) added.push({ id: progress.id, brokerEpoch: progress.brokerEpoch })
    } else if (slow.includes(progress.id) || !isCaughtUp(progress, state.log.storedEndOffset, now, lagMs))
      removed.push(progress.id)
  }
  // Only one change is pending at a time. A shrink comes first, because lagging members delay acknowledgements.
  if (removed.length > 0) role.isr = { kind: 'pendingShrink', isr, partitionEpoch, removed }
  else if (added.length > 0) role.isr = { kind: 'pendingExpand', isr, partitionEpoch, added }
  else return
  role.isrChangedAt = now
  effects.push({ kind: 'isr' })
}

/**
 * Whether a follower holds everything that may have been acknowledged: up to the high watermark, and to the start of
 * this epoch (KAFKA-7128). It must also have deleted the records whose deletion may have been acknowledged.
 */
function canJoinIsr(state: State, role: Leader, progress: FollowerProgress): boolean {
  return (
    isEligible(state, progress) &&
    Math.max(progress.logStartOffset, 0) >= state.log.logStartOffset &&
    progress.heldEndOffset >= state.highWatermark &&
    progress.heldEndOffset >= epochStart(state, role) &&
    !isKeptOut(state, role, progress.id)
  )
}

/** After a failed write, the log may end below the offset at which the epoch began. */
function epochStart({ log }: State, role: Leader): Offset {
  return Math.min(role.epochStartOffset, log.logEndOffset)
}

/**
 * Whether the follower's broker is unfenced, and its current process has fetched since the partition last changed
 * (KIP-841, KIP-903).
 */
function isEligible(state: State, { id, brokerEpoch, partitionEpoch }: FollowerProgress): boolean {
  const broker = state.cluster.brokers.get(id)
  return (
    broker !== undefined &&
    !broker.fenced &&
    broker.brokerEpoch === brokerEpoch &&
    partitionEpoch >= state.partitionEpoch
  )
}

/**
 * Advances the high watermark to the lowest offset among all replicas that may be in the ISR. It does not advance while
 * the committed ISR is smaller than `min.insync.replicas` (KIP-966). A pending expansion does not satisfy that minimum,
 * because it may be rejected. The high watermark also waits for a replica that is about to join, which under constant
 * load would otherwise always be slightly behind and never join.
 */
function maybeAdvanceHighWatermark(state: State, role: Leader, now: Millis, effects: Effect[]): void {
  if (isUnderMinIsr(state, role)) return
  const isr = maximalIsr(role.isr)
  let offset: Offset = heldEndOffset(state)
  for (const progress of role.followers.values()) {
    const counts = isr.includes(progress.id) || isJoining(state, role, progress, now)
    if (counts) offset = Math.min(offset, progress.heldEndOffset)
  }
  for (const id of isr) if (id !== state.self && !role.followers.has(id)) return
  assert(offset <= state.log.storedEndOffset, 'only records that the leader has stored may be committed')
  raiseHighWatermark(state, offset, effects)
}

function isJoining(state: State, role: Leader, progress: FollowerProgress, now: Millis): boolean {
  return (
    isEligible(state, progress) &&
    isCaughtUp(progress, state.log.storedEndOffset, now, joiningLagOf(state)) &&
    !isKeptOut(state, role, progress.id)
  )
}

/** Whether the ISR is smaller than `min.insync.replicas`. */
export function isUnderMinIsr({ options, establishedReplicas }: State, role: Leader): boolean {
  return role.isr.isr.length < Math.min(options.minInSyncReplicas, establishedReplicas)
}

/** Whether the high watermark has reached every offset that earlier leaders may have exposed to clients (KIP-207). */
export function isEndKnown(state: State, role: Leader): boolean {
  return state.highWatermark >= epochStart(state, role)
}

/**
 * Whether ticks have no effect: no ISR change is pending, no member is slow or can start lagging, and no replica is
 * about to join.
 */
export function isSettled(state: State, role: Leader): boolean {
  if (role.isr.kind !== 'committed') return false
  for (const progress of role.followers.values()) {
    const isMember = role.isr.isr.includes(progress.id)
    if (isMember && state.options.standingOf?.(progress.id) === 'slow') return false
    if (isMember ? progress.heldEndOffset < state.log.storedEndOffset : isEligible(state, progress)) return false
  }
  return true
}

/** The request for the controller, if any. */
export function isrProposal(role: Leader): IsrProposal | undefined {
  return proposalOf(role.isr, role.leaderEpoch, (id) => role.followers.get(id)?.brokerEpoch ?? -1)
}

/** Handles the controller's rejection of a proposal. Rejections of outdated proposals are ignored. */
export function isrRefused(state: State, role: Leader, proposal: IsrProposal, now: Millis, effects: Effect[]): void {
  if (proposal.leaderEpoch !== role.leaderEpoch || proposal.partitionEpoch !== role.isr.partitionEpoch) return
  const before = role.isr.kind
  role.isr = refused(role.isr)
  if (role.isr.kind === before) return
  role.isrChangedAt = now
  if (role.isr.kind === 'withdrawing') effects.push({ kind: 'isr' })
  updateCommitted(state, role, now, effects)
}
