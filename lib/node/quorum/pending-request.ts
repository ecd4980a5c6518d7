/** The state of a request to the active controller between its attempts. */
import type { Epoch, Millis } from '../../common/ids.ts'
import type { Access } from '../controller/change-access.ts'
import type { ControllerRequest } from '../controller/requests.ts'
import type { MetadataImage } from '../metadata/image.ts'
import { hasCredentials } from '../metadata/security-image.ts'
import type { AddressedChange } from './controller-codec.ts'
import { mayChangeMetadata } from './request-kinds.ts'
import type { ChangeOrigin } from './types.ts'

/**
 * The time for which Kafka's brokers hold a change while there is no controller is one minute. This limit is slightly
 * shorter, so that a client that waits for a minute, as librdkafka does, still learns the reason.
 */
const forwardingMs: Millis = 55_000
/** The controller gives up this much earlier than the requesting node, so that its response still arrives in time. */
const maxMarginMs: Millis = 200

/** A request that has no response yet. */
export interface PendingRequest<R extends ControllerRequest> {
  request: R
  /** The earlier attempts whose outcome is unknown. */
  readonly earlier: R[]
  /** The request number, which is the same in all attempts. Undefined if a duplicate is harmless. */
  readonly number: number | undefined
  readonly origin: ChangeOrigin | undefined
  /** The highest epoch that a controller has named. A node that needs a detour does not learn it from Raft. */
  namedEpoch: Epoch
  /** The request's own timeout, which limits each attempt at a controller, and the wait for the local replay. */
  readonly timeoutMs: Millis
  readonly deadline: Millis
  readonly before: MetadataImage
  readonly access: Access | undefined
  /** True if an earlier attempt may have taken effect. */
  mayHaveApplied: boolean
  /** The reason why the last attempt failed. */
  why: string | undefined
  /** True once a detour has the outcome. Another attempt could then undo later changes. */
  isFinished: boolean
}

/**
 * Returns how long a request waits for a controller. Many clients do not retry a change, so it waits as on Kafka if
 * this broker can see the client leave. Samsa's own client retries, and prefers to report the reason early.
 */
export function waitLimitOf(origin: ChangeOrigin | undefined, timeoutMs: Millis): Millis {
  return origin?.isAbandoned !== undefined && origin.call === undefined ? Math.max(timeoutMs, forwardingMs) : timeoutMs
}

/** Returns the timeout of an attempt at the controller, if the whole request has `leftMs`. */
export function controllerLimitOf({ timeoutMs }: PendingRequest<ControllerRequest>, leftMs: Millis): Millis {
  const limitMs = Math.min(timeoutMs, leftMs)
  return limitMs - Math.min(limitMs / 10, maxMarginMs)
}

/** Returns the access that the controller must confirm, or undefined if no revocation can concern the change. */
export function accessOf({ security }: MetadataImage, origin: ChangeOrigin | undefined): Access | undefined {
  const { principal, host = '', authorizer, permissions: allowed = [] } = origin ?? {}
  if (principal === undefined) return undefined
  const permissions = authorizer?.isSuperUser(principal) === false ? allowed : []
  const isStoredUser = origin?.isStoredUser ?? hasCredentials(security, principal)
  if (permissions.length === 0 && !isStoredUser) return undefined
  const allowsWithoutAcls = authorizer?.allowsWithoutAcls === true
  const credentialVersion = origin?.provisional?.credentialVersion
  const loginOffset = origin?.login?.confirmedAt()
  return { principal, host, permissions, allowsWithoutAcls, isStoredUser, credentialVersion, loginOffset }
}

/** Addresses a client's change to the newest known controller. Returns undefined for any other request. */
export function addressOf(
  { request, origin, namedEpoch, access }: PendingRequest<ControllerRequest>,
  localEpoch: Epoch,
): AddressedChange | undefined {
  if (origin === undefined || !mayChangeMetadata(request)) return undefined
  return { epoch: Math.max(localEpoch, namedEpoch), call: origin.call, access, isSideEffect: origin.isSideEffect }
}
