/** Chooses the offsets that a fetch acquires from the record batches that it has read. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { deliveryStates, type OffsetRange } from '../state/share-state.ts'
import { type DeliveryRange, type DeliveryRanges, undelivered } from './ranges.ts'

/** The configs of a share group that govern the delivery of its records. */
export interface DeliveryRules {
  /** `share.record.lock.duration.ms` */
  readonly lockDurationMs: Millis
  /** `share.delivery.count.limit` */
  readonly deliveryLimit: number
  /**
   * `share.partition.max.record.locks`: the maximum distance from the first unfinished offset to the last delivered.
   */
  readonly maxLocks: number
  /** `share.renew.acknowledge.enable` */
  readonly allowsRenewal: boolean
}

/** A record batch of the log. */
export interface LogBatch extends OffsetRange {
  /** True if the group must not receive the batch, because it is empty or its transaction was aborted. */
  readonly isHidden: boolean
}

/** The limits of one fetch in one partition, and the batches that it has read. */
export interface AcquireRequest {
  readonly maxRecords: number
  /** If false, `maxRecords` and `maxLocks` are rounded up to the end of a record batch. */
  readonly isExact: boolean
  /**
   * True if the response already has records from another partition. Records that have failed repeatedly must be
   * delivered alone, so they cannot be added to such a response.
   */
  readonly hasOtherRecords: boolean
  /**
   * True if the member processes other records at the same time. Such a member must use a separate fetch for a record
   * that is suspected of crashing consumers.
   */
  readonly isShared: boolean
  /** The offset at which the read began. Offsets from there on that no batch covers were removed by compaction. */
  readonly from: Offset
  readonly batches: readonly LogBatch[]
}

/** Offsets that a member has acquired. */
export interface AcquiredRange extends OffsetRange {
  readonly deliveryCount: number
}

/** The choice of offsets. */
export interface Acquisition {
  readonly acquired: readonly AcquiredRange[]
  /** Offsets without a record for the group. They are archived without being delivered. */
  readonly skipped: readonly OffsetRange[]
  /** True if the acquired records have failed repeatedly, so the response must contain no other records. */
  readonly isIsolated: boolean
}

/** How far a record batch may exceed `maxLocks`. The limit bounds the size of the stored state. */
const maxExcessOffsets = 20_000

/** Plans an acquisition without changing the ranges. */
export function planAcquisition(ranges: DeliveryRanges, request: AcquireRequest, rules: DeliveryRules): Acquisition {
  const plan = new Plan(ranges, request, rules)
  let position = Math.max(request.from, ranges.startOffset)
  for (const batch of request.batches) {
    if (batch.lastOffset < position) continue
    if (batch.firstOffset > position && !plan.skip(position, batch.firstOffset - 1)) break
    const firstOffset = Math.max(position, batch.firstOffset)
    if (!(batch.isHidden ? plan.skip(firstOffset, batch.lastOffset) : plan.take(firstOffset, batch.lastOffset))) break
    position = batch.lastOffset + 1
  }
  return { acquired: plan.acquired, skipped: plan.skipped, isIsolated: plan.isolatedCount !== undefined }
}

/** An acquisition in progress. `skip` and `take` return false when no further offset can be considered. */
class Plan {
  readonly acquired: AcquiredRange[] = []
  readonly skipped: OffsetRange[] = []
  /** The delivery count of the repeatedly failing records that this acquisition separates from all others. */
  isolatedCount: number | undefined
  readonly #ranges: DeliveryRanges
  readonly #request: AcquireRequest
  readonly #rules: DeliveryRules
  #remaining: number

  constructor(ranges: DeliveryRanges, request: AcquireRequest, rules: DeliveryRules) {
    this.#ranges = ranges
    this.#request = request
    this.#rules = rules
    this.#remaining = request.maxRecords
  }

  skip(firstOffset: Offset, lastOffset: Offset): boolean {
    if (firstOffset >= this.#newOffsetsEnd) return false
    for (const range of this.#available(firstOffset, lastOffset)) {
      const first = Math.max(firstOffset, range.firstOffset)
      const previous = this.skipped.at(-1)?.lastOffset === first - 1 ? this.skipped.pop() : undefined
      this.skipped.push({
        firstOffset: previous?.firstOffset ?? first,
        lastOffset: Math.min(lastOffset, range.lastOffset),
      })
    }
    return true
  }

  take(firstOffset: Offset, lastOffset: Offset): boolean {
    for (const range of this.#available(firstOffset, lastOffset)) {
      const first = Math.max(firstOffset, range.firstOffset)
      if (this.#passesOver(range)) continue
      if (first >= this.#newOffsetsEnd || !this.#admits(range)) return false
      const wanted = Math.min(lastOffset, range.lastOffset)
      const last = Math.min(wanted, this.#lastAllowed(first))
      if (last >= first) this.#add(first, last, range.deliveryCount + 1)
      if (last < wanted) return false
    }
    return this.#remaining > 0
  }

  /** The first offset that may not be delivered until the start offset advances. */
  get #newOffsetsEnd(): Offset {
    return Math.max(this.#ranges.endOffset, this.#ranges.startOffset + this.#rules.maxLocks)
  }

  #available(firstOffset: Offset, lastOffset: Offset): readonly DeliveryRange[] {
    const { endOffset } = this.#ranges
    if (firstOffset >= endOffset) return [undelivered(firstOffset, lastOffset)]
    const known = this.#ranges.overlapping({ firstOffset, lastOffset })
    const available = known.filter(({ deliveryState }) => deliveryState === deliveryStates.available)
    return lastOffset < endOffset ? available : [...available, undelivered(endOffset, lastOffset)]
  }

  /** Whether an isolated acquisition leaves this range out, and looks for records with its delivery count beyond. */
  #passesOver({ firstOffset, deliveryCount }: DeliveryRange): boolean {
    return deliveryCount !== (this.isolatedCount ?? deliveryCount) && firstOffset < this.#ranges.endOffset
  }

  /**
   * Whether records of this range may be added to the records acquired so far. Sets `isolatedCount` if the range must
   * be delivered separately.
   */
  #admits(range: DeliveryRange): boolean {
    if (this.isolatedCount !== undefined) return range.deliveryCount === this.isolatedCount
    const inFlight = Math.min(this.#request.maxRecords, this.#ranges.endOffset - this.#ranges.startOffset)
    const portion = isolationPortion(range.deliveryCount, inFlight, this.#rules.deliveryLimit)
    if (portion === undefined) return true
    if (this.acquired.length > 0 || this.#request.hasOtherRecords) return false
    this.isolatedCount = range.deliveryCount
    this.#remaining = Math.min(this.#remaining, portion)
    return true
  }

  #lastAllowed(first: Offset): Offset {
    if (this.#request.isExact || this.isolatedCount !== undefined)
      return Math.min(first + this.#remaining, this.#newOffsetsEnd) - 1
    return Math.max(this.#ranges.endOffset, this.#ranges.startOffset + this.#rules.maxLocks + maxExcessOffsets) - 1
  }

  #add(firstOffset: Offset, lastOffset: Offset, deliveryCount: number): void {
    this.#remaining -= lastOffset - firstOffset + 1
    const previous = this.acquired.at(-1)
    if (previous?.lastOffset === firstOffset - 1 && previous.deliveryCount === deliveryCount)
      this.acquired[this.acquired.length - 1] = { ...previous, lastOffset }
    else this.acquired.push({ firstOffset, lastOffset, deliveryCount })
  }
}

/**
 * Returns how many records with this count may be delivered together, or undefined for no limit. A record that
 * crashes its consumer also uses up the attempts of the records that were delivered with it. Once half of the attempts
 * are used up, the portion is therefore halved with each attempt, and the last attempt delivers each record alone.
 */
function isolationPortion(deliveryCount: number, inFlight: number, deliveryLimit: number): number | undefined {
  const threshold = Math.max(2, Math.ceil(deliveryLimit / 2))
  if (deliveryCount < threshold) return undefined
  if (deliveryCount >= deliveryLimit - 1) return 1
  return Math.max(1, Math.floor(inFlight / 2 ** (deliveryCount - threshold + 1)))
}
