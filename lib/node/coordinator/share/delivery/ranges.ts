/** The in-flight offsets of a share partition, as a list of ranges without holes. */
import type { Millis, Offset } from '../../../../common/ids.ts'
import { deliveryStates, isFinished, lengthOf, type OffsetRange, type StateBatch } from '../state/share-state.ts'

/** The acquisition lock of a member. All ranges that one request has acquired share one object. */
export interface Lock {
  readonly memberId: string
  readonly acquiredMs: Millis
  readonly deadlineMs: Millis
  /** True if the member has declared that it processes other records at the same time. */
  readonly isShared: boolean
}

/** Consecutive offsets that are in the same state. */
export interface DeliveryRange extends StateBatch {
  /** Defined exactly while the range is acquired. */
  readonly lock: Lock | undefined
  /**
   * The reason why an archiving range will not be delivered again. It is not stored, so a new leader does not know it.
   */
  readonly reason: string | undefined
}

/** Creates a range of offsets that have never been delivered. */
export function undelivered(firstOffset: Offset, lastOffset: Offset): DeliveryRange {
  const deliveryState = deliveryStates.available
  return {
    firstOffset,
    lastOffset,
    deliveryState,
    deliveryCount: 0,
    excusedCount: 0,
    lock: undefined,
    reason: undefined,
  }
}

/** The ranges from the first unfinished offset up to the last offset that was delivered. */
export class DeliveryRanges {
  #list: DeliveryRange[] = []
  #startOffset: Offset

  constructor(startOffset: Offset) {
    this.#startOffset = startOffset
  }

  get list(): readonly DeliveryRange[] {
    return this.#list
  }

  get startOffset(): Offset {
    return this.#startOffset
  }

  /** The first offset above all ranges. */
  get endOffset(): Offset {
    return (this.#list.at(-1)?.lastOffset ?? this.#startOffset - 1) + 1
  }

  /** Returns the index of the first range that ends at or above `offset`. */
  indexOf(offset: Offset): number {
    let [low, high] = [0, this.#list.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#list[middle]?.lastOffset ?? Infinity) < offset) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns the ranges that overlap with the given offsets. */
  overlapping({ firstOffset, lastOffset }: OffsetRange): readonly DeliveryRange[] {
    if (lastOffset < this.#startOffset) return []
    return this.#list.slice(this.indexOf(firstOffset), this.indexOf(lastOffset) + 1)
  }

  /** Applies `change` to the given offsets. Offsets above the end are first added as undelivered. */
  update(offsets: OffsetRange, change: (range: DeliveryRange) => DeliveryRange): void {
    const { firstOffset, lastOffset } = offsets
    if (lastOffset >= this.endOffset) this.#list.push(undelivered(this.endOffset, lastOffset))
    // The neighbours are included so that they can be joined with the changed ranges.
    const from = Math.max(0, this.indexOf(firstOffset) - 1)
    const affected = this.#list.slice(from, this.indexOf(lastOffset) + 2)
    const result: DeliveryRange[] = []
    for (const range of affected) {
      const [first, last] = [Math.max(range.firstOffset, firstOffset), Math.min(range.lastOffset, lastOffset)]
      if (first > last) {
        append(result, range)
        continue
      }
      if (range.firstOffset < first) append(result, { ...range, lastOffset: first - 1 })
      append(result, change({ ...range, firstOffset: first, lastOffset: last }))
      if (range.lastOffset > last) append(result, { ...range, firstOffset: last + 1 })
    }
    this.#list.splice(from, affected.length, ...result)
    this.#dropFinished()
  }

  /** Applies `change` to every range. */
  updateAll(change: (range: DeliveryRange) => DeliveryRange): void {
    const result: DeliveryRange[] = []
    for (const range of this.#list) append(result, change(range))
    this.#list = result
    this.#dropFinished()
  }

  /** Drops all offsets below `offset`, and returns how many of them were not finished. */
  dropBelow(offset: Offset): number {
    let unfinished = offset - this.#startOffset
    for (const range of this.#list.splice(0, this.indexOf(offset))) if (isFinished(range)) unfinished -= lengthOf(range)
    const [first] = this.#list
    if (first !== undefined) {
      if (isFinished(first)) unfinished -= offset - first.firstOffset
      this.#list[0] = { ...first, firstOffset: offset }
    }
    this.#startOffset = offset
    this.#dropFinished()
    return unfinished
  }

  #dropFinished(): void {
    for (let first = this.#list[0]; first !== undefined && isFinished(first); first = this.#list[0]) {
      this.#startOffset = first.lastOffset + 1
      this.#list.shift()
    }
  }
}

function append(ranges: DeliveryRange[], range: DeliveryRange): void {
  const last = ranges.at(-1)
  const isContinued =
    last?.deliveryState === range.deliveryState &&
    last.deliveryCount === range.deliveryCount &&
    last.excusedCount === range.excusedCount &&
    last.lock === range.lock &&
    last.reason === range.reason
  if (isContinued) ranges[ranges.length - 1] = { ...last, lastOffset: range.lastOffset }
  else ranges.push(range)
}
