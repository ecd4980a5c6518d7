/**
 * Definition and parsing of configs. The tables in this folder are data; values are parsed only here, with Kafka's
 * error messages.
 */

/** Types of config values, as in Kafka. */
export type ConfigType = 'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password'

/**
 * A parsed value; null only if the default is null. Longs above 2⁵³ lose precision, which only matters for "unlimited".
 */
export type ConfigValue = boolean | number | string | readonly string[] | null

/** The TypeScript type of a config type. */
export type TypedValue<T extends ConfigType> = T extends 'boolean'
  ? boolean
  : T extends 'int' | 'short' | 'long' | 'double'
    ? number
    : T extends 'list'
      ? readonly string[]
      : string

/**
 * How a broker config can be updated: only with a restart, dynamically per broker, or dynamically per broker and
 * cluster-wide.
 */
export type ConfigScope = 'read-only' | 'per-broker' | 'cluster-wide'

/** Importance, as in Kafka. */
export type ConfigImportance = 'high' | 'medium' | 'low'

/**
 * The effect of setting a config.
 * - `full`: it works as described.
 * - `none`: it has no meaning in Samsa.
 * - `planned`: its feature is not implemented yet.
 * - `refused`: it is rejected, because it would promise something that Samsa does not do.
 */
export type ConfigEffect = 'full' | 'none' | 'planned' | 'refused'

/** The definition of a config. */
export interface ConfigDefinition<T extends ConfigType = ConfigType, D extends string | null = string | null> {
  readonly type: T
  /** The default as an unparsed string; null means not set. */
  readonly default: D
  readonly min?: number | undefined
  readonly max?: number | undefined
  /** The allowed values or, for a list, the allowed elements. */
  readonly oneOf?: readonly string[] | undefined
  /** Validates one element of a list value. */
  readonly isMember?: ((member: string, members: readonly string[]) => boolean) | undefined
  readonly scope: ConfigScope
  readonly importance: ConfigImportance
  readonly effect: ConfigEffect
  /** The reason why every value except the default is rejected. */
  readonly refusal: string | undefined
  /** True if an earlier release accepted values that are now invalid. Such values must not stop an upgraded node. */
  readonly wasLax: boolean
  /** A hidden config is accepted, but DescribeConfigs does not list it. */
  readonly hidden: boolean
  readonly doc: string
}

/** Optional properties of a definition. */
export interface ConfigOptions {
  readonly min?: number
  readonly max?: number
  readonly oneOf?: readonly string[]
  readonly isMember?: (member: string, members: readonly string[]) => boolean
  readonly scope?: ConfigScope
  readonly importance?: ConfigImportance
  readonly effect?: Exclude<ConfigEffect, 'refused'>
  readonly refusal?: string
  readonly wasLax?: boolean
  readonly hidden?: boolean
}

/** Defines a config. */
export function define<T extends ConfigType, const D extends string | null>(
  type: T,
  defaultText: D,
  doc: string,
  options: ConfigOptions = {},
): ConfigDefinition<T, D> {
  return {
    type,
    default: defaultText,
    doc,
    min: options.min,
    max: options.max,
    oneOf: options.oneOf,
    isMember: options.isMember,
    scope: options.scope ?? 'read-only',
    importance: options.importance ?? 'medium',
    effect: options.refusal === undefined ? (options.effect ?? 'full') : 'refused',
    refusal: options.refusal,
    wasLax: options.wasLax ?? options.refusal !== undefined,
    hidden: options.hidden ?? false,
  }
}

/** The values of all configs of a table. */
export type ConfigValues<Table extends Readonly<Record<string, ConfigDefinition>>> = {
  readonly [K in keyof Table]: TypedValue<Table[K]['type']> | (Table[K]['default'] extends string ? never : null)
}

/** The maximum value of an int config, as a string. */
export const maxIntText = '2147483647'
/** The maximum value of a long config, as a string. */
export const maxLongText = '9223372036854775807'

/** The reason for rejecting configs that name a Java class. */
export const noClasses = 'Samsa cannot run Java classes'

const ranges = {
  short: [-32768n, 32767n],
  int: [-2147483648n, 2147483647n],
  long: [-9223372036854775808n, 9223372036854775807n],
} as const

/** A parsed value, or an error message that does not include the config name. */
export type Parsed = { readonly value: ConfigValue; readonly problem?: undefined } | { readonly problem: string }

/** Parses a value and checks whether it is allowed. */
export function parseValue(definition: ConfigDefinition, text: string): Parsed {
  const parsed = parseTyped(definition, text)
  if (parsed.problem !== undefined || definition.refusal === undefined || isDefault(definition, text)) return parsed
  return { problem: definition.refusal }
}

function parseTyped(definition: ConfigDefinition, text: string): Parsed {
  const trimmed = text.trim()
  switch (definition.type) {
    case 'boolean':
      return parseBoolean(trimmed)
    case 'short':
    case 'int':
    case 'long':
      return parseInteger(definition, definition.type, trimmed)
    case 'double':
      return parseDouble(definition, trimmed)
    case 'list':
      return parseList(definition, trimmed)
    case 'string':
    case 'class':
      return isAllowed(definition, trimmed) ? { value: trimmed } : { problem: notAllowed(definition) }
    case 'password':
      return { value: text }
  }
}

function parseBoolean(text: string): Parsed {
  const lower = text.toLowerCase()
  if (lower === 'true' || lower === 'false') return { value: lower === 'true' }
  return { problem: 'Expected value to be either true or false' }
}

function parseInteger(definition: ConfigDefinition, type: 'short' | 'int' | 'long', text: string): Parsed {
  const wrong = { problem: `Not a number of type ${type.toUpperCase()}` }
  if (!/^[+-]?\d{1,30}$/.test(text)) return wrong
  const exact = BigInt(text.startsWith('+') ? text.slice(1) : text)
  const [low, high] = ranges[type]
  return exact < low || exact > high ? wrong : checkRange(definition, Number(exact))
}

function parseDouble(definition: ConfigDefinition, text: string): Parsed {
  const value = Number(text)
  return text === '' || !Number.isFinite(value)
    ? { problem: 'Not a number of type DOUBLE' }
    : checkRange(definition, value)
}

function checkRange(definition: ConfigDefinition, value: number): Parsed {
  if (definition.min !== undefined && value < definition.min)
    return { problem: `Value must be at least ${definition.min}` }
  if (definition.max !== undefined && value > definition.max)
    return { problem: `Value must be no more than ${definition.max}` }
  if (!isAllowed(definition, String(value))) return { problem: `Value must be one of: ${definition.oneOf?.join(', ')}` }
  return { value }
}

function parseList(definition: ConfigDefinition, text: string): Parsed {
  const members = splitList(text)
  if (members.includes('')) return { problem: 'Configuration contains an empty member' }
  if (new Set(members).size < members.length) return { problem: 'Configuration contains a duplicate member' }
  const invalid = members.find((member) => definition.isMember?.(member, members) === false)
  if (invalid !== undefined) return { problem: `Configuration contains an invalid member: ${invalid}` }
  return members.every((member) => isAllowed(definition, member))
    ? { value: members }
    : { problem: notAllowed(definition) }
}

const isAllowed = ({ oneOf }: ConfigDefinition, word: string): boolean => oneOf === undefined || oneOf.includes(word)

const notAllowed = (definition: ConfigDefinition): string =>
  `String must be one of: ${(definition.oneOf ?? []).join(', ')}`

/** Whether the text equals the config's default, ignoring case and surrounding whitespace. */
export function isDefault(definition: ConfigDefinition, text: string): boolean {
  return text.trim().toLowerCase() === (definition.default ?? '').toLowerCase()
}

/** Splits a comma-separated list. */
export function splitList(text: string): readonly string[] {
  return text.trim() === '' ? [] : text.split(',').map((member) => member.trim())
}

/** Formats Kafka's error message for an invalid value. */
export function invalidValue(name: string, text: string, problem: string): string {
  return `Invalid value ${text} for configuration ${name}: ${problem}`
}

/** The parsed default. A test checks that all defaults are valid. */
export function defaultValue(definition: ConfigDefinition): ConfigValue {
  if (definition.default === null) return null
  const parsed = parseValue(definition, definition.default)
  return parsed.problem === undefined ? parsed.value : null
}
