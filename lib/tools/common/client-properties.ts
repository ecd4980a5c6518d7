/** Reads files of Kafka client properties, as the Java client or librdkafka spells them. */
import { readFileSync, statSync } from 'node:fs'
import { basename } from 'node:path'
import { decodeTextFile } from '../../common/text-file.ts'
import { parseProperties } from '../../config/parse.ts'
import { readFailure, usageFailure } from './failure.ts'

/** Client properties by key. */
export type ClientProperties = Readonly<Record<string, string>>

/** Looks up the value of a property. */
export type Values = (key: string) => string | undefined

/** A line that only librdkafka understands. Its files have no escapes, so a backslash belongs to the value. */
const literalLine =
  /^[ \t]*(sasl\.(?:username|password|oauthbearer\.client\.secret)|ssl\.(?:ca|certificate|key)\.location)[ \t]*=[ \t]*(.*)$/gm

/** The contents of the pipes that were read, such as `<(command)`, because a second read would find them empty. */
const pipes = new Map<string, Buffer>()

/** Reads a properties file, or a file that it refers to. Throws Failure. */
export function readClientFile(path: string): Buffer {
  try {
    const bytes = pipes.get(path) ?? readFileSync(path)
    if (!statSync(path).isFile()) pipes.set(path, bytes)
    return bytes
  } catch (error) {
    throw readFailure(path, error)
  }
}

/** Reads a properties file, unless the caller already has its `bytes`. Throws Failure. */
export function readClientProperties(path: string, bytes = readClientFile(path)): ClientProperties {
  const { text } = decodeTextFile(bytes)
  const { entries, problems } = parseProperties(basename(path), text.replaceAll(literalLine, ''))
  if (problems.length > 0) throw usageFailure(`invalid client config ${path}:`, problems.join('\n'))
  return Object.fromEntries([
    ...[...entries].map(([key, { value }]) => [key, value] as const),
    ...[...text.matchAll(literalLine)].map(([, key = '', value = '']) => [key, value.trimEnd()] as const),
  ])
}

/** Returns the bootstrap addresses, if the properties have any. */
export function bootstrapIn(properties: ClientProperties): string | undefined {
  return properties['bootstrap.servers'] || properties['metadata.broker.list'] || undefined
}

/** The keys that take effect. The type of a store is detected, and the standard OAuth handlers are built in. */
const supportedKeys: readonly RegExp[] = [
  /^(security\.protocol|sasl\.(mechanisms?|jaas\.config|username|password|login\.callback\.handler\.class))$/,
  /^sasl\.oauthbearer\.(method|token\.endpoint\.url|scope|extensions|header\.urlencode|(client\.credentials\.)?client\.(id|secret))$/,
  /^(schema\.registry\.)?ssl\.((trust|key)store\.(location|password|type)|(ca|certificate|key)\.(location|pem))$/,
  /^(schema\.registry\.)?ssl\.(truststore\.certificates|keystore\.(key|certificate\.chain)|key\.password)$/,
  /^(schema\.registry\.)?(ssl\.endpoint\.identification\.algorithm|enable\.ssl\.certificate\.verification)$/,
  /^(schema\.registry\.)?(basic\.auth\.user\.info|(basic|bearer)\.auth\.credentials\.source)$/,
  /^(schema\.registry\.)?bearer\.auth\.(token|issuer\.endpoint\.url|client\.(id|secret)|scope|logical\.cluster|identity\.pool\.id)$/,
]

/** Whether a key is a supported TLS or authentication setting of the brokers or the registry. */
export function isSecurityKey(key: string): boolean {
  return supportedKeys.some((pattern) => pattern.test(key))
}

/** Returns the keys that have no effect. */
export function ignoredKeys(properties: ClientProperties): readonly string[] {
  const addresses = ['bootstrap.servers', 'metadata.broker.list', 'schema.registry.url']
  return Object.keys(properties).filter((key) => !isSecurityKey(key) && !addresses.includes(key))
}

/** Returns the properties that start with a prefix, without that prefix. */
export function underPrefix(properties: ClientProperties, prefix: string): ClientProperties {
  const entries = Object.entries(properties).filter(([key]) => key.startsWith(prefix))
  return Object.fromEntries(entries.map(([key, value]) => [key.slice(prefix.length), value]))
}
