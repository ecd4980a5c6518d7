/** Copies records from one log to another, and reports how source offsets map to target offsets. */
import type { Offset } from '../../common/ids.ts'
import { baseOffset, codecOf } from '../../common/record-batch.ts'
import { BatchBuilder } from '../../protocol/records/batch-builder.ts'
import { type CodecName, codecName, loadCodecs } from '../../protocol/records/codecs.ts'
import {
  type ConsumedRecord,
  decodedBatch,
  type FetchedBatch,
  isWhole,
  needsCodecs,
} from '../consumer/fetched-batches.ts'
import type { NamedPartition } from '../topic-partition.ts'
import { copiedBatch, isCopyable } from './copied-batch.ts'
import type { BatchingProducer } from './producer.ts'
import { mergeBatches, type MergeRules } from '../../protocol/records/merge.ts'

/** A run of records whose offsets are consecutive in both the source and the target. */
export interface CopiedRun {
  readonly source: Offset
  readonly target: Offset
  readonly length: number
}

/** A Produce request has one batch per partition, so a copy first merges batches that would waste a round trip. */
export const producedBatches: MergeRules = { smallBytes: 64 * 1024, mergedBytes: 512 * 1024, keepsAppendTime: false }

/** Merges consecutive batches of one partition by those rules. Throws CodecError and DecodeError. */
export async function mergeForProducing(batches: readonly Buffer[]): Promise<readonly Buffer[]> {
  if (batches.some((batch) => codecOf(batch) !== 0)) await loadCodecs()
  return mergeBatches(batches, 0, producedBatches)
}

/** Transforms a record into zero or more records, all of which keep the source offset. */
export type RecordChange = (record: ConsumedRecord, from: NamedPartition) => readonly ConsumedRecord[]

/** Receives the copied runs of each partition, in order. */
export type OnCopied = (run: CopiedRun) => void

/**
 * Writes the records of a batch, without decoding them if possible. Resolves as soon as the producer has buffer space;
 * failures are reported to its `onOutcome`. The batch must not be used afterwards.
 */
export async function copyBatch(
  producer: BatchingProducer,
  to: NamedPartition,
  batch: FetchedBatch,
  change: RecordChange | undefined,
  copied: OnCopied,
): Promise<void> {
  if (batch.skipped) return
  if (change === undefined && isWhole(batch) && isCopyable(batch.bytes)) {
    const source = baseOffset(batch.bytes)
    // The producer has to decompress the batch if the target rejects it as too large.
    if (needsCodecs(batch)) await loadCodecs()
    return producer.appendBatch(to, copiedBatch(batch.bytes), (first, length, target) =>
      copied({ source: source + first, target, length }),
    )
  }
  const { records } = await decodedBatch(batch)
  return copyRecords(
    producer,
    to,
    change === undefined ? records : records.flatMap((record) => change(record, batch)),
    copied,
    codecName(codecOf(batch.bytes)),
  )
}

/** Writes records as one batch; see `copyBatch`. */
export async function copyRecords(
  producer: BatchingProducer,
  to: NamedPartition,
  records: readonly ConsumedRecord[],
  copied: OnCopied,
  codec: CodecName = 'none',
): Promise<void> {
  if (records.length === 0) return
  const builder = new BatchBuilder()
  for (const record of records) builder.append(record)
  const runs = runsOf(records)
  const build: BatchBuilder['build'] = (options) => builder.build({ ...options, codec })
  await producer.appendBatch(
    to,
    { count: builder.count, sizeBytes: builder.sizeBytes, build },
    (first, count, baseTarget) => {
      for (const run of runs) {
        const from = Math.max(run.target, first)
        const length = Math.min(run.target + run.length, first + count) - from
        if (length > 0) copied({ source: run.source + from - run.target, target: baseTarget + from - first, length })
      }
    },
  )
}

/** Splits records into runs of consecutive source offsets. `target` is the index of a run's first record. */
function runsOf(records: readonly ConsumedRecord[]): readonly CopiedRun[] {
  const runs: { source: Offset; target: number; length: number }[] = []
  for (const [target, { offset }] of records.entries()) {
    const last = runs.at(-1)
    if (last !== undefined && offset === last.source + last.length && target === last.target + last.length)
      last.length++
    // If one source record produced several records, its offset maps to the first of them.
    else if (last === undefined || offset >= last.source + last.length) runs.push({ source: offset, target, length: 1 })
  }
  return runs
}
