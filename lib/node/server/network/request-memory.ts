/**
 * Limits the memory of the requests that a node has received but not yet responded to. A large request reserves its
 * whole size before it is read, so it never depends on another connection to complete. Small requests, such as
 * heartbeats, never wait for memory.
 */
import { heldBytesOf } from '../../../common/buffer-pool.ts'
import { FrameSplitter } from '../../../common/frame-splitter.ts'
import { MemoryAccount, type MemoryHolder, MemoryPool } from '../../../io/memory-pool.ts'

/** A connection may hold this much in complete requests, and in an incomplete one, without using the pool. */
const allowanceBytes = 16 << 10
/** The fraction of the pool that requests may reserve before their clients have sent `allowanceBytes` of them. */
const preallocationShare = 0.25
/** One connection for each this many bytes of the pool may use long reads, whose data arrives unreserved. */
const bytesPerLongReader = 4 << 20

/** The pool for the requests of all connections. */
export class RequestMemory extends MemoryPool {
  /** The memory that requests have allocated, including the allowances of the connections. */
  heldBytes = 0
  longReaders = 0
}

/** Splits the input of one connection into requests, and accounts for their memory. */
export class RequestReader {
  readonly splitter: FrameSplitter
  /** The memory of the complete requests. */
  heldBytes = 0
  receivedBytes = 0
  readonly #pool: RequestMemory
  readonly #account: MemoryAccount
  readonly #take: (frame: Buffer) => void
  readonly #resume: () => void
  /** The reservation for the incomplete request. */
  #reservedBytes = 0
  /** This connection's part of the pool's `heldBytes`. */
  #reportedBytes = 0

  /** `take` receives each request, which must later be passed to `finish`. `resume` is called after a wait. */
  constructor(
    pool: RequestMemory,
    maxFrameBytes: number,
    holder: MemoryHolder,
    take: (frame: Buffer) => void,
    resume: () => void,
  ) {
    this.#pool = pool
    this.#account = new MemoryAccount(holder)
    this.#take = take
    this.#resume = resume
    this.splitter = new FrameSplitter(maxFrameBytes, this.#tryReserve.bind(this))
    this.splitter.mayReadLong = false
  }

  /** Handles a read, and returns false if it has only filled a part of the reserved memory. Throws BadFrameError. */
  receive(chunk: Buffer, length: number): boolean {
    this.receivedBytes += length
    // TLS delivers each record separately, and librdkafka sends hundreds of records for each megabyte.
    if (this.#reservedBytes > 0 && this.splitter.extend(chunk, length)) return false
    try {
      this.splitter.split(chunk, this.#complete, length)
    } finally {
      this.#update()
    }
    const { splitter } = this
    const pool = this.#pool
    if (splitter.mayReadLong) pool.longReaders--
    splitter.mayReadLong = splitter.wasLarge && pool.hasRoom && pool.longReaders * bytesPerLongReader < pool.limitBytes
    if (splitter.mayReadLong) pool.longReaders++
    return true
  }

  /** Whether the connection may read. If not, it must ask again after `finish` or `resume`. */
  mayRead(): boolean {
    if (this.#reservedBytes > 0) return true
    const { expectedBytes, pendingBytes } = this.splitter
    if (pendingBytes < allowanceBytes) return this.heldBytes <= allowanceBytes || this.#pool.hasRoom
    if (this.#tryReserve(expectedBytes, pendingBytes)) return true
    this.#pool.wait(this.#account, () => {
      this.#reservedBytes = this.splitter.expectedBytes
      this.#update()
      this.#resume()
    })
    return false
  }

  /** Releases the memory of a request. */
  finish(frame: Buffer): void {
    this.heldBytes -= heldBytesOf(frame)
    this.#update()
  }

  /** Releases the incomplete request of a closed connection. */
  close(): void {
    if (this.splitter.mayReadLong) this.#pool.longReaders--
    this.splitter.close()
    this.#pool.cancel(this.#account)
    this.#reservedBytes = 0
    this.#update()
  }

  #tryReserve(frameBytes: number, arrivedBytes: number): boolean {
    if (this.#reservedBytes > 0 || frameBytes <= allowanceBytes) return true
    const { hasRoom, usedBytes, limitBytes } = this.#pool
    if (!hasRoom || (arrivedBytes < allowanceBytes && usedBytes + frameBytes > limitBytes * preallocationShare))
      return false
    this.#reservedBytes = frameBytes
    this.#update()
    return true
  }

  readonly #complete = (frame: Buffer): void => {
    this.heldBytes += heldBytesOf(frame)
    this.#reservedBytes = 0
    this.#take(frame)
  }

  #update(): void {
    const allocatedBytes = this.heldBytes + this.splitter.heldBytes
    this.#pool.heldBytes += allocatedBytes - this.#reportedBytes
    this.#reportedBytes = allocatedBytes
    this.#pool.set(this.#account, this.#reservedBytes + (this.heldBytes > allowanceBytes ? this.heldBytes : 0))
  }
}
