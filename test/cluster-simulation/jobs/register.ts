/** A model of one value that a single client writes, where the outcome of some writes is unknown. */

/** A register whose values are increasing numbers, each written once. */
export class Register {
  readonly name: string
  /** The last write that was acknowledged. */
  #value: number | undefined
  /** Writes that may still take effect at any later time, because they got no response or were sent more than once. */
  readonly #late = new Set<number>()
  #next = 1

  constructor(name: string) {
    this.name = name
  }

  /** Writes the next value. `send` returns the number of attempts, or 1 if the cluster deduplicates retries. */
  async write(send: (value: number) => Promise<number>): Promise<void> {
    const value = this.#next++
    this.#late.add(value)
    if ((await send(value)) === 1) this.#late.delete(value)
    this.#value = value
  }

  /**
   * Describes why a value that was read is wrong, or returns undefined if it is valid. With `isOutdated`, stale values
   * are valid too.
   */
  problemWith(read: number | undefined, isOutdated: boolean): string | undefined {
    if (read === this.#value || (read !== undefined && this.#late.has(read))) return undefined
    if (isOutdated && (read ?? 0) < (this.#value ?? 0)) return undefined
    return `${this.name} is ${read}, but ${this.#value} was acknowledged last`
  }
}
