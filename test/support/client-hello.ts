import { Duplex } from 'node:stream'
import { connect } from 'node:tls'

/** Returns a TLS ClientHello message, for connections that never complete the handshake. */
export function clientHello(): Promise<Buffer> {
  return new Promise((resolve) => {
    const socket = new Duplex({ read: () => undefined, write: (chunk: Buffer) => resolve(chunk) })
    connect({ socket }).on('error', () => undefined)
  })
}
