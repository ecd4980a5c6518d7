/** Converts config descriptions to the wire format. */
import type { ConfigType } from '../../../../config/define.ts'
import {
  brokerLayers,
  type BrokerLayers,
  type ConfigSource,
  type DescribedConfig,
} from '../../../../config/effective.ts'
import { type BrokerConfig, explicit } from '../../../../config/resolve.ts'
import type { Services } from '../../handler.ts'

const sources: Readonly<Record<ConfigSource, number>> = {
  topic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  group: 8,
}

const types: Readonly<Record<ConfigType, number>> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

/** Returns the protocol code for a config source. */
export function configSourceCode(source: ConfigSource): number {
  return sources[source]
}

/** Returns the protocol code for a config type (DescribeConfigs v3+). */
export function configTypeCode(type: ConfigType): number {
  return types[type]
}

/** Returns the name of the peer listener. */
export function peerListenerName(config: BrokerConfig): string {
  return config['controller.listener.names'][0] ?? 'CONTROLLER'
}

/** Returns the defaults for new topics that this broker sets. A value of -1 leaves the choice to the controller. */
export function topicDefaults(config: BrokerConfig): {
  readonly partitions: number
  readonly replicationFactor: number
} {
  const valueOf = (name: 'num.partitions' | 'default.replication.factor'): number =>
    config[explicit].has(name) ? config[name] : -1
  return { partitions: valueOf('num.partitions'), replicationFactor: valueOf('default.replication.factor') }
}

/** Returns the current layers of this node's config. */
export function layersOf({ quorum, nodeId, config }: Services): BrokerLayers {
  return brokerLayers(quorum.image.configs, nodeId, config)
}

/** One config in a DescribeConfigs response. */
export function describedConfig(
  { name, value, source, readOnly, isSensitive, type, documentation, synonyms }: DescribedConfig,
  options: { readonly includeSynonyms: boolean; readonly includeDocumentation: boolean },
) {
  return {
    name,
    value,
    readOnly,
    configSource: configSourceCode(source),
    isSensitive,
    synonyms: options.includeSynonyms
      ? synonyms.map((synonym) => ({ ...synonym, source: configSourceCode(synonym.source) }))
      : [],
    configType: configTypeCode(type),
    documentation: options.includeDocumentation ? documentation : null,
  }
}
