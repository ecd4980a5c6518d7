/** A connection within one process. */
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'

class MemorySocket extends Duplex {
  readonly remoteAddress = '127.0.0.1'
  bytesWritten = 0
  other: MemorySocket | undefined
  /** Completes the other end's write once this end has room again. */
  #resume: (() => void) | undefined

  override _writev(chunks: { chunk: Buffer }[], done: () => void): void {
    // The bytes are copied, because the writer may reuse its buffers.
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk))
    this.bytesWritten += bytes.length
    setImmediate(() => {
      const { other } = this
      if (other === undefined || other.destroyed || other.push(bytes)) done()
      else other.#resume = done
    })
  }

  override _read(): void {
    const resume = this.#resume
    this.#resume = undefined
    resume?.()
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    setImmediate(() => this.other?.destroy())
    done(error)
  }

  setNoDelay(): this {
    return this
  }

  setKeepAlive(): this {
    return this
  }
}

/** Returns two connected streams with the parts of a socket that Kafka connections use. They cannot be half-closed. */
export function socketPair(): readonly [Socket, Socket] {
  const [one, other] = [new MemorySocket(), new MemorySocket()]
  one.other = other
  other.other = one
  // The code that uses a socket's handle already falls back to its stream if there is none.
  return [one, other] as unknown as [Socket, Socket]
}
