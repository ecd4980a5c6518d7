/** One request to the registry's REST API: its parameters, its body and its permissions. */
import * as v from 'valibot'
import type { AclOperation } from '../../common/acls.ts'
import { messageOf } from '../../common/errors.ts'
import { schemasTopic } from '../../common/topic-names.ts'
import { parseExactJson } from '../../values/json-tree.ts'
import type { Catalog, RunJob } from './catalog.ts'
import { RegistryError } from './errors.ts'
import type { StoredRecord } from './records.ts'
import type { RegistryState, StoredVersion } from './state.ts'
import { qualified, splitSubject, topicOf } from './subjects.ts'

/** Whether the caller may perform an operation on a topic, or on the cluster if `topic` is undefined. */
export type Permits = (operation: AclOperation, topic?: string) => boolean

/** A request as it arrives. */
export interface RestRequest {
  readonly method: string
  /** The percent-encoded path, with the query. */
  readonly path: string
  readonly body: string
  readonly permits: Permits
  readonly run: RunJob
}

/** The result of a route. The response must not be sent until the records are committed. */
export interface Outcome {
  /** A value to send as JSON, or the bare text of a schema. Empty text is sent with status 204. */
  readonly response: { readonly json: unknown } | { readonly text: string }
  readonly records?: readonly StoredRecord[]
  /** Whether the records may be written even if another registry wrote the last record of `_schemas`. */
  readonly takesOver?: boolean
}

/** Handles a request whose path has the given variable parts. Throws RegistryError and SchemaError. */
export type Route = (call: Call, ...parts: string[]) => Outcome | Promise<Outcome>

/** Returns the outcome of a request that responds with JSON. */
export function respond(json: unknown, records: readonly StoredRecord[] = []): Outcome {
  return { response: { json }, records }
}

/** The highest version and the highest id. */
export const maxInt32 = 2 ** 31 - 1
const maxSubjectLength = 1000
/** The maximum number of JSON values in a request body. The schema is a string, so it counts as one value. */
const maxBodyValues = 10_000

/** A request with the state that it is evaluated on. Its methods throw RegistryError. */
export class Call {
  readonly catalog: Catalog
  readonly state: RegistryState
  readonly query: URLSearchParams
  /** The context from the prefix `/contexts/NAME`, or the default context. */
  readonly context: string
  readonly run: RunJob
  readonly #request: RestRequest

  constructor(request: RestRequest, catalog: Catalog, context: string, query: URLSearchParams) {
    this.#request = request
    this.run = request.run
    this.catalog = catalog
    this.state = catalog.state
    this.context = context
    this.query = query
  }

  /** Returns a boolean parameter. Python clients send `True`. */
  flag(name: string): boolean {
    return this.query.get(name)?.toLowerCase() === 'true'
  }

  /** Applies the parameters `offset` and `limit`. A negative limit selects everything. */
  page<Item>(items: readonly Item[]): readonly Item[] {
    const [offset, limit] = [Math.max(0, Number(this.query.get('offset')) || 0), Number(this.query.get('limit') || -1)]
    return items.slice(offset, limit >= 0 ? offset + limit : undefined)
  }

  /** Whether the parameters `deleted` and `deletedOnly` select a version. */
  selects({ deleted }: Pick<StoredVersion, 'deleted'>): boolean {
    return this.flag('deletedOnly') ? deleted : !deleted || this.flag('deleted')
  }

  body<Shape extends v.GenericSchema>(shape: Shape): v.InferOutput<Shape> {
    const text = this.#request.body.replace(/^\uFEFF/, '')
    try {
      // Check the body with this parser first, because it has limits and JSON.parse does not.
      parseExactJson(text, { maxValues: maxBodyValues })
    } catch (error) {
      throw new RegistryError('badRequest', `The body is not valid JSON: ${messageOf(error)}.`)
    }
    const result = v.safeParse(shape, JSON.parse(text), { abortEarly: true })
    if (result.success) return result.output
    const [issue] = result.issues
    const path = v.getDotPath(issue)
    const message = `${path === null ? 'The body' : `The field "${path}"`} is invalid. ${issue.message.slice(0, 200)}.`
    throw new RegistryError(/^(?:schema|references)/.test(path ?? '') ? 'invalidSchema' : 'invalidBody', message)
  }

  /** Returns the qualified name of a subject, or of a context, without resolving an alias. */
  scope(name: string): string {
    if (name.length > maxSubjectLength || /\p{Cc}/u.test(name))
      throw new RegistryError(
        'invalidSubject',
        `A subject must have at most ${maxSubjectLength} characters, and no control characters.`,
      )
    return qualified(name, this.context)
  }

  /** Returns the qualified name of a subject on which the caller may perform `operation`. An alias is resolved. */
  subject(name: string, operation: AclOperation = 'describe'): string {
    const given = this.scope(name)
    const { context, name: unqualified } = splitSubject(given)
    if (unqualified === '' || unqualified === '__GLOBAL')
      throw new RegistryError('invalidSubject', `'${name}' is not a valid subject.`)
    const alias = this.state.setting('CONFIG', given)?.value['alias']
    const subject = typeof alias === 'string' && alias !== '' ? qualified(alias, context) : given
    this.require(operation, subject)
    return subject
  }

  /**
   * Whether the caller may perform an operation on a subject, or on the cluster for an empty subject or a context.
   * Users who may read or write the topic `_schemas` can see or change everything anyway.
   */
  may(operation: AclOperation, subject: string): boolean {
    const { permits } = this.#request
    const topic = splitSubject(subject).name === '' ? undefined : topicOf(subject)
    return permits(operation, topic) || permits(operation === 'describe' ? 'read' : 'write', schemasTopic)
  }

  require(operation: AclOperation, subject: string): void {
    if (this.may(operation, subject)) return
    const resource = splitSubject(subject).name === '' ? 'the cluster' : `the topic "${topicOf(subject)}"`
    throw new RegistryError('forbidden', `This request needs the permission "${operation}" on ${resource}.`)
  }

  /** Returns the versions of a subject that `includes` selects. At least one must exist. */
  versions(subject: string, includes = (entry: StoredVersion): boolean => this.selects(entry)): StoredVersion[] {
    const entries = this.state.versions(subject).filter(includes)
    if (entries.length === 0) throw new RegistryError('subjectNotFound', `Subject '${subject}' not found.`)
    return entries
  }

  /** Returns the version that a request path specifies as a number, `latest` or -1. */
  version(subject: string, text: string, includes?: (entry: StoredVersion) => boolean): StoredVersion {
    const number = versionNumber(text)
    const entries = this.versions(subject, includes)
    const entry = number === 'latest' ? entries.at(-1) : entries.find(({ version }) => version === number)
    if (entry === undefined) throw new RegistryError('versionNotFound', `Version ${text} not found.`)
    return entry
  }
}

/** Parses the version in a path. Throws RegistryError. */
export function versionNumber(text: string): number | 'latest' {
  if (text === '-1' || text.toLowerCase() === 'latest') return 'latest'
  if (/^\d+$/.test(text) && Number(text) >= 1 && Number(text) <= maxInt32) return Number(text)
  throw new RegistryError(
    'invalidVersion',
    `The specified version '${text}' is not a valid version id. Use a number from 1 to ${maxInt32}, or "latest".`,
  )
}
