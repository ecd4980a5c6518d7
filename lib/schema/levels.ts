/** The compatibility levels, which select the versions that a new schema is compared with, and the direction. */
import { SchemaError } from './errors.ts'
import { firstFindings, incompatible, isError } from './findings.ts'
import type { CompatibilityLevel } from './level-names.ts'
import { timeLimitMs, withinTimeLimit } from './time-limit.ts'
import type { Comparison, Finding, Schema } from './types.ts'

/** The settings of a subject that affect compatibility checks. */
export interface CompatibilityRules {
  readonly level: CompatibilityLevel
  /** See `Comparison.isLenient`. */
  readonly isLenient: boolean
}

/** An earlier version of a subject. It is parsed only if the level needs it. */
export interface EarlierVersion {
  readonly version: number
  readonly parse: () => Schema
}

/**
 * Compares a new schema with earlier versions, which are in ascending order. The check stops at the newest version
 * that is incompatible. Throws SchemaError if the schemas are too complex.
 */
export function checkCompatibility(
  schema: Schema,
  earlier: readonly EarlierVersion[],
  { level, isLenient }: CompatibilityRules,
): Finding[] {
  if (level === 'NONE') return []
  const findings: Finding[] = []
  for (const { version, parse } of level.endsWith('_TRANSITIVE') ? earlier.toReversed() : earlier.slice(-1)) {
    const old = parse()
    const [oldName, newName] = [`version ${version}`, 'the new schema']
    if (old.type !== schema.type)
      return [
        incompatible(
          `The new schema has the type ${schema.type}, but ${oldName} has the type ${old.type}. Use a new subject, or set the compatibility level to NONE.`,
        ),
      ]
    if (!level.startsWith('FORWARD'))
      findings.push(...compare(schema, old, { reader: newName, writer: oldName, isReaderNew: true, isLenient }))
    if (!level.startsWith('BACKWARD'))
      findings.push(...compare(old, schema, { reader: oldName, writer: newName, isReaderNew: false, isLenient }))
    if (findings.some(isError)) break
  }
  return firstFindings(findings)
}

function compare(reader: Schema, writer: Schema, comparison: Comparison): Finding[] {
  const findings = withinTimeLimit(() => reader.compareWithWriter(writer, comparison))
  if (findings !== undefined) return findings
  throw new SchemaError(
    `Comparing the schemas took longer than ${timeLimitMs} ms. Simplify their unions and regular expressions.`,
  )
}
