/** Encodes JSON values in Avro's binary encoding. It accepts the decoder's output, and unions with branch names. */
import { parseDecimal, rescale, twosComplement } from '../../values/decimal.ts'
import { isArray, isObject, type Json, maxNesting, quoteJson, TypedText } from '../../values/json-tree.ts'
import { JsonNumber } from '../../values/json.ts'
import { ValueError } from '../errors.ts'
import { holdsDigits, isSpecialFloat, isUnicode, parseBase64 } from '../../values/scalars.ts'
import { type DecimalType, isAmbiguous, type JsonKind, jsonKindOf, logicalTypeOf } from './logical-types.ts'
import { parseAvroTime } from './times.ts'
import { type AvroType, type CollectionType, type RecordType, shortName, typeName, type UnionType } from './types.ts'
import type { OnDoubt } from '../types.ts'

/** Bounds the work for one value. Nested unions can make the search for matching branches exponential. */
const maxSteps = 2_000_000
const timeExamples = {
  date: '2026-01-31',
  time: '12:00:00.000',
  timestamp: '2026-01-31T12:00:00.000Z',
  'local-timestamp': '2026-01-31T12:00:00.000',
} as const

/** A value does not match a type. It is returned and not thrown, because unions try one branch after another. */
interface Mismatch {
  /** The path to the value, innermost first. */
  readonly path: string[]
  readonly describe: () => string
}

type Outcome = Mismatch | undefined
/**
 * Whether JSON is a record's value or a field's default in a schema. In a default, bytes are Latin-1 text, and logical
 * types have the form of their underlying type.
 */
type Notation = 'value' | 'default'

function expected(what: string, value: Json): Mismatch {
  return { path: [], describe: () => `must be ${what}, but is ${quoteJson(value)}` }
}

function inside(step: string, mismatch: Mismatch): Mismatch {
  mismatch.path.push(step)
  return mismatch
}

/** Encodes values. The `maxSteps` limit applies to all values of one encoder together. */
export class AvroEncoder {
  #bytes = Buffer.allocUnsafe(256)
  #at = 0
  #steps = 0
  #depth = 0
  #mayRound = false
  /** Whether a float or a double could not hold a number. */
  #isInexact = false

  /** Encodes a value. Numbers are rounded only if no choice of union branches holds them. Throws ValueError. */
  encode(type: AvroType, value: Json, notation: Notation = 'value', onDoubt?: OnDoubt): Buffer {
    const start = this.#at
    const mismatch = this.#write(type, value, notation)
    if (mismatch === undefined) return this.#bytes.subarray(start, this.#at)
    const path = mismatch.path.reverse().join('').replace(/^\./, '')
    const subject = path === '' ? 'The value' : `Field "${path}"`
    if (!this.#isInexact || onDoubt === undefined) throw new ValueError(`${subject} ${mismatch.describe()}.`)
    this.#mayRound = true
    const bytes = this.encode(type, value, notation)
    onDoubt('rounded', `${subject} was rounded to the precision of its floating-point type.`)
    return bytes
  }

  #write(type: AvroType, value: Json, notation: Notation): Outcome {
    if (++this.#steps > maxSteps || this.#depth > 2 * maxNesting)
      throw new ValueError(`The value is nested too deeply, or needs more than ${maxSteps} steps to encode.`)
    this.#depth++
    const outcome = this.#writeByKind(
      type,
      value instanceof TypedText && type.kind !== 'union' ? value.text : value,
      notation,
    )
    this.#depth--
    return outcome
  }

  #writeByKind(type: AvroType, value: Json, notation: Notation): Outcome {
    switch (type.kind) {
      case 'null':
        return value === null ? undefined : expected('null', value)
      case 'boolean':
        return typeof value === 'boolean' ? this.#append([Number(value)]) : expected('true or false', value)
      case 'int':
      case 'long':
        return this.#integer(type, value, notation)
      case 'float':
      case 'double':
        return this.#float(type.kind, value, notation)
      case 'string':
        return typeof value === 'string' ? this.#string(value) : expected('a string', value)
      case 'bytes':
      case 'fixed':
        return this.#binary(type, value, notation)
      case 'enum': {
        const index = typeof value === 'string' ? (type.indexes.get(value) ?? -1) : -1
        return index < 0 ? expected(`one of ${type.symbols.slice(0, 20).join(', ')}`, value) : this.#long(index)
      }
      case 'array':
      case 'map':
        return this.#collection(type, value, notation)
      case 'union':
        return this.#union(type, value, notation)
      case 'record':
        return this.#record(type, value, notation)
    }
  }

  #integer(type: AvroType, value: Json, notation: Notation): Outcome {
    if (value instanceof JsonNumber && /^-?\d{1,9}$/.test(value.text)) return this.#int(Number(value.text))
    const logical = notation === 'value' ? logicalTypeOf(type) : undefined
    const time = logical?.kind === 'decimal' ? undefined : logical
    // Many JSON libraries write 64-bit integers as strings.
    const isQuoted = typeof value === 'string' && notation === 'value' && type.kind === 'long'
    const decimal = value instanceof JsonNumber ? parseDecimal(value.text) : isQuoted ? parseDecimal(value) : undefined
    const integer =
      decimal !== undefined
        ? rescale(decimal, 0)
        : time && typeof value === 'string'
          ? parseAvroTime(value, time)
          : undefined
    const bits = type.kind === 'int' ? 32 : 64
    if (integer !== undefined && BigInt.asIntN(bits, integer) === integer) return this.#long(integer)
    if (time === undefined) return expected(`a ${bits}-bit integer`, value)
    const precision = time.kind === 'date' ? '' : ` with at most ${time.digits} decimal places`
    return expected(`a ${time.kind} such as "${timeExamples[time.kind]}"${precision}`, value)
  }

  #float(kind: 'float' | 'double', value: Json, notation: Notation): Outcome {
    const isSpecial = isSpecialFloat(value)
    if (!(value instanceof JsonNumber) && !isSpecial) return expected('a number', value)
    const number = Number(value instanceof JsonNumber ? value.text : value)
    if (!isSpecial && !Number.isFinite(kind === 'float' ? Math.fround(number) : number))
      return expected(`within the range of a ${kind}`, value)
    if (value instanceof JsonNumber && notation === 'value' && !this.#mayRound && !holdsDigits(kind, value.text)) {
      this.#isInexact = true
      return expected(`a number that a ${kind} holds without rounding`, value)
    }
    const start = this.#reserve(kind === 'float' ? 4 : 8)
    if (kind === 'float') this.#bytes.writeFloatLE(number, start)
    else this.#bytes.writeDoubleLE(number, start)
    return undefined
  }

  #binary(type: AvroType, value: Json, notation: Notation): Outcome {
    const logical = notation === 'value' ? logicalTypeOf(type) : undefined
    const size = type.kind === 'fixed' ? type.size : undefined
    const bytes = logical?.kind === 'decimal' ? decimalBytes(logical, value, size) : plainBytes(value, notation)
    if (!Buffer.isBuffer(bytes)) return bytes
    if (size === undefined) return this.#sized(bytes)
    // Accept a default of the wrong length, because Avro's Java library does not check it and such schemas are in use.
    return bytes.length === size || notation === 'default'
      ? this.#append(Buffer.concat([bytes], size))
      : expected(`${size} bytes long`, value)
  }

  #collection(type: CollectionType, value: Json, notation: Notation): Outcome {
    const isMap = type.kind === 'map'
    const items = isMap ? (isObject(value) ? value : undefined) : isArray(value) ? value : undefined
    if (items === undefined) return expected(isMap ? 'an object' : 'an array', value)
    const count = isArray(items) ? items.length : items.size
    if (count > 0) this.#long(count)
    for (const [key, item] of items.entries()) {
      const mismatch =
        (typeof key === 'string' ? this.#string(key) : undefined) ?? this.#write(type.items, item, notation)
      if (mismatch !== undefined) return inside(isMap ? `.${key}` : `[${key}]`, mismatch)
    }
    return this.#long(0)
  }

  #record(type: RecordType, value: Json, notation: Notation): Outcome {
    if (!isObject(value)) return expected('an object', value)
    let given = 0
    for (const field of type.fields) {
      const member = value.get(field.name)
      if (member !== undefined) given++
      const mismatch =
        member !== undefined
          ? this.#write(field.type, member, notation)
          : field.default !== undefined
            ? this.#write(field.type, field.default, 'default')
            : this.#write(field.type, null, notation) && { path: [], describe: () => 'is missing, and has no default' }
      if (mismatch !== undefined) return inside(`.${field.name}`, mismatch)
    }
    if (given === value.size || notation === 'default') return undefined
    const names = new Set(type.fields.map(({ name }) => name))
    const unknown = [...value.keys()].find((key) => !names.has(key))
    return { path: [`.${unknown}`], describe: () => `is not a field of record "${type.name}"` }
  }

  #union(type: UnionType, value: Json, notation: Notation): Outcome {
    const start = this.#at
    const candidates = candidatesOf(type, value)
    if (this.#mayRound) candidates.sort((a, b) => lossOf(...a) - lossOf(...b))
    this.#steps += type.branches.length
    let first: Outcome
    for (const [branch, content] of candidates) {
      this.#steps += type.branches.length >> 4
      this.#long(type.branches.indexOf(branch))
      const mismatch = this.#write(branch, content, notation)
      if (mismatch === undefined) return undefined
      first ??= mismatch
      this.#at = start
    }
    const isSpecific = candidates[0] !== undefined && jsonKindOf(candidates[0][0]) === kindOfValue(candidates[0][1])
    return isSpecific ? first : expected(type.branches.map(typeName).join(' or '), value)
  }

  #long(value: number | bigint): undefined {
    if (typeof value === 'number') return this.#int(value)
    let rest = (value << 1n) ^ (value >> 63n)
    const bytes: number[] = []
    for (; rest >= 0x80n; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80)
    bytes.push(Number(rest))
    return this.#append(bytes)
  }

  /** Writes a 32-bit integer, which needs no bigint. */
  #int(value: number): undefined {
    let at = this.#reserve(5)
    let rest = ((value << 1) ^ (value >> 31)) >>> 0
    for (; rest >= 0x80; rest >>>= 7) this.#bytes[at++] = (rest & 0x7f) | 0x80
    this.#bytes[at] = rest
    this.#at = at + 1
    return undefined
  }

  #string(text: string): Outcome {
    return isUnicode(text) ? this.#sized(Buffer.from(text)) : expected('valid Unicode', text)
  }

  #sized(bytes: Buffer): undefined {
    this.#long(bytes.length)
    return this.#append(bytes)
  }

  #append(bytes: ArrayLike<number>): undefined {
    this.#steps += bytes.length >> 5
    if (this.#steps > maxSteps) throw new ValueError('The encoded value is too large.')
    const start = this.#reserve(bytes.length)
    this.#bytes.set(bytes, start)
    return undefined
  }

  /** Advances by `count` bytes, and returns the position of the first. */
  #reserve(count: number): number {
    const start = this.#at
    this.#at += count
    if (this.#at > this.#bytes.length) this.#bytes = Buffer.concat([this.#bytes], 2 * this.#at)
    return start
  }
}

/** Returns the branches that a value may belong to, the most likely first, each with the value to encode in it. */
function candidatesOf(type: UnionType, value: Json): (readonly [AvroType, Json])[] {
  const kind = kindOfValue(value)
  // Many ordinary words are valid base64, so text becomes bytes only if no other branch takes it.
  const rank = (branch: AvroType): number => {
    const logical = logicalTypeOf(branch)
    const isBytes = (branch.kind === 'bytes' || branch.kind === 'fixed') && logical === undefined
    if (value instanceof TypedText && (value.kind === 'bytes' ? isBytes : logical !== undefined)) return -1
    return jsonKindOf(branch) === kind ? Number(isBytes) : 2
  }
  const bare = type.branches.toSorted((a, b) => rank(a) - rank(b)).map((branch) => [branch, value] as const)
  const [[name, content] = []] = isObject(value) && value.size === 1 ? value : []
  const named =
    type.branches.find((branch) => typeName(branch) === name) ??
    type.branches.find((branch) => shortName(typeName(branch)) === name)
  if (named === undefined || content === undefined) return bare
  const hasObjects = type.branches.some((branch) => jsonKindOf(branch) === 'object')
  return isAmbiguous(type) || !hasObjects ? [[named, content], ...bare] : [...bare, [named, content]]
}

/** Ranks a branch by the digits that it would drop: none, those beyond a double, or those beyond a float. */
function lossOf({ kind }: AvroType, value: Json): number {
  if (!(value instanceof JsonNumber) || (kind !== 'float' && kind !== 'double') || holdsDigits(kind, value.text))
    return 0
  return kind === 'double' ? 1 : 2
}

function kindOfValue(value: Json): JsonKind {
  if (value instanceof TypedText) return 'string'
  if (value === null) return 'null'
  if (value instanceof JsonNumber) return 'number'
  if (typeof value === 'object') return isArray(value) ? 'array' : 'object'
  return typeof value === 'string' ? 'string' : 'boolean'
}

function plainBytes(value: Json, notation: Notation): Buffer | Mismatch {
  if (notation === 'default')
    return typeof value === 'string' ? Buffer.from(value, 'latin1') : expected('a string', value)
  return (typeof value === 'string' ? parseBase64(value) : undefined) ?? expected('bytes in base64', value)
}

function decimalBytes({ precision, scale }: DecimalType, value: Json, size: number | undefined): Buffer | Mismatch {
  const text = value instanceof JsonNumber ? value.text : value
  const decimal = typeof text === 'string' ? parseDecimal(text) : undefined
  const unscaled = decimal && rescale(decimal, scale)
  return unscaled === undefined || String(unscaled).replace('-', '').length > precision
    ? expected(`a decimal with at most ${precision - scale} digits before the point and ${scale} after it`, value)
    : twosComplement(unscaled, size)
}
