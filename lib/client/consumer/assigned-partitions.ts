/**
 * The assigned partitions of a group member, with their positions. Commits run sequentially, so that an older one
 * cannot overwrite a newer one.
 */
import { type Millis, type Offset, type TopicId, zeroUuid } from '../../common/ids.ts'
import type { Cluster } from '../cluster.ts'
import type { GroupCoordinator } from '../group-coordinator.ts'
import type { ResponseError } from '../errors.ts'
import { commitOffsets, type Membership, type NewOffset } from '../admin/group-offsets.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { LeaderEpochs } from './leader-epochs.ts'
import { isTransientForMember } from './member-retries.ts'
import { retainMarker } from '../../common/retained-offsets.ts'

/** An assigned partition and the application's progress in it. */
export interface AssignedPartition extends NamedPartition {
  /** All records below this offset have been processed. It never exceeds `end`. */
  position: Offset
  /** The offset after the last delivered record that is still in the log. */
  end: Offset
  /** Leader epochs of the records below `end`. */
  readonly epochs: LeaderEpochs
  /** The last committed offset, or -1 if there is none. */
  committed: Offset
  isPaused: boolean
  /** Whether the partition is being revoked or is lost: no more of its records should be processed. */
  isRevoked: boolean
}

/**
 * An unchanged position is committed again after this time, because brokers count its retention from the commit in many
 * cases. The shortest possible retention is one minute.
 */
const refreshMs: Millis = 20_000

const topicIsGone: ReadonlySet<string> = new Set(['UNKNOWN_TOPIC_OR_PARTITION', 'UNKNOWN_TOPIC_ID'])

/** The current assignment of a member, which changes with each rebalance. */
export class AssignedPartitions {
  readonly #cluster: Cluster
  readonly #coordinator: GroupCoordinator
  readonly #partitions = new Map<string, AssignedPartition>()
  /** The ids of the topics that were read from partitions that have since been removed, keyed by name. */
  readonly #topicsBefore = new Map<string, TopicId>()
  /** The monotonic time of each partition's last commit by this consumer. */
  readonly #committedAt = new WeakMap<AssignedPartition, Millis>()
  readonly #isRetained: boolean
  #committing: Promise<unknown> = Promise.resolve()

  constructor(cluster: Cluster, coordinator: GroupCoordinator, options: { readonly retainOffsets?: boolean } = {}) {
    this.#isRetained = options.retainOffsets === true
    this.#cluster = cluster
    this.#coordinator = coordinator
  }

  get all(): readonly AssignedPartition[] {
    return [...this.#partitions.values()]
  }

  /** Returns a partition's state, or undefined if it is not assigned. */
  get(partition: NamedPartition): AssignedPartition | undefined {
    return this.#partitions.get(partitionKey(partition))
  }

  add(held: AssignedPartition): void {
    this.#partitions.set(partitionKey(held), held)
  }

  remove(partitions: readonly NamedPartition[]): void {
    for (const partition of partitions) {
      const held = this.get(partition)
      if (held !== undefined) held.isRevoked = true
      if (held !== undefined && held.epochs.topicId !== zeroUuid)
        this.#topicsBefore.set(partition.topic, held.epochs.topicId)
      this.#partitions.delete(partitionKey(partition))
    }
  }

  /** Returns the id that a topic had during its previous assignment, if any of its records were read. */
  topicBefore(name: string): TopicId | undefined {
    return this.#topicsBefore.get(name)
  }

  /** Moves the position forward, never back. */
  advance(partition: NamedPartition, offset: Offset): void {
    const held = this.get(partition)
    if (held !== undefined) held.position = Math.max(held.position, Math.min(offset, held.end))
  }

  /**
   * Waits for earlier commits, then commits the positions of the partitions that are still assigned. `member` is called
   * for the current membership before each attempt. Throws ResponseError and ClientError.
   */
  commit(
    partitions: readonly AssignedPartition[],
    member: () => Membership | undefined,
    timeoutMs: Millis,
  ): Promise<void> {
    const changed = (): readonly NewOffset[] =>
      partitions
        .filter((assigned) => this.get(assigned) === assigned && this.#needsCommit(assigned))
        .map(({ topic, partition, position }) => ({ topic, partition, offset: position }))
    return this.commitOffsets(changed, member, timeoutMs)
  }

  #needsCommit(held: AssignedPartition): boolean {
    const ageMs = this.#cluster.deps.clock.monotonic() - (this.#committedAt.get(held) ?? -Infinity)
    return held.position !== held.committed || ageMs >= refreshMs
  }

  #withMarker(offset: NewOffset): NewOffset {
    if (!this.#isRetained) return offset
    return { ...offset, metadata: offset.metadata ? `${offset.metadata} ${retainMarker}` : retainMarker }
  }

  /** Like `commit`, but commits the result of `offsets`, which is called again for each attempt. */
  commitOffsets(
    offsets: () => readonly NewOffset[],
    member: () => Membership | undefined,
    timeoutMs: Millis,
  ): Promise<void> {
    const committing = this.#committing.then(() => this.#commitNow(offsets, member, timeoutMs))
    this.#committing = committing.catch(() => undefined)
    return committing
  }

  /** Adds the topic id and leader epoch, so that the offset is not applied to a recreated topic or a truncated log. */
  #withOrigin(offset: NewOffset): NewOffset {
    const epochs = this.get(offset)?.epochs
    return epochs === undefined
      ? offset
      : { leaderEpoch: epochs.before(offset.offset), topicId: epochs.topicId, ...offset }
  }

  async #commitNow(
    offsets: () => readonly NewOffset[],
    member: () => Membership | undefined,
    timeoutMs: Millis,
  ): Promise<void> {
    const { clock } = this.#cluster.deps
    const deadline = clock.monotonic() + timeoutMs
    const done = new Set<string>()
    for (;;) {
      const due = offsets()
        .filter((offset) => !done.has(partitionKey(offset)))
        .map((offset) => this.#withMarker(this.#withOrigin(offset)))
      const membership = member()
      if (due.length === 0 || membership === undefined) return
      const outcomes = await commitOffsets(
        this.#coordinator,
        due,
        Math.max(1, deadline - clock.monotonic()),
        membership,
      )
      const errors = new Map(outcomes.map((outcome) => [partitionKey(outcome), outcome.error]))
      const failures: ResponseError[] = []
      for (const offset of due) {
        const error = errors.get(partitionKey(offset))
        // If the topic was deleted, its offset is no longer needed.
        if (error !== undefined && !topicIsGone.has(error.error)) {
          failures.push(error)
          continue
        }
        done.add(partitionKey(offset))
        const held = this.get(offset)
        if (error !== undefined || held === undefined) continue
        held.committed = offset.offset
        this.#committedAt.set(held, clock.monotonic())
      }
      const fatal = failures.find((error) => !isTransientForMember(error) || clock.monotonic() >= deadline)
      if (fatal !== undefined) throw fatal
      if (failures.length === 0) return
      await this.#cluster.delay(this.#cluster.options.retryBackoffMs)
    }
  }
}
