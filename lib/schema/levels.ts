/** The compatibility levels, which select the versions that a new schema is compared with, and the direction. */
import { firstFindings, incompatible } from './findings.ts'
import type { CompatibilityLevel } from './level-names.ts'
import type { Finding, Schema } from './types.ts'

/** The settings of a subject that affect compatibility checks. */
export interface CompatibilityRules {
  readonly level: CompatibilityLevel
  /** See `Comparison.isLenient`. */
  readonly isLenient: boolean
}

/** Returns the earlier versions that a level compares a new schema with, newest first. `all` is in ascending order. */
export function comparedVersions<Version>(all: readonly Version[], level: CompatibilityLevel): Version[] {
  return level === 'NONE' ? [] : level.endsWith('_TRANSITIVE') ? all.toReversed() : all.slice(-1)
}

/** Compares a new schema with an earlier version. Throws SchemaError if the schemas are too complex. */
export function checkCompatibility(
  schema: Schema,
  { version, schema: old }: { readonly version: number; readonly schema: Schema },
  { level, isLenient }: CompatibilityRules,
): Finding[] {
  const [oldName, newName] = [`version ${version}`, 'the new schema']
  if (old.type !== schema.type)
    return [
      incompatible(
        `The new schema has the type ${schema.type}, but ${oldName} has the type ${old.type}. Use a new subject, or set the compatibility level to NONE.`,
      ),
    ]
  const backward = { reader: newName, writer: oldName, isReaderNew: true, isLenient }
  const forward = { reader: oldName, writer: newName, isReaderNew: false, isLenient }
  return firstFindings([
    ...(level.startsWith('FORWARD') ? [] : schema.compareWithWriter(old, backward)),
    ...(level.startsWith('BACKWARD') ? [] : old.compareWithWriter(schema, forward)),
  ])
}
