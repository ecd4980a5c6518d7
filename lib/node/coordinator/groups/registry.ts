/**
 * The groups of a shard. group.ts defines the common interface, and type-specific code switches on `kind`:
 *
 *   switch (group.kind) { case 'classic': …; case 'consumer': …; case 'share': …; case 'streams': … }
 *
 * Offsets are stored by group id, separately from the groups (offsets/store.ts). A simple group, which has only
 * offsets, is a classic group without a protocol type. A group is registered from its first member or offset until its
 * tombstone is replayed. A group that has only pending members is registered until the last one is removed.
 */
import { ClassicGroup } from './classic/group.ts'
import type { ConsumerGroup } from './consumer/group.ts'
import type { ShareGroup } from './share/group.ts'
import type { StreamsGroup } from './streams/group.ts'

/** A group of any type. */
export type Group = ClassicGroup | ConsumerGroup | ShareGroup | StreamsGroup

/** The groups of one shard, keyed by group id. */
export class GroupRegistry {
  readonly #byId = new Map<string, Group>()

  get(groupId: string): Group | undefined {
    return this.#byId.get(groupId)
  }

  /** Replaces any group with the same id. */
  put(group: Group): void {
    this.#byId.set(group.groupId, group)
  }

  /** Removes a group but not its offsets. The caller cancels its timers and pending requests. */
  delete(groupId: string): void {
    this.#byId.delete(groupId)
  }

  /** Returns the group, or creates a simple group for offsets that are committed without a member. */
  getOrCreateSimple(groupId: string): Group {
    const existing = this.#byId.get(groupId)
    if (existing) return existing
    const group = new ClassicGroup(groupId)
    this.#byId.set(groupId, group)
    return group
  }

  get size(): number {
    return this.#byId.size
  }

  values(): Iterable<Group> {
    return this.#byId.values()
  }

  /** A snapshot of all ids, for work that spans several operations. */
  ids(): readonly string[] {
    return [...this.#byId.keys()]
  }
}
