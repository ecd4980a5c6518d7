/** The types of a parsed Avro schema. */
import type { Json, JsonObject } from '../../values/json-tree.ts'

export const primitiveKinds = ['null', 'boolean', 'int', 'long', 'float', 'double', 'bytes', 'string'] as const

interface Annotated {
  /** Attributes that the specification does not reserve, including `logicalType`, in their original order. */
  readonly properties: JsonObject
}

interface Named extends Annotated {
  /** The full name, including the namespace. */
  readonly name: string
  /** The aliases of the type, each including its namespace. */
  readonly aliases: readonly string[]
  readonly doc: string | undefined
}

export interface PrimitiveType extends Annotated {
  readonly kind: (typeof primitiveKinds)[number]
}

export interface RecordField extends Annotated {
  readonly name: string
  readonly type: AvroType
  readonly aliases: readonly string[]
  readonly doc: string | undefined
  readonly default: Json | undefined
  readonly order: string | undefined
}

export interface RecordType extends Named {
  readonly kind: 'record'
  readonly isError: boolean
  readonly fields: readonly RecordField[]
}

export interface EnumType extends Named {
  readonly kind: 'enum'
  readonly symbols: readonly string[]
  /** The position of each symbol. */
  readonly indexes: ReadonlyMap<string, number>
  readonly default: string | undefined
}

export interface FixedType extends Named {
  readonly kind: 'fixed'
  readonly size: number
}

export interface CollectionType extends Annotated {
  readonly kind: 'array' | 'map'
  readonly items: AvroType
}

export interface UnionType {
  readonly kind: 'union'
  readonly branches: readonly AvroType[]
}

export type NamedType = RecordType | EnumType | FixedType
export type AvroType = PrimitiveType | NamedType | CollectionType | UnionType

/** Returns the name by which a union identifies a branch. */
export function typeName(type: AvroType): string {
  return 'name' in type ? type.name : type.kind
}

/** Returns the namespace of a full name, or an empty string. */
export function namespaceOf(name: string): string {
  return name.slice(0, Math.max(0, name.lastIndexOf('.')))
}

/** Returns a full name without its namespace. */
export function shortName(name: string): string {
  return name.slice(name.lastIndexOf('.') + 1)
}
