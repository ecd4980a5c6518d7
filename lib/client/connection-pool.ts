/** The connections of a client, one for each address and purpose. */
import { setMaxListeners } from 'node:events'
import { type Address, formatAddress } from '../common/address.ts'
import { Connection, type ConnectionOptions } from './connection.ts'
import type { ClientDeps } from './deps.ts'
import { ClientError } from './errors.ts'

/** Opens connections on demand, and replaces those that have closed. The caller must close it. */
export class ConnectionPool {
  readonly #options: ConnectionOptions
  readonly #deps: ClientDeps
  /** Connections keyed by purpose and address, including pending and closed ones. */
  readonly #connections = new Map<string, Promise<Connection>>()
  readonly #open = new Map<string, Connection>()
  readonly #ended = new AbortController()
  /** The address of the first connection that was opened. */
  firstResponder: string | undefined

  constructor(options: ConnectionOptions, deps: ClientDeps) {
    this.#options = options
    this.#deps = deps
    // Disable the listener leak warning, because every connection adds a listener to this signal.
    setMaxListeners(0, this.#ended.signal)
  }

  get isClosed(): boolean {
    return this.#ended.signal.aborted
  }

  /** The addresses of the connections that have closed, in the order in which they were opened. */
  get closedAddresses(): readonly string[] {
    return [...this.#open.values()].flatMap(({ isOpen, address }) => (isOpen ? [] : address))
  }

  /** Returns the connection that was last opened, which may have closed since then. */
  opened(address: string, purpose: string): Connection | undefined {
    return this.#open.get(`${purpose} ${address}`)
  }

  /** Closes all connections; pending requests fail. */
  close(): void {
    this.#ended.abort()
    this.#connections.clear()
    this.#open.clear()
  }

  /** Returns an open connection. Throws ClientError and ResponseError. */
  async connect(address: Address, purpose: string): Promise<Connection> {
    const key = `${purpose} ${formatAddress(address)}`
    const existing = this.#connections.get(key)
    if (existing !== undefined) {
      const connection = await existing
      if (connection.isOpen) return connection
      // A connection that has exceeded the idle limit is not `isOpen`, but its socket must still be closed.
      connection.close()
      if (this.#connections.get(key) === existing) this.#removeConnection(key)
      return this.connect(address, purpose)
    }
    if (this.isClosed) throw new ClientError('stopped', 'The client is closed.')
    const opening = Connection.open(address, this.#deps, this.#options, this.#ended.signal)
    this.#connections.set(key, opening)
    try {
      const connection = await opening
      if (this.isClosed) connection.close()
      this.#open.set(key, connection)
      this.firstResponder ??= connection.address
      return connection
    } catch (error) {
      if (this.#connections.get(key) === opening) this.#removeConnection(key)
      throw error
    }
  }

  #removeConnection(key: string): void {
    this.#connections.delete(key)
    this.#open.delete(key)
  }
}
