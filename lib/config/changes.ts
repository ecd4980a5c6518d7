/**
 * Validates config changes in a running cluster, with Kafka's error messages: unknown names, invalid values, configs
 * that need a restart, and conflicts.
 */
import { maintenanceConfig, maintenanceNodes } from '../common/maintenance.ts'
import { brokerConfigs, isBrokerConfig, unlistedKey } from './broker-configs.ts'
import { type ConfigDefinition, invalidValue, parseValue, splitList } from './define.ts'
import type { ConfigTexts } from './effective.ts'
import { groupOverrides, isGroupOverride } from './group-overrides.ts'
import { parseIpOverride, perIpLimitProblem } from './network-configs.ts'
import { overriddenConfig } from './listener-configs.ts'
import { suggestBrokerConfig, suggestTopicConfig } from './suggestion.ts'
import { isTopicConfig, topicConfigs } from './topic-configs.ts'

const none: ConfigTexts = new Map()

/** Validates the configs of a topic and returns the first error, if any. Unchanged values in `kept` are not checked. */
export function topicConfigProblem(texts: ConfigTexts, kept = none): string | undefined {
  for (const [name, text] of changed(texts, kept)) {
    if (!isTopicConfig(name)) return `Unknown topic config name: ${name}${suggestTopicConfig(name)}`
    const { problem } = parseValue(topicConfigs[name], text)
    if (problem !== undefined) return invalidValue(name, text, problem)
  }
  const [least, most] = [texts.get('min.compaction.lag.ms'), texts.get('max.compaction.lag.ms')]
  if (least !== undefined && most !== undefined && Number(least) > Number(most)) {
    return `conflict topic config setting min.compaction.lag.ms (${least}) > max.compaction.lag.ms (${most})`
  }
  return undefined
}

/**
 * Validates the dynamic configs of a broker and returns the first error, if any. Unchanged values in `kept` are not
 * checked. An empty `resourceName` means all brokers. As in Kafka, unknown names are accepted because they may belong
 * to plugins, but names that look like typos are rejected.
 */
export function brokerConfigProblem(resourceName: string, texts: ConfigTexts, kept = none): string | undefined {
  for (const [name, text] of changed(texts, kept)) {
    if (overriddenConfig(name) !== undefined)
      return `${name} can only be set in the config file. To rotate a certificate without a restart, replace its files.`
    if (!isBrokerConfig(name)) {
      const unlisted = unlistedKey(name)
      if (unlisted?.refusal !== undefined) return invalidValue(name, text, unlisted.refusal)
      const near = unlisted === undefined ? suggestBrokerConfig(name) : ''
      if (near !== '') return `Unknown broker config name: ${name}${near}`
      continue
    }
    const definition: ConfigDefinition = brokerConfigs[name]
    if (resourceName === '' && definition.scope === 'per-broker')
      return `Cannot update these configs at default cluster level: [${name}]`
    const problem =
      parseValue(definition, text).problem ??
      (name === maintenanceConfig ? maintenanceProblem(resourceName, text) : undefined)
    if (problem !== undefined) return invalidValue(name, text, problem)
  }
  return perIpProblem(kept) === undefined ? perIpProblem(texts) : undefined
}

/** Two nodes in maintenance mode could both be told that they are safe to stop, so the mode also serves as a lock. */
function maintenanceProblem(resourceName: string, text: string): string | undefined {
  if (resourceName !== '') return 'it can only be set for the whole cluster'
  return maintenanceNodes(text).length > 1 ? 'only one node can be in maintenance mode at a time' : undefined
}

/** Returns an error if the per-IP connection limit would lock out all clients. */
export function perIpProblem(texts: ConfigTexts): string | undefined {
  return perIpLimitProblem(
    Number(texts.get('max.connections.per.ip') ?? 1),
    splitList(texts.get('max.connections.per.ip.overrides') ?? '').filter(parseIpOverride).length,
  )
}

const changed = (texts: ConfigTexts, kept: ConfigTexts): (readonly [string, string])[] =>
  [...texts].filter(([name, text]) => kept.get(name) !== text)

/** Returns the configs in `names` that cannot be changed without a restart. */
export function readOnlyBrokerConfigs(names: readonly string[]): string[] {
  return names.filter((name) => isBrokerConfig(name) && brokerConfigs[name].scope === 'read-only')
}

/** The definition of a config, if it exists. */
export function definitionOf(resourceType: 'topic' | 'broker' | 'group', name: string): ConfigDefinition | undefined {
  if (resourceType === 'topic') return isTopicConfig(name) ? topicConfigs[name] : undefined
  if (resourceType === 'group') return isGroupOverride(name) ? groupOverrides[name] : undefined
  return isBrokerConfig(name) ? brokerConfigs[name] : undefined
}
