/**
 * Declares Protobuf messages as tables of field names, numbers and types. The TypeScript types are inferred from the
 * tables, and lib/node/rpc/message-codec.ts encodes and decodes them. Never reuse a field number.
 */

/** How a value is encoded. */
export type Shape =
  | { readonly kind: Scalar }
  | { readonly kind: 'words'; readonly words: readonly string[]; readonly otherwise: string | undefined }
  | { readonly kind: 'codes'; readonly codes: Readonly<Record<string, number>> }
  | { readonly kind: 'list'; readonly of: Type }
  | { readonly kind: 'message'; readonly fields: Fields }
  | { readonly kind: 'oneOf'; readonly tag: string; readonly members: Members }
  | { readonly kind: 'checked'; readonly of: Type; readonly problem: (value: never) => string | undefined }
  | {
      readonly kind: 'mapped'
      readonly of: Type
      readonly toWire: (value: never) => unknown
      readonly fromWire: (value: never) => unknown
    }

type Scalar = 'string' | 'bool' | 'uint32' | 'sint32' | 'uint64' | 'sint64' | 'double'

/** The type of a field. `T` is the type of its values. */
export interface Type<out T = unknown> {
  readonly shape: Shape
  /**
   * The value of an omitted optional field. An omitted required field gets the Protobuf default, or is an error if it
   * is a message or an enum string.
   */
  readonly absent?: undefined | null
  readonly isOptional: boolean
  /** A phantom field that exists only for type inference. */
  readonly value?: T
}

/** A numbered field, or a `oneOf` whose alternatives have their own numbers. */
export type Field = readonly [number: number, type: Type] | Type

/** The fields of a message by name. */
export type Fields = Readonly<Record<string, Field>>

/** The alternatives of `oneOf` by name. */
export type Members = Readonly<Record<string, readonly [number: number, type: Type<object>]>>

/** The TypeScript type of a field type's values. */
export type ValueOf<T> = T extends Type<infer Value> ? Value : never

type FieldValue<F> = F extends readonly [number, Type<infer Value>] ? Value : ValueOf<F>
/** The value of a message with these fields. */
export type MessageValue<F extends Fields> = { readonly [Name in keyof F]: FieldValue<F[Name]> }
/** The value of `oneOf`. */
export type OneOfValue<Tag extends string, M extends Members> = {
  [Name in keyof M]: { readonly [K in Tag]: Name } & FieldValue<M[Name]>
}[keyof M]

const required = <T>(shape: Shape): Type<T> => ({ shape, isOptional: false })

/** A UTF-8 string. */
export const text: Type<string> = required({ kind: 'string' })
export const bool: Type<boolean> = required({ kind: 'bool' })
/** An unsigned 32-bit integer. */
export const uint32: Type<number> = required({ kind: 'uint32' })
/** A signed 32-bit integer. */
export const sint32: Type<number> = required({ kind: 'sint32' })
/** An integer from 0 to 2⁵³ - 1. */
export const uint64: Type<number> = required({ kind: 'uint64' })
/** A signed integer of at most 53 bits. */
export const sint64: Type<number> = required({ kind: 'sint64' })
/** A floating-point number. */
export const double: Type<number> = required({ kind: 'double' })

/** A closed string enum. Unknown values are rejected. */
export function wordOf<const Word extends string>(...words: readonly Word[]): Type<Word> {
  return required({ kind: 'words', words, otherwise: undefined })
}

/** An open string enum. Unknown values, such as ones that a later release added, are decoded as `otherwise`. */
export function knownWord<const Word extends string>(words: readonly Word[], otherwise: Word): Type<Word> {
  return required({ kind: 'words', words, otherwise })
}

/** An enum that is encoded as a positive number. Unknown numbers are rejected, or ignored if the field is optional. */
export function codeOf<const Name extends string>(codes: Readonly<Record<Name, number>>): Type<Name> {
  return required({ kind: 'codes', codes })
}

/** A repeated field. It is decoded as an empty list if it is omitted. */
export function list<T>(of: Type<T>): Type<readonly T[]> {
  return required({ kind: 'list', of })
}

/** A list that is wrapped in a message, so that an omitted list can be distinguished from an empty one. */
export function boxedList<T>(of: Type<T>): Type<readonly T[]> {
  return mapped(
    message({ items: [1, list(of)] }),
    (items: readonly T[]) => ({ items }),
    ({ items }) => items,
  )
}

/** A value, or undefined if the field is omitted. */
export function optional<T>(type: Type<T>): Type<T | undefined> {
  return { ...type, isOptional: true, absent: undefined }
}

/** A value, or null if the field is omitted. */
export function nullable<T>(type: Type<T>): Type<T | null> {
  return { ...type, isOptional: true, absent: null }
}

/** A nested message with the given fields. */
export function message<const F extends Fields>(fields: F): Type<MessageValue<F>> {
  return required({ kind: 'message', fields })
}

/** A tagged union of messages. The property `tag` holds the name of the alternative. */
export function oneOf<const Tag extends string, const M extends Members>(
  tag: Tag,
  members: M,
): Type<OneOfValue<Tag, M>> {
  return required({ kind: 'oneOf', tag, members })
}

/** A type whose values are converted to and from a different wire type. */
export function mapped<T, Wire>(of: Type<Wire>, toWire: (value: T) => Wire, fromWire: (value: Wire) => T): Type<T> {
  return required({ kind: 'mapped', of, toWire, fromWire })
}

/** A type whose values are validated when they are decoded. `problem` returns an error message for an invalid value. */
export function checked<T>(of: Type<T>, problem: (value: T) => string | undefined): Type<T> {
  return required({ kind: 'checked', of, problem })
}

/** A request and its response. */
export interface Call<Request extends Fields = Fields, Response extends Fields = Fields> {
  /** The call's field number in the enclosing message. */
  readonly number: number
  readonly request: Type<MessageValue<Request>>
  readonly response: Type<MessageValue<Response>>
}

/** Declares an RPC: a request and a response that share one field number. */
export function call<const Request extends Fields, const Response extends Fields>(
  number: number,
  request: Request,
  response: Response,
): Call<Request, Response> {
  return { number, request: message(request), response: message(response) }
}

type Calls = Readonly<Record<string, Call>>

/** The union of all requests in a table of calls, discriminated by `kind`. */
export type CallRequest<C extends Calls> = {
  [Kind in keyof C]: { readonly kind: Kind } & ValueOf<C[Kind]['request']>
}[keyof C]

/** The responses of a table of calls, by kind of request. */
export type CallResponses<C extends Calls> = { readonly [Kind in keyof C]: ValueOf<C[Kind]['response']> }
