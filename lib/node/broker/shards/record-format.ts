/** The interface through which the common coordinator runtime encodes records and inspects requests. */
import type { ShardTypes } from '../../coordinator/shard.ts'

/** An encoded record; tombstones have no value. */
export interface RecordBytes {
  readonly key: Buffer
  readonly value: Buffer | null
}

/** Result of decoding a record. */
export type ReadRecord<Rec> =
  | { readonly kind: 'record'; readonly record: Rec }
  /** A type that Samsa does not support. */
  | { readonly kind: 'other'; readonly type: number }
  /** The record is not valid for its type. */
  | { readonly kind: 'damaged'; readonly why: string }

/** Describes the record format and the requests of one kind of coordinator. */
export interface CoordinatorFormat<T extends ShardTypes> {
  /** The name of the shards' contents, such as "groups", for log messages. */
  readonly contents: string
  /** Whether records from before a loss in their own log are replayed like those from before a quorum recovery. */
  readonly repairsOwnLoss?: true
  encode(record: T['record']): RecordBytes
  /** The result must not contain views of the arguments, whose memory is reused. */
  decode(key: Buffer | null, value: Buffer | null): ReadRecord<T['record']>
  /** A cheap upper bound for the encoded size; may be Infinity. */
  maxBytes(records: readonly T['record'][]): number
  /** A lower bound for the size of the request's records before compression. */
  minStoredBytes(request: T['request']): number
  /** Whether the request is served even while the partition accepts no appends. */
  isRead(request: T['request']): boolean
}
