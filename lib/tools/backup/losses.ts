/** Notices that the cluster has lost records which the previous backup has, so that pruning keeps that backup. */
import { enumeration } from '../../common/enumeration.ts'
import { plural } from '../../common/quantities.ts'
import { allExtents, type Checkpoint, type Manifest } from './manifest.ts'
import type { Reporter } from './reporter.ts'

const maxNames = 5

/** Returns the new backup with the list of all earlier backups that have lost records, and warns about a new loss. */
export function withLosses(backup: Manifest, previous: Checkpoint | undefined, { warn }: Reporter): Manifest {
  if (previous === undefined) return backup
  const earlier = new Map(previous.topics.map(({ topicId, partitions }) => [topicId, partitions]))
  const shortened = backup.topics.flatMap(({ name, topicId, partitions }) =>
    partitions.flatMap(({ endOffset, gaps = [] }, partition) => {
      const before = earlier.get(topicId)?.[partition]
      const isEndKnown = gaps.every(({ to }) => to !== null)
      return before !== undefined && isEndKnown && allExtents(before).some((extent) => extent.endOffset > endOffset)
        ? `${name}/${partition}`
        : []
    }),
  )
  if (shortened.length === 0) return { ...backup, beforeLosses: previous.beforeLosses }
  const others = shortened.length > maxNames ? [plural(shortened.length - maxNames, 'more partition')] : []
  warn(
    `the cluster has lost records of ${enumeration([...shortened.slice(0, maxNames), ...others])}, so this backup lacks them too. Backup ${previous.id} has them, and is not pruned.`,
  )
  return { ...backup, beforeLosses: [...(previous.beforeLosses ?? []), previous.id] }
}
