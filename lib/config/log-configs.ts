/** Broker configs for topics and their logs: topic defaults, retention and compaction. */
import { type ConfigDefinition, define, maxLongText, noClasses } from './define.ts'
import { gzipLevels, maxRecordBytesText } from './topic-configs.ts'
import { minSegmentBytes } from '../common/sizes.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const logConfigs = {
  'num.partitions': define(
    'int',
    '1',
    'Default number of partitions for new topics. If the broker does not set it, the value of the active controller applies.',
    { min: 1 },
  ),
  'default.replication.factor': define(
    'int',
    '1',
    'Default replication factor for new topics. If the broker does not set it, the value of the active controller applies.',
    { min: 1 },
  ),
  'auto.create.topics.enable': define(
    'boolean',
    'true',
    'Automatically create a topic when a client requests a missing one and allows its creation.',
    { importance: 'high' },
  ),
  'delete.topic.enable': define('boolean', 'true', 'Allow deleting topics.', { importance: 'high' }),
  'create.topic.policy.class.name': define('class', null, 'Kafka: a class that validates topic creation.', {
    importance: 'low',
    refusal: noClasses,
  }),
  'alter.config.policy.class.name': define('class', null, 'Kafka: a class that validates config changes.', {
    importance: 'low',
    refusal: noClasses,
  }),
  'log.dir': define('string', '.samsa-data', 'Data directory of this node.', { importance: 'high' }),
  'log.dirs': define(
    'list',
    null,
    'Overrides log.dir. Only one directory is supported, so combine several disks into one file system.',
    { importance: 'high' },
  ),
  'cordoned.log.dirs': define(
    'list',
    '',
    'Set this dynamically to `*` so that no new replicas are placed on the broker. Its existing replicas are not affected.',
    {
      scope: 'per-broker',
      oneOf: ['*'],
      wasLax: true,
    },
  ),
  'log.cleanup.policy': define('list', 'delete', 'Default for the topic config cleanup.policy.', {
    oneOf: ['compact', 'delete'],
    scope: 'cluster-wide',
  }),
  'compression.type': define('string', 'producer', 'Default for the topic config compression.type.', {
    oneOf: ['uncompressed', 'zstd', 'lz4', 'snappy', 'gzip', 'producer'],
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'compression.gzip.level': define('int', '-1', 'Default for the topic config compression.gzip.level.', {
    oneOf: gzipLevels,
    wasLax: true,
    scope: 'cluster-wide',
  }),
  'compression.lz4.level': define('int', '9', 'Default for the topic config compression.lz4.level.', {
    min: 1,
    max: 17,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'compression.zstd.level': define('int', '3', 'Default for the topic config compression.zstd.level.', {
    min: -131072,
    max: 22,
    scope: 'cluster-wide',
  }),
  'message.max.bytes': define(
    'int',
    '1048588',
    'Default for the topic config max.message.bytes: the largest record batch.',
    {
      min: 0,
      scope: 'cluster-wide',
      importance: 'high',
    },
  ),
  'max.decompressed.message.bytes': define(
    'int',
    maxRecordBytesText,
    'Default for the topic config max.decompressed.message.bytes.',
    { min: 1, max: Number(maxRecordBytesText), scope: 'cluster-wide' },
  ),
  'min.insync.replicas': define('int', '1', 'Default for the topic config min.insync.replicas.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'unclean.leader.election.enable': define(
    'boolean',
    'false',
    'Default for the topic config unclean.leader.election.enable.',
    {
      scope: 'cluster-wide',
      importance: 'high',
    },
  ),
  'log.message.timestamp.type': define('string', 'CreateTime', 'Default for the topic config message.timestamp.type.', {
    oneOf: ['CreateTime', 'LogAppendTime'],
    scope: 'cluster-wide',
  }),
  'log.message.timestamp.before.max.ms': define(
    'long',
    maxLongText,
    'Default for the topic config message.timestamp.before.max.ms.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'log.message.timestamp.after.max.ms': define(
    'long',
    '3600000',
    'Default for the topic config message.timestamp.after.max.ms.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'log.retention.ms': define(
    'long',
    null,
    'Default for the topic config retention.ms; overrides log.retention.minutes and log.retention.hours.',
    { min: -1, scope: 'cluster-wide', importance: 'high' },
  ),
  'log.retention.minutes': define('int', null, 'Like log.retention.ms, in minutes; overrides log.retention.hours.', {
    min: -1,
    importance: 'high',
  }),
  'log.retention.hours': define(
    'int',
    '168',
    'Like log.retention.ms, in hours; used when neither log.retention.ms nor log.retention.minutes is set.',
    { min: -1, importance: 'high' },
  ),
  'log.retention.bytes': define('long', '-1', 'Default for the topic config retention.bytes.', {
    min: -1,
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'log.retention.check.interval.ms': define(
    'long',
    '300000',
    'Interval at which logs are checked for segments to delete.',
    {
      min: 1,
    },
  ),
  'log.segment.bytes': define('int', '1073741824', 'Default for the topic config segment.bytes.', {
    min: minSegmentBytes,
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'log.segment.delete.delay.ms': define('long', '60000', 'Default for the topic config file.delete.delay.ms.', {
    min: 0,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.roll.ms': define('long', null, 'Default for the topic config segment.ms; overrides log.roll.hours.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'log.roll.hours': define('int', '168', 'Like log.roll.ms, in hours.', { min: 1, importance: 'high' }),
  'log.roll.jitter.ms': define(
    'long',
    null,
    'Default for the topic config segment.jitter.ms; overrides log.roll.jitter.hours.',
    {
      min: 0,
      scope: 'cluster-wide',
      importance: 'high',
      effect: 'planned',
    },
  ),
  'log.roll.jitter.hours': define('int', '0', 'Like log.roll.jitter.ms, in hours.', {
    min: 0,
    importance: 'high',
    effect: 'planned',
  }),
  'log.index.size.max.bytes': define('int', '10485760', 'Default for the topic config segment.index.bytes.', {
    min: 4,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.index.interval.bytes': define('int', '4096', 'Default for the topic config index.interval.bytes.', {
    min: 0,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.preallocate': define('boolean', 'false', 'Default for the topic config preallocate.', {
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.flush.interval.messages': define('long', maxLongText, 'Default for the topic config flush.messages.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
  }),
  'log.flush.interval.ms': define(
    'long',
    null,
    'Default for the topic config flush.ms. If it is not set, log.flush.scheduler.interval.ms is the default.',
    {
      min: 0,
      scope: 'cluster-wide',
      importance: 'high',
    },
  ),
  'log.flush.scheduler.interval.ms': define(
    'long',
    maxLongText,
    'Minimum time between two flushes that flush.ms triggers. By default there is no minimum.',
    { min: 1, importance: 'high' },
  ),
  'log.flush.offset.checkpoint.interval.ms': define(
    'int',
    '60000',
    'Kafka: how often recovery points are checkpointed.',
    {
      min: 0,
      importance: 'high',
      effect: 'none',
    },
  ),
  'log.flush.start.offset.checkpoint.interval.ms': define(
    'int',
    '60000',
    'Kafka: how often log start offsets are written. Samsa writes them immediately.',
    { min: 0, importance: 'high', effect: 'none' },
  ),
  'num.recovery.threads.per.data.dir': define('int', '2', 'Kafka: number of threads that recover logs at startup.', {
    min: 1,
    scope: 'cluster-wide',
    importance: 'high',
    effect: 'none',
  }),
  'num.replica.alter.log.dirs.threads': define(
    'int',
    null,
    'Kafka: number of threads that move replicas between log directories.',
    {
      effect: 'none',
    },
  ),
  'remote.log.storage.system.enable': define('boolean', 'false', 'Kafka: enable tiered storage.', {
    refusal: 'tiered storage is not supported',
    hidden: true,
  }),
  'log.initial.task.delay.ms': define(
    'long',
    '30000',
    'Maximum delay before the first retention check after startup.',
    {
      min: 0,
      importance: 'low',
      hidden: true,
    },
  ),
  'log.dir.failure.timeout.ms': define(
    'long',
    '30000',
    'Kafka: how long a broker keeps running after a log directory has failed.',
    { min: 1, importance: 'low', effect: 'none' },
  ),
  'log.local.retention.bytes': define('long', '-2', 'Default for the topic config local.retention.bytes.', {
    min: -2,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.local.retention.ms': define('long', '-2', 'Default for the topic config local.retention.ms.', {
    min: -2,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.remote.copy.lag.bytes': define('long', '-1', 'Default for the topic config remote.copy.lag.bytes.', {
    min: -1,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.remote.copy.lag.ms': define('long', '0', 'Default for the topic config remote.copy.lag.ms.', {
    min: -1,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.cleaner.enable': define(
    'boolean',
    'true',
    'Enable compaction for topics whose cleanup.policy includes compact.',
  ),
  'log.cleaner.threads': define('int', '1', 'Kafka: number of compaction threads.', {
    min: 0,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.cleaner.backoff.ms': define('long', '15000', 'Time that the log cleaner sleeps when no log needs compaction.', {
    min: 0,
    scope: 'cluster-wide',
  }),
  'log.cleaner.delete.retention.ms': define('long', '86400000', 'Default for the topic config delete.retention.ms.', {
    min: 0,
    scope: 'cluster-wide',
  }),
  'log.cleaner.min.cleanable.ratio': define(
    'double',
    '0.5',
    'Default for the topic config min.cleanable.dirty.ratio.',
    {
      min: 0,
      max: 1,
      scope: 'cluster-wide',
    },
  ),
  'log.cleaner.min.compaction.lag.ms': define('long', '0', 'Default for the topic config min.compaction.lag.ms.', {
    min: 0,
    scope: 'cluster-wide',
  }),
  'log.cleaner.max.compaction.lag.ms': define(
    'long',
    maxLongText,
    'Default for the topic config max.compaction.lag.ms.',
    {
      min: 1,
      scope: 'cluster-wide',
    },
  ),
  'log.cleaner.io.max.bytes.per.second': define(
    'double',
    '1.7976931348623157E308',
    'Maximum bytes per second that compaction reads and writes.',
    { scope: 'cluster-wide' },
  ),
  'log.cleaner.dedupe.buffer.size': define(
    'long',
    '134217728',
    'Memory that compaction uses to deduplicate keys. If this is not set, a small samsa.memory.bytes lowers it.',
    {
      scope: 'cluster-wide',
    },
  ),
  'log.cleaner.io.buffer.size': define('int', '524288', 'Kafka: size of the compaction I/O buffer.', {
    min: 0,
    scope: 'cluster-wide',
    effect: 'none',
  }),
  'log.cleaner.io.buffer.load.factor': define('double', '0.9', 'Kafka: load factor of the deduplication buffer.', {
    scope: 'cluster-wide',
    effect: 'none',
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
