/** Finds the quarantined logs in a node's store. */
import type { NodeId, Offset, Timestamp, TopicPartition } from '../../../common/ids.ts'
import { conflictTopicOf, metadataLogName, sparePartitionEpoch } from './quarantine.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { LogStore } from '../../../../storage/types.ts'

/**
 * Why a log is quarantined. `unknownTopic`: the metadata has no such topic. `notAssigned`: the metadata does not assign
 * the partition to this node. `conflict`: the leader has committed other records at the same offsets.
 * `metadata`: the node's own metadata log, from a history that a restore has discarded.
 * `repair`: the readable records of a corrupt log that is being copied again.
 */
export type QuarantineReason = 'unknownTopic' | 'notAssigned' | 'conflict' | 'metadata' | 'repair'

/** A log that the node keeps, but does not serve. */
export interface QuarantinedLog {
  readonly topicPartition: TopicPartition
  /** The topic name, or null if the metadata has no such topic. */
  readonly topic: string | null
  readonly reason: QuarantineReason
  readonly startOffset: Offset
  readonly endOffset: Offset
  readonly sizeBytes: number
  /** The timestamp of the newest record; -1 if there is none. */
  readonly maxTimestamp: Timestamp
}

/** Returns the logs that `image` does not assign to the node, ordered by id. */
export async function quarantinedLogs(
  logs: LogStore,
  nodeId: NodeId,
  image: MetadataImage,
): Promise<readonly QuarantinedLog[]> {
  const quarantined: QuarantinedLog[] = []
  const topicOf = ({ topicId }: TopicPartition) => image.topicsById.get(conflictTopicOf(topicId) ?? topicId)
  const strays = logs
    .partitions()
    .filter(
      ({ topicId, partition }) =>
        image.topicsById.get(topicId)?.partitions[partition]?.replicas.includes(nodeId) !== true,
    )
  // Open all logs concurrently, because opening a log that a running node has deleted meanwhile would create it again.
  for (const log of await Promise.all(strays.map((stray) => logs.open(stray)))) {
    const { topicPartition, logStartOffset, storedEndOffset, sizeBytes, segments } = log
    const conflictTopic = conflictTopicOf(topicPartition.topicId)
    const topic = topicOf(topicPartition)
    const reason = conflictTopic !== undefined ? 'conflict' : topic === undefined ? 'unknownTopic' : 'notAssigned'
    const isSpare = sparePartitionEpoch(topicPartition.topicId) !== undefined
    quarantined.push({
      topicPartition,
      topic: topic?.name ?? null,
      reason: conflictTopic === metadataLogName ? 'metadata' : isSpare ? 'repair' : reason,
      startOffset: logStartOffset,
      endOffset: storedEndOffset,
      sizeBytes,
      maxTimestamp: segments.reduce((latest, { maxTimestamp }) => Math.max(latest, maxTimestamp), -1),
    })
  }
  return quarantined.sort(
    ({ topicPartition: a }, { topicPartition: b }) => a.topicId.localeCompare(b.topicId) || a.partition - b.partition,
  )
}
