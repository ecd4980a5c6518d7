/**
 * Plans the replicas of partitions for given brokers and a replication factor. Moves as few replicas as possible; only
 * balancing moves replicas that could stay. Pure and deterministic.
 */

/** A broker that can host replicas. */
export interface PlanBroker {
  readonly id: number
  readonly rack: string | null
}

/** The replicas of a partition, the preferred leader first. */
export interface Assignment {
  readonly topic: string
  readonly partition: number
  readonly replicas: readonly number[]
}

/** The requirements of a plan. */
export interface PlanGoal {
  /**
   * The target brokers. Replicas on any other broker are moved. There must be at least as many brokers as the
   * replication factor.
   */
  readonly brokers: readonly PlanBroker[]
  /** The new replication factor, or undefined to keep each partition's current one. */
  readonly replicationFactor: number | undefined
  /** Whether to also balance replicas and preferred leaders across brokers, and spread each partition across racks. */
  readonly isBalanced: boolean
}

/** A partition whose replica list changes, including changes to the order only. */
export interface Move extends Assignment {
  readonly before: readonly number[]
}

/** Returns the partitions whose replicas must change, in input order. */
export function planMoves(partitions: readonly Assignment[], goal: PlanGoal): readonly Move[] {
  const loads = new Map(goal.brokers.map(({ id, rack }) => [id, { id, rack, replicas: 0, leads: 0 }]))
  const drafts = partitions.map((assignment): Draft => ({
    ...assignment,
    before: assignment.replicas,
    replicas: assignment.replicas.filter((id) => loads.has(id)),
  }))
  const placement = new Placement(loads, drafts)
  for (const draft of drafts) placement.fit(draft, goal.replicationFactor ?? draft.before.length)
  if (goal.isBalanced) placement.balance()
  return drafts.filter(({ before, replicas }) => before.join() !== replicas.join())
}

interface Draft {
  readonly topic: string
  readonly partition: number
  readonly before: readonly number[]
  replicas: number[]
}

interface Load extends PlanBroker {
  replicas: number
  leads: number
}

/** The planned replicas, and the load of each broker. */
class Placement {
  readonly #loads: ReadonlyMap<number, Load>
  readonly #drafts: readonly Draft[]

  constructor(loads: ReadonlyMap<number, Load>, drafts: readonly Draft[]) {
    this.#loads = loads
    this.#drafts = drafts
    for (const draft of drafts) this.#count(draft, 1)
  }

  /** Gives a partition the right number of replicas. Keeps the preferred leader if possible. */
  fit(draft: Draft, replicationFactor: number): void {
    this.#count(draft, -1)
    while (draft.replicas.length > replicationFactor) {
      const worst = lowest(draft.replicas.slice(1), (id) => [
        -this.#rackMates(draft, id),
        -this.#load(id).replicas,
        -draft.replicas.indexOf(id),
      ])
      draft.replicas = draft.replicas.filter((id) => id !== worst)
    }
    const leaderStays = draft.replicas[0] === draft.before[0]
    while (draft.replicas.length < replicationFactor) draft.replicas.push(this.#bestNewBroker(draft, undefined).id)
    if (!leaderStays)
      makePreferred(
        draft,
        lowest(draft.replicas, (id) => [
          draft.before.includes(id) ? 0 : 1,
          this.#load(id).leads,
          draft.replicas.indexOf(id),
        ]),
      )
    this.#count(draft, 1)
  }

  balance(): void {
    for (const draft of this.#drafts) this.#spreadOverRacks(draft)
    // Terminates, because each move lowers the sum of squared loads.
    while (this.#moveReplica());
    while (this.#movePreferredLeader());
  }

  #spreadOverRacks(draft: Draft): void {
    for (const id of draft.replicas.slice(1).reverse()) {
      if (this.#rackMates(draft, id) === 0 || draft.replicas.length === this.#loads.size) continue
      const candidate = this.#bestNewBroker(draft, id)
      if (this.#rackMates(draft, candidate.id, id) === 0) this.#replace(draft, id, candidate.id)
    }
  }

  /** Moves one replica to a broker that has at least two fewer replicas. Returns false if no such move exists. */
  #moveReplica(): boolean {
    const byLoad = [...this.#loads.values()].sort((a, b) => b.replicas - a.replicas || a.id - b.id)
    for (const from of byLoad) {
      for (const to of byLoad.toReversed()) {
        if (from.replicas - to.replicas < 2) break
        const movable = this.#drafts.filter(
          (draft) =>
            draft.replicas.includes(from.id) &&
            !draft.replicas.includes(to.id) &&
            this.#rackMates(draft, to.id, from.id) <= this.#rackMates(draft, from.id),
        )
        // Prefer replicas that are already being moved, then followers.
        const draft =
          movable.length === 0
            ? undefined
            : lowest(movable, (candidate) => [
                candidate.before.includes(from.id) ? 1 : 0,
                candidate.replicas[0] === from.id ? 1 : 0,
              ])
        if (draft === undefined) continue
        this.#replace(draft, from.id, to.id)
        return true
      }
    }
    return false
  }

  #movePreferredLeader(): boolean {
    for (const draft of this.#drafts) {
      const [first] = draft.replicas
      if (first === undefined) continue
      const successor = lowest(draft.replicas, (id) => [this.#load(id).leads, draft.replicas.indexOf(id)])
      if (this.#load(first).leads - this.#load(successor).leads < 2) continue
      this.#count(draft, -1)
      makePreferred(draft, successor)
      this.#count(draft, 1)
      return true
    }
    return false
  }

  #replace(draft: Draft, from: number, to: number): void {
    this.#count(draft, -1)
    draft.replicas = draft.replicas.map((id) => (id === from ? to : id))
    this.#count(draft, 1)
  }

  /** Selects the best broker for an additional replica, or for the replacement of `replaced`. */
  #bestNewBroker(draft: Draft, replaced: number | undefined): Load {
    const candidates = [...this.#loads.values()].filter(({ id }) => !draft.replicas.includes(id))
    return lowest(candidates, ({ id, replicas }) => [
      this.#rackMates(draft, id, replaced),
      draft.before.includes(id) ? 0 : 1,
      replicas,
      id,
    ])
  }

  /** Counts the partition's other replicas in the broker's rack, excluding `leaving`. */
  #rackMates({ replicas }: Draft, broker: number, leaving?: number): number {
    const { rack } = this.#load(broker)
    return rack === null
      ? 0
      : replicas.filter((id) => id !== broker && id !== leaving && this.#load(id).rack === rack).length
  }

  #count({ replicas }: Draft, sign: 1 | -1): void {
    for (const [index, id] of replicas.entries()) {
      const load = this.#load(id)
      load.replicas += sign
      if (index === 0) load.leads += sign
    }
  }

  #load(id: number): Load {
    const load = this.#loads.get(id)
    if (load === undefined) throw new Error(`broker ${id} is not part of the plan`)
    return load
  }
}

function makePreferred(draft: Draft, id: number): void {
  draft.replicas = [id, ...draft.replicas.filter((replica) => replica !== id)]
}

/** Returns the value with the lowest rank, comparing ranks lexicographically. `values` must not be empty. */
function lowest<T>(values: readonly T[], rankOf: (value: T) => readonly number[]): T {
  const ranked = values.map((value) => ({ value, rank: rankOf(value) }))
  const best = ranked.reduce((a, b) => (isLess(b.rank, a.rank) ? b : a))
  return best.value
}

function isLess(a: readonly number[], b: readonly number[]): boolean {
  const index = a.findIndex((value, i) => value !== b[i])
  return index >= 0 && (a[index] ?? 0) < (b[index] ?? 0)
}
