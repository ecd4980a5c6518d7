/** The conditions under which every command is tried, on a cluster of three voters and one further broker. */
export interface Condition {
  /** The replicas of the two partitions of each topic. */
  readonly layout?: readonly (readonly number[])[]
  readonly fault?: 'kill' | 'pause'
  readonly down?: readonly number[]
}

export const usualLayout = [
  [1, 3],
  [3, 4],
]
const withoutThird = { fault: 'kill', down: [3] } as const

/** The conditions, in the order in which they are tried. */
export const conditions: Readonly<Record<string, Condition>> = {
  healthy: {},
  // Each request has an invalid part.
  invalid: {},
  // Each command runs twice at the same time.
  twin: {},
  // ACLs hide the topic "secret" of the round, which has a replica on node 4 and offsets of the round's groups.
  hidden: {},
  dead: withoutThird,
  paused: { fault: 'pause', down: [3] },
  offline: { ...withoutThird, layout: [[4], [3]] },
  // Every partition is being reassigned to the dead node, so that no reassignment can finish early.
  moving: { ...withoutThird, layout: [[1], [2]] },
  leaderless: { fault: 'kill', down: [2, 3] },
}
