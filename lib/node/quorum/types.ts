/** The interface of the metadata quorum for the rest of a node. */
import type { Authorizer } from '../authorizer/authorizer.ts'
import type { Permission } from '../controller/change-access.ts'
import type { Epoch, Millis, NodeId, Offset, Timestamp } from '../../common/ids.ts'
import type { ControllerRequest, ControllerResponse } from '../controller/requests.ts'
import type { RunningLease } from '../liveness/lease-ends.ts'
import type { MetadataDelta, MetadataImage } from '../metadata/image.ts'
import type { MetadataRecord, MetadataVoter } from '../metadata/records.ts'
import type { ClientChange } from '../controller/client-changes.ts'

/** A committed entry of the metadata log. */
export interface HistoryEntry {
  /** Offset of the entry. */
  readonly offset: Offset
  readonly epoch: Epoch
  /** Time at which the active controller wrote the entry; -1 if unknown. */
  readonly timestamp: Timestamp
  readonly records: readonly MetadataRecord[]
}

/** Called after committed records are replayed. If it returns a promise, the next records wait for that promise. */
export type MetadataListener = (delta: MetadataDelta, image: MetadataImage) => unknown

/** The controller's response, and the end of the metadata that includes its effect. */
export interface Decided<R extends ControllerRequest> {
  readonly response: ControllerResponse<R>
  readonly endOffset: Offset
  /** See `RequestOutcome`. */
  readonly leases?: readonly RunningLease[] | undefined
}

/** The client that waits for a change. */
export interface ChangeOrigin extends ClientChange {
  /** The principal for which the change has been authorized. */
  readonly principal?: string | undefined
  readonly host?: string | undefined
  /** True if the client has authenticated with a stored password, whose user may have been deleted since. */
  readonly isStoredUser?: boolean | undefined
  /** The login of a stored user. See `StoredLogin`. */
  readonly login?: { confirmedAt(): Offset; isValid?(): boolean } | undefined
  /** See `ProvisionalSession`. */
  readonly provisional?: { readonly credentialVersion: string | undefined } | undefined
  readonly authorizer?: Authorizer | undefined
  /** The operations that the authorizer has allowed for the request. They are collected only for changes. */
  readonly permissions?: Permission[] | undefined
  /** Whether the client has left, and its change is stale. No further attempt is made then. */
  readonly isAbandoned?: (() => boolean) | undefined
}

/** The quorum as this node sees it. */
export interface LocalQuorumStatus {
  readonly role: 'leader' | 'follower' | 'candidate' | 'observer' | 'unattached' | 'resigned'
  readonly isVoter: boolean
  readonly highWatermark: Offset
  readonly logEndOffset: Offset
  /** The current voters. A voter counts as reachable unless this node has evidence against it. */
  readonly voters: readonly (MetadataVoter & { readonly reachable: boolean })[]
}

/** The metadata quorum. */
export interface Quorum {
  /** The committed metadata that this node has replayed. */
  readonly image: MetadataImage
  /** The active controller, if this node knows it. */
  readonly leader: NodeId | undefined
  readonly epoch: Epoch
  /**
   * Sends a request to the active controller, and retries it after a failover until `timeoutMs` has passed. The default
   * timeout is `controller.quorum.request.timeout.ms`, and a client's change may wait longer (`waitLimitOf`). Resolves
   * when the change is committed and replayed on this node, so that the caller sees its effect. Throws an ApiError with
   * one of these errors:
   * - NOT_CONTROLLER: nothing was changed. The message lists the unreachable voters if they are the reason.
   * - REQUEST_TIMED_OUT: the change may or may not take effect.
   * - The error with which the controller rejected the request.
   */
  request<R extends ControllerRequest>(
    request: R,
    timeoutMs?: Millis,
    origin?: ChangeOrigin,
  ): Promise<ControllerResponse<R>>
  /** Yields the committed entries starting at `from`, or at the start of this node's log if that is later. */
  history(from: Offset): AsyncIterable<HistoryEntry>
  /** The quorum as this node sees it. A `describeQuorum` request returns what the leader knows. */
  status(): LocalQuorumStatus
  /** Adds a listener. Listeners are called in subscription order. Returns a function that unsubscribes the listener. */
  subscribe(listener: MetadataListener): () => void
  close(): Promise<void>
}
