/**
 * Seeds and round counts of randomized tests. Both are fixed by default, so a commit always gives the same result.
 * `npm run test:soak` varies them with two environment variables: `SEED` replaces the first seed, and `ROUNDS_FACTOR`
 * multiplies every round count.
 */
import { relative } from 'node:path'
import { mulberry32 } from '../../lib/common/mulberry32.ts'

/** A seeded pseudorandom number generator. */
export interface Seeded {
  readonly seed: number
  /** Returns an integer from 0 (inclusive) to `bound` (exclusive). */
  below(bound: number): number
  /** Returns a random element of the list. */
  pick<T>(list: readonly T[]): T
  bytes(count: number): Buffer
}

function readNumber(name: string): number | undefined {
  const text = process.env[name]
  if (text === undefined || text === '') return undefined
  if (!(Number(text) >= 0)) throw new Error(`${name} must be a non-negative number, but is "${text}"`)
  return Number(text)
}

/** Returns the first seed of a test: `SEED` if it is set, and otherwise the fixed seed. */
export function chooseSeed(fixed = 1): number {
  return readNumber('SEED') ?? fixed
}

let sampleFactor: number | undefined

/** Sets the share of its rounds that the next file of a shared process runs, or undefined for all of them. */
export function setSampleFactor(factor: number | undefined): void {
  sampleFactor = factor
}

/** Whether the quick tier is running a few rounds of a long test, which need not reach rare cases or planted bugs. */
export function isSample(): boolean {
  return sampleFactor !== undefined
}

/** Multiplies a number of rounds by `ROUNDS_FACTOR`. The result is at least 1, so a factor of 0 runs a single round. */
export function rounds(standard: number): number {
  return Math.max(1, Math.round(standard * (sampleFactor ?? 1) * (readNumber('ROUNDS_FACTOR') ?? 1)))
}

/** Returns the command that repeats one round of the running test, if each of its rounds has a separate seed. */
export function repeatRoundCommand(seed: number): string {
  const name = relative('dist-test', process.argv[1] ?? '').replace(/\.test\.js$/, '')
  return `SEED=${seed} ROUNDS_FACTOR=0 npm run unit ${name}`
}

/** Creates the generator of a randomized test. */
export function seeded(seed: number): Seeded {
  const next = mulberry32(seed)
  const below = (bound: number): number => Math.floor((next() / 2 ** 32) * bound)
  return {
    seed,
    below,
    pick: (list) => list[below(list.length)] as (typeof list)[number],
    bytes: (count) => {
      const bytes = Buffer.allocUnsafe(count)
      for (let at = 0; at < count; at++) bytes[at] = below(256)
      return bytes
    },
  }
}
