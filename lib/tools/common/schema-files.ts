/** Reads schema files, for `samsa schema`, `samsa produce` and topics files. */
import { extname } from 'node:path'
import { type RegistryClient, type SchemaJson, unlessNotFound } from '../../client/schemas/registry-client.ts'
import type { SchemaReference, SchemaType } from '../../schema/types.ts'
import { inputName, readText } from './input.ts'
import { usageFailure } from './failure.ts'

/** Reads a schema. Without `type`, the format follows from the file's extension or contents. Throws Failure. */
export async function readSchemaFile(file: string, type?: SchemaType): Promise<SchemaJson> {
  const schema = await readText(file)
  const schemaType = type ?? typeOf(extname(file).toLowerCase(), schema)
  if (schemaType === undefined)
    throw usageFailure(
      `cannot determine the format of the schema in ${inputName(file)}.`,
      'Use the extension .avsc for Avro or .proto for Protobuf, or add "$schema" to a JSON Schema.',
    )
  return { schemaType, schema }
}

function typeOf(extension: string, text: string): SchemaType | undefined {
  if (extension === '.avsc' || extension === '.avro') return 'AVRO'
  if (extension === '.proto' || /^\s*(?:syntax|edition)\s*=/m.test(text)) return 'PROTOBUF'
  // Avro schemas are often stored in .json files too.
  if (!text.includes('"$schema"') && /"type"\s*:\s*"(?:record|enum|fixed)"|^\s*["[]/.test(text)) return 'AVRO'
  return extension === '.json' || /"(?:\$schema|properties)"/.test(text) ? 'JSON' : undefined
}

/**
 * Adds references to a schema. A Protobuf import without one refers to the latest version of the subject that is named
 * like the imported file, which is where Confluent's serializers register imports.
 */
export async function withReferences(
  registry: RegistryClient,
  json: SchemaJson,
  given: readonly SchemaReference[] = [],
): Promise<SchemaJson> {
  const imports =
    json.schemaType === 'PROTOBUF'
      ? json.schema.matchAll(/\bimport\s+(?:public\s+|weak\s+)?["']([^"'\n]+)["']\s*;/g)
      : []
  const references = [...given]
  for (const [, name = ''] of imports) {
    if (/^(?:google\/protobuf|confluent)\//.test(name) || references.some((reference) => reference.name === name))
      continue
    const latest = await unlessNotFound(registry.version(name))
    if (latest !== undefined) references.push({ name, subject: name, version: latest.version })
  }
  return references.length === 0 ? json : { ...json, references }
}
