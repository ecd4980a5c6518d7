/**
 * Reads the next records of a partition from disk while a consumer receives the previous ones. Otherwise, the consumer
 * and the node would each be idle while the other one works.
 *
 * A read ahead starts only after a consumer has continued promptly where its last read ended, so slow consumers and
 * random reads cause no extra I/O.
 */
import { fileRangeOf, releaseAll } from '../../../common/buffer-pool.ts'
import type { Clock } from '../../../common/deps.ts'
import type { Millis, Offset } from '../../../common/ids.ts'
import type { LogSlice, PartitionLog, ReadLimits } from '../../../../storage/types.ts'

/** The limits for all consumers of a node. Consumers beyond them are served without reading ahead. */
const maxReservedBytes = 8 << 20
const maxExpectedReads = 256
/** The time within which a consumer must continue. */
const expiryMs: Millis = 1000

/** A read that a consumer will probably request next. */
interface ExpectedRead {
  readonly log: PartitionLog
  readonly from: Offset
  readonly limits: ReadLimits
  readonly revision: number
  readonly expiresAt: Millis
  /** The read in advance, if one was started. Its result is undefined if it has failed. */
  readonly result: Promise<LogSlice | undefined> | undefined
}

/** The expected reads of a broker's consumers. */
export class ReadAhead {
  readonly #clock: Clock
  #expected: ExpectedRead[] = []
  #isClosed = false

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** Returns the same result as `log.read`. */
  async read(log: PartitionLog, from: Offset, limits: ReadLimits): Promise<LogSlice> {
    const expected = this.#take(log, from)
    const prefetched = await usableResult(expected, limits)
    if (prefetched === undefined && expected !== undefined) discard(expected)
    const slice = prefetched ?? (await log.read(from, limits))
    if (hasUnread(slice)) return slice
    if (!this.#isClosed && slice.nextOffset < limits.endOffset && this.#expected.length < maxExpectedReads) {
      // A batch above `maxBytes` would exceed the reservation, so it is left for the consumer's own read.
      const next = { ...limits, atLeastOne: false }
      const isSequential = expected?.limits.maxBytes === limits.maxBytes
      // The error is ignored, because the consumer's own read repeats and reports it.
      const result =
        isSequential && this.#hasRoomFor(next.maxBytes)
          ? log.read(slice.nextOffset, next).then(keepIfRead, () => undefined)
          : undefined
      const expiresAt = this.#clock.monotonic() + expiryMs
      this.#expected.push({ log, from: slice.nextOffset, limits: next, revision: log.revision, expiresAt, result })
    }
    return slice
  }

  /** Releases the records that no consumer has requested. */
  close(): void {
    this.#isClosed = true
    this.#expected.splice(0).forEach(discard)
  }

  /** Removes the expired entries, and removes and returns the entry for this position. */
  #take(log: PartitionLog, from: Offset): ExpectedRead | undefined {
    const now = this.#clock.monotonic()
    let match: ExpectedRead | undefined
    const kept: ExpectedRead[] = []
    for (const read of this.#expected) {
      if (read.expiresAt <= now) discard(read)
      else if (match === undefined && read.log === log && read.from === from) match = read
      else kept.push(read)
    }
    this.#expected = kept
    return match
  }

  #hasRoomFor(bytes: number): boolean {
    let reservedBytes = bytes
    for (const { limits, result } of this.#expected) if (result !== undefined) reservedBytes += limits.maxBytes
    return reservedBytes <= maxReservedBytes
  }
}

function hasUnread({ batches }: LogSlice): boolean {
  return batches.some((batch) => fileRangeOf(batch) !== undefined)
}

/** Drops unread buffers, because they keep files open, and another consumer may get the result over TLS. */
function keepIfRead(slice: LogSlice): LogSlice | undefined {
  return hasUnread(slice) ? void releaseAll(slice.batches) : slice
}

function discard({ result }: ExpectedRead): void {
  void result?.then((slice) => releaseAll(slice?.batches ?? []))
}

/** Returns the batches that were read in advance, if a new read with `limits` would return exactly these batches. */
async function usableResult(expected: ExpectedRead | undefined, limits: ReadLimits): Promise<LogSlice | undefined> {
  if (expected?.limits.maxBytes !== limits.maxBytes) return undefined
  const slice = await expected.result
  const { log, from, revision } = expected
  if (slice === undefined || slice.sizeBytes === 0 || revision !== log.revision || from < log.logStartOffset)
    return undefined
  const { endOffset } = expected.limits
  // With a different end offset, the result is the same only if neither end offset has limited it.
  return endOffset === limits.endOffset || slice.nextOffset < Math.min(endOffset, limits.endOffset) ? slice : undefined
}
