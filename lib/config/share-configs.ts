/** Broker configs for share groups and their dead letters. */
import { type ConfigDefinition, define } from './define.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const shareConfigs = {
  'group.share.session.timeout.ms': define(
    'int',
    '45000',
    'Time without a heartbeat after which a member of a share group is removed.',
    { min: 1 },
  ),
  'group.share.min.session.timeout.ms': define(
    'int',
    '45000',
    'Minimum share.session.timeout.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.share.max.session.timeout.ms': define(
    'int',
    '60000',
    'Maximum share.session.timeout.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.share.heartbeat.interval.ms': define('int', '5000', 'Heartbeat interval for share group members.', {
    min: 1,
  }),
  'group.share.min.heartbeat.interval.ms': define(
    'int',
    '5000',
    'Minimum share.heartbeat.interval.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.share.max.heartbeat.interval.ms': define(
    'int',
    '15000',
    'Maximum share.heartbeat.interval.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.share.assignment.interval.ms': define(
    'int',
    '1000',
    'Minimum time between assignment updates for a share group.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'group.share.min.assignment.interval.ms': define(
    'int',
    '0',
    'Minimum share.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.share.max.assignment.interval.ms': define(
    'int',
    '15000',
    'Maximum share.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.share.max.size': define('int', '200', 'Maximum number of members in a share group.', {
    min: 1,
    max: 1000,
    wasLax: true,
  }),
  'group.share.assignors': define('list', 'simple', 'Kafka: assignors of share groups. Samsa has only `simple`.', {
    effect: 'none',
  }),
  'group.share.delivery.count.limit': define(
    'int',
    '5',
    'Number of failed attempts after which a record is given up.',
    {
      min: 2,
      max: 10,
    },
  ),
  'group.share.min.delivery.count.limit': define(
    'int',
    '2',
    'Minimum share.delivery.count.limit that a group can set.',
    {
      min: 2,
      max: 5,
      wasLax: true,
    },
  ),
  'group.share.max.delivery.count.limit': define(
    'int',
    '10',
    'Maximum share.delivery.count.limit that a group can set.',
    {
      min: 5,
      max: 25,
      wasLax: true,
    },
  ),
  'group.share.record.lock.duration.ms': define(
    'int',
    '30000',
    'How long a delivered record stays locked for its consumer.',
    { min: 1000, max: 3600000, wasLax: true },
  ),
  'group.share.min.record.lock.duration.ms': define(
    'int',
    '15000',
    'Minimum share.record.lock.duration.ms that a group can set.',
    {
      min: 1000,
      max: 30000,
      wasLax: true,
    },
  ),
  'group.share.max.record.lock.duration.ms': define(
    'int',
    '60000',
    'Maximum share.record.lock.duration.ms that a group can set.',
    {
      min: 30000,
      max: 3600000,
      wasLax: true,
    },
  ),
  'group.share.partition.max.record.locks': define(
    'int',
    '2000',
    'Maximum distance between the oldest unfinished record of a partition and the newest delivered record; a fetch of whole batches can exceed it.',
    { min: 100, max: 10000, wasLax: true },
  ),
  'group.share.min.partition.max.record.locks': define(
    'int',
    '100',
    'Minimum share.partition.max.record.locks that a group can set.',
    {
      min: 100,
      max: 2000,
      wasLax: true,
    },
  ),
  'group.share.max.partition.max.record.locks': define(
    'int',
    '4000',
    'Maximum share.partition.max.record.locks that a group can set.',
    {
      min: 2000,
      max: 10000,
      wasLax: true,
    },
  ),
  'group.share.max.share.sessions': define('int', '2000', 'Maximum number of share sessions per node.', {
    min: 1,
  }),
  'share.coordinator.state.topic.replication.factor': define(
    'short',
    '3',
    'Replication factor of __share_group_state. The rules of offsets.topic.replication.factor apply.',
    { min: 1, wasLax: true },
  ),
  'share.coordinator.state.topic.num.partitions': define('int', '50', 'Number of partitions of __share_group_state.', {
    min: 1,
    wasLax: true,
  }),
  'share.coordinator.state.topic.min.isr': define(
    'short',
    '2',
    'min.insync.replicas of __share_group_state, capped at its replication factor.',
    { min: 1, wasLax: true },
  ),
  'share.coordinator.state.topic.segment.bytes': define('int', '104857600', 'segment.bytes of __share_group_state.', {
    min: 1,
    wasLax: true,
  }),
  'errors.deadletterqueue.topic.name.prefix': define(
    'string',
    'dlq.',
    'Prefix that the name of a dead-letter topic of a share group must have. An empty prefix allows any name.',
    { scope: 'cluster-wide' },
  ),
  'errors.deadletterqueue.auto.create.topics.enable': define(
    'boolean',
    'true',
    "Whether a missing dead-letter topic of a share group is created. Kafka's default is false.",
    { scope: 'cluster-wide', wasLax: true },
  ),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
