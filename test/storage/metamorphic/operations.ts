/**
 * The operations of a history. Each has its own seed, from which it draws its arguments within the current log, so any
 * subset of a history is a valid history.
 */
import { type Seeded, seeded } from '../../support/seed.ts'

/** The relative frequency of each kind of operation. */
const weights = {
  append: 30,
  'truncate and refill': 8,
  compact: 8,
  'delete records': 4,
  reset: 1,
  'delete log': 1,
  roll: 2,
  read: 8,
  'find timestamp': 2,
  drain: 14,
  'pass time': 4,
  wait: 14,
  upgrade: 1,
  restart: 1,
  'kill, then lose power': 1,
  'flush, then lose power': 1,
}

export type Kind = keyof typeof weights

export interface Operation {
  readonly kind: Kind
  readonly log: number
  readonly seed: number
}

export const logNumbers = [0, 1, 2]
const kinds = Object.entries(weights).flatMap(([kind, weight]) => new Array<Kind>(weight).fill(kind as Kind))

/** Draws a history. */
export function drawHistory(seed: number, length: number): Operation[] {
  const random: Seeded = seeded(seed)
  return Array.from({ length }, () => ({
    kind: random.pick(kinds),
    log: random.pick(logNumbers),
    seed: random.below(1e6),
  }))
}

/** Removes operations for as long as the history still fails, first in large parts and then one by one. */
export async function shrink<T>(history: readonly T[], fails: (part: readonly T[]) => Promise<boolean>): Promise<T[]> {
  let kept = [...history]
  for (let size = Math.ceil(kept.length / 2); size >= 1; size >>= 1) {
    for (let from = 0; from < kept.length;) {
      const shorter = kept.toSpliced(from, size)
      if (await fails(shorter)) kept = shorter
      else from += size
    }
  }
  return kept
}
