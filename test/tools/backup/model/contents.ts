/** Reads the contents of a cluster through the Kafka protocol, and compares a restored cluster with them. */
import { deepStrictEqual, ok } from 'node:assert'
import { scanRanges } from '../../../../lib/client/admin/scan-ranges.ts'
import { streamBatch } from '../../../../lib/client/consumer/fetched-batches.ts'
import type { Gap } from '../../../../lib/tools/backup/manifest.ts'
import { rangesOf } from '../support.ts'
import type { ModelNode } from './node.ts'

/** The model's knowledge of the records. It is copied together with a disk. */
export interface Knowledge {
  /** The timestamps of the committed records. Every record has a different one. */
  readonly committed: Set<number>
  /** The topics in which compaction may have run. */
  readonly compacted: Set<string>
}

export type Contents = Awaited<ReturnType<typeof readContents>>
type Records = Contents['partitions'][number]['records']

/** Returns all partitions with their committed records, the configs of the topics, and the offsets of a group. */
export async function readContents({ admin, client }: ModelNode, groupId: string, committed?: ReadonlySet<number>) {
  const names = (await admin.listTopics()).toSorted()
  const ranges = (await Promise.all(names.map((name) => rangesOf(client, name)))).flat()
  const partitions = ranges.map(({ topic, partition, from, to }) => {
    const records: { offset: number; timestamp: number; key?: string; value?: string }[] = []
    return { topic, partition, from, to, records }
  })
  const scans = partitions.map((partition) => ({
    ...partition,
    visit(batch) {
      for (const { offset, timestamp, key, value } of streamBatch(batch).records)
        if (committed?.has(timestamp) !== false)
          partition.records.push({ offset, timestamp, key: key?.toString(), value: value?.toString() })
      return true
    },
  }))
  // An open transaction must not hide the committed records behind it.
  const { error } = await scanRanges(client, scans, 30_000, 'readUncommitted')
  if (error !== undefined) throw error
  const configs = await Promise.all(
    names.map(async (name) =>
      (await admin.describeConfigs({ type: 'topic', name })).map(({ name, value }) => `${name}=${value}`),
    ),
  )
  const offsets = (await admin.listGroupOffsets(groupId)).map((offset) => ({
    name: nameOf(offset),
    nextOffset: offset.nextOffset,
  }))
  return { partitions, configs, offsets: offsets.sort((a, b) => a.name.localeCompare(b.name)) }
}

/** The cluster just before and just after a backup. They differ only in transaction markers, which are asynchronous. */
export interface Expected extends Knowledge {
  readonly before: Contents
  readonly after: Contents
}

/** Throws unless a restored cluster has exactly the expected contents, except for the gaps that its backup names. */
export function requireRestored(restored: Contents, expected: Expected, gaps: readonly Gap[]): void {
  const { before, after, compacted, committed } = expected
  deepStrictEqual(restored.configs, after.configs)
  deepStrictEqual(restored.partitions.map(nameOf), after.partitions.map(nameOf))
  const offlineEnd = (name: string) => gaps.find((gap) => nameOf(gap) === name && gap.to === null)?.from
  deepStrictEqual(
    restored.offsets,
    after.offsets.map(({ name, nextOffset }) => ({
      name,
      nextOffset: Math.min(nextOffset, offlineEnd(name) ?? Infinity),
    })),
  )
  for (const [index, { topic, partition, from, to, records }] of restored.partitions.entries()) {
    const [name, source] = [nameOf({ topic, partition }), after.partitions[index]]
    const own = gaps.filter((gap) => nameOf(gap) === name)
    const isClaimed = ({ offset }) => !own.some((gap) => offset >= gap.from && offset < (gap.to ?? Infinity))
    if (offlineEnd(name) === undefined) {
      deepStrictEqual({ name, from }, { name, from: source.from })
      ok(to >= before.partitions[index].to && to <= source.to, `${name} ends at ${to}`)
    } else ok(from <= source.from && to === offlineEnd(name), `the offline ${name} has ${from} to ${to}`)
    ok(records.every(isClaimed), `${name} has no records in its gaps`)
    // The copy of an offline partition can have records that were deleted since.
    const current = records.filter(({ offset }) => offset >= source.from)
    // The value that has replaced a record can be in a gap, or can even have been a tombstone there.
    const lastGap = Math.max(-1, ...own.map((gap) => gap.from))
    const relevant = compacted.has(topic) ? withoutObsolete(current, source.records, committed, lastGap) : current
    deepStrictEqual({ name, records: relevant }, { name, records: source.records.filter(isClaimed) })
  }
}

export const nameOf = ({ topic, partition }: { topic: string; partition: number }) => `${topic}/${partition}`

/**
 * Removes the records that the cluster has compacted away since an earlier backup copied them. Like a replica that
 * compacts later, an increment keeps them, so they must be replaced values or tombstones that were really committed.
 */
function withoutObsolete(records: Records, wanted: Records, committed: ReadonlySet<number>, lastGap: number): Records {
  const offsets = new Set(wanted.map(({ offset }) => offset))
  const lastOffsets = new Map(records.map(({ key, offset }) => [key, offset]))
  return records.filter(({ offset, timestamp, key, value }) => {
    const isObsolete =
      value === undefined
        ? !wanted.some((kept) => kept.key === key && kept.offset < offset)
        : lastOffsets.get(key) !== offset
    return offsets.has(offset) || !(isObsolete || offset < lastGap) || !committed.has(timestamp)
  })
}
