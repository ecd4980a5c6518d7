/** Converts the config values of a topics file, which may have units, to the strings that Kafka expects. */
import { type ConfigDefinition, parseValue, splitList } from '../../config/define.ts'
import { nearest } from '../../common/nearest.ts'
import { isTopicConfig, topicConfigs, topicSynonyms } from '../../config/topic-configs.ts'
import { configNumber, InvalidValue } from '../common/values.ts'

/** A parsed value, or a message that describes the problem and how to fix it. */
export type Read<T> = { readonly value: T; readonly problem?: undefined } | { readonly problem: string }

/** Parses a value with one of the command-line parsers. */
export function readWith<T>(parse: (text: string) => T, text: string): Read<T> {
  try {
    return { value: parse(text) }
  } catch (error) {
    if (error instanceof InvalidValue) return { problem: `"${text}" is not valid. ${error.message}` }
    throw error
  }
}

/**
 * Validates a config name, and returns the problem if there is one. An unknown name is accepted unless it looks like a
 * typo, because the cluster may support more configs than Samsa does.
 */
export function validateConfigName(name: string): string | undefined {
  if (isTopicConfig(name)) return undefined
  const ofBroker = Object.entries(topicSynonyms).find(([, brokerConfigs]) =>
    brokerConfigs.some((synonym) => synonym.name === name),
  )
  if (ofBroker !== undefined) return `"${name}" is a broker config, not a topic config; write "${ofBroker[0]}".`
  const dotted = name.replaceAll(/[_-]/g, '.').replaceAll(/[a-z](?=[A-Z])/g, '$&.')
  const near = nearest(dotted, Object.keys(topicConfigs), 2)
  return near === undefined ? undefined : `there is no config "${name}"; write "${near}".`
}

/** Converts a value to Kafka's format, in which durations and sizes are plain numbers. The cluster checks ranges. */
export function configText(name: string, text: string): Read<string> {
  const trimmed = text.trim()
  const plain = /^-?[\d_]+$/.test(trimmed) ? trimmed.replaceAll('_', '') : trimmed
  const number = readWith((value) => configNumber(name, value), plain)
  if (number.problem !== undefined) return number
  if (number.value !== undefined) return { value: String(Math.round(number.value)) }
  if (!isTopicConfig(name)) return { value: plain }
  const definition: ConfigDefinition = topicConfigs[name]
  const { problem } = parseValue({ ...definition, min: undefined, max: undefined }, plain)
  if (problem === undefined) return { value: plain }
  const isNumber = ['int', 'long', 'double'].includes(definition.type)
  const expected = isNumber ? `Expected a number, such as ${definition.default}` : problem
  return { problem: `"${text}" is not valid. ${expected}.` }
}

/**
 * Whether two strings are the same config value, like `0.0005` and `5.0E-4`, `TRUE` and `true`, or `compact,delete` and
 * `delete, compact`.
 */
export function isSameValue(a: string, b: string): boolean {
  return a === b || canonical(a) === canonical(b)
}

function canonical(text: string): string {
  return splitList(text)
    .map((part) => {
      if (/^[+-]?\d+$/.test(part)) return String(BigInt(part.replace('+', '')))
      if (/^[+-]?(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/i.test(part)) return String(Number(part))
      return /^(true|false)$/i.test(part) ? part.toLowerCase() : part
    })
    .sort()
    .join()
}
