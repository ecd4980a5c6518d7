/** Per-listener configs. As in Kafka, `listener.name.NAME.KEY` overrides KEY. */
import { type ConfigValues, parseValue } from './define.ts'
import { jaasReadings } from './jaas.ts'
import { parseProtocolMap } from './listeners.ts'
import { saslConfigs } from './sasl-configs.ts'
import { tlsConfigs } from './tls-configs.ts'

const overridable = { ...tlsConfigs, ...saslConfigs }

/** The configs that can be overridden per listener. */
export type ListenerConfig = ConfigValues<typeof overridable>

/** The encryption and authentication that a listener uses. */
export interface SecurityProtocol {
  readonly tls: boolean
  readonly sasl: boolean
}

/** The security protocols, by Kafka's names. */
export const securityProtocols: Readonly<Record<string, SecurityProtocol>> = {
  PLAINTEXT: { tls: false, sasl: false },
  SSL: { tls: true, sasl: false },
  SASL_PLAINTEXT: { tls: false, sasl: true },
  SASL_SSL: { tls: true, sasl: true },
}

/** The configs that determine the security protocol of each listener. */
export interface ProtocolConfig {
  readonly 'listener.security.protocol.map': readonly string[]
  readonly 'controller.listener.names': readonly string[]
}

/** Whether a listener is a peer listener, which serves other nodes. */
export function isForNodes(config: ProtocolConfig, listener: string): boolean {
  return config['controller.listener.names'].some((name) => name.toUpperCase() === listener)
}

/**
 * Returns the name of a listener's security protocol. Without an entry in the protocol map, the peer listener uses
 * PLAINTEXT, and any other listener uses the protocol that it is named after.
 */
export function protocolNameOf(config: ProtocolConfig, listener: string): string {
  return (
    parseProtocolMap(config['listener.security.protocol.map']).get(listener) ??
    (isForNodes(config, listener) ? 'PLAINTEXT' : listener)
  )
}

/** Returns a listener's security protocol. The config must be valid. */
export function protocolOf(config: ProtocolConfig, listener: string): SecurityProtocol {
  return securityProtocols[protocolNameOf(config, listener)] ?? { tls: false, sasl: false }
}

/** Returns the definition of KEY in `listener.name.NAME.KEY`. For `sasl.jaas.config`, a mechanism may precede KEY. */
export function overriddenConfig(name: string) {
  const key = /^listener\.name\.[\w-]+(?:\.[\w-]+(?=\.sasl\.jaas\.config$))?\.(.+)$/.exec(name)?.[1]
  return key !== undefined && isOverridable(key) ? overridable[key] : undefined
}

const isOverridable = (key: string): key is keyof typeof overridable => Object.hasOwn(overridable, key)

/** Returns the configs of a listener: the node's configs, with the listener's overrides from `texts` applied. */
export function listenerConfig(
  config: ListenerConfig,
  texts: ReadonlyMap<string, string>,
  listener: string,
): ListenerConfig {
  const values: Record<string, unknown> = { ...config }
  for (const [key, definition] of Object.entries(overridable)) {
    const text = texts.get(`listener.name.${listener.toLowerCase()}.${key}`)
    const parsed = text === undefined ? undefined : parseValue(definition, text)
    if (parsed?.problem === undefined && parsed !== undefined) values[key] = parsed.value
  }
  // The names and values come from the config table, so they match its types.
  return values as unknown as ListenerConfig
}

/**
 * Parses the `user_NAME="PASSWORD"` entries of a listener's PLAIN JAAS config. Returns undefined if the listener has no
 * such config.
 */
export function plainUsers(
  texts: ReadonlyMap<string, string>,
  listener: string,
): ReadonlyMap<string, readonly string[]> | undefined {
  const jaas = texts.get(`listener.name.${listener.toLowerCase()}.plain.sasl.jaas.config`)
  if (jaas === undefined) return undefined
  const users = [...jaasReadings(jaas)].filter(([name]) => name.startsWith('user_'))
  return new Map(users.map(([name, passwords]) => [name.slice('user_'.length), passwords]))
}
