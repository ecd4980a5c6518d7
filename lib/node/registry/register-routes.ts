/** The routes that receive a schema: registration, lookup and the compatibility check. */
import * as v from 'valibot'
import { isError } from '../../schema/findings.ts'
import { checkCompatibility } from '../../schema/levels.ts'
import { maxSchemaBytes } from '../../schema/limits.ts'
import { type Finding, schemaTypes } from '../../schema/types.ts'
import { type Candidate, sortedReferences } from './catalog.ts'
import { RegistryError } from './errors.ts'
import { schemaFields, versionFields } from './read-routes.ts'
import { type Attributes, contentFields, contentOf, versionRecord } from './records.ts'
import { type Call, maxInt32, type Outcome, respond, type Route, versionNumber } from './request.ts'
import { configOf, modeOf, requireWritable, rulesOf } from './settings.ts'
import { fingerprintOf, type StoredVersion } from './state.ts'
import { contextOf, qualified } from './subjects.ts'

const int32 = v.nullish(v.pipe(v.number(), v.integer(), v.maxValue(maxInt32)), -1)
const requestShape = v.object({
  ...contentFields,
  schemaType: v.pipe(
    v.nullish(v.string(), ''),
    v.transform((name) => name.toUpperCase() || 'AVRO'),
    v.picklist(schemaTypes),
  ),
  id: int32,
  version: int32,
})
type SchemaRequest = v.InferOutput<typeof requestShape>

/** Parses the schema of a request, and converts it to the form that is stored. */
function candidateOf(call: Call, subject: string, request: SchemaRequest): Candidate {
  const given = contentOf(request)
  requireSize(given.text)
  const isNormalized = call.flag('normalize') || configOf(call.state, subject)['normalize'] === true
  const references = (isNormalized ? sortedReferences(given.references) : given.references).map((reference) => {
    call.require('describe', qualified(reference.subject, contextOf(subject)))
    return { ...reference, version: call.catalog.referenced(reference, subject)?.version ?? reference.version }
  })
  const schema = call.catalog.parse({ ...given, references, subject })
  const text = isNormalized ? schema.normalizedText() : schema.canonicalText()
  requireSize(text)
  return { ...given, references, text, schema, isNormalized }
}

function requireSize(text: string): void {
  if (Buffer.byteLength(text) > maxSchemaBytes)
    throw new RegistryError(
      'tooLarge',
      `The schema is larger than ${maxSchemaBytes} bytes. Split it, and use references.`,
    )
}

function isAttributes(value: unknown): value is Attributes {
  return typeof value === 'object' && value !== null && !Array.isArray(value)
}

/** Merges metadata or rule sets. In lists, the items of `over` replace the items of `base` that have the same name. */
function merged(base: unknown, over: unknown): unknown {
  if (Array.isArray(base) && Array.isArray(over)) {
    const items = [...(base as unknown[]), ...(over as unknown[])]
    return [...new Map(items.map((item) => [isAttributes(item) ? item['name'] : item, item])).values()]
  }
  if (!isAttributes(base) || !isAttributes(over)) return over ?? base
  const keys = new Set([...Object.keys(base), ...Object.keys(over)])
  return Object.fromEntries([...keys].map((key) => [key, merged(base[key], over[key])]))
}

/** Adds the metadata and rules that a new version inherits from the latest version and from the config. */
function withInheritedContract(call: Call, subject: string, candidate: Candidate): Candidate {
  const config = configOf(call.state, subject)
  const latest = call.state.liveVersions(subject).at(-1)
  const combine = (name: string, own: Attributes | undefined): Attributes | undefined =>
    merged(merged(config[`default${name}`], own), config[`override${name}`]) as Attributes | undefined
  return {
    ...candidate,
    metadata: combine('Metadata', candidate.metadata ?? latest?.metadata),
    ruleSet: combine('RuleSet', candidate.ruleSet ?? latest?.ruleSet),
  }
}

/**
 * Returns the newest entry that matches a request. A request without metadata and rules matches an entry regardless of
 * the entry's metadata and rules.
 */
function findVersion(call: Call, entries: readonly StoredVersion[], candidate: Candidate): StoredVersion | undefined {
  const hasContract = candidate.metadata !== undefined || candidate.ruleSet !== undefined
  const matching = hasContract
    ? call.catalog.identical(entries, candidate)
    : call.catalog.withSameText(entries, candidate)
  return matching.findLast(({ deleted }) => !deleted) ?? matching.at(-1)
}

function compare(call: Call, subject: string, candidate: Candidate, entries: readonly StoredVersion[]): Finding[] {
  const config = configOf(call.state, subject)
  const group = config['compatibilityGroup']
  const groupOf = ({ metadata }: Pick<Candidate, 'metadata'>): unknown =>
    typeof group === 'string' && isAttributes(metadata?.['properties']) ? metadata['properties'][group] : undefined
  const earlier = entries
    .filter((entry) => groupOf(entry) === groupOf(candidate))
    .map((entry) => ({ version: entry.version, parse: () => call.catalog.parsed(entry) }))
  return checkCompatibility(candidate.schema, earlier, rulesOf(config))
}

function registered(call: Call, entry: StoredVersion): Attributes {
  return { id: entry.id, version: entry.version, guid: entry.guid, ...schemaFields(call, entry) }
}

function created(
  call: Call,
  candidate: Candidate,
  position: Pick<StoredVersion, 'subject' | 'version' | 'id'>,
  guid: string | undefined,
): Outcome {
  const { type, text, references, metadata, ruleSet } = candidate
  const fingerprint = fingerprintOf(candidate)
  const entry = {
    ...position,
    type,
    text,
    references,
    metadata,
    ruleSet,
    guid: guid ?? fingerprint,
    fingerprint,
    deleted: false,
    keys: [],
  }
  return respond(registered(call, entry), [versionRecord(entry)])
}

function nextVersion(call: Call, subject: string): number {
  const version = (call.state.versions(subject).at(-1)?.version ?? 0) + 1
  if (version > maxInt32)
    throw new RegistryError('notPermitted', `Subject '${subject}' has reached the highest version.`)
  return version
}

function register(call: Call, name: string): Outcome {
  const { state, catalog } = call
  const subject = call.subject(name, 'write')
  const request = call.body(requestShape)
  const given = candidateOf(call, subject, request)
  const candidate = withInheritedContract(call, subject, given)
  const live = state.liveVersions(subject)
  const requested = live.filter(
    ({ id, version }) =>
      (request.id <= 0 || id === request.id) && (request.version <= 0 || version === request.version),
  )
  const existing = findVersion(call, requested, given) ?? catalog.identical(requested, candidate).at(-1)
  if (existing !== undefined) return respond(registered(call, existing))
  requireWritable(state, subject)
  if (modeOf(state, subject) === 'IMPORT') return importVersion(call, subject, given, request)
  if (request.id > 0)
    throw new RegistryError(
      'notPermitted',
      `Subject '${subject}' is not in import mode, so the request cannot specify a schema id.`,
    )
  const version = nextVersion(call, subject)
  if (request.version > 0 && request.version !== version)
    throw new RegistryError(
      'invalidSchema',
      `The next version of subject '${subject}' is ${version}, not ${request.version}.`,
    )
  requireValid(call, subject, candidate)
  const errors = compare(call, subject, candidate, live).filter(isError)
  if (errors.length > 0) {
    const { level } = rulesOf(configOf(state, subject))
    throw new RegistryError(
      'incompatible',
      `Schema being registered is incompatible with an earlier schema for subject "${subject}" (compatibility level ${level}). ${errors.map(({ message }) => message).join(' ')}`,
    )
  }
  const context = contextOf(subject)
  const elsewhere = state.withGuid(fingerprintOf(candidate)).filter((entry) => contextOf(entry.subject) === context)
  const [same] = catalog.identical([...state.versions(subject), ...elsewhere.slice(0, 10)], candidate)
  const id = same?.id ?? state.highestId(context) + 1
  if (id > maxInt32) throw new RegistryError('notPermitted', `The context "${context}" has used all schema ids.`)
  return created(call, candidate, { subject, version, id }, same?.guid)
}

function requireValid(call: Call, subject: string, candidate: Candidate): void {
  candidate.schema.validate()
  const deleted = candidate.references.find(
    (reference) => call.catalog.referenced(reference, subject)?.deleted === true,
  )
  if (deleted !== undefined)
    throw new RegistryError(
      'invalidSchema',
      `Invalid schema. The reference "${deleted.name}" refers to a deleted version.`,
    )
}

/** Stores a schema with the id and version that another registry assigned to it. Compatibility is not checked. */
function importVersion(call: Call, subject: string, candidate: Candidate, request: SchemaRequest): Outcome {
  const { id } = request
  if (id <= 0)
    throw new RegistryError('notPermitted', `Subject '${subject}' is in import mode, so the request needs an "id".`)
  const holder = call.state.withId(id).find((entry) => contextOf(entry.subject) === contextOf(subject))
  if (holder !== undefined && call.catalog.identical([holder], candidate).length === 0)
    throw new RegistryError('notPermitted', `Id ${id} belongs to another schema, which cannot be overwritten.`)
  const version = request.version > 0 ? request.version : nextVersion(call, subject)
  const previous = call.state.version(subject, version)
  if (previous !== undefined && previous.id !== id)
    throw new RegistryError(
      'idMismatch',
      `Version ${version} of subject '${subject}' has the id ${previous.id}, not ${id}.`,
    )
  return created(call, candidate, { subject, version, id }, holder?.guid ?? request.guid?.toLowerCase())
}

function lookUp(call: Call, name: string): Outcome {
  const subject = call.subject(name)
  const entries = call.versions(subject)
  const candidate = candidateOf(call, subject, call.body(requestShape))
  const entry =
    findVersion(call, entries, candidate) ??
    call.catalog.identical(entries, withInheritedContract(call, subject, candidate)).at(-1)
  if (entry === undefined) throw new RegistryError('schemaNotFound', 'Schema not found.')
  return respond(versionFields(call, entry))
}

/** Without a version, the check is the same as for a registration. Warnings are added to the verbose messages. */
function check(call: Call, name: string, version?: string): Outcome {
  const subject = call.subject(name)
  const live = call.state.liveVersions(subject)
  const number = version === undefined ? undefined : versionNumber(version)
  const entries =
    number === undefined
      ? live
      : number === 'latest'
        ? live.slice(-1)
        : live.filter((entry) => entry.version === number)
  if (typeof number === 'number' && entries.length === 0)
    throw new RegistryError('versionNotFound', `Version ${number} not found.`)
  const candidate = withInheritedContract(call, subject, candidateOf(call, subject, call.body(requestShape)))
  requireValid(call, subject, candidate)
  const findings = compare(call, subject, candidate, entries)
  const messages = findings.map((finding) => (isError(finding) ? finding.message : `Warning: ${finding.message}`))
  return respond({ is_compatible: !findings.some(isError), messages: call.flag('verbose') ? messages : undefined })
}

/** The routes by method and path. */
export const registerRoutes: Readonly<Record<string, Route>> = {
  'POST subjects/*': lookUp,
  'POST subjects/*/versions': register,
  'POST compatibility/subjects/*/versions': check,
  'POST compatibility/subjects/*/versions/*': check,
}
