/** Classifies the replication problems of a partition. */

/** The replica assignment of a partition. */
export interface PartitionReplicas {
  /** The leader, or -1 if there is none. */
  readonly leader: number
  readonly replicas: readonly number[]
  readonly isr: readonly number[]
  /** Replicas that a reassignment is adding. They do not count as out of sync. */
  readonly adding: readonly number[]
}

/** The problems of a partition. More than one can apply. */
export interface PartitionProblems {
  readonly offline: boolean
  /** Whether writes with acks=all are rejected. */
  readonly underMinIsr: boolean
  readonly underReplicated: boolean
}

/** Determines which problems a partition has. */
export function problemsOf(
  { leader, replicas, isr, adding }: PartitionReplicas,
  minInsyncReplicas: number,
): PartitionProblems {
  const expected = replicas.filter((id) => !adding.includes(id))
  return {
    offline: leader < 0,
    // If there are fewer replicas than min.insync.replicas, all of them must be in sync.
    underMinIsr: isr.length < Math.min(minInsyncReplicas, expected.length),
    underReplicated: expected.some((id) => !isr.includes(id)),
  }
}
