/** Translates group offsets for restored topics, in which the same records have different offsets. */
import { addTo } from '../../../common/lists.ts'
import { throwError } from '../../../client/admin/changes.ts'
import { commitOffsets } from '../../../client/admin/group-offsets.ts'
import { eachGroup } from '../../../client/admin/groups.ts'
import type { Cluster } from '../../../client/cluster.ts'
import { GroupCoordinator } from '../../../client/group-coordinator.ts'
import type { CopiedRun } from '../../../client/producer/copy-records.ts'
import { type NamedPartition, partitionKey } from '../../../client/topic-partition.ts'
import type { DumpedOffset } from '../../dump/dump-file.ts'
import type { BatchOutcome } from '../../../client/producer/batch-queue.ts'
import { exit, Failure } from '../../common/failure.ts'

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
  /** The end of each partition's last batch, and the end that it would have without other producers. */
  readonly #ends: ReadonlyMap<string, { actual: number; expected: number }>

  /** `ends` holds the end offsets of the target partitions before the copy. */
  constructor(groups: Readonly<Record<string, readonly DumpedOffset[]>>, ends: ReadonlyMap<string, number>) {
    this.#ends = new Map(Array.from(ends, ([key, end]) => [key, { actual: end, expected: end }]))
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

  /** Accounts for an acknowledged batch. */
  written(batch: BatchOutcome): void {
    const end = this.#ends.get(partitionKey(batch))
    if (end === undefined) return
    end.actual = Math.max(end.actual, batch.baseOffset + batch.records)
    end.expected += batch.records
  }

  /** Commits all offsets. Returns the errors of the groups that failed, for example because they have members. */
  async commit(cluster: Cluster, timeoutMs: number): Promise<ReadonlyMap<string, Error>> {
    const groups = new Map<string, TranslatedOffset[]>()
    for (const entry of this.#offsets) addTo(groups, entry.groupId, entry)
    const failed = new Map<string, Error>()
    for (const { groupId, topic, partition } of this.#offsets) {
      const end = this.#ends.get(partitionKey({ topic, partition }))
      if (end === undefined || end.actual <= end.expected) continue
      const message = `another producer has written to ${topic}/${partition}, and the group could skip its records.`
      failed.set(groupId, new Failure(exit.conflict, message, { advice: 'Set the offsets with "samsa group reset".' }))
      groups.delete(groupId)
    }
    const outcomes = await eachGroup([...groups.keys()], async (groupId) => {
      const coordinator = new GroupCoordinator(cluster, groupId)
      throwError(await commitOffsets(coordinator, groups.get(groupId) ?? [], timeoutMs))
    })
    for (const { name, error } of outcomes) if (error !== undefined) failed.set(name, error)
    return failed
  }
}
