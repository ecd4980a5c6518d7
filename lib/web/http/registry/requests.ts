/** Recognizes the requests of schema registry clients, which expect errors in Confluent's format. */
import type { Context } from 'hono'
import type { ContentfulStatusCode } from 'hono/utils/http-status'
import { registryMediaType } from '../../../client/schemas/transport.ts'
import type { HttpOptions } from '../types.ts'

/** The roots of the registry's routes, including routes of Confluent's that clients probe and Samsa does not have. */
const registryPath =
  /^\/+(?:subjects|schemas|config|mode|compatibility|contexts|v1|associations|exporters|dek-registry)(?:\/|$)/

/** Whether a request is for the schema registry. On the registry's own port, all requests except health checks are. */
export function isRegistryRequest({ isRegistryOnly }: HttpOptions, { req }: Context): boolean {
  return (
    isRegistryOnly === true ||
    registryPath.test(req.path) ||
    req.header('accept')?.includes('vnd.schemaregistry') === true
  )
}

/** Returns a response with the registry's media type. */
export function registryResponse(context: Context, status: number, body: string): Response {
  if (status === 204) return context.body(null, status)
  return context.body(body, status as ContentfulStatusCode, { 'Content-Type': registryMediaType })
}

/** Returns an error response for a failure outside of the registry itself, such as a wrong password. */
export function registryFailure(context: Context, status: number, message: string): Response {
  // Confluent's clients retry after these codes: 50002 is a timeout, and 50004 means that there is no leader.
  const code = { 504: 50002, 503: 50004, 413: 42209 }[status] ?? status
  return registryResponse(context, Number(String(code).slice(0, 3)), JSON.stringify({ error_code: code, message }))
}
