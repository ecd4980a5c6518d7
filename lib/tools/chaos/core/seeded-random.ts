/** Reproducible random numbers. */
import { mulberry32 } from '../../../common/mulberry32.ts'

/** Random choices, drawn from a generator of unsigned 32-bit integers. */
export class RandomChoices {
  readonly next: () => number

  constructor(next: () => number) {
    this.next = next
  }

  /** Returns an integer from 0 up to, but not including, `bound`. */
  below(bound: number): number {
    return Math.floor((this.next() / 2 ** 32) * bound)
  }

  /** Returns an integer from `min` to `max`, inclusive. */
  between(min: number, max: number): number {
    return min + this.below(max - min + 1)
  }

  /** Returns true with this probability. */
  chance(probability: number): boolean {
    return this.next() < probability * 2 ** 32
  }

  /** Returns a random item of a list, which must not be empty. */
  pick<T>(values: readonly T[]): T {
    const value = values[this.below(values.length)]
    if (value === undefined) throw new RangeError('cannot pick from an empty list')
    return value
  }

  /** Returns a shuffled copy. */
  shuffled<T>(values: readonly T[]): T[] {
    const remaining = [...values]
    const result: T[] = []
    while (remaining.length > 0) result.push(...remaining.splice(this.below(remaining.length), 1))
    return result
  }
}

/** The random choices of a chaos run. */
export class SeededRandom extends RandomChoices {
  constructor(seed: number) {
    super(mulberry32(seed))
    // Discard the first values, because neighbouring seeds would otherwise start with similar numbers.
    for (let i = 0; i < 4; i++) this.next()
  }
}
