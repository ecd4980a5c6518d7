/**
 * Determines whether a disconnected node has exited. A closed connection alone may be a reset by the network, but if
 * the node's port then refuses a new connection, its process is gone, and a grace period would only delay the failover.
 */
import type { NodeId } from '../../common/ids.ts'
import type { DisconnectCause, Peers } from '../rpc/types.ts'

/** An exiting process may close its listener last, which resets the first attempts instead of refusing them. */
const maxAttempts = 3

/** The attempts to reconnect that follow the loss of a connection. */
export class ExitProbes {
  readonly #peers: Pick<Peers, 'connect'>
  readonly #addressOf: (nodeId: NodeId) => string | undefined
  readonly #attemptsLeft = new Map<NodeId, number>()

  constructor(peers: Pick<Peers, 'connect'>, addressOf: (nodeId: NodeId) => string | undefined) {
    this.#peers = peers
    this.#addressOf = addressOf
  }

  connected(nodeId: NodeId): void {
    this.#attemptsLeft.set(nodeId, maxAttempts)
  }

  /** Handles a closed connection or a failed attempt. A node that was never connected may still be starting. */
  disconnected(nodeId: NodeId, cause: DisconnectCause): 'exited' | 'unknown' {
    const left = this.#attemptsLeft.get(nodeId)
    if (left === undefined) return 'unknown'
    this.#attemptsLeft.delete(nodeId)
    if (cause === 'portClosed') return 'exited'
    const address = this.#addressOf(nodeId)
    if (left > 0 && address !== undefined) {
      this.#attemptsLeft.set(nodeId, left - 1)
      this.#peers.connect({ nodeId, address })
    }
    return 'unknown'
  }
}
