/** Reads schema files, for `samsa schema`, `samsa produce` and topics files. */
import { extname } from 'node:path'
import type { SchemaJson } from '../../client/schemas/registry-client.ts'
import type { SchemaType } from '../../schema/types.ts'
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
