/** Broker configs for replication and replication quotas. */
import { type ConfigDefinition, define, maxLongText } from './define.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const replicationConfigs = {
  'replica.lag.time.max.ms': define(
    'long',
    '30000',
    'A follower that has not caught up for this long is removed from the ISR. A slow follower can be removed sooner: see `samsa.slow.broker.handling.enable`.',
    { importance: 'high' },
  ),
  'replica.fetch.max.bytes': define(
    'int',
    '1048576',
    'Maximum bytes per partition in one response to a follower; a single larger batch is still sent.',
    { min: 0 },
  ),
  'replica.fetch.response.max.bytes': define(
    'int',
    '10485760',
    'Maximum bytes in one response to a follower, up to twice `replica.fetch.max.bytes` or 2 MiB, whichever is larger, and at most 64 MiB. A single larger batch is still sent.',
    { min: 0 },
  ),
  'replica.fetch.wait.max.ms': define(
    'int',
    '500',
    "Maximum time that a follower's fetch waits for records, and the interval of the check for idle replication streams.",
    {
      importance: 'high',
    },
  ),
  'replica.fetch.min.bytes': define(
    'int',
    '1',
    "Kafka: minimum bytes that a follower's fetch waits for. Samsa responds as soon as any records are available.",
    { importance: 'high', effect: 'none' },
  ),
  'replica.fetch.backoff.ms': define(
    'int',
    '1000',
    'Maximum time that a follower waits before retrying a failed fetch. The backoff starts at 20 ms, and is reset when the follower reconnects.',
    { min: 0 },
  ),
  'num.replica.fetchers': define('int', '1', 'Kafka: number of fetcher threads per leader.', {
    min: 1,
    wasLax: true,
    scope: 'cluster-wide',
    importance: 'high',
    effect: 'none',
  }),
  'replica.socket.timeout.ms': define(
    'int',
    '30000',
    "Maximum time that a follower waits for a response from a slow leader. The timeout starts at the fetch's maximum wait plus 0.6 seconds, and grows up to this value.",
    { importance: 'high' },
  ),
  'replica.socket.receive.buffer.bytes': define(
    'int',
    '65536',
    'Kafka: socket receive buffer size for replica fetchers.',
    {
      importance: 'high',
      effect: 'none',
    },
  ),
  'replica.high.watermark.checkpoint.interval.ms': define(
    'long',
    '5000',
    'Interval at which high watermarks are checkpointed to disk.',
    { importance: 'high' },
  ),
  'replica.selector.class': define(
    'class',
    null,
    'With org.apache.kafka.common.replica.RackAwareReplicaSelector, consumers that specify their rack read from a replica in that rack. By default, all consumers read from the leader.',
    {
      oneOf: [
        'org.apache.kafka.common.replica.LeaderSelector',
        'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      ],
      wasLax: true,
    },
  ),
  'follower.fetch.last.tiered.offset.enable': define(
    'boolean',
    'false',
    'Tiered storage: let a new follower start after the last tiered offset.',
    { scope: 'cluster-wide', effect: 'none' },
  ),
  'fetch.purgatory.purge.interval.requests': define('int', '1000', 'Kafka: purge interval of the fetch purgatory.', {
    effect: 'none',
  }),
  'producer.purgatory.purge.interval.requests': define(
    'int',
    '1000',
    'Kafka: purge interval of the produce purgatory.',
    {
      effect: 'none',
    },
  ),
  'delete.records.purgatory.purge.interval.requests': define(
    'int',
    '1',
    'Kafka: purge interval of the delete records purgatory.',
    {
      effect: 'none',
    },
  ),
  'auto.leader.rebalance.enable': define(
    'boolean',
    'true',
    'Move leadership back to preferred replicas automatically.',
    { importance: 'high' },
  ),
  'leader.imbalance.check.interval.seconds': define('long', '300', 'Interval at which leader balance is checked.', {
    min: 1,
    importance: 'high',
  }),
  'leader.imbalance.per.broker.percentage': define(
    'int',
    '10',
    "Percentage of a broker's preferred partitions that other brokers can lead before leadership is moved back.",
    { importance: 'high' },
  ),
  'controller.socket.timeout.ms': define('int', '30000', 'Kafka: socket timeout for connections to the controller.', {
    effect: 'none',
  }),
  'leader.replication.throttled.rate': define(
    'long',
    maxLongText,
    'Maximum bytes per second sent to throttled replicas that are catching up. In-sync replicas are not throttled.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'follower.replication.throttled.rate': define(
    'long',
    maxLongText,
    'Maximum bytes per second fetched by throttled replicas that are catching up. In-sync replicas are not throttled.',
    { min: 0, scope: 'cluster-wide' },
  ),
  'replica.alter.log.dirs.io.max.bytes.per.second': define(
    'long',
    maxLongText,
    'Kafka: maximum bytes per second for moving replicas between log directories.',
    { min: 0, scope: 'cluster-wide', effect: 'none' },
  ),
  'quota.window.num': define('int', '11', 'Number of samples over which client quotas are measured.', {
    min: 1,
    importance: 'low',
  }),
  'quota.window.size.seconds': define('int', '1', 'Duration of each client quota sample.', {
    min: 1,
    importance: 'low',
  }),
  'replication.quota.window.num': define(
    'int',
    '11',
    'Kafka: number of samples over which replication throttles are measured.',
    { min: 1, importance: 'low', effect: 'none' },
  ),
  'replication.quota.window.size.seconds': define(
    'int',
    '1',
    'Burst size of a replication throttle: this many seconds of traffic at the throttled rate.',
    { min: 1, importance: 'low' },
  ),
  'controller.quota.window.num': define(
    'int',
    '11',
    'Number of samples over which the controller mutation quota is measured.',
    {
      min: 1,
      importance: 'low',
    },
  ),
  'controller.quota.window.size.seconds': define('int', '1', 'Duration of each controller mutation quota sample.', {
    min: 1,
    importance: 'low',
  }),
  'telemetry.max.bytes': define('int', '1048576', 'Maximum size of the metrics that a client can push.', {
    min: 1,
    importance: 'low',
    effect: 'planned',
  }),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
