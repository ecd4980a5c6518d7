/**
 * The state machine of a share partition on the partition's leader: which member holds which records, how often they
 * were delivered, and which are finished.
 *
 * Changes take effect immediately, and are never undone. The broker stores `progress()` whenever `version` has changed,
 * and confirms an acknowledgement only after that write. Acquisitions are not stored, so a new leader delivers
 * unacknowledged records again.
 */
import { unreachable } from '../../../../common/assert.ts'
import type { ErrorName } from '../../../../common/errors.ts'
import type { Millis, Offset } from '../../../../common/ids.ts'
import type { AcknowledgeType, UnacceptedCounts } from '../../../../common/share-groups.ts'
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

/** The delivery state of one share partition. */
export class DeliveryState {
  readonly #ranges: DeliveryRanges
  #counts: UnacceptedCounts
  #version = 0

  /** `stored.startOffset` must not be -1. */
  constructor({ startOffset, stateBatches, deadLettered, discarded, expired }: ShareProgress) {
    this.#ranges = new DeliveryRanges(startOffset)
    this.#counts = { deadLettered, discarded, expired }
    for (const { deliveryState, deliveryCount, ...offsets } of stateBatches)
      this.#ranges.update(offsets, (range) => ({ ...range, deliveryState, deliveryCount }))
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

  /** Returns the state to store. An acquired record is stored as it was before its current delivery. */
  progress(): ShareProgress {
    const stateBatches: StateBatch[] = []
    for (const { firstOffset, lastOffset, lock, ...range } of this.#ranges.list) {
      const deliveryState = lock === undefined ? range.deliveryState : available
      const deliveryCount = range.deliveryCount - (lock === undefined ? 0 : 1)
      if (deliveryState !== available || deliveryCount > 0)
        appendBatch(stateBatches, { firstOffset, lastOffset, deliveryState, deliveryCount })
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
    const plan = planAcquisition(this.#ranges, request, rules)
    const lock = { memberId, deadlineMs: nowMs + rules.lockDurationMs }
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
    const renewed = { memberId, deadlineMs: nowMs + rules.lockDurationMs }
    for (const ack of acks) this.#ranges.update(ack, (range) => afterAcknowledgement(range, ack, rules, renewed))
    if (acks.some(({ type }) => type !== 'renew')) this.#version++
    return undefined
  }

  #check(
    memberId: string,
    ack: Acknowledgement,
    previous: OffsetRange | undefined,
    rules: DeliveryRules,
  ): Refusal | undefined {
    // As in Kafka, offsets below the start offset are ignored: they are finished, or retention has removed them.
    if (ack.lastOffset < this.#ranges.startOffset) return undefined
    if (ack.lastOffset >= this.#ranges.endOffset)
      return { error: 'INVALID_REQUEST', message: `Offset ${ack.lastOffset} has not been delivered by this leader.` }
    const error = 'INVALID_RECORD_STATE'
    if (ack.type === 'renew' && !rules.allowsRenewal)
      return { error, message: 'Locks cannot be renewed, because share.renew.acknowledge.enable is false.' }
    const isRepeated = previous !== undefined && previous.lastOffset >= ack.firstOffset
    if (isRepeated || this.#ranges.overlapping(ack).some(({ lock }) => lock?.memberId !== memberId))
      return { error, message: 'The offset cannot be acknowledged. The offset is not acquired.' }
    return undefined
  }

  /** Releases the records of a member whose share session has ended. */
  releaseMember(memberId: string, rules: DeliveryRules): void {
    this.#release((lock) => lock.memberId === memberId, rules, 'The session of the last consumer ended.')
  }

  /** Releases the records whose locks have expired. */
  expireLocks(rules: DeliveryRules, nowMs: Millis): void {
    this.#release((lock) => lock.deadlineMs <= nowMs, rules, 'The lock of the last consumer expired.')
  }

  #release(isAffected: (lock: Lock) => boolean, rules: DeliveryRules, reason: string): void {
    const isReleased = ({ lock }: DeliveryRange): boolean => lock !== undefined && isAffected(lock)
    if (!this.#ranges.list.some(isReleased)) return
    this.#ranges.updateAll((range) => (isReleased(range) ? released(range, rules, reason) : range))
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

  /** Archives offsets from `archivingRanges`, and adds them to a count. */
  archive(offsets: OffsetRange, outcome: 'deadLettered' | 'discarded'): void {
    this.#ranges.update(offsets, (range) => {
      if (range.deliveryState !== archiving) return range
      this.#counts = { ...this.#counts, [outcome]: this.#counts[outcome] + lengthOf(range) }
      return finished(range, archived)
    })
    this.#version++
  }
}

function afterAcknowledgement(
  range: DeliveryRange,
  { type, reason }: Acknowledgement,
  rules: DeliveryRules,
  renewed: Lock,
): DeliveryRange {
  switch (type) {
    case 'accept':
      return finished(range, acknowledged)
    case 'gap':
      return finished(range, archived)
    case 'release':
      return released(range, rules, reason)
    case 'reject':
      return givenUp(range, rejectedReason, reason)
    case 'renew':
      return { ...range, lock: renewed }
    default:
      return unreachable(type)
  }
}

function finished(range: DeliveryRange, deliveryState: number): DeliveryRange {
  return { ...range, deliveryState, lock: undefined }
}

function released(range: DeliveryRange, { deliveryLimit }: DeliveryRules, detail: string | undefined): DeliveryRange {
  if (range.deliveryCount >= deliveryLimit) return givenUp(range, exhaustedReason, detail)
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
