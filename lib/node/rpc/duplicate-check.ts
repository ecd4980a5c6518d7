/**
 * Decides what happens when a second process connects with the id of a connected node. It is either that node after a
 * restart, whose old connections are not closed yet, or a clone. The connected process is pinged, and keeps its
 * connections for as long as it responds.
 */
import type { Millis } from '../../common/ids.ts'
import type { Clock } from '../../common/deps.ts'
import type { Rejected } from './handshake.ts'
import type { PeerConnection } from './peer-connection.ts'
import type { PeerLimits } from './deps.ts'

/** Detects processes with a duplicate node id. */
export class DuplicateCheck {
  readonly #limits: PeerLimits
  readonly #clock: Clock
  /**
   * The time at which a process with a duplicate id first tried to connect, keyed by the connection it would replace.
   */
  readonly #attempts = new WeakMap<PeerConnection, { readonly incarnationId: string; readonly firstAt: Millis }>()

  constructor(limits: PeerLimits, clock: Clock) {
    this.#limits = limits
    this.#clock = clock
  }

  /**
   * Returns the rejection for the process `incarnationId`, or undefined if it may replace the `existing` connections.
   */
  rejection(incarnationId: string, existing: readonly PeerConnection[]): Rejected | undefined {
    const now = this.#clock.monotonic()
    const { pingAfterMs } = this.#limits
    const live = existing.find(({ lastReceivedAt }) => now - lastReceivedAt < 2 * pingAfterMs)
    if (live === undefined) return undefined
    const previous = this.#attempts.get(live)
    const attempt = previous?.incarnationId === incarnationId ? previous : { incarnationId, firstAt: now }
    this.#attempts.set(live, attempt)
    const connected = `node ${live.peer?.nodeId} is already connected from ${live.remote}`
    live.ping()
    // A dead process may still have frames in flight, so only a frame that arrives `pingAfterMs` after the first
    // attempt proves that the connected process is alive.
    return live.lastReceivedAt >= attempt.firstAt + pingAfterMs
      ? { kind: 'duplicate', reason: `${connected}, and that process is running` }
      : { kind: 'node', reason: `${connected}; checking whether that process is still running` }
  }
}
