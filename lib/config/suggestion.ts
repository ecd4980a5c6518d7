/** Suggestions for unknown configs: the equivalent topic or broker config, or the most similar name. */
import { brokerConfigs, isBrokerConfig } from './broker-configs.ts'
import { nearest } from '../common/nearest.ts'
import { isTopicConfig, topicConfigs, topicSynonyms } from './topic-configs.ts'

/** Completes a message about an unknown topic config: `; did you mean "retention.ms"?` */
export function suggestTopicConfig(name: string): string {
  const [same] =
    Object.entries(topicSynonyms).find(([, synonyms]) => synonyms.some((synonym) => synonym.name === name)) ?? []
  if (same === undefined && isBrokerConfig(name)) return '; it is a broker config'
  return question(same ?? nearest(name, Object.keys(topicConfigs)))
}

/** Completes a message about an unknown broker config: `; did you mean "log.roll.ms"?` */
export function suggestBrokerConfig(name: string): string {
  const same = isTopicConfig(name) ? topicSynonyms[name]?.[0]?.name : undefined
  if (same === undefined && isTopicConfig(name)) return '; it is a topic config'
  return question(same ?? nearest(name, Object.keys(brokerConfigs)))
}

function question(name: string | undefined): string {
  return name === undefined ? '' : `; did you mean "${name}"?`
}
