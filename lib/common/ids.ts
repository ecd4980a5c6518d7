/**
 * Branded types for ids and units. Plain numbers and strings are assignable to all of them, which keeps arithmetic
 * readable, but an epoch is not assignable to an offset.
 */

declare const unit: unique symbol
type Unit<T, Name extends string> = T & { readonly [unit]?: Name }

/** Id of a node (`node.id`), shared by its broker and its controller. */
export type NodeId = Unit<number, 'NodeId'>

/** Offset of a record, starting at 0. Ranges are half-open: end offsets are exclusive. */
export type Offset = Unit<number, 'Offset'>

/** Raft epoch of the metadata log. */
export type Epoch = Unit<number, 'Epoch'>

/** Leader epoch of a partition; -1 in the protocol means unknown. */
export type LeaderEpoch = Unit<number, 'LeaderEpoch'>

/** The partition epoch, which every change to the partition in the metadata log increments. */
export type PartitionEpoch = Unit<number, 'PartitionEpoch'>

/** Id of one incarnation of a broker: the metadata offset of its registration. */
export type BrokerEpoch = Unit<number, 'BrokerEpoch'>

/** Id of an idempotent producer; -1 means none. */
export type ProducerId = Unit<number, 'ProducerId'>

/** Wall clock time in milliseconds since 1970 (UTC). */
export type Timestamp = Unit<number, 'Timestamp'>

/** A duration in milliseconds, or a value of a monotonic clock. */
export type Millis = Unit<number, 'Millis'>

/** Logical time in the pure cores. */
export type Ticks = Unit<number, 'Ticks'>

/** A 128-bit id in Kafka's format: 22 characters of URL-safe base64. */
export type Uuid = Unit<string, 'Uuid'>

/** Id of a topic. A topic that is deleted and recreated gets a new id. */
export type TopicId = Uuid

/** Id of a data directory. A directory that is wiped gets a new id. */
export type DirectoryId = Uuid

/** The zero UUID, which means "none" in the protocol. */
export const zeroUuid: Uuid = 'AAAAAAAAAAAAAAAAAAAAAA'

/** A partition, identified by topic id so that the partitions of a recreated topic are distinct. */
export interface TopicPartition {
  readonly topicId: TopicId
  readonly partition: number
}

/** A topic name and a list of its partitions. */
export interface NamedPartitions {
  readonly topic: string
  readonly partitions: readonly number[]
}

/** Returns a string that identifies a partition in maps. */
export function partitionKey({ topicId, partition }: TopicPartition): string {
  return `${topicId}/${partition}`
}
