/**
 * Seeded randomness. Each name has its own stream, so an extra random number for the network does not change what the
 * disks do.
 */
import { RandomChoices } from '../../../lib/tools/chaos/core/seeded-random.ts'

/** Returns an sfc32 generator. Its state has 128 bits, so the streams of many seeds and names do not overlap. */
function sfc32(seed: number, name: string): () => number {
  let hash = 2166136261 ^ seed
  for (let i = 0; i < name.length; i++) hash = Math.imul(hash ^ name.charCodeAt(i), 16777619)
  let a = hash | 0
  let b = seed | 0
  let c = Math.floor(seed / 4294967296) | 0
  let counter = 1
  return () => {
    const sum = (((a + b) | 0) + counter) | 0
    counter = (counter + 1) | 0
    a = b ^ (b >>> 9)
    b = (c + (c << 3)) | 0
    c = (((c << 21) | (c >>> 11)) + sum) | 0
    return sum >>> 0
  }
}

/** A repeatable stream of random numbers. */
export class SeededRandom extends RandomChoices {
  constructor(seed: number, name = '') {
    super(sfc32(seed, name))
    for (let i = 0; i < 12; i++) this.next()
  }

  /** Returns true with this probability. A probability of 0, as for a disabled fault, consumes no random number. */
  override chance(probability: number): boolean {
    return probability > 0 && super.chance(probability)
  }

  /** An exponentially distributed integer with this mean, at least 1. */
  exponential(mean: number): number {
    return 1 + Math.floor(-Math.log(1 - this.next() / 4294967296) * mean)
  }
}
