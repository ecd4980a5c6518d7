/**
 * Translates the offsets of the source's groups and commits them in the target, so that consumers can switch at any
 * time.
 */
import type { Offset } from '../../common/ids.ts'
import { commitOffsets, fetchOffsets, type NewOffset } from '../../client/admin/group-offsets.ts'
import { eachGroup } from '../../client/admin/groups.ts'
import { offsetsByGroup } from '../../client/admin/offsets-by-group.ts'
import type { Cluster } from '../../client/cluster.ts'
import { GroupCoordinator } from '../../client/group-coordinator.ts'
import { type NamedPartition, partitionKey } from '../../client/topic-partition.ts'

/** The subset of `MirrorOptions` that offset translation needs. */
interface TranslatorOptions {
  readonly source: Cluster
  readonly target: Cluster
  readonly groupId: string
  readonly topics: readonly string[]
  readonly rename: (topic: string) => string
  readonly translates: (groupId: string) => boolean
}

const timeoutMs = 10_000

/** Translates group offsets. It only moves them forward, because consumers that have switched commit their own. */
export class GroupTranslator {
  readonly #options: TranslatorOptions
  readonly #topics: ReadonlySet<string>
  /** The last known offsets in the target, keyed by group and partition. */
  readonly #targetOffsets = new Map<string, ReadonlyMap<string, Offset>>()

  constructor(options: TranslatorOptions) {
    this.#options = options
    this.#topics = new Set(options.topics)
  }

  /**
   * Translates all groups once. `offsetOf` returns undefined for partitions that another process copies. Throws
   * ResponseError and ClientError.
   */
  async translate(offsetOf: (partition: NamedPartition, offset: Offset) => Offset | undefined): Promise<void> {
    const { source, rename, groupId: own, translates } = this.#options
    const groups = await offsetsByGroup(source, this.#topics, timeoutMs, (id) => id !== own && translates(id))
    await eachGroup([...groups.keys()], async (groupId) => {
      const offsets = (groups.get(groupId) ?? []).flatMap((commit): readonly NewOffset[] => {
        const offset = offsetOf(commit, commit.offset)
        if (offset === undefined) return []
        return [{ topic: rename(commit.topic), partition: commit.partition, offset, metadata: commit.metadata }]
      })
      await this.#commit(groupId, offsets)
    })
  }

  async #commit(groupId: string, offsets: readonly NewOffset[]): Promise<void> {
    const coordinator = new GroupCoordinator(this.#options.target, groupId)
    const isAhead = (current: ReadonlyMap<string, Offset> | undefined) => (candidate: NewOffset) =>
      candidate.offset > (current?.get(partitionKey(candidate)) ?? -1)
    if (!offsets.some(isAhead(this.#targetOffsets.get(groupId)))) return
    // Fetch the offsets again, because consumers may have committed in the target since they were cached.
    const stored = await fetchOffsets(coordinator, null, timeoutMs)
    const targetOffsets = new Map(stored.map((commit) => [partitionKey(commit), commit.offset]))
    this.#targetOffsets.set(groupId, targetOffsets)
    const ahead = offsets.filter(isAhead(targetOffsets))
    if (ahead.length === 0) return
    // The commit is rejected while the group has members in the target.
    const outcomes = await commitOffsets(coordinator, ahead, timeoutMs)
    const failed = new Set(outcomes.flatMap((outcome) => (outcome.error === undefined ? [] : [partitionKey(outcome)])))
    for (const offset of ahead)
      if (!failed.has(partitionKey(offset))) targetOffsets.set(partitionKey(offset), offset.offset)
  }
}
