/**
 * The audit log, which records denied requests and administrative changes. Each line contains the principal, its
 * address, the operation and the result.
 */
import type { Requester, Resource } from '../../authorizer/acl-index.ts'
import type { Authorizer } from '../../authorizer/authorizer.ts'
import type { AclOperation, AclResourceType } from '../../../common/acls.ts'
import { ApiError, type ErrorName, errorName } from '../../../common/errors.ts'
import { LogLimit } from '../../../common/log-limit.ts'
import type { Clock, Logger } from '../../../common/deps.ts'
import { offsetCommit } from '../../../protocol/schemas/08-offset-commit.ts'
import { adminChanges, type Change } from './admin-changes.ts'
import type { ClientTable } from '../monitoring/client-table.ts'
import type { RejectionReason } from '../../../common/client-rejections.ts'
import type { ApiHandler, RequestContext, Services } from '../handler.ts'
import { observe, logObserverError } from '../monitoring/observe.ts'
import { forEachStep } from '../../../common/steps.ts'

/** Maximum number of lines per minute for the same principal and resource. */
const maxSimilar = 5
/** Maximum number of denials per principal and minute. Without a limit, any user could displace the whole log. */
const maxDenials = 1000
/** Limits a denied name, and the message of a line. */
const maxTextLength = 500
/** A request with more changes is logged in slices, so that it does not stall the node. */
const changesAtOnce = 100

interface Denial {
  readonly operation: AclOperation
  readonly resource: Resource
}

interface Denials {
  readonly tracked: Denial[]
  omitted: number
}

/** The authorization error for each resource type. */
const errorOf: Readonly<Partial<Record<AclResourceType, ErrorName & RejectionReason>>> = {
  topic: 'TOPIC_AUTHORIZATION_FAILED',
  group: 'GROUP_AUTHORIZATION_FAILED',
  cluster: 'CLUSTER_AUTHORIZATION_FAILED',
  transactionalId: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
}

/** Writes the audit log of a node. */
export class Audit {
  readonly #logger: Logger
  readonly #turns: Services['turns']
  readonly #clock: Clock
  readonly #clients: ClientTable
  readonly #ofPrincipal = new LogLimit(maxDenials)
  readonly #similar = new LogLimit(maxSimilar)
  /**
   * The denials of each request in flight. Many denials do not fail the request: a listing simply omits unauthorized
   * entries.
   */
  readonly #denials = new WeakMap<Requester, Denials>()

  constructor(logger: Logger, clock: Clock, clients: ClientTable, turns: Services['turns']) {
    this.#turns = turns
    this.#clients = clients
    this.#logger = logger.child({ name: 'audit' })
    this.#clock = clock
  }

  /** Wraps `authorizer` so that its denials are recorded. */
  watch(authorizer: Authorizer): Authorizer {
    return {
      allows: (requester, operation, resource) => {
        const isAllowed = authorizer.allows(requester, operation, resource)
        if (!isAllowed) this.#deny(requester, { operation, resource })
        return isAllowed
      },
      allowsWithoutAcls: authorizer.allowsWithoutAcls,
      isSuperUser: (principal) => authorizer.isSuperUser(principal),
      allowsAny: (requester, operation, type) => authorizer.allowsAny(requester, operation, type),
    }
  }

  /** Wraps a handler with audit logging. A handler that cannot produce audit lines is returned unchanged. */
  wrap(api: ApiHandler, hasAuthorizer: boolean): ApiHandler {
    if (!hasAuthorizer && !adminChanges.has(api.schema.key)) return api
    const done = (
      request: unknown,
      context: RequestContext,
      response: unknown,
      failure?: ErrorName,
    ): Promise<void> | void => {
      const changes = adminChanges.get(api.schema.key)?.(request, response) ?? []
      const denials = this.#denials.get(context)
      if (changes.length === 0 && denials === undefined) return
      const errors = failure === undefined ? errorsIn(response) : [failure]
      if (denials !== undefined) this.#logDenials(api, context, denials, errors)
      const log = (change: Change): void => this.#logChange(api, context, change, errors)
      if (changes.length <= changesAtOnce) return changes.forEach(log)
      const logging = async (): Promise<void> => this.#turns.complete(api.schema.name, forEachStep(changes, log))
      return logging().catch((error: unknown) => logObserverError(this.#logger, error))
    }
    return {
      ...api,
      handle: (request, context) => {
        let logged: Promise<void> | void
        const answered = (response: unknown): void => void (logged = done(request, context, response))
        const failed = (error: unknown): void =>
          void done(request, context, undefined, error instanceof ApiError ? error.error : 'UNKNOWN_SERVER_ERROR')
        const result = observe(() => api.handle(request, context), { answered, failed }, this.#logger)
        if (!(result instanceof Promise) || !adminChanges.has(api.schema.key)) return result
        // The response waits for its events, so that a client cannot make changes faster than they are logged.
        return result.then((response: unknown) => (logged === undefined ? response : logged.then(() => response)))
      },
    }
  }

  #deny(requester: Requester, denial: Denial): void {
    const denials = this.#denials.get(requester)
    if (denials === undefined) this.#denials.set(requester, { tracked: [denial], omitted: 0 })
    else if (denials.tracked.length < maxDenials) denials.tracked.push(denial)
    else denials.omitted++
  }

  #logDenials(api: ApiHandler, context: RequestContext, { tracked, omitted }: Denials, errors: readonly ErrorName[]) {
    for (const { operation, resource } of tracked) {
      const error = errorOf[resource.type]
      if (error === undefined || !errors.includes(error)) continue
      const denial = {
        reason: error,
        api: api.schema.name,
        resourceType: resource.type,
        resourceName: resource.name,
        detail: operation,
      }
      if (context.client !== undefined) this.#clients.reject(context.client, denial)
      const what = `${operation} ${resource.type} ${resource.name}`.slice(0, maxTextLength)
      const fields = this.#limited(
        { ...requesterFields(api, context), result: 'denied', what, ...(omitted > 0 && { omitted }) },
        `${context.principal} ${what}`,
      )
      const admitted = fields && this.#ofPrincipal.admit(fields, context.principal, this.#clock.monotonic())
      if (admitted !== undefined) this.#logger.warn(admitted, 'denied')
    }
  }

  #logChange(api: ApiHandler, context: RequestContext, change: Change, ofRequest: readonly ErrorName[]) {
    const { what, result } = typeof change === 'string' ? { what: change, result: undefined } : change
    const errors = result === undefined ? ofRequest : errorsIn(result)
    if (errors.length > 0 && errors.every((error) => error.endsWith('_AUTHORIZATION_FAILED'))) return
    const failures = errors.filter((error) => error !== 'NONE')
    const summary = what.slice(0, maxTextLength)
    const all = {
      ...requesterFields(api, context),
      result: 'allowed',
      // A rejected request may contain anything.
      what: errors.includes('NONE') ? what : summary,
      ...(failures.length > 0 ? { errors: failures } : {}),
    }
    // Manually assigned consumers commit constantly, so their lines are rate-limited.
    const fields = api.schema === offsetCommit ? this.#limited(all, `${context.principal} ${summary}`) : all
    // Each change gets a distinct message, so that the node's limit on repeated log messages does not drop any.
    if (fields !== undefined) this.#logger.info(fields, `${api.schema.name}: ${summary}`)
  }

  #limited(fields: object, kind: string): object | undefined {
    return this.#similar.admit(fields, kind, this.#clock.monotonic())
  }
}

function requesterFields({ schema }: ApiHandler, { principal, remote, clientId }: RequestContext) {
  return { principal, remote, clientId, api: schema.name }
}

/**
 * Collects the distinct errors in a response, including NONE. Closing the connection (acks=0) counts as every
 * authorization
 * error.
 */
function errorsIn(response: unknown): readonly ErrorName[] {
  if (response === 'close') return Object.values(errorOf)
  const codes = new Set<number>()
  collectErrorCodes(response, codes)
  return [...codes].map(errorName)
}

function collectErrorCodes(value: unknown, codes: Set<number>): void {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return
  if (Array.isArray(value)) for (const item of value) collectErrorCodes(item, codes)
  else
    for (const name in value) {
      const field = (value as Readonly<Record<string, unknown>>)[name]
      if (name === 'errorCode') codes.add(field as number)
      // A new topic lists dozens of configs, which have no errors.
      else if (name !== 'configs') collectErrorCodes(field, codes)
    }
}
