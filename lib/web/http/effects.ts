/** Declares the effect of every route, and enforces the read-only mode. The registry's requests have their own rule. */
import type { MiddlewareHandler } from 'hono'
import { matchedRoutes } from 'hono/route'
import { HttpFailure } from './failure.ts'
import type { ConsoleCluster } from './types.ts'

const under = (start: string, ...paths: readonly string[]): readonly string[] => paths.map((path) => start + path)
const consumer = '/consumers/:group/instances/:instance'

/** The routes by their effect on the cluster. */
export const routeEffects: Readonly<Record<'reads' | 'changes', readonly string[]>> = {
  reads: [
    ...under('GET /', 'metrics', 'brokers', 'topics'),
    ...under(
      'GET /topics/:topic',
      '',
      '/records',
      '/partitions',
      '/partitions/:partition',
      '/partitions/:partition/offsets',
    ),
    ...under('GET /api/', 'session', 'live', 'cluster', 'health', 'quarantine', 'forks', 'traffic', 'topics', 'usage'),
    ...under('GET /api/', 'groups', 'groups/:group', 'groups/:group/explanation', 'lags', 'lags/history'),
    ...under('GET /api/', 'configs/:type/:name', 'reassignments', 'rebalance', 'transactions', 'connectors'),
    ...under('GET /api/', 'users', 'acls', 'quotas', 'clients', 'schemas', 'schemas/:subject'),
    ...under('GET /api/topics/:topic', '', '/records', '/search'),
    ...under('GET /api/topics/:topic/partitions/:partition/', 'history', 'records/:offset'),
    ...under('POST /api/', 'schemas/:subject/preview', 'protos'),
    ...under(`GET ${consumer}/`, 'subscription', 'assignments', 'offsets'),
  ],
  changes: [
    ...under('POST /topics/:topic', '', '/records', '/partitions/:partition'),
    ...under('POST /api/', 'topics', 'topics/:topic/records', 'groups/:group/reset', 'transactions/abort'),
    ...under('POST /api/', 'rebalance', 'users', 'acls', 'connectors/:name/:action', 'chaos'),
    ...under('PATCH /api/', 'topics/:topic', 'configs/:type/:name', 'quotas'),
    ...under('DELETE /api/', 'topics/:topic', 'topics/:topic/records', 'groups/:group', 'users/:name', 'acls'),
    // A consumer of the REST Proxy API joins its group and commits offsets, even in a GET request.
    ...under('POST /consumers/:group', '', '/'),
    `GET ${consumer}/records`,
    ...under(`POST ${consumer}/`, 'subscription', 'assignments', 'offsets'),
    ...under(`POST ${consumer}/positions`, '', '/beginning', '/end'),
    ...under(`DELETE ${consumer}`, '', '/subscription'),
  ],
}

/** Returns the names of routes as `routeEffects` lists them: without middleware, and without parameter patterns. */
export function routeNames(routes: readonly { readonly method: string; readonly path: string }[]): readonly string[] {
  return routes.flatMap(({ method, path }) => (method === 'ALL' ? [] : `${method} ${path.replaceAll(/\{[^/]*/g, '')}`))
}

/** Creates middleware that rejects every route that is not declared as reading. */
export function onlyReads(cluster: ConsoleCluster): MiddlewareHandler {
  return (context, next) => {
    if (routeNames(matchedRoutes(context)).every((name) => routeEffects.reads.includes(name))) return next()
    throw readOnlyFailure(cluster)
  }
}

/** Returns the response to a change in the read-only mode. */
export function readOnlyFailure({ name }: ConsoleCluster): HttpFailure {
  return new HttpFailure(
    403,
    'READ_ONLY',
    `Cluster "${name}" is read-only on this server, and this request can change it.`,
  )
}
