/** Serves a Hono app on connections that another module accepts. */
import { createServer, type Server } from 'node:http'
import type { Socket } from 'node:net'
import { getRequestListener, type HttpBindings } from '@hono/node-server'
import type { Hono } from 'hono'
import { MemoryPool } from '../../io/memory-pool.ts'
import type { Turns } from '../../io/turns.ts'
import { standaloneMemory } from './budget.ts'
import type { HttpDeps } from './types.ts'

/** Limits that protect the server from slow or oversized requests. */
const defaultLimits = {
  /** The timeout for receiving a request's headers. `requestTimeout` covers the whole request. */
  headersTimeout: 10_000,
  requestTimeout: 60_000,
  connectionsCheckingInterval: 5000,
  /** The maximum size of the headers in bytes. */
  maxHeaderSize: 16 * 1024,
}

const unreadTimeoutMs = 600_000

/** The bindings that the app receives with each request. */
export interface AppBindings extends HttpBindings {
  readonly memory: MemoryPool
  /** The memory for parsed bodies. In one pool, requests that hold their bytes would wait for each other forever. */
  readonly parsedMemory: MemoryPool
  readonly turns: Turns | undefined
  /** Marks the client as authorized, so that its connection is not evicted to make room for new ones. */
  readonly admit: () => void
}

/** An HTTP server without a listening socket. The caller must close it. */
export class AppServer {
  readonly #server: Server
  readonly #admitted = new WeakMap<Socket, () => void>()

  /** With `requiresAuthentication`, the app calls `admit` after authentication. Otherwise every request is admitted. */
  constructor(
    app: Pick<Hono, 'fetch'>,
    deps: Pick<HttpDeps, 'clock' | 'memory' | 'turns'>,
    requiresAuthentication = false,
    limits: Partial<typeof defaultLimits> = {},
  ) {
    const { memory = standaloneMemory(deps.clock), turns } = deps
    const parsedMemory = new MemoryPool(memory.limitBytes, deps.clock)
    const bindings = ({ incoming, outgoing }: HttpBindings): AppBindings => {
      const admit = (): void => this.#admitted.get(incoming.socket)?.()
      if (!requiresAuthentication) admit()
      return { incoming, outgoing, memory, parsedMemory, turns, admit }
    }
    const handle = getRequestListener((request, env) => app.fetch(request, bindings(env as HttpBindings)), {
      overrideGlobalObjects: false,
    })
    this.#server = createServer({ ...defaultLimits, ...limits }, (request, response) => {
      // A stream may be idle for any time, but a client that stops reading must not keep its connection forever.
      response.setTimeout(unreadTimeoutMs, () => response.writableLength > 0 && response.destroy())
      // The app reports and logs its own errors. An error gets here only if it could not send a response.
      Promise.resolve(handle(request, response)).catch(() => response.destroy())
    })
    // Node.js enforces the timeouts only after this event, which is never emitted without a listening socket.
    this.#server.emit('listening')
  }

  /** Serves a connection. `admitted` is called for each request that is admitted. */
  accept(socket: Socket, admitted: () => void): void {
    this.#admitted.set(socket, admitted)
    this.#server.emit('connection', socket)
  }

  close(): void {
    this.#server.close()
    this.#server.closeAllConnections()
  }
}
