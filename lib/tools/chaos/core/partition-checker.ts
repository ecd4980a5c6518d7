/**
 * Checks the history of one partition: compares where each record was acknowledged, where it was read, and what each
 * offset contained.
 */
import type { LeaderEpoch, Millis, NodeId, Offset } from '../../../common/ids.ts'
import type { Finding, Findings } from './anomaly.ts'
import { NumberColumn } from './number-column.ts'
import type {
  AckedEvent,
  FailedEvent,
  MarkEvent,
  ReadEvent,
  ReadRun,
  SameEvent,
  SentEvent,
  ViewEvent,
} from './events.ts'

/** An upper bound for the `seq` of any record. */
const seqBound = 2 ** 27

/** The state of one producer's records, indexed by `seq`. */
interface Track {
  sent: number
  /** The acknowledged offset; -1 if the response had none, and -2 if the record was not acknowledged. */
  readonly acked: NumberColumn
  readonly ackedLine: NumberColumn
  /** The offset at which the record was read, or -1 if it has not been read. */
  readonly found: NumberColumn
  /** 1 if the record failed but may be stored, and 2 if it was rejected. */
  readonly failed: NumberColumn
  readonly failedLine: NumberColumn
}

/** Increasing high watermarks of one leader epoch, with the times of the responses. */
interface Marks {
  readonly times: Millis[]
  readonly highest: Offset[]
  readonly lines: number[]
}

const digestBasis = 0x811c9dc5

function mix(digest: number, id: number): number {
  const low = Math.imul(digest ^ (id % seqBound), 0x01000193)
  return Math.imul(low ^ (low >>> 15) ^ Math.floor(id / seqBound), 0x01000193) >>> 0
}

/** The checker of one partition. */
export class PartitionChecker {
  readonly #partition: number
  readonly #findings: Findings
  readonly #tracks = new Map<number, Track>()
  /** The record that was last read at each offset; -1 if none was read, and -2 if this run did not write it. */
  readonly #content = new NumberColumn(-1)
  readonly #contentLine = new NumberColumn(0)
  readonly #marks = new Map<LeaderEpoch, Marks>()
  readonly #leaders = new Map<LeaderEpoch, { readonly leader: NodeId; readonly line: number }>()
  #highestVisible = { offset: 0, line: 0 }
  #mayGrow = false
  /** The range that the final reader has read without a gap. */
  #final: { readonly start: Offset; end: Offset; line: number } | undefined

  constructor(partition: number, findings: Findings) {
    this.#partition = partition
    this.#findings = findings
  }

  sent({ producer, seq, count }: SentEvent): void {
    const track = this.#track(producer)
    track.sent = Math.max(track.sent, seq + count)
  }

  acked({ producer, seq, count, offset }: AckedEvent, line: number): void {
    const track = this.#track(producer)
    for (let i = 0; i < count; i++) {
      track.acked.set(seq + i, offset < 0 ? -1 : offset + i)
      track.ackedLine.set(seq + i, line)
    }
  }

  failed({ producer, seq, count, error, certain }: FailedEvent, line: number): void {
    const track = this.#track(producer)
    for (let i = 0; i < count; i++) {
      track.failed.set(seq + i, certain ? 2 : 1)
      track.failedLine.set(seq + i, line)
    }
    if (sequenceErrors.has(error))
      this.#report({
        kind: 'sequence',
        producer,
        place: seq,
        offset: -1,
        text: `was rejected with ${error}`,
        lines: [line],
      })
  }

  /**
   * Returns a digest of the records in [from, next), or undefined if one of them was not read before or differs from
   * `runs`.
   */
  digestOf(from: Offset, next: Offset, runs?: readonly ReadRun[]): number | undefined {
    if (runs !== undefined && !this.#isSame(from, next, runs)) return undefined
    let digest = digestBasis
    for (let offset = from; offset < next; offset++) {
      const id = this.#content.get(offset)
      if (id < 0) return undefined
      digest = mix(digest, id)
    }
    return digest
  }

  #isSame(from: Offset, next: Offset, runs: readonly ReadRun[]): boolean {
    let expected = from
    for (const [offset, producer, seq, count] of runs) {
      if (offset !== expected || producer < 0) return false
      for (let i = 0; i < count; i++) if (this.#content.get(offset + i) !== producer * seqBound + seq + i) return false
      expected += count
    }
    return expected === next
  }

  read(event: ReadEvent, line: number, isFinal: boolean): void {
    let expected = event.from
    for (const [offset, producer, seq, count] of event.runs) {
      if (offset !== expected) this.#gap(event, expected, offset, line)
      for (let i = 0; i < count; i++) this.#checkRecord(offset + i, producer, seq + i, line)
      expected = offset + count
    }
    if (expected !== event.next) this.#gap(event, expected, event.next, line)
    this.#span(event, line, isFinal)
  }

  same(event: SameEvent, line: number, isFinal: boolean): void {
    if (this.digestOf(event.from, event.next) !== event.digest) {
      const text = `reader ${event.reader} read records from offset ${event.from} to ${event.next} that differ from an earlier read`
      this.#report({
        kind: 'changed',
        producer: -1,
        place: event.from,
        offset: event.from,
        text,
        lines: [this.#contentLine.get(event.from), line],
      })
    }
    this.#span(event, line, isFinal)
  }

  mark({ asked, t, broker, epoch, highWatermark }: MarkEvent, line: number): void {
    for (const [earlier, { times, highest, lines }] of this.#marks) {
      if (earlier > epoch) continue
      const index = lastAtMost(times, asked)
      const seen = highest[index]
      if (seen === undefined || seen <= highWatermark) continue
      const text = `the high watermark was ${seen} in leader epoch ${earlier} and then ${highWatermark} in leader epoch ${epoch} (broker ${broker})`
      this.#report({
        kind: 'back',
        producer: -1,
        place: highWatermark,
        offset: highWatermark,
        text,
        lines: [lines[index] ?? 0, line],
      })
    }
    const marks = this.#marks.get(epoch) ?? { times: [], highest: [], lines: [] }
    this.#marks.set(epoch, marks)
    if (highWatermark > (marks.highest.at(-1) ?? -1)) {
      marks.times.push(t)
      marks.highest.push(highWatermark)
      marks.lines.push(line)
    }
    this.#recordVisible(highWatermark, line)
  }

  view({ broker, leader, epoch }: ViewEvent, line: number): void {
    if (leader < 0) return
    const first = this.#leaders.get(epoch)
    if (first === undefined) this.#leaders.set(epoch, { leader, line })
    else if (first.leader !== leader) {
      const text = `leader epoch ${epoch} is led by node ${first.leader}, but according to broker ${broker} by node ${leader}`
      this.#report({ kind: 'leaders', producer: -1, place: epoch, offset: -1, text, lines: [first.line, line] })
    }
  }

  /** Counts the acknowledged records at whose offset a reader has found another record. */
  countOverwritten(): number {
    let count = 0
    for (const [producer, { acked }] of this.#tracks)
      for (let seq = 0; seq < acked.length; seq++) {
        const found = acked.get(seq) < 0 ? -1 : this.#content.get(acked.get(seq))
        if (found !== -1 && found !== producer * seqBound + seq) count++
      }
    return count
  }

  /** Allows records that become visible from now on to be beyond the end offset of the final read. */
  allowGrowth(): void {
    this.#mayGrow = true
  }

  /** Excludes the records that were acknowledged at or after an offset from the checks, and returns their number. */
  forgetAcknowledgedFrom(offset: Offset): number {
    let count = 0
    for (const { acked } of this.#tracks.values())
      for (let seq = 0; seq < acked.length; seq++) {
        if (acked.get(seq) < offset) continue
        acked.set(seq, -2)
        count++
      }
    // The high watermark may have passed that offset during the final read.
    if (count > 0) this.#highestVisible = { offset: 0, line: 0 }
    return count
  }

  /** Runs the checks that need the complete history. Returns the number of records. */
  finish(start: Offset, end: Offset, line: number): number {
    if (this.#highestVisible.offset > end) {
      const text = `ends at offset ${end}, but was visible up to ${this.#highestVisible.offset}`
      this.#report({
        kind: 'shrunk',
        producer: -1,
        place: end,
        offset: end,
        text,
        lines: [this.#highestVisible.line, line],
      })
    }
    const read = this.#final
    if (end > start && (read === undefined || read.start > start || read.end < end)) {
      const text = `was read from offset ${read?.start ?? start} to ${read?.end ?? start} at the end, instead of ${start} to ${end}`
      this.#report({ kind: 'gap', producer: -1, place: read?.end ?? start, offset: end, text, lines: [line] })
    }
    for (const [producer, track] of this.#tracks) this.#checkAcknowledged(producer, track, start, end, line)
    this.#checkContent(start, end)
    return end - start
  }

  #checkAcknowledged(producer: number, track: Track, start: Offset, end: Offset, line: number): void {
    for (let seq = 0; seq < track.acked.length; seq++) {
      const acked = track.acked.get(seq)
      if (acked === -2) continue
      const readOffset = track.found.get(seq)
      const isPresent =
        readOffset >= start && readOffset < end && this.#content.get(readOffset) === producer * seqBound + seq
      const lines = [track.ackedLine.get(seq), readOffset >= 0 ? this.#contentLine.get(readOffset) : line]
      if (!isPresent) {
        const location = acked < 0 ? '' : ` at offset ${acked}`
        this.#report({
          kind: 'lost',
          producer,
          place: seq,
          offset: acked,
          text: `was acknowledged${location}, but is missing at the end`,
          lines,
        })
      } else if (acked >= 0 && acked !== readOffset) {
        this.#report({
          kind: 'misplaced',
          producer,
          place: seq,
          offset: readOffset,
          text: `was acknowledged at offset ${acked}, but is at ${readOffset}`,
          lines,
        })
      }
    }
  }

  #checkContent(start: Offset, end: Offset): void {
    const newest = new Map<number, { readonly seq: number; readonly line: number; readonly offset: Offset }>()
    for (let offset = start; offset < end; offset++) {
      const id = this.#content.get(offset)
      if (id < 0) continue
      const producer = Math.floor(id / seqBound)
      const seq = id % seqBound
      const track = this.#track(producer)
      const line = this.#contentLine.get(offset)
      if (seq >= track.sent)
        this.#report({
          kind: 'foreign',
          producer,
          place: seq,
          offset,
          text: `is at offset ${offset}, but was never sent`,
          lines: [line],
        })
      const failed = track.failed.get(seq)
      if (failed === 2) {
        const text = `is at offset ${offset}, but was rejected`
        this.#report({ kind: 'foreign', producer, place: seq, offset, text, lines: [track.failedLine.get(seq), line] })
      }
      // Failed records may be stored late: a hung broker writes them when it resumes.
      if (failed !== 0) continue
      const before = newest.get(producer)
      if (before !== undefined && seq < before.seq && track.found.get(seq) === offset) {
        const text = `is at offset ${offset}, after record ${before.seq} at ${before.offset}`
        this.#report({ kind: 'reordered', producer, place: seq, offset, text, lines: [before.line, line] })
      }
      if (before === undefined || seq > before.seq) newest.set(producer, { seq, line, offset })
    }
  }

  #checkRecord(offset: Offset, producer: number, seq: number, line: number): void {
    const before = this.#content.get(offset)
    const id = producer < 0 ? -2 : producer * seqBound + seq
    if (before === id && before !== -2) return
    if (before !== -1 && before !== id) {
      const text = `offset ${offset} had ${describeRecord(before)} and now has ${describeRecord(id)}`
      this.#report({
        kind: 'changed',
        producer: -1,
        place: offset,
        offset,
        text,
        lines: [this.#contentLine.get(offset), line],
      })
    }
    this.#content.set(offset, id)
    this.#contentLine.set(offset, line)
    if (producer < 0) {
      this.#report({
        kind: 'foreign',
        producer: -1,
        place: offset,
        offset,
        text: `offset ${offset} has a record that this run did not write`,
        lines: [line],
      })
      return
    }
    const { found: readOffsets } = this.#track(producer)
    const elsewhere = readOffsets.get(seq)
    if (elsewhere >= 0 && elsewhere !== offset) {
      const text = `is at offset ${elsewhere} and at ${offset}`
      this.#report({
        kind: 'doubled',
        producer,
        place: seq,
        offset,
        text,
        lines: [this.#contentLine.get(elsewhere), line],
      })
    }
    // If the record has moved, keep its latest offset.
    if (elsewhere < 0 || this.#content.get(elsewhere) !== id) readOffsets.set(seq, offset)
  }

  #span(event: ReadEvent | SameEvent, line: number, isFinal: boolean): void {
    const { reader, from, next, highWatermark } = event
    if (next > highWatermark) {
      const text = `reader ${reader} got records up to offset ${next} in a response with high watermark ${highWatermark}`
      this.#report({ kind: 'exposed', producer: -1, place: highWatermark, offset: next, text, lines: [line] })
    }
    this.#recordVisible(next, line)
    if (!isFinal) return
    if (this.#final === undefined) this.#final = { start: from, end: next, line }
    else if (from === this.#final.end) this.#final.end = next
  }

  #gap({ reader }: ReadEvent, from: Offset, to: Offset, line: number): void {
    const text = `reader ${reader} got no records between offsets ${from} and ${to}`
    this.#report({ kind: 'gap', producer: -1, place: from, offset: to, text, lines: [line] })
  }

  #recordVisible(offset: Offset, line: number): void {
    if (!this.#mayGrow && offset > this.#highestVisible.offset) this.#highestVisible = { offset, line }
  }

  #track(producer: number): Track {
    let track = this.#tracks.get(producer)
    if (track === undefined) {
      track = {
        sent: 0,
        acked: new NumberColumn(-2),
        ackedLine: new NumberColumn(0),
        found: new NumberColumn(-1),
        failed: new NumberColumn(0),
        failedLine: new NumberColumn(0),
      }
      this.#tracks.set(producer, track)
    }
    return track
  }

  #report(finding: Omit<Finding, 'partition'>): void {
    this.#findings.add({ ...finding, partition: this.#partition })
  }
}

/** A producer never gets these errors unless a partition has lost acknowledged records. */
const sequenceErrors: ReadonlySet<string> = new Set([
  'OUT_OF_ORDER_SEQUENCE_NUMBER',
  'UNKNOWN_PRODUCER_ID',
  'INVALID_PRODUCER_EPOCH',
  'INVALID_PRODUCER_ID_MAPPING',
])

function describeRecord(id: number): string {
  return id < 0 ? 'another record' : `record ${id % seqBound} of producer ${Math.floor(id / seqBound)}`
}

/** Returns the index of the last value that is at most `bound` in an ascending list, or -1 if there is none. */
function lastAtMost(values: readonly number[], bound: number): number {
  let low = 0
  let high = values.length
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((values[middle] as number) <= bound) low = middle + 1
    else high = middle
  }
  return low - 1
}
