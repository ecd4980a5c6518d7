/** The topic configs that partitions use. They are parsed once per config change instead of once per batch. */
import type { Millis } from '../../common/ids.ts'
import type { CodecName } from '../../protocol/records/codecs.ts'
import type { SegmentLimits } from '../../../storage/types.ts'
import type { TimeSpan } from '../../common/data-age.ts'

/** The configs of one topic. */
export interface LogConfig {
  /** `max.message.bytes`: the maximum size of a stored batch. */
  readonly maxMessageBytes: number
  /** `max.decompressed.message.bytes`: the largest record in a compressed batch, or Infinity for no limit. */
  readonly maxRecordBytes: number
  /** `message.timestamp.type`. */
  readonly timestamps: 'CreateTime' | 'LogAppendTime'
  /** How far a record's timestamp may be behind or ahead of the broker's clock. */
  readonly timestampBeforeMaxMs: Millis
  readonly timestampAfterMaxMs: Millis
  /** `compression.type`: the codec of stored batches, or undefined to keep the producer's codec. */
  readonly codec: CodecName | undefined
  /** The compression level for gzip and zstd, or undefined for the codec's default. */
  readonly codecLevel: number | undefined
  /** `cleanup.policy` includes compact: every record needs a key. */
  readonly compacted: boolean
  /** `cleanup.policy` includes delete: records may be deleted by offset. */
  readonly deletes: boolean
  readonly minInSyncReplicas: number
  /**
   * `flush.messages`: once this many records are unflushed, they are flushed before further records are acknowledged.
   * It is 1 with `log.flush.before.ack`, and Infinity to never flush.
   */
  readonly flushMessages: number
  /** `flush.ms`: the maximum time before a record is flushed in the background, or Infinity for no limit. */
  readonly flushMs: Millis
  /** `retention.ms` and `retention.bytes`, which apply per partition. -1 means unlimited. */
  readonly retentionMs: Millis
  readonly retentionBytes: number
  /** `segment.bytes`, `segment.ms`. */
  readonly segmentBytes: number
  readonly segmentMs: Millis
  /** The minimum age at which a record may be compacted away, and the age at which compaction is forced. */
  readonly minCompactionLagMs: Millis
  readonly maxCompactionLagMs: Millis
  /** `min.cleanable.dirty.ratio`: the uncompacted fraction of a log, from 0 to 1, that triggers a compaction. */
  readonly minCleanableDirtyRatio: number
  /** `delete.retention.ms`: how long tombstones and transaction markers are retained after the first compaction. */
  readonly deleteRetentionMs: Millis
  /** `samsa.restoring`: the only restore that may append to the topic, or undefined for a normal topic. */
  readonly restoreId?: string | undefined
  /** The periods in which the topic's records have not aged. */
  readonly savedPeriods?: readonly TimeSpan[] | undefined
}

/**
 * Returns the limits for new segments. Compaction never touches the active segment, so a compacted log that receives
 * records rolls a new segment at least every `max.compaction.lag.ms`.
 */
export function segmentLimitsOf(config: LogConfig): SegmentLimits {
  const { segmentBytes, segmentMs, compacted, maxCompactionLagMs, savedPeriods } = config
  const limits = { segmentBytes, segmentMs: compacted ? Math.min(segmentMs, maxCompactionLagMs) : segmentMs }
  return savedPeriods === undefined ? limits : { ...limits, savedPeriods }
}
