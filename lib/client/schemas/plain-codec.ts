/** Decodes and encodes Protobuf values that have no schema id. */
import { ValueError } from '../../schema/errors.ts'
import { parseExactJson } from '../../values/json-tree.ts'
import { JsonOutput } from '../../schema/json-output.ts'
import type { PlainMessage } from '../../schema/plain-protobuf.ts'
import type { ProtobufSchema } from '../../schema/protobuf/schema.ts'
import { parseCached } from '../../schema/source-cache.ts'
import type { ConsumedRecord } from '../consumer/fetched-batches.ts'
import type { DecodedPart, DecodedRecord } from './schema-decoder.ts'
import { Doubts, type EncoderWarning } from './schema-encoder.ts'
import type { FieldForm } from '../../schema/types.ts'

const output = new JsonOutput()

/** The codec for one message. The constructor throws SchemaError and ValueError. */
export class PlainCodec {
  /** The full name of the message, which takes the place of a schema id. */
  readonly id: string
  readonly #doubts = new Doubts()
  readonly #schema: ProtobufSchema
  readonly #message: ReturnType<ProtobufSchema['message']>

  constructor({ source, message }: PlainMessage) {
    this.#schema = parseCached(source) as ProtobufSchema
    const names = this.#schema.file.messages.map(({ typeName }) => typeName)
    // The bytes of one message often decode as another without an error, so the codec does not guess.
    if (message === undefined && names.length > 1)
      throw new ValueError(`Choose one of the messages ${names.join(', ')}.`)
    this.#message = this.#schema.message(message)
    this.id = this.#message.typeName
  }

  /** Decodes the value of a record, unless it is null or has been handled with a registered schema. */
  decode(record: ConsumedRecord | DecodedRecord): DecodedRecord {
    const { offset, timestamp, headers, key, value } = record
    const before = 'raw' in record ? record : { raw: record, decodedKey: undefined, decodedValue: undefined }
    const decodedValue = before.decodedValue ?? (value === null ? undefined : this.#decodeValue(value))
    return { ...before, offset, timestamp, headers, key, value: decodedValue?.json ?? value, decodedValue }
  }

  #decodeValue(bytes: Buffer): DecodedPart {
    try {
      this.#schema.decodePlain(this.#message, bytes, output)
      return { id: this.id, schema: this.#schema, typed: output.typed, message: this.id, json: output.take() }
    } catch (error) {
      output.discard()
      if (!(error instanceof ValueError)) throw error
      return { id: this.id, problem: error.message }
    }
  }

  formsOf(field: string): readonly FieldForm[] | undefined {
    return this.#schema.formsOf(field, this.id)
  }

  /** Encodes JSON text. Throws ValueError. */
  encodeText(text: string, warn?: EncoderWarning): Buffer {
    try {
      return Buffer.from(this.#schema.encodePlain(this.#message, parseExactJson(text), this.#doubts.reportTo(warn)))
    } catch (error) {
      throw error instanceof SyntaxError ? new ValueError(`The value is not valid JSON: ${error.message}.`) : error
    }
  }
}
