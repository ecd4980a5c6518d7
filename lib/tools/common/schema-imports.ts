/** Reads the files that a schema file imports: Protobuf imports, and the relative `$ref`s of a JSON Schema. */
import { statSync } from 'node:fs'
import { dirname, isAbsolute, join, posix, relative, resolve } from 'node:path'
import type { SchemaJson } from '../../client/schemas/registry-client.ts'
import { usageFailure } from './failure.ts'
import { readText } from './input.ts'

/** A schema file with its imports. */
export interface SchemaFile {
  readonly file: string
  readonly json: SchemaJson
  readonly imports: readonly FileImport[]
}

/** An import. Its subject is named after its path, which is where Confluent's serializers register imports. */
interface FileImport {
  readonly name: string
  readonly subject: string
  /** Undefined if there is no such file, so that the import can only come from the registry. */
  readonly local: SchemaFile | undefined
}

const isFile = (path: string): boolean => statSync(path, { throwIfNoEntry: false })?.isFile() === true

/** Import paths are relative to the root of a source tree, which is the file's folder or one of its parents. */
export function findProtoImport(name: string, folder: string): string | undefined {
  if (isFile(join(folder, name))) return join(folder, name)
  return dirname(folder) === folder ? undefined : findProtoImport(name, dirname(folder))
}

/** Reads the imports of a file recursively, except for those in `skipped`. Throws Failure. */
export async function withImports(
  file: string,
  json: SchemaJson,
  skipped: readonly string[] = [],
): Promise<SchemaFile> {
  const folder = dirname(resolve(file))
  const isProtobuf = json.schemaType === 'PROTOBUF'
  const known = new Map<string, SchemaFile>()
  const locate = (subject: string): string | undefined => {
    // Standard input has no folder, and the registry has Google's types built in.
    if (file === '-' || subject.startsWith('google/type/')) return undefined
    return isProtobuf ? findProtoImport(subject, folder) : [join(folder, subject)].find(isFile)
  }
  const visit = async (path: string, schema: string, base: string, parents: readonly string[]): Promise<SchemaFile> => {
    const imports: FileImport[] = []
    for (const name of importNames({ ...json, schema })) {
      const subject = isProtobuf ? name : posix.join(base, name)
      const target = skipped.includes(name) ? undefined : locate(subject)
      // A `$ref` may also name an `$id` in the same file.
      if (!isProtobuf && (target === undefined || target === resolve(path))) continue
      if (target !== undefined && parents.includes(target))
        throw usageFailure(`${path} and ${name} import each other, which a schema registry cannot store.`)
      if (target !== undefined && !known.has(subject)) {
        const shown = isAbsolute(file) ? target : relative('.', target)
        known.set(subject, await visit(shown, await readText(target), posix.dirname(subject), [...parents, target]))
      }
      imports.push({ name, subject, local: known.get(subject) })
    }
    return { file: path, json: { ...json, schema }, imports }
  }
  return visit(file, json.schema, '.', [resolve(file)])
}

/** Matches comments and strings too, so that an import inside of them is skipped. */
const protoImport = /\/\/.*|\/\*[^]*?\*\/|"(?:[^"\\\n]|\\.)*"|\bimport\s+(?:public\s+|weak\s+)?["']([^"'\n]+)["']\s*;/g
const relativeRef = /"\$ref"\s*:\s*"([^"#:/\\][^"#:\\]*)[#"]/g

function importNames({ schemaType, schema }: SchemaJson): ReadonlySet<string> {
  const matches = schemaType === 'AVRO' ? [] : [...schema.matchAll(schemaType === 'JSON' ? relativeRef : protoImport)]
  return new Set(
    matches.flatMap(([, name]) => (name === undefined || /^(?:google\/protobuf|confluent)\//.test(name) ? [] : name)),
  )
}
