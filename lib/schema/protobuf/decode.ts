/**
 * Decodes a Protobuf message to the standard JSON mapping. The library's own conversion is not used, because it builds
 * all default fields in memory, drops extensions and unknown fields, and fails for a whole record because of one field.
 */
import {
  type DescEnum,
  type DescField,
  type DescMessage,
  fromBinary,
  type Registry,
  ScalarType,
  toJson,
} from '@bufbuild/protobuf'
import { FeatureSet_FieldPresence as Presence } from '@bufbuild/protobuf/wkt'
import { decimalText } from '../../values/decimal.ts'
import { type Fragment, fragmentOf, type JsonOutput } from '../json-output.ts'
import { shortestFloat } from '../../values/scalars.ts'
import { decimalMessage, isWrapper } from './known-files.ts'
import { eachScalar, lastScalar, type Member, type Scalar, splitMessage, type SplitMessage } from './wire.ts'
import { fieldPairs, type MessageReading } from './resolution.ts'

const maxDepth = 100
/** The types other than wrappers and `Any` whose JSON form is not an object of their fields. */
const specialType = /^google\.protobuf\.(?:Timestamp|Duration|FieldMask|Struct|Value|ListValue)$/
const none: readonly Uint8Array[] = []
const keys = new WeakMap<Member, Fragment>()
const entries = new WeakMap<DescField, DescMessage>()

/** Appends a message to `output`. Throws an error if the bytes are corrupt. */
export function decodeMessage(
  message: DescMessage,
  bytes: Uint8Array,
  registry: Registry,
  output: JsonOutput,
  reading?: MessageReading,
): void {
  output.message = message.typeName
  new MessageDecoder(registry, output, reading).message(message, [bytes], reading?.message)
}

function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length)
}

/** Several occurrences of a message are merged, which has the same result as concatenating their bytes. */
function joined(occurrences: readonly Uint8Array[]): Uint8Array {
  return occurrences.length === 1 ? (occurrences[0] as Uint8Array) : Buffer.concat(occurrences)
}

/** Describes the entry message of a map, which the library hides, as far as `splitMessage` needs it. */
function entryOf(map: DescField & { readonly fieldKind: 'map' }): DescMessage {
  const { mapKey, scalar, message } = map
  const fields = [
    { number: 1, scalar: mapKey },
    { number: 2, scalar, message },
  ]
  // The cast is safe, because only the numbers and the types of these two fields are read.
  const entry = entries.get(map) ?? ({ typeName: '', fields } as unknown as DescMessage)
  entries.set(map, entry)
  return entry
}

class MessageDecoder {
  readonly #registry: Registry
  readonly #output: JsonOutput
  readonly #keepsWritten: boolean
  #depth = 0

  constructor(registry: Registry, output: JsonOutput, reading: MessageReading | undefined) {
    this.#keepsWritten = reading?.keepsWritten ?? true
    this.#registry = registry
    this.#output = output
  }

  message(message: DescMessage, occurrences: readonly Uint8Array[], reader = message): void {
    if (++this.#depth > maxDepth) throw new Error(`it is nested more than ${maxDepth} levels deep`)
    const bytes = joined(occurrences)
    const split = splitMessage(message, bytes, this.#registry)
    if (split.unknown.length > 0 || !this.#special(message, bytes, split)) this.#members(message, split, '{', reader)
    this.#depth--
  }

  /** Writes a type that has its own JSON form. Returns false if it has none, or if that form cannot hold the value. */
  #special(message: DescMessage, bytes: Uint8Array, { members }: SplitMessage): boolean {
    const { typeName, fields } = message
    const scalar = (index: number): Scalar => {
      const field = fields[index] as DescField
      return lastScalar(field.scalar ?? ScalarType.INT32, members.get(field))
    }
    if (typeName === 'google.protobuf.Any')
      this.#any(asBuffer(scalar(0) as Uint8Array).toString(), scalar(1) as Uint8Array)
    else if (isWrapper(message)) this.#scalar(fields[0]?.scalar as ScalarType, scalar(0))
    else if (typeName === decimalMessage && fields[0]?.scalar === ScalarType.BYTES && fields.length === 3) {
      const text = decimalText(asBuffer(scalar(0) as Uint8Array), Number(scalar(2)))
      if (text === undefined) return false
      this.#output.mark('number')
      this.#output.text(`"${text}"`)
    } else return specialType.test(typeName) && this.#byLibrary(message, bytes)
    return true
  }

  #byLibrary(message: DescMessage, bytes: Uint8Array): boolean {
    let text: string
    try {
      text = JSON.stringify(toJson(message, fromBinary(message, bytes)))
    } catch {
      // The value has no standard JSON form, for example because it is a Timestamp beyond the year 9999.
      return false
    }
    if (message.name === 'Timestamp') this.#output.mark('time')
    this.#output.text(text)
    return true
  }

  /**
   * Writes a `google.protobuf.Any`. If the schema does not import the contained type, the content is written as base64.
   */
  #any(url: string, bytes: Uint8Array): void {
    const output = this.#output
    if (url === '' && bytes.length === 0) return output.ascii('{}')
    const type = this.#registry.getMessage(url.slice(url.lastIndexOf('/') + 1))
    output.text(`{"@type":${JSON.stringify(url)}`)
    if (type === undefined) return output.text(`,"@bytes":"${asBuffer(bytes).toString('base64')}"}`)
    if (!specialType.test(type.typeName) && !isWrapper(type) && type.typeName !== 'google.protobuf.Any')
      return this.#members(type, splitMessage(type, bytes, this.#registry), ',')
    output.ascii(',"value":')
    this.message(type, [bytes])
    output.byte(0x7d)
  }

  /** Writes the members of an object and its closing brace. `first` goes before the first member. */
  #members(message: DescMessage, { members, unknown }: SplitMessage, first: '{' | ',', reader = message): void {
    const output = this.#output
    let separator: string = first
    const write = (member: Member, written = member): void => {
      let key = keys.get(member)
      if (key === undefined)
        keys.set(
          member,
          (key = fragmentOf(`${JSON.stringify(member.kind === 'field' ? member.name : `[${member.typeName}]`)}:`)),
        )
      output.ascii(separator)
      separator = ','
      output.fragment(key)
      this.#member(member, written, members.get(written) ?? none)
    }
    for (const pair of fieldPairs(reader, message)) {
      const written = pair[1]
      const field = pair[0] ?? (this.#keepsWritten ? written : undefined)
      if (field === undefined) continue
      const isImplicit =
        field.presence === Presence.IMPLICIT || (this.#keepsWritten && written?.presence === Presence.IMPLICIT)
      if (isImplicit || (written !== undefined && members.has(written))) write(field, written)
    }
    for (const member of members.keys()) if (member.kind === 'extension') write(member)
    if (unknown.length > 0) output.text(`${separator}"@unknown":"${Buffer.concat(unknown).toString('base64')}"}`)
    else output.ascii(separator === '{' ? '{}' : '}')
  }

  #member(member: Member, written: Member, occurrences: readonly Uint8Array[]): void {
    if (written.fieldKind === 'map') return this.#map(member, written, occurrences)
    const isList = member.fieldKind === 'list' || (this.#keepsWritten && written.fieldKind === 'list')
    if (!isList) return this.#singular(member, written, occurrences)
    const [{ message }, scalar] = [written, this.#scalarType(member, written)]
    const output = this.#output
    let count = 0
    output.byte(0x5b)
    for (const item of message === undefined ? eachScalar(scalar, occurrences) : occurrences) {
      if (count++ > 0) output.byte(0x2c)
      if (message === undefined) this.#scalar(scalar, item, member.enum, written.enum)
      else this.message(message, [item as Uint8Array], member.message)
    }
    output.byte(0x5d)
  }

  /** A reader's narrower integer type would drop digits. */
  #scalarType({ scalar = ScalarType.INT32 }: Member, written: Member): ScalarType {
    const isText = scalar === ScalarType.STRING || scalar === ScalarType.BYTES
    return this.#keepsWritten && !isText ? (written.scalar ?? ScalarType.INT32) : scalar
  }

  #singular(member: Member, written: Member, occurrences: readonly Uint8Array[]): void {
    if (written.message !== undefined) return this.message(written.message, occurrences, member.message)
    const scalar = this.#scalarType(member, written)
    this.#scalar(scalar, lastScalar(scalar, occurrences), member.enum, written.enum)
  }

  #map(member: Member, field: DescField & { readonly fieldKind: 'map' }, occurrences: readonly Uint8Array[]): void {
    const entry = entryOf(field)
    const [keyField, valueField] = entry.fields as [DescField, DescField]
    // The last entry for a key wins.
    const values = new Map<string, readonly Uint8Array[]>()
    for (const bytes of occurrences) {
      const { members } = splitMessage(entry, bytes, this.#registry)
      const key = lastScalar(field.mapKey, members.get(keyField))
      values.set(key instanceof Uint8Array ? asBuffer(key).toString() : String(key), members.get(valueField) ?? none)
    }
    let separator = '{'
    for (const [key, value] of values) {
      this.#output.text(`${separator}${JSON.stringify(key)}:`)
      this.#singular(member, field, value)
      separator = ','
    }
    this.#output.ascii(separator === '{' ? '{}' : '}')
  }

  #scalar(type: ScalarType, value: Scalar, symbols?: DescEnum, written?: DescEnum): void {
    const output = this.#output
    if (symbols?.typeName === 'google.protobuf.NullValue') return output.ascii('null')
    const symbol = symbols?.value[value as number] ?? (this.#keepsWritten ? written?.value[value as number] : undefined)
    if (symbol !== undefined) return output.text(`"${symbol.name}"`)
    if (typeof value === 'boolean') return output.ascii(String(value))
    if (typeof value === 'number') return output.number(type === ScalarType.FLOAT ? shortestFloat(value) : value)
    if (value instanceof Uint8Array && type === ScalarType.STRING)
      return output.string(asBuffer(value), 0, value.length)
    if (value instanceof Uint8Array) return output.text(`"${asBuffer(value).toString('base64')}"`)
    output.mark('number')
    output.ascii(`"${value}"`)
  }
}
