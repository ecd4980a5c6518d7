/** Protobuf without a registry: the user supplies .proto files, and a value is only the bytes of one message. */
import { SchemaError } from './errors.ts'
import { knownSources, wellKnownFiles } from './protobuf/known-files.ts'
import { parseProtoText } from './protobuf/parse.ts'
import { resolveReferences, type SchemaSource, type SchemaText } from './references.ts'

/** A message of a .proto file, as plain data. */
export interface PlainMessage {
  readonly source: SchemaSource
  /** The name of the message, which is optional if the file has only one. */
  readonly message: string | undefined
}

/** Returns the paths that a .proto file imports, except for the built-in files. Throws SchemaError. */
export function importsOf(text: string): readonly string[] {
  return parseProtoText(text).file.dependency.filter((path) => !wellKnownFiles.has(path) && !knownSources.has(path))
}

/** Resolves the imports of a .proto file. `read` returns the text for an import path. Throws SchemaError. */
export function protoSource(root: string, read: (path: string) => string | undefined): SchemaSource {
  const files = new Map<string, SchemaText>()
  const fileOf = (text: string): SchemaText => ({
    type: 'PROTOBUF',
    text,
    references: importsOf(text).map((name) => ({ name, subject: name, version: 1 })),
  })
  return resolveReferences(fileOf(root), ({ name }) => {
    if (!files.has(name)) {
      const text = read(name)
      if (text === undefined) throw new SchemaError(`The imported file "${name}" is missing.`)
      files.set(name, fileOf(text))
    }
    return files.get(name)
  })
}
