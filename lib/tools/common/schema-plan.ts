/** Compares a schema file and its imports with a registry, and registers them in order. */
import { RegistryResponseError } from '../../client/schemas/errors.ts'
import {
  type CheckResult,
  inContextOf,
  parseSource,
  type RegistryClient,
  type SchemaJson,
  subjectPath,
  unlessNotFound,
  type VersionJson,
} from '../../client/schemas/registry-client.ts'
import { SchemaError } from '../../schema/errors.ts'
import { isError } from '../../schema/findings.ts'
import { compatibilityLevels } from '../../schema/level-names.ts'
import { checkCompatibility, comparedVersions } from '../../schema/levels.ts'
import type { SchemaSource } from '../../schema/references.ts'
import type { Finding, SchemaReference } from '../../schema/types.ts'
import type { SchemaFile } from './schema-imports.ts'

/** The state of one file in its subject. */
export interface PlannedSchema extends CheckResult {
  readonly subject: string
  readonly file: string
  /** A reference to an import that is not registered yet has the version -1. */
  readonly schema: SchemaJson
  readonly existing: VersionJson | undefined
}

/** The plan for a file. Each import precedes the files that import it. */
export interface SchemaPlan {
  readonly root: PlannedSchema
  readonly imports: readonly PlannedSchema[]
}

const latestVersion = -1

/** Plans the registration of a file. `given` replaces imports. Rejects with RegistryResponseError and KafkaError. */
export async function planSchema(
  registry: RegistryClient,
  rootSubject: string,
  rootFile: SchemaFile,
  given: readonly SchemaReference[] = [],
): Promise<SchemaPlan> {
  const planned = new Map<string, PlannedSchema>()
  const visit = async (subject: string, source: SchemaFile): Promise<PlannedSchema> => {
    const { file, json, imports } = source
    const references = given.filter(({ name }) => source === rootFile || imports.some((one) => one.name === name))
    let hasNewImports = false
    for (const { name, subject: own, local } of imports) {
      if (given.some((reference) => reference.name === name)) continue
      const qualified = inContextOf(rootSubject, own)
      if (local !== undefined && !planned.has(qualified)) planned.set(qualified, await visit(qualified, local))
      const stored = local ? planned.get(qualified)?.existing : await unlessNotFound(registry.version(qualified))
      hasNewImports ||= local !== undefined && stored === undefined
      if ((local ?? stored) !== undefined)
        references.push({ name, subject: own, version: stored?.version ?? latestVersion })
    }
    const schema = references.length === 0 ? json : { ...json, references }
    const existing = hasNewImports ? undefined : await registry.lookUp(subject, schema)
    const entry = { subject, file, schema, existing }
    if (existing !== undefined)
      return { ...entry, isCompatible: true, errors: [], warnings: await outdated(registry, subject, existing) }
    return {
      ...entry,
      ...(await (hasNewImports ? checkLocally(registry, entry, planned) : registry.check(subject, schema))),
    }
  }
  const root = await visit(rootSubject, rootFile)
  return { root, imports: [...planned.values()] }
}

async function outdated(registry: RegistryClient, subject: string, { version }: VersionJson): Promise<string[]> {
  const latest = (await registry.version(subject)).version
  return latest > version
    ? [
        `The file is version ${version} of subject "${subject}", but producers that use the latest version get version ${latest}.`,
      ]
    : []
}

type Candidate = Pick<PlannedSchema, 'subject' | 'schema'>

/** A registry cannot check a schema whose imports it does not have, so this function applies the subject's rules. */
async function checkLocally(
  registry: RegistryClient,
  candidate: Candidate,
  planned: ReadonlyMap<string, PlannedSchema>,
): Promise<CheckResult> {
  const { subject } = candidate
  const findings: Finding[] = []
  try {
    const schema = await parseSource(await sourceOf(registry, candidate, planned, new Map()))
    const versions = await unlessNotFound(registry.list<number>(`${subjectPath(subject)}/versions?deleted=false`))
    const config =
      versions &&
      (await registry.request<Record<string, unknown>>(
        'GET',
        `/config/${encodeURIComponent(subject)}?defaultToGlobal=true`,
      ))
    const level = compatibilityLevels.find((name) => name === config?.['compatibilityLevel']) ?? 'BACKWARD'
    const rules = { level, isLenient: config?.['compatibilityPolicy'] === 'LENIENT' }
    for (const version of comparedVersions(versions ?? [], level)) {
      const old = await registry.parse(await registry.version(subject, version), subject)
      findings.push(...checkCompatibility(schema, { version, schema: old }, rules))
    }
  } catch (error) {
    // The registry reports an invalid schema with this status and code.
    throw error instanceof SchemaError ? new RegistryResponseError(422, 42201, error.message) : error
  }
  const errors = findings.filter(isError).map(({ message }) => message)
  const warnings = findings.filter((finding) => !isError(finding)).map(({ message }) => message)
  return { isCompatible: errors.length === 0, errors, warnings }
}

async function sourceOf(
  registry: RegistryClient,
  { subject, schema }: Candidate,
  planned: ReadonlyMap<string, PlannedSchema>,
  sources: Map<string, SchemaSource>,
): Promise<SchemaSource> {
  const imports = []
  for (const { name, subject: own, version } of schema.references ?? []) {
    const target = inContextOf(subject, own)
    const local = planned.get(target)
    const source =
      sources.get(target) ??
      (local === undefined
        ? await registry.resolve(await registry.version(target, version), target)
        : await sourceOf(registry, local, planned, sources))
    sources.set(target, source)
    imports.push({ name, schema: source })
  }
  return { type: schema.schemaType ?? 'AVRO', text: schema.schema, imports }
}

/** Returns the findings for a file and its imports. An import's findings start with its path. */
export function findingsOf({ root, imports }: SchemaPlan): CheckResult {
  const all = (kind: 'errors' | 'warnings'): string[] => [
    ...imports.flatMap((one) => one[kind].map((text) => `${one.file}: ${text}`)),
    ...root[kind],
  ]
  return {
    isCompatible: [root, ...imports].every((one) => one.isCompatible),
    errors: all('errors'),
    warnings: all('warnings'),
  }
}

/** Returns the imports that the registry lacks. */
export function newImports({ imports }: SchemaPlan): readonly PlannedSchema[] {
  return imports.filter(({ existing }) => existing === undefined)
}

/** Replaces the version -1 in references, once the imports are registered. Older registries would store it. */
export async function withVersions(registry: RegistryClient, { subject, schema }: Candidate): Promise<SchemaJson> {
  if (schema.references === undefined) return schema
  const pinned = async (reference: SchemaReference): Promise<SchemaReference> =>
    reference.version === latestVersion
      ? { ...reference, version: (await registry.version(inContextOf(subject, reference.subject))).version }
      : reference
  return { ...schema, references: await Promise.all(schema.references.map(pinned)) }
}

/** Registers the new imports of a plan, and returns the file's own schema, which then refers to them. */
export async function registerImports(
  registry: RegistryClient,
  plan: SchemaPlan,
  say: (text: string) => void,
): Promise<SchemaJson> {
  const { isCompatible, errors } = findingsOf(plan)
  if (!isCompatible && newImports(plan).length > 0) throw new RegistryResponseError(409, 409, errors.join(' '))
  for (const one of newImports(plan)) {
    await registry.register(one.subject, await withVersions(registry, one))
    say(`Registered the import ${one.file} in subject "${one.subject}".`)
  }
  return withVersions(registry, plan.root)
}
