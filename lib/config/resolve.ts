/**
 * Resolves config files and command line options into a typed, validated config. Unknown keys and invalid values are
 * reported together, each with its location and a suggestion.
 */
import { plainConfigValue } from '../common/config-value.ts'
import { type BrokerConfigName, brokerConfigs, isBrokerConfig, unlistedKey } from './broker-configs.ts'
import { type ConfigValue, type ConfigValues, defaultValue, invalidValue, parseValue } from './define.ts'
import { isForNodes, overriddenConfig, protocolNameOf, protocolOf, securityProtocols } from './listener-configs.ts'
import { duplicateAddress, isHttpListener, type ListenerAddress, parseListeners } from './listeners.ts'
import { parseServers, parseVoters } from './quorum-addresses.ts'
import type { ConfigEntry } from './parse.ts'
import { superUserProblems } from './security-configs.ts'
import { suggestBrokerConfig } from './suggestion.ts'

/** The property key under which a config stores its explicitly set values. */
export const explicit: unique symbol = Symbol('explicit')
/** The property key under which a config stores the errors that earlier releases did not report. */
export const tolerated: unique symbol = Symbol('tolerated')

/** The config of a node: `config['message.max.bytes']`. */
export interface BrokerConfig extends ConfigValues<typeof brokerConfigs> {
  /**
   * The unparsed values from files and the command line, including keys that Samsa ignores. All other configs have
   * defaults.
   */
  readonly [explicit]: ReadonlyMap<string, string>
  /** Errors that are tolerated only on an existing node (see audit.ts). Defaults replace the invalid values. */
  readonly [tolerated]: readonly string[]
}

/** The listeners of a node. */
export interface NodeListeners {
  /** The listeners for clients. */
  readonly client: readonly ListenerAddress[]
  /** The listeners for other nodes, which are those in `controller.listener.names`. */
  readonly peer: readonly ListenerAddress[]
  /**
   * Advertised addresses. Port 0 means the listener's actual port. A listener without an entry advertises its own
   * address.
   */
  readonly advertised: readonly ListenerAddress[]
}

/** The replacement character, which decoding substitutes for invalid bytes. */
const undecodable = '\uFFFD'

/** An invalid config; `problems` has one line for each problem. */
export class ConfigError extends Error {
  override readonly name = 'ConfigError'
  readonly problems: readonly string[]

  constructor(problems: readonly string[]) {
    super(problems.join('\n'))
    this.problems = problems
  }
}

/**
 * Merges and validates config entries. Later sources override earlier ones.
 * @throws {ConfigError} with all unknown keys, invalid values and conflicts.
 */
export function resolveConfig(...sources: readonly ReadonlyMap<string, ConfigEntry>[]): BrokerConfig {
  const problems: string[] = []
  const newProblems: string[] = []
  const texts = new Map<string, string>()
  const values: Record<string, ConfigValue> = {}
  for (const [name, definition] of Object.entries(brokerConfigs)) values[name] = defaultValue(definition)
  const merged = new Map(sources.flatMap((source) => [...source]))
  for (const [name, { value: written, where }] of merged) {
    const value = plainConfigValue(name, written)
    const definition = overriddenConfig(name)
    if (definition !== undefined) {
      const { problem } = parseValue(definition, value)
      if (problem === undefined) texts.set(name, value.trim())
      else
        problems.push(`${where}: ${invalidValue(name, definition.type === 'password' ? '[hidden]' : value, problem)}`)
      continue
    }
    if (!isBrokerConfig(name)) {
      const unlisted = unlistedKey(name)
      if (unlisted === undefined || unlisted.refusal !== undefined) problems.push(`${where}: ${unknownKey(name)}`)
      else texts.set(name, value.trim())
      continue
    }
    if (value.includes(undecodable))
      newProblems.push(`${where}: ${name} has characters that are not UTF-8; save the file as UTF-8`)
    const parsed = parseValue(brokerConfigs[name], value)
    if (parsed.problem === undefined) {
      values[name] = parsed.value
      texts.set(name, value.trim())
    } else {
      const list = brokerConfigs[name].wasLax ? newProblems : problems
      const comment = /\s#/.test(value) ? '; put the comment on a separate line' : ''
      list.push(`${where}: ${invalidValue(name, value, parsed.problem)}${comment}`)
    }
  }
  const config = freeze(values, texts, newProblems)
  if (problems.length === 0) problems.push(...relationProblems(config))
  if (problems.length > 0) throw new ConfigError(problems)
  return config
}

/** Builds a config in which only `entries` are set, for tests and embedded nodes. */
export function configOf(entries: Readonly<Partial<Record<BrokerConfigName, string>>> = {}): BrokerConfig {
  return resolveConfig(new Map(Object.entries(entries).map(([name, value]) => [name, { value, where: name }])))
}

function freeze(
  values: Readonly<Record<string, ConfigValue>>,
  texts: ReadonlyMap<string, string>,
  problems: readonly string[],
): BrokerConfig {
  // The names and values come from the config table, so they match its types.
  return Object.freeze({ ...values, [explicit]: texts, [tolerated]: problems }) as unknown as BrokerConfig
}

function unknownKey(name: string): string {
  const withoutMechanism = name.replace(/^(listener\.name\.[\w-]+)\.(?:oauthbearer|plain|scram-sha-\d+)\./, '$1.')
  if (withoutMechanism !== name && overriddenConfig(withoutMechanism)?.effect === 'full')
    return `${name}: this config cannot be set per mechanism; remove the mechanism, as in ${withoutMechanism}`
  const refusal = unlistedKey(name)?.refusal
  if (refusal !== undefined) return `${name}: ${refusal}; remove this key`
  return `unknown config "${name}"${suggestBrokerConfig(name)}`
}

function relationProblems(config: BrokerConfig): string[] {
  const problems: string[] = []
  const oldId = config['broker.id']
  if (oldId >= 0 && config[explicit].has('node.id') && oldId !== config['node.id']) {
    problems.push(
      `node.id (${config['node.id']}) and broker.id (${oldId}) differ; broker.id is the old name of node.id, remove it`,
    )
  }
  if (config['process.roles'].length === 0)
    problems.push('process.roles is empty; set it to broker, controller or both')
  if ((config['log.dirs'] ?? []).length > 1) problems.push('log.dirs has several directories; a node uses only one')
  problems.push(
    ...orderProblems(config, [
      ['group.min.session.timeout.ms', 'group.max.session.timeout.ms'],
      ['replica.fetch.wait.max.ms', 'replica.lag.time.max.ms'],
      ['broker.heartbeat.interval.ms', 'broker.session.timeout.ms'],
      ['message.max.bytes', 'socket.request.max.bytes'],
    ]),
  )
  const clusterId = config['cluster.id']
  if (clusterId !== null && !isClusterId(clusterId))
    problems.push(`cluster.id "${clusterId}" must be 22 characters of URL-safe base64`)
  for (const setting of httpListenerSettings) {
    const http = httpListener(config, setting)
    if (typeof http === 'string') problems.push(`${setting}: ${http}`)
  }
  problems.push(...superUserProblems(config['super.users']))
  return [...problems, ...listenerProblems(config), ...quorumProblems(config)]
}

/** Whether the text is a valid value of `cluster.id`. */
export function isClusterId(text: string): boolean {
  return /^[A-Za-z0-9_-]{22}$/.test(text)
}

/** Checks that, in each pair of configs, the first value does not exceed the second. */
export function orderProblems(
  config: BrokerConfig,
  pairs: readonly (readonly [BrokerConfigName, BrokerConfigName])[],
): string[] {
  return pairs.flatMap(([smaller, larger]) => {
    const [low, high] = [Number(config[smaller]), Number(config[larger])]
    return low > high ? [`${smaller} (${low}) must not be above ${larger} (${high})`] : []
  })
}

function quorumProblems(config: BrokerConfig): string[] {
  const problems: string[] = []
  const voters = parseVoters(config['controller.quorum.voters'])
  if (voters.problem !== undefined) problems.push(`controller.quorum.voters: ${voters.problem}`)
  const servers = parseServers(config['controller.quorum.bootstrap.servers'])
  if (servers.problem !== undefined) problems.push(`controller.quorum.bootstrap.servers: ${servers.problem}`)
  const others =
    (servers.problem === undefined && servers.servers.length > 0) ||
    (voters.problem === undefined && voters.voters.some(({ id }) => id !== nodeIdOf(config)))
  const { peer } = listenersOf(config)
  const names = config['controller.listener.names'].join(', ')
  if (peer.length > 1)
    problems.push(
      `listeners: there are several peer listeners (controller.listener.names=${names}); only one is allowed`,
    )
  const fixedPort = config['samsa.peer.port']
  if (fixedPort !== 0 && peer[0]?.port !== fixedPort && !config['process.roles'].includes('controller'))
    problems.push(`samsa.peer.port (${fixedPort}) differs from the port of the peer listener in listeners; remove one`)
  if (peer.length === 0 && config['process.roles'].includes('controller')) {
    if (!config['process.roles'].includes('broker'))
      problems.push(`listeners: a controller needs a listener that is in controller.listener.names (${names})`)
    else if (others)
      problems.push(
        `listeners: in a multi-node cluster, each node needs a listener that is in controller.listener.names (${names})`,
      )
  }
  if (!config['process.roles'].includes('controller') && config['process.roles'].length > 0 && !others)
    problems.push('controller.quorum.bootstrap.servers: required for a node that is not a controller')
  return problems
}

function listenerProblems(config: BrokerConfig): string[] {
  const bound = parseListeners(config.listeners)
  const advertised = parseListeners(config['advertised.listeners'] ?? [])
  const problem = bound.problem ?? duplicateAddress(bound.listeners)
  if (bound.problem !== undefined || problem !== undefined) return [`listeners: ${problem}`]
  if (advertised.problem !== undefined) return [`advertised.listeners: ${advertised.problem}`]
  const problems: string[] = []
  const names = new Set(bound.listeners.map(({ name }) => name))
  for (const name of names) {
    const protocol = protocolNameOf(config, name)
    if (protocol.startsWith('SASL_') && isForNodes(config, name))
      problems.push(
        `listener.security.protocol.map: the peer listener ${name} does not support SASL; use SSL, which authenticates nodes by certificate`,
      )
    if (!Object.hasOwn(securityProtocols, protocol))
      problems.push(
        `listener.security.protocol.map: ${name} needs one of ${Object.keys(securityProtocols).join(', ')}${protocol === name ? '' : `, not ${protocol}`}`,
      )
  }
  for (const { name, host, port } of advertised.listeners) {
    if (!names.has(name)) problems.push(`advertised.listeners: ${name} is not among listeners`)
    if (host === '0.0.0.0' || host === '::')
      problems.push(`advertised.listeners: ${name} needs a host that clients can connect to`)
    if (port === 0) problems.push(`advertised.listeners: ${name} needs a port other than 0`)
  }
  if (config['process.roles'].includes('broker') && clientListeners(config, bound.listeners).length === 0) {
    problems.push('listeners: a broker needs a listener that is not in controller.listener.names')
  }
  return problems
}

const clientListeners = (config: BrokerConfig, all: readonly ListenerAddress[]): ListenerAddress[] =>
  all.filter((listener) => !isForNodes(config, listener.name))

/** The name of the listener at which other nodes connect. */
export const peerListenerOf = (config: BrokerConfig): string => listenersOf(config).peer[0]?.name ?? ''

/** The listeners of a valid config. */
export function listenersOf(config: BrokerConfig): NodeListeners {
  const bound = parseListeners(config.listeners)
  const parsed = parseListeners(config['advertised.listeners'] ?? [])
  const all = bound.problem === undefined ? bound.listeners : []
  const advertised = parsed.problem === undefined ? parsed.listeners : []
  const client = clientListeners(config, all)
  const peer = all.filter((listener) => isForNodes(config, listener.name))
  const interBroker = interBrokerListener(config, client)
  if (peer.length > 0 || interBroker === undefined || config['process.roles'].includes('controller'))
    return { client, peer, advertised }
  // A Kafka broker config has no controller listener, so other nodes reach this one on its inter-broker host.
  const name = (config['controller.listener.names'][0] ?? 'CONTROLLER').toUpperCase()
  const host = advertised.find((listener) => listener.name === interBroker.name)?.host
  return {
    client,
    peer: [{ name, host: interBroker.host, port: config['samsa.peer.port'] }],
    advertised: host === undefined ? advertised : [...advertised, { name, host, port: 0 }],
  }
}

/** The settings of the main HTTP listener, and of the schema registry's own listener. */
export const httpListenerSettings = ['samsa.http.listener', 'samsa.schema.registry.listener'] as const
export type HttpListenerSetting = (typeof httpListenerSettings)[number]

/** Returns an HTTP listener, undefined if it is disabled, or an error message. */
export function httpListener(
  config: BrokerConfig,
  setting: HttpListenerSetting = 'samsa.http.listener',
): ListenerAddress | string | undefined {
  const text = config[setting] ?? ''
  if (text === '') return undefined
  const { listeners: [listener] = [] } = { listeners: [], ...parseListeners([text]) }
  return listener !== undefined && isHttpListener(listener.name)
    ? listener
    : `"${text}" is not an address; use http://HOST:PORT or https://HOST:PORT`
}

/**
 * Returns the listener whose authentication HTTP also uses: the first SASL listener, or else the first client listener.
 */
export function authenticationListener(config: BrokerConfig): ListenerAddress | undefined {
  const { client } = listenersOf(config)
  return client.find(({ name }) => protocolOf(config, name).sasl) ?? client[0]
}

/** The listener in `inter.broker.listener.name`, by default the first one; undefined if there is no such listener. */
export function interBrokerListener(
  config: BrokerConfig,
  listeners: readonly ListenerAddress[],
): ListenerAddress | undefined {
  const name = config['inter.broker.listener.name']?.toUpperCase()
  return name === undefined ? listeners[0] : listeners.find((listener) => listener.name === name)
}

/** The node id, from `node.id` or `broker.id`. */
export function nodeIdOf(config: BrokerConfig): number {
  return !config[explicit].has('node.id') && config['broker.id'] >= 0 ? config['broker.id'] : config['node.id']
}

/** The data directory. */
export function dataDirOf(config: BrokerConfig): string {
  return config['log.dirs']?.[0] ?? config['log.dir']
}
