/** Writes the dead letters of a share partition (KIP-1191). */
import type { Clock, Logger } from '../../../common/deps.ts'
import { isRetriable } from '../../../common/errors.ts'
import type { Offset, TopicPartition } from '../../../common/ids.ts'
import { isControl, nextOffset } from '../../../common/record-batch.ts'
import { deadLetterCopiedHeader, deadLetterHeaderPrefix } from '../../../common/share-groups.ts'
import type { ArchivingRange } from '../../coordinator/share/delivery/delivery-state.ts'
import { lengthOf, type OffsetRange } from '../../coordinator/share/state/share-state.ts'
import { buildBatch, type RecordInput } from '../../../protocol/records/batch-builder.ts'
import { type LogRecord, readRecords } from '../../../protocol/records/batch-reader.ts'
import { StorageError } from '../../../../storage/types.ts'
import type { Partition } from '../partition.ts'
import type { CallRouter } from './call-router.ts'
import type { DeadLetterTarget, FindDeadLetterTarget } from './dead-letter-topic.ts'
import type { ShareSettings } from './types.ts'

/** Dependencies for writing dead letters. */
export interface DeadLetterDeps {
  readonly router: CallRouter
  readonly clock: Clock
  readonly logger: Logger
  readonly settingsOf: (groupId: string) => ShareSettings
  readonly findDeadLetterTarget: FindDeadLetterTarget
}

/** The share partition whose records are dead-lettered. */
export interface DeadLetterSource {
  readonly groupId: string
  readonly partition: Partition
  readonly isOpen: () => boolean
}

/** Archives the given offsets if they are still waiting for a dead letter. */
export type Archive = (offsets: OffsetRange, outcome: 'deadLettered' | 'discarded') => void

interface Letter {
  readonly offset: Offset
  readonly record: RecordInput
}

/** Upper bounds for the bytes that a batch, a record and a header need in addition to their contents. */
const [batchOverheadBytes, recordOverheadBytes, headerOverheadBytes] = [61, 36, 10]
const failuresBeforeWarning = 12

/**
 * Writes a dead letter for each record, and archives the record once its dead letter is replicated. Retriable errors
 * are retried for as long as the source is open. If no dead letter can be written, the records are archived as
 * discarded, so that a wrong config does not block the group.
 */
export async function writeDeadLetters(
  source: DeadLetterSource,
  ranges: readonly ArchivingRange[],
  deps: DeadLetterDeps,
  archive: Archive,
): Promise<void> {
  const { groupId, partition } = source
  const fields = { groupId, partition: partition.name }
  const done = new Set<Offset>()
  let problem: string | undefined
  for (let failures = 1; problem === undefined && source.isOpen(); failures++) {
    const result = await attempt(source, ranges, deps, done, archive)
    if (result.isFinal) problem = result.problem
    else {
      if (failures === failuresBeforeWarning)
        deps.logger.warn({ ...fields, reason: result.problem }, 'cannot write dead letters, retrying')
      await deps.router.backOff(failures)
    }
  }
  if (problem === undefined) return
  for (const range of ranges) archive(range, 'discarded')
  const records = ranges.reduce((sum, range) => sum + lengthOf(range), 0) - done.size
  if (records > 0)
    deps.logger.warn(
      {
        ...fields,
        records,
        firstOffset: ranges[0]?.firstOffset,
        lastOffset: ranges.at(-1)?.lastOffset,
        reason: problem,
      },
      'a share group has given up on records without writing dead letters',
    )
}

/** Writes the dead letters that are not in `done`. If some offsets are left without one, returns the reason. */
async function attempt(
  source: DeadLetterSource,
  ranges: readonly ArchivingRange[],
  deps: DeadLetterDeps,
  done: Set<Offset>,
  archive: Archive,
): Promise<{ readonly problem: string; readonly isFinal: boolean }> {
  const { partition } = source
  const settings = deps.settingsOf(source.groupId)
  const target = await deps.findDeadLetterTarget(settings.deadLetterTopic, partition.topicPartition.partition)
  if ('problem' in target) return target
  // The high watermark of a new leader can be below records that the previous leader has delivered.
  if (partition.highWatermark < Math.min((ranges.at(-1)?.lastOffset ?? -1) + 1, partition.log.logEndOffset))
    return { problem: 'the high watermark has not reached the records yet', isFinal: false }
  try {
    for await (const letters of batchesOfLetters(source, ranges, done, settings, target)) {
      const error = await append(target.topicPartition, letters, deps)
      if (error !== 'NONE')
        return { problem: `${settings.deadLetterTopic} responded with ${error}`, isFinal: !isRetriable(error) }
      for (const { offset } of letters) {
        done.add(offset)
        archive({ firstOffset: offset, lastOffset: offset }, 'deadLettered')
      }
    }
  } catch (error) {
    if (!(error instanceof StorageError)) throw error
    if (source.isOpen()) partition.report(error, 'could not read a batch')
    return { problem: error.message, isFinal: false }
  }
  return { problem: 'the log has no records at these offsets', isFinal: source.isOpen() }
}

async function append(key: TopicPartition, letters: readonly Letter[], { router, clock }: DeadLetterDeps) {
  const timestamp = clock.now()
  const batch = buildBatch(letters.map(({ record }) => ({ ...record, timestamp })))
  return (await router.call({ kind: 'append', key, batch })).error
}

/** Yields the dead letters in groups that fit into one batch of the dead-letter topic. */
async function* batchesOfLetters(
  source: DeadLetterSource,
  ranges: readonly ArchivingRange[],
  done: ReadonlySet<Offset>,
  { copiesRecords }: ShareSettings,
  { maxBatchBytes }: DeadLetterTarget,
): AsyncGenerator<readonly Letter[]> {
  const maxBytes = maxBatchBytes - batchOverheadBytes
  let letters: Letter[] = []
  let bytes = 0
  for await (const [original, range] of recordsOf(source, ranges)) {
    if (done.has(original.offset)) continue
    const headers = errorHeaders(source, original.offset, range)
    const ownHeaders = original.headers.filter(({ key }) => !key.startsWith(deadLetterHeaderPrefix))
    const copy = { key: original.key, value: original.value, headers: [...ownHeaders, ...headers] }
    const isCopied = copiesRecords && sizeOf(copy) + copiedHeaderBytes <= maxBytes
    // If the record is too large to copy, the headers of the dead letter still identify the original record.
    const record = isCopied
      ? { ...copy, headers: [...copy.headers, copiedHeader] }
      : { key: null, value: null, headers }
    if (letters.length > 0 && bytes + sizeOf(record) > maxBytes) {
      yield letters
      letters = []
      bytes = 0
    }
    letters.push({ offset: original.offset, record })
    bytes += sizeOf(record)
  }
  if (letters.length > 0) yield letters
}

const copiedHeader = { key: deadLetterCopiedHeader, value: Buffer.from('true') }
const copiedHeaderBytes = copiedHeader.key.length + copiedHeader.value.length + headerOverheadBytes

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
    const [batch] = (await log.read(position, { maxBytes: 0, endOffset, atLeastOne: true })).batches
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
  return Object.entries(values).map(([name, value]) => ({
    key: deadLetterHeaderPrefix + name,
    value: Buffer.from(String(value)),
  }))
}

/** Returns an upper bound for the encoded size of a record. */
function sizeOf({ key, value, headers = [] }: RecordInput): number {
  let bytes = recordOverheadBytes + (key?.length ?? 0) + (value?.length ?? 0)
  for (const header of headers)
    bytes += headerOverheadBytes + Buffer.byteLength(header.key) + (header.value?.length ?? 0)
  return bytes
}
