/** A TLS connection's slot in `max.connections`. */
import type { Socket } from 'node:net'
import type { Millis } from '../../../common/ids.ts'
import type { AdmittedConnection } from './connection-quotas.ts'

/** Holds one slot from the start of the handshake until the connection closes. */
export class TlsConnectionSlot implements AdmittedConnection {
  readonly #socket: Socket
  readonly #startedAt: Millis
  /** The connection, which is set once the handshake has completed. */
  connection: AdmittedConnection | undefined

  constructor(socket: Socket, startedAt: Millis) {
    this.#socket = socket
    this.#startedAt = startedAt
  }

  get remoteAddress(): string {
    return this.#socket.remoteAddress ?? '?'
  }

  get idleSince(): Millis | undefined {
    return this.connection === undefined ? this.#startedAt : this.connection.idleSince
  }

  abortWaits(): void {
    this.connection?.abortWaits()
  }

  end(): void {
    if (this.connection === undefined) this.#socket.destroy()
    else this.connection.end()
  }

  destroy(): void {
    this.#socket.destroy()
  }
}
