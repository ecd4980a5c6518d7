/**
 * IncrementalAlterConfigs (44), versions 0–1 (KIP-339). Sets, deletes, appends to or subtracts from individual configs.
 * Validation follows Kafka's order: duplicate keys, null values, then unknown operations (UNKNOWN_SERVER_ERROR without
 * a message). Log levels are changed by this broker itself, and all other configs by the controller.
 */
import type { ItemError } from '../../controller/item-error.ts'
import type { ConfigChange, ConfigOperation } from '../../controller/requests.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { alterLoggers } from './shared/broker-loggers.ts'
import {
  alterResources,
  type NamedResource,
  resourceChecks,
  resourceFailure,
  type ResourceResponse,
  resourceTypeCode,
} from './shared/config-resources.ts'

type Config = RequestOf<typeof incrementalAlterConfigs>['resources'][number]['configs'][number]

/** Operations by their code in the protocol. */
const operations: readonly ConfigOperation[] = ['set', 'delete', 'append', 'subtract']

export function incrementalAlterConfigsApi(services: Services): ApiHandler {
  return defineApi({
    schema: incrementalAlterConfigs,
    async handle({ resources, validateOnly }, context) {
      const problemOf = resourceChecks(resources, context, services)
      const parseChanges = (resource: (typeof resources)[number]) => {
        const { configs } = resource
        if (new Set(configs.map(({ name }) => name)).size < configs.length)
          return { error: 'INVALID_REQUEST', message: 'Error due to duplicate config keys' } as const
        const problem = nullProblem(configs) ?? problemOf(resource)
        return problem ?? changesOf(configs) ?? ({ error: 'UNKNOWN_SERVER_ERROR', message: null } as const)
      }
      const isLogger = ({ resourceType }: NamedResource): boolean => resourceType === resourceTypeCode.brokerLogger
      const loggers = resources.filter(isLogger).map((resource): ResourceResponse => {
        const changes = parseChanges(resource)
        const failed = 'error' in changes ? changes : alterLoggers(services, changes, validateOnly)
        if (failed !== undefined) return resourceFailure(resource, failed.error, failed.message)
        return {
          resourceType: resource.resourceType,
          resourceName: resource.resourceName,
          errorCode: 0,
          errorMessage: null,
        }
      })
      const stored = resources.filter((resource) => !isLogger(resource))
      const responses = await alterResources(services, context, stored, parseChanges, { replace: false, validateOnly })
      return { responses: [...loggers, ...responses] }
    },
    errorResponse: (request, error, message) => ({
      responses: request.resources.map((resource) => resourceFailure(resource, error, message)),
    }),
  })
}

function nullProblem(configs: readonly Config[]): ItemError | undefined {
  const nulls = configs
    .filter(({ value, configOperation }) => value === null && operations[configOperation] !== 'delete')
    .map(({ name }) => name)
  return nulls.length === 0
    ? undefined
    : { error: 'INVALID_REQUEST', message: `Null value not supported for : ${nulls.join(',')}` }
}

function changesOf(configs: readonly Config[]): ConfigChange[] | undefined {
  const changes: ConfigChange[] = []
  for (const { name, configOperation, value } of configs) {
    const operation = operations[configOperation]
    if (operation === undefined) return undefined
    changes.push({ name, operation, value })
  }
  return changes
}
