/** The routes that receive a schema: registration, lookup and the compatibility check. */
import { isError } from '../../schema/findings.ts'
import {
  candidateOf,
  compare,
  findVersion,
  requestShape,
  requireValid,
  type SchemaRequest,
  withInheritedContract,
} from './candidates.ts'
import type { Candidate } from './catalog.ts'
import { isNumbered, isSameContract, numbered } from './contracts.ts'
import { RegistryError } from './errors.ts'
import { schemaFields, versionFields } from './read-routes.ts'
import { type Attributes, versionRecord } from './records.ts'
import { type Call, maxInt32, type Outcome, respond, type Route, versionNumber } from './request.ts'
import { configOf, modeOf, requireWritable, rulesOf } from './settings.ts'
import { fingerprintOf, type StoredVersion } from './state.ts'
import { contextOf } from './subjects.ts'

async function registered(call: Call, entry: StoredVersion): Promise<Attributes> {
  return { id: entry.id, version: entry.version, guid: entry.guid, ...(await schemaFields(call, entry)) }
}

/** Returns the newest entry that is identical to the candidate, including its metadata and rules. */
function identical(
  call: Call,
  entries: readonly StoredVersion[],
  candidate: Candidate,
): Promise<StoredVersion | undefined> {
  const sameContract = entries.filter((entry) => isSameContract(entry, candidate))
  return call.catalog.withSameText(sameContract, candidate, call.run)
}

async function created(
  call: Call,
  candidate: Candidate,
  position: Pick<StoredVersion, 'subject' | 'version' | 'id'>,
  guid: string | undefined,
): Promise<Outcome> {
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
  return respond(await registered(call, entry), [versionRecord(entry)])
}

function nextVersion(call: Call, subject: string): number {
  const version = (call.state.versions(subject).at(-1)?.version ?? 0) + 1
  if (version > maxInt32)
    throw new RegistryError('notPermitted', `Subject '${subject}' has reached the highest version.`)
  return version
}

async function register(call: Call, name: string): Promise<Outcome> {
  const { state, catalog } = call
  const subject = call.subject(name, 'write')
  const request = call.body(requestShape)
  const given = await candidateOf(call, subject, request)
  const live = state.liveVersions(subject)
  const requested = (request.version < 0 ? live.slice(-1) : live).filter(
    ({ id, version }) =>
      (request.id <= 0 || id === request.id) && (request.version <= 0 || version === request.version),
  )
  const existing = await findVersion(call, subject, requested, given)
  if (existing !== undefined) return respond(await registered(call, existing))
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
  const inherited = withInheritedContract(call, subject, given)
  const candidate =
    request.version !== 0 || isNumbered(inherited) ? { ...inherited, ...numbered(inherited, version) } : inherited
  await requireValid(call, subject, candidate)
  // Skipping the compatibility check needs the same permission as turning it off.
  if (call.flag('force')) call.require('alterConfigs', subject)
  else await requireCompatible(call, subject, candidate, live)
  const context = contextOf(subject)
  const elsewhere = state.withGuid(fingerprintOf(candidate)).filter((entry) => contextOf(entry.subject) === context)
  const same = await identical(call, [...elsewhere.slice(0, 10), ...state.versions(subject)], candidate)
  const id = same?.id ?? catalog.nextId(context)
  if (id > maxInt32) throw new RegistryError('notPermitted', `The context "${context}" has used all schema ids.`)
  return created(call, candidate, { subject, version, id }, same?.guid)
}

async function requireCompatible(
  call: Call,
  subject: string,
  candidate: Candidate,
  live: readonly StoredVersion[],
): Promise<void> {
  const errors = (await compare(call, subject, candidate, live)).filter(isError)
  if (errors.length === 0) return
  const { level } = rulesOf(configOf(call.state, subject))
  throw new RegistryError(
    'incompatible',
    `Schema being registered is incompatible with an earlier schema for subject "${subject}" (compatibility level ${level}). ${errors.map(({ message }) => message).join(' ')}`,
  )
}

/** Stores a schema with the id and version that another registry assigned to it. Compatibility is not checked. */
async function importVersion(
  call: Call,
  subject: string,
  candidate: Candidate,
  request: SchemaRequest,
): Promise<Outcome> {
  const { id } = request
  if (id <= 0)
    throw new RegistryError('notPermitted', `Subject '${subject}' is in import mode, so the request needs an "id".`)
  const holder = call.state.withId(id).find((entry) => contextOf(entry.subject) === contextOf(subject))
  if (holder !== undefined && (await identical(call, [holder], candidate)) === undefined)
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

async function lookUp(call: Call, name: string): Promise<Outcome> {
  const subject = call.subject(name)
  const entries = call.versions(subject)
  const entry = await findVersion(call, subject, entries, await candidateOf(call, subject, call.body(requestShape)))
  if (entry === undefined) throw new RegistryError('schemaNotFound', 'Schema not found.')
  return respond(await versionFields(call, entry))
}

/**
 * Checks a schema's compatibility. Without a version, the check is the same as for a registration. Warnings are added
 * to the verbose messages.
 */
async function check(call: Call, name: string, version?: string): Promise<Outcome> {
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
  const candidate = withInheritedContract(call, subject, await candidateOf(call, subject, call.body(requestShape)))
  await requireValid(call, subject, candidate)
  const findings = await compare(call, subject, candidate, entries)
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
