/** Rules for a group that is making progress, but has a backlog or more members than it can use. */
import type { Millis } from '../../../common/ids.ts'
import { bytes, count, duration, plural } from '../../../common/quantities.ts'
import { minWatchMs } from '../commit-rhythm.ts'
import { formatClient } from '../finding.ts'
import { growthOf, hasBacklog, lagOf, type Trend, trendOf } from '../lag-trend.ts'
import type { Assigned } from '../owners.ts'
import { type Case, lagRemedy, observeWait, partitionsOf, type Rule, type Verdict, where } from './rule.ts'

/** A backlog that takes less than this to consume is normal, unless it keeps growing. */
const normalBacklogMs: Millis = 12_000

/** A backlog that takes longer than this to consume may be a problem, although it is shrinking. */
const longCatchUpMs: Millis = 7_200_000

/** The partitions of one consumer. They are judged together, because a consumer may work on one of them at a time. */
interface Share {
  readonly entries: readonly Assigned[]
  /** The partitions that have a backlog, starting with the largest. */
  readonly behind: readonly Assigned[]
  readonly intervalMs: Millis
  readonly trend: Trend | undefined
}

function sharesWithBacklog({ open }: Case): readonly Share[] {
  const isBehind = ({ partition, isQueued }: Assigned): boolean => isQueued || hasBacklog(partition)
  return Array.from(new Set(open.filter(isBehind).map(({ owner }) => owner)), (owner): Share => {
    const entries = open.filter((entry) => entry.owner === owner)
    const behind = entries.filter(isBehind).sort((a, b) => lagOf([b.partition]) - lagOf([a.partition]))
    const intervalMs = Math.min(...entries.map((entry) => entry.intervalMs ?? 0))
    return { entries, behind, intervalMs, trend: trendOf(partitionsOf(entries), intervalMs) }
  }).sort((a, b) => lagOf(partitionsOf(b.entries)) - lagOf(partitionsOf(a.entries)))
}

function rate(perSecond: number): string {
  return perSecond < 100 ? String(Number(perSecond.toPrecision(perSecond < 10 ? 2 : 3))) : count(perSecond)
}

function observeShare({ entries, behind, trend }: Share): readonly string[] {
  const owner = entries[0]?.owner
  const queued = behind.filter(({ isQueued }) => isQueued)
  return [
    `${owner === undefined ? 'The group' : formatClient(owner)} has a lag of ${count(lagOf(partitionsOf(entries)))} in ${plural(entries.length, 'partition')}.`,
    ...(trend === undefined
      ? []
      : [
          `In the ${count(trend.periodMs / 1000)} s before the last commit, that lag went from about ${count(trend.lagBefore)} to ${count(trend.lagAfter)}.`,
          `Recently, the committed offsets advanced by ${rate(trend.consumed)} per second, and the end offsets by ${rate(trend.produced)}.`,
        ]),
    ...(queued.length === 0
      ? []
      : [`Nothing was committed recently in ${where(queued)}, while the same consumer worked on other partitions.`]),
  ]
}

/**
 * Returns the fetch quotas that may apply to a partition's owner. Quotas of all users are included, because a group
 * description does not name the users of its members.
 */
function quotasOf({ quotas }: Case, { owner }: Assigned): readonly { readonly text: string; readonly limit: number }[] {
  return quotas
    .filter(({ entity }) =>
      entity.every(
        ({ entityType, entityName }) =>
          entityType !== 'client-id' || entityName === null || entityName === owner?.clientId,
      ),
    )
    .flatMap(({ entity, values }) => {
      const names = entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? '(default)'}`).join(', ')
      return values
        .filter(({ key }) => key === 'consumer_byte_rate')
        .map(({ value }) => ({
          limit: value,
          text: `The consumer_byte_rate quota for ${names} is ${bytes(value)}/s per broker.`,
        }))
    })
}

const quotaRemedy = { purpose: 'To see the quotas', command: 'samsa quota list' }

/** Detects a lagging consumer that Samsa's nodes are throttling. */
export const throttled: Rule = (group) => {
  const throttleOf = ({ owner }: Assigned) =>
    group.throttled.find(({ clientId, quota }) => clientId === owner?.clientId && quota !== 'producer_byte_rate')
  const affected = group.open.filter(
    (entry) => (entry.state !== 'onTime' || hasBacklog(entry.partition)) && throttleOf(entry) !== undefined,
  )
  const [first] = affected
  const throttle = first === undefined ? undefined : throttleOf(first)
  if (first?.owner === undefined || throttle === undefined) return undefined
  return {
    cause: 'quota',
    health: 'unhealthy',
    sentences: [
      `${group.name} is lagging on ${where(affected)}, and a quota is throttling ${formatClient(first.owner)}.`,
    ],
    observations: [
      `Node ${throttle.broker} has throttled the client id "${throttle.clientId}" of ${throttle.user} for ${duration(throttle.forMs)} because of its ${throttle.quota} quota.`,
      ...quotasOf(group, first).map(({ text }) => text),
      ...observeWait(group, affected),
    ],
    remedies: [quotaRemedy],
    partitions: partitionsOf(affected),
  }
}

/** Adds a quota to the possible causes of a verdict if the cluster does not report which clients it throttles. */
export function withQuota(rule: Rule): Rule {
  return (group) => {
    const verdict = rule(group)
    const entry = group.open.find(({ partition }) => partition === verdict?.partitions?.[0])
    const quotas = entry === undefined || group.clients !== null ? [] : quotasOf(group, entry)
    if (verdict === undefined || quotas.length === 0) return verdict
    const cause = 'A quota is throttling the consumer. In that case, its fetch-throttle-time-avg metric is above zero.'
    return {
      ...verdict,
      observations: [
        ...verdict.observations,
        ...quotas.map(({ text }) => text),
        `The next records take about ${bytes(entry?.partition.recordBytes ?? 0)} each.`,
      ],
      possibleCauses:
        verdict.health === 'healthy'
          ? []
          : [
              cause,
              ...(verdict.possibleCauses ?? [
                'The handler is too slow. In that case, the fetch-throttle-time-avg metric of the consumer is zero.',
              ]),
            ],
      remedies: [...(verdict.remedies ?? []), quotaRemedy],
    }
  }
}

/** Advises whether adding consumers would help with the partitions of the consumer that is furthest behind. */
function scalingAdvice({ group, all }: Case, { entries }: Share, { periodMs, consumed }: Trend): string {
  const hot = entries.find(({ partition }) => growthOf(partition, periodMs) > consumed)
  if (hot === undefined)
    return `Make the handler faster, or add consumers: the group has ${plural(group.members.length, 'member')} for ${plural(all.length, 'partition')}.`
  const total = all.reduce((sum, { partition }) => sum + growthOf(partition, periodMs), 0)
  const fraction = growthOf(hot.partition, periodMs) / total
  const isSkewed = all.length > 1 && fraction > 1.5 / all.length
  return `More consumers will not be enough, because ${where([hot])} alone receives more records than one consumer can process${isSkewed ? `: ${Math.round(100 * fraction)}% of all records` : ''}. Make the handler faster, or spread the records ${isSkewed ? 'more evenly' : 'over more partitions'}.`
}

/** Returns whether a backlog is too small to mention. */
function isNormal({ trend, intervalMs }: Share): boolean {
  return (
    trend !== undefined &&
    trend.direction !== 'growing' &&
    trend.direction !== 'rising' &&
    1000 * trend.lagAfter < trend.consumed * Math.max(normalBacklogMs, 1.5 * intervalMs)
  )
}

type Diagnosis = Pick<Verdict, 'cause' | 'health' | 'sentences' | 'possibleCauses' | 'isProvisional'>

function diagnose(group: Case, shares: readonly Share[], worst: Share): Diagnosis {
  const { trend } = worst
  const { name } = group
  const partitions = where(shares.flatMap(({ behind }) => behind))
  if (trend?.direction === 'growing')
    return {
      cause: 'slower than what arrives',
      health: 'unhealthy',
      isProvisional: trend.isTurning,
      sentences: [
        `${name} is falling behind on ${partitions}: records arrive faster than it consumes them.`,
        scalingAdvice(group, worst, trend),
      ],
    }
  if (trend?.direction === 'steady')
    return {
      cause: 'constant lag',
      health: 'uncertain',
      sentences: [
        `${name} keeps pace with the producers on ${partitions}, but stays about ${duration((1000 * trend.lagAfter) / Math.max(trend.consumed, 0.001))} behind them.`,
      ],
      possibleCauses: [
        'The application delays records or commits on purpose, as the consumer of a retry topic does. In that case, the delay matches its configuration.',
        'The consumer has no spare capacity to work off its backlog. In that case, it is busy all the time.',
      ],
    }
  if (trend?.direction === 'shrinking' && !trend.isTurning) {
    const remainingMs = Math.max(
      ...shares.map((share) =>
        share.trend === undefined ? 0 : (1000 * share.trend.lagAfter) / (share.trend.consumed - share.trend.produced),
      ),
    )
    return {
      cause: 'catching up',
      health: remainingMs > longCatchUpMs ? 'uncertain' : 'healthy',
      sentences: [
        `${name} is working through a backlog in ${partitions}. At the current rates, it will catch up in about ${duration(remainingMs)}.`,
      ],
    }
  }
  return {
    cause: 'undetermined',
    health: 'uncertain',
    isProvisional: true,
    sentences: [
      `${name} is making progress but has a backlog in ${partitions}, and it is too early to tell whether it will catch up. Run this command again in a minute.`,
    ],
    possibleCauses: [
      'The backlog comes from a burst or an interruption. In that case, the lag will shrink.',
      'Records arrive faster than the group consumes them. In that case, the lag will keep growing.',
    ],
  }
}

/** Reports the consumer with the worst lag trend, together with the consumers that have the same trend. */
export const backlog: Rule = (group) => {
  const rank = ({ trend }: Share): number =>
    trend === undefined ? 1 : { growing: 0, rising: 1, steady: 2, shrinking: trend.isTurning ? 1 : 3 }[trend.direction]
  const all = sharesWithBacklog(group)
  // Rates are derived from record timestamps. Only observing the group for a while shows whether those timestamps
  // reflect when the records arrived.
  const isVerified = group.at - group.watchedSince >= minWatchMs
  const notable = all.filter((share) => !isNormal(share)).sort((a, b) => rank(a) - rank(b))
  const [worst] = notable
  if (worst === undefined) return undefined
  const shares = notable.filter((share) => rank(share) === rank(worst))
  const diagnosis = diagnose(group, shares, worst)
  return {
    ...diagnosis,
    observations: shares.slice(0, 3).flatMap(observeShare),
    remedies: [lagRemedy(group)],
    partitions: partitionsOf(shares.flatMap(({ behind, entries }) => [...new Set([...behind, ...entries])])),
    isProvisional: diagnosis.isProvisional === true || !isVerified,
  }
}

/** Notes members that are idle because the group has more members than partitions. */
export const idleMembers: Rule = ({ name, group, all }) => {
  const idle = group.members.filter(({ assignment }) => assignment.every(({ partitions }) => partitions.length === 0))
  if (group.state !== 'Stable' || idle.length === 0 || all.length === 0 || group.members.length <= all.length)
    return undefined
  return {
    cause: 'more members than partitions',
    health: 'healthy',
    sentences: [
      `${name} has ${plural(idle.length, 'idle member')}, because it has more members than partitions. Idle members add no throughput, but take over if another member fails.`,
    ],
    observations: [`The group has ${plural(group.members.length, 'member')} and ${plural(all.length, 'partition')}.`],
  }
}
