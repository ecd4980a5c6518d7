/**
 * The replicas whose logs are known to be corrupt. Brokers store their findings, and list them in every heartbeat, so
 * the controller keeps them only in memory.
 */
import { type NodeId, partitionKey, type TopicId, type TopicPartition } from '../../common/ids.ts'
import type { PartitionImage } from '../metadata/image.ts'

/** The maximum length of a broker's list. If the list has this length, all logs of the broker count as corrupt. */
export const maxReportedLogs = 1000

export type IsCorrupt = (id: NodeId, topicId: TopicId, partition: number) => boolean

/** The latest list of each broker. */
export class CorruptReplicas {
  readonly #byBroker = new Map<NodeId, ReadonlySet<string>>()

  set(id: NodeId, logs: readonly TopicPartition[] = []): void {
    if (logs.length === 0) this.#byBroker.delete(id)
    else this.#byBroker.set(id, new Set(logs.map(partitionKey)))
  }

  readonly has: IsCorrupt = (id, topicId, partition) => {
    const keys = this.#byBroker.get(id)
    return keys !== undefined && (keys.size >= maxReportedLogs || keys.has(partitionKey({ topicId, partition })))
  }
}

/**
 * Returns the reason why a partition cannot do without the replicas that a change removes, if there is one. Even a
 * corrupt or lagging replica may have the last intact copy of a batch.
 */
export function corruptionProblem(
  isCorrupt: IsCorrupt | undefined,
  topicId: TopicId,
  before: PartitionImage,
  { replicas, isr }: Pick<PartitionImage, 'replicas' | 'isr'>,
): string | undefined {
  // A replica that is still being added has only copies of the leader's readable batches, so cancelling stays possible.
  const holders = before.replicas.filter((id) => before.isr.includes(id) || !before.addingReplicas.includes(id))
  if (holders.every((id) => replicas.includes(id)) || isr.length === 0) return undefined
  if (!isr.every((id) => isCorrupt?.(id, topicId, before.partition) === true)) return undefined
  return `every remaining in-sync replica (${isr.join(', ')}) has a corrupt log, so the last intact copy of a record could be deleted`
}
