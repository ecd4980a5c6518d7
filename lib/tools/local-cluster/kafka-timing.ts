/** `--kafka-timing`: the configs with which a cluster detects failures as late as Apache Kafka does by default. */

export const kafkaTimingOption = [
  '--kafka-timing',
  'detect failed nodes as late as Kafka does, in about 9 s; a busy machine then causes fewer failovers',
] as const

export const kafkaTimingConfigs: Readonly<Record<string, string>> = {
  'broker.session.timeout.ms': '9000',
  'broker.heartbeat.interval.ms': '2000',
  'controller.quorum.election.timeout.ms': '1000',
  'controller.quorum.fetch.timeout.ms': '2000',
  'leader.imbalance.check.interval.seconds': '300',
  // Kafka reacts neither to closed connections nor to slow brokers.
  'samsa.broker.disconnect.grace.ms': '9000',
  'samsa.slow.broker.handling.enable': 'false',
}

interface TimingFlags {
  readonly kafkaTiming?: true
  readonly set?: readonly (readonly [string, string])[]
}

/** Expands the flag into `--set` flags. The user's own `--set` takes precedence. */
export function withKafkaTiming<Flags extends TimingFlags>(flags: Flags): Flags {
  if (flags.kafkaTiming !== true) return flags
  return { ...flags, set: [...new Map([...Object.entries(kafkaTimingConfigs), ...(flags.set ?? [])])] }
}
