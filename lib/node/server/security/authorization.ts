/** Authorization of requests. Without an authorizer, everything is allowed. */
import type { Resource } from '../../authorizer/acl-index.ts'
import { type AclOperation, clusterName, operationCodes } from '../../../common/acls.ts'
import { ApiError } from '../../../common/errors.ts'
import type { RequestContext } from '../handler.ts'
import { messageOf } from '../apis/shared/error-messages.ts'

/** The operations that each resource type supports (KIP-430). */
const operationsOf = {
  topic: ['read', 'write', 'create', 'delete', 'alter', 'describe', 'describeConfigs', 'alterConfigs'],
  cluster: ['create', 'alter', 'describe', 'clusterAction', 'describeConfigs', 'alterConfigs', 'idempotentWrite'],
  group: ['read', 'delete', 'describe', 'describeConfigs', 'alterConfigs'],
} as const satisfies Readonly<Record<string, readonly AclOperation[]>>

/** The value of an authorized-operations field if the request did not ask for it. */
export const operationsOmitted = -2147483648

/** The cluster as an ACL resource. */
export const clusterResource: Resource & { readonly type: 'cluster' } = { type: 'cluster', name: clusterName }

/** Whether the request's principal may perform `operation` on `resource`. */
export function authorize(context: RequestContext, operation: AclOperation, resource: Resource): boolean {
  if (context.authorizer === undefined) return true
  const isAllowed = context.authorizer.allows(context, operation, resource)
  if (isAllowed) context.permissions?.push({ operation, type: resource.type, name: resource.name })
  return isAllowed
}

/**
 * Returns the context for a change that a request makes as a side effect, which the controller authorizes again. The
 * client asks again, so the change neither ends with that client nor waits long for it.
 */
export function contextForSideEffect(context: RequestContext): RequestContext {
  return { ...context, permissions: [], isSideEffect: true, call: undefined, isAbandoned: undefined }
}

/** Throws ApiError unless the request's principal may perform `operation` on the cluster. */
export function requireCluster(context: RequestContext, operation: AclOperation): void {
  if (!authorize(context, operation, clusterResource))
    throw new ApiError('CLUSTER_AUTHORIZATION_FAILED', messageOf('CLUSTER_AUTHORIZATION_FAILED'))
}

/** Whether the request's principal may write to at least one topic, or has the IdempotentWrite permission. */
export function mayProduce(context: RequestContext): boolean {
  return (
    authorize(context, 'idempotentWrite', clusterResource) ||
    context.authorizer === undefined ||
    context.authorizer.allowsAny(context, 'write', 'topic')
  )
}

/**
 * Returns the operations that the principal may perform, as a bit field (KIP-430). For the cluster, the result is empty
 * unless the principal may describe it.
 */
export function authorizedOperations(
  context: RequestContext,
  resource: Resource & { readonly type: keyof typeof operationsOf },
): number {
  if (resource.type === 'cluster' && !authorize(context, 'describe', resource)) return 0
  let bits = 0
  for (const operation of operationsOf[resource.type]) {
    if (authorize(context, operation, resource)) bits |= 1 << operationCodes[operation]
  }
  return bits
}
