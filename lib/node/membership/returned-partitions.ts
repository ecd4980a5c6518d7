/** Finds the single-replica partitions that stayed offline while the node ran on a different data directory. */
import { type DirectoryId, type NodeId, partitionKey, type TopicPartition, type Uuid } from '../../common/ids.ts'
import type { Quorum } from '../quorum/types.ts'

/** A node and its current data directory. */
export interface ReturningNode {
  readonly nodeId: NodeId
  readonly directoryId: DirectoryId
  readonly isOwnRun: (incarnationId: Uuid) => boolean
  /** Lists the logs in the directory. */
  readonly logs: () => readonly TopicPartition[]
}

/**
 * Returns the partitions whose only replica is complete in this directory, although the node has last registered with
 * another one, such as an empty mount point. That requires the metadata log to show that the last registration with
 * this directory id came from this very directory, and that the partition has not had a leader since.
 */
export async function returnedPartitions(
  quorum: Pick<Quorum, 'image' | 'history'>,
  { nodeId, directoryId, isOwnRun, logs }: ReturningNode,
): Promise<readonly TopicPartition[]> {
  const { brokers, topicsById } = quorum.image
  if ((brokers.get(nodeId)?.directoryId ?? directoryId) === directoryId) return []
  let isOriginal = false
  let isAway = false
  const ledElsewhere = new Set<string>()
  for await (const { records } of quorum.history(0)) {
    for (const record of records) {
      if (record.type === 'registerBroker' && record.brokerId === nodeId) {
        isAway = record.directoryId !== directoryId
        if (isAway) continue
        isOriginal = isOwnRun(record.incarnationId)
      } else if (record.type === 'partitionChange' && (record.leader ?? -1) !== -1) {
        if (isAway) ledElsewhere.add(partitionKey(record))
        else ledElsewhere.delete(partitionKey(record))
      }
    }
  }
  if (!isOriginal) return []
  return logs().filter((log) => {
    const replicas = topicsById.get(log.topicId)?.partitions[log.partition]?.replicas
    return replicas?.length === 1 && replicas[0] === nodeId && !ledElsewhere.has(partitionKey(log))
  })
}
