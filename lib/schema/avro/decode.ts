/** Decodes Avro's binary encoding to JSON text. A schema becomes a tree of closures, and is never compiled to code. */
import { decimalText } from '../decimal.ts'
import { type Fragment, fragmentOf, type JsonOutput } from '../json-output.ts'
import { maxNesting } from '../limits.ts'
import { ValueError } from '../errors.ts'
import { shortestFloat } from '../scalars.ts'
import { isAmbiguous, logicalTypeOf } from './logical-types.ts'
import { timeWriter } from './times.ts'
import { type AvroType, type CollectionType, type RecordType, typeName, type UnionType } from './types.ts'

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
type RecordDecoders = Map<RecordType, Decode>

/** Returns a function that appends the value at `start` to `output`. That function throws ValueError. */
export function avroDecoder(type: AvroType): (bytes: Buffer, start: number, output: JsonOutput) => void {
  const decode = decoderOf(type, new Map())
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

function decoderOf(type: AvroType, records: RecordDecoders): Decode {
  switch (type.kind) {
    case 'null':
      return (_, output) => output.ascii('null')
    case 'boolean':
      return (input, output) => output.ascii(input.bytes[input.skip(1)] === 0 ? 'false' : 'true')
    case 'int':
    case 'long':
      return integerDecoder(type)
    case 'float':
      return (input, output) => output.number(shortestFloat(input.bytes.readFloatLE(input.skip(4))))
    case 'double':
      return (input, output) => output.number(input.bytes.readDoubleLE(input.skip(8)))
    case 'string':
      return decodeString
    case 'bytes':
    case 'fixed':
      return bytesDecoder(type)
    case 'enum': {
      const symbols = type.symbols.map((symbol) => fragmentOf(JSON.stringify(symbol)))
      return (input, output) => output.fragment(select(symbols, input, 'An enum'))
    }
    case 'array':
    case 'map':
      return collectionDecoder(type, records)
    case 'union':
      return unionDecoder(type, records)
    case 'record':
      return records.get(type) ?? recordDecoder(type, records)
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
  return (input, output) => {
    const value = input.long()
    if (typeof value === 'number') output.integer(value)
    else output.ascii(String(value))
  }
}

function bytesDecoder(type: AvroType): Decode {
  const logical = logicalTypeOf(type)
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

function collectionDecoder(type: CollectionType, records: RecordDecoders): Decode {
  const decodeItem = decoderOf(type.items, records)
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

function unionDecoder(type: UnionType, records: RecordDecoders): Decode {
  const isWrapped = isAmbiguous(type)
  const branches = type.branches.map((branch): Decode => {
    const decode = decoderOf(branch, records)
    if (!isWrapped || branch.kind === 'null') return decode
    const prefix = fragmentOf(`{${JSON.stringify(typeName(branch))}:`)
    return (input, output) => {
      input.enter()
      output.fragment(prefix)
      decode(input, output)
      output.byte(0x7d)
      input.depth--
    }
  })
  return (input, output) => select(branches, input, 'A union')(input, output)
}

function recordDecoder(type: RecordType, records: RecordDecoders): Decode {
  // The fields are prepared on first use, because a long chain of named types would otherwise overflow the stack.
  let fields: readonly { readonly prefix: Fragment; readonly decode: Decode }[] | undefined
  const decode: Decode = (input, output) => {
    fields ??= type.fields.map((field, index) => ({
      prefix: fragmentOf(`${index === 0 ? '{' : ','}${JSON.stringify(field.name)}:`),
      decode: decoderOf(field.type, records),
    }))
    input.enter()
    input.countItems(1)
    if (fields.length === 0) output.byte(0x7b)
    for (const field of fields) {
      output.fragment(field.prefix)
      field.decode(input, output)
    }
    output.byte(0x7d)
    input.depth--
  }
  records.set(type, decode)
  return decode
}
