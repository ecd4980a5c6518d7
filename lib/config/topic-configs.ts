/** All topic configs, with the names and defaults of Kafka 4, and the broker configs that provide their defaults. */
import { type ConfigDefinition, type ConfigValues, define, maxLongText } from './define.ts'
import { minSegmentBytes } from '../common/sizes.ts'

/** Valid values of `compression.gzip.level`. */
export const gzipLevels = ['-1', '1', '2', '3', '4', '5', '6', '7', '8', '9'] as const

/** Default of max.decompressed.message.bytes, which is the maximum size of a Java array. */
export const maxRecordBytesText = '2147483639'

const policies = ['compact', 'delete'] as const
const codecs = ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'] as const

const isThrottledReplica = (text: string, { length }: readonly string[]): boolean =>
  /^\d+:\d+$/.test(text) || (text === '*' && length === 1)

/** All topic configs. */
export const topicConfigs = {
  'cleanup.policy': define(
    'list',
    'delete',
    'How old records are removed: delete removes them by age and size, and compact keeps the latest record of each key. Both can be combined.',
    { oneOf: policies },
  ),
  'compression.gzip.level': define(
    'int',
    '-1',
    "Compression level when the broker compresses with gzip; -1 means gzip's default.",
    { oneOf: gzipLevels, wasLax: true },
  ),
  'compression.lz4.level': define('int', '9', 'Compression level when the broker compresses with lz4.', {
    min: 1,
    max: 17,
    effect: 'none',
  }),
  'compression.type': define(
    'string',
    'producer',
    'Compression codec of the stored batches. With producer, batches are stored as they were sent. With any other value, the leader recompresses batches that use a different codec.',
    { oneOf: codecs },
  ),
  'compression.zstd.level': define('int', '3', 'Compression level when the broker compresses with zstd.', {
    min: -131072,
    max: 22,
  }),
  'delete.retention.ms': define(
    'long',
    '86400000',
    'How long a tombstone stays in a compacted topic, so that slow consumers still see it.',
    { min: 0 },
  ),
  'errors.deadletterqueue.group.enable': define(
    'boolean',
    'false',
    'Whether share groups may write their dead letters to this topic.',
  ),
  'file.delete.delay.ms': define(
    'long',
    '60000',
    'Kafka: delay before the file of a deleted segment is removed. Samsa deletes old data in the background, without a delay.',
    { min: 0, effect: 'none' },
  ),
  'flush.messages': define(
    'long',
    maxLongText,
    'Number of unflushed records after which a partition is flushed to disk, before the last of them is acknowledged. A value of 1 is the per-topic equivalent of log.flush.before.ack.',
    { min: 1 },
  ),
  'flush.ms': define(
    'long',
    maxLongText,
    'Maximum time that a record stays unflushed before a background fsync. If log.flush.scheduler.interval.ms is set to a larger value, that value applies.',
    { min: 0 },
  ),
  'follower.replication.throttled.replicas': define(
    'list',
    '',
    'Follower replicas that are throttled during a reassignment, as partition:broker or *.',
    { isMember: isThrottledReplica, wasLax: true },
  ),
  'index.interval.bytes': define(
    'int',
    '4096',
    'Kafka: bytes between entries of the offset index. Samsa indexes every batch.',
    { min: 0, effect: 'none' },
  ),
  'leader.replication.throttled.replicas': define(
    'list',
    '',
    'Leader replicas that are throttled during a reassignment, as partition:broker or *.',
    { isMember: isThrottledReplica, wasLax: true },
  ),
  'local.retention.bytes': define('long', '-2', 'Tiered storage: bytes to retain locally; -2 means retention.bytes.', {
    min: -2,
    effect: 'none',
  }),
  'local.retention.ms': define('long', '-2', 'Tiered storage: time to retain data locally; -2 means retention.ms.', {
    min: -2,
    effect: 'none',
  }),
  'max.compaction.lag.ms': define(
    'long',
    maxLongText,
    'Record age at which a closed segment is compacted regardless of min.cleanable.dirty.ratio. It also caps segment.ms of a compacted topic.',
    { min: 1 },
  ),
  'max.decompressed.message.bytes': define(
    'int',
    maxRecordBytesText,
    'Maximum decompressed size of one record in a compressed batch. By default, only the limit for the whole batch applies.',
    { min: 1, max: Number(maxRecordBytesText) },
  ),
  'max.message.bytes': define(
    'int',
    '1048588',
    'Maximum size of a record batch after compression, both as it is sent and as it is stored.',
    { min: 0, importance: 'high' },
  ),
  'message.timestamp.after.max.ms': define(
    'long',
    '3600000',
    "How far a record's timestamp can be ahead of the broker's clock, with CreateTime.",
    { min: 0 },
  ),
  'message.timestamp.before.max.ms': define(
    'long',
    maxLongText,
    "How far a record's timestamp can be behind the broker's clock, with CreateTime.",
    { min: 0 },
  ),
  'message.timestamp.type': define(
    'string',
    'CreateTime',
    "Whether a record's timestamp is set by the producer, or by the broker when it appends the record.",
    { oneOf: ['CreateTime', 'LogAppendTime'] },
  ),
  'min.cleanable.dirty.ratio': define(
    'double',
    '0.5',
    'Fraction of a log that must be uncompacted to trigger a compaction. See also max.compaction.lag.ms.',
    { min: 0, max: 1 },
  ),
  'min.compaction.lag.ms': define('long', '0', 'Minimum age of a record before it is compacted.', { min: 0 }),
  'min.insync.replicas': define(
    'int',
    '1',
    'Minimum number of in-sync replicas for a write with acks=all, capped at the replication factor. The write is rejected if there are fewer.',
    { min: 1, importance: 'high' },
  ),
  preallocate: define('boolean', 'false', 'Kafka: preallocate segment files. Samsa has no segment files.', {
    effect: 'none',
  }),
  'remote.copy.lag.bytes': define(
    'long',
    '-1',
    'Tiered storage: a segment is uploaded to remote storage once this many newer bytes follow it in the log.',
    {
      min: -1,
      effect: 'none',
    },
  ),
  'remote.copy.lag.ms': define('long', '0', 'Tiered storage: age at which a segment is uploaded to remote storage.', {
    min: -1,
    effect: 'none',
  }),
  'remote.log.copy.disable': define(
    'boolean',
    'false',
    'Tiered storage: stop uploading new segments to remote storage.',
    { effect: 'none' },
  ),
  'remote.log.delete.on.disable': define(
    'boolean',
    'false',
    'Tiered storage: delete the remote segments when tiered storage is disabled for the topic.',
    { effect: 'none' },
  ),
  'remote.storage.enable': define('boolean', 'false', 'Kafka: move old segments to tiered storage.', {
    refusal: 'tiered storage is disabled in this cluster',
  }),
  'retention.bytes': define(
    'long',
    '-1',
    'Size down to which the delete policy removes the oldest segments of a partition; -1 means no limit.',
    { min: -1, importance: 'high' },
  ),
  'retention.ms': define('long', '604800000', 'Age after which the delete policy can remove records; -1 means never.', {
    min: -1,
    importance: 'high',
  }),
  'samsa.deletion.protection': define(
    'boolean',
    'false',
    'Reject all requests that delete the topic or its records. Retention and compaction still apply.',
    { hidden: true },
  ),
  'samsa.raise.replicas': define(
    'boolean',
    'true',
    'For internal topics only: automatically add replicas if there are fewer than configured. A reassignment that changes the replication factor sets this to false.',
    { hidden: true },
  ),
  'samsa.restoring': define(
    'string',
    '',
    'Set by "samsa restore" until a backup is completely restored, and by "samsa mirror --keep-offsets" until the cutover. The topic then rejects producers, and has no retention or compaction.',
    { hidden: true },
  ),
  'segment.bytes': define(
    'int',
    '1073741824',
    'Segment size at which the log rolls to a new segment. Retention and compaction work on whole segments.',
    { min: minSegmentBytes },
  ),
  'segment.index.bytes': define('int', '10485760', "Kafka: size of a segment's index file.", {
    min: 4,
    effect: 'none',
  }),
  'segment.jitter.ms': define(
    'long',
    '0',
    'Maximum random jitter that is subtracted from segment.ms, so that segments do not all roll at the same time.',
    { min: 0, effect: 'planned' },
  ),
  'segment.ms': define(
    'long',
    '604800000',
    'Segment age at which the log rolls to a new segment, even if the active segment is not full. The active segment is never compacted.',
    { min: 1 },
  ),
  'unclean.leader.election.enable': define(
    'boolean',
    'false',
    'Allow a replica that is not in sync to become leader as a last resort. Acknowledged records may be lost.',
  ),
  'message.downconversion.enable': define(
    'boolean',
    'true',
    'Has had no effect since Kafka 4.0. It is accepted because old scripts still set it.',
    { effect: 'none', hidden: true },
  ),
} as const satisfies Readonly<Record<string, ConfigDefinition>>

/** The name of a topic config. */
export type TopicConfigName = keyof typeof topicConfigs

/** The values of all configs of a topic. */
export type TopicConfig = ConfigValues<typeof topicConfigs>

/** A broker config that provides the default of a topic config, and the factor that converts its unit. */
export interface BrokerSynonym {
  readonly name: string
  readonly factor: number
}

const sameUnit = (name: string): BrokerSynonym => ({ name, factor: 1 })
const minutes = (name: string): BrokerSynonym => ({ name, factor: 60_000 })
const hours = (name: string): BrokerSynonym => ({ name, factor: 3_600_000 })

/** The broker configs that provide the default of each topic config; the first one that is set applies. */
export const topicSynonyms: Readonly<Partial<Record<TopicConfigName, readonly BrokerSynonym[]>>> = {
  'cleanup.policy': [sameUnit('log.cleanup.policy')],
  'compression.gzip.level': [sameUnit('compression.gzip.level')],
  'compression.lz4.level': [sameUnit('compression.lz4.level')],
  'compression.type': [sameUnit('compression.type')],
  'compression.zstd.level': [sameUnit('compression.zstd.level')],
  'delete.retention.ms': [sameUnit('log.cleaner.delete.retention.ms')],
  'file.delete.delay.ms': [sameUnit('log.segment.delete.delay.ms')],
  'flush.messages': [sameUnit('log.flush.interval.messages')],
  'flush.ms': [sameUnit('log.flush.interval.ms'), sameUnit('log.flush.scheduler.interval.ms')],
  'index.interval.bytes': [sameUnit('log.index.interval.bytes')],
  'local.retention.bytes': [sameUnit('log.local.retention.bytes')],
  'local.retention.ms': [sameUnit('log.local.retention.ms')],
  'max.compaction.lag.ms': [sameUnit('log.cleaner.max.compaction.lag.ms')],
  'max.decompressed.message.bytes': [sameUnit('max.decompressed.message.bytes')],
  'max.message.bytes': [sameUnit('message.max.bytes')],
  'message.timestamp.after.max.ms': [sameUnit('log.message.timestamp.after.max.ms')],
  'message.timestamp.before.max.ms': [sameUnit('log.message.timestamp.before.max.ms')],
  'message.timestamp.type': [sameUnit('log.message.timestamp.type')],
  'min.cleanable.dirty.ratio': [sameUnit('log.cleaner.min.cleanable.ratio')],
  'min.compaction.lag.ms': [sameUnit('log.cleaner.min.compaction.lag.ms')],
  'min.insync.replicas': [sameUnit('min.insync.replicas')],
  preallocate: [sameUnit('log.preallocate')],
  'remote.copy.lag.bytes': [sameUnit('log.remote.copy.lag.bytes')],
  'remote.copy.lag.ms': [sameUnit('log.remote.copy.lag.ms')],
  'retention.bytes': [sameUnit('log.retention.bytes')],
  'retention.ms': [sameUnit('log.retention.ms'), minutes('log.retention.minutes'), hours('log.retention.hours')],
  'segment.bytes': [sameUnit('log.segment.bytes')],
  'segment.index.bytes': [sameUnit('log.index.size.max.bytes')],
  'segment.jitter.ms': [sameUnit('log.roll.jitter.ms'), hours('log.roll.jitter.hours')],
  'segment.ms': [sameUnit('log.roll.ms'), hours('log.roll.hours')],
  'unclean.leader.election.enable': [sameUnit('unclean.leader.election.enable')],
}

/** Whether this topic config exists. */
export function isTopicConfig(name: string): name is TopicConfigName {
  return Object.hasOwn(topicConfigs, name)
}
