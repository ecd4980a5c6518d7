/**
 * A quarantined log is a log in the store that the metadata does not assign to this node. It is neither served nor
 * changed, and only an operator removes it. A node deletes a log only after it has read the record that deletes it.
 */
import { type NodeId, type Offset, partitionKey, type TopicId, type TopicPartition } from '../../../common/ids.ts'
import type { LogStore, PartitionLog } from '../../../../storage/types.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

const pageBytes = 1 << 20
/** Separates a topic id from the description of the quarantined records. Topic ids do not contain it. */
const separator = '~'

/**
 * Returns the topic whose conflicting records a quarantined log holds, or undefined if it is the whole log of a
 * partition.
 */
export function conflictTopicOf(logId: TopicId): TopicId | undefined {
  return logId.includes(separator) ? logId.slice(0, logId.indexOf(separator)) : undefined
}

/**
 * Copies the records starting at `from` to a new quarantined log, and flushes it. A copy that was interrupted is
 * continued. Throws StorageError.
 */
export async function quarantineRecords(logs: LogStore, source: PartitionLog, from: Offset): Promise<TopicPartition> {
  const { topicPartition, storedEndOffset: endOffset, epochs } = source
  const topicId = `${topicPartition.topicId}${separator}${from}-${endOffset}-e${epochs.latest ?? 0}`
  const copy = await logs.open({ topicId, partition: topicPartition.partition })
  if (copy.logEndOffset < from) await copy.resetTo(from)
  while (copy.logEndOffset < endOffset) {
    const { batches } = await source.read(copy.logEndOffset, { maxBytes: pageBytes, endOffset, atLeastOne: true })
    if (batches.length === 0) break
    await copy.append(batches.map((batch) => Buffer.from(batch)))
  }
  await logs.flush()
  return copy.topicPartition
}

/** Returns the logs whose topic was deleted, or whose replica was moved away, according to the metadata log. */
export async function provenRemoved(
  quorum: Pick<RecoveryQuorum, 'history'>,
  nodeId: NodeId,
  strays: readonly TopicPartition[],
): Promise<readonly TopicPartition[]> {
  const topicIds = new Set(strays.flatMap(({ topicId }) => (conflictTopicOf(topicId) === undefined ? topicId : [])))
  if (topicIds.size === 0) return []
  const removed = new Set<string>()
  for await (const { records } of quorum.history(0)) {
    for (const record of records) {
      if (record.type === 'removeTopic' && topicIds.has(record.topicId)) removed.add(record.topicId)
      else if (record.type === 'partitionChange' && topicIds.has(record.topicId))
        if (record.replicas?.includes(nodeId) === false) removed.add(partitionKey(record))
    }
  }
  return strays.filter((stray) => removed.has(stray.topicId) || removed.has(partitionKey(stray)))
}
