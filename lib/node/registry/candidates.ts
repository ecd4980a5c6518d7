/** Reads the schema in a request, and checks it against the versions of a subject. */
import * as v from 'valibot'
import { firstFindings, isError } from '../../schema/findings.ts'
import { comparedVersions } from '../../schema/levels.ts'
import { maxSchemaBytes } from '../../schema/limits.ts'
import { type Finding, schemaTypes } from '../../schema/types.ts'
import { type Candidate, isSameText, sortedReferences } from './catalog.ts'
import { type Contract, describesVersion, inheritedContract, propertiesOf } from './contracts.ts'
import { RegistryError } from './errors.ts'
import { contentFields, contentOf } from './records.ts'
import { type Call, maxInt32 } from './request.ts'
import { configOf, rulesOf } from './settings.ts'
import type { StoredVersion } from './state.ts'
import { contextOf, qualified } from './subjects.ts'

const int32 = v.nullish(v.pipe(v.number(), v.integer(), v.maxValue(maxInt32)), 0)

/** The body of a request with a schema. `version` is 0 for any version, and -1 for the latest version. */
export const requestShape = v.object({
  ...contentFields,
  schema: v.nullish(v.string(), ''),
  schemaType: v.pipe(
    v.nullish(v.string(), ''),
    v.transform((name) => name.toUpperCase() || 'AVRO'),
    v.picklist(schemaTypes),
  ),
  id: int32,
  version: int32,
})
export type SchemaRequest = v.InferOutput<typeof requestShape>

const maxContractBytes = 100_000

/**
 * Converts the schema of a request to the form that is stored. A request with only metadata or rules refers to the
 * schema of the latest version.
 */
export async function candidateOf(call: Call, subject: string, request: SchemaRequest): Promise<Candidate> {
  const { metadata, ruleSet, ...own } = contentOf(request)
  const isContractOnly = own.text.trim() === '' && (metadata ?? ruleSet) !== undefined
  const given = (isContractOnly ? call.state.liveVersions(subject).at(-1) : undefined) ?? own
  if (given.text.trim() === '') throw new RegistryError('invalidSchema', 'Invalid schema. The field "schema" is empty.')
  requireSize(given.text)
  if (JSON.stringify([metadata, ruleSet]).length > maxContractBytes)
    throw new RegistryError('tooLarge', `The metadata and rules are larger than ${maxContractBytes} bytes.`)
  const isNormalized = call.flag('normalize') || configOf(call.state, subject)['normalize'] === true
  const references = (isNormalized ? sortedReferences(given.references) : given.references).map((reference) => {
    call.require('describe', qualified(reference.subject, contextOf(subject)))
    return { ...reference, version: call.catalog.referenced(reference, subject)?.version ?? reference.version }
  })
  const content = { type: given.type, text: given.text, references, metadata, ruleSet }
  const source = call.catalog.sourceOf({ ...content, subject })
  // Most requests come from starting producers that send an already stored schema. Skip the sandbox for these.
  const isStored = !isNormalized && call.state.versions(subject).some((entry) => isSameText(entry, content))
  const text = isStored
    ? given.text
    : await call.run('print', { source, form: isNormalized ? 'normalized' : 'canonical' })
  requireSize(text)
  return { ...content, text, source: { ...source, text }, isNormalized }
}

function requireSize(text: string): void {
  if (Buffer.byteLength(text) > maxSchemaBytes)
    throw new RegistryError(
      'tooLarge',
      `The schema is larger than ${maxSchemaBytes} bytes. Split it, and use references.`,
    )
}

/** Adds the metadata and rules that a new version inherits. */
export function withInheritedContract(call: Call, subject: string, candidate: Candidate): Candidate {
  const latest = call.state.liveVersions(subject).at(-1)
  return { ...candidate, ...inheritedContract(candidate, latest, configOf(call.state, subject)) }
}

/**
 * Returns the newest entry that a request describes, with or without the contract that it would inherit. A request
 * without metadata and rules matches an entry regardless of the entry's metadata and rules.
 */
export async function findVersion(
  call: Call,
  subject: string,
  entries: readonly StoredVersion[],
  candidate: Candidate,
): Promise<StoredVersion | undefined> {
  const hasContract = (candidate.metadata ?? candidate.ruleSet) !== undefined
  const inherited = withInheritedContract(call, subject, candidate)
  const matching = entries.filter(
    (entry) => !hasContract || describesVersion(candidate, entry) || describesVersion(inherited, entry),
  )
  const find = (isDeleted: boolean): Promise<StoredVersion | undefined> =>
    call.catalog.withSameText(
      matching.filter(({ deleted }) => deleted === isDeleted),
      candidate,
      call.run,
    )
  return (await find(false)) ?? find(true)
}

/** Applies the checks that only new versions must pass. Throws RegistryError and SchemaError. */
export async function requireValid(call: Call, subject: string, candidate: Candidate): Promise<void> {
  if (configOf(call.state, subject)['validateNewSchemas'] !== false) await call.run('validate', candidate.source)
  const deleted = candidate.references.find(
    (reference) => call.catalog.referenced(reference, subject)?.deleted === true,
  )
  if (deleted !== undefined)
    throw new RegistryError(
      'invalidSchema',
      `Invalid schema. The reference "${deleted.name}" refers to a deleted version.`,
    )
}

/** Compares a candidate with versions in ascending order. It stops at the newest version that is incompatible. */
export async function compare(
  call: Call,
  subject: string,
  candidate: Candidate,
  entries: readonly StoredVersion[],
): Promise<Finding[]> {
  const config = configOf(call.state, subject)
  const rules = rulesOf(config)
  const group = config['compatibilityGroup']
  const groupOf = (contract: Contract): unknown =>
    typeof group === 'string' ? propertiesOf(contract)[group] : undefined
  const inGroup = entries.filter((entry) => groupOf(entry) === groupOf(candidate))
  const findings: Finding[] = []
  for (const entry of comparedVersions(inGroup, rules.level)) {
    const earlier = call.catalog.sourceOf(entry)
    findings.push(...(await call.run('compare', { source: candidate.source, earlier, version: entry.version, rules })))
    if (findings.some(isError)) break
  }
  return firstFindings(findings)
}
