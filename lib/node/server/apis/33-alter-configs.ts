/**
 * AlterConfigs (33), versions 0–2. Replaces all configs of a resource, so configs that the request omits revert to
 * their defaults. It is deprecated in favour of IncrementalAlterConfigs. A resource that is listed twice gets
 * INVALID_REQUEST, whereas Kafka does not respond at all.
 */
import { alterConfigs } from '../../../protocol/schemas/33-alter-configs.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { alterResources, resourceChecks, resourceFailure } from './shared/config-resources.ts'

export function alterConfigsApi(services: Services): ApiHandler {
  return defineApi({
    schema: alterConfigs,
    async handle({ resources, validateOnly }, context) {
      const problemOf = resourceChecks(resources, context, services)
      const changesOf = (resource: (typeof resources)[number]) => {
        const { configs } = resource
        const problem = problemOf(resource)
        if (problem !== undefined) return problem
        if (new Set(configs.map(({ name }) => name)).size < configs.length)
          return { error: 'INVALID_REQUEST', message: 'Error due to duplicate config keys' } as const
        if (configs.some(({ value }) => value === null))
          return { error: 'INVALID_REQUEST', message: 'Null value not supported in config' } as const
        return configs.map(({ name, value }) => ({ name, operation: 'set', value }) as const)
      }
      return {
        responses: await alterResources(services, context, resources, changesOf, { replace: true, validateOnly }),
      }
    },
    errorResponse: (request, error, message) => ({
      responses: request.resources.map((resource) => resourceFailure(resource, error, message)),
    }),
  })
}
