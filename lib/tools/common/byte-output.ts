/** Buffers the records that a tool writes to stdout or to a file. */

/** An output buffer that is either flushed to stdout or drained with `take`. */
export class ByteOutput {
  #buffer = Buffer.allocUnsafe(256 * 1024)
  #length = 0

  /** Appends bytes. Returns false if the caller should `flush`. */
  write(data: Uint8Array): boolean {
    if (this.#length + data.length > this.#buffer.length) this.#grow(data.length)
    this.#buffer.set(data, this.#length)
    this.#length += data.length
    return this.#length < 128 * 1024
  }

  /** Appends a string as UTF-8. Returns false if the caller should `flush`. */
  text(text: string): boolean {
    const size = 3 * text.length
    if (this.#length + size > this.#buffer.length) this.#grow(size)
    this.#length += this.#buffer.write(text, this.#length)
    return this.#length < 128 * 1024
  }

  /** Writes the buffer to stdout, and waits while the reader is slow. */
  async flush(): Promise<void> {
    if (this.#length === 0 || process.stdout.write(this.take())) return
    await new Promise<void>((resolve) => process.stdout.once('drain', resolve))
  }

  /** Returns the buffered bytes and empties the buffer. */
  take(): Buffer {
    const full = this.#buffer.subarray(0, this.#length)
    this.#length = 0
    // Copying a small amount is cheaper than allocating a new buffer.
    if (full.length < 16 * 1024) return Buffer.from(full)
    this.#buffer = Buffer.allocUnsafe(256 * 1024)
    return full
  }

  #grow(more: number): void {
    const larger = Buffer.allocUnsafe(Math.max(2 * this.#buffer.length, this.#length + more))
    this.#buffer.copy(larger, 0, 0, this.#length)
    this.#buffer = larger
  }
}
