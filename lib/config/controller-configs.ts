/** The broker configs that only the active controller applies. */
import type { BrokerConfigName } from './broker-configs.ts'

/** Configs that only controllers read. They have no effect in the config file of a dedicated broker. */
export const controllerOnlyConfigs: ReadonlySet<string> = new Set<BrokerConfigName>([
  'auto.leader.rebalance.enable',
  'controller.quota.window.num',
  'controller.quota.window.size.seconds',
  'leader.imbalance.check.interval.seconds',
  'leader.imbalance.per.broker.percentage',
  'samsa.broker.disconnect.grace.ms',
  'unclean.leader.election.enable',
])
