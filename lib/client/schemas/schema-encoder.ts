/** Encodes JSON values with a registered schema, in Confluent's wire format. All tools share this encoder. */
import { type Json, parseExactJson } from '../../schema/json.ts'
import { ValueError } from '../../schema/errors.ts'
import type { Schema } from '../../schema/types.ts'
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

/** An encoder for one schema. */
export class SchemaEncoder {
  readonly id: number
  readonly schema: Schema
  readonly #message: string | undefined

  constructor(id: number, schema: Schema, message?: string) {
    this.id = id
    this.schema = schema
    this.#message = message
  }

  /** Encodes a value. Throws ValueError. */
  encode(value: Json): Buffer {
    return withPrefix(this.id, this.schema.encode(value, this.#message))
  }

  /** Encodes JSON text. If the schema is a string, as with many keys, the text needs no quotes. Throws ValueError. */
  encodeText(text: string): Buffer {
    try {
      return this.encode(parseExactJson(text))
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
