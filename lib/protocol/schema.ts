/**
 * The schema language for protocol messages. As in Kafka's JSON definitions, one schema covers all versions of an API,
 * and each field lists the versions that include it. The TypeScript types of messages are inferred from the schema.
 */

/** Versions as a range: '3', '3-5' or '3+'. */
export type Versions = string

/** A range of versions, both ends inclusive. */
export interface VersionRange {
  readonly min: number
  readonly max: number
}

/** The type of a field or array element. */
export type FieldType =
  | {
      readonly kind:
        | 'bool'
        | 'int8'
        | 'int16'
        | 'uint16'
        | 'int32'
        | 'uint32'
        | 'int64'
        | 'bits64'
        | 'float64'
        | 'uuid'
        | 'string'
        | 'bytes'
        | 'records'
    }
  | { readonly kind: 'array'; readonly element: FieldType }
  | { readonly kind: 'struct'; readonly fields: Fields }

interface Options<T> {
  /** Versions in which null is allowed. */
  readonly nullable?: Versions
  /** The value in versions that do not have the field. Defaults to 0, false, '', an empty array or the zero UUID. */
  readonly default?: T | null
  /** Tag of a tagged field. */
  readonly tag?: number
  /** Versions in which the field is tagged. Defaults to all versions that have the field. */
  readonly tagged?: Versions
  /** Keeps the non-compact encoding in flexible versions. Only the client id in the request header needs this. */
  readonly inflexible?: true
  /** Makes the encoder remember the bytes of each frozen array, which many messages then share. */
  readonly memoized?: true
}

/** A field of a message. `Read` is its decoded type, and `Required` is whether it must be passed to the encoder. */
export interface Field<out Read = unknown, out Required extends boolean = boolean> {
  readonly type: FieldType
  readonly versions: VersionRange
  readonly nullable: VersionRange | undefined
  readonly fallback: unknown
  readonly tag: number | undefined
  readonly tagged: VersionRange | undefined
  readonly inflexible: boolean
  readonly memoized: boolean
  /** Phantom fields that exist only for type inference. */
  readonly read?: Read
  readonly required?: Required
}

/** The fields of a struct in wire order. */
export type Fields = { readonly [name: string]: Field }

type ReadOf<F> = F extends Field<infer Read> ? Read : never
type RequiredOf<F> = F extends Field<unknown, infer Required> ? Required : never

/** A decoded struct. It has every field; fields that the version does not include have their default values. */
export type Decoded<F extends Fields> = { [K in keyof F]: ReadOf<F[K]> }

/** Widens a type for encoding, so that a buffer can also be passed as a list of buffers. */
type Loose<T> = T extends Buffer ? T | readonly Buffer[] : T extends readonly (infer E)[] ? readonly Loose<E>[] : T
type WriteOf<F> = F extends { readonly write?: infer Write } ? Write : Loose<ReadOf<F>>

/** The input of an encoder. A field is required if every version includes it and it has no default. */
export type Encodable<F extends Fields> = {
  [K in keyof F as RequiredOf<F[K]> extends true ? K : never]: WriteOf<F[K]>
} & {
  [K in keyof F as RequiredOf<F[K]> extends true ? never : K]?: WriteOf<F[K]> | undefined
}

/** The schema of a request or response: its versions, flexible versions and fields. */
export interface MessageSchema<F extends Fields = Fields> {
  readonly name: string
  readonly versions: VersionRange
  readonly flexible: VersionRange
  readonly fields: F
}

/** The schema of an API: its key, supported versions, request and response. */
export interface ApiSchema<Request extends Fields = Fields, Response extends Fields = Fields> {
  readonly key: number
  readonly name: string
  readonly versions: VersionRange
  readonly request: MessageSchema<Request>
  readonly response: MessageSchema<Response>
}

/** A decoded request of an API. */
export type RequestOf<A> = A extends ApiSchema<infer Request, Fields> ? Decoded<Request> : never
/** A decoded response of an API. */
export type ResponseOf<A> = A extends ApiSchema<Fields, infer Response> ? Decoded<Response> : never
/** The input for encoding a request of an API. */
export type RequestInput<A> = A extends ApiSchema<infer Request, Fields> ? Encodable<Request> : never
/** The input for encoding a response of an API. */
export type ResponseInput<A> = A extends ApiSchema<Fields, infer Response> ? Encodable<Response> : never

/** Parses '3', '3-5', '3+' or 'none'. 'none' yields an empty range. */
export function versionRange(text: Versions): VersionRange {
  if (text === 'none') return { min: 0, max: -1 }
  const match = /^(\d+)(?:(\+)|-(\d+))?$/.exec(text)
  if (match === null) throw new TypeError(`not a range of versions: ${text}`)
  const min = Number(match[1])
  if (match[2] !== undefined) return { min, max: Infinity }
  return { min, max: match[3] === undefined ? min : Number(match[3]) }
}

/** Returns whether a range includes a version. */
export function inRange(range: VersionRange | undefined, version: number): boolean {
  return range !== undefined && version >= range.min && version <= range.max
}

type NullIf<O> = O extends { readonly nullable: string } ? null : never
type MustBeGiven<V, O> = V extends '0+'
  ? O extends { readonly default: unknown } | { readonly tag: number }
    ? false
    : true
  : false
type Plain<V, O, T> = Field<T | NullIf<O>, MustBeGiven<V, O>>

function make(
  type: FieldType,
  versions: Versions,
  fallback: unknown,
  options: Options<unknown> = {},
): Field<never, never> {
  return {
    type,
    versions: versionRange(versions),
    nullable: options.nullable === undefined ? undefined : versionRange(options.nullable),
    fallback: options.default === undefined ? fallback : options.default,
    tag: options.tag,
    tagged: options.tag === undefined ? undefined : versionRange(options.tagged ?? versions),
    inflexible: options.inflexible === true,
    memoized: options.memoized === true,
  }
}

function scalar<T>(kind: Exclude<FieldType['kind'], 'array' | 'struct'>, fallback: T) {
  return <const V extends Versions, const O extends Options<T> = object>(versions: V, options?: O): Plain<V, O, T> =>
    make({ kind }, versions, fallback, options)
}

/** A boolean, encoded as one byte. */
export const bool = scalar<boolean>('bool', false)
/** A signed 8-bit integer. */
export const int8 = scalar<number>('int8', 0)
/** A signed 16-bit integer. */
export const int16 = scalar<number>('int16', 0)
/** An unsigned 16-bit integer. */
export const uint16 = scalar<number>('uint16', 0)
/** A signed 32-bit integer. */
export const int32 = scalar<number>('int32', 0)
/** An unsigned 32-bit integer. */
export const uint32 = scalar<number>('uint32', 0)
/** A signed 64-bit integer, decoded as a number. Values beyond 2⁵³ are rounded. */
export const int64 = scalar<number>('int64', 0)
/** A signed 64-bit integer, decoded as a bigint, for values such as hashes that must not be rounded. */
export const bits64 = scalar<bigint>('bits64', 0n)
/** A double-precision floating-point number. */
export const float64 = scalar<number>('float64', 0)
/** A 16-byte UUID, decoded as 22 characters of URL-safe base64. */
export const uuid = scalar<string>('uuid', 'AAAAAAAAAAAAAAAAAAAAAA')
/** A UTF-8 string. */
export const string = scalar<string>('string', '')
/** A byte array, decoded as a view into the frame. */
export const bytes = scalar<Buffer>('bytes', Buffer.alloc(0))
/** Record batches, decoded as a view into the frame. The encoder accepts a list of buffers and does not copy them. */
export const records = scalar<Buffer>('records', Buffer.alloc(0))

/** A list of structs. */
export function array<const V extends Versions, F extends Fields, const O extends Options<readonly never[]> = object>(
  versions: V,
  fields: F,
  options?: O,
): Field<Decoded<F>[] | NullIf<O>, MustBeGiven<V, O>> & { readonly write?: readonly Encodable<F>[] | NullIf<O> } {
  return make({ kind: 'array', element: { kind: 'struct', fields } }, versions, [], options)
}

/** A list of plain values: `listOf('0+', int32)`. */
export function listOf<const V extends Versions, T, const O extends Options<readonly T[]> = object>(
  versions: V,
  element: (versions: '0+') => Field<T>,
  options?: O,
): Field<T[] | NullIf<O>, MustBeGiven<V, O>> & { readonly write?: readonly T[] | NullIf<O> } {
  return make({ kind: 'array', element: element('0+').type }, versions, [], options)
}

/** A nested struct. */
export function struct<const V extends Versions, F extends Fields, const O extends Options<null> = object>(
  versions: V,
  fields: F,
  options?: O,
): Field<Decoded<F> | NullIf<O>, MustBeGiven<V, O>> & { readonly write?: Encodable<F> | NullIf<O> } {
  return make({ kind: 'struct', fields }, versions, undefined, options)
}

/** Declares a message that is not part of an API, such as a header or a record of an internal topic. */
export function message<F extends Fields>(
  name: string,
  versions: Versions,
  flexible: Versions,
  fields: F,
): MessageSchema<F> {
  return { name, versions: versionRange(versions), flexible: versionRange(flexible), fields }
}

/**
 * Declares an API. `versions` are the supported versions, and `flexible` are the ones with compact encodings and tagged
 * fields.
 */
export function api<Request extends Fields, Response extends Fields>(
  key: number,
  name: string,
  versions: Versions,
  flexible: Versions,
  messages: { readonly request: Request; readonly response: Response },
): ApiSchema<Request, Response> {
  return {
    key,
    name,
    versions: versionRange(versions),
    request: message(`${name}Request`, versions, flexible, messages.request),
    response: message(`${name}Response`, versions, flexible, messages.response),
  }
}
