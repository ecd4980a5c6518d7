/** The result types of a group diagnosis, and the formatting that its messages share. */
import type { Timestamp } from '../../common/ids.ts'
import { clockTime, localDay, plural } from '../../common/quantities.ts'
import type { NamedPartition } from '../topic-partition.ts'
import type { ClientName } from './client-activity.ts'

/** Identifies the cause of a finding. The values appear in `--json` output and must not change. */
export type Cause =
  | 'offsets held by a transaction'
  | 'no leader'
  | 'too few replicas in sync'
  | 'unreadable records'
  | 'coordinator unavailable'
  | 'requests rejected'
  | 'node problem'
  | 'not allowed'
  | 'no such topic'
  | 'topology not ready'
  | 'a record ends its members'
  | 'members exit repeatedly'
  | 'handler too slow'
  | 'no members'
  | 'dead member'
  | 'rebalances'
  | 'open transaction'
  | 'transactions abort'
  | 'records removed'
  | 'offset beyond the end'
  | 'offsets move backward'
  | 'quota'
  | 'slower than what arrives'
  | 'constant lag'
  | 'catching up'
  | 'member does not commit'
  | 'partition not fetched'
  | 'records are retried'
  | 'partition without a member'
  | 'unsubscribed topic'
  | 'more members than partitions'
  | 'began at the end'
  | 'scheduled job'
  | 'records not accepted'
  | 'dead letters blocked'
  | 'dead letters rising'
  | 'handler stuck'
  | 'undetermined'
  | 'none'

/** Whether a finding is a problem. It is `uncertain` if the evidence fits both a problem and intended behavior. */
export type Health = 'unhealthy' | 'uncertain' | 'healthy'

/** A suggested command and its purpose, such as `To inspect the record`. */
export interface Remedy {
  readonly purpose: string
  readonly command: string
}

/** A diagnosis, with the observations that it rests on. */
export interface Finding {
  readonly cause: Cause
  readonly health: Health
  /** The diagnosis. The first sentence summarizes it. */
  readonly sentences: readonly string[]
  /** The facts that were observed, without interpretation. */
  readonly observations: readonly string[]
  /** The causes that fit the observations equally well, each with a way to recognize it. */
  readonly possibleCauses: readonly string[]
  readonly remedies: readonly Remedy[]
  /** The partitions that this finding explains. */
  readonly partitions: readonly NamedPartition[]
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
  return now - time < 12 * 3_600_000 ? text : `${localDay(time)} ${text}`
}

/** Formats a number of repetitions as `once`, `twice` or `3 times`. */
export function formatTimes(times: number): string {
  return times === 1 ? 'once' : times === 2 ? 'twice' : plural(times, 'time')
}
