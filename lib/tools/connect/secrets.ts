/** Redacts secrets from logs and REST API responses. */
import type { Logger } from '../../common/deps.ts'
import type { Config, ResolvedConfig } from './settings.ts'
import type { Settings } from './types.ts'

/** The replacement for a secret. Kafka shows passwords the same way. */
const hidden = '[hidden]'
const secretName =
  /passw|secret|token|credential|api\.?key|private.?key|keystore\.key|jaas|authorization\.header|user\.info/i
const secretInside =
  /:\/\/[^/@\s]*:([^/@\s]+)@|(?:password|secret|token|api-?key)=([^&;\s]+)|(?:authorization|token|api-?key): *([^|,]+)/gi
const variablesOnly = /^(\$\{[^}]*\})+$/

const secretsInside = (value: string): readonly string[] =>
  Array.from(value.matchAll(secretInside), ([, login, parameter, header]) => login ?? parameter ?? header ?? '')

/** A value that consists only of variables is not a secret, because it only specifies where the secret is stored. */
function isSecret(name: string, value: string, settings: Settings): boolean {
  if (value === '' || variablesOnly.test(value)) return false
  return settings[name]?.type === 'password' || secretName.test(name) || secretsInside(value).length > 0
}

/** Returns a config with its secrets redacted. */
export function withoutSecrets(config: Config, settings: Settings): Config {
  return Object.fromEntries(
    Object.entries(config).map(([key, value]) => [key, isSecret(key, value, settings) ? hidden : value]),
  )
}

/** Restores the stored secrets in a config that a client has read in redacted form and sent back. */
export function restoreSecrets(config: Config, stored: Config): Config {
  return Object.fromEntries(
    Object.entries(config).map(([key, value]) => [key, value === hidden ? (stored[key] ?? value) : value]),
  )
}

/**
 * Returns a function that redacts a config's secrets from messages, such as database errors. `texts` is the resolved
 * config.
 */
export function secretRemover(config: Config, settings: Settings, texts: ResolvedConfig): (text: string) => string {
  const secrets = [...texts].flatMap(([key, value]) =>
    value === config[key] && !isSecret(key, value, settings) ? [] : [value, ...secretsInside(value)],
  )
  const longestFirst = secrets.filter((secret) => secret.length > 2).sort((a, b) => b.length - a.length)
  return (text) => longestFirst.reduce((cleaned, secret) => cleaned.replaceAll(secret, hidden), text)
}

/** Wraps a logger so that secrets are redacted from string fields. */
export function loggerWithoutSecrets(logger: Logger, remove: (text: string) => string): Logger {
  const clean = (fields: object): object =>
    Object.fromEntries(
      Object.entries(fields).map(([name, value]: [string, unknown]) => [
        name,
        typeof value === 'string' ? remove(value) : value,
      ]),
    )
  return {
    debug: (fields, message) => logger.debug(clean(fields), message),
    info: (fields, message) => logger.info(clean(fields), message),
    warn: (fields, message) => logger.warn(clean(fields), message),
    error: (fields, message) => logger.error(clean(fields), message),
    fatal: (fields, message) => logger.fatal(clean(fields), message),
    child: (fields) => loggerWithoutSecrets(logger.child(fields), remove),
  }
}
