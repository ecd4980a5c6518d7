/** Divides the file descriptors of a process, so that clients can never take those that storage needs. */

/**
 * The file descriptors reserved for the node itself: up to 74 for the index, about 65 each for the journal and the
 * segment files, and the peer connections.
 */
const ownFiles = 256
/** The fraction of the budget that each kind of HTTP socket may use. */
const httpShare = 1 / 4
/** HTTP gets this many sockets of each kind even if Kafka clients use the whole budget, so health checks still work. */
const minHttpSockets = 8

/** A connection from an HTTP client, or from the HTTP server to a broker. */
type HttpSocket = 'http_incoming' | 'http_outgoing'

/** Returns the maximum number of client connections, given the process's open file `limit`. */
export function maxClientSockets(limit: number): number {
  return Math.max(limit - ownFiles, Math.floor(limit / 4))
}

/** The sockets that a node has open for its clients. */
export class SocketBudget {
  readonly limit: number
  readonly http: Record<HttpSocket, number> = { http_incoming: 0, http_outgoing: 0 }
  /** Returns the number of Kafka connections, which the connection quotas track. */
  kafka = (): number => 0

  constructor(limit: number) {
    this.limit = limit
  }

  get isFull(): boolean {
    return this.kafka() + this.http.http_incoming + this.http.http_outgoing >= this.limit
  }

  /** Counts a socket until `release`, or returns false if the socket must not be opened. */
  take(kind: HttpSocket): boolean {
    const count = this.http[kind]
    if (count >= minHttpSockets && (this.isFull || count >= this.limit * httpShare)) return false
    this.http[kind]++
    return true
  }

  release(kind: HttpSocket): void {
    this.http[kind]--
  }
}
