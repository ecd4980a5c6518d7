/** The routes that read subjects and schemas. Older Java clients fail on unknown fields, so none are added. */
import { schemaTypes } from '../../schema/types.ts'
import { propertiesOf } from './contracts.ts'
import { RegistryError } from './errors.ts'
import type { Attributes } from './records.ts'
import { type Call, type Outcome, respond, type Route } from './request.ts'
import type { StoredVersion } from './state.ts'
import { contextOf, defaultContext, qualified, splitSubject } from './subjects.ts'

/** The release of Confluent's registry whose API is implemented. Tools use it to decide which routes to call. */
const apiVersion = '8.0.0'

/** Returns a schema's text, in the form that the parameter `format` selects. */
async function textOf(call: Call, entry: StoredVersion): Promise<string> {
  const form = call.query.get('format')?.toLowerCase()
  const isConverted =
    (form === 'serialized' && entry.type === 'PROTOBUF') ||
    (form === 'resolved' && entry.type === 'AVRO' && entry.references.length > 0)
  return isConverted ? call.run('print', { source: call.catalog.sourceOf(entry), form }) : entry.text
}

/** Returns the fields that describe a schema in all responses. */
export async function schemaFields(call: Call, entry: StoredVersion): Promise<Attributes> {
  const { type, references, metadata, ruleSet } = entry
  return {
    schemaType: type,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema: await textOf(call, entry),
  }
}

/** Returns the fields that describe a version of a subject. */
export async function versionFields(call: Call, entry: StoredVersion): Promise<Attributes> {
  const { subject, version, id, guid, deleted } = entry
  return { subject, version, id, guid, ...(await schemaFields(call, entry)), deleted: deleted || undefined }
}

/** Returns the visible subjects that the parameter `subjectPrefix` selects. The prefix `:*:` selects all contexts. */
function selectedSubjects(call: Call, defaultPrefix: string): string[] {
  const given = call.query.get('subjectPrefix') ?? defaultPrefix
  const isWildcard = given.startsWith(':*:')
  const prefix = splitSubject(qualified(isWildcard ? given.slice(3) : given, call.context))
  return call.state.subjects().filter((subject) => {
    const { context, name } = splitSubject(subject)
    const isInContext = context === prefix.context || (isWildcard && call.context === defaultContext)
    return isInContext && name.startsWith(prefix.name) && call.may('describe', subject)
  })
}

/** Returns the versions of a schema that the caller may see. Throws if there are none. */
function visible(call: Call, entries: readonly StoredVersion[], name: string): [StoredVersion, ...StoredVersion[]] {
  const [first] = entries
  if (first === undefined) throw new RegistryError('schemaNotFound', `Schema ${name} not found.`)
  const [allowed, ...others] = entries.filter(({ subject }) => call.may('describe', subject))
  if (allowed === undefined)
    throw new RegistryError(
      'forbidden',
      `Reading schema ${name} requires the permission "describe" on a topic that uses it.`,
    )
  return [allowed, ...others]
}

/** Ids are unique only within a context. The parameter `subject` selects the context. */
function withId(call: Call, id: string): [StoredVersion, ...StoredVersion[]] {
  const given = call.query.get('subject') ?? ''
  const subject = qualified(given, call.context)
  const all = /^\d+$/.test(id) ? call.state.withId(Number(id)) : []
  const inContext = all.filter((entry) => contextOf(entry.subject) === contextOf(subject))
  if (inContext.length === 0 && /^\d+$/.test(id)) call.catalog.noteUnknownId(contextOf(subject), Number(id))
  // An unqualified subject also matches a subject of the same name in another context, unless the default context has
  // that subject.
  const namesake =
    subject.startsWith(':') || inContext.some((entry) => entry.subject === subject)
      ? undefined
      : all.find((entry) => splitSubject(entry.subject).name === subject)
  return visible(
    call,
    namesake === undefined
      ? inContext
      : all.filter((entry) => contextOf(entry.subject) === contextOf(namesake.subject)),
    id,
  )
}

function withGuid(call: Call, guid: string): [StoredVersion, ...StoredVersion[]] {
  return visible(call, call.state.withGuid(guid.toLowerCase()), guid)
}

function bySubjectAndVersion(a: StoredVersion, b: StoredVersion): number {
  return Number(a.subject > b.subject) - Number(a.subject < b.subject) || a.version - b.version
}

function usesOf(call: Call, id: string): StoredVersion[] {
  return withId(call, id)
    .filter((entry) => call.selects(entry))
    .sort(bySubjectAndVersion)
}

async function latestWithMetadata(call: Call, name: string): Promise<Outcome> {
  const values = call.query.getAll('value')
  const entry = call
    .versions(call.subject(name))
    .findLast((version) => call.query.getAll('key').every((key, index) => propertiesOf(version)[key] === values[index]))
  if (entry === undefined) throw new RegistryError('schemaNotFound', 'Schema not found.')
  return respond(await versionFields(call, entry))
}

/** The routes by method and path. `*` stands for one part of the path. */
export const readRoutes: Readonly<Record<string, Route>> = {
  'GET ': () => respond({}),
  'GET contexts': (call) =>
    respond(call.page(call.state.contexts().filter((name) => name.startsWith(call.query.get('contextPrefix') ?? '')))),
  'GET v1/metadata/version': () => respond({ version: apiVersion, commitId: 'samsa' }),
  'GET schemas/types': () => respond(schemaTypes),
  'GET schemas': async (call) => {
    const entries = selectedSubjects(call, '').flatMap((subject) =>
      call.state
        .versions(subject)
        .filter((entry) => call.selects(entry))
        .slice(call.flag('latestOnly') ? -1 : 0),
    )
    const versions = []
    for (const entry of call.page(entries)) versions.push(await versionFields(call, entry))
    return respond(versions)
  },
  'GET schemas/ids/*': async (call, id) => {
    const [entry] = withId(call, id)
    const maxId = call.flag('fetchMaxId') ? call.state.highestId(contextOf(entry.subject)) : undefined
    return respond({ ...(await schemaFields(call, entry)), maxId })
  },
  'GET schemas/ids/*/schema': async (call, id) => ({ response: { text: await textOf(call, withId(call, id)[0]) } }),
  'GET schemas/ids/*/subjects': (call, id) =>
    respond(call.page([...new Set(usesOf(call, id).map(({ subject }) => subject))])),
  'GET schemas/ids/*/versions': (call, id) =>
    respond(call.page(usesOf(call, id).map(({ subject, version }) => ({ subject, version })))),
  'GET schemas/guids/*': async (call, guid) => respond(await schemaFields(call, withGuid(call, guid)[0])),
  'GET schemas/guids/*/ids': (call, guid) => {
    const ids = new Map(withGuid(call, guid).map(({ subject, id }) => [contextOf(subject), id]))
    return respond(Array.from(ids, ([context, id]) => ({ context, id })))
  },
  'GET subjects': (call) => {
    const subjects = selectedSubjects(call, ':*:')
    return respond(
      call.page(subjects.filter((subject) => call.selects({ deleted: call.state.liveVersions(subject).length === 0 }))),
    )
  },
  'GET subjects/*/metadata': latestWithMetadata,
  'GET subjects/*/versions': (call, name) =>
    respond(call.page(call.versions(call.subject(name)).map(({ version }) => version))),
  'GET subjects/*/versions/*': async (call, name, version) =>
    respond(await versionFields(call, call.version(call.subject(name), version))),
  'GET subjects/*/versions/*/schema': async (call, name, version) => ({
    response: { text: await textOf(call, call.version(call.subject(name), version)) },
  }),
  'GET subjects/*/versions/*/referencedby': (call, name, version) => {
    const referrers = call.catalog.referrers([call.version(call.subject(name), version, () => true)])
    const ids = referrers
      .filter(({ deleted, subject }) => !deleted && call.may('describe', subject))
      .map(({ id }) => id)
    return respond(call.page([...new Set(ids)].sort((a, b) => a - b)))
  },
}
