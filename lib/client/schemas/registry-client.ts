/** A client for the REST API of a schema registry. */
import { maxReferencedSchemas } from '../../schema/limits.ts'
import { mapSource, resolveReferences, type SchemaSource, type SchemaText } from '../../schema/references.ts'
import { SchemaError } from '../../schema/errors.ts'
import type { Schema, SchemaImport, SchemaReference, SchemaType } from '../../schema/types.ts'
import { RegistryResponseError } from './errors.ts'
import type { RegistryTransport } from './requests.ts'
import { isExpectedResult } from './response-shapes.ts'

/** A schema as the REST API returns it. */
export interface SchemaJson {
  readonly schema: string
  /** Absent for Avro in older registries. */
  readonly schemaType?: SchemaType
  readonly references?: readonly SchemaReference[]
}

export interface VersionJson extends SchemaJson {
  readonly subject: string
  readonly version: number
  readonly id: number
}

/** The result of a compatibility check. */
export interface CheckResult {
  readonly isCompatible: boolean
  readonly errors: readonly string[]
  readonly warnings: readonly string[]
}

const warningPrefix = 'Warning: '

/** Returns the path of a subject. */
export function subjectPath(subject: string): string {
  return `/subjects/${encodeURIComponent(subject)}`
}

/** Qualifies a subject with the context of `referrer`, unless it names a context itself. */
export function inContextOf(referrer: string, subject: string): string {
  return subject.startsWith(':.') ? subject : (/^:\.[^:]*:/.exec(referrer)?.[0] ?? '') + subject
}

/** Whether the registry responded that a subject, a version or a schema does not exist. */
export function isNotFound(error: unknown): boolean {
  return error instanceof RegistryResponseError && error.code >= 40401 && error.code <= 40403
}

/** Resolves with undefined if the registry responds that something does not exist. */
export function unlessNotFound<Result>(request: Promise<Result>): Promise<Result | undefined> {
  return request.catch((error: unknown) => {
    if (!isNotFound(error)) throw error
    return undefined
  })
}

/** The client. Its methods reject with RegistryResponseError and KafkaError. */
export class RegistryClient {
  readonly #transport: RegistryTransport

  constructor(transport: RegistryTransport) {
    this.#transport = transport
  }

  /** Sends a request, and returns the JSON of a successful response. */
  async request<Result>(method: string, path: string, json?: unknown): Promise<Result> {
    const body = json === undefined ? undefined : Buffer.from(JSON.stringify(json))
    const { status, body: text } = await this.#transport({ method, path, body })
    let parsed: unknown
    try {
      parsed = JSON.parse(text)
    } catch {
      throw new RegistryResponseError(
        status,
        status,
        `The schema registry responded with status ${status}, but not with JSON. Check its URL.`,
      )
    }
    if (status < 300) {
      if (isExpectedResult(method, path, parsed)) return parsed as Result
      const problem = `The response to ${method} ${path} does not come from a schema registry. Check its URL.`
      throw new RegistryResponseError(status, status, problem)
    }
    const { error_code: code = status, message = `The schema registry responded with status ${status}.` } = (parsed ??
      {}) as { error_code?: number; message?: string }
    throw new RegistryResponseError(status, code, message)
  }

  /** Returns all pages of a list, whose size a registry may limit. `path` must have a query. */
  async list<Item>(path: string): Promise<Item[]> {
    const pages: Item[][] = []
    for (let offset = 0; ;) {
      const page = await this.request<Item[]>('GET', offset === 0 ? path : `${path}&offset=${offset}`)
      // A registry without pages ignores the offset.
      if (page.length === 0 || JSON.stringify(page[0]) === JSON.stringify(pages.at(-1)?.[0])) return pages.flat()
      pages.push(page)
      offset += page.length
    }
  }

  version(subject: string, version: number | 'latest' = 'latest'): Promise<VersionJson> {
    return this.request('GET', `${subjectPath(subject)}/versions/${version}`)
  }

  /** Returns a schema by its id or its GUID. `subject` selects the context of an id. */
  async byId(id: number | string, subject = ''): Promise<SchemaJson> {
    const query = subject === '' ? '' : `?subject=${encodeURIComponent(subject)}`
    const path = typeof id === 'string' ? `/schemas/guids/${id}` : `/schemas/ids/${id}${query}`
    const json = await this.request<SchemaJson & { readonly subject?: string }>('GET', path)
    if (!json.references?.length) return json
    // The id may have been found outside the context of `subject`, and its references belong to its own context.
    const owner = json.subject ?? (await this.usesOf(id, subject).catch(ignoreMissingRoute))?.[0]?.subject ?? subject
    const references = json.references.map((one) => ({ ...one, subject: inContextOf(owner, one.subject) }))
    return { ...json, references }
  }

  /** Returns the versions that have a schema, including soft-deleted ones. `subject` selects the context of an id. */
  async usesOf(id: number | string, subject: string): Promise<readonly Pick<VersionJson, 'subject' | 'version'>[]> {
    if (typeof id === 'number')
      return this.list(
        `/schemas/ids/${id}/versions?deleted=true${subject && `&subject=${encodeURIComponent(subject)}`}`,
      )
    const ids = await this.request<{ context: string; id: number }[]>('GET', `/schemas/guids/${id}/ids`)
    const all = await Promise.all(ids.map((one) => this.usesOf(one.id, one.context === '.' ? '' : `:${one.context}:`)))
    // A GUID covers the names of references, but not their contents, which can differ between contexts.
    const isNamesake = (use: { readonly subject: string }): boolean => use.subject === inContextOf(use.subject, subject)
    return (
      all.find((uses) => uses.some((use) => use.subject === subject)) ??
      all.find((uses) => uses.some(isNamesake)) ??
      all[0] ??
      []
    )
  }

  /** Returns the version of a subject that has this schema, if there is one. */
  lookUp(subject: string, schema: SchemaJson): Promise<VersionJson | undefined> {
    return unlessNotFound(this.request('POST', subjectPath(subject), schema))
  }

  /** Registers a schema, unless the subject has it already, and returns its id. */
  async register(subject: string, schema: SchemaJson): Promise<number> {
    return (await this.request<{ id: number }>('POST', `${subjectPath(subject)}/versions`, schema)).id
  }

  /** Checks whether a schema can be registered, by the subject's compatibility level. */
  async check(subject: string, schema: SchemaJson): Promise<CheckResult> {
    const path = `/compatibility${subjectPath(subject)}/versions?verbose=true`
    const { is_compatible: isCompatible, messages = [] } = await this.request<{
      is_compatible: boolean
      messages?: string[]
    }>('POST', path, schema)
    return {
      isCompatible,
      errors: messages.filter((message) => !message.startsWith(warningPrefix)),
      warnings: messages
        .filter((message) => message.startsWith(warningPrefix))
        .map((message) => message.slice(warningPrefix.length)),
    }
  }

  /** Fetches everything that a schema refers to, and parses the schema. It also rejects with SchemaError. */
  async parse(json: SchemaJson, subject = ''): Promise<Schema> {
    return parseSource(await this.resolve(json, subject))
  }

  /** Fetches everything that a schema refers to. It also rejects with SchemaError. */
  async resolve(json: SchemaJson, subject = ''): Promise<SchemaSource> {
    const root = textOf(json, subject)
    const fetched = new Map<string, Located>()
    const waiting = [root]
    for (const referrer of waiting)
      for (const reference of referrer.references) {
        const [target, path] = locate(reference, referrer)
        if (fetched.has(path)) continue
        if (fetched.size >= maxReferencedSchemas)
          throw new SchemaError(`The schema refers to more than ${maxReferencedSchemas} schemas.`)
        const text = textOf(await this.request('GET', path), target)
        fetched.set(path, text)
        waiting.push(text)
      }
    return resolveReferences(root, (reference, referrer) => fetched.get(locate(reference, referrer)[1]))
  }
}

/** A registry without contexts may lack or forbid the routes that reveal them. */
function ignoreMissingRoute(error: unknown): undefined {
  if (!(error instanceof RegistryResponseError && [400, 403, 404, 405, 501].includes(error.status))) throw error
}

/** Parses a schema with its references. Rejects with SchemaError. */
export async function parseSource(source: SchemaSource): Promise<Schema> {
  const Format = await loadFormat(source.type)
  return mapSource<Schema>(source, (_, text, imports) => new Format(text, imports))
}

type Located = SchemaText & { readonly subject: string }

function textOf({ schema, schemaType = 'AVRO', references }: SchemaJson, subject: string): Located {
  return { type: schemaType, text: schema, references: references ?? [], subject }
}

/** Returns the subject and the path of a referenced version. An unqualified subject is in its referrer's context. */
function locate({ subject, version }: SchemaReference, referrer: Located): [subject: string, path: string] {
  const target = inContextOf(referrer.subject, subject)
  return [target, `${subjectPath(target)}/versions/${version}?deleted=true`]
}

/** Loads only one format, because the libraries of the others take time to load. */
async function loadFormat(type: SchemaType): Promise<new (text: string, imports: readonly SchemaImport[]) => Schema> {
  switch (type) {
    case 'AVRO':
      return (await import('../../schema/avro/schema.ts')).AvroSchema
    case 'JSON':
      return (await import('../../schema/json-schema/schema.ts')).JsonSchema
    case 'PROTOBUF':
      return (await import('../../schema/protobuf/schema.ts')).ProtobufSchema
    default:
      throw new SchemaError(`The schema type "${String(type)}" is not supported.`)
  }
}
