/** Summaries of index pages and of groups of pages, which let a search skip pages without loading them. */
import type { Offset, Timestamp } from '../../lib/common/ids.ts'
import type { Position } from '../journal/entry.ts'
import { VarintReader, VarintWriter } from './varints.ts'

/** The totals of the batches in [firstOffset, endOffset). */
export interface Summary {
  readonly firstOffset: Offset
  readonly endOffset: Offset
  readonly bytes: number
  /** The number of batches. */
  readonly count: number
  readonly maxTimestamp: Timestamp
  /** The lowest journal position of the batches, or Infinity if none of them is in the journal. */
  readonly oldestPosition: Position
  /** The highest journal position of the batches, or 0 if none of them is in the journal. */
  readonly newestPosition: Position
}

/** Returns the summary of one or more consecutive ranges. */
export function summarize(parts: readonly Summary[]): Summary {
  let [bytes, count, maxTimestamp, oldestPosition, newestPosition] = [0, 0, -1, Infinity, 0]
  for (const part of parts) {
    bytes += part.bytes
    count += part.count
    maxTimestamp = Math.max(maxTimestamp, part.maxTimestamp)
    oldestPosition = Math.min(oldestPosition, part.oldestPosition)
    newestPosition = Math.max(newestPosition, part.newestPosition)
  }
  const [{ firstOffset }, { endOffset }] = [parts[0] as Summary, parts.at(-1) as Summary]
  return { firstOffset, endOffset, bytes, count, maxTimestamp, oldestPosition, newestPosition }
}

/** Encodes summaries in ascending order for `unpackSummaries`. */
export function packSummaries(summaries: readonly Summary[]): Buffer {
  const writer = new VarintWriter(8 + summaries.length * 64)
  writer.unsigned(summaries.length)
  let end = 0
  for (const { firstOffset, endOffset, bytes, count, maxTimestamp, oldestPosition, newestPosition } of summaries) {
    writer.signed(firstOffset - end)
    writer.unsigned(endOffset - firstOffset)
    writer.unsigned(bytes)
    writer.unsigned(count)
    writer.unsigned(maxTimestamp + 1)
    writer.unsigned(newestPosition)
    if (newestPosition > 0) writer.unsigned(newestPosition - oldestPosition)
    end = endOffset
  }
  return writer.bytes()
}

/** Decodes summaries. The caller has verified their checksum. */
export function unpackSummaries(packed: Buffer): Summary[] {
  const reader = new VarintReader(packed)
  const summaries: Summary[] = []
  for (let left = reader.unsigned(), endOffset = 0; left > 0; left--) {
    const firstOffset = endOffset + reader.signed()
    endOffset = firstOffset + reader.unsigned()
    const bytes = reader.unsigned()
    const count = reader.unsigned()
    const maxTimestamp = reader.unsigned() - 1
    const newestPosition = reader.unsigned()
    const oldestPosition = newestPosition > 0 ? newestPosition - reader.unsigned() : Infinity
    summaries.push({ firstOffset, endOffset, bytes, count, maxTimestamp, oldestPosition, newestPosition })
  }
  return summaries
}
