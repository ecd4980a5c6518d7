/** Requests to the share coordinator, and its responses. */
import type { ErrorName } from '../../../../common/errors.ts'
import type { ShareKey, ShareState } from './share-state.ts'

/**
 * The operations on the state of a share partition. Each of them is safe to retry.
 * - `create` stores the request's state unless the share partition already exists.
 * - `initialize` replaces the state if the request has a higher state epoch.
 * - `read` returns the state to a new leader, and fences the leaders of earlier epochs. If the state has no start
 *   offset yet, it takes the start offset of the request.
 * - `write` merges a leader's progress into the state.
 * - `summary` returns the state without fencing any leader.
 * - `delete` deletes the state. If the request's state epoch is not -1, it must match.
 */
export const stateOperations = ['create', 'initialize', 'read', 'write', 'summary', 'delete'] as const

/** A request for one share partition. Each operation uses only some fields of `state`. */
export interface StateRequest {
  readonly kind: (typeof stateOperations)[number]
  readonly key: ShareKey
  /** The end of the partition's records that survived a quorum recovery. Set when retrying after `inheritedFrom`. */
  readonly recoveryOffset?: number
  readonly state: ShareState
}

/** The response to any state request. Only `read` and `summary` return the stored state. */
export interface StateResponse {
  readonly error: ErrorName
  /**
   * Set if the stored state predates a quorum recovery. The caller must retry with the `recoveryOffset` of this
   * recovery generation.
   */
  readonly inheritedFrom?: number
  /** The leader epoch of the state, if the partition may have lost records since. `inheritedFrom` is set too. */
  readonly lostAfter?: number
  readonly state: ShareState
}

/** The error for a share partition without state. Kafka has no more specific code for it. */
export const uninitializedError = 'INVALID_REQUEST' satisfies ErrorName
