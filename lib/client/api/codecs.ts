/**
 * Codecs for keys, values and headers. They determine the types of records: a producer accepts the input type of
 * `encode`, and a consumer returns the output type of `decode`. Null keys and values bypass the codec.
 */
import { formatJson } from '../../values/json.ts'
import { jsonParser } from './json-parser.ts'

/** Serializes a record's key, value or header. */
export interface Encoder<Input> {
  encode(input: Input): Uint8Array
}

/** Deserializes a record's key, value or header. */
export interface Decoder<Output> {
  /** `bytes` is a view into a larger buffer, so copy any part of it that you keep for a long time. */
  decode(bytes: Buffer): Output
}

/** A combined encoder and decoder. */
export interface Codec<Output, Input = Output> extends Encoder<Input>, Decoder<Output> {}

/** Throws TypeError unless `isValid` is true. JavaScript callers can pass a value of any type. */
function checkInput<Input>(input: Input, isValid: boolean, expected: string): Input {
  if (isValid) return input
  const actual = input === null ? 'null' : Array.isArray(input) ? 'an array' : `a value of type ${typeof input}`
  throw new TypeError(`Expected ${expected}, got ${actual}. To send other types, use a codec such as json().`)
}

/** Codec for UTF-8 strings. */
export const text: Codec<string> = {
  encode: (input) => Buffer.from(checkInput(input, typeof input === 'string', 'text')),
  decode: (encoded) => encoded.toString(),
}

/** Codec that passes bytes through unchanged. It also accepts strings, which it encodes as UTF-8. */
export const bytes: Codec<Buffer, Uint8Array | string> = {
  encode: (input) =>
    typeof input === 'string' ? Buffer.from(input) : checkInput(input, input instanceof Uint8Array, 'bytes or text'),
  decode: (encoded) => encoded,
}

/** Options of `json`. */
export interface JsonOptions {
  /**
   * With `true`, an integer beyond 2^53 is decoded as a bigint, and any other number that a double would round as a
   * `JsonNumber`. With `false`, such numbers are rounded. By default, they are rounded, and the codec warns once.
   */
  readonly exact?: boolean | undefined
}

/**
 * Returns a JSON codec that assumes the given type and does not validate values. To validate them, pass a synchronous
 * Standard Schema validator: `json(schema)`.
 */
export function json<Value>(options?: JsonOptions & { readonly '~standard'?: never }): Codec<Value>
/**
 * Returns a JSON codec that validates values when they are produced and when they are consumed. It accepts any
 * synchronous Standard Schema validator, such as a zod, valibot or arktype schema.
 */
export function json<Schema extends StandardSchema>(
  schema: Schema,
  options?: JsonOptions,
): Codec<SchemaOutput<Schema>, SchemaInput<Schema>>
export function json(first?: StandardSchema | JsonOptions, second?: JsonOptions): Codec<unknown> {
  const [schema, options] = first !== undefined && '~standard' in first ? [first, second] : [undefined, first ?? second]
  const parse = jsonParser(options?.exact, 'json({ exact: true })')
  const check = (value: unknown): unknown => (schema === undefined ? value : validate(schema, value))
  return {
    encode(input) {
      check(input)
      // A validator may transform its input. Send the original, because consumers run the validator again.
      const encoded = formatJson(input) as string | undefined
      if (encoded === undefined) throw new TypeError(`A ${typeof input} cannot be sent as JSON.`)
      if (encoded.includes('{}')) formatJson(input, rejectOpaque)
      return Buffer.from(encoded)
    },
    decode: (encoded) => check(parse(encoded.toString())),
  }
}

/** A replacer that throws for objects whose contents JSON.stringify would silently drop by writing `{}`. */
function rejectOpaque(name: string, value: unknown): unknown {
  const [, type] = /^\[object (Set|Map|Promise)\]$/.exec(Object.prototype.toString.call(value)) ?? []
  if (type === undefined) return value
  const advice = { Set: 'Convert it with [...set].', Map: 'Convert it with Object.fromEntries(map).' }[type]
  const place = name === '' ? '' : ` in the field "${name}"`
  throw new TypeError(`A ${type}${place} cannot be sent as JSON. ${advice ?? 'Send its result instead.'}`)
}

function validate(schema: StandardSchema, value: unknown): unknown {
  const result = schema['~standard'].validate(value)
  if (result instanceof Promise)
    throw new TypeError('The validator is asynchronous. Only synchronous validators are supported.')
  if (result.issues === undefined) return result.value
  const issues = result.issues.map(({ message, path = [] }) => {
    const field = path.map((part) => String(typeof part === 'object' ? part.key : part)).join('.')
    return field === '' ? message : `${field}: ${message}`
  })
  throw new TypeError(`The value is invalid: ${issues.join('; ')}`)
}

/** Version 1 of the Standard Schema validator interface (https://standardschema.dev). */
export interface StandardSchema<Input = unknown, Output = Input> {
  /** The property that every compatible validator provides. */
  readonly '~standard': {
    readonly version: 1
    readonly vendor: string
    readonly validate: (value: unknown) => SchemaResult<Output> | Promise<SchemaResult<Output>>
    readonly types?: { readonly input: Input; readonly output: Output } | undefined
  }
}

/** The result of a validation. */
export type SchemaResult<Output> =
  | { readonly value: Output; readonly issues?: undefined }
  | {
      readonly issues: readonly {
        readonly message: string
        readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined
      }[]
    }

type SchemaTypes<Schema extends StandardSchema> = NonNullable<Schema['~standard']['types']>
/** The input type of a validator. */
export type SchemaInput<Schema extends StandardSchema> = SchemaTypes<Schema>['input']
/** The output type of a validator. */
export type SchemaOutput<Schema extends StandardSchema> = SchemaTypes<Schema>['output']
