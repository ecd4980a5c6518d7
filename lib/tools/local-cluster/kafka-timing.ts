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

/** The timing is stored before the user's own settings, so that those take precedence and outlast it. */
export const kafkaTimingSettings: readonly string[] = Object.entries(kafkaTimingConfigs).map((entry) => entry.join('='))

/** Whether the settings of a cluster include Kafka's timing. */
export function hasKafkaTiming(settings: readonly string[]): boolean {
  return kafkaTimingSettings.every((setting) => settings.includes(setting))
}

/** Returns the settings that the user has given with `--set`. */
export function withoutKafkaTiming(settings: readonly string[]): readonly string[] {
  if (!hasKafkaTiming(settings)) return settings
  const positions = kafkaTimingSettings.map((setting) => settings.indexOf(setting))
  return settings.filter((_, index) => !positions.includes(index))
}
