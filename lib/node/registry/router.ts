/** Evaluates a request of the REST API on the registry's state. It does not change the state. */
import { SandboxError } from '../../platform/sandbox.ts'
import { SchemaError } from '../../schema/errors.ts'
import type { Catalog } from './catalog.ts'
import { deleteRoutes } from './delete-routes.ts'
import { RegistryError } from './errors.ts'
import { readRoutes } from './read-routes.ts'
import type { StoredRecord } from './records.ts'
import { registerRoutes } from './register-routes.ts'
import { Call, type Outcome, respond, type RestRequest, type Route } from './request.ts'
import { settingRoutes } from './setting-routes.ts'
import { foreignOwner } from './settings.ts'
import { contextNamed, defaultContext } from './subjects.ts'

/** A response, which may be sent only after its records are committed. */
export interface Decision {
  readonly status: number
  readonly body: string
  readonly records: readonly StoredRecord[]
}

const routes = Object.entries({ ...readRoutes, ...registerRoutes, ...deleteRoutes, ...settingRoutes }).map(
  ([name, route]) => {
    const [method, path = ''] = name.split(' ')
    return { method, pattern: path === '' ? [] : path.split('/'), route }
  },
)

/** Returns the response to a request, and the records that it writes. */
export async function decide(request: RestRequest, catalog: Catalog, clusterId: string): Promise<Decision> {
  try {
    const { response, records = [], takesOver = false } = await dispatch(request, catalog, clusterId)
    if (records.length > 0 && catalog.state.hasForeignOwner && !takesOver) throw foreignOwner()
    const body = 'text' in response ? response.text : JSON.stringify(response.json)
    return { status: body === '' ? 204 : 200, body, records }
  } catch (error) {
    if (error instanceof SchemaError)
      return rejection(new RegistryError('invalidSchema', `Invalid schema. ${error.message}`))
    if (error instanceof SandboxError)
      return rejection(
        error.kind === 'limit'
          ? new RegistryError(
              'invalidSchema',
              `The schema is too complex: ${error.message}. Simplify it, or use fewer and smaller references.`,
            )
          : new RegistryError('unavailable', `The schema cannot be checked now: ${error.message}. Try again.`),
      )
    if (error instanceof RegistryError) return rejection(error)
    throw error
  }
}

/** Returns the response for an error. */
export function rejection({ status, code, message }: RegistryError): Decision {
  return { status, body: JSON.stringify({ error_code: code, message }), records: [] }
}

function dispatch(request: RestRequest, catalog: Catalog, clusterId: string): Outcome | Promise<Outcome> {
  const [, path = '', query = ''] = /^([^?]*)\??(.*)$/s.exec(request.path) ?? []
  // The path is split before it is decoded, because subjects can contain slashes.
  const all = path
    .split('/')
    .filter((part) => part !== '')
    .map(decoded)
  const hasContext = all[0] === 'contexts' && all.length > 2
  const context = hasContext ? contextNamed(all[1] ?? '') : defaultContext
  const parts = hasContext ? all.slice(2) : all
  const { route, variables } = findRoute(request.method, parts, clusterId)
  return route(new Call(request, catalog, context, new URLSearchParams(query)), ...variables)
}

function findRoute(method: string, parts: readonly string[], clusterId: string): { route: Route; variables: string[] } {
  if (method === 'GET' && parts.join('/') === 'v1/metadata/id') {
    const scope = { path: [], clusters: { 'kafka-cluster': clusterId, 'schema-registry-cluster': 'schema-registry' } }
    return { route: () => respond({ scope, id: '' }), variables: [] }
  }
  const matching = routes.filter(
    ({ pattern }) =>
      pattern.length === parts.length && pattern.every((part, index) => part === '*' || part === parts[index]),
  )
  const found = matching.find((candidate) => candidate.method === method)
  if (found === undefined)
    throw new RegistryError(
      matching.length === 0 ? 'noRoute' : 'methodNotAllowed',
      `There is no route ${method} /${parts.join('/')}.`,
    )
  return { route: found.route, variables: parts.filter((_, index) => found.pattern[index] === '*') }
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part)
  } catch {
    throw new RegistryError('badRequest', `"${part}" is not valid percent-encoding.`)
  }
}
