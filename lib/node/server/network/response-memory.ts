/** Accounts for the memory of a connection's responses, from before their records are read until they are sent. */
import { MemoryAccount, type MemoryHolder, type MemoryPool } from '../../../io/memory-pool.ts'
import type { ReadMemory } from '../../broker/fetch/read-memory.ts'

/** A read gets at most this fraction of the free memory, so responses become smaller before any of them must wait. */
const freeShare = 1 / 8
const minGrantBytes = 256 << 10
/** The largest fraction of the pool that is reserved for a batch of unknown size. */
const batchShare = 1 / 4

/** The responses of one connection, which handles one request for records at a time. */
export class ResponseMemory implements ReadMemory {
  readonly #pool: MemoryPool
  readonly #account: MemoryAccount
  #reservedBytes = 0
  #unsentBytes = 0

  constructor(pool: MemoryPool, holder: MemoryHolder) {
    this.#pool = pool
    this.#account = new MemoryAccount(holder)
  }

  /** Whether the client must read its responses before another request starts. */
  get isBacklogged(): boolean {
    return this.#unsentBytes > 0 && !this.#pool.hasRoom
  }

  get reservedBytes(): number {
    return this.#reservedBytes
  }

  reserve(wantedBytes: number, batchBytes = wantedBytes): number | Promise<number> {
    this.release()
    if (this.#pool.hasRoom) return this.#grant(wantedBytes, batchBytes)
    // HTTP readers ask for little. They have already waited for memory once, and hold it while they wait here.
    const queue = wantedBytes < minGrantBytes ? 'express' : 'normal'
    return new Promise((resolve) =>
      this.#pool.wait(this.#account, () => resolve(this.#grant(wantedBytes, batchBytes)), queue),
    )
  }

  /** Ends the reservation. A pending `reserve` never resolves. */
  release(): void {
    if (this.#pool.waitingCount > 0) this.#pool.cancel(this.#account)
    this.#reservedBytes = 0
    this.#pool.set(this.#account, this.#unsentBytes)
  }

  /** Sets the size of the responses that the operating system has not accepted yet. */
  setUnsent(bytes: number): void {
    this.#unsentBytes = bytes
    this.#pool.set(this.#account, this.#reservedBytes + bytes)
  }

  #grant(wantedBytes: number, batchBytes: number): number {
    const { limitBytes, usedBytes } = this.#pool
    const bytes = Math.min(wantedBytes, Math.max(minGrantBytes, Math.floor((limitBytes - usedBytes) * freeShare)))
    this.#reservedBytes = Math.max(bytes, Math.min(batchBytes, Math.floor(limitBytes * batchShare)))
    this.#pool.set(this.#account, this.#reservedBytes + this.#unsentBytes)
    return bytes
  }
}
