/**
 * A minimal connection for tests and benchmarks. It sends lib/protocol frames directly over a socket, and matches
 * responses to requests in order.
 */
import { connect, type Socket } from 'node:net'
import { FrameSplitter } from '../../lib/common/frame-splitter.ts'
import { encodeRequest } from '../../lib/protocol/frames.ts'
import type { ApiSchema, RequestInput, ResponseOf } from '../../lib/protocol/schema.ts'
import { decodeKnown } from './response-errors.ts'

interface Waiting {
  readonly resolve: (frame: Buffer) => void
  readonly reject: (error: Error) => void
}

/** Pipelined requests over one socket. */
export class Wire {
  readonly socket: Socket
  readonly #splitter = new FrameSplitter(256 * 1024 * 1024)
  readonly #waiting: Waiting[] = []
  #correlationId = 0
  #broken: Error | undefined
  /** Resolves when either side has closed the socket. */
  readonly closed: Promise<void>

  constructor(socket: Socket) {
    this.socket = socket
    socket.setNoDelay(true)
    socket.on('data', (chunk: Buffer) => this.#take(chunk))
    socket.on('error', (error) => this.#fail(error))
    this.closed = new Promise((resolve) => {
      socket.once('close', () => {
        this.#fail(new Error('connection closed'))
        resolve()
      })
    })
  }

  /** Connects to a local port, from the source address `from` if given. Rejects with the socket's error. */
  static open(port: number, host = '127.0.0.1', from?: string): Promise<Wire> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host, port, ...(from === undefined ? {} : { localAddress: from }) })
      socket.once('error', reject)
      socket.once('connect', () => {
        socket.off('error', reject)
        resolve(new Wire(socket))
      })
    })
  }

  /** Number of requests that are waiting for a response. */
  get inFlight(): number {
    return this.#waiting.length
  }

  /** Sends a request and resolves with the decoded response. Rejects if the connection closes first. */
  async request<A extends ApiSchema>(api: A, version: number, value: RequestInput<A>): Promise<ResponseOf<A>> {
    return decodeKnown(api, version, await this.requestFrame(this.encode(api, version, value)))
  }

  /** Encodes a request with the next correlation id, and returns the buffers of its frame. */
  encode<A extends ApiSchema>(api: A, version: number, value: RequestInput<A>): Buffer[] {
    return encodeRequest(api, version, this.#correlationId++, 'samsa-test', value)
  }

  /** Sends an encoded request, and resolves with the response frame. */
  requestFrame(pieces: readonly Buffer[]): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (this.#broken !== undefined) {
        reject(this.#broken)
        return
      }
      this.#waiting.push({ resolve, reject })
      this.sendRaw(pieces)
    })
  }

  /** Sends arbitrary bytes, without waiting for a response. */
  sendRaw(pieces: readonly Buffer[]): void {
    this.socket.cork()
    for (const piece of pieces) this.socket.write(piece)
    this.socket.uncork()
  }

  /** Closes the connection immediately. */
  close(): void {
    this.socket.destroy()
  }

  #take(chunk: Buffer): void {
    for (const frame of this.#splitter.push(chunk)) this.#waiting.shift()?.resolve(frame)
  }

  #fail(error: Error): void {
    this.#broken ??= error
    for (const waiting of this.#waiting.splice(0)) waiting.reject(error)
  }
}
