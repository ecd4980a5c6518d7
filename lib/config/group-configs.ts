/** Broker configs for classic, consumer and streams groups. */
import { type ConfigDefinition, define, maxIntText } from './define.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const groupConfigs = {
  'group.coordinator.rebalance.protocols': define(
    'list',
    'classic,consumer,streams',
    'Enabled group protocols. Only consumer and streams can be disabled here.',
    { oneOf: ['classic', 'consumer', 'share', 'streams'] },
  ),
  'group.coordinator.threads': define('int', '4', 'Kafka: number of group coordinator threads.', {
    min: 1,
    effect: 'none',
  }),
  'group.coordinator.background.threads': define(
    'int',
    '2',
    'Kafka: number of threads that match topics against regular expressions.',
    { min: 1, effect: 'none' },
  ),
  'group.coordinator.append.linger.ms': define(
    'int',
    '-1',
    'How long a coordinator accumulates records before it writes them; -1 adapts to the load.',
    { min: -1 },
  ),
  'group.coordinator.cached.buffer.max.bytes': define(
    'int',
    '1048588',
    'Kafka: maximum size of an append buffer that the group coordinator reuses.',
    {
      min: 524288,
      effect: 'none',
    },
  ),
  'offsets.commit.timeout.ms': define('int', '5000', 'Maximum time that an offset commit waits for replication.', {
    min: 1,
    importance: 'high',
  }),
  'offsets.load.buffer.size': define(
    'int',
    '5242880',
    'Kafka: buffer size for reading __consumer_offsets when a coordinator loads.',
    {
      min: 1,
      importance: 'high',
      effect: 'none',
    },
  ),
  'offsets.topic.replication.factor': define(
    'short',
    '3',
    'Replication factor of __consumer_offsets. If it is set explicitly, groups are unavailable until the cluster has that many brokers. Otherwise, a cluster with fewer brokers gets one replica on each broker. Missing replicas are added once there are enough brokers.',
    { min: 1, importance: 'high' },
  ),
  'offsets.topic.num.partitions': define('int', '50', 'Number of partitions of __consumer_offsets.', {
    min: 1,
    importance: 'high',
  }),
  'offsets.topic.segment.bytes': define('int', '104857600', 'segment.bytes of __consumer_offsets.', {
    min: 1,
    importance: 'high',
  }),
  'offsets.topic.compression.codec': define('int', '0', 'Numeric id of the compression codec of __consumer_offsets.', {
    min: 0,
    max: 4,
    importance: 'high',
    effect: 'none',
  }),
  'offset.metadata.max.bytes': define('int', '4096', 'Maximum length of the metadata string in an offset commit.', {
    importance: 'high',
  }),
  'offsets.retention.minutes': define(
    'int',
    '10080',
    'How long the offsets of an empty group or of an unsubscribed topic are retained, unless the commit sets a retention time.',
    { min: 1, importance: 'high' },
  ),
  'offsets.retention.check.interval.ms': define('long', '600000', 'Interval at which expired offsets are removed.', {
    min: 1,
    importance: 'high',
  }),
  'group.min.session.timeout.ms': define(
    'int',
    '6000',
    'Minimum session timeout that a member of a classic group can request.',
  ),
  'group.max.session.timeout.ms': define(
    'int',
    '1800000',
    'Maximum session timeout that a member of a classic group can request.',
  ),
  'group.initial.rebalance.delay.ms': define(
    'int',
    '3000',
    'How long a new classic group waits for more members before its first rebalance.',
  ),
  'group.max.size': define('int', maxIntText, 'Maximum number of members in a classic group.', { min: 1 }),
  'group.consumer.session.timeout.ms': define(
    'int',
    '45000',
    'Time without a heartbeat after which a member of a consumer group is removed.',
    { min: 1 },
  ),
  'group.consumer.min.session.timeout.ms': define(
    'int',
    '45000',
    'Minimum consumer.session.timeout.ms that a group can set.',
    { min: 1 },
  ),
  'group.consumer.max.session.timeout.ms': define(
    'int',
    '60000',
    'Maximum consumer.session.timeout.ms that a group can set.',
    { min: 1 },
  ),
  'group.consumer.heartbeat.interval.ms': define('int', '5000', 'Heartbeat interval for consumer group members.', {
    min: 1,
  }),
  'group.consumer.min.heartbeat.interval.ms': define(
    'int',
    '5000',
    'Minimum consumer.heartbeat.interval.ms that a group can set.',
    { min: 1 },
  ),
  'group.consumer.max.heartbeat.interval.ms': define(
    'int',
    '15000',
    'Maximum consumer.heartbeat.interval.ms that a group can set.',
    { min: 1 },
  ),
  'group.consumer.assignment.interval.ms': define(
    'int',
    '1000',
    'Minimum time between assignment updates for a consumer group.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'group.consumer.min.assignment.interval.ms': define(
    'int',
    '0',
    'Minimum consumer.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.consumer.max.assignment.interval.ms': define(
    'int',
    '15000',
    'Maximum consumer.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.consumer.max.size': define('int', maxIntText, 'Maximum number of members in a consumer group.', { min: 1 }),
  'group.streams.session.timeout.ms': define(
    'int',
    '45000',
    'Time without a heartbeat after which a member of a streams group is removed.',
    { min: 1 },
  ),
  'group.streams.min.session.timeout.ms': define(
    'int',
    '45000',
    'Minimum streams.session.timeout.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.streams.max.session.timeout.ms': define(
    'int',
    '60000',
    'Maximum streams.session.timeout.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.streams.heartbeat.interval.ms': define('int', '5000', 'Heartbeat interval for streams group members.', {
    min: 1,
  }),
  'group.streams.min.heartbeat.interval.ms': define(
    'int',
    '5000',
    'Minimum streams.heartbeat.interval.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.streams.max.heartbeat.interval.ms': define(
    'int',
    '15000',
    'Maximum streams.heartbeat.interval.ms that a group can set.',
    {
      min: 1,
    },
  ),
  'group.streams.assignment.interval.ms': define(
    'int',
    '1000',
    'Minimum time between assignment updates for a streams group.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'group.streams.min.assignment.interval.ms': define(
    'int',
    '0',
    'Minimum streams.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.streams.max.assignment.interval.ms': define(
    'int',
    '15000',
    'Maximum streams.assignment.interval.ms that a group can set.',
    {
      min: 0,
      scope: 'cluster-wide',
    },
  ),
  'group.streams.max.size': define('int', maxIntText, 'Maximum number of members in a streams group.', {
    min: 1,
  }),
  'group.consumer.assignors': define(
    'list',
    'uniform,range',
    'Server-side assignors for consumer groups. The first one is the default.',
  ),
  'group.consumer.regex.refresh.interval.ms': define(
    'int',
    '600000',
    'Interval at which subscriptions by regular expression are resolved again, so that they follow changes of ACLs.',
    { min: 1, importance: 'low', hidden: true, wasLax: true },
  ),
  'group.consumer.migration.policy': define(
    'string',
    'bidirectional',
    'Allowed directions for migrating a group between the classic and consumer protocols.',
    { oneOf: ['disabled', 'upgrade', 'downgrade', 'bidirectional'] },
  ),
  'group.streams.num.standby.replicas': define('int', '0', 'Number of standby replicas for each stream task.', {
    min: 0,
  }),
  'group.streams.max.standby.replicas': define(
    'int',
    '2',
    'Maximum streams.num.standby.replicas that a group can set.',
    {
      min: 0,
    },
  ),
  'group.streams.initial.rebalance.delay.ms': define(
    'int',
    '3000',
    'How long a new streams group waits for more members before its first rebalance.',
    { min: 0 },
  ),
  'group.streams.rack.aware.assignment.tags': define(
    'list',
    '',
    'Client tags in which the active task and its standbys should differ, such as a zone.',
  ),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
