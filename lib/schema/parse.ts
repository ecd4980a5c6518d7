/** Parses a schema of any format. Loading this module loads all formats and their libraries. */
import { AvroSchema } from './avro/schema.ts'
import { JsonSchema } from './json-schema/schema.ts'
import { ProtobufSchema } from './protobuf/schema.ts'
import type { Schema, SchemaImport, SchemaType } from './types.ts'

const formats = { AVRO: AvroSchema, JSON: JsonSchema, PROTOBUF: ProtobufSchema } as const

/** Parses a schema. All imports must have the same type. Throws SchemaError. */
export function parseSchema(type: SchemaType, text: string, imports: readonly SchemaImport[] = []): Schema {
  return new formats[type](text, imports)
}
