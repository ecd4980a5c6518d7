/**
 * The log reports that brokers have sent for partitions without a leader. The reports are kept in memory only: brokers
 * repeat their reports for as long as a partition has no leader. There is at most one report for each replica.
 */
import { type BrokerEpoch, type LeaderEpoch, type Millis, type NodeId, partitionKey } from '../../common/ids.ts'
import type { TopicPartition } from '../../common/ids.ts'
import type { MetadataImage } from '../metadata/image.ts'
import type { LogReport } from './recovery-requests.ts'

/** The reports for one partition. */
export interface PartitionReports {
  /** How long the controller has been waiting for reports, measured from when a replica was first able to lead. */
  readonly waitedMs: Millis
  logOf(id: NodeId): LogReport | undefined
}

/** Returns the reports for a partition that has no leader in `image`. */
export type ReportsOf = (image: MetadataImage, topicPartition: TopicPartition) => PartitionReports

interface Entry {
  readonly topicPartition: TopicPartition
  readonly leaderEpoch: LeaderEpoch
  sinceMs: Millis | undefined
  readonly logs: Map<NodeId, { readonly brokerEpoch: BrokerEpoch; readonly log: LogReport }>
}

/** The reports of one epoch of the active controller. */
export class LogReports {
  readonly #entries = new Map<string, Entry>()

  /**
   * Stores a broker's reports, ignoring any that are stale or that are for a partition that the broker does not host.
   */
  add(image: MetadataImage, brokerId: NodeId, brokerEpoch: BrokerEpoch, logs: readonly LogReport[]): void {
    if (image.brokers.get(brokerId)?.brokerEpoch !== brokerEpoch) return
    for (const log of logs) {
      const partition = image.topicsById.get(log.topicId)?.partitions[log.partition]
      if (
        partition?.leader === -1 &&
        partition.leaderEpoch === log.leaderEpoch &&
        partition.replicas.includes(brokerId)
      )
        this.#entry(image, log).logs.set(brokerId, { brokerEpoch, log })
    }
  }

  /**
   * Returns the reports from the current incarnations of the brokers. The first call starts the wait for missing
   * reports.
   */
  of(image: MetadataImage, topicPartition: TopicPartition, nowMs: Millis): PartitionReports {
    const entry = this.#entry(image, topicPartition)
    entry.sinceMs ??= nowMs
    const logOf = (id: NodeId): LogReport | undefined => {
      const report = entry.logs.get(id)
      return report?.brokerEpoch === image.brokers.get(id)?.brokerEpoch ? report?.log : undefined
    }
    return { waitedMs: nowMs - entry.sinceMs, logOf }
  }

  /** Removes the partitions that have had a leader since their reports arrived, or have been deleted. */
  prune(image: MetadataImage): void {
    for (const [key, { topicPartition, leaderEpoch }] of this.#entries)
      if (leaderEpochOf(image, topicPartition) !== leaderEpoch) this.#entries.delete(key)
  }

  #entry(image: MetadataImage, { topicId, partition }: TopicPartition): Entry {
    const topicPartition = { topicId, partition }
    const leaderEpoch = leaderEpochOf(image, topicPartition)
    const existing = this.#entries.get(partitionKey(topicPartition))
    if (existing?.leaderEpoch === leaderEpoch) return existing
    const entry: Entry = { topicPartition, leaderEpoch, sinceMs: undefined, logs: new Map() }
    this.#entries.set(partitionKey(topicPartition), entry)
    return entry
  }
}

function leaderEpochOf(image: MetadataImage, { topicId, partition }: TopicPartition): LeaderEpoch {
  return image.topicsById.get(topicId)?.partitions[partition]?.leaderEpoch ?? -1
}
