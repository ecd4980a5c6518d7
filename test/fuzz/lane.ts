/**
 * A fuzzing connection that reconnects as needed. Each mutated frame is followed by a valid one, whose response shows
 * that the node has finished processing the first.
 */
import { connect, type Socket } from 'node:net'
import { FrameSplitter } from '../../lib/common/frame-splitter.ts'
import { correlationIdOf, encodeRequest } from '../../lib/protocol/frames.ts'
import { apiVersions } from '../../lib/protocol/schemas/18-api-versions.ts'
import type { Mutated } from './mutate.ts'

/** The result of sending a frame: the node responded, closed the connection, or did not respond in time. */
export type Outcome = 'answered' | 'closed' | 'stalled'

/** Sends frames sequentially, and waits for the outcome of each write. */
export class Lane {
  readonly #port: number
  readonly #timeoutMs: number
  #socket: Socket | undefined
  #splitter = new FrameSplitter(128 * 1024 * 1024)
  #marker = 0
  #settle: ((outcome: Outcome) => void) | undefined

  /** `timeoutMs` limits the wait for each frame, since a mutation can set a request's own timeout to weeks. */
  constructor(port: number, timeoutMs = 250) {
    this.#port = port
    this.#timeoutMs = timeoutMs
  }

  /** Sends frames in one write and waits for the outcome. Throws if the node does not accept connections. */
  async send(frames: readonly Mutated[]): Promise<Outcome> {
    const socket = this.#socket ?? (await this.#open())
    const hasWrongLength = frames.some((frame) => frame.hasWrongLength)
    this.#marker = (this.#marker + 1) & 0x0fffffff
    const marker = Buffer.concat(encodeRequest(apiVersions, 0, 0x40000000 + this.#marker, 'fuzz', {}))
    const outcome = await new Promise<Outcome>((resolve) => {
      const timer = setTimeout(() => resolve('stalled'), this.#timeoutMs)
      this.#settle = (settled) => {
        clearTimeout(timer)
        resolve(settled)
      }
      socket.write(Buffer.concat([...frames.map((frame) => frame.bytes), marker]))
      // The node may be waiting for the rest of a frame whose length prefix is too large.
      if (hasWrongLength) socket.end()
    })
    this.#settle = undefined
    if (outcome !== 'answered' || hasWrongLength) this.close()
    return outcome
  }

  /** Resets the connection, so that its port does not linger in TIME_WAIT. */
  close(): void {
    this.#socket?.resetAndDestroy()
    this.#socket = undefined
  }

  #open(): Promise<Socket> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: '127.0.0.1', port: this.#port, noDelay: true })
      this.#splitter = new FrameSplitter(128 * 1024 * 1024)
      socket.once('connect', () => {
        this.#socket = socket
        resolve(socket)
      })
      socket.on('error', reject)
      socket.on('close', () => {
        if (this.#socket !== socket) return
        this.#socket = undefined
        this.#settle?.('closed')
      })
      socket.on('data', (chunk: Buffer) => {
        if (this.#socket !== socket) return
        for (const frame of this.#splitter.push(chunk))
          if (correlationIdOf(frame) === 0x40000000 + this.#marker) this.#settle?.('answered')
      })
    })
  }
}
