/** The transport of peer connections. This file implements plain TCP, and tls-transport.ts implements TLS. */
import { connect, type Socket, type TcpNetConnectOpts } from 'node:net'
import { TLSSocket } from 'node:tls'

/** Opens outgoing sockets and prepares accepted sockets. */
export interface PeerTransport {
  /** Starts connecting. The socket can be used after the event that `readyEvent` returns. */
  connect(options: TcpNetConnectOpts): Socket
  /** Calls `ready` with the socket to use, or closes it. */
  accept(socket: Socket, ready: (socket: Socket) => void): void
  /** Called when connecting to a node at this address has failed. */
  failed(address: Pick<TcpNetConnectOpts, 'host' | 'port'>): void
  /** Closes connections that are not ready. */
  stop(): void
}

/** The plain TCP transport, for trusted networks. */
export const plainTransport: PeerTransport = {
  connect: (options) => connect(options),
  accept: (socket, ready) => ready(socket),
  failed: () => undefined,
  stop: () => undefined,
}

/** The event after which a connecting socket may send. */
export function readyEvent(socket: Socket): 'connect' | 'secureConnect' {
  return socket instanceof TLSSocket ? 'secureConnect' : 'connect'
}
