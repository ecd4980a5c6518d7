/** The schema registry's REST API. Requests go to the separate registry, or to the leader of `_schemas`. */
import { Hono } from 'hono'
import { KafkaError } from '../../../client/errors.ts'
import { HttpFailure } from '../failure.ts'
import { bodyBytes, schemaRules } from '../input.ts'
import type { Kafka } from '../kafka.ts'
import type { HttpOptions } from '../types.ts'
import { isRegistryRequest, registryResponse } from './requests.ts'
import { type RegistryRequest, type RegistryResponse, isRegistryRead } from '../../../client/schemas/requests.ts'
import { readOnlyFailure } from '../effects.ts'

/** Creates the routes. They must be added last, because they take all requests of registry clients. */
export function registryRoutes(options: HttpOptions, kafka: Kafka): Hono {
  return new Hono().all('*', async (context, next) => {
    if (!isRegistryRequest(options, context)) return next()
    const { pathname, search } = new URL(context.req.url)
    const method = context.req.method === 'HEAD' ? 'GET' : context.req.method
    const request = { method, path: pathname + search, body: await bodyBytes(context, schemaRules) }
    if (options.console?.current.readOnly === true && !isRegistryRead(request))
      throw readOnlyFailure(options.console.current)
    const { status, body } = await forward(kafka, request).catch((error: unknown) => {
      if (!(error instanceof KafkaError)) throw error
      throw new HttpFailure(
        error.code === 'REQUEST_TIMED_OUT' ? 504 : 503,
        error.code,
        `The schema registry is unavailable. ${error.message}`,
      )
    })
    return registryResponse(context, status, body)
  })
}

/**
 * Forwards a request. A request to delete the latest version is first resolved to a version number, because a retry
 * would otherwise delete a second version.
 */
async function forward({ registryTransport: send }: Kafka, request: RegistryRequest): Promise<RegistryResponse> {
  const [, versions, query = ''] =
    /^([^?]*\/subjects\/[^/?]+\/versions)\/(?:latest|-1)\/?(\?.*)?$/i.exec(request.path) ?? []
  if (request.method !== 'DELETE' || versions === undefined) return send(request)
  const latest = await send({ method: 'GET', path: `${versions}/latest?deleted=${/permanent=true/i.test(query)}` })
  if (latest.status !== 200) return latest
  const { version } = JSON.parse(latest.body) as { readonly version: number }
  return send({ ...request, path: `${versions}/${version}${query}` })
}
