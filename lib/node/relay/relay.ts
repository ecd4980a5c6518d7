/** Sends requests from a broker without a lease to a peer that has one. */
import type { Millis, NodeId } from '../../common/ids.ts'
import { markReached } from '../../common/mark.ts'
import { Semaphore } from '../../io/concurrency.ts'
import type { AskNode } from '../broker/transactions/transaction-coordinator-service.ts'
import type { Detour } from '../quorum/detours.ts'
import { PeerError, type PeerIdentity } from '../rpc/types.ts'
import type { RelayRequest } from '../server/network/dispatch.ts'
import { maxInFlight, requestCodec, responseCodec } from './relay-codec.ts'

/** The default timeout of admin clients. A hung peer is noticed sooner, because its connection closes. */
const timeoutMs: Millis = 60_000

/** The sender of one broker's relayed requests. */
export class Relay {
  readonly #self: PeerIdentity
  readonly #askNode: AskNode
  /** Each client connection has at most one request in this queue. */
  readonly #slots = new Semaphore(maxInFlight)

  constructor(self: PeerIdentity, askNode: AskNode) {
    this.#self = self
    this.#askNode = askNode
  }

  /** Returns a function that lets `peer` respond to a client. */
  forClients(peer: NodeId): RelayRequest {
    return (frame, connection) =>
      this.#slots.run(async () => {
        const { principal, host, listener, remote, signal, provisional, isStoredUser, login } = connection
        if (signal.aborted || connection.isAbandoned?.() === true) return 'close'
        markReached('a broker relays a request', peer)
        const client = { principal, host, listener, remote, credentialVersion: provisional?.credentialVersion }
        const header = requestCodec.encode({
          origin: { kind: 'client', ...client, isStoredUser, loginOffset: login?.confirmedAt() },
        })
        try {
          const response = await this.#askNode(peer, { header, attachments: [Buffer.from(frame)] }, timeoutMs)
          const { pauseMs } = responseCodec.decode(response.header)
          if (pauseMs > 0) connection.pause(pauseMs)
          return [Buffer.concat(response.attachments)]
        } catch (error) {
          // The outcome is unknown, as if the client's own broker had failed.
          if (error instanceof PeerError) return 'close'
          throw error
        }
      })
  }

  /** Returns a function that reaches the active controller through `peer`. */
  forChanges(peer: NodeId): Detour {
    return async (request, limitMs) => {
      const origin = { kind: 'change', ...this.#self, timeoutMs: Math.ceil(limitMs), isLastHop: false } as const
      const payload = { header: requestCodec.encode({ origin }), attachments: [request] }
      return Buffer.concat((await this.#askNode(peer, payload, limitMs)).attachments)
    }
  }
}
