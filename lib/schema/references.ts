/** Collects the texts that a schema refers to, within limits. */
import { maxReferencedBytes, maxReferenceDepth, maxReferencedSchemas } from './limits.ts'
import { SchemaError } from './errors.ts'
import type { SchemaImport, SchemaReference, SchemaType } from './types.ts'

/** A schema as a registry stores it. */
export interface SchemaText {
  readonly type: SchemaType
  readonly text: string
  readonly references: readonly SchemaReference[]
}

/** The text of a schema with the texts of its references, as plain data. Shared references are the same object. */
export interface SchemaSource {
  readonly type: SchemaType
  readonly text: string
  readonly imports: readonly SchemaImport<SchemaSource>[]
}

interface Resolved {
  readonly schema: SchemaSource
  /** The schemas that this schema depends on, directly or indirectly. */
  readonly dependencies: ReadonlySet<SchemaText>
  /** The length of the longest chain of references that starts here. */
  readonly height: number
}

/**
 * Resolves a schema's references. `find` returns the schema that a reference of `referrer` names, and must return the
 * same object for the same version. Throws SchemaError.
 */
export function resolveReferences<Text extends SchemaText>(
  root: Text,
  find: (reference: SchemaReference, referrer: Text) => Text | undefined,
): SchemaSource {
  const resolved = new Map<Text, Resolved>()
  let bytes = 0

  function resolve(source: Text, depth: number): Resolved {
    const known = resolved.get(source)
    // This check also stops cyclic references, which importing schemas from another registry can create.
    if (depth + (known?.height ?? 0) > maxReferenceDepth)
      throw new SchemaError(`The references are nested more than ${maxReferenceDepth} levels deep.`)
    if (known !== undefined) return known
    if (resolved.size > maxReferencedSchemas || source.references.length > maxReferencedSchemas)
      throw new SchemaError(`The schema refers to more than ${maxReferencedSchemas} schemas.`)
    const dependencies = new Set<SchemaText>()
    let height = 0
    const imports = source.references.map((reference) => {
      const target = find(reference, source)
      const described = `The reference "${reference.name}" refers to version ${reference.version} of subject "${reference.subject}"`
      if (target === undefined) throw new SchemaError(`${described}, which does not exist.`)
      if (target.type !== source.type) throw new SchemaError(`${described}, which has the type ${target.type}.`)
      const imported = resolve(target, depth + 1)
      for (const dependency of [target, ...imported.dependencies]) dependencies.add(dependency)
      height = Math.max(height, imported.height + 1)
      return { name: reference.name, schema: imported.schema }
    })
    for (const { text } of dependencies) bytes += text.length
    if (bytes > maxReferencedBytes)
      throw new SchemaError(`The referenced schemas are larger than ${maxReferencedBytes} bytes in total.`)
    const result = { schema: { type: source.type, text: source.text, imports }, dependencies, height }
    resolved.set(source, result)
    return result
  }

  return resolve(root, 0).schema
}

/** Converts a source, for example to a parsed schema. Each reference is converted once, before its referrers. */
export function mapSource<Result>(
  root: SchemaSource,
  convert: (type: SchemaType, text: string, imports: readonly SchemaImport<Result>[]) => Result,
): Result {
  const results = new Map<SchemaSource, Result>()
  const visit = (source: SchemaSource): Result => {
    const result =
      results.get(source) ??
      convert(
        source.type,
        source.text,
        source.imports.map(({ name, schema }) => ({ name, schema: visit(schema) })),
      )
    results.set(source, result)
    return result
  }
  return visit(root)
}
