/** The limit on the load that one broker inherits when another broker fails. */

const maxShare = 1.5

/** Returns how many of a leader's partitions may have the same successor: 1.5 times the fair share, rounded up. */
export function successorLimit(partitions: number, candidates: number): number {
  return Math.ceil((maxShare * partitions) / candidates)
}
