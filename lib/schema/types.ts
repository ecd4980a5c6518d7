/** The interface that the three schema formats implement. */
import type { Json } from '../values/json-tree.ts'
import type { JsonOutput } from './json-output.ts'

/** The schema formats, with the names that the registry's REST API uses. */
export const schemaTypes = ['AVRO', 'JSON', 'PROTOBUF'] as const
export type SchemaType = (typeof schemaTypes)[number]

/** An incompatibility between two schemas, or a harmful change that the compatibility rules allow. */
export interface Finding {
  readonly severity: 'error' | 'warning'
  /** Names the field, the reason and the fix. */
  readonly message: string
}

/** The roles of the two schemas in a comparison. The reader must be able to read the writer's data. */
export interface Comparison {
  /** The name of the reader's schema in messages, such as "the new schema" or "version 3". */
  readonly reader: string
  readonly writer: string
  /** True for a backward compatibility check, and false for a forward compatibility check. */
  readonly isReaderNew: boolean
  /** Whether a JSON Schema may add properties to an open object (`compatibilityPolicy: LENIENT`). */
  readonly isLenient: boolean
}

/**
 * The forms of a schema's text. A format that has no use for a form prints the canonical form instead.
 *
 * - `canonical`: the text that the registry stores, which is the same for schemas that differ only in spelling.
 * - `normalized`: the canonical text, after sorting all elements whose order is insignificant.
 * - `resolved`, `resolvedNormalized`: the same two forms of an Avro schema, with the referenced types inline.
 * - `serialized`: the FileDescriptorProto of a Protobuf schema, in base64.
 */
export type TextForm = 'canonical' | 'normalized' | 'resolved' | 'resolvedNormalized' | 'serialized'

/** A parsed schema, with its references resolved. */
export interface Schema {
  readonly type: SchemaType
  print(form: TextForm): string
  /** Applies the checks that only new schemas must pass, because other registries may have skipped them. */
  validate(): void
  /** Reports why this schema cannot read data of `writer`, which has the same type. Throws SchemaError. */
  compareWithWriter(writer: Schema, comparison: Comparison): Finding[]
  /** Appends the value that starts at `start` to `output` as JSON. Throws ValueError. */
  decode(bytes: Buffer, start: number, output: JsonOutput, reading?: Reading): void
  /** Encodes a value. `messageName` selects a Protobuf message other than the first. Throws ValueError. */
  encode(value: Json, messageName?: string, onDoubt?: OnDoubt): Buffer
  /** Whether a Protobuf schema declares the message with this full name. */
  hasMessage?(name: string): boolean
  /** Returns the forms that a top-level field accepts, or undefined if they are not known. */
  formsOf(field: string, messageName?: string): readonly FieldForm[] | undefined
}

/** The schema to which values are resolved. A part of a value that it cannot read stays as it was written. */
export interface Reading {
  readonly schema: Schema
  /** Whether the fields, enum symbols and digits that only the writer's schema has are kept. */
  readonly keepsWritten: boolean
}

/** Receives a warning about a rounded number or a guessed message. Without it, no number is rounded. */
export type OnDoubt = (kind: 'rounded' | 'guessed', text: string) => void

/** The kinds of JSON values, and the strings that cannot be arbitrary text. */
export type FieldForm = 'null' | 'boolean' | 'number' | 'string' | 'array' | 'object' | 'date' | 'formatted'

/** A schema that another schema refers to by an Avro name, a Protobuf import path or a `$ref`. */
export interface SchemaImport<Imported = Schema> {
  readonly name: string
  readonly schema: Imported
}

/** A reference to a version of a subject. */
export interface SchemaReference {
  readonly name: string
  readonly subject: string
  readonly version: number
}
