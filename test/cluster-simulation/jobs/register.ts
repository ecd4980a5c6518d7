/** A model of one value that a single client writes, where the outcome of some writes is unknown. */

/** Values are numbers, and each is written once. */
export class Register {
  readonly name: string
  /** The last write that was acknowledged. */
  #value: number | undefined
  /** Writes that may take effect at any time, also later: without an answer, or sent more than once. */
  readonly #late = new Set<number>()
  #next = 1

  constructor(name: string) {
    this.name = name
  }

  /** Writes the next value. `send` returns how often it was sent; 1 if the cluster notices repetitions. */
  async write(send: (value: number) => Promise<number>): Promise<void> {
    const value = this.#next++
    this.#late.add(value)
    if ((await send(value)) === 1) this.#late.delete(value)
    this.#value = value
  }

  /**
   * What is wrong with a value that was read; undefined if it is right. An outdated node may not know the last writes.
   */
  problemWith(read: number | undefined, isOutdated: boolean): string | undefined {
    if (read === this.#value || (read !== undefined && this.#late.has(read))) return undefined
    if (isOutdated && (read ?? 0) < (this.#value ?? 0)) return undefined
    return `${this.name} is ${read}, but ${this.#value} was acknowledged last`
  }
}
