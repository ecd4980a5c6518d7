/**
 * The state machine of a share partition on the partition's leader: which member holds which records, how often they
 * were delivered, and which are finished.
 *
 * Changes take effect immediately, and are never undone. The broker stores `progress()` whenever `version` has changed,
 * and confirms an acknowledgement only after that write. Acquisitions are not stored, so a new leader delivers
 * unacknowledged records again.
 */
import { assert, unreachable } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Offset } from '../../../../common/ids.ts'
import type { AcknowledgeType, FailureKind, UnacceptedCounts } from '../../../../common/share-groups.ts'
import { appendBatch, deliveryStates, lengthOf } from '../state/share-state.ts'
import type { OffsetRange, ShareProgress, StateBatch } from '../state/share-state.ts'
import { type AcquireRequest, type Acquisition, type DeliveryRules, planAcquisition } from './acquisition.ts'
import { type DeliveryRange, DeliveryRanges, type Lock } from './ranges.ts'

const { available, acquired, acknowledged, archiving, archived } = deliveryStates

/** A member's acknowledgement of consecutive offsets. */
export interface Acknowledgement extends OffsetRange {
  readonly type: AcknowledgeType
  /** The member's reason for rejecting or releasing the records. */
  readonly reason?: string | undefined
  /** The delivery count of the acknowledged attempt, if the member sent it. It must match the member's current lock. */
  readonly deliveryCount?: number | undefined
}

/** An attempt that did not succeed. */
export interface FailedAttempt {
  readonly kind: FailureKind
  readonly offset: Offset
  readonly deliveryCount: number
  /** True if the member was processing other records too. */
  readonly isShared: boolean
  readonly reason: string | undefined
}

/** Receives the end of each attempt, for diagnosis. */
export interface AttemptListener {
  accepted(durationMs: Millis, nowMs: Millis): void
  failed(attempt: FailedAttempt): void
}

/** Why an acknowledgement was refused. */
export interface Refusal {
  readonly error: ErrorName
  readonly message: string
}

/** Records that will not be delivered again, and whose dead letters have not been written yet. */
export interface ArchivingRange extends OffsetRange {
  readonly deliveryCount: number
  readonly reason: string
}

/** The reasons in dead letters start with Kafka's sentences, which tools may match. */
const rejectedReason = 'Offset rejected by client.'
const exhaustedReason = 'Offset delivery count exceeded the threshold.'

const abandonedReasons = {
  disconnected: 'The session of the last consumer ended.',
  lockExpired: 'The lock of the last consumer expired.',
} as const

/**
 * A record whose `excusedCount` reaches this limit is suspected of crashing its consumers, and is only delivered to a
 * member that has no other records. One attempt is not enough, because every killed worker would then make the group
 * process records one at a time.
 */
const maxExcusedAttempts = 2

const noAcquisition: Acquisition = { acquired: [], skipped: [], isIsolated: false }

/** The delivery state of one share partition. */
export class DeliveryState {
  readonly #ranges: DeliveryRanges
  readonly #listener: AttemptListener | undefined
  #counts: UnacceptedCounts
  #version = 0

  /** `stored.startOffset` must not be -1. */
  constructor(
    { startOffset, stateBatches, deadLettered, discarded, expired }: ShareProgress,
    listener?: AttemptListener,
  ) {
    this.#listener = listener
    this.#ranges = new DeliveryRanges(startOffset)
    this.#counts = { deadLettered, discarded, expired }
    for (const { deliveryState, deliveryCount, excusedCount, ...offsets } of stateBatches)
      this.#ranges.update(offsets, (range) => ({ ...range, deliveryState, deliveryCount, excusedCount }))
  }

  /** Increases whenever the result of `progress` may have changed. */
  get version(): number {
    return this.#version
  }

  /** The first offset that has never been delivered, and above which no offset has been delivered. */
  get endOffset(): Offset {
    return this.#ranges.endOffset
  }

  /** The time at which the next lock expires, or undefined if no record is acquired. */
  get nextExpiryMs(): Millis | undefined {
    const earliest = this.#ranges.list.reduce((min, { lock }) => Math.min(min, lock?.deadlineMs ?? min), Infinity)
    return earliest === Infinity ? undefined : earliest
  }

  /** The ranges that members hold. */
  get heldRanges(): readonly (DeliveryRange & { readonly lock: Lock })[] {
    return this.#ranges.list.filter((range): range is DeliveryRange & { lock: Lock } => range.lock !== undefined)
  }

  /**
   * Whether an available record is suspected of crashing its consumers. Until that record is acquired, fetches with
   * `isShared` get no records.
   */
  get hasSuspect(): boolean {
    return this.#ranges.list.some(
      ({ deliveryState, excusedCount }) => excusedCount >= maxExcusedAttempts && deliveryState === available,
    )
  }

  /** Returns the state to store. An acquired record is stored as it was before its current delivery. */
  progress(): ShareProgress {
    const stateBatches: StateBatch[] = []
    for (const { firstOffset, lastOffset, lock, excusedCount, ...range } of this.#ranges.list) {
      const deliveryState = lock === undefined ? range.deliveryState : available
      const deliveryCount = range.deliveryCount - (lock === undefined ? 0 : 1)
      if (deliveryState !== available || deliveryCount > 0)
        appendBatch(stateBatches, { firstOffset, lastOffset, deliveryState, deliveryCount, excusedCount })
    }
    return { startOffset: this.#ranges.startOffset, stateBatches, ...this.#counts }
  }

  /** Returns the offset from which the next fetch must read, or undefined if no further record may be acquired. */
  nextFetchOffset({ maxLocks }: DeliveryRules): Offset | undefined {
    const { list, startOffset, endOffset } = this.#ranges
    const released = list.find(({ deliveryState }) => deliveryState === available)
    return released?.firstOffset ?? (endOffset - startOffset < maxLocks ? endOffset : undefined)
  }

  /** Acquires records for a member. */
  acquire(memberId: string, request: AcquireRequest, rules: DeliveryRules, nowMs: Millis): Acquisition {
    const { isShared } = request
    if (isShared && this.hasSuspect) return noAcquisition
    const plan = planAcquisition(this.#ranges, request, rules)
    const lock = { memberId, acquiredMs: nowMs, deadlineMs: nowMs + rules.lockDurationMs, isShared }
    for (const { deliveryCount, ...offsets } of plan.acquired)
      this.#ranges.update(offsets, (range) => ({ ...range, deliveryState: acquired, deliveryCount, lock }))
    for (const offsets of plan.skipped) this.#ranges.update(offsets, (range) => finished(range, archived))
    if (plan.skipped.length > 0) this.#version++
    return plan
  }

  /** Applies all acknowledgements, or none if one of them is refused. They must be in ascending order. */
  acknowledge(
    memberId: string,
    acks: readonly Acknowledgement[],
    rules: DeliveryRules,
    nowMs: Millis,
  ): Refusal | undefined {
    for (const [index, ack] of acks.entries()) {
      const refusal = this.#check(memberId, ack, acks[index - 1], rules)
      if (refusal !== undefined) return refusal
    }
    for (const ack of acks) this.#ranges.update(ack, (range) => this.#afterAcknowledgement(range, ack, rules, nowMs))
    if (acks.some(({ type }) => type !== 'renew')) this.#version++
    return undefined
  }

  #check(
    memberId: string,
    ack: Acknowledgement,
    previous: OffsetRange | undefined,
    rules: DeliveryRules,
  ): Refusal | undefined {
    const error = 'INVALID_RECORD_STATE'
    const notAcquired = { error, message: 'The offset cannot be acknowledged. The offset is not acquired.' } as const
    const { deliveryCount } = ack
    if (deliveryCount !== undefined && ack.firstOffset < this.#ranges.startOffset) return notAcquired
    // As in Kafka, other offsets below the start offset are ignored: they are finished, or retention has removed them.
    if (ack.lastOffset < this.#ranges.startOffset) return undefined
    if (ack.lastOffset >= this.#ranges.endOffset)
      return { error: 'INVALID_REQUEST', message: `Offset ${ack.lastOffset} has not been delivered by this leader.` }
    if (ack.type === 'renew' && !rules.allowsRenewal)
      return { error, message: 'Locks cannot be renewed, because share.renew.acknowledge.enable is false.' }
    const isRepeated = previous !== undefined && previous.lastOffset >= ack.firstOffset
    const isHeld = (range: DeliveryRange): boolean =>
      range.lock?.memberId === memberId && (deliveryCount ?? range.deliveryCount) === range.deliveryCount
    return isRepeated || !this.#ranges.overlapping(ack).every(isHeld) ? notAcquired : undefined
  }

  #afterAcknowledgement(
    range: DeliveryRange,
    ack: Acknowledgement,
    rules: DeliveryRules,
    nowMs: Millis,
  ): DeliveryRange {
    const { type, reason } = ack
    const { lock } = range
    assert(lock !== undefined, 'only acquired records are acknowledged')
    switch (type) {
      case 'accept':
        this.#listener?.accepted(nowMs - lock.acquiredMs, nowMs)
        return finished(range, acknowledged)
      case 'gap':
        return finished(range, archived)
      case 'release':
        this.#reportFailure('released', range, reason)
        return released(range, range.deliveryCount - range.excusedCount, rules, reason)
      case 'reject':
        this.#reportFailure('rejected', range, reason)
        return givenUp(range, rejectedReason, reason)
      case 'renew':
        return { ...range, lock: { ...lock, deadlineMs: nowMs + rules.lockDurationMs } }
      default:
        return unreachable(type)
    }
  }

  #reportFailure(kind: FailureKind, { firstOffset, deliveryCount, lock }: DeliveryRange, reason?: string): void {
    this.#listener?.failed({ kind, offset: firstOffset, deliveryCount, isShared: lock?.isShared === true, reason })
  }

  /** Releases the records of a member whose share session has ended. */
  releaseMember(memberId: string, rules: DeliveryRules): void {
    this.#abandon((lock) => lock.memberId === memberId, rules, 'disconnected')
  }

  /** Releases the records whose locks have expired. */
  expireLocks(rules: DeliveryRules, nowMs: Millis): void {
    this.#abandon((lock) => lock.deadlineMs <= nowMs, rules, 'lockExpired')
  }

  #abandon(isAffected: (lock: Lock) => boolean, rules: DeliveryRules, kind: keyof typeof abandonedReasons): void {
    const isAbandoned = ({ lock }: DeliveryRange): boolean => lock !== undefined && isAffected(lock)
    if (!this.#ranges.list.some(isAbandoned)) return
    this.#ranges.updateAll((range) => {
      if (!isAbandoned(range)) return range
      this.#reportFailure(kind, range)
      if (range.lock?.isShared === true)
        return { ...range, deliveryState: available, lock: undefined, excusedCount: range.excusedCount + 1 }
      // The member was not processing other records, so all attempts count against the limit, including excused ones.
      return released(range, range.deliveryCount, rules, abandonedReasons[kind])
    })
    this.#version++
  }

  /** Drops the offsets that retention or DeleteRecords has removed. Returns how many of them were not finished. */
  advanceToLogStart(logStartOffset: Offset): number {
    if (logStartOffset <= this.#ranges.startOffset) return 0
    const expired = this.#ranges.dropBelow(logStartOffset)
    this.#counts = { ...this.#counts, expired: this.#counts.expired + expired }
    this.#version++
    return expired
  }

  /** Returns the records that wait for their dead letters. */
  archivingRanges({ deliveryLimit }: DeliveryRules): readonly ArchivingRange[] {
    return this.#ranges.list
      .filter(({ deliveryState }) => deliveryState === archiving)
      .map(({ firstOffset, lastOffset, deliveryCount, reason }) => ({
        firstOffset,
        lastOffset,
        deliveryCount,
        reason: reason ?? (deliveryCount >= deliveryLimit ? exhaustedReason : rejectedReason),
      }))
  }

  /** Archives offsets from `archivingRanges`, and adds them to a count. Returns how many were still waiting. */
  archive(offsets: OffsetRange, outcome: keyof UnacceptedCounts): number {
    const before = this.#counts[outcome]
    this.#ranges.update(offsets, (range) => {
      if (range.deliveryState !== archiving) return range
      this.#counts = { ...this.#counts, [outcome]: this.#counts[outcome] + lengthOf(range) }
      return finished(range, archived)
    })
    this.#version++
    return this.#counts[outcome] - before
  }
}

function finished(range: DeliveryRange, deliveryState: number): DeliveryRange {
  return { ...range, deliveryState, lock: undefined }
}

function released(
  range: DeliveryRange,
  attempts: number,
  rules: DeliveryRules,
  detail: string | undefined,
): DeliveryRange {
  if (attempts >= rules.deliveryLimit) return givenUp(range, exhaustedReason, detail)
  return { ...range, deliveryState: available, lock: undefined }
}

function givenUp(range: DeliveryRange, reason: string, detail: string | undefined): DeliveryRange {
  return {
    ...range,
    deliveryState: archiving,
    lock: undefined,
    reason: detail === undefined ? reason : `${reason} ${detail}`,
  }
}
