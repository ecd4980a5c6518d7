/** Parses the settings that connectors and transforms declare. Validation errors use Kafka's wording. */
import { type ConfigValue, type ConfigValues, invalidValue, parseValue } from '../../config/define.ts'
import { ConfigError, type Setting, type Settings } from './types.ts'

/** A config as it is stored and displayed, with unresolved variables. */
export type Config = Readonly<Record<string, string>>

/** A config whose variables have been resolved. */
export type ResolvedConfig = ReadonlyMap<string, string>

/**
 * Parses the keys that start with `prefix`. Returns the values (null if invalid) and the errors, keyed by setting name.
 */
export function parseSettings<S extends Settings>(settings: S, texts: ResolvedConfig, prefix = '') {
  const problems = new Map<string, string>()
  const parse = (name: string, setting: Setting): ConfigValue => {
    const { type, isRequired, aliases, oneOf } = setting
    const given = [name, ...aliases].map((key) => texts.get(prefix + key)).find((value) => value !== undefined)
    const text = given ?? setting.default
    if (given === undefined && isRequired)
      problems.set(name, `Missing required configuration "${prefix}${name}" which has no default value.`)
    else if (text !== null) {
      const canonical = oneOf?.find((allowed) => allowed.toLowerCase() === text.trim().toLowerCase()) ?? text
      const parsed = parseValue(setting, canonical)
      // Values are trimmed unless they consist only of whitespace, because a delimiter may be a tab.
      if (parsed.problem === undefined) return parsed.value === '' ? canonical : parsed.value
      problems.set(name, invalidValue(prefix + name, type === 'password' ? '[hidden]' : text, parsed.problem))
    }
    return null
  }
  const values = Object.entries(settings).map(([name, setting]) => [name, parse(name, setting)])
  return { values: Object.fromEntries(values) as ConfigValues<S>, problems }
}

/** Parses settings, and throws a ConfigError that lists all errors. */
export function settingValues<S extends Settings>(settings: S, texts: ResolvedConfig, prefix = ''): ConfigValues<S> {
  const { values, problems } = parseSettings(settings, texts, prefix)
  if (problems.size > 0) throw new ConfigError([...problems.values()].join('\n'))
  return values
}

/** Returns the names and aliases of the settings. */
export function settingNames(settings: Settings): readonly string[] {
  return Object.entries(settings).flatMap(([name, { aliases }]) => [name, ...aliases])
}
