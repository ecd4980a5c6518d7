/** Kafka Connect's settings that change no data, and are therefore accepted without a warning. */

/** The keys for all connectors. An entry KEY=VALUE applies only to that value. */
export const ignoredKeys: readonly string[] = [
  'name',
  'config.action.reload',
  'tasks.max.enforce',
  'exactly.once.support',
  'transaction.boundary=poll',
  'transaction.boundary=interval',
  'transaction.boundary.interval.ms',
  'errors.retry.timeout',
  'errors.retry.delay.max.ms',
  'errors.log.enable',
  'errors.log.include.messages',
  'topic.creation.enable=true',
  'producer.override.acks',
  'producer.override.batch.size',
  'producer.override.buffer.memory',
  'producer.override.enable.idempotence',
  'producer.override.linger.ms',
  'producer.override.max.request.size',
  'consumer.override.fetch.max.bytes',
  'consumer.override.fetch.max.wait.ms',
  'consumer.override.fetch.min.bytes',
  'consumer.override.heartbeat.interval.ms',
  'consumer.override.max.partition.fetch.bytes',
  'consumer.override.max.poll.interval.ms',
  'consumer.override.session.timeout.ms',
]

/** Returns the warning about keys that have no effect. Values are omitted, as they may be secret. */
export function unknownKeyWarnings(keys: readonly string[]): readonly string[] {
  return keys.length === 0 ? [] : [`these config keys are not supported and have no effect: ${keys.join(', ')}`]
}
