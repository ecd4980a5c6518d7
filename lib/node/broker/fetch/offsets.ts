/** ListOffsets, OffsetForLeaderEpoch and DeleteRecords, each for one partition. */
import { releaseAll } from '../../../common/buffer-pool.ts'
import type { ErrorName } from '../../../common/errors.ts'
import type { LeaderEpoch, Millis, Offset, Timestamp, TopicPartition } from '../../../common/ids.ts'
import { codecOf, maxTimestamp, nextOffset, partitionLeaderEpoch } from '../../../common/record-batch.ts'
import { isInternalTopic } from '../../../config/internal-topics.ts'
import { type PartitionLog, StorageError } from '../../../../storage/types.ts'
import type { CodecQueue } from '../codecs/codec-queue.ts'
import { smallJobBytes, smallSection } from '../codecs/small-jobs.ts'
import type { LocalReplicas } from '../local-replicas.ts'
import type { Partition } from '../partition.ts'
import type { EpochEndResult, FetchRequest, OffsetResult } from '../types.ts'
import { firstRecord } from './first-record.ts'

/** ListOffsets' special timestamps (KIP-734, KIP-405, KIP-1005, KIP-1023). */
export const specialTimestamps = {
  latest: -1,
  earliest: -2,
  maxTimestamp: -3,
  earliestLocal: -4,
  latestTiered: -5,
  earliestPendingUpload: -6,
} as const

/** The size of each read during a batch-by-batch search. */
export const searchBytes = 1024 * 1024

/** Dependencies of an offset lookup. */
export interface LookupDeps {
  readonly replicas: LocalReplicas
  readonly codecs: CodecQueue
  /** Identifies the connection that is charged for codec jobs. The node's own lookups have none. */
  readonly connection?: object | undefined
}

/** Handles ListOffsets for one partition. */
export async function listOffset(
  deps: LookupDeps,
  topicPartition: TopicPartition,
  timestamp: Timestamp,
  currentLeaderEpoch: LeaderEpoch,
  isolation: FetchRequest['isolation'],
  fromFollower = false,
): Promise<OffsetResult> {
  const { replicas } = deps
  await replicas.opened(topicPartition)
  const partition = replicas.find(topicPartition, fromFollower ? 'anyReplica' : 'leader', currentLeaderEpoch)
  if (typeof partition === 'string') return notFound(partition)
  const confirming = fromFollower || timestamp === specialTimestamps.earliest ? undefined : partition.confirmEnd()
  if (confirming !== undefined && (await confirming) !== 'NONE') return notFound('NOT_LEADER_OR_FOLLOWER')
  const { isEndKnown } = partition
  // Debugging clients see the whole log of the replica, as in Kafka.
  const endOffset = fromFollower
    ? partition.log.logEndOffset
    : isolation === 'readCommitted'
      ? partition.lastStableOffset
      : partition.highWatermark
  try {
    const result =
      timestamp < 0
        ? await bySpecialTimestamp(deps, partition, timestamp, endOffset)
        : await byTimestamp(deps, partition.log, timestamp, endOffset)
    const dependsOnEnd =
      timestamp === specialTimestamps.latest ||
      timestamp === specialTimestamps.maxTimestamp ||
      (timestamp >= 0 && result.offset === -1)
    // An earlier leader may have reported an end offset above this leader's high watermark (KIP-207).
    return !isEndKnown && !fromFollower && dependsOnEnd && result.error === 'NONE'
      ? notFound('OFFSET_NOT_AVAILABLE')
      : result
  } catch (error) {
    if (error instanceof StorageError) return notFound(storageFailure(partition, currentLeaderEpoch, error))
    throw error
  }
}

async function bySpecialTimestamp(
  deps: LookupDeps,
  partition: Partition,
  timestamp: Timestamp,
  endOffset: Offset,
): Promise<OffsetResult> {
  const { log } = partition
  switch (timestamp) {
    case specialTimestamps.latest:
      return { error: 'NONE', offset: endOffset, timestamp: -1, leaderEpoch: partition.leaderEpoch }
    case specialTimestamps.earliest:
    case specialTimestamps.earliestLocal:
      return {
        error: 'NONE',
        offset: log.logStartOffset,
        timestamp: -1,
        leaderEpoch: log.epochs.entries[0]?.epoch ?? partition.leaderEpoch,
      }
    case specialTimestamps.maxTimestamp: {
      const batch = await log.batchOfMaxTimestamp(endOffset)
      return batch === undefined
        ? notFound('NONE')
        : ((await searchBatch(deps, batch, maxTimestamp(batch), log.logStartOffset)) ?? notFound('NONE'))
    }
    // There is no tiered storage.
    case specialTimestamps.latestTiered:
    case specialTimestamps.earliestPendingUpload:
      return notFound('NONE')
    default:
      return notFound('UNSUPPORTED_VERSION')
  }
}

async function byTimestamp(
  deps: LookupDeps,
  log: PartitionLog,
  timestamp: Timestamp,
  endOffset: Offset,
): Promise<OffsetResult> {
  const batch = await log.batchForTimestamp(timestamp, endOffset)
  if (batch === undefined) return notFound('NONE')
  const result = await searchBatch(deps, batch, timestamp, log.logStartOffset)
  if (result !== undefined) return result
  // The matching records of that batch are below the log start: search the batches after it.
  for (let offset = nextOffset(batch); offset < endOffset;) {
    const slice = await log.read(offset, { maxBytes: searchBytes, endOffset, atLeastOne: true })
    try {
      for (const next of slice.batches) {
        const later =
          maxTimestamp(next) >= timestamp ? await searchBatch(deps, next, timestamp, log.logStartOffset) : undefined
        if (later !== undefined) return later
      }
    } finally {
      releaseAll(slice.batches)
    }
    if (slice.nextOffset <= offset) break
    offset = slice.nextOffset
  }
  return notFound('NONE')
}

/** Returns the first record at or above `offset` whose timestamp is at least `timestamp`. */
async function searchBatch(
  { codecs, connection }: LookupDeps,
  batch: Buffer,
  timestamp: Timestamp,
  offset: Offset,
): Promise<OffsetResult | undefined> {
  const min = { offset, timestamp }
  const section = smallSection(batch, codecOf(batch) === 0 ? Infinity : smallJobBytes.decompress)
  const record =
    section === undefined
      ? await codecs.run(connection ?? codecs, 'firstRecord', batch, min)
      : firstRecord(batch, section, min)
  return record === undefined ? undefined : { error: 'NONE', ...record, leaderEpoch: partitionLeaderEpoch(batch) }
}

function notFound(error: ErrorName): OffsetResult {
  return { error, offset: -1, timestamp: -1, leaderEpoch: -1 }
}

/** Handles OffsetForLeaderEpoch for one partition. */
export function endOffsetForEpoch(
  replicas: LocalReplicas,
  topicPartition: TopicPartition,
  leaderEpoch: LeaderEpoch,
  currentLeaderEpoch: LeaderEpoch,
): EpochEndResult {
  const partition = replicas.find(topicPartition, 'leader', currentLeaderEpoch)
  if (typeof partition === 'string') return { error: partition, leaderEpoch: -1, endOffset: -1 }
  const end = partition.endOfEpoch(leaderEpoch)
  if (end !== undefined) return { error: 'NONE', leaderEpoch: end.epoch, endOffset: end.endOffset }
  // An unknown epoch makes the consumer reset its offset. If this leader may have been replaced, the epoch may be the
  // new leader's, so return a leadership error instead.
  return { error: partition.servingError('leader', 'wait'), leaderEpoch: -1, endOffset: -1 }
}

/**
 * Raises the log start to `offset`, or to the high watermark if `offset` is -1. Waits until all in-sync replicas have
 * flushed the new start, because any of them may become the next leader.
 */
export async function deleteRecords(
  replicas: LocalReplicas,
  topicPartition: TopicPartition,
  offset: Offset,
  timeoutMs: Millis,
): Promise<{ readonly error: ErrorName; readonly logStartOffset: Offset }> {
  await replicas.opened(topicPartition)
  const partition = replicas.find(topicPartition, 'leader')
  if (typeof partition === 'string') return { error: partition, logStartOffset: -1 }
  if (isInternalTopic(partition.topicName)) return { error: 'INVALID_TOPIC_EXCEPTION', logStartOffset: -1 }
  if (!partition.config.deletes) return { error: 'POLICY_VIOLATION', logStartOffset: -1 }
  return raiseLogStart(partition, offset === -1 ? partition.highWatermark : offset, timeoutMs)
}

/** Deletes the records below `to` on the leader, and waits until the in-sync replicas have done the same. */
export async function raiseLogStart(
  partition: Partition,
  to: Offset,
  timeoutMs: Millis,
): Promise<{ readonly error: ErrorName; readonly logStartOffset: Offset }> {
  if (to < 0 || to > partition.highWatermark) return { error: 'OFFSET_OUT_OF_RANGE', logStartOffset: -1 }
  const { log } = partition
  if (to > log.logStartOffset) {
    try {
      await log.deleteTo(to)
    } catch (error) {
      if (error instanceof StorageError) return { error: storageFailure(partition, -1, error), logStartOffset: -1 }
      throw error
    }
  }
  // Report the log start even if it is unchanged: a full disk may have prevented its flush after an earlier request.
  partition.logStartRaised()
  const error = await partition.deleted(to, timeoutMs)
  return { error, logStartOffset: error === 'NONE' ? log.logStartOffset : -1 }
}

/**
 * Returns the error for a failed storage operation. If the replica was removed or lost its leadership, that is reported
 * instead.
 */
function storageFailure(partition: Partition, currentLeaderEpoch: LeaderEpoch, error: StorageError): ErrorName {
  const cause = partition.servingError('leader', 'now', currentLeaderEpoch)
  if (cause !== 'NONE') return cause
  partition.report(error, 'could not look up or delete offsets')
  return 'KAFKA_STORAGE_ERROR'
}
