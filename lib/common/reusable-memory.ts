/**
 * A buffer pool for large reads from the disk or from a leader. A buffer is reused as soon as its contents have been
 * sent or stored. Without the pool, every read would allocate new pages and increase garbage collection.
 */

/** Only buffers within this size range are pooled. */
const smallestBytes = 64 << 10
const largestBytes = 8 << 20

interface Loan {
  readonly owner: ReusableMemory
  readonly memory: Buffer
  /** The range of the buffer that has not been released yet. */
  from: number
  readonly to: number
}

/** Buffers that are in use, keyed by their ArrayBuffer. A buffer that is never released is simply garbage collected. */
const loans = new WeakMap<ArrayBufferLike, Loan>()

/** The buffer pool of one store or connection. */
export class ReusableMemory {
  /** Free buffers, keyed by size. They are held weakly so that an idle node releases them. */
  readonly #free = new Map<number, WeakRef<Buffer>[]>()

  /** Returns an uninitialized buffer, which is reused once all of it has been passed to `release`. */
  take(bytes: number): Buffer {
    return this.tryTake(bytes) ?? Buffer.allocUnsafeSlow(bytes)
  }

  /** Like `take`, but returns undefined if buffers of this size are not pooled. */
  tryTake(bytes: number): Buffer | undefined {
    if (bytes < smallestBytes || bytes > largestBytes) return undefined
    const size = 2 ** Math.ceil(Math.log2(bytes))
    const memory = this.#takeFree(size) ?? Buffer.allocUnsafeSlow(size)
    loans.set(memory.buffer, { owner: this, memory, from: 0, to: bytes })
    return memory.subarray(0, bytes)
  }

  #takeFree(size: number): Buffer | undefined {
    const free = this.#free.get(size)
    while (free !== undefined && free.length > 0) {
      const memory = free.pop()?.deref()
      if (memory !== undefined) return memory
    }
    return undefined
  }

  giveBack(memory: Buffer): void {
    const free = this.#free.get(memory.length)
    if (free === undefined) this.#free.set(memory.length, [new WeakRef(memory)])
    else free.push(new WeakRef(memory))
  }
}

/** Returns whether `bytes` is part of a pooled buffer, which is overwritten after `release`. */
export function isReusable(bytes: Buffer): boolean {
  return loans.has(bytes.buffer)
}

/** Returns `bytes`, or a copy if they are part of a pooled buffer. */
export function retainable(bytes: Buffer): Buffer {
  return isReusable(bytes) ? Buffer.from(bytes) : bytes
}

/** Releases the part of a pooled buffer that precedes `bytes`, such as a header that has been decoded. */
export function releaseBefore({ buffer, byteOffset }: Uint8Array): void {
  const loan = loans.get(buffer)
  if (loan?.from === 0) loan.from = byteOffset
}

/** Marks bytes as no longer in use. A buffer is reused only if its parts are released exactly once and in order. */
export function release(bytes: Buffer): void {
  const loan = loans.get(bytes.buffer)
  if (loan === undefined) return
  const isNext = bytes.byteOffset === loan.from
  loan.from += bytes.length
  if (isNext && loan.from < loan.to) return
  loans.delete(bytes.buffer)
  if (isNext) loan.owner.giveBack(loan.memory)
}
