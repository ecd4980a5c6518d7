/** Connector configs: parsing config files, resolving variables, and the settings that all connectors share. */
import { readFileSync } from 'node:fs'
import { basename, extname } from 'node:path'
import { describeJsonError } from '../../common/json-syntax.ts'
import { decodeTextFile } from '../../common/text-file.ts'
import type { ConfigValues } from '../../config/define.ts'
import { nearest } from '../../common/nearest.ts'
import { parseProperties } from '../../config/parse.ts'
import { connectors, findConnector, namesOf } from './connectors.ts'
import { makeConverter } from './converters.ts'
import { ignoredKeys } from './ignored-keys.ts'
import { secretRemover } from './secrets.ts'
import { type Config, parseSettings, settingNames, type ResolvedConfig } from './settings.ts'
import { topicCreationKeys } from './topic-creation.ts'
import { transformChain } from './transforms/chain.ts'
import { ConfigError, type Connector, setting, type Settings } from './types.ts'

/** A connector's name and config, as read from a file. */
export interface ConnectorFile {
  readonly name: string
  readonly config: Config
}

/** Environment variables. */
export type Environment = Readonly<Record<string, string | undefined>>

/** The upper limit of `tasks.max`. More tasks per connector would only overload the workers. */
export const maxTasks = 1000

const common = {
  'connector.class': setting('string', undefined, 'The name or Java class of the connector.'),
  'tasks.max': setting('int', '1', 'The maximum number of tasks. A source always runs one task.', {
    min: 1,
    max: maxTasks,
    importance: 'high',
  }),
  'key.converter': setting('string', null, 'The converter that serializes and deserializes keys.'),
  'value.converter': setting('string', null, 'The converter that serializes and deserializes values.'),
  'header.converter': setting('string', null, 'The converter that serializes and deserializes headers.'),
  transforms: setting('list', '', 'The aliases of the transforms, in the order in which they are applied.'),
  predicates: setting('list', '', 'The aliases of the predicates that transforms use.'),
  'errors.tolerance': setting('string', 'none', 'none fails the task on a bad record; all skips the record.', {
    oneOf: ['none', 'all'],
  }),
} as const

const topicCreationDoc = 'Used for topics that the connector creates. -1 uses the cluster default.'

/** The settings of every source connector. */
export const sourceSettings = {
  ...common,
  'types.header.enable': setting(
    'boolean',
    'true',
    'Whether the header __samsa.types carries the types that a converter drops.',
  ),
  'topic.creation.default.partitions': setting('int', '-1', topicCreationDoc),
  'topic.creation.default.replication.factor': setting('int', '-1', topicCreationDoc),
} as const

/** The settings of every sink connector. */
export const sinkSettings = {
  ...common,
  topics: setting('list', '', 'The topics to consume.', { importance: 'high' }),
  'topics.regex': setting('string', '', 'A regular expression that matches the topics to consume.', {
    importance: 'high',
  }),
  'errors.deadletterqueue.topic.name': setting('string', '', 'The dead-letter topic for bad records.'),
  'errors.deadletterqueue.topic.replication.factor': setting('int', '-1', topicCreationDoc),
  'errors.deadletterqueue.context.headers.enable': setting(
    'boolean',
    'false',
    'Whether to add headers that describe the error to dead-letter records.',
  ),
  'consumer.override.group.id': setting('string', null, 'The consumer group of the sink. The default is connect-NAME.'),
  'consumer.override.auto.offset.reset': setting(
    'string',
    'earliest',
    'Where to start if the group has no committed offset.',
    {
      oneOf: ['earliest', 'latest'],
    },
  ),
  'consumer.override.isolation.level': setting(
    'string',
    'read_committed',
    'Whether records of open and aborted transactions are read.',
    {
      oneOf: ['read_committed', 'read_uncommitted'],
    },
  ),
  'consumer.override.max.poll.records': setting(
    'int',
    '2000',
    'The maximum number of records per write. A fetched batch is never split, so a write can be larger.',
    {
      min: 1,
    },
  ),
} as const

/** Parses a `.properties` file, or a JSON file with or without the `name` and `config` wrapper. Throws ConfigError. */
export function parseConnectorFile(path: string, text: string): ConnectorFile {
  const file = basename(path, extname(path))
  if (!text.trimStart().startsWith('{')) {
    const { entries, problems } = parseProperties(basename(path), text)
    if (problems.length > 0) throw new ConfigError(problems.join('\n'))
    const config = Object.fromEntries(Array.from(entries, ([key, { value }]) => [key, value]))
    return { name: config['name'] ?? file, config }
  }
  let json: object
  try {
    json = JSON.parse(text) as object
  } catch {
    throw new ConfigError(`${path} is not valid JSON: ${describeJsonError(text)}.`)
  }
  const { name, config } = json as { readonly name?: unknown; readonly config?: unknown }
  const plain = configOf(typeof config === 'object' && config !== null ? config : json)
  return { name: typeof name === 'string' ? name : (plain['name'] ?? file), config: plain }
}

/** Converts a JSON object to a config with string values, omitting null values. Throws ConfigError. */
export function configOf(json: object): Config {
  const entries = Object.entries(json).filter(([, value]) => value !== null && value !== undefined)
  const nested = entries.find(([, value]) => typeof value === 'object')
  if (nested !== undefined) throw new ConfigError(`"${nested[0]}" must be a string, not an object or an array.`)
  return Object.fromEntries(entries.map(([key, value]) => [key, String(value)]))
}

/** Replaces `${env:NAME}` and `${file:PATH:KEY}`. Throws ConfigError. */
export function resolveVariables(config: Config, environment: Environment): ResolvedConfig {
  const resolve = (key: string, value: string): string =>
    value.replace(
      /\$\{(?:env:([^}]+)|file:([^}]+):([^:}]+))\}/g,
      (_, name?: string, path: string = '', entry: string = '') => {
        const resolved = name === undefined ? fileEntry(path, entry) : environment[name]
        if (resolved !== undefined) return resolved
        const missing =
          name === undefined ? `cannot read ${entry} from ${path}` : `the environment variable ${name} is not set`
        throw new ConfigError(`${key}: ${missing}.`)
      },
    )
  return new Map(Object.entries(config).map(([key, value]) => [key, resolve(key, value)]))
}

function fileEntry(path: string, key: string): string | undefined {
  try {
    return parseProperties(path, decodeTextFile(readFileSync(path)).text).entries.get(key)?.value
  } catch {
    return undefined
  }
}

/** The result of validating a config. */
export interface CheckedConfig {
  readonly connector: Connector | undefined
  /** The definitions of all settings that the connector accepts. */
  readonly settings: Settings
  /** The config with its variables resolved. */
  readonly texts: ResolvedConfig
  /** Validation errors, keyed by setting name. */
  readonly problems: ReadonlyMap<string, string>
  /** The config keys that the connector does not recognize. */
  readonly unknown: readonly string[]
  /** Redacts the config's secrets from a message. */
  readonly removeSecrets: (text: string) => string
}

/** Validates a config without contacting the external system. */
export function checkConfig(config: Config, environment: Environment): CheckedConfig {
  const problems = new Map<string, string>()
  const attempt = <T>(key: string, work: () => T): T | undefined => {
    try {
      return work()
    } catch (error) {
      if (!(error instanceof ConfigError)) throw error
      problems.set(key, error.message)
      return undefined
    }
  }
  const className = config['connector.class'] ?? ''
  const connector = findConnector(className)
  const ofKind = connector?.kind === 'source' ? sourceSettings : sinkSettings
  const settings: Settings = connector === undefined ? common : { ...ofKind, ...connector.settings }
  const texts =
    attempt('connector.class', () => resolveVariables(config, environment)) ?? new Map(Object.entries(config))
  const { values, problems: wrong } = parseSettings(settings, texts)
  for (const [key, problem] of wrong) problems.set(key, problem)
  if (connector === undefined && className !== '') problems.set('connector.class', unknownConnectorMessage(className))
  // Configs often set `schemas.enable` for every converter, but only JsonConverter has that option.
  const converterKeys = ['key.converter', 'value.converter', 'header.converter'].flatMap((key) =>
    ['schemas.enable', ...(attempt(key, () => makeConverter(key, texts))?.options ?? [])].map(
      (option) => `${key}.${option}`,
    ),
  )
  const chain = attempt('transforms', () => transformChain(texts))
  if (connector?.kind === 'sink' && problems.size === 0) {
    const { topics, 'topics.regex': regex } = values as ConfigValues<typeof sinkSettings>
    if ((topics.length === 0) === (regex === '')) problems.set('topics', 'Must configure one of topics or topics.regex')
  }
  // Reject quotes in topic names. A properties file keeps them as part of the value, and no topic name can contain
  // them.
  for (const key of ['topic', 'topics', 'topic.prefix', 'errors.deadletterqueue.topic.name'])
    if (key in settings && /["']/.test(texts.get(key) ?? ''))
      problems.set(key, `A topic name cannot contain quotes. Remove them from "${key}".`)
  if (problems.size === 0)
    for (const [key, problem] of Object.entries(connector?.check?.(values, texts) ?? {})) problems.set(key, problem)
  const knownKeys = new Set([
    ...settingNames(settings),
    ...(chain?.names ?? []),
    ...converterKeys,
    ...ignoredKeys,
    ...(connector?.ignoredKeys ?? []),
    ...(connector?.dynamicKeys?.(texts) ?? []),
    ...(connector?.kind === 'source' ? topicCreationKeys(texts) : []),
  ])
  const isKnown = (key: string): boolean =>
    knownKeys.has(key) || knownKeys.has(`${key}=${texts.get(key)?.trim().toLowerCase()}`)
  const removeSecrets = secretRemover(config, settings, texts)
  return {
    connector,
    settings,
    texts,
    problems: new Map(Array.from(problems, ([key, problem]) => [key, removeSecrets(problem)])),
    unknown: connector === undefined || chain === undefined ? [] : Object.keys(config).filter((key) => !isKnown(key)),
    removeSecrets,
  }
}

function unknownConnectorMessage(name: string): string {
  const near = nearest(name.slice(name.lastIndexOf('.') + 1), connectors.flatMap(namesOf))
  const names = connectors.map((connector) => connector.name).join(', ')
  return `Unknown connector "${name}"${near === undefined ? '.' : `; did you mean "${near}"?`} Available connectors: ${names}.`
}
