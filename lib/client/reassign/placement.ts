/** The planned replicas of all partitions, with the resulting load of each broker. */

/** A broker that can host replicas. */
export interface PlanBroker {
  readonly id: number
  readonly rack: string | null
  /** True if the broker keeps its replicas, but gets no new ones. Balancing does not support such brokers. */
  readonly isClosed?: boolean
  /** The total size of the planned replicas that fit on the broker's disk. By default, there is no limit. */
  readonly roomBytes?: number
}

/** A partition whose replicas are being planned. Only `Placement.assign` may change `replicas`. */
export interface Draft {
  readonly topic: string
  readonly before: readonly number[]
  /** The size of one replica, in units of `sizeUnitBytes`. */
  readonly size: number
  replicas: readonly number[]
}

/** Sizes are rounded down to this unit, so that nearly empty partitions are balanced by count alone. */
export const sizeUnitBytes = 16 * 1024

/** A set of partitions that can also be listed by topic. */
export class DraftSet {
  readonly all = new Set<Draft>()
  readonly #byTopic = new Map<string, Set<Draft>>()

  /** Returns the partitions of one topic, or all partitions if `topic` is undefined. */
  of(topic: string | undefined): ReadonlySet<Draft> {
    return topic === undefined ? this.all : (this.#byTopic.get(topic) ?? noDrafts)
  }

  add(draft: Draft): void {
    this.all.add(draft)
    this.#byTopic.set(draft.topic, (this.#byTopic.get(draft.topic) ?? new Set<Draft>()).add(draft))
  }

  delete(draft: Draft): void {
    this.all.delete(draft)
    this.#byTopic.get(draft.topic)?.delete(draft)
  }
}

const noDrafts: ReadonlySet<Draft> = new Set()

/** The planned load of a broker. */
export interface Load extends PlanBroker {
  readonly hosted: DraftSet
  /** The partitions whose preferred leader this broker is. */
  readonly led: DraftSet
  /** The number of partitions in `led` for which each broker is the second replica. */
  readonly successors: Map<number, number>
  /** The number of partitions that this broker has in common with each other broker. */
  readonly shared: Map<number, number>
  size: number
}

/** Returns the amount by which a broker would exceed the room on its disk with `addedSize` more, or 0 if it fits. */
export function excess({ size, roomBytes = Infinity }: Load, addedSize: number): number {
  return Math.max(0, size + addedSize - roomBytes / sizeUnitBytes)
}

/** The load of every broker, which is kept up to date while replicas are assigned. */
export class Placement {
  readonly loads: readonly Load[]
  readonly #byId: ReadonlyMap<number, Load>

  constructor(brokers: readonly PlanBroker[], drafts: readonly Draft[]) {
    this.loads = brokers.map((broker) => ({
      ...broker,
      hosted: new DraftSet(),
      led: new DraftSet(),
      successors: new Map<number, number>(),
      shared: new Map<number, number>(),
      size: 0,
    }))
    this.#byId = new Map(this.loads.map((load) => [load.id, load]))
    for (const draft of drafts) this.#add(draft)
  }

  load(id: number): Load {
    const load = this.#byId.get(id)
    if (load === undefined) throw new Error(`broker ${id} is not part of the plan`)
    return load
  }

  assign(draft: Draft, replicas: readonly number[]): void {
    for (const id of draft.replicas) {
      const load = this.load(id)
      load.hosted.delete(draft)
      load.led.delete(draft)
      load.size -= draft.size
    }
    this.#countPairs(draft, -1)
    draft.replicas = replicas
    this.#add(draft)
  }

  /** Moves a replica to another broker, which takes its position in the replica list. */
  move(draft: Draft, from: number, to: number): void {
    this.assign(
      draft,
      draft.replicas.map((id) => (id === from ? to : id)),
    )
  }

  makePreferred(draft: Draft, leader: number): void {
    this.assign(draft, [leader, ...draft.replicas.filter((id) => id !== leader)])
  }

  /** Counts the partition's other replicas in the broker's rack, excluding `leaving`. */
  rackMates({ replicas }: Draft, broker: number, leaving?: number): number {
    const { rack } = this.load(broker)
    return rack === null
      ? 0
      : replicas.filter((id) => id !== broker && id !== leaving && this.load(id).rack === rack).length
  }

  /** Selects the best broker for an additional replica, or for the replacement of `replaced`. */
  bestNewBroker(draft: Draft, replaced: number | undefined): Load {
    const candidates = this.loads.filter(({ id, isClosed }) => isClosed !== true && !draft.replicas.includes(id))
    return lowest(candidates, (load) => [
      this.rackMates(draft, load.id, replaced),
      excess(load, draft.size),
      draft.before.includes(load.id) ? 0 : 1,
      load.hosted.of(draft.topic).size,
      draft.size === 0 ? 0 : load.size,
      load.hosted.all.size,
      load.id,
    ])
  }

  #countPairs({ replicas }: Draft, difference: number): void {
    const count = (counts: Map<number, number>, id: number): void =>
      void counts.set(id, (counts.get(id) ?? 0) + difference)
    const [leader, successor] = replicas
    if (leader !== undefined && successor !== undefined) count(this.load(leader).successors, successor)
    for (const id of replicas) for (const other of replicas) if (other !== id) count(this.load(id).shared, other)
  }

  #add(draft: Draft): void {
    this.#countPairs(draft, 1)
    for (const [index, id] of draft.replicas.entries()) {
      const load = this.load(id)
      load.hosted.add(draft)
      if (index === 0) load.led.add(draft)
      load.size += draft.size
    }
  }
}

/** Returns the value with the lowest rank, comparing ranks lexicographically. `values` must not be empty. */
export function lowest<T>(values: readonly T[], rankOf: (value: T) => readonly number[]): T {
  const ranked = values.map((value) => ({ value, rank: rankOf(value) }))
  const best = ranked.reduce((a, b) => (compareRanks(b.rank, a.rank) < 0 ? b : a))
  return best.value
}

/** Compares two ranks of equal length lexicographically. */
export function compareRanks(a: readonly number[], b: readonly number[]): number {
  const index = a.findIndex((value, i) => value !== b[i])
  return index < 0 ? 0 : (a[index] ?? 0) - (b[index] ?? 0)
}
