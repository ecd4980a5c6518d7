/**
 * IncrementalAlterConfigs (44), versions 0–1 (KIP-339). Sets, deletes, appends to or subtracts from individual configs.
 * Validation follows Kafka's order: duplicate keys, null values, then unknown operations (UNKNOWN_SERVER_ERROR without
 * a message).
 */
import type { ItemError } from '../../controller/item-error.ts'
import type { ConfigChange, ConfigOperation } from '../../controller/requests.ts'
import type { RequestOf } from '../../../protocol/schema.ts'
import { incrementalAlterConfigs } from '../../../protocol/schemas/44-incremental-alter-configs.ts'
import { type ApiHandler, defineApi, type Services } from '../handler.ts'
import { alterResources, resourceChecks, resourceFailure, resourceTypeCode } from './shared/config-resources.ts'

type Config = RequestOf<typeof incrementalAlterConfigs>['resources'][number]['configs'][number]

/** Operations by their code in the protocol. */
const operations: readonly ConfigOperation[] = ['set', 'delete', 'append', 'subtract']
const logLevels: readonly string[] = ['DEBUG', 'ERROR', 'FATAL', 'INFO', 'TRACE', 'WARN']

export function incrementalAlterConfigsApi(services: Services): ApiHandler {
  return defineApi({
    schema: incrementalAlterConfigs,
    async handle({ resources, validateOnly }, context) {
      const problemOf = resourceChecks(resources, context, services)
      const parseChanges = (resource: (typeof resources)[number]) => {
        const { resourceType, configs } = resource
        if (new Set(configs.map(({ name }) => name)).size < configs.length)
          return { error: 'INVALID_REQUEST', message: 'Error due to duplicate config keys' } as const
        const problem = nullProblem(configs) ?? loggerProblem(resourceType, configs) ?? problemOf(resource)
        return problem ?? changesOf(configs) ?? ({ error: 'UNKNOWN_SERVER_ERROR', message: null } as const)
      }
      return { responses: await alterResources(services, resources, parseChanges, { replace: false, validateOnly }) }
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

/** Log levels cannot be changed at run time. An invalid level is rejected with Kafka's error message. */
function loggerProblem(resourceType: number, configs: readonly Config[]): ItemError | undefined {
  if (resourceType !== resourceTypeCode.brokerLogger) return undefined
  const bad = configs.find(({ value }) => value !== null && !logLevels.includes(value))
  if (bad === undefined) return { error: 'INVALID_REQUEST', message: 'Log levels cannot be changed at run time.' }
  return {
    error: 'INVALID_CONFIG',
    message: `Cannot set the log level of ${bad.name} to ${bad.value} as it is not a supported log level. Valid log levels are ${logLevels.join(', ')}`,
  }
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
