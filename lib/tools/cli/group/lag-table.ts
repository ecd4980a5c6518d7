/** Lag by group and topic, with rates. */
import { type GroupLag, totalLag, isLagUnknown } from '../../../client/admin/lag.ts'
import { type LagReason, reasonOf } from '../../../client/admin/lag-reasons.ts'
import { stateText } from './format.ts'
import { count, duration } from '../../../common/quantities.ts'
import { fittingTable } from '../shared/output.ts'

/** The lag of one group on one topic. `topic` is null for hidden topics, and for a group without any partition. */
export interface LagRow {
  readonly group: string
  readonly state: string
  readonly members: number
  readonly topic: string | null
  readonly partitions: number
  /** The number of partitions that are assigned to a member. */
  readonly read: number
  readonly committed: number
  readonly end: number
  /** The total lag, or null if it is unknown. */
  readonly lag: number | null
  /** Highest lag of a partition. */
  readonly worst: number | null
  /** Why a partition's lag is unknown or its consumer is blocked, or null if neither applies. */
  readonly reason: string | null
  /** The rate since the previous sample, or null for the first sample. */
  readonly consumedPerSecond: number | null
  readonly producedPerSecond: number | null
}

/** Returns one row per topic of a group. */
export function lagRows(
  { group, partitions, hiddenTopics }: GroupLag,
  reasons: readonly LagReason[] = [],
): readonly LagRow[] {
  const { groupId, state, members } = group
  const common = { group: groupId, state, members: members.length, consumedPerSecond: null, producedPerSecond: null }
  const topics = [...new Set(partitions.map(({ topic }) => topic))]
  const withoutTopic = {
    ...common,
    topic: null,
    partitions: 0,
    read: 0,
    committed: 0,
    end: 0,
    lag: null,
    worst: null,
    reason: reasons[0]?.text ?? null,
  }
  const rows = topics.map((topic) => {
    const own = partitions.filter((partitionLag) => partitionLag.topic === topic)
    const sum = (numbers: readonly (number | null)[]): number =>
      numbers.reduce<number>((total, value) => total + (value ?? 0), 0)
    return {
      ...common,
      topic,
      partitions: own.length,
      read: own.filter(({ member }) => member !== undefined).length,
      // A share group finishes records out of order, so its start offset does not show its rate.
      committed: sum(
        own.map(({ committed, end, lag }) =>
          group.type === 'share' && end !== null && lag !== null ? end - lag : committed,
        ),
      ),
      end: sum(own.map(({ end }) => end)),
      lag: totalLag(own),
      reason: own.map((partitionLag) => reasonOf(reasons, partitionLag)).find((reason) => reason !== null) ?? null,
      worst: own.some(isLagUnknown)
        ? null
        : own.reduce<number | null>((worst, { lag }) => (lag === null ? worst : Math.max(worst ?? 0, lag)), null),
    }
  })
  return rows.length === 0 || hiddenTopics > 0 ? [...rows, withoutTopic] : rows
}

/** Keeps the previous sample in order to compute rates. */
export class LagHistory {
  readonly #previous = new Map<string, { readonly row: LagRow; readonly atMs: number }>()

  /** Adds rates to the rows. `atMs` is a monotonic time. */
  add(rows: readonly LagRow[], atMs: number): readonly LagRow[] {
    const rated = rows.map((row) => {
      const key = `${row.group} ${row.topic ?? ''}`
      const previous = this.#previous.get(key)
      this.#previous.set(key, { row, atMs })
      if (previous === undefined || atMs <= previous.atMs) return row
      const rate = (now: number, then: number): number =>
        Math.max(0, Math.round(((now - then) * 1000) / (atMs - previous.atMs)))
      return {
        ...row,
        consumedPerSecond: rate(row.committed, previous.row.committed),
        producedPerSecond: rate(row.end, previous.row.end),
      }
    })
    const keys = new Set(rows.map(({ group, topic }) => `${group} ${topic ?? ''}`))
    if (rows.length > 0) for (const key of this.#previous.keys()) if (!keys.has(key)) this.#previous.delete(key)
    return rated
  }
}

/** Formats the rows, including rates if they are available. Less important columns are dropped to fit `width`. */
export function lagTable(rows: readonly LagRow[], width = Infinity): string {
  const hasRates = rows.some(({ consumedPerSecond }) => consumedPerSecond !== null)
  const heading = [
    'GROUP',
    'TOPIC',
    'STATE',
    'MEMBERS',
    'PARTITIONS',
    'ASSIGNED',
    'LAG',
    'MAX LAG',
    ...(hasRates ? ['PRODUCED/S', 'CONSUMED/S', 'CAUGHT UP IN'] : []),
  ]
  return fittingTable(
    ['ASSIGNED', 'PARTITIONS', 'MAX LAG', 'MEMBERS', 'PRODUCED/S'],
    heading,
    rows.map((row) => [
      row.group,
      row.topic ?? '-',
      stateText(row.state),
      row.members,
      row.partitions,
      row.read,
      row.lag ?? '?',
      row.worst ?? '?',
      ...(hasRates ? [row.producedPerSecond ?? 0, row.consumedPerSecond ?? 0, timeToCatchUp(row)] : []),
    ]),
    width,
  )
}

/** How long the group needs to catch up at the current rates. */
function timeToCatchUp({ lag, consumedPerSecond, producedPerSecond }: LagRow): string {
  if (lag === null || consumedPerSecond === null || producedPerSecond === null) return ''
  if (lag === 0) return '-'
  const gain = consumedPerSecond - producedPerSecond
  return gain > 0 ? duration((lag / gain) * 1000) : consumedPerSecond === 0 ? 'never' : `never, +${count(-gain)}/s`
}
