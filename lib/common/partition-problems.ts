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
  const expected = adding.length === 0 ? replicas : replicas.filter((id) => !adding.includes(id))
  return {
    offline: leader < 0,
    // If there are fewer replicas than min.insync.replicas, all of them must be in sync.
    underMinIsr: isr.length < Math.min(minInsyncReplicas, expected.length),
    underReplicated: isr.length < replicas.length && expected.some((id) => !isr.includes(id)),
  }
}

/** The number of partitions, and the number that has each problem. */
export type ProblemCounts = Readonly<Record<'partitions' | keyof PartitionProblems, number>>

/** Counts partitions by their problems. */
export function countProblems(
  partitions: readonly (PartitionReplicas & { readonly minInsyncReplicas: number })[],
): ProblemCounts {
  const counts = { partitions: partitions.length, underReplicated: 0, underMinIsr: 0, offline: 0 }
  for (const partition of partitions) {
    const { underReplicated, underMinIsr, offline } = problemsOf(partition, partition.minInsyncReplicas)
    if (underReplicated) counts.underReplicated++
    if (underMinIsr) counts.underMinIsr++
    if (offline) counts.offline++
  }
  return counts
}
