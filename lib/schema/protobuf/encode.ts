/**
 * Encodes a JSON value as a Protobuf message with @bufbuild/protobuf, and adds the validation that this library lacks.
 */
import { type DescMessage, fromJson, type JsonValue, type Registry, ScalarType, toBinary } from '@bufbuild/protobuf'
import { parseDecimal, rescale, twosComplement } from '../../values/decimal.ts'
import { isArray, isObject, type Json, quoteJson, TypedText } from '../../values/json-tree.ts'
import { JsonNumber } from '../../values/json.ts'
import { holdsDigits, isSpecialFloat, isUnicode, parseBase64 } from '../../values/scalars.ts'
import { decimalMessage, isWrapper } from './known-files.ts'
import type { Member } from './wire.ts'
import type { OnDoubt } from '../types.ts'
import { isCalendarDay } from '../../common/time-text.ts'

interface Context {
  readonly registry: Registry
  readonly onDoubt: OnDoubt | undefined
}

/** Encodes a message. Throws an error if the value does not match the type, or would be changed. */
export function encodeMessage(message: DescMessage, value: Json, context: Context): Uint8Array {
  const { registry } = context
  return toBinary(message, fromJson(message, messageJson(message, value, context), { registry }))
}

/** Converts a value to the library's JSON. */
function messageJson(message: DescMessage, given: Json, context: Context): JsonValue {
  const value = given instanceof TypedText ? given.text : given
  const { typeName, name } = message
  if (typeName === decimalMessage) return decimalJson(value) ?? untypedJson(value)
  if (isWrapper(message)) return scalarJson(message.fields[0]?.scalar, value, name, context)
  if (typeName === 'google.protobuf.Timestamp' && typeof value === 'string' && !isCalendarDay(value))
    throw new Error(`${quoteJson(value)} is not a valid time`)
  if (typeName === 'google.protobuf.Any' && isObject(value)) {
    const url = value.get('@type')
    const type = typeof url === 'string' ? context.registry.getMessage(url.slice(url.lastIndexOf('/') + 1)) : undefined
    if (type === undefined || type === message) return untypedJson(value)
    const inner = type.typeName.startsWith('google.protobuf.') ? value.get('value') : undefined
    if (inner !== undefined) return { '@type': url as string, value: messageJson(type, inner, context) }
    return messageJson(type, value, context)
  }
  if (!isObject(value) || /^google\.protobuf\.(?:Struct|Value)$/.test(typeName)) return untypedJson(value)
  return Object.fromEntries(
    Array.from(value, ([key, item]) => {
      const member = key.startsWith('[')
        ? context.registry.getExtension(key.slice(1, -1))
        : message.fields.find((field) => field.name === key || field.jsonName === key)
      return [key, member === undefined ? untypedJson(item) : memberJson(member, item, context)]
    }),
  )
}

function memberJson(member: Member, value: Json, context: Context): JsonValue {
  const one = (item: Json): JsonValue =>
    member.message === undefined
      ? scalarJson(member.scalar, item, member.name, context)
      : messageJson(member.message, item, context)
  if (member.fieldKind === 'map' && isObject(value))
    return Object.fromEntries(Array.from(value, ([key, item]) => [unicode(key), one(item)]))
  return member.fieldKind === 'list' && isArray(value) ? value.map(one) : one(value)
}

function scalarJson(type: ScalarType | undefined, value: Json, name: string, { onDoubt }: Context): JsonValue {
  const text = value instanceof JsonNumber ? value.text : typeof value === 'string' ? value : undefined
  if (text === undefined || type === undefined || type === ScalarType.STRING || type === ScalarType.BOOL)
    return untypedJson(value)
  const mismatch = (what: string): Error => new Error(`the field "${name}" must be ${what}, but is ${quoteJson(value)}`)
  if (type === ScalarType.BYTES) {
    if (typeof value !== 'string' || parseBase64(value) === undefined) throw mismatch('bytes in base64')
    return value
  }
  if (type === ScalarType.FLOAT || type === ScalarType.DOUBLE) {
    const kind = type === ScalarType.FLOAT ? 'float' : 'double'
    if (isSpecialFloat(text)) return text
    const stored = kind === 'float' ? Math.fround(Number(text)) : Number(text)
    if (holdsDigits(kind, text)) return stored
    if (onDoubt === undefined || !Number.isFinite(stored) || parseDecimal(text) === undefined)
      throw mismatch(`a number that a ${kind} holds without rounding`)
    onDoubt('rounded', `Field "${name}" was rounded to the precision of its floating-point type.`)
    return stored
  }
  const decimal = parseDecimal(text)
  const integer = decimal && rescale(decimal, 0)
  if (integer === undefined) throw mismatch('an integer')
  return String(integer)
}

/** Converts JSON whose numbers are doubles, as in a `google.protobuf.Struct`. */
function untypedJson(value: Json): JsonValue {
  if (value instanceof JsonNumber) {
    if (!holdsDigits('double', value.text)) throw new Error(`the number ${quoteJson(value)} would be rounded`)
    return Number(value.text)
  }
  if (value instanceof TypedText) return value.text
  if (isArray(value)) return value.map(untypedJson)
  if (isObject(value)) return Object.fromEntries(Array.from(value, ([key, item]) => [unicode(key), untypedJson(item)]))
  return typeof value === 'string' ? unicode(value) : value
}

function unicode(text: string): string {
  if (!isUnicode(text)) throw new Error(`the text ${quoteJson(text)} is not valid Unicode`)
  return text
}

/** Converts text or a number, such as "12.30", to the fields of `confluent.type.Decimal`. */
function decimalJson(value: Json): JsonValue | undefined {
  const text = value instanceof JsonNumber ? value.text : value
  const decimal = typeof text === 'string' ? parseDecimal(text) : undefined
  if (decimal === undefined) return undefined
  const { unscaled, scale } = decimal
  return {
    value: twosComplement(unscaled).toString('base64'),
    precision: String(unscaled).replace('-', '').length,
    scale,
  }
}
