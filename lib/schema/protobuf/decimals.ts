/** Shows `confluent.type.Decimal` as text such as "12.30", like Avro's decimals, and not as bytes with a scale. */
import type { DescMessage, JsonValue } from '@bufbuild/protobuf'
import { decimalText, parseDecimal, twosComplement } from '../decimal.ts'

/** The full name of Confluent's decimal message. */
export const decimalMessage = 'confluent.type.Decimal'

function isMembers(json: JsonValue): json is { [name: string]: JsonValue } {
  return typeof json === 'object' && json !== null && !Array.isArray(json)
}

/** Applies `convert` to each decimal in the JSON form of a message. */
export function mapDecimals(
  message: DescMessage,
  json: JsonValue,
  convert: (decimal: JsonValue) => JsonValue,
): JsonValue {
  if (message.typeName === decimalMessage) return convert(json)
  if (!isMembers(json) || message.typeName.startsWith('google.protobuf.')) return json
  const members = Object.entries(json).map(([name, value]): [string, JsonValue] => {
    const field = message.fields.find((candidate) => candidate.name === name || candidate.jsonName === name)
    const type = field?.message
    if (field === undefined || type === undefined) return [name, value]
    const inner = (item: JsonValue): JsonValue => mapDecimals(type, item, convert)
    if (field.fieldKind === 'map' && isMembers(value))
      return [name, Object.fromEntries(Object.entries(value).map(([key, item]) => [key, inner(item)]))]
    return [name, Array.isArray(value) ? value.map(inner) : inner(value)]
  })
  return Object.fromEntries(members)
}

/** Converts the message's JSON form to text. */
export function decimalToText(json: JsonValue): JsonValue {
  const { value, scale } = isMembers(json) ? json : {}
  return (typeof value === 'string' ? decimalText(Buffer.from(value, 'base64'), Number(scale)) : undefined) ?? json
}

/** Converts text or a number to the message's JSON form. */
export function decimalFromText(json: JsonValue): JsonValue {
  const decimal = typeof json === 'string' || typeof json === 'number' ? parseDecimal(String(json)) : undefined
  if (decimal === undefined) return json
  const { unscaled, scale } = decimal
  return {
    value: twosComplement(unscaled).toString('base64'),
    precision: String(unscaled).replace('-', '').length,
    scale,
  }
}
