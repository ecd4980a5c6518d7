/**
 * Replaces the group member when the application assigns partitions manually. The coordinator does not know about it.
 * It can commit while the group has no members, but nothing prevents other consumers from reading the same partitions.
 */
import { type Membership, noMember } from '../admin/group-offsets.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { GroupMember, MemberDeps } from './group-member.ts'

/** A member that initially assigns itself all existing partitions of its topics, until `assign` is called. */
export class ManualMember implements GroupMember {
  readonly membership: Membership = noMember
  readonly #deps: MemberDeps
  /** Reconciliations run sequentially. */
  #reconciling: Promise<void> = Promise.resolve()

  constructor(deps: MemberDeps) {
    this.#deps = deps
  }

  start(): void {
    if (this.#deps.options.topics.length > 0) this.#reconcile(() => this.#allPartitions())
  }

  /** Replaces the assignment. */
  assign(partitions: readonly NamedPartition[]): void {
    this.#reconcile(() => Promise.resolve(partitions))
  }

  leave(): Promise<void> {
    return Promise.resolve()
  }

  #reconcile(target: () => Promise<readonly NamedPartition[]>): void {
    const { listener } = this.#deps
    this.#reconciling = this.#reconciling
      .then(async () => listener.reconcile(await target()))
      .catch((error: unknown) => listener.failed(error instanceof Error ? error : new Error(String(error))))
  }

  async #allPartitions(): Promise<readonly NamedPartition[]> {
    const { cluster, options } = this.#deps
    const topics = await Promise.all(
      options.topics.map((name) => cluster.retryTopic(options.rebalanceTimeoutMs, () => cluster.topic(name))),
    )
    return topics.flatMap(({ name, partitions }) => partitions.map(({ partition }) => ({ topic: name, partition })))
  }
}
