/**
 * DescribeConfigs (32), versions 1–4.
 *
 * Describes the configs of topics, groups, this broker and its loggers. An empty broker name selects the dynamic
 * defaults of all brokers. Other brokers must be queried directly. A null or empty key list selects all keys.
 *
 * v3: the response includes types and documentation.
 */
import {
  clusterDefaultConfigs,
  effectiveBrokerConfigs,
  effectiveGroupConfigs,
  effectiveTopicConfigs,
  type DescribedConfig,
} from '../../../config/effective.ts'
import { topicNameProblem } from '../../../common/topic-names.ts'
import { loggerNames } from '../../../common/log-levels.ts'
import { errorCode } from '../../../common/errors.ts'
import type { ItemError } from '../../controller/item-error.ts'
import { configKey } from '../../metadata/image.ts'
import type { RequestOf, ResponseInput } from '../../../protocol/schema.ts'
import { describeConfigs } from '../../../protocol/schemas/32-describe-configs.ts'
import { type ApiHandler, defineApi, type RequestContext, type Services } from '../handler.ts'
import { authorize, clusterResource } from '../security/authorization.ts'
import { brokerIdProblem, resourceTypeCode } from './shared/config-resources.ts'
import { describedConfig, layersOf } from './shared/configs.ts'
import { messageOf } from './shared/error-messages.ts'
import { mapSteps } from '../../../common/steps.ts'

type Request = RequestOf<typeof describeConfigs>
type Resource = Request['resources'][number]
type ResourceResponse = ResponseInput<typeof describeConfigs>['results'][number]
type ConfigResponse = ResourceResponse['configs'][number]

const loggerSource = 6

export function describeConfigsApi(services: Services): ApiHandler {
  return defineApi({
    schema: describeConfigs,
    async handle(request, context) {
      const steps = mapSteps(request.resources, (resource) => describe(services, request, resource, context))
      return { results: await services.turns.complete(describeConfigs.name, steps) }
    },
    errorResponse: (request, error, message) => ({
      results: request.resources.map((resource) => failure(resource, { error, message })),
    }),
  })
}

function describe(services: Services, request: Request, resource: Resource, context: RequestContext): ResourceResponse {
  switch (resource.resourceType) {
    case resourceTypeCode.topic:
      return describeTopic(services, request, resource, context)
    case resourceTypeCode.broker:
      return describeBroker(services, request, resource, context)
    case resourceTypeCode.brokerLogger:
      return describeLoggers(services, resource, context)
    case resourceTypeCode.group:
      return describeGroup(services, request, resource, context)
    default:
      return failure(resource, {
        error: 'INVALID_REQUEST',
        message: `Unsupported resource type ${resource.resourceType}.`,
      })
  }
}

function describeTopic(
  services: Services,
  request: Request,
  resource: Resource,
  context: RequestContext,
): ResourceResponse {
  const name = resource.resourceName
  const problem = topicNameProblem(name)
  const { image } = services.quorum
  if (!authorize(context, 'describeConfigs', { type: 'topic', name }))
    return denied(resource, 'TOPIC_AUTHORIZATION_FAILED')
  if (problem !== undefined) return failure(resource, { error: 'INVALID_TOPIC_EXCEPTION', message: problem })
  if (!image.topicsByName.has(name)) return failure(resource, { error: 'UNKNOWN_TOPIC_OR_PARTITION', message: '' })
  return resourceResponse(
    request,
    resource,
    effectiveTopicConfigs(image.configs.get(configKey('topic', name)), layersOf(services), keysOf(resource)),
  )
}

function describeBroker(
  services: Services,
  request: Request,
  resource: Resource,
  context: RequestContext,
): ResourceResponse {
  const name = resource.resourceName
  if (!authorize(context, 'describeConfigs', clusterResource)) return denied(resource, 'CLUSTER_AUTHORIZATION_FAILED')
  const problem = brokerIdProblem(name, services, 'Broker id')
  if (problem !== undefined) return failure(resource, problem)
  const layers = layersOf(services)
  const keys = keysOf(resource)
  return resourceResponse(
    request,
    resource,
    name === '' ? clusterDefaultConfigs(layers.clusterDefault, keys) : effectiveBrokerConfigs(layers, keys),
  )
}

/** Describes the configs of a group, which can be set before the group exists. */
function describeGroup(
  services: Services,
  request: Request,
  resource: Resource,
  context: RequestContext,
): ResourceResponse {
  const name = resource.resourceName
  if (!authorize(context, 'describeConfigs', { type: 'group', name }))
    return denied(resource, 'GROUP_AUTHORIZATION_FAILED')
  if (name === '') return failure(resource, { error: 'INVALID_REQUEST', message: 'Group name must not be empty' })
  return resourceResponse(
    request,
    resource,
    effectiveGroupConfigs(
      services.quorum.image.configs.get(configKey('group', name)),
      layersOf(services),
      keysOf(resource),
    ),
  )
}

function describeLoggers(services: Services, resource: Resource, context: RequestContext): ResourceResponse {
  if (!authorize(context, 'describeConfigs', clusterResource)) return denied(resource, 'CLUSTER_AUTHORIZATION_FAILED')
  const problem =
    resource.resourceName === ''
      ? { error: 'INVALID_REQUEST' as const, message: 'Broker id must not be empty' }
      : brokerIdProblem(resource.resourceName, services, 'Broker id')
  if (problem !== undefined) return failure(resource, problem)
  const loggers = loggerNames.map((name): ConfigResponse => ({
    name,
    value: (services.logLevels?.of(name) ?? services.config['samsa.log.level']).toUpperCase(),
    readOnly: false,
    configSource: loggerSource,
    isSensitive: false,
    synonyms: [],
    configType: 0,
    documentation: null,
  }))
  const keys = keysOf(resource)
  return { ...withoutError(resource), configs: loggers.filter(({ name }) => keys?.includes(name) ?? true) }
}

function keysOf({ configurationKeys }: Resource): readonly string[] | null {
  return configurationKeys === null || configurationKeys.length === 0 ? null : configurationKeys
}

function resourceResponse(request: Request, resource: Resource, configs: readonly DescribedConfig[]): ResourceResponse {
  return { ...withoutError(resource), configs: configs.map((config) => describedConfig(config, request)) }
}

function withoutError({ resourceType, resourceName }: Resource) {
  return { resourceType, resourceName, errorCode: 0, errorMessage: '' }
}

function denied(resource: Resource, error: ItemError['error']): ResourceResponse {
  return failure(resource, { error, message: messageOf(error) })
}

function failure({ resourceType, resourceName }: Resource, { error, message }: ItemError): ResourceResponse {
  return { resourceType, resourceName, errorCode: errorCode(error), errorMessage: message, configs: [] }
}
