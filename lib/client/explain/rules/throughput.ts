/** Rules for a group that is making progress but is too slow. */
import { count, duration, plural } from '../../../common/quantities.ts'
import { formatClient, formatPartitions } from '../finding.ts'
import type { PartitionEvidence } from '../group-evidence.ts'
import { partitionKey } from '../../topic-partition.ts'
import type { Case, Rule } from './rule.ts'

/** Estimates the group's consumption rate in records per minute from its commits in the last two minutes. */
function consumedPerMinute({ log, at }: Case, partition: PartitionEvidence): number | undefined {
  const commits = (log?.commits.get(partitionKey(partition)) ?? []).filter((commit) => commit.at > at - 120_000)
  const [first, last] = [commits[0], commits.at(-1)]
  if (first === undefined || last === undefined || last.at - first.at < 2000) return undefined
  return ((last.offset - first.offset) * 60_000) / (last.at - first.at)
}

interface Pace {
  readonly partition: PartitionEvidence
  readonly lag: number
  readonly consumed: number
  readonly produced: number
}

/** Returns the partitions that have significant lag although the group is making progress. */
function paces(group: Case): readonly Pace[] {
  return group.partitions.flatMap((partition) => {
    const { committed, end, unread, producedPerMinute } = partition
    const consumed = consumedPerMinute(group, partition)
    if (
      group.explained.has(partitionKey(partition)) ||
      unread.length === 0 ||
      committed === null ||
      end === null ||
      consumed === undefined
    )
      return []
    const lag = end - committed
    // Ignore lag that can build up between two commits (up to 15 seconds of consumption).
    return lag * 60_000 <= consumed * 15_000 ? [] : [{ partition, lag, consumed, produced: producedPerMinute ?? 0 }]
  })
}

/** Detects a consumer that is throttled by a quota. */
export const quotaReached: Rule = (group) => {
  const quotas = group.quotas.flatMap(({ entity, values }) =>
    values.filter(({ key }) => key === 'consumer_byte_rate').map(({ value }) => ({ entity, value })),
  )
  if (quotas.length === 0) return undefined
  for (const { partition, consumed } of paces(group)) {
    const { member, unread } = partition
    if (member === undefined) continue
    const recordBytes =
      unread.reduce((sum, { key, value }) => sum + (key?.length ?? 0) + (value?.length ?? 0) + 10, 0) / unread.length
    const own = group.partitions.filter(
      (other) => other.member?.memberId === member.memberId && other.leader === partition.leader,
    )
    const rate = own.reduce(
      (sum, other) => sum + (consumedPerMinute(group, other) ?? (other === partition ? consumed : 0)),
      0,
    )
    const bytesPerSecond = (rate * recordBytes) / 60
    const quota = quotas.find(
      ({ entity, value }) =>
        entity.every(
          ({ entityType, entityName }) =>
            entityType !== 'client-id' || entityName === null || entityName === member.clientId,
        ) && bytesPerSecond > 0.6 * value,
    )
    if (quota === undefined) continue
    const quotaEntity = quota.entity
      .map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`)
      .join(', ')
    return {
      cause: 'quota',
      sentences: [
        `${group.name} is throttled by a quota: ${formatClient(member)} reads about ${count(bytesPerSecond / 1000)} kB/s from node ${partition.leader}, and the quota for ${quotaEntity} is ${count(quota.value / 1000)} kB/s.`,
      ],
      remedies: [{ purpose: 'To see the quotas', command: 'samsa quota list' }],
      partitions: own,
    }
  }
  return undefined
}

/** Detects a group that consumes more slowly than records are produced, or is working through a backlog. */
export const slower: Rule = (group) => {
  const lagging = paces(group)
  if (lagging.length === 0) return undefined
  const total = (pick: (pace: Pace) => number): number => lagging.reduce((sum, pace) => sum + pick(pace), 0)
  const [lag, consumed, produced] = [
    total((pace) => pace.lag),
    total((pace) => pace.consumed),
    total((pace) => pace.produced),
  ]
  const slowest = Math.max(
    ...lagging.map((pace) => (pace.consumed > pace.produced ? pace.lag / (pace.consumed - pace.produced) : Infinity)),
  )
  const members = new Set(lagging.map(({ partition }) => partition.member?.memberId)).size
  const free = group.partitions.length - members
  const rates = `It consumes ${count(consumed / 60)} records per second, while ${count(produced / 60)} are produced.`
  return {
    cause: 'slower than what arrives',
    sentences: [
      slowest === Infinity
        ? `${group.name} is slower than the producers on ${formatPartitions(lagging.map(({ partition }) => partition))}: it is ${plural(lag, 'record')} behind and the lag is growing.`
        : `${group.name} is making progress but is ${plural(lag, 'record')} behind on ${formatPartitions(lagging.map(({ partition }) => partition))}: it will catch up in about ${duration(slowest * 60_000)}.`,
      rates,
      ...(slowest === Infinity && free > 0 ? [`You can add up to ${plural(free, 'consumer')}.`] : []),
    ],
    remedies: [{ purpose: 'To watch the lag', command: `samsa group lag ${group.name} --watch` }],
    partitions: lagging.map(({ partition }) => partition),
  }
}
