/**
 * A buffer pool for large reads. A buffer is reused as soon as its contents have been sent. Without the pool, every
 * read would allocate new pages and increase garbage collection.
 */
/** Only buffers within this size range are pooled. */
const smallestBytes = 64 << 10
const largestBytes = 8 << 20

interface Loan {
  readonly owner: ReusableMemory
  readonly memory: Buffer
  /** The range of the buffer that has not been sent yet. */
  from: number
  readonly to: number
}

/** Buffers that are in use, keyed by their ArrayBuffer. A buffer that is never sent is simply garbage collected. */
const loans = new WeakMap<ArrayBufferLike, Loan>()

/** The buffer pool of one store. */
export class ReusableMemory {
  /** Free buffers, keyed by size. They are held weakly so that an idle node releases them. */
  readonly #free = new Map<number, WeakRef<Buffer>[]>()

  /** Returns an uninitialized buffer, which is reused once all of it has been passed to `sent`. */
  take(bytes: number): Buffer {
    if (bytes < smallestBytes || bytes > largestBytes) return Buffer.allocUnsafeSlow(bytes)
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

/** Returns whether `bytes` is part of a pooled buffer, which is overwritten after `sent`. */
export function isReusable(bytes: Buffer): boolean {
  return loans.has(bytes.buffer)
}

/**
 * Marks bytes as sent and no longer in use. A buffer is reused only if its parts are sent exactly once and in order.
 */
export function sent(bytes: Buffer): void {
  const loan = loans.get(bytes.buffer)
  if (loan === undefined) return
  const isNext = bytes.byteOffset === loan.from
  loan.from += bytes.length
  if (isNext && loan.from < loan.to) return
  loans.delete(bytes.buffer)
  if (isNext) loan.owner.giveBack(loan.memory)
}
