/**
 * Remembers that a node of another cluster has taken the place of a peer, or has mistaken this node for its peer. That
 * happens if a wiped controller hears nothing from its cluster in time, and bootstraps a new one.
 */
import type { Clock } from '../../common/deps.ts'
import { clusterMismatchAdvice } from '../../common/health/node-conditions.ts'
import type { Millis } from '../../common/ids.ts'
import type { Rejected } from './handshake.ts'

/** Nodes reconnect at least once a second, so a mismatch that is not repeated within this time has ended. */
const lifetimeMs: Millis = 10_000
/** All releases use this reason. It names the node that was dialled first. */
const reasonPattern = /^node (\d+) belongs to cluster /

/** Returns the remedy for a failed handshake as fields for the log, if the cluster ids differ. */
export function adviceFor(rejected: Rejected | undefined): { readonly advice?: string } {
  return reasonPattern.test(rejected?.reason ?? '') ? { advice: clusterMismatchAdvice } : {}
}

/** The latest mismatch of cluster ids that one node has seen. */
export class ClusterMismatch {
  readonly #clock: Clock
  #latest: { readonly reason: string; readonly endsAt: Millis } | undefined

  constructor(clock: Clock) {
    this.#clock = clock
  }

  /** The ids of both nodes and clusters, while the mismatch lasts. */
  get reason(): string | undefined {
    return this.#clock.monotonic() < (this.#latest?.endsAt ?? -Infinity) ? this.#latest?.reason : undefined
  }

  /** Reports a failed handshake. It is ignored if the caller wanted another node id, which suggests a reused port. */
  rejected({ reason, wantedNodeId }: Rejected): void {
    if (Number(reasonPattern.exec(reason)?.[1]) !== wantedNodeId) return
    this.#latest = { reason, endsAt: this.#clock.monotonic() + lifetimeMs }
  }
}
