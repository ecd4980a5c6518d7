/** Everything that the registry does with a parsed schema. These functions run only in its sandbox. */
import { createHash } from 'node:crypto'
import { SchemaError } from '../../schema/errors.ts'
import { checkCompatibility, type CompatibilityRules } from '../../schema/levels.ts'
import type { SchemaSource } from '../../schema/references.ts'
import { parseCached } from '../../schema/source-cache.ts'
import type { Finding, TextForm } from '../../schema/types.ts'

/** The jobs that the sandbox can run, by name. They throw SchemaError. */
export const schemaJobs = {
  print: ({ source, form }: { readonly source: SchemaSource; readonly form: TextForm }): string =>
    parseCached(source).print(form),

  /** Returns the SHA-256 hash of a form of the text. MD5 would not do, because its collisions can be constructed. */
  hash: ({ source, form }: { readonly source: SchemaSource; readonly form: TextForm }): string =>
    createHash('sha256').update(parseCached(source).print(form)).digest('base64'),

  validate: (source: SchemaSource): void => parseCached(source).validate(),

  /** Compares a new schema with one earlier version. */
  compare: (input: {
    readonly source: SchemaSource
    readonly earlier: SchemaSource
    readonly version: number
    readonly rules: CompatibilityRules
  }): Finding[] => {
    const { source, earlier, version, rules } = input
    const parse = () => {
      try {
        return parseCached(earlier)
      } catch (error) {
        if (!(error instanceof SchemaError)) throw error
        throw new SchemaError(`Version ${version} of the subject cannot be parsed. ${error.message}`)
      }
    }
    return checkCompatibility(parseCached(source), { version, schema: parse() }, rules)
  },
}
