/** Finds the quarantined logs in the store of a stopped node. */
import type { Offset, Timestamp, TopicPartition } from '../../../common/ids.ts'
import { conflictTopicOf } from '../../broker/recovery/quarantine.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { Store } from '../../../../storage/types.ts'

/**
 * Why a log is quarantined. `unknownTopic`: the metadata has no such topic. `notAssigned`: the metadata does not assign
 * the partition to this node. `conflict`: the leader has committed other records at the same offsets.
 */
export type QuarantineReason = 'unknownTopic' | 'notAssigned' | 'conflict'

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
export async function quarantinedLogs(store: Store, image: MetadataImage): Promise<readonly QuarantinedLog[]> {
  const nodeId = store.identity?.nodeId ?? -1
  const quarantined: QuarantinedLog[] = []
  for (const topicPartition of store.logs.partitions()) {
    const conflictTopic = conflictTopicOf(topicPartition.topicId)
    const topic = image.topicsById.get(conflictTopic ?? topicPartition.topicId)
    const isAssigned = topic?.partitions[topicPartition.partition]?.replicas.includes(nodeId) === true
    if (isAssigned && conflictTopic === undefined) continue
    const { logStartOffset, storedEndOffset, sizeBytes, segments } = await store.logs.open(topicPartition)
    quarantined.push({
      topicPartition,
      topic: topic?.name ?? null,
      reason: conflictTopic !== undefined ? 'conflict' : topic === undefined ? 'unknownTopic' : 'notAssigned',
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
