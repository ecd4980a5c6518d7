/** Explains why a group's lag is unknown, or why its members are blocked. */
import type { Millis } from '../../common/ids.ts'
import { addTo } from '../../common/lists.ts'
import { plural } from '../../common/quantities.ts'
import type { Cluster } from '../cluster.ts'
import { type NamedPartition, partitionKey } from '../topic-partition.ts'
import type { GroupLag, PartitionLag } from './lag.ts'
import { heldOffsets, type HeldOffsets, holdText, openOffsetTransactions } from './offset-holders.ts'
import { totalInFlight } from './share-groups.ts'

/** An explanation and the partitions that it applies to. */
export interface LagReason {
  readonly partitions: readonly NamedPartition[]
  /** The explanation, such as `nothing is committed yet`. */
  readonly text: string
  /** A suggested action. */
  readonly advice?: string
}

/** A short timeout, because the lag is still worth showing without an explanation. */
const maxWaitMs: Millis = 2000
/** Transactions that have been open for less than this are normal and are not reported. */
const minReportedAgeMs: Millis = 10_000

/** Returns the explanations keyed by group id, omitting groups that need none. Does not throw. */
export async function lagReasons(
  cluster: Cluster,
  groups: readonly GroupLag[],
): Promise<ReadonlyMap<string, readonly LagReason[]>> {
  const isRemarkable = ({ lag, activity }: PartitionLag): boolean => lag !== 0 || Boolean(activity?.deadLetterProblem)
  const lagging = groups.filter(
    ({ partitions, hiddenTopics }) => hiddenTopics > 0 || partitions.length === 0 || partitions.some(isRemarkable),
  )
  if (lagging.length === 0) return new Map()
  const open = await openOffsetTransactions(cluster, maxWaitMs).catch(() => [])
  const missing = await missingTopics(cluster, lagging).catch(() => new Set<string>())
  const reasonsByGroup = new Map<string, readonly LagReason[]>()
  for (const { group, partitions, hiddenTopics } of lagging) {
    const unread = partitions.filter(({ lag }) => lag !== 0)
    const isShare = group.type === 'share'
    const notStarted = isShare ? 'the group has no start offset yet' : 'nothing is committed yet'
    const held = isShare
      ? undefined
      : await heldOffsets(cluster, open, group.groupId, unread, maxWaitMs).catch(() => undefined)
    const reasons = [
      ...(hiddenTopics > 0
        ? [{ partitions: [], text: `ACLs hide ${plural(hiddenTopics, 'topic')} of the group` }]
        : []),
      ...deadLetterReasons(partitions),
      ...transactionReasons(held, unread, cluster.deps.clock.now()),
      ...otherReasons(held, unread, missing, notStarted),
    ]
    if (partitions.length === 0 && reasons.length === 0) reasons.push({ partitions: [], text: notStarted })
    if (reasons.length > 0) reasonsByGroup.set(group.groupId, reasons)
  }
  return reasonsByGroup
}

/** Returns the explanation for one partition, or null if there is none. */
export function reasonOf(reasons: readonly LagReason[] | undefined, partition: NamedPartition): string | null {
  const key = partitionKey(partition)
  const reason = reasons?.find(({ partitions }) => partitions.some((candidate) => partitionKey(candidate) === key))
  return reason === undefined ? null : [reason.text, reason.advice ?? []].flat().join('. ')
}

async function missingTopics(cluster: Cluster, groups: readonly GroupLag[]): Promise<ReadonlySet<string>> {
  const withoutEnd = groups.flatMap(({ partitions }) => partitions.filter(({ end }) => end === null))
  if (withoutEnd.length === 0) return new Set()
  const { topics } = await cluster.metadata([...new Set(withoutEnd.map(({ topic }) => topic))])
  return new Set(topics.flatMap(({ name, error }) => (error === 'UNKNOWN_TOPIC_OR_PARTITION' ? [name] : [])))
}

function deadLetterReasons(all: readonly PartitionLag[]): readonly LagReason[] {
  const byMessage = new Map<string, PartitionLag[]>()
  for (const entry of all)
    if (entry.activity?.deadLetterProblem) addTo(byMessage, entry.activity.deadLetterProblem.message, entry)
  return Array.from(byMessage, ([advice, partitions]) => {
    const kept = totalInFlight(partitions)?.awaitingDeadLetter ?? 0
    const consequence = kept === 0 ? '' : `, so the group is keeping ${plural(kept, 'failed record')}`
    return { partitions, text: `dead letters cannot be written${consequence}`, advice }
  })
}

function transactionReasons(
  held: HeldOffsets | undefined,
  unread: readonly PartitionLag[],
  now: number,
): readonly LagReason[] {
  if (held === undefined) return []
  const { partitions, transactions } = held
  const keys = new Set(partitions.map(partitionKey))
  const isUnknown = unread.some((entry) => entry.lag === null && keys.has(partitionKey(entry)))
  const isLong = transactions.some(({ since }) => since !== null && now - since >= minReportedAgeMs)
  if (!isUnknown && !isLong) return []
  return [{ partitions, ...holdText(held) }]
}

function otherReasons(
  held: HeldOffsets | undefined,
  unread: readonly PartitionLag[],
  missing: ReadonlySet<string>,
  notStarted: string,
): readonly LagReason[] {
  const keys = new Set(held?.partitions.map(partitionKey))
  const unknown = unread.filter((entry) => entry.lag === null && !keys.has(partitionKey(entry)))
  const withoutEnd = unknown.filter(({ end }) => end === null)
  const reasons: readonly LagReason[] = [
    {
      partitions: withoutEnd.filter(({ topic }) => missing.has(topic)),
      text: 'the topic does not exist any more',
    },
    {
      partitions: withoutEnd.filter(({ topic }) => !missing.has(topic)),
      text: 'the leader is not responding',
      advice: `"samsa explain ${withoutEnd[0]?.topic ?? ''}" shows why`,
    },
    { partitions: unknown.filter(({ end }) => end !== null), text: notStarted },
  ]
  return reasons.filter(({ partitions }) => partitions.length > 0)
}
