/**
 * Resolves the effective value and source of each config, and builds the results of DescribeConfigs. The order of
 * precedence is Kafka's: topic, this broker (dynamic), all brokers (dynamic), the broker's config file, default.
 */
import { deletionProtectionConfig } from '../common/deletion-protection.ts'
import { type BrokerConfigName, brokerConfigs, isBrokerConfig } from './broker-configs.ts'
import { type ConfigDefinition, type ConfigType, type ConfigValue, defaultValue, define, parseValue } from './define.ts'
import { groupOverrides } from './group-overrides.ts'
import { type BrokerConfig, explicit, nodeIdOf } from './resolve.ts'
import { type BrokerSynonym, isTopicConfig, type TopicConfig, topicConfigs, topicSynonyms } from './topic-configs.ts'

/** The sources of config values, highest priority first. */
export type ConfigSource = 'topic' | 'group' | 'dynamicBroker' | 'dynamicDefaultBroker' | 'staticBroker' | 'default'

/** Unparsed config values, keyed by name. */
export type ConfigTexts = ReadonlyMap<string, string>

/** All sources of broker configs. */
export interface BrokerLayers {
  /** Per-broker dynamic configs. */
  readonly perBroker: ConfigTexts | undefined
  /** Cluster-wide dynamic configs. */
  readonly clusterDefault: ConfigTexts | undefined
  readonly node: BrokerConfig
}

/** The value of a config in one source. */
export interface ConfigSynonym {
  readonly name: string
  /** The value, or null if the config is sensitive. */
  readonly value: string | null
  readonly source: ConfigSource
}

/** A config as described to clients. */
export interface DescribedConfig {
  readonly name: string
  /** null if the config is not set, or sensitive. */
  readonly value: string | null
  readonly source: ConfigSource
  readonly readOnly: boolean
  readonly isSensitive: boolean
  readonly type: ConfigType
  readonly documentation: string
  /** All sources that set the config, highest priority first. */
  readonly synonyms: readonly ConfigSynonym[]
}

/** Collects a broker's config layers from the configs of a metadata image, which are keyed by `configKey`. */
export function brokerLayers(
  configs: ReadonlyMap<string, ConfigTexts>,
  brokerId: number,
  node: BrokerConfig,
): BrokerLayers {
  return { perBroker: configs.get(`broker/${brokerId}`), clusterDefault: configs.get('broker/'), node }
}

/** All configs of a topic. Values that cannot be parsed are ignored; they are rejected before they are stored. */
export function topicConfig(overrides: ConfigTexts | undefined, layers: BrokerLayers): TopicConfig {
  const values: Record<string, ConfigValue> = {}
  for (const [name, definition] of Object.entries<ConfigDefinition>(topicConfigs)) {
    values[name] =
      parsed(definition, overrides?.get(name)) ??
      parsed(definition, fromBroker(name, layers)[0]?.text) ??
      defaultValue(definition)
  }
  // The names and values come from the config table, so they match its types.
  return Object.freeze(values) as unknown as TopicConfig
}

function parsed(definition: ConfigDefinition, text: string | undefined): ConfigValue | undefined {
  if (text === undefined) return undefined
  const result = parseValue(definition, text)
  return result.problem === undefined ? result.value : undefined
}

/**
 * The config of a broker including its dynamic configs. `explicit` still contains only the values from file and command
 * line.
 */
export function effectiveBrokerConfig(layers: BrokerLayers): BrokerConfig {
  const { perBroker, clusterDefault, node } = layers
  if (perBroker === undefined && clusterDefault === undefined) return node
  const values: Record<string, ConfigValue> = { ...node }
  for (const texts of [clusterDefault, perBroker]) {
    for (const [name, text] of texts ?? []) {
      const value = isDynamic(name) ? parsed(brokerConfigs[name], text) : undefined
      if (value !== undefined) values[name] = value
    }
  }
  // The names and values come from the config table, so they match its types.
  return Object.freeze(values) as unknown as BrokerConfig
}

/** Whether a stored config applies. Earlier releases also stored configs that require a restart. */
const isDynamic = (name: string): name is BrokerConfigName =>
  isBrokerConfig(name) && brokerConfigs[name].scope !== 'read-only'

/**
 * Returns the stored value of a broker config, unless it is one that an earlier release accepted and this one rejects.
 */
function storedText(texts: ConfigTexts | undefined, name: string, definition: ConfigDefinition): string | undefined {
  const text = definition.scope === 'read-only' ? undefined : texts?.get(name)
  return parsed(definition, text) === undefined ? undefined : text
}

/** A broker config that provides the value of a topic config. */
interface BrokerValue {
  readonly name: string
  /** The value, converted to the unit of the topic config. */
  readonly text: string
  /** The value before unit conversion. */
  readonly written: string
  readonly source: ConfigSource
}

/** Returns the broker configs that provide a value for a topic config, highest priority first and the default last. */
function fromBroker(topicName: string, layers: BrokerLayers): readonly BrokerValue[] {
  const synonyms = isTopicConfig(topicName) ? (topicSynonyms[topicName] ?? []) : []
  const values: BrokerValue[] = []
  const sources = [
    { texts: layers.perBroker, source: 'dynamicBroker' },
    { texts: layers.clusterDefault, source: 'dynamicDefaultBroker' },
    { texts: layers.node[explicit], source: 'staticBroker' },
  ] as const
  for (const { texts, source } of sources) {
    for (const synonym of synonyms) {
      const written = texts?.get(synonym.name)
      if (written !== undefined) values.push({ name: synonym.name, text: inUnit(synonym, written), written, source })
    }
  }
  // Kafka lists the defaults of the other synonyms only if the first synonym is set.
  const isFirstSet = values.some(({ name }) => name === synonyms[0]?.name)
  for (const synonym of isFirstSet ? synonyms : synonyms.slice(0, 1)) {
    const written = isBrokerConfig(synonym.name) ? brokerConfigs[synonym.name].default : null
    if (written !== null)
      values.push({ name: synonym.name, text: inUnit(synonym, written), written, source: 'default' })
  }
  return values
}

/** Converts a broker value to the topic config's unit. A negative time means unlimited, and is not converted. */
function inUnit({ factor }: BrokerSynonym, text: string): string {
  return factor === 1 || Number(text) < 0 ? text : String(BigInt(text) * BigInt(factor))
}

/** Deletion protection is listed only where it is set, so that other topics have exactly the configs of Kafka. */
const withDeletionProtection: ConfigTable = {
  ...topicConfigs,
  [deletionProtectionConfig]: { ...topicConfigs[deletionProtectionConfig], hidden: false },
}

/** Describes the configs of a topic, sorted by name. */
export function effectiveTopicConfigs(
  overrides: ConfigTexts | undefined,
  layers: BrokerLayers,
  names: readonly string[] | null = null,
): DescribedConfig[] {
  const table = overrides?.has(deletionProtectionConfig) === true ? withDeletionProtection : topicConfigs
  return selectConfigs(table, names).map(([name, definition]) => {
    const synonyms = fromBroker(name, layers)
    const text = overrides?.get(name)
    const first = synonyms[0]
    return {
      name,
      value: text ?? first?.text ?? definition.default,
      source: text !== undefined ? 'topic' : (first?.source ?? 'default'),
      readOnly: false,
      isSensitive: false,
      type: definition.type,
      documentation: definition.doc,
      synonyms: [
        ...(text === undefined ? [] : [{ name, value: text, source: 'topic' as const }]),
        ...synonyms.map(({ name: synonym, written, source }) => ({ name: synonym, value: written, source })),
      ],
    }
  })
}

/** Kafka lists these configs only if they are set, and scripts rely on that to find a leftover throttle. */
const throttles: readonly string[] = [
  'leader.replication.throttled.rate',
  'follower.replication.throttled.rate',
  'replica.alter.log.dirs.io.max.bytes.per.second',
]

function staticText(node: BrokerConfig, name: string): string | undefined {
  const isId = name === 'broker.id' || (name === 'node.id' && node[explicit].has('broker.id'))
  return isId ? String(nodeIdOf(node)) : node[explicit].get(name)
}

/** Describes the configs of a broker, sorted by name. */
export function effectiveBrokerConfigs(
  layers: BrokerLayers,
  names: readonly string[] | null = null,
): DescribedConfig[] {
  const table = withUnknown(brokerConfigs, layers.clusterDefault, layers.perBroker)
  return selectConfigs(table, names).flatMap(([name, definition]) => {
    const isSensitive = definition.type === 'password'
    const sources: readonly (readonly [string | null | undefined, ConfigSource])[] = [
      [storedText(layers.perBroker, name, definition), 'dynamicBroker'],
      [storedText(layers.clusterDefault, name, definition), 'dynamicDefaultBroker'],
      [staticText(layers.node, name), 'staticBroker'],
      [definition.default, 'default'],
    ]
    const set = sources.flatMap(([value, source]) =>
      value === undefined || value === null ? [] : [{ name, value: isSensitive ? null : value, source }],
    )
    if (names === null && throttles.includes(name) && set[0]?.source === 'default') return []
    return {
      name,
      value: set[0]?.value ?? null,
      source: set[0]?.source ?? 'default',
      readOnly: definition.scope === 'read-only',
      isSensitive,
      type: definition.type,
      documentation: definition.doc,
      synonyms: set,
    }
  })
}

/** Describes the configs of a group, sorted by name. */
export function effectiveGroupConfigs(
  overrides: ConfigTexts | undefined,
  layers: BrokerLayers,
  names: readonly string[] | null = null,
): DescribedConfig[] {
  return selectConfigs(groupOverrides, names).map(([name, definition]) => {
    const [broker] = effectiveBrokerConfigs(layers, [`group.${name}`])
    const text = overrides?.get(name)
    return {
      name,
      value: text ?? broker?.value ?? definition.default,
      source: text !== undefined ? 'group' : (broker?.source ?? 'default'),
      readOnly: false,
      isSensitive: false,
      type: definition.type,
      documentation: definition.doc,
      synonyms: [
        ...(text === undefined ? [] : [{ name, value: text, source: 'group' as const }]),
        ...(broker?.synonyms ?? []),
      ],
    }
  })
}

/** Describes the cluster-wide dynamic configs that are set, as DescribeConfigs does for an empty broker name. */
export function clusterDefaultConfigs(
  texts: ConfigTexts | undefined,
  names: readonly string[] | null = null,
): DescribedConfig[] {
  return selectConfigs(withUnknown(brokerConfigs, texts), names).flatMap(([name, definition]) => {
    const text = storedText(texts, name, definition)
    if (text === undefined) return []
    const isSensitive = definition.type === 'password'
    const value = isSensitive ? null : text
    return [
      {
        name,
        value,
        source: 'dynamicDefaultBroker' as const,
        readOnly: false,
        isSensitive,
        type: definition.type,
        documentation: definition.doc,
        synonyms: [{ name, value, source: 'dynamicDefaultBroker' as const }],
      },
    ]
  })
}

type ConfigTable = Readonly<Record<string, ConfigDefinition>>

/** Adds stored configs that are not in the table. As in Kafka, their values are treated as sensitive. */
function withUnknown(table: ConfigTable, ...stored: readonly (ConfigTexts | undefined)[]): ConfigTable {
  const names = stored.flatMap((texts) => [...(texts?.keys() ?? [])]).filter((name) => !Object.hasOwn(table, name))
  if (names.length === 0) return table
  return { ...table, ...Object.fromEntries(names.map((name) => [name, unknownConfig])) }
}

const unknownConfig = define('password', null, '', { scope: 'cluster-wide', effect: 'none' })

/** Selects configs by name; null selects all that are not hidden. */
function selectConfigs(table: ConfigTable, names: readonly string[] | null): (readonly [string, ConfigDefinition])[] {
  return Object.entries(table)
    .filter(([name, definition]) => (names === null ? !definition.hidden : names.includes(name)))
    .sort(([a], [b]) => (a < b ? -1 : 1))
}
