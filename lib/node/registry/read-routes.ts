/** The routes that read subjects and schemas. Older Java clients fail on unknown fields, so none are added. */
import { ProtobufSchema } from '../../schema/protobuf/schema.ts'
import { schemaTypes } from '../../schema/types.ts'
import { RegistryError } from './errors.ts'
import type { Attributes } from './records.ts'
import { type Call, type Outcome, respond, type Route } from './request.ts'
import type { StoredVersion } from './state.ts'
import { contextOf, defaultContext, qualified, splitSubject } from './subjects.ts'

/** Returns a schema's text, or with `format=serialized` a Protobuf schema's descriptor. */
function textOf(call: Call, entry: StoredVersion): string {
  const wantsDescriptor = entry.type === 'PROTOBUF' && call.query.get('format')?.toLowerCase() === 'serialized'
  const schema = wantsDescriptor ? call.catalog.parsed(entry) : undefined
  return schema instanceof ProtobufSchema ? schema.serialized() : entry.text
}

/** Returns the fields that describe a schema in all responses. */
export function schemaFields(call: Call, entry: StoredVersion): Attributes {
  const { type, references, metadata, ruleSet } = entry
  return {
    schemaType: type,
    references: references.length === 0 ? undefined : references,
    metadata,
    ruleSet,
    schema: textOf(call, entry),
  }
}

/** Returns the fields that describe a version of a subject. */
export function versionFields(call: Call, entry: StoredVersion): Attributes {
  const { subject, version, id, guid, deleted } = entry
  return { subject, version, id, guid, ...schemaFields(call, entry), deleted: deleted || undefined }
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

function bySubjectAndVersion(a: StoredVersion, b: StoredVersion): number {
  return Number(a.subject > b.subject) - Number(a.subject < b.subject) || a.version - b.version
}

function usesOf(call: Call, id: string): StoredVersion[] {
  return withId(call, id)
    .filter((entry) => call.selects(entry))
    .sort(bySubjectAndVersion)
}

function latestWithMetadata(call: Call, name: string): Outcome {
  const values = call.query.getAll('value')
  const entry = call.versions(call.subject(name)).findLast(({ metadata }) => {
    const properties = (metadata?.['properties'] ?? {}) as Attributes
    return call.query.getAll('key').every((key, index) => properties[key] === values[index])
  })
  if (entry === undefined) throw new RegistryError('schemaNotFound', 'Schema not found.')
  return respond(versionFields(call, entry))
}

/** The routes by method and path. `*` stands for one part of the path. */
export const readRoutes: Readonly<Record<string, Route>> = {
  'GET ': () => respond({}),
  'GET contexts': (call) => respond(call.page(call.state.contexts())),
  'GET schemas/types': () => respond(schemaTypes),
  'GET schemas': (call) => {
    const entries = selectedSubjects(call, '').flatMap((subject) =>
      call.state
        .versions(subject)
        .filter((entry) => call.selects(entry))
        .slice(call.flag('latestOnly') ? -1 : 0),
    )
    return respond(call.page(entries).map((entry) => versionFields(call, entry)))
  },
  'GET schemas/ids/*': (call, id) => {
    const [entry] = withId(call, id)
    const maxId = call.flag('fetchMaxId') ? call.state.highestId(contextOf(entry.subject)) : undefined
    return respond({ ...schemaFields(call, entry), maxId })
  },
  'GET schemas/ids/*/schema': (call, id) => ({ response: { text: textOf(call, withId(call, id)[0]) } }),
  'GET schemas/ids/*/subjects': (call, id) =>
    respond(call.page([...new Set(usesOf(call, id).map(({ subject }) => subject))])),
  'GET schemas/ids/*/versions': (call, id) =>
    respond(call.page(usesOf(call, id).map(({ subject, version }) => ({ subject, version })))),
  'GET schemas/guids/*': (call, guid) =>
    respond(schemaFields(call, visible(call, call.state.withGuid(guid.toLowerCase()), guid)[0])),
  'GET subjects': (call) => {
    const subjects = selectedSubjects(call, ':*:')
    return respond(
      call.page(subjects.filter((subject) => call.selects({ deleted: call.state.liveVersions(subject).length === 0 }))),
    )
  },
  'GET subjects/*/metadata': latestWithMetadata,
  'GET subjects/*/versions': (call, name) =>
    respond(call.page(call.versions(call.subject(name)).map(({ version }) => version))),
  'GET subjects/*/versions/*': (call, name, version) =>
    respond(versionFields(call, call.version(call.subject(name), version))),
  'GET subjects/*/versions/*/schema': (call, name, version) => ({
    response: { text: textOf(call, call.version(call.subject(name), version)) },
  }),
  'GET subjects/*/versions/*/referencedby': (call, name, version) => {
    const referrers = call.catalog.referrers([call.version(call.subject(name), version, () => true)])
    const ids = referrers
      .filter(({ deleted, subject }) => !deleted && call.may('describe', subject))
      .map(({ id }) => id)
    return respond(call.page([...new Set(ids)].sort((a, b) => a - b)))
  },
}
