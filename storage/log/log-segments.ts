/**
 * The segments of a log, which are offset ranges and not files. Segments are rolled by the same rule as in Kafka
 * (LogSegment.shouldRoll), so retention and compaction see the segments that a Kafka log would have.
 */
import { assert } from '../../lib/common/assert.ts'
import type { Offset, Timestamp } from '../../lib/common/ids.ts'
import type { LogSegment, SegmentLimits } from '../types.ts'
import { firstIndex } from '../index/search.ts'
import { timestampOfAge } from '../../lib/common/data-age.ts'

/** Kafka's default limits, which apply until the broker sets the limits of the topic. */
export const defaultSegmentLimits: SegmentLimits = { segmentBytes: 1 << 30, segmentMs: 7 * 24 * 3600 * 1000 }

/**
 * Kafka stores the offsets in a segment as 31-bit deltas. Samsa applies the same limit only to roll the same segments.
 */
const maxOffsetSpan = 0x7fffffff

/** The stored form of a segment: base offset, size in bytes, first timestamp and largest timestamp. */
export type SegmentRecord = readonly [Offset, number, Timestamp, Timestamp]

interface Segment {
  base: Offset
  bytes: number
  first: Timestamp
  max: Timestamp
}

/** Bytes removed or added at an offset. */
export interface SizeChange {
  readonly offset: Offset
  readonly bytes: number
}

/** Returns the largest timestamp of the batches in [from, to), or -1 if there are none. */
export type MaxTimestampBetween = (from: Offset, to: Offset) => Timestamp

/** A shared empty array. It saves memory, because most logs of a large cluster have only an active segment. */
const noSegments: Segment[] = []
Object.freeze(noSegments)

/** The segments of one log. */
export class LogSegments {
  #closed: Segment[] = noSegments
  #active: Segment

  constructor(base: Offset) {
    this.#active = { base, bytes: 0, first: -1, max: -1 }
  }

  /** Restores the segments from the record of a log. */
  static restore(records: readonly SegmentRecord[]): LogSegments {
    const closed = records.map(([base, bytes, first, max]): Segment => ({ base, bytes, first, max }))
    const active = closed.pop()
    assert(active !== undefined, 'a log has a segment')
    const restored = new LogSegments(active.base)
    restored.#active = active
    if (closed.length > 0) restored.#closed = closed
    return restored
  }

  /** Returns the stored form of the segments. */
  records(): readonly SegmentRecord[] {
    return [...this.#closed, this.#active].map(({ base, bytes, first, max }) => [base, bytes, first, max] as const)
  }

  /** See `PartitionLog.segments`. */
  list(endOffset: Offset): readonly LogSegment[] {
    const segments = [...this.#closed, this.#active]
    return segments.map(({ base, bytes, first, max }, i) => ({
      baseOffset: base,
      endOffset: segments[i + 1]?.base ?? endOffset,
      sizeBytes: bytes,
      firstTimestamp: first,
      maxTimestamp: max,
    }))
  }

  /** The base offset of the active segment. */
  get activeBase(): Offset {
    return this.#active.base
  }

  /** Returns the end of the segment that contains `offset`. The active segment ends at Infinity. */
  endAt(offset: Offset): Offset {
    const segment = this.#segmentAt(offset)
    if (segment === this.#active) return Infinity
    return (this.#closed[firstIndex(this.#closed, ({ base }) => base > segment.base)] ?? this.#active).base
  }

  /** Whether a batch that ends at `end` (exclusive) needs a new segment. */
  shouldRoll(end: Offset, bytes: number, timestamp: Timestamp, limits: SegmentLimits): boolean {
    const active = this.#active
    if (active.bytes === 0) return false
    if (bytes > limits.segmentBytes - active.bytes || end - active.base > maxOffsetSpan) return true
    if (active.first < 0 || timestamp < 0) return false
    return active.first < timestampOfAge(timestamp, limits.segmentMs, limits.savedPeriods)
  }

  /** Starts a new segment at the log end. Returns false and does nothing if the active segment is empty. */
  roll(endOffset: Offset): boolean {
    if (this.#active.bytes === 0) return false
    if (this.#closed === noSegments) this.#closed = []
    this.#closed.push(this.#active)
    this.#active = { base: endOffset, bytes: 0, first: -1, max: -1 }
    return true
  }

  /** Adds an appended batch. */
  add(bytes: number, timestamp: Timestamp): void {
    const active = this.#active
    if (active.first < 0) active.first = timestamp
    active.bytes += bytes
    if (timestamp > active.max) active.max = timestamp
  }

  /** Truncates to the log end `endOffset`. */
  truncateTo(endOffset: Offset, removed: readonly SizeChange[], maxBetween: MaxTimestampBetween): void {
    if (removed.length === 0 && this.#active.base <= endOffset) return
    this.#resize(removed, -1)
    // As in Kafka, a segment that starts at the new log end is kept and becomes empty.
    while (this.#closed.length > 0 && this.#active.base > endOffset) this.#active = this.#closed.pop() as Segment
    this.#active.base = Math.min(this.#active.base, endOffset)
    this.#refresh(this.#active, endOffset, maxBetween)
  }

  /** Raises the log start to `startOffset`, which removes `bytes` bytes. */
  raiseStart(startOffset: Offset, bytes: number): void {
    let [dropped, rest] = [0, bytes]
    while (dropped < this.#closed.length && (this.#closed[dropped + 1] ?? this.#active).base <= startOffset)
      rest -= (this.#closed[dropped++] as Segment).bytes
    if (dropped > 0) this.#closed = dropped === this.#closed.length ? noSegments : this.#closed.slice(dropped)
    const first = this.#closed[0] ?? this.#active
    if (first.base >= startOffset) return
    first.base = startOffset
    first.bytes -= rest
    if (first.bytes === 0) first.first = first.max = -1
  }

  /**
   * Applies a replacement of batches in [from, to). A closed segment that is empty afterwards is merged into the
   * previous one.
   */
  replace(
    from: Offset,
    to: Offset,
    endOffset: Offset,
    removed: readonly SizeChange[],
    added: readonly SizeChange[],
    maxBetween: MaxTimestampBetween,
  ): void {
    this.#resize(removed, -1)
    this.#resize(added, 1)
    const segments = [...this.#closed, this.#active]
    const end = (i: number): Offset => segments[i + 1]?.base ?? endOffset
    segments.forEach((segment, i) => {
      if (segment.base < to && end(i) > from) this.#refresh(segment, end(i), maxBetween)
    })
    const kept: Segment[] = []
    for (const [i, segment] of this.#closed.entries()) {
      const last = kept.at(-1)
      const touched = segment.base < to && end(i) > from
      if (last === undefined || (segment.bytes > 0 && last.bytes > 0) || !touched) kept.push(segment)
      else if (last.bytes === 0) kept[kept.length - 1] = { ...segment, base: last.base }
    }
    if (this.#closed.length > 0) this.#closed = kept
  }

  /** Recomputes the size of each segment from its batches, and returns the total. */
  recount(bytesBetween: (from: Offset, to: Offset) => number): number {
    const segments = [...this.#closed, this.#active]
    for (const [i, segment] of segments.entries())
      segment.bytes = bytesBetween(segment.base, segments[i + 1]?.base ?? Infinity)
    return segments.reduce((sum, { bytes }) => sum + bytes, 0)
  }

  #refresh(segment: Segment, end: Offset, maxBetween: MaxTimestampBetween): void {
    segment.max = segment.bytes === 0 ? -1 : maxBetween(segment.base, end)
    if (segment.bytes === 0) segment.first = -1
  }

  #resize(changes: readonly SizeChange[], sign: 1 | -1): void {
    for (const { offset, bytes } of changes) this.#segmentAt(offset).bytes += sign * bytes
  }

  /**
   * Returns the segment that contains an offset. A batch that starts below the log start belongs to the first segment.
   */
  #segmentAt(offset: Offset): Segment {
    if (offset >= this.#active.base) return this.#active
    return this.#closed[Math.max(0, firstIndex(this.#closed, ({ base }) => base > offset) - 1)] ?? this.#active
  }
}
