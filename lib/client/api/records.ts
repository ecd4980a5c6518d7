/** Record and position types of the public API. */

/** A partition of a topic. */
export interface TopicPartition {
  readonly topic: string
  readonly partition: number
}

/** A record to send. */
export interface ProducerRecord<Key, Value, Header> {
  /** By default, records with the same key go to the same partition, as long as the partition count is unchanged. */
  readonly key?: Key | null
  /** A null value is a tombstone, which deletes the key from a compacted topic. */
  readonly value: Value | null
  /** Headers as an object, a Map, or a list of name-value pairs. Names can repeat in a list. */
  readonly headers?: Readonly<Record<string, Header | null>> | Iterable<readonly [string, Header | null]>
  /** Milliseconds since the Unix epoch. Defaults to the current time. */
  readonly timestamp?: number
  /** Defaults to a partition chosen by the key's hash. Records without a key switch partitions with each batch. */
  readonly partition?: number
}

/** The partition, offset and timestamp of an acknowledged record. */
export interface RecordMetadata extends TopicPartition {
  /** The record's offset, or -1 if the broker has not reported it, as with `acks: 0`. */
  readonly offset: number
  /**
   * Milliseconds since the Unix epoch: the append time if the broker has reported one, or else the record's timestamp.
   */
  readonly timestamp: number
}

/** A record returned by a consumer. */
export interface ConsumerRecord<Key, Value, Header> extends TopicPartition {
  readonly offset: number
  /** Milliseconds since the Unix epoch. */
  readonly timestamp: number
  readonly key: Key | null
  /** The value, or null for a tombstone. */
  readonly value: Value | null
  /**
   * Name-value pairs in their original order; names can repeat. To look up a header by name, use `new Map(headers)` or
   * `Object.fromEntries(headers)`.
   */
  readonly headers: readonly (readonly [string, Header | null])[]
}

/** Consecutive records from one partition. */
export interface ConsumerBatch<Key, Value, Header> extends TopicPartition {
  readonly records: readonly ConsumerRecord<Key, Value, Header>[]
  /** The offset that follows the last record of the batch. */
  readonly nextOffset: number
  /** The partition's high watermark at the time of the fetch. The consumer lag is `highWatermark - nextOffset`. */
  readonly highWatermark: number
}

/** A read position in a partition. */
export interface Position extends TopicPartition {
  /** Offset of the next record to read. */
  readonly nextOffset: number
}

/**
 * Describes a log truncation: records that a consumer already received were removed, and their offsets may be reused
 * for new records.
 */
export interface Truncation extends TopicPartition {
  /** The consumer's position before the truncation. */
  readonly from: number
  /** The offset at which the consumer resumes. It is lower than `from`. */
  readonly to: number
  /** True if the topic was deleted and recreated. False after other causes, such as an unclean leader election. */
  readonly isNewTopic: boolean
}

/** A record that is being dumped, restored or mirrored, with its source topic, partition and offset. */
export type MovedRecord = ConsumerRecord<Buffer, Buffer, Buffer>

/**
 * A record returned by a `RecordMap`. It keeps the original partition, and the original timestamp unless it sets one.
 */
export type ChangedRecord = Omit<
  ProducerRecord<Uint8Array | string, Uint8Array | string, Uint8Array | string>,
  'partition'
>

/**
 * The default export of a module passed to `--map` of `samsa dump`, `restore` or `mirror`. It returns the same record,
 * a modified record, an array of records, or null to drop the record.
 */
export type RecordMap = (record: MovedRecord) => ChangedRecord | readonly ChangedRecord[] | null

/** Identifies a group member when its offsets are committed in a transaction. */
export interface GroupMetadata {
  readonly groupId: string
  readonly memberId: string
  readonly groupInstanceId: string | null
  /** The generation, or the member epoch with the consumer protocol. It is 0 or -1 until the member has joined. */
  readonly generationId: number
}

/** A processed record or batch, or a position, whose offset can be committed. `metadata` is stored with the offset. */
export type Committable = TopicPartition &
  ({ readonly offset: number } | { readonly nextOffset: number }) & { readonly metadata?: string }
