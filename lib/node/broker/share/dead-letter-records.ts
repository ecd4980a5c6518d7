/** Reads failed records from a partition's log, and builds the records for the dead-letter topic (KIP-1191). */
import { unpooled } from '../../../common/buffer-pool.ts'
import type { Offset } from '../../../common/ids.ts'
import { batchHeaderBytes, isControl, nextOffset } from '../../../common/record-batch.ts'
import {
  deadLetterCopiedHeader,
  deadLetterHeaderPrefix,
  deadLetterTopicIdHeader,
} from '../../../common/share-groups.ts'
import type { ArchivingRange } from '../../coordinator/share/delivery/delivery-state.ts'
import type { RecordInput } from '../../../protocol/records/batch-builder.ts'
import { type LogRecord, readRecords } from '../../../protocol/records/batch-reader.ts'
import type { Partition } from '../partition.ts'

/** The share partition whose records are dead-lettered. */
export interface DeadLetterSource {
  readonly groupId: string
  readonly partition: Partition
  readonly isOpen: () => boolean
}

/** The dead letter of the record at `offset`. */
export interface Letter {
  readonly offset: Offset
  readonly record: RecordInput
  /** The dead letter without a copy of the record. Its headers still identify the original. */
  readonly reference: RecordInput
}

/** Upper bounds for the bytes that a record and a header need in addition to their contents. */
const [recordOverheadBytes, headerOverheadBytes] = [36, 10]
const copiedHeader = { key: deadLetterCopiedHeader, value: Buffer.from('true') }

/** Yields the dead letters in groups that fit into one batch. A larger dead letter is yielded separately. */
export async function* batchesOfLetters(
  source: DeadLetterSource,
  ranges: readonly ArchivingRange[],
  { copiesRecords, maxBatchBytes }: { readonly copiesRecords: boolean; readonly maxBatchBytes: number },
): AsyncGenerator<readonly Letter[]> {
  let letters: Letter[] = []
  let bytes = batchHeaderBytes
  for await (const [{ offset, key, value, headers: originalHeaders }, range] of recordsOf(source, ranges)) {
    const headers = errorHeaders(source, offset, range)
    const ownHeaders = originalHeaders.filter((header) => !header.key.startsWith(deadLetterHeaderPrefix))
    const reference = { key: null, value: null, headers }
    const record = copiesRecords ? { key, value, headers: [...ownHeaders, ...headers, copiedHeader] } : reference
    if (letters.length > 0 && bytes + sizeOf(record) > maxBatchBytes) {
      yield letters
      letters = []
      bytes = batchHeaderBytes
    }
    letters.push({ offset, record, reference })
    bytes += sizeOf(record)
  }
  if (letters.length > 0) yield letters
}

/** Yields each record of the ranges that the log still has, and reads every batch only once. */
async function* recordsOf(
  { partition, isOpen }: DeadLetterSource,
  ranges: readonly ArchivingRange[],
): AsyncGenerator<readonly [LogRecord, ArchivingRange]> {
  let [index, position] = [0, 0]
  for (let range = ranges[0]; range !== undefined && isOpen(); range = ranges[index]) {
    const { log, highWatermark: endOffset } = partition
    position = Math.max(position, range.firstOffset, log.logStartOffset)
    if (position >= endOffset) return
    const [batch] = (await log.read(position, { maxBytes: 0, endOffset, atLeastOne: true })).batches.map(unpooled)
    if (batch === undefined) return
    for (const record of isControl(batch) ? [] : readRecords(batch)) {
      while ((ranges[index]?.lastOffset ?? Infinity) < record.offset) index++
      const current = ranges[index]
      if (current !== undefined && record.offset >= Math.max(position, current.firstOffset)) yield [record, current]
    }
    position = nextOffset(batch)
    while ((ranges[index]?.lastOffset ?? Infinity) < position) index++
  }
}

function errorHeaders(
  { groupId, partition }: DeadLetterSource,
  offset: Offset,
  range: ArchivingRange,
): NonNullable<RecordInput['headers']> {
  const values = {
    topic: partition.topicName,
    partition: partition.topicPartition.partition,
    offset,
    group: groupId,
    'delivery.count': range.deliveryCount,
    message: range.reason,
  }
  const headers = Object.entries(values).map(([name, value]) => ({
    key: deadLetterHeaderPrefix + name,
    value: Buffer.from(String(value)),
  }))
  return [...headers, { key: deadLetterTopicIdHeader, value: Buffer.from(partition.topicPartition.topicId) }]
}

/** Returns an upper bound for the encoded size of a record. */
export function sizeOf({ key, value, headers = [] }: RecordInput): number {
  let bytes = recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers)
    bytes += headerOverheadBytes + Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  return bytes
}
