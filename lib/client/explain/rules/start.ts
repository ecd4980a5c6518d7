/** Rules for records that a group never consumes, because they were deleted or were written before it started. */
import { plural } from '../../../common/quantities.ts'
import { type Remedy, formatClient, formatPartitions } from '../finding.ts'
import type { GroupEvidence, PartitionEvidence } from '../group-evidence.ts'
import { partitionKey } from '../../topic-partition.ts'
import { type Case, type Rule, partitionsOf } from './rule.ts'

/** Detects records that retention deleted before the group consumed them. */
export const recordsRemoved: Rule = ({ name, partitions }) => {
  const affected = partitions.filter(
    ({ committed, start }) => committed !== null && start !== null && committed < start,
  )
  const [first] = affected
  if (first === undefined) return undefined
  const lost = affected.reduce((sum, { committed, start }) => sum + (start ?? 0) - (committed ?? 0), 0)
  return {
    cause: 'records removed',
    sentences: [
      `${name} missed records in ${formatPartitions(affected)}: retention deleted ${plural(lost, 'record')} before the group consumed them.`,
      `${first.topic}/${first.partition} now starts at offset ${first.start}, but the committed offset is ${first.committed}. Depending on auto.offset.reset, consumers resume at the earliest offset, resume at the latest offset, or fail.`,
    ],
    remedies: [
      {
        purpose: 'To resume at the earliest offset, stop the consumers and run',
        command: `samsa group reset ${name} --topic ${first.topic}:${affected
          .filter(({ topic }) => topic === first.topic)
          .map(({ partition }) => partition)
          .join(',')} --to-earliest --execute`,
      },
      { purpose: 'To keep records longer', command: `samsa config set topic ${first.topic} retention.ms=…` },
    ],
    partitions: affected,
  }
}

/** Returns the offset of the owning client's first fetch from a partition, if a node has recorded it. */
function firstPosition({ clients }: Case, partition: PartitionEvidence): number | undefined {
  const { member } = partition
  if (member === undefined) return undefined
  const own = (clients?.fetches ?? []).filter((fetch) => formatClient(fetch) === formatClient(member))
  const positions = own
    .flatMap((fetch) => fetch.positions)
    .filter((position) => partitionKey(position) === partitionKey(partition))
  return positions.length === 0 ? undefined : Math.min(...positions.map(({ offset }) => offset))
}

/** Returns whether the partition's first owner still owns it, and nothing was committed before that member joined. */
function isNewIn({ log }: Pick<GroupEvidence, 'log'>, partition: PartitionEvidence): boolean {
  const key = partitionKey(partition)
  const life = log?.lives.find(({ partitions }) => partitions.includes(key))
  const first = log?.commits.get(key)?.[0]
  return life !== undefined && life.to === null && (first === undefined || first.at >= life.from)
}

/** Detects a new group that skipped existing records because of `auto.offset.reset=latest`. */
export const beganAtEnd: Rule = (group) => {
  const { name } = group
  const affected = group.partitions.flatMap((partition) => {
    const { committed, start, end } = partition
    const offset = firstPosition(group, partition)
    if (start === null || end === null || offset === undefined || offset <= start || !isNewIn(group, partition))
      return []
    return committed === null || committed === offset ? [{ partition, passed: offset - start }] : []
  })
  const [first] = affected
  if (first === undefined) return undefined
  const passed = affected.reduce((sum, entry) => sum + entry.passed, 0)
  const places = affected.map(({ partition }) => partition)
  return {
    cause: 'began at the end',
    sentences: [
      `${name} is new and started at the end of ${formatPartitions(places)}, so it skipped ${plural(passed, 'earlier record')}.`,
      'Set auto.offset.reset=earliest to make a new group start with the first record.',
    ],
    remedies: [fromStart(name, first.partition.topic)],
    partitions: places,
  }
}

function fromStart(name: string, topic: string): Remedy {
  return {
    purpose: 'To consume the earlier records, stop the consumers and run',
    command: `samsa group reset ${name} --topic ${topic} --to-earliest --execute`,
  }
}

/** Reports a group without committed offsets on clusters that do not track fetches, where the cause is ambiguous. */
export const noOffsetYet: Rule = (group) => {
  if (group.clients !== undefined) return undefined
  const affected = partitionsOf(group.stalled).filter(
    ({ committed, member }) => committed === null && member !== undefined,
  )
  const [first] = affected
  if (first === undefined) return undefined
  return {
    cause: 'began at the end',
    sentences: [
      `${group.name} has no committed offset for ${formatPartitions(affected)}: either it started at the end (auto.offset.reset=latest) and no records have arrived since, or it consumes without committing.`,
    ],
    remedies: [fromStart(group.name, first.topic)],
    partitions: affected,
  }
}

/**
 * Returns a hint for clusters that do not track fetches. There, a group that consumed everything before its first
 * commit is indistinguishable from one that started at the end.
 */
export function startedAtEndHint(evidence: GroupEvidence): readonly string[] {
  if (evidence.clients !== undefined) return []
  const affected = evidence.partitions.filter((partition) => {
    const { committed, start, unread } = partition
    const commits = evidence.log?.commits.get(partitionKey(partition)) ?? []
    if (committed === null || start === null || committed <= start || unread.length > 0) return false
    return isNewIn(evidence, partition) && commits.every(({ offset }) => offset === committed)
  })
  if (affected.length === 0) return []
  const passed = affected.reduce((sum, { committed, start }) => sum + (committed ?? 0) - (start ?? 0), 0)
  return [
    `The group is new. If it did not receive the ${plural(passed, 'record')} in ${formatPartitions(affected)}, it started at the end. Set auto.offset.reset=earliest to make a new group start with the first record.`,
  ]
}
