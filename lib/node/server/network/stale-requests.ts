/** Keeps a broker that has been without a lease from acting on an abandoned change, or on a revoked permission. */
import type { AdminCall } from '../../../common/admin-call.ts'
import { ApiError } from '../../../common/errors.ts'
import type { Millis } from '../../../common/ids.ts'
import { markReached } from '../../../common/mark.ts'
import type { ApiSchema } from '../../../protocol/schema.ts'
import { controllerTimeoutMs, controllerTimeoutOf } from '../apis/shared/controller-timeout.ts'
import { adminChanges } from '../security/admin-changes.ts'
import { isApiWithin, isClusterChange } from './request-scope.ts'

/** A SASL session that began at a broker without a lease, which may have accepted a revoked password. */
export interface ProvisionalSession {
  /** The version of the credentials that were checked. It is cleared once a lease has confirmed that version. */
  credentialVersion: string | undefined
}

/** The facts about a connection that decide whether its requests are stale. */
export interface RequestSource {
  readonly principal: string
  /** The time at which the connection was opened, on the real monotonic clock. */
  readonly openedAt: Millis
  /** True if another broker has the connection, and has relayed one request of it. */
  readonly isRelayed?: true
  readonly provisional?: ProvisionalSession | undefined
  readonly isAbandoned?: (() => boolean) | undefined
  /** The call in the request's header. */
  readonly call?: AdminCall | undefined
}

interface StaleRequestDeps {
  /** See `LeaseWatch.leasedSince`. */
  readonly lease: { readonly leasedSince: Millis }
  readonly hasAuthorizer: boolean
  readonly credentialVersion: (principal: string) => string
  /** See `Services.confirmMetadata`. */
  readonly confirmMetadata: (timeoutMs: Millis, source: RequestSource) => Promise<boolean>
}

/** The checks of one broker. */
export class StaleRequests {
  readonly #deps: StaleRequestDeps

  constructor(deps: StaleRequestDeps) {
    this.#deps = deps
  }

  get #isLeased(): boolean {
    return this.#deps.lease.leasedSince < Infinity
  }

  /** Reports a successful authentication. Returns undefined if the lease vouches for it. */
  authenticated(principal: string): ProvisionalSession | undefined {
    return this.#isLeased ? undefined : { credentialVersion: this.#deps.credentialVersion(principal) }
  }

  /** Whether the user's credentials have changed since a provisional session was authenticated. */
  isRevoked(principal: string, provisional: ProvisionalSession): boolean {
    if (provisional.credentialVersion === undefined) return false
    if (provisional.credentialVersion !== this.#deps.credentialVersion(principal)) {
      markReached('a broker rejects a session with changed credentials')
      return true
    }
    if (this.#isLeased) provisional.credentialVersion = undefined
    return false
  }

  /** Whether a request is a change on a connection that has been open while this broker had no lease. */
  mayBeStale({ key, name }: ApiSchema, { openedAt }: RequestSource): boolean {
    return adminChanges.has(key) && !isApiWithin('node', name) && openedAt <= this.#deps.lease.leasedSince
  }

  /**
   * Resolves with whether a change that may be stale can start, or with false if its client has left. `isRedirected`
   * returns whether another broker would decide the change. Throws ApiError.
   */
  async admit(api: string, request: unknown, source: RequestSource, isRedirected: () => boolean): Promise<boolean> {
    // A relay cannot see whether the client is still waiting.
    if (source.isRelayed === true) throw behindError()
    await socketsPolled()
    if (source.isAbandoned?.() === true) {
      markReached('a broker drops an abandoned change')
      return false
    }
    const needsPermission = this.#deps.hasAuthorizer || source.provisional?.credentialVersion !== undefined
    if (this.#isLeased || !needsPermission || !isClusterChange(api, request) || isRedirected()) return true
    const { timeoutMs = controllerTimeoutMs } = request as { readonly timeoutMs?: Millis }
    if ((await this.#deps.confirmMetadata(controllerTimeoutOf(timeoutMs), source)) || isRedirected()) return true
    throw behindError()
  }
}

/** Returns the error of a change that a broker cannot decide with its metadata. Clients retry it. */
export function behindError(): ApiError {
  return new ApiError('NOT_CONTROLLER', 'This broker has not caught up with the active controller.')
}

/** Waits for one complete poll of the event loop, because the end of a stream is read after its last request. */
function socketsPolled(): Promise<void> {
  return new Promise((resolve) => setImmediate(() => setImmediate(resolve)))
}
