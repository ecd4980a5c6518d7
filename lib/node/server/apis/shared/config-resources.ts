/** Validates and alters config resources, for the APIs that alter and describe configs. */
import { errorCode, type ErrorName } from '../../../../common/errors.ts'
import { repeatedIn } from '../../../../common/lists.ts'
import type { ItemError } from '../../../controller/item-error.ts'
import type { ConfigChange, ResourceChanges } from '../../../controller/requests.ts'
import type { ConfigResourceType } from '../../../metadata/records.ts'
import type { RequestContext, Services } from '../../handler.ts'
import { authorize, clusterResource } from '../../security/authorization.ts'
import { controllerTimeoutMs } from './controller-timeout.ts'
import { messageOf } from './error-messages.ts'

/** The protocol codes for resource types. */
export const resourceTypeCode = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const

/** Whether the protocol has a resource type with this code. */
export function isResourceType(code: number): boolean {
  return Object.values<number>(resourceTypeCode).includes(code)
}

/** The type in the metadata log, or undefined for types whose configs cannot be altered. */
function configResourceType(code: number): ConfigResourceType | undefined {
  if (code === resourceTypeCode.topic) return 'topic'
  if (code === resourceTypeCode.group) return 'group'
  return code === resourceTypeCode.broker ? 'broker' : undefined
}

/** A resource in a request that alters configs. */
export interface NamedResource {
  readonly resourceType: number
  readonly resourceName: string
}

/** The result for one resource. */
export interface ResourceResponse extends NamedResource {
  readonly errorCode: number
  readonly errorMessage: string | null
}

/** An error for one resource. */
export function resourceFailure(
  { resourceType, resourceName }: NamedResource,
  error: ErrorName,
  message: string | null = messageOf(error),
): ResourceResponse {
  return { resourceType, resourceName, errorCode: errorCode(error), errorMessage: message }
}

/** Checks each resource before the request goes to the controller: duplicates, unknown types, authorization. */
export function resourceChecks(
  resources: readonly NamedResource[],
  context: RequestContext,
  services: Services,
): (resource: NamedResource) => ItemError | undefined {
  const keyOf = ({ resourceType, resourceName }: NamedResource): string => `${resourceType} ${resourceName}`
  const repeated = repeatedIn(resources.map(keyOf))
  return (resource) =>
    repeated.has(keyOf(resource))
      ? { error: 'INVALID_REQUEST', message: 'Each resource must appear at most once.' }
      : resourceProblem(resource, context, services)
}

function resourceProblem(
  { resourceType, resourceName }: NamedResource,
  context: RequestContext,
  services: Services,
): ItemError | undefined {
  if (resourceType === resourceTypeCode.topic) {
    if (authorize(context, 'alterConfigs', { type: 'topic', name: resourceName })) return undefined
    return { error: 'TOPIC_AUTHORIZATION_FAILED', message: messageOf('TOPIC_AUTHORIZATION_FAILED') }
  }
  if (resourceType === resourceTypeCode.broker || resourceType === resourceTypeCode.brokerLogger) {
    if (!authorize(context, 'alterConfigs', clusterResource))
      return { error: 'CLUSTER_AUTHORIZATION_FAILED', message: messageOf('CLUSTER_AUTHORIZATION_FAILED') }
    if (resourceType === resourceTypeCode.brokerLogger && resourceName === '')
      return { error: 'INVALID_REQUEST', message: 'Node id must be an integer, but it is: ' }
    return brokerIdProblem(resourceName, services, 'Node id')
  }
  if (resourceType === resourceTypeCode.group) {
    if (authorize(context, 'alterConfigs', { type: 'group', name: resourceName })) return undefined
    return { error: 'GROUP_AUTHORIZATION_FAILED', message: messageOf('GROUP_AUTHORIZATION_FAILED') }
  }
  return { error: 'INVALID_REQUEST', message: `Configs of resource type ${resourceType} cannot be changed here.` }
}

/** Validates a broker resource name. A broker handles only its own id, and the empty name, which means all brokers. */
export function brokerIdProblem(name: string, { nodeId }: Services, label: string): ItemError | undefined {
  if (name === '') return undefined
  if (!/^-?\d+$/.test(name))
    return { error: 'INVALID_REQUEST', message: `${label} must be an integer, but it is: ${name}` }
  if (Number(name) === nodeId) return undefined
  return { error: 'INVALID_REQUEST', message: `Unexpected broker id, expected ${nodeId}, but received ${name}` }
}

/** The changes to one resource, or the error that prevents them. Kafka has no message for some errors. */
type ChangesOrError = readonly ConfigChange[] | { readonly error: ErrorName; readonly message: string | null }

/** Alters the configs of resources. A resource for which `changesOf` returns an error does not reach the controller. */
export async function alterResources<R extends NamedResource>(
  { quorum }: Services,
  context: RequestContext,
  resources: readonly R[],
  changesOf: (resource: R) => ChangesOrError,
  options: { readonly replace: boolean; readonly validateOnly: boolean },
): Promise<readonly ResourceResponse[]> {
  const rejected: ResourceResponse[] = []
  const accepted: ResourceChanges[] = []
  for (const resource of resources) {
    const changes = changesOf(resource)
    const resourceType = configResourceType(resource.resourceType)
    if ('error' in changes) rejected.push(resourceFailure(resource, changes.error, changes.message))
    else if (resourceType === undefined) rejected.push(resourceFailure(resource, 'INVALID_REQUEST'))
    else accepted.push({ resourceType, resourceName: resource.resourceName, changes })
  }
  if (accepted.length === 0) return rejected
  const done = await quorum.request(
    { kind: 'alterConfigs', resources: accepted, ...options },
    controllerTimeoutMs,
    context,
  )
  const responses = done.resources.map(({ resourceType, resourceName, failed }) => {
    const resource = { resourceType: resourceTypeCode[resourceType], resourceName }
    if (failed !== undefined) return resourceFailure(resource, failed.error, failed.message)
    return { ...resource, errorCode: 0, errorMessage: null }
  })
  return [...rejected, ...responses]
}
