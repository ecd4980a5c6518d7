/** The sending side of a connection with another node. */
import type { Socket } from 'node:net'
import { forfeit, releaseAll } from '../../common/buffer-pool.ts'
import type { NodeId } from '../../common/ids.ts'
import { writePieces } from '../../io/socket-writes.ts'
import type { PeerDeps } from './deps.ts'
import { FaultLine } from './fault-line.ts'
import type { KeepAlive } from './keep-alive.ts'
import type { StreamLink } from './types.ts'

const noneHeld: readonly Uint8Array[] = []

/** Writes encoded frames to a socket, in order, and subject to injected faults. */
export class FrameSender implements StreamLink {
  /** The node at the other end, as far as it is known. */
  recipient: NodeId | undefined
  isEnded = false
  readonly #socket: Socket
  readonly #keepAlive: KeepAlive
  readonly #line: FaultLine
  /** The size of the frames that an injected fault is delaying. */
  #delayedBytes = 0
  #corked = false

  constructor(socket: Socket, keepAlive: KeepAlive, { faults, clock }: PeerDeps) {
    this.#socket = socket
    this.#keepAlive = keepAlive
    this.#line = new FaultLine(faults, 'outgoing', clock)
  }

  get unsentBytes(): number {
    return this.#socket.writableLength + this.#delayedBytes
  }

  /** Sends frames immediately. */
  sendFrames(pieces: readonly Uint8Array[], held: readonly Uint8Array[] = noneHeld): void {
    if (this.isEnded || this.#line.isClear) return this.#writeNow(pieces, held)
    // An injected fault may drop the frames, or delay them beyond the end of the node.
    held.forEach(forfeit)
    this.#pass(pieces, () => this.#writeNow(pieces, noneHeld))
  }

  /** Sends a frame at the end of this turn of the event loop, in one system call with the other frames of the turn. */
  sendSoon(pieces: readonly Uint8Array[]): void {
    if (this.#line.isClear) this.#writeCorked(pieces)
    else this.#pass(pieces, () => this.#writeCorked(pieces))
  }

  #pass(pieces: readonly Uint8Array[], write: () => void): void {
    const bytes = pieces.reduce((sum, { length }) => sum + length, 0)
    this.#delayedBytes += bytes
    const isAccepted = this.#line.pass(this.recipient, () => {
      this.#delayedBytes -= bytes
      write()
    })
    if (!isAccepted) this.#delayedBytes -= bytes
  }

  #writeNow(pieces: readonly Uint8Array[], held: readonly Uint8Array[]): void {
    if (this.isEnded) return releaseAll(held)
    this.#keepAlive.sent()
    writePieces(this.#socket, pieces, held)
  }

  #writeCorked(pieces: readonly Uint8Array[]): void {
    if (this.isEnded) return
    if (!this.#corked) {
      this.#corked = true
      this.#keepAlive.sent()
      this.#socket.cork()
      setImmediate(() => {
        this.#corked = false
        this.#socket.uncork()
      })
    }
    for (const piece of pieces) this.#socket.write(piece)
  }
}
