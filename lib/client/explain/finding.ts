/** The result types of a group diagnosis, and helpers for detecting and describing stalled partitions. */
import type { Timestamp } from '../../common/ids.ts'
import { clockTime, plural } from '../../common/quantities.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { ClientName } from './client-activity.ts'
import type { GroupEvidence, PartitionEvidence } from './group-evidence.ts'

/** Identifies the cause of a finding. The values appear in `--json` output and must not change. */
export type Cause =
  | 'offsets held by a transaction'
  | 'no leader'
  | 'not allowed'
  | 'no such topic'
  | 'a record ends its members'
  | 'handler too slow'
  | 'no members'
  | 'dead member'
  | 'rebalances'
  | 'open transaction'
  | 'records removed'
  | 'quota'
  | 'slower than what arrives'
  | 'member does not commit'
  | 'partition without a member'
  | 'more members than partitions'
  | 'began at the end'
  | 'none'

/** A suggested command and its purpose, such as `To inspect the record`. */
export interface Remedy {
  readonly purpose: string
  readonly command: string
}

/** A diagnosed cause, with its explanation and suggested commands. */
export interface Finding {
  readonly cause: Cause
  /** The explanation. The first sentence states the cause. */
  readonly sentences: readonly string[]
  readonly remedies: readonly Remedy[]
  /** The partitions that this finding explains. */
  readonly partitions: readonly NamedPartition[]
}

/** A partition that has unconsumed records but whose committed offset is not advancing. */
export interface Stalled {
  readonly partition: PartitionEvidence
  /** The time since which the group could have made progress. */
  readonly since: Timestamp
}

/** How long without progress is still normal, given the default commit interval of five seconds. */
const stallThresholdMs = 12_000

/** Returns the partitions that have unconsumed records and no recent progress. */
export function stalledPartitions({ at, partitions, log }: GroupEvidence): readonly Stalled[] {
  return partitions.flatMap((partition) => {
    const [first] = partition.unread
    if (first === undefined) return []
    const moved =
      partition.committed === null
        ? (log?.lives.find(({ partitions: own }) => own.includes(partitionKey(partition)))?.from ?? 0)
        : lastMove(partition, log?.commits.get(partitionKey(partition)))
    const since = Math.max(moved, first.timestamp)
    return at - since < stallThresholdMs ? [] : [{ partition, since }]
  })
}

/** Returns when the committed offset last changed, or 0 if the log no longer has that commit. */
function lastMove({ committed }: PartitionEvidence, commits: readonly { at: Timestamp; offset: number }[] = []) {
  let since = 0
  for (const commit of [...commits].reverse()) {
    if (commit.offset !== committed) return since === 0 ? commit.at : since
    since = commit.at
  }
  return since
}

/** Formats partitions as `orders/3` or `orders/0 and 2 other partitions`. */
export function formatPartitions(partitions: readonly NamedPartition[]): string {
  const [first] = partitions
  if (first === undefined) return 'no partition'
  const others = partitions.length - 1
  return `${first.topic}/${first.partition}${others === 0 ? '' : ` and ${plural(others, 'other partition')}`}`
}

/** Formats a client as `worker-2 (10.0.0.7)`. */
export function formatClient({ clientId, clientHost }: ClientName): string {
  const host = clientHost.replace(/^\//, '')
  return clientId === '' ? host : `${clientId} (${host})`
}

/** Formats a time as `14:02:31`, and adds the date if it is 12 or more hours ago. */
export function formatTime(time: Timestamp, now: Timestamp): string {
  const text = clockTime(time).slice(0, 8)
  return now - time < 12 * 3_600_000 ? text : `${new Date(time).toISOString().slice(0, 10)} ${text}`
}
