/** Translates group offsets for restored topics, in which the same records have different offsets. */
import { addTo } from '../../../common/lists.ts'
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets } from '../../../client/admin/group-offsets.ts'
import { eachGroup } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import type { ResponseError } from '../../../client/errors.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { CopiedRun } from '../../../client/producer/copy-records.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { DumpedOffset } from '../../dump/dump-file.ts'

interface TranslatedOffset extends NamedPartition {
  readonly groupId: string
  readonly source: number
  readonly metadata: string
  offset: number
}

/**
 * Computes the new offsets while records are copied. A group resumes at the first copied record that it has not
 * consumed, or at the end of the partition if there is none.
 */
export class MovedOffsets {
  readonly #offsets: readonly TranslatedOffset[]
  readonly #byPartition = new Map<string, TranslatedOffset[]>()

  /** `ends` holds the end offsets of the target partitions before the copy. */
  constructor(groups: Readonly<Record<string, readonly DumpedOffset[]>>, ends: ReadonlyMap<string, number>) {
    this.#offsets = Object.entries(groups).flatMap(([groupId, offsets]) =>
      offsets.map(({ offset, ...place }) => ({
        groupId,
        ...place,
        source: offset,
        offset: ends.get(partitionKey(place)) ?? 0,
      })),
    )
    for (const entry of this.#offsets) addTo(this.#byPartition, partitionKey(entry), entry)
  }

  /** Updates the offsets after a run of consecutive records has been copied. */
  copied(partition: NamedPartition, { source, target, length }: CopiedRun): void {
    for (const entry of this.#byPartition.get(partitionKey(partition)) ?? [])
      if (entry.source > source) entry.offset = Math.max(entry.offset, target + Math.min(entry.source - source, length))
  }

  /** Commits all offsets. Returns the errors of the groups that failed, for example because they have members. */
  async commit(cluster: Cluster, timeoutMs: number): Promise<ReadonlyMap<string, ResponseError>> {
    const groups = new Map<string, TranslatedOffset[]>()
    for (const entry of this.#offsets) addTo(groups, entry.groupId, entry)
    const outcomes = await eachGroup([...groups.keys()], async (groupId) => {
      const coordinator = new GroupCoordinator(cluster, groupId)
      throwError(await commitOffsets(coordinator, groups.get(groupId) ?? [], timeoutMs))
    })
    return new Map(outcomes.flatMap(({ name, error }) => (error === undefined ? [] : [[name, error] as const])))
  }
}
