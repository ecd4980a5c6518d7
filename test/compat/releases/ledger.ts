/** Compares what an application was told with what its topics contain. */

/** The number of partitions that each transaction writes to. */
export const partitionCount = 3

export class Ledger {
  /** The wrong results that were noticed during the run. */
  readonly wrong: string[] = []
  readonly acknowledged: string[] = []
  readonly consumed = new Set<string>()
  /** A transaction whose call has failed may have either outcome, but must still be atomic. */
  readonly transactions = new Map<string, 'committed' | 'aborted' | 'unknown'>()

  /** Returns all wrong results. `stored` has the values that a `read_committed` consumer finds afterwards. */
  check(stored: readonly string[]): readonly string[] {
    const counts = new Map<string, number>()
    for (const value of stored) counts.set(value, (counts.get(value) ?? 0) + 1)
    const allowed = { committed: [partitionCount], aborted: [0], unknown: [0, partitionCount] }
    return [
      ...this.wrong,
      // Duplicates are allowed, because two of the producers are not idempotent by default.
      ...this.acknowledged.flatMap((value) => {
        if (!counts.has(value)) return `the acknowledged record ${value} is lost`
        return this.consumed.has(value) ? [] : `the consumer has not received ${value}`
      }),
      ...[...this.transactions].flatMap(([value, outcome]) => {
        const count = counts.get(value) ?? 0
        return allowed[outcome].includes(count)
          ? []
          : `the ${outcome} transaction ${value} has ${count} visible records`
      }),
    ]
  }
}
