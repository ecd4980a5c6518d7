/**
 * Finds settings that would not behave as documented. The config tables declare whether each config works, has no
 * effect or is rejected. This file adds the checks that involve several configs, or values that earlier releases
 * accepted.
 */
import { brokerConfigs, isBrokerConfig } from './broker-configs.ts'
import { type ConfigDefinition, invalidValue, isDefault, parseValue } from './define.ts'
import { perIpProblem } from './changes.ts'
import { controllerOnlyConfigs } from './controller-configs.ts'
import type { ConfigTexts } from './effective.ts'
import { overriddenConfig, protocolNameOf } from './listener-configs.ts'
import { isLoopback, type ListenerAddress, parseProtocolMap } from './listeners.ts'
import { mappingProblems } from './principal-mapping.ts'
import { type BrokerConfig, explicit, interBrokerListener, listenersOf, orderProblems, tolerated } from './resolve.ts'
import { isTopicConfig, topicConfigs } from './topic-configs.ts'

/** The result of a config audit: the settings that Samsa rejects, and the settings that have no effect. */
export interface ConfigAudit {
  /** Errors that prevent a new node from starting. An existing node may have inherited them from an earlier release. */
  readonly refused: readonly string[]
  /** Names of the configs that are set but can safely be ignored. */
  readonly ignored: readonly string[]
}

/** Audits a valid config. */
export function auditConfig(config: BrokerConfig): ConfigAudit {
  const perIp = perIpProblem(config[explicit])
  return {
    refused: [
      ...config[tolerated],
      ...(perIp === undefined ? [] : [perIp]),
      ...dynamicOnlyProblems(config),
      ...interBrokerProblems(config),
      ...openPeerProblems(config),
      ...[...config[explicit]].flatMap(([name, text]) =>
        name.endsWith('ssl.principal.mapping.rules')
          ? mappingProblems(text).map((problem) => `${name}: ${problem}`)
          : [],
      ),
      ...orderProblems(config, [
        ['group.consumer.min.session.timeout.ms', 'group.consumer.session.timeout.ms'],
        ['group.consumer.session.timeout.ms', 'group.consumer.max.session.timeout.ms'],
        ['group.consumer.min.heartbeat.interval.ms', 'group.consumer.heartbeat.interval.ms'],
        ['group.consumer.heartbeat.interval.ms', 'group.consumer.max.heartbeat.interval.ms'],
        ['group.consumer.min.assignment.interval.ms', 'group.consumer.assignment.interval.ms'],
        ['group.consumer.assignment.interval.ms', 'group.consumer.max.assignment.interval.ms'],
      ]),
    ],
    ignored: [...config[explicit]].flatMap(([name, text]) => (isIgnored(name, text) ? [name] : [])),
  }
}

/** Returns the configs that a dedicated broker sets to a non-default value, although only controllers read them. */
export function misplacedConfigs(config: BrokerConfig): readonly string[] {
  if (config['process.roles'].includes('controller')) return []
  return [...config[explicit]].flatMap(([name, text]) =>
    controllerOnlyConfigs.has(name) && isBrokerConfig(name) && !isDefault(brokerConfigs[name], text) ? name : [],
  )
}

/** Audits the configs of a topic or broker that are stored in the cluster. */
export function auditStoredConfigs(resourceType: 'topic' | 'broker', texts: ConfigTexts): ConfigAudit {
  const isTopic = resourceType === 'topic'
  const perIp = isTopic ? undefined : perIpProblem(texts)
  const refused = [...texts].flatMap(([name, text]) => {
    const problem = isTopic ? topicProblem(name, text) : brokerProblem(name, text)
    return problem === undefined ? [] : [invalidValue(name, text, problem)]
  })
  return {
    refused: perIp === undefined ? refused : [...refused, perIp],
    ignored: isTopic ? [] : [...texts].flatMap(([name, text]) => (isIgnored(name, text) ? [name] : [])),
  }
}

const topicProblem = (name: string, text: string): string | undefined =>
  isTopicConfig(name) ? parseValue(topicConfigs[name], text).problem : undefined

function brokerProblem(name: string, text: string): string | undefined {
  if (!isBrokerConfig(name)) return undefined
  return brokerConfigs[name].scope === 'read-only'
    ? 'it can only be set in the config file of a node'
    : parseValue(brokerConfigs[name], text).problem
}

function isIgnored(name: string, text: string): boolean {
  const definition: ConfigDefinition | undefined = isBrokerConfig(name) ? brokerConfigs[name] : overriddenConfig(name)
  // As in Kafka, a prefix applies only if the listener and the mechanism are in lower case.
  if (definition === undefined || /^listener\.name\..*[A-Z]/.test(name)) return true
  return (definition.effect === 'none' || definition.effect === 'planned') && !isDefault(definition, text)
}

/**
 * Rejects a peer listener that defaults to PLAINTEXT on a secured node, because clients could use it to bypass
 * authentication. Operators who trust their network can map the listener to PLAINTEXT explicitly.
 */
function openPeerProblems(config: BrokerConfig): string[] {
  const isPlain = ({ name }: ListenerAddress): boolean => protocolNameOf(config, name) === 'PLAINTEXT'
  const { client, peer } = listenersOf(config)
  if ((config['authorizer.class.name'] ?? '') === '' && client.every(isPlain)) return []
  const isExplicit = config[explicit].has('listener.security.protocol.map')
  const chosen = parseProtocolMap(isExplicit ? config['listener.security.protocol.map'] : [])
  return peer
    .filter((listener) => isPlain(listener) && !isLoopback(listener) && !chosen.has(listener.name))
    .map(
      ({ name }) =>
        `listener.security.protocol.map has no entry for ${name}, so anyone on the network could impersonate a node; add ${name}:SSL, or ${name}:PLAINTEXT if you trust the network`,
    )
}

/** Rejects static values of the configs that the controller reads only from the metadata. */
function dynamicOnlyProblems(config: BrokerConfig): string[] {
  const commands = [
    ['cordoned.log.dirs', 'samsa config set broker ID'],
    ['samsa.maintenance.nodes', 'samsa cluster maintenance enable ID'],
  ] as const
  return commands.flatMap(([name, command]) =>
    config[name].length === 0
      ? []
      : invalidValue(name, config[name].join(), `it can only be set dynamically, with "${command}"`),
  )
}

function interBrokerProblems(config: BrokerConfig): string[] {
  const name = config['inter.broker.listener.name']
  if (name === null) return []
  const { client, peer } = listenersOf(config)
  const interBroker = interBrokerListener(config, [...client, ...peer])
  if (interBroker === undefined) {
    if (!config['process.roles'].includes('broker')) return []
    return [invalidValue('inter.broker.listener.name', name, 'it is not among listeners')]
  }
  const [used] = peer
  if (used === undefined || !isOtherNetwork(interBroker, used)) return []
  const reason = `inter-broker traffic uses the host of ${used.name} (${used.host}), not ${interBroker.host}; give both listeners the same host`
  return [invalidValue('inter.broker.listener.name', name, reason)]
}

/** Whether the listeners are bound to different addresses, as far as that is known without a DNS lookup. */
function isOtherNetwork(one: ListenerAddress, other: ListenerAddress): boolean {
  const [a, b] = [one, other].map(({ host }) => (host === 'localhost' ? '127.0.0.1' : host)) as [string, string]
  const isAny = (host: string): boolean => host === '' || host === '0.0.0.0' || host === '::'
  const isNumeric = (host: string): boolean => /^[\d.]+$|:/.test(host)
  return a !== b && !isAny(a) && !isAny(b) && isNumeric(a) === isNumeric(b)
}
