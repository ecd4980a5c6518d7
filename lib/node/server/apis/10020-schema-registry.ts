/**
 * SchemaRegistry (10020), version 0, a Samsa extension. Only the leader of `_schemas` serves it, or any broker while
 * that topic does not exist. The registry's code is loaded by the first request.
 */
import { errorCode } from '../../../common/errors.ts'
import { schemaRegistry } from '../../../protocol/schemas/10020-schema-registry.ts'
import type { Permits } from '../../registry/request.ts'
import type { RegistryService } from '../../registry/service.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'

export function schemaRegistryApi(services: Services): ApiHandler {
  let service: RegistryService | undefined
  return defineApi({
    schema: schemaRegistry,
    async handle({ method, path, body }, context) {
      if (service === undefined) {
        const { RegistryService } = await import('../../registry/service.ts')
        service ??= new RegistryService(services)
      }
      const permits: Permits = (operation, topic) =>
        authorize(context, operation, topic === undefined ? clusterResource : { type: 'topic', name: topic })
      const response = await service.handle({ method, path, body, permits }, context.signal)
      const error = response.status === 403 ? 'TOPIC_AUTHORIZATION_FAILED' : 'NONE'
      return { errorCode: errorCode(error), status: response.status, body: Buffer.from(response.body) }
    },
    errorResponse: (_request, error, errorMessage) => ({
      errorCode: errorCode(error),
      errorMessage,
      leaderId: service?.leaderId ?? -1,
      body: Buffer.alloc(0),
    }),
  })
}
