/**
 * Limits the memory of all requests that a node has received but not yet responded to. Connections stop reading at the
 * limit. If no request is being processed, no memory would be released soon, so one connection may exceed the limit to
 * complete its current frame (as in KIP-72).
 */

/** A connection that reads frames. */
export interface FrameReader {
  /** The memory that an incomplete frame holds. */
  readonly partialBytes: number
  resumeReading(): void
}

/** The fraction of the limit up to which buffers may be allocated for bytes that have not arrived yet. */
const preallocationShare = 0.25

/** Tracks the memory that a node's requests use, in bytes. */
export class RequestMemory {
  readonly #limit: number
  #held = 0
  /** The number of complete requests without a response, excluding parked ones. */
  #processing = 0
  readonly #blocked = new Set<FrameReader>()
  #exempt: FrameReader | undefined

  constructor(limitBytes: number) {
    this.#limit = limitBytes
  }

  /** Bytes held by requests. */
  get heldBytes(): number {
    return this.#held
  }

  /**
   * Whether a frame may get its buffer in advance, which saves copying. Clients that stall in the middle of their
   * requests could otherwise use up the limit with a few bytes each, and block all other clients.
   */
  mayPreallocate(bytes: number): boolean {
    return this.#held + bytes <= this.#limit * preallocationShare
  }

  /** Counts the growth of an incomplete frame. */
  hold(bytes: number): void {
    this.#held += bytes
  }

  /**
   * Marks a request as being processed, until `finish`. Called when its frame is complete or it is no longer parked.
   * `bytes` is the memory of the request that is not counted yet.
   */
  begin(bytes = 0): void {
    this.#held += bytes
    this.#processing++
  }

  /**
   * Parks a request that waits for other clients, until `begin`. Its bytes still count, but will not be released soon.
   */
  park(): void {
    this.#processing--
    this.#resumeReaders()
  }

  /** Releases the bytes of a completed request. */
  finish(bytes: number): void {
    this.#processing--
    this.#held -= bytes
    if (this.#blocked.size > 0) this.#resumeReaders()
  }

  /** Whether `reader` may continue reading; if not, its `resumeReading` is called later. */
  admits(reader: FrameReader): boolean {
    if (this.#held <= this.#limit || this.#exempt === reader) return true
    this.#blocked.add(reader)
    this.#resumeReaders()
    return !this.#blocked.has(reader)
  }

  /** Releases the `bytes` of a closed connection's incomplete frame. */
  forget(reader: FrameReader, bytes: number): void {
    this.#held -= bytes
    this.#blocked.delete(reader)
    if (this.#exempt === reader) this.#exempt = undefined
    this.#resumeReaders()
  }

  #resumeReaders(): void {
    if (this.#blocked.size === 0) return
    if (this.#held <= this.#limit) {
      this.#exempt = undefined
      const resumed = [...this.#blocked]
      this.#blocked.clear()
      for (const reader of resumed) reader.resumeReading()
      return
    }
    if (this.#processing > 0 || (this.#exempt !== undefined && this.#exempt.partialBytes > 0)) return
    const [next] = this.#blocked
    if (next === undefined) return
    this.#blocked.delete(next)
    this.#exempt = next
    next.resumeReading()
  }
}
