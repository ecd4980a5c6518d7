/** A compact, growable array of numbers, because a run has millions of records. */

/** An array whose unset entries read as `absent`. */
export class NumberColumn {
  readonly #absent: number
  #values: Float64Array
  #length = 0

  constructor(absent: number) {
    this.#absent = absent
    this.#values = new Float64Array(1024).fill(absent)
  }

  /** The highest index that was set, plus one. */
  get length(): number {
    return this.#length
  }

  get(index: number): number {
    return this.#values[index] ?? this.#absent
  }

  set(index: number, value: number): void {
    if (index >= this.#values.length) this.#grow(index + 1)
    this.#values[index] = value
    if (index >= this.#length) this.#length = index + 1
  }

  #grow(minLength: number): void {
    const larger = new Float64Array(Math.max(minLength, 2 * this.#values.length)).fill(this.#absent)
    larger.set(this.#values)
    this.#values = larger
  }
}
