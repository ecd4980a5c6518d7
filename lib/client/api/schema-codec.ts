/** A codec for Avro, Protobuf and JSON Schema records in the wire format of Confluent's schema registry. */
import type { ClientOptions } from './client-options.ts'
import type { Codec } from './codecs.ts'

/** Options of `schemaCodec`. Specify either `url`, or the connection options of a Samsa cluster. */
export interface SchemaCodecOptions extends Partial<Pick<ClientOptions, 'bootstrapServers' | 'ssl' | 'sasl'>> {
  /** The URL of a schema registry, which may contain `USER:PASSWORD@`. */
  readonly url?: string | undefined
  /** The subject whose schema is used for encoding, such as `orders-value`. Without it, the codec can only decode. */
  readonly subject?: string | undefined
  /** The version to encode with. Defaults to the version that is the latest when the codec is created. */
  readonly version?: number | undefined
  /** A schema to register in the subject and to encode with, as text or as a parsed JSON object. */
  readonly schema?: string | object | undefined
  /** The format of `schema`. Defaults to `AVRO`. */
  readonly schemaType?: 'AVRO' | 'PROTOBUF' | 'JSON' | undefined
  /** The registered schemas that `schema` refers to. */
  readonly references?:
    | readonly { readonly name: string; readonly subject: string; readonly version: number }[]
    | undefined
  /** The Protobuf message to encode. Defaults to the message that a value was decoded as, or to the first one. */
  readonly message?: string | undefined
  /** Whether the long decimals of a JSON Schema record are decoded as `JsonNumber`, as with `json`. */
  readonly exact?: boolean | undefined
}

/**
 * A codec that resolves each record to the schema that the codec encodes with. A consumer loads the writers' schemas as
 * it needs them. Integers beyond the safe range of a number are decoded as bigints, and decimals and times as strings.
 */
export interface SchemaCodec<Value> extends Codec<Value> {
  /** Loads the schema of a key or value if necessary, and decodes it. This is for use outside of Samsa's consumers. */
  decodeAsync(bytes: Buffer): Promise<Value>
  /** Returns the full name of the Protobuf message that a value was decoded from. */
  messageOf(value: Value): string | undefined
}

/**
 * Creates a codec that uses a schema registry. The codec does not have to be closed. Rejects if the schema to encode
 * with cannot be loaded or registered.
 */
export async function schemaCodec<Value = unknown>(options: SchemaCodecOptions): Promise<SchemaCodec<Value>> {
  const { openCodec } = await import('../schemas/registry-codec.ts')
  return (await openCodec(options)) as SchemaCodec<unknown> as SchemaCodec<Value>
}
