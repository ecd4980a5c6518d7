/**
 * Counts the successors of each preferred leader. The successor of a partition is its second replica, which takes over
 * when the preferred leader fails. The image keeps these counts, so that placing a new topic needs no scan of all
 * partitions.
 */
import type { NodeId } from '../../common/ids.ts'

/** The number of partitions by preferred leader, and then by successor. Counts of zero are absent. */
export type SuccessorCounts = ReadonlyMap<NodeId, ReadonlyMap<NodeId, number>>

const noCounts: ReadonlyMap<NodeId, number> = new Map()

/** Collects changes to the counts, and leaves the original counts unchanged. */
export class SuccessorsDraft {
  readonly #base: SuccessorCounts
  readonly #changed = new Map<NodeId, Map<NodeId, number>>()

  constructor(base: SuccessorCounts) {
    this.#base = base
  }

  /** Returns the number of partitions that each broker would take over from `leader`. */
  of(leader: NodeId): ReadonlyMap<NodeId, number> {
    return this.#changed.get(leader) ?? this.#base.get(leader) ?? noCounts
  }

  add(replicas: readonly NodeId[]): void {
    this.#change(replicas, 1)
  }

  remove(replicas: readonly NodeId[]): void {
    this.#change(replicas, -1)
  }

  /** Returns the new counts. The draft must not be used afterwards. */
  finish(): SuccessorCounts {
    if (this.#changed.size === 0) return this.#base
    return new Map([...new Map([...this.#base, ...this.#changed])].filter(([, counts]) => counts.size > 0))
  }

  #change([leader, successor]: readonly NodeId[], difference: number): void {
    if (leader === undefined || successor === undefined) return
    const counts = this.#changed.get(leader) ?? new Map(this.#base.get(leader))
    this.#changed.set(leader, counts)
    const count = (counts.get(successor) ?? 0) + difference
    if (count === 0) counts.delete(successor)
    else counts.set(successor, count)
  }
}
