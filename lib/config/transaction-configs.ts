/** Broker configs for transactions and idempotent producers. */
import { type ConfigDefinition, define } from './define.ts'

/** The definitions, which are merged into `brokerConfigs`. */
export const transactionConfigs = {
  'producer.id.expiration.ms': define(
    'int',
    '86400000',
    'Time after which a partition expires the state of an inactive idempotent producer.',
    { min: 1, scope: 'cluster-wide', importance: 'low' },
  ),
  'producer.id.expiration.check.interval.ms': define(
    'int',
    '600000',
    'Interval at which expired producer states are removed.',
    { min: 1, importance: 'low', hidden: true, wasLax: true },
  ),
  'transaction.max.timeout.ms': define('int', '900000', 'Maximum transaction timeout that a producer can request.', {
    min: 1,
    importance: 'high',
  }),
  'transactional.id.expiration.ms': define('int', '604800000', 'Time after which an unused transactional id expires.', {
    min: 1,
    importance: 'high',
  }),
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': define(
    'int',
    '10000',
    'How often transactions that timed out are aborted.',
    { min: 1, importance: 'low' },
  ),
  'transaction.remove.expired.transaction.cleanup.interval.ms': define(
    'int',
    '3600000',
    'How often expired transactional ids are removed.',
    { min: 1, importance: 'low' },
  ),
  'transaction.partition.verification.enable': define(
    'boolean',
    'true',
    'Check with the coordinator that a partition was added to the transaction before writing to it.',
    { scope: 'cluster-wide', importance: 'low' },
  ),
  'transaction.two.phase.commit.enable': define(
    'boolean',
    'false',
    'Kafka: allow transactions that an external coordinator manages. Only an unreleased API version can start them.',
    { importance: 'low', effect: 'none' },
  ),
  'transaction.state.log.replication.factor': define(
    'short',
    '3',
    'Replication factor of __transaction_state. The rules of offsets.topic.replication.factor apply.',
    { min: 1, importance: 'high' },
  ),
  'transaction.state.log.num.partitions': define('int', '50', 'Number of partitions of __transaction_state.', {
    min: 1,
    importance: 'high',
  }),
  'transaction.state.log.min.isr': define(
    'int',
    '2',
    'min.insync.replicas of __transaction_state, capped at its replication factor.',
    { min: 1, importance: 'high' },
  ),
  'transaction.state.log.segment.bytes': define('int', '104857600', 'segment.bytes of __transaction_state.', {
    min: 1,
    importance: 'high',
  }),
  'transaction.state.log.load.buffer.size': define(
    'int',
    '5242880',
    'Kafka: buffer size for reading __transaction_state when a coordinator loads.',
    {
      min: 1,
      importance: 'high',
      effect: 'none',
    },
  ),
  'add.partitions.to.txn.retry.backoff.ms': define(
    'int',
    '20',
    'Kafka: backoff before retrying to add a partition to a transaction. In Samsa, the coordinator waits instead.',
    { min: 1, effect: 'none' },
  ),
  'add.partitions.to.txn.retry.backoff.max.ms': define(
    'int',
    '100',
    'Kafka: maximum backoff before retrying to add a partition to a transaction.',
    { min: 0, effect: 'none' },
  ),
} as const satisfies Readonly<Record<string, ConfigDefinition>>
