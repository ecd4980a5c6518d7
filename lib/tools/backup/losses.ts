/** Notices that the cluster has lost records which the previous backup has, so that pruning keeps that backup. */
import { enumeration } from '../../common/enumeration.ts'
import { plural } from '../../common/quantities.ts'
import { allExtents, type Checkpoint, type Manifest } from './manifest.ts'
import type { Reporter } from './reporter.ts'
import { topicSettings } from './topic-settings.ts'

const maxNames = 5

/** Returns the new backup with the list of all earlier backups that have lost records, and warns about a new loss. */
export function withLosses(
  backup: Manifest,
  previous: Checkpoint | undefined,
  diverged: ReadonlySet<string>,
  { warn }: Reporter,
): Manifest {
  if (previous === undefined) return backup
  const earlier = new Map(previous.topics.map(({ topicId, partitions }) => [topicId, partitions]))
  const affected = backup.topics.flatMap(({ name, topicId, configs, partitions }) =>
    partitions.flatMap(({ endOffset, gaps = [] }, partition) => {
      const before = earlier.get(topicId)?.[partition]
      const isEndKnown = gaps.every(({ to }) => to !== null)
      const extents = before === undefined ? [] : allExtents(before)
      const isShorter = isEndKnown && extents.some((extent) => extent.endOffset > endOffset)
      // A new replica of a compacted log lacks the epochs whose records were removed, so it only seems to differ.
      const differs = diverged.has(`${name}/${partition}`) && !topicSettings(configs, backup).compacts
      return isShorter || (extents.length > 0 && differs) ? `${name}/${partition}` : []
    }),
  )
  if (affected.length === 0) return { ...backup, beforeLosses: previous.beforeLosses }
  const others = affected.length > maxNames ? [plural(affected.length - maxNames, 'more partition')] : []
  warn(
    `the records of ${enumeration([...affected.slice(0, maxNames), ...others])} do not continue backup ${previous.id}, probably because the cluster has lost some. That backup is not pruned.`,
  )
  return { ...backup, beforeLosses: [...(previous.beforeLosses ?? []), previous.id] }
}
