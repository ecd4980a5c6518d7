/** One end of a simulated connection for the frames of replication streams. */
import { FrameSplitter } from '../../../../lib/common/frame-splitter.ts'
import type { StreamLink } from '../../../../lib/node/rpc/types.ts'

export class ModelLink implements StreamLink {
  unsentBytes = 0
  /** While true, the other node does not read. */
  isBlocked = false
  lastFrame: Buffer | undefined
  readonly #send: (frames: readonly Buffer[]) => void
  #unsent: Buffer[] = []

  constructor(send: (frames: readonly Buffer[]) => void) {
    this.#send = send
  }

  sendFrames(pieces: readonly Uint8Array[]): void {
    const bytes = Buffer.concat(pieces)
    this.#unsent.push(bytes)
    this.unsentBytes += bytes.length
    if (!this.isBlocked) this.unblock()
  }

  unblock(): void {
    const frames = new FrameSplitter(Infinity).push(Buffer.concat(this.#unsent))
    Object.assign(this, { isBlocked: false, unsentBytes: 0, lastFrame: frames.at(-1) })
    this.#unsent = []
    this.#send(frames)
  }
}
