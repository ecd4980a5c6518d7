/**
 * A TCP proxy in front of a dependency of the application. It parses no protocol: a request is the data that a client
 * sends until the server responds.
 */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { Transform } from 'node:stream'
import type { Address } from '../../common/address.ts'
import type { Phase } from '../../common/request-steps.ts'
import type { Dependency, HeldCall } from '../chaos/deps.ts'

const socketOptions = { allowHalfOpen: true, noDelay: true } as const

/** Returns whether data starts with the request line of HTTP/1. */
function isHttpRequest(data: Buffer): boolean {
  return /^[A-Z]+ \S+ HTTP\/1\.[01]\r\n/.test(data.toString('latin1', 0, 8192))
}

/** Responds with an error status. The rest of the request is read, or closing could reset the client's connection. */
function respond(client: Socket, status: number): void {
  const head = status === 429 ? '429 Too Many Requests\r\nRetry-After: 1' : `${status} Internal Server Error`
  client.unpipe().resume().end(`HTTP/1.1 ${head}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`)
}

/** A proxy that accepts connections at `address`, once `listen` is called, and forwards them to `target`. */
export class DependencyProxy implements Dependency {
  readonly #address: Address
  readonly #target: Address
  readonly #server = createServer(socketOptions, (client) => this.#accept(client))
  /** The function that cuts each open connection. */
  readonly #cuts = new Set<() => void>()
  #trap: { readonly phase: Phase; readonly onHeld: (call: HeldCall) => void } | undefined
  requests = 0
  isHttp = false

  constructor(address: Address, target: Address) {
    this.#address = address
    this.#target = target
  }

  arm(phase: Phase, onHeld: (call: HeldCall) => void): void {
    this.#trap = { phase, onHeld }
  }

  disarm(): void {
    this.#trap = undefined
  }

  async listen(): Promise<void> {
    await once(this.#server.listen(this.#address), 'listening')
  }

  async refuse(): Promise<void> {
    const closed = new Promise((resolve) => this.#server.close(resolve))
    for (const cut of this.#cuts) cut()
    await closed
  }

  #accept(client: Socket): void {
    const server = connect({ ...this.#target, ...socketOptions })
    const cut = (): void => {
      this.#cuts.delete(cut)
      client.destroy()
      server.destroy()
    }
    this.#cuts.add(cut)
    // A greeting of the server is not a response.
    let turn: Phase = 'after'
    const gate = (phase: Phase): Transform =>
      new Transform({
        transform: (chunk: Buffer, _encoding, forward) => {
          if (turn === phase) return forward(null, chunk)
          turn = phase
          if (phase === 'before') this.requests++
          this.isHttp ||= phase === 'before' && isHttpRequest(chunk)
          if (this.#trap?.phase !== phase) return forward(null, chunk)
          this.#trap.onHeld({
            release: (how) => {
              if (typeof how === 'string') return how === 'drop' ? cut() : forward(null, chunk)
              server.unpipe().destroy()
              respond(client, how)
            },
          })
        },
      })
    // Unless there is an error, wait until both sockets have closed, because the second may still have data to write.
    for (const socket of [client, server])
      socket.on('error', cut).on('close', () => client.closed && server.closed && cut())
    client.pipe(gate('before')).pipe(server)
    server.pipe(gate('after')).pipe(client)
  }
}
