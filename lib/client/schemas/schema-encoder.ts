/** Encodes JSON values with a registered schema, in Confluent's wire format. All tools share this encoder. */
import { type Json, parseExactJson } from '../../values/json-tree.ts'
import { ValueError } from '../../schema/errors.ts'
import type { FieldForm, OnDoubt, Schema } from '../../schema/types.ts'
import type { RegistryClient, SchemaJson } from './registry-client.ts'
import { withPrefix } from './wire-format.ts'

/** Selects the schema to encode with. */
export interface SchemaChoice {
  readonly subject: string
  /** Defaults to the latest version. */
  readonly version?: number | undefined
  /** The id of a schema, which takes precedence over `version`. */
  readonly id?: number | undefined
  /** A schema that is registered in the subject first. It takes precedence over `id`. */
  readonly register?: SchemaJson | undefined
  /** The Protobuf message. Defaults to the first message of the schema. */
  readonly message?: string | undefined
}

/** Receives the warnings of an encoder, which reports each kind once. Without it, no number is rounded. */
export type EncoderWarning = (text: string) => void

/** The kinds of doubt that an encoder has reported. */
export class Doubts {
  readonly #reported = new Set<string>()

  /** Returns a callback that passes only new kinds on. */
  reportTo(warn: EncoderWarning | undefined): OnDoubt | undefined {
    return (
      warn &&
      ((kind, text) => {
        if (!this.#reported.has(kind)) warn(text)
        this.#reported.add(kind)
      })
    )
  }
}

/** An encoder for one schema. */
export class SchemaEncoder {
  readonly id: number
  readonly schema: Schema
  readonly #message: string | undefined
  readonly #doubts = new Doubts()

  constructor(id: number, schema: Schema, message?: string) {
    this.id = id
    this.schema = schema
    this.#message = message
  }

  /** Encodes a value. `message` applies unless the encoder was given a Protobuf message. Throws ValueError. */
  encode(value: Json, warn?: EncoderWarning, message?: string): Buffer {
    return withPrefix(this.id, this.schema.encode(value, this.#message ?? message, this.#doubts.reportTo(warn)))
  }

  formsOf(field: string): readonly FieldForm[] | undefined {
    return this.schema.formsOf(field, this.#message)
  }

  /** Encodes JSON text. If the schema is a string, as with many keys, the text needs no quotes. Throws ValueError. */
  encodeText(text: string, warn?: EncoderWarning): Buffer {
    try {
      return this.encode(parseExactJson(text), warn)
    } catch (error) {
      if (!(error instanceof SyntaxError || error instanceof ValueError)) throw error
      try {
        // Do not encode malformed JSON as a string, because a union with a string branch would hide the mistake.
        if (!/^\s*[[{"]/.test(text)) return this.encode(text)
      } catch (other) {
        if (!(other instanceof ValueError)) throw other
      }
      throw error instanceof ValueError ? error : new ValueError(`The value is not valid JSON: ${error.message}.`)
    }
  }
}

/** Fetches or registers a schema. Rejects with RegistryResponseError, KafkaError or SchemaError. */
export async function openEncoder(registry: RegistryClient, choice: SchemaChoice): Promise<SchemaEncoder> {
  const { subject, version, register, message } = choice
  const id = register === undefined ? choice.id : await registry.register(subject, register)
  const json =
    id === undefined ? await registry.version(subject, version) : { ...(await registry.byId(id, subject)), id }
  return new SchemaEncoder(json.id, await registry.parse(json, subject), message)
}
