/**
 * Decides whether a broker may still speak for the cluster. A broker without a lease must tell two situations apart: if
 * the cluster has moved on, its clients must go elsewhere, but if there is no quorum, they have nowhere better to go.
 */
import type { Clock, Timer } from '../../../common/deps.ts'
import type { Millis, NodeId, Offset } from '../../../common/ids.ts'
import type { MetadataImage } from '../../metadata/image.ts'

/** A broker's right to respond from its own state. */
export type Authority =
  | 'leased' // The controller has recently confirmed this broker's metadata.
  | 'survivor' // No reachable node has a controller, so no node is known to have newer metadata.
  | 'unconfirmed' // The lease has expired, and this broker may have been replaced.
  | 'outdated' // Another node has newer metadata, or this broker is cut off from all its peers.

/** The facts that decide a broker's authority. */
export interface Evidence {
  readonly hasLease: boolean
  readonly ownEndOffset: Offset
  /** For each node that has recently responded, the end of its metadata, or undefined if it has no lease either. */
  readonly witnesses: readonly (Offset | undefined)[]
  /** Whether another broker is connected. A dead process disconnects immediately, and a silent one after a timeout. */
  readonly isConnected: boolean
  /** Whether the peers have had enough time to respond. */
  readonly hasWaited: boolean
}

/** Returns the authority that follows from the evidence. */
export function authorityOf({ hasLease, ownEndOffset, witnesses, isConnected, hasWaited }: Evidence): Authority {
  if (hasLease) return 'leased'
  const current = witnesses.filter((endOffset) => endOffset !== undefined)
  if (current.length > 0) return Math.max(...current) > ownEndOffset ? 'outdated' : 'unconfirmed'
  if (witnesses.length > 0) return 'survivor'
  // After a long pause of this process, its peers need time to reconnect.
  if (!hasWaited) return 'unconfirmed'
  return isConnected ? 'outdated' : 'survivor'
}

/** Dependencies of `AuthorityWatch`. */
export interface AuthorityDeps {
  readonly nodeId: NodeId
  readonly sessionTimeoutMs: Millis
  /** The running clock, so that a pause of this process does not look like the silence of its peers. */
  readonly clock: Clock
  readonly session: Readonly<Record<'isSessionExpired' | 'isHeartbeatOverdue' | 'isFailingOver', boolean>>
  readonly image: () => MetadataImage
  readonly isConnected: (nodeId: NodeId) => boolean
  /** Resolves with undefined if the peer has not responded. */
  readonly ping: (
    nodeId: NodeId,
    timeoutMs: Millis,
  ) => Promise<{ readonly leasedEndOffset?: Offset | undefined } | undefined>
}

/** The number of peers that are asked. One fault leaves at least two of them with a controller. */
const maxWitnesses = 3
const checksPerSession = 20
const startDelayMs: Millis = 10
/** The metadata end of a witness that may have a lease. It never makes this broker outdated. */
const unknownEnd: Offset = -1

/** Collects the evidence while the broker's heartbeats are overdue, so that it is ready when the lease expires. */
export class AuthorityWatch {
  current: Authority = 'leased'
  /** Called after each check, even if the authority is the same. */
  onCheck: (authority: Authority) => void = () => undefined
  readonly #deps: AuthorityDeps
  readonly #witnesses = new Map<NodeId | 'controller', { validUntil: Millis; endOffset: Offset | undefined }>()
  #askingSince: Millis = Infinity
  #lastAloneAt: Millis = -Infinity
  #timer: Timer | undefined
  #isClosed = false

  constructor(deps: AuthorityDeps) {
    this.#deps = deps
  }

  /** Records the end of the committed metadata from the response to a heartbeat. */
  controllerResponded(endOffset: Offset): void {
    this.#witnessed('controller', endOffset)
  }

  /** Starts checking. The first check is delayed, because the timer of the lease may fire slightly early. */
  heartbeatOverdue(): void {
    this.#timer?.cancel()
    if (!this.#isClosed) this.#timer = this.#deps.clock.after(startDelayMs, () => this.check())
  }

  /** Updates the authority, and keeps doing so for as long as the heartbeats are overdue. */
  check(): void {
    if (this.#isClosed) return
    const { nodeId, clock, session, sessionTimeoutMs, image, isConnected, ping } = this.#deps
    const now = clock.monotonic()
    for (const [id, { validUntil }] of this.#witnesses) if (validUntil <= now) this.#witnesses.delete(id)
    const peers = [...image().brokers.values()].flatMap(({ brokerId, fenced }) =>
      brokerId !== nodeId && !fenced && isConnected(brokerId) ? brokerId : [],
    )
    this.#askingSince = session.isHeartbeatOverdue ? Math.min(this.#askingSince, now) : Infinity
    const authority = authorityOf({
      hasLease: !session.isSessionExpired,
      ownEndOffset: image().endOffset,
      witnesses: [...this.#witnesses.values()].map(({ endOffset }) => endOffset),
      isConnected: peers.length > 0,
      hasWaited: now - this.#askingSince >= sessionTimeoutMs / 4,
    })
    if (authority === 'survivor' && peers.length === 0) this.#lastAloneAt = now
    // Restarted peers connect before they respond, and any peer may get its lease from a new controller first. Neither
    // is a reason to drop clients.
    const isRejoining = now - this.#lastAloneAt < sessionTimeoutMs || session.isFailingOver
    this.current = authority === 'outdated' && isRejoining ? 'unconfirmed' : authority
    this.onCheck(this.current)
    this.#timer?.cancel()
    if (!session.isHeartbeatOverdue) return
    this.#timer = clock.after(sessionTimeoutMs / checksPerSession, () => this.check())
    for (const id of peers.slice(0, maxWitnesses))
      void ping(id, sessionTimeoutMs).then((response) => {
        // While a late response was on its way, its sender may have got a lease from a new controller.
        const isLate = clock.monotonic() - now > sessionTimeoutMs / 4
        if (response !== undefined) this.#witnessed(id, response.leasedEndOffset ?? (isLate ? unknownEnd : undefined))
      })
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #witnessed(id: NodeId | 'controller', endOffset: Offset | undefined): void {
    const { clock, sessionTimeoutMs } = this.#deps
    this.#witnesses.set(id, { validUntil: clock.monotonic() + sessionTimeoutMs / 2, endOffset })
  }
}
