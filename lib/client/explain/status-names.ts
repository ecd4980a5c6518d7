/** The statuses of a group. This file has no imports, because the web UI bundles it. */

/** The label of each status, most urgent first. */
export const statusLabels = {
  stuck: 'Stuck',
  unhealthy: 'Unhealthy',
  unknown: 'Lag unknown',
  behind: 'Behind',
  rebalancing: 'Rebalancing',
  inactive: 'No members',
  uncommitted: 'No offsets',
  uncertain: 'Uncertain',
  healthy: 'Healthy',
} as const

/** The status of a group. */
export type GroupStatus = keyof typeof statusLabels

interface Rated {
  readonly status: GroupStatus
  readonly lag: number | null
}

const order = Object.keys(statusLabels)

/** Returns 0 for the most urgent status, and higher numbers for the others. */
export function urgencyOf({ status }: Pick<Rated, 'status'>): number {
  return order.indexOf(status)
}

/** Whether a running group has a problem. A group without members may have been stopped on purpose. */
export function needsAttention(group: Pick<Rated, 'status'>): boolean {
  return urgencyOf(group) < order.indexOf('inactive')
}

/** Orders groups by urgency, and then by lag in descending order. */
export function mostUrgentFirst(a: Rated, b: Rated): number {
  return urgencyOf(a) - urgencyOf(b) || (b.lag ?? -1) - (a.lag ?? -1)
}
