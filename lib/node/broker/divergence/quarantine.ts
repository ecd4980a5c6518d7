/**
 * A quarantined log is a log in the store that the metadata does not assign to this node. It is neither served nor
 * changed, and only an operator removes it. A node deletes a log only after it has read the record that deletes it.
 */
import { unpooled } from '../../../common/buffer-pool.ts'
import { idOfEpoch } from '../../../common/epoch-ids.ts'
import { type NodeId, type Offset, partitionKey, type TopicId, type TopicPartition } from '../../../common/ids.ts'
import type { LogStore, PartitionLog } from '../../../../storage/types.ts'
import type { RecoveryQuorum } from './recovery-quorum.ts'

const pageBytes = 1 << 20
/** Separates a topic id from the description of the quarantined records. Topic ids do not contain it. */
const separator = '~'

/** The placeholder topic id under which version 0.3.0 quarantined a node's metadata log. */
export const metadataLogName = 'metadata'

/**
 * Returns the topic whose conflicting records a quarantined log holds, or undefined if it is the whole log of a
 * partition.
 */
export function conflictTopicOf(logId: TopicId): TopicId | undefined {
  return logId.includes(separator) ? logId.slice(0, logId.indexOf(separator)) : undefined
}

/** Returns the id of the spare log (corruption/spare-logs.ts) that a repair saves in a partition epoch. */
export function spareLogId(topicId: TopicId, partitionEpoch: number): TopicId {
  return `${topicId}${separator}repair-${partitionEpoch}`
}

/** Returns the partition epoch in the id of a spare log, or undefined for any other log. */
export function sparePartitionEpoch(logId: TopicId): number | undefined {
  const [kind, partitionEpoch] = logId.split(separator)[1]?.split('-') ?? []
  return kind === 'repair' ? Number(partitionEpoch) : undefined
}

/**
 * Copies the records starting at `from` to a new quarantined log, and flushes it. A copy that was interrupted is
 * continued. Throws StorageError.
 */
export async function quarantineRecords(logs: LogStore, source: PartitionLog, from: Offset): Promise<TopicPartition> {
  const { topicPartition, storedEndOffset: endOffset, epochs } = source
  const epoch = epochs.latest ?? 0
  // The name includes the epoch id. After a second restore, different records can have the same offsets and epoch, and
  // would otherwise appear to be copied already.
  const history = idOfEpoch(epochs.ids, epoch).toString(36).slice(-4)
  const topicId = `${topicPartition.topicId}${separator}${from}-${endOffset}-e${epoch}-${history}`
  const copy = await logs.open({ topicId, partition: topicPartition.partition })
  if (copy.logEndOffset < from) await copy.resetTo(from)
  while (copy.logEndOffset < endOffset) {
    const { batches } = await source.read(copy.logEndOffset, { maxBytes: pageBytes, endOffset, atLeastOne: true })
    if (batches.length === 0) break
    await copy.append(batches.map(unpooled))
  }
  await logs.flush()
  return copy.topicPartition
}

/** The part of the metadata log that can prove a removal. */
export interface RemovalScope {
  /** The first offset to read. */
  readonly from: Offset
  /** True if the caller has seen the replicas assigned to this node, so that the log need not show it. */
  readonly wereAssigned: boolean
}

/**
 * Returns the logs whose topic was deleted, or whose replica was moved away, according to the metadata log. A move
 * counts only if it took the replica from this node, and only if no election since the replica was last in sync can
 * have lost its records.
 */
export async function provenRemoved(
  quorum: Pick<RecoveryQuorum, 'history'>,
  nodeId: NodeId,
  strays: readonly TopicPartition[],
  { from, wereAssigned }: RemovalScope,
): Promise<readonly TopicPartition[]> {
  const topicIds = new Set(strays.flatMap(({ topicId }) => (conflictTopicOf(topicId) === undefined ? topicId : [])))
  if (topicIds.size === 0) return []
  const removed = new Set<string>()
  const assigned = new Set(wereAssigned ? strays.map(partitionKey) : [])
  const doubtful = new Set<string>()
  for await (const { records } of quorum.history(from)) {
    for (const record of records) {
      if (record.type === 'removeTopic' && topicIds.has(record.topicId)) removed.add(record.topicId)
      if ((record.type !== 'partition' && record.type !== 'partitionChange') || !topicIds.has(record.topicId)) continue
      const key = partitionKey(record)
      const election = record.type === 'partitionChange' ? record.election : undefined
      if (election === 'lastKnown' || election === 'unclean') doubtful.add(key)
      if (record.isr?.includes(nodeId) === true) doubtful.delete(key)
      if (record.replicas?.includes(nodeId) === true || record.isr?.includes(nodeId) === true) assigned.add(key)
      if (record.replicas?.includes(nodeId) !== false || !assigned.delete(key)) continue
      removed.add(key)
    }
  }
  for (const key of doubtful) removed.delete(key)
  return strays.filter((stray) => removed.has(stray.topicId) || removed.has(partitionKey(stray)))
}
