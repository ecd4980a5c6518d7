/** Decodes Avro's binary encoding to JSON text. A schema becomes a tree of closures, and is never compiled to code. */
import { decimalText } from '../../values/decimal.ts'
import { type Fragment, fragmentOf, JsonOutput } from '../json-output.ts'
import { maxNesting } from '../../values/json-tree.ts'
import { ValueError } from '../errors.ts'
import { shortestFloat } from '../../values/scalars.ts'
import { countTypeOf, isAmbiguous, logicalTypeOf } from './logical-types.ts'
import { timeWriter } from './times.ts'
import {
  type AvroType,
  type CollectionType,
  type EnumType,
  type RecordField,
  type RecordType,
  typeName,
} from './types.ts'
import { matchFields, readersAmong } from './resolution.ts'
import { AvroEncoder } from './encode.ts'

/** The number of records and collection items that a value may contain, in addition to four per byte of input. */
const maxEmptyItems = 100_000

class AvroInput {
  readonly bytes: Buffer
  at: number
  depth = 0
  /**
   * The remaining budget of records and collection items. Nulls and empty records take no bytes, so the input's length
   * alone does not bound the work.
   */
  #itemsLeft: number

  constructor(bytes: Buffer, start: number) {
    this.bytes = bytes
    this.at = start
    this.#itemsLeft = maxEmptyItems + 4 * bytes.length
  }

  /** Reads a zigzag varint, which is a bigint only if it is not a safe integer. */
  long(): number | bigint {
    const { bytes } = this
    const first = bytes[this.at]
    if (first !== undefined && first < 0x80) {
      this.at++
      return (first >>> 1) ^ -(first & 1)
    }
    let low = 0
    let high = 0
    for (let index = 0, weight = 1; index < 10; index++) {
      const byte = bytes[this.at++]
      if (byte === undefined) throw truncated()
      if (index < 4) low |= (byte & 0x7f) << (7 * index)
      else {
        high += (byte & 0x7f) * weight
        weight *= 128
      }
      if (byte >= 0x80) continue
      if (high >= 2 ** 36) break
      const half = high < 2 ** 25 ? high * 2 ** 27 + (low >>> 1) : (BigInt(high) << 27n) + BigInt(low >>> 1)
      if ((low & 1) === 0) return half
      return typeof half === 'number' ? -half - 1 : -half - 1n
    }
    throw new ValueError('An integer has more than 64 bits.')
  }

  /** Skips `count` bytes, and returns the position of the first. */
  skip(count: number): number {
    const start = this.at
    if (count < 0 || start + count > this.bytes.length) throw truncated()
    this.at = start + count
    return start
  }

  countItems(count: number): void {
    if ((this.#itemsLeft -= count) < 0) throw new ValueError('The value declares too many items for its size in bytes.')
  }

  enter(): void {
    if (++this.depth > maxNesting) throw new ValueError(`The value is nested more than ${maxNesting} levels deep.`)
  }
}

function truncated(): ValueError {
  return new ValueError('The data ends in the middle of a value.')
}

type Decode = (input: AvroInput, output: JsonOutput) => void

/** The state of compiling one decoder. */
interface Compilation {
  /** The decoders of records, by the writer's type and the reader's type. */
  readonly records: Map<RecordType, Map<RecordType, Decode>>
  readonly keepsWritten: boolean
}

/** Receives the fields that a reader does not have. */
const discarded = new JsonOutput()

/** Returns a function that appends the value at `start` to `output`. That function throws ValueError. */
export function avroDecoder(
  type: AvroType,
  reader = type,
  keepsWritten = false,
): (bytes: Buffer, start: number, output: JsonOutput) => void {
  const decode = decoderOf(type, reader, { records: new Map(), keepsWritten })
  return (bytes, start, output) => {
    const input = new AvroInput(bytes, start)
    decode(input, output)
    if (input.at < bytes.length) throw new ValueError(`The value is followed by ${bytes.length - input.at} more bytes.`)
  }
}

const decodeString: Decode = (input, output) => {
  const start = input.skip(Number(input.long()))
  output.string(input.bytes, start, input.at)
}

/** Returns the decoder from a writer's type to a reader's type. `fallback` is used if the reader cannot read it. */
function decoderOf(type: AvroType, reader: AvroType, compilation: Compilation, fallback = type): Decode {
  if (type.kind === 'union') {
    const isWrapped = reader === type && isAmbiguous(type)
    const branches = type.branches.map((branch) => {
      if (reader !== type) return decoderOf(branch, reader, compilation, type)
      const decode = matchedDecoder(branch, branch, compilation)
      return isWrapped ? wrapped(branch, decode) : decode
    })
    return (input, output) => select(branches, input, 'A union')(input, output)
  }
  const [match] = readersAmong(reader.kind === 'union' ? reader.branches : [reader], type)
  if (match === undefined) return decoderOf(type, fallback, compilation)
  const decode = matchedDecoder(type, match, compilation)
  return reader.kind === 'union' && isAmbiguous(reader) ? wrapped(match, decode) : decode
}

function matchedDecoder(type: AvroType, reader: AvroType, compilation: Compilation): Decode {
  // A reader with another unit or scale would misread the value, so the writer's logical type takes precedence.
  const meaning = logicalTypeOf(type) === undefined && countTypeOf(type) === undefined ? reader : type
  const widened = compilation.keepsWritten ? type.kind : meaning.kind
  switch (type.kind) {
    case 'null':
      return (_, output) => output.ascii('null')
    case 'boolean':
      return (input, output) => output.ascii(input.bytes[input.skip(1)] === 0 ? 'false' : 'true')
    case 'int':
    case 'long':
      if (widened === 'float') return (input, output) => output.number(shortestFloat(Math.fround(Number(input.long()))))
      return widened === 'double' ? (input, output) => output.number(Number(input.long())) : integerDecoder(meaning)
    case 'float':
      if (widened === 'double') return (input, output) => output.number(input.bytes.readFloatLE(input.skip(4)))
      return (input, output) => output.number(shortestFloat(input.bytes.readFloatLE(input.skip(4))))
    case 'double':
      return (input, output) => output.number(input.bytes.readDoubleLE(input.skip(8)))
    case 'string':
    case 'bytes':
    case 'fixed':
      return meaning.kind === 'string' ? decodeString : bytesDecoder(type, logicalTypeOf(meaning))
    case 'enum': {
      const { indexes, default: other } = compilation.keepsWritten ? type : (reader as EnumType)
      const symbols = type.symbols.map((symbol) =>
        fragmentOf(JSON.stringify(indexes.has(symbol) ? symbol : (other ?? symbol))),
      )
      return (input, output) => output.fragment(select(symbols, input, 'An enum'))
    }
    case 'array':
    case 'map':
      return collectionDecoder(type, decoderOf(type.items, (reader as CollectionType).items, compilation))
    case 'union':
      return decoderOf(type, reader, compilation)
    case 'record':
      return (
        compilation.records.get(type)?.get(reader as RecordType) ??
        recordDecoder(type, reader as RecordType, compilation)
      )
  }
}

function select<Choice>(choices: readonly Choice[], input: AvroInput, subject: string): Choice {
  const index = Number(input.long())
  const choice = choices[index]
  if (choice === undefined) throw new ValueError(`${subject} with ${choices.length} choices has the index ${index}.`)
  return choice
}

function integerDecoder(type: AvroType): Decode {
  const logical = logicalTypeOf(type)
  if (logical !== undefined && logical.kind !== 'decimal') {
    const write = timeWriter(logical)
    return (input, output) => write(input.long(), output)
  }
  const countType = countTypeOf(type)
  return (input, output) => {
    const value = input.long()
    if (countType !== undefined) output.mark(countType)
    if (typeof value === 'number') output.integer(value)
    else output.ascii(String(value))
  }
}

function bytesDecoder(type: AvroType, logical: ReturnType<typeof logicalTypeOf>): Decode {
  return (input, output) => {
    const start = input.skip(type.kind === 'fixed' ? type.size : Number(input.long()))
    const bytes = input.bytes.subarray(start, input.at)
    const text = logical?.kind === 'decimal' ? decimalText(bytes, logical.scale) : bytes.toString('base64')
    if (text === undefined) throw new ValueError(`A decimal of ${bytes.length} bytes is too large.`)
    if (logical?.kind === 'decimal') output.mark('number')
    output.byte(0x22)
    if (text.length > 32) output.text(text)
    else output.ascii(text)
    output.byte(0x22)
  }
}

function collectionDecoder(type: CollectionType, decodeItem: Decode): Decode {
  const isMap = type.kind === 'map'
  return (input, output) => {
    input.enter()
    output.byte(isMap ? 0x7b : 0x5b)
    let isFirst = true
    for (let block = Number(input.long()); block !== 0; block = Number(input.long())) {
      // A negative count is followed by the block's size in bytes.
      if (block < 0) input.long()
      input.countItems(Math.abs(block))
      for (let left = Math.abs(block); left > 0; left--) {
        if (!isFirst) output.byte(0x2c)
        isFirst = false
        if (isMap) {
          decodeString(input, output)
          output.byte(0x3a)
        }
        decodeItem(input, output)
      }
    }
    output.byte(isMap ? 0x7d : 0x5d)
    input.depth--
  }
}

function wrapped(branch: AvroType, decode: Decode): Decode {
  if (branch.kind === 'null') return decode
  const prefix = fragmentOf(`{${JSON.stringify(typeName(branch))}:`)
  return (input, output) => {
    input.enter()
    output.fragment(prefix)
    decode(input, output)
    output.byte(0x7d)
    input.depth--
  }
}

interface FieldDecoder {
  readonly prefix: Fragment
  readonly decode: Decode
}

/** Returns the decoders of the written fields, followed by those that write the reader's defaults. */
function fieldDecoders(type: RecordType, reader: RecordType, compilation: Compilation): readonly FieldDecoder[] {
  const matches = matchFields(reader, type)
  const matched = new Set(matches.values())
  let count = 0
  const prefixOf = (name: string): Fragment => fragmentOf(`${count++ === 0 ? '{' : ','}${JSON.stringify(name)}:`)
  const fields = type.fields.map((field): FieldDecoder => {
    const read = matches.get(field) ?? field
    const decode = decoderOf(field.type, read.type, compilation)
    if (matches.has(field) || compilation.keepsWritten) return { prefix: prefixOf(read.name), decode }
    const skip: Decode = (input) => {
      discarded.discard()
      decode(input, discarded)
    }
    return { prefix: fragmentOf(''), decode: skip }
  })
  for (const field of reader.fields) {
    const bytes = matched.has(field) ? undefined : encodedDefault(field)
    if (bytes === undefined) continue
    const decode = decoderOf(field.type, field.type, compilation)
    fields.push({ prefix: prefixOf(field.name), decode: (_, output) => decode(new AvroInput(bytes, 0), output) })
  }
  return count > 0 ? fields : [...fields, { prefix: fragmentOf('{'), decode: () => undefined }]
}

/** Returns undefined if a field has no default, or an invalid one, which other registries accept. */
function encodedDefault(field: RecordField): Buffer | undefined {
  try {
    return field.default === undefined ? undefined : new AvroEncoder().encode(field.type, field.default, 'default')
  } catch (error) {
    if (!(error instanceof ValueError)) throw error
    return undefined
  }
}

function recordDecoder(type: RecordType, reader: RecordType, compilation: Compilation): Decode {
  // The fields are prepared on first use, because a long chain of named types would otherwise overflow the stack.
  let fields: readonly FieldDecoder[] | undefined
  const decode: Decode = (input, output) => {
    fields ??= fieldDecoders(type, reader, compilation)
    input.enter()
    input.countItems(1)
    for (const field of fields) {
      output.fragment(field.prefix)
      field.decode(input, output)
    }
    output.byte(0x7d)
    input.depth--
  }
  const { records } = compilation
  records.set(type, (records.get(type) ?? new Map<RecordType, Decode>()).set(reader, decode))
  return decode
}
