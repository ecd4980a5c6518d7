/**
 * Splits batches that are too large for their topic (KIP-126).
 *
 * The pieces keep the sequence numbers of their records, so later batches need no new numbers, and a record that an
 * earlier attempt has stored cannot be stored again.
 */
import { codecOf } from '../../common/record-batch.ts'
import { BatchBuilder } from '../../protocol/records/batch-builder.ts'
import { readRecords } from '../../protocol/records/batch-reader.ts'
import { codecName } from '../../protocol/records/codecs.ts'
import { type Batch, type BatchContent, type BatchQueue, type Waiter, wrapped } from './batch-queue.ts'

/** The lowest size limit that a queue remembers. A rejected batch is split even if it is smaller. */
const smallestLimitBytes = 1024

/**
 * Returns the pieces of a batch that the broker has rejected as too large, and lowers the queue's size limit. Returns
 * undefined if the batch cannot be split.
 */
export function splitRejected(queue: BatchQueue, batch: Batch): readonly Batch[] | undefined {
  if (batch.builder.count === 1) return undefined
  const limitBytes = Math.floor(batch.builder.sizeBytes / 2)
  queue.limitBytes = Math.min(queue.limitBytes, Math.max(smallestLimitBytes, limitBytes))
  return split(batch, Math.min(limitBytes, queue.limitBytes))
}

/**
 * Returns the pieces of a batch that exceeds the queue's size limit, or undefined if it should be sent as it is. A
 * batch that may be stored stays whole, because the broker recognizes a retry only by its exact sequence numbers.
 */
export function splitOversized({ limitBytes }: BatchQueue, batch: Batch): readonly Batch[] | undefined {
  const { count, sizeBytes } = batch.builder
  return sizeBytes <= limitBytes || count === 1 || batch.mayBeStored ? undefined : split(batch, limitBytes)
}

function split(batch: Batch, limitBytes: number): readonly Batch[] | undefined {
  let contents
  try {
    contents = splitContent(batch.builder, limitBytes)
  } catch {
    // A copied batch is corrupt, or its codec is missing. Such a batch cannot be split.
    return undefined
  }
  const orderSpan = batch.orderSpan / contents.length
  const waiting = batch.waiters.toReversed()
  let first = 0
  return contents.map((builder, index) => {
    const sequence = batch.sequence < 0 ? -1 : wrapped(batch.sequence + first)
    const waiters = takeWaiters(waiting, first, builder.count)
    first += builder.count
    return { ...batch, builder, order: batch.order + index * orderSpan, orderSpan, sequence, bytes: undefined, waiters }
  })
}

/** Distributes the records over batches of at most `limitBytes`, unless a single record is larger. */
function splitContent(content: BatchContent, limitBytes: number): readonly BatchContent[] {
  const encoded = content.build({})
  let builder = new BatchBuilder()
  const builders = [builder]
  for (const record of readRecords(encoded))
    while (builder.append(record, record.timestamp, limitBytes) < 0) builders.push((builder = new BatchBuilder()))
  const codec = codecName(codecOf(encoded))
  if (codec === 'none') return builders
  // A batch that was copied from another log keeps its compression.
  return builders.map((piece) => ({
    count: piece.count,
    sizeBytes: piece.sizeBytes,
    build: (options) => piece.build({ ...options, codec, level: undefined }),
  }))
}

/**
 * Removes from `waiting`, which is in descending order, the waiters for `count` records starting at index `first`.
 * Returns them with indexes relative to `first`.
 */
function takeWaiters(waiting: Waiter[], first: number, count: number): Waiter[] {
  const end = first + count
  const taken: Waiter[] = []
  for (let next = waiting.at(-1); next !== undefined && next.first < end; next = waiting.at(-1)) {
    waiting.pop()
    const inside = Math.min(next.count, end - next.first)
    taken.push({ ...next, first: next.first - first, count: inside })
    if (inside < next.count)
      waiting.push({ ...next, first: end, count: next.count - inside, skipped: next.skipped + inside })
  }
  return taken
}
