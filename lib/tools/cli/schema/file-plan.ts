/** Plans the schema file that a command names. */
import type { RegistryClient, SchemaJson } from '../../../client/schemas/registry-client.ts'
import { schemaTypes } from '../../../schema/types.ts'
import { readSchemaFile } from '../../common/schema-files.ts'
import { withImports } from '../../common/schema-imports.ts'
import { planSchema, registerImports, type SchemaPlan } from '../../common/schema-plan.ts'
import { say } from '../shared/output.ts'
import type { CheckFlags } from './flags.ts'

/** Reads a file with its imports, and compares them with the registry. */
export async function planFile(
  registry: RegistryClient,
  subject: string,
  file: string,
  { type, reference = [] }: Pick<CheckFlags, 'type' | 'reference'>,
): Promise<SchemaPlan> {
  const json = await readSchemaFile(
    file,
    schemaTypes.find((name) => name === type?.toUpperCase()),
  )
  return planSchema(
    registry,
    subject,
    await withImports(
      file,
      json,
      reference.map(({ name }) => name),
    ),
    reference,
  )
}

/** Registers the imports of a file, and returns the file's own schema. */
export async function schemaToRegister(registry: RegistryClient, subject: string, file: string): Promise<SchemaJson> {
  const source = await withImports(file, await readSchemaFile(file))
  if (source.imports.length === 0) return source.json
  return registerImports(registry, await planSchema(registry, subject, source), say)
}
