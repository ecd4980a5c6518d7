/** Classifies the environment variables of the Apache, Confluent and Bitnami container images of Kafka. */
import { isBrokerConfig, unlistedKey } from '../../config/broker-configs.ts'
import { overriddenConfig } from '../../config/listener-configs.ts'
import { suggestBrokerConfig } from '../../config/suggestion.ts'

/** The meaning of an environment variable for a node. */
export type ImageVariable =
  /** The variable sets a config. */
  | { readonly kind: 'config'; readonly key: string }
  /** The variable names a file in the secrets directory. The config is the file's path or its contents. */
  | { readonly kind: 'secretPath' | 'secretContents'; readonly key: string }
  /** The variable is part of the listener settings that preceded `listeners`. */
  | { readonly kind: 'legacyAddress' }
  /** The variable belongs to the JVM, ZooKeeper, Kubernetes or the image's scripts. */
  | { readonly kind: 'irrelevant' }
  /** The variable has no effect, although its author may expect one. The hint is empty or starts with a semicolon. */
  | { readonly kind: 'unknown'; readonly hint: string }
  /** The variable is unsupported and cannot safely be ignored, so the node does not start. */
  | { readonly kind: 'rejected'; readonly reason: string }

/** The prefix of Bitnami's variables, which take precedence over those with the prefix KAFKA_. */
export const bitnamiPrefix = 'KAFKA_CFG_'

const runsCommand = (advice: string): ImageVariable => ({
  kind: 'rejected',
  reason: `Samsa does not run shell commands; ${advice}`,
})
const idCommand = runsCommand('set KAFKA_NODE_ID, or use --node-id-from-hostname')
const createUsers: ImageVariable = { kind: 'unknown', hint: '; see docs/operate/security.md for how to create users' }

/** The variables whose meaning does not follow from their name. */
const special: Readonly<Record<string, ImageVariable>> = {
  CLUSTER_ID: { kind: 'config', key: 'cluster.id' },
  KAFKA_KRAFT_CLUSTER_ID: { kind: 'config', key: 'cluster.id' },
  KAFKA_TLS_CLIENT_AUTH: { kind: 'config', key: 'ssl.client.auth' },
  KAFKA_SSL_KEYSTORE_FILENAME: { kind: 'secretPath', key: 'ssl.keystore.location' },
  KAFKA_SSL_TRUSTSTORE_FILENAME: { kind: 'secretPath', key: 'ssl.truststore.location' },
  KAFKA_SSL_KEY_CREDENTIALS: { kind: 'secretContents', key: 'ssl.key.password' },
  KAFKA_SSL_KEYSTORE_CREDENTIALS: { kind: 'secretContents', key: 'ssl.keystore.password' },
  KAFKA_SSL_TRUSTSTORE_CREDENTIALS: { kind: 'secretContents', key: 'ssl.truststore.password' },
  KAFKA_ADVERTISED_HOST_NAME: { kind: 'legacyAddress' },
  KAFKA_ADVERTISED_PORT: { kind: 'legacyAddress' },
  KAFKA_PORT: { kind: 'legacyAddress' },
  KAFKA_CREATE_TOPICS: { kind: 'unknown', hint: '; create the topics with "samsa topic apply"' },
  KAFKA_CLIENT_USERS: createUsers,
  KAFKA_CLIENT_PASSWORDS: createUsers,
  BROKER_ID_COMMAND: idCommand,
  KAFKA_BROKER_ID_COMMAND: idCommand,
  KAFKA_NODE_ID_COMMAND: idCommand,
  KAFKA_CONTROLLER_QUORUM_VOTERS_COMMAND: runsCommand('set KAFKA_CONTROLLER_QUORUM_VOTERS'),
}

/** Patterns for the irrelevant variables, without their prefix. */
const irrelevant: readonly RegExp[] = [
  /(^|_)OPTS$|^(JMX|LOG4J|TOOLS_LOG4J)_/,
  /^ZOOKEEPER_|^(INTER_BROKER_PROTOCOL|LOG_MESSAGE_FORMAT)_VERSION$/,
  /^(VERSION|HOME|ENABLE_KRAFT|KRAFT_MODE|SKIP_KRAFT_STORAGE_INIT|CLIENT_LISTENER_NAME)$/,
  // Kubernetes defines these for every service whose name starts with "kafka".
  /(^|_)SERVICE_(HOST|PORT(_\w+)?)$|(^|_)PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/,
]

/** Returns the meaning of a variable, or undefined if Kafka's images do not read it. */
export function classifyVariable(name: string, value: string): ImageVariable | undefined {
  const suffix = /^KAFKA_(?:CFG_)?(.+)$/.exec(name)?.[1]
  const isServicePort = name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(value)
  if (suffix !== undefined && (isServicePort || irrelevant.some((pattern) => pattern.test(suffix))))
    return { kind: 'irrelevant' }
  if (Object.hasOwn(special, name)) return special[name]
  if (suffix === undefined) return undefined
  const listener = /^TLS_(\w+)_CLIENT_AUTH$/.exec(suffix)?.[1]
  if (listener !== undefined) return { kind: 'config', key: `listener.name.${listener.toLowerCase()}.ssl.client.auth` }
  // Give no hint for Confluent Server configs. They resemble Kafka's, but suggesting a similar name would mislead.
  if (suffix.startsWith('CONFLUENT_')) return { kind: 'unknown', hint: '' }
  const key = keyOf(suffix)
  const isKnown = isBrokerConfig(key) || overriddenConfig(key) !== undefined || unlistedKey(key) !== undefined
  // Kafka ignores unknown keys, so existing deployments contain some.
  return isKnown ? { kind: 'config', key } : { kind: 'unknown', hint: suggestBrokerConfig(key) }
}

/** Converts a name to a config key: one underscore is a dot, two are an underscore, and three are a dash. */
function keyOf(name: string): string {
  return (
    name
      .toLowerCase()
      .replace(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1))
      // Bitnami's image accepts a single underscore in the standard listener names.
      .replace(/^listener\.name\.sasl\.(?=plaintext\.|ssl\.(?:ssl|sasl|plain|scram|oauth))/, 'listener.name.sasl_')
  )
}
