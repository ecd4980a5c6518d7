/** Shows the statuses of groups, which the server computes. */
import { useMemo } from 'preact/hooks'
import { type GroupStatus, mostUrgentFirst, statusLabels } from '../../../client/explain/status-names.ts'
import type { LagsJson, LagSummary } from '../../http/live/lags.ts'
import { type DataState, usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'

const refreshMs = 5000

const tones = {
  stuck: 'bad',
  unhealthy: 'bad',
  unknown: 'warn',
  behind: 'warn',
  rebalancing: 'warn',
  inactive: 'plain',
  uncommitted: 'plain',
  uncertain: 'plain',
  healthy: 'good',
} as const

/** A group with its status. */
export type RatedGroup = LagSummary

/** The status of a group. */
export function StatusBadge({ group: { status } }: { readonly group: { readonly status: GroupStatus } }) {
  // A node of the previous release reports no status.
  return <Badge tone={tones[status] ?? 'plain'}>{statusLabels[status] ?? 'Unknown'}</Badge>
}

/** Polls the lag of all groups, and returns them with the most urgent first. */
export function useRatedGroups(): DataState<readonly RatedGroup[]> & Partial<Pick<LagsJson, 'incomplete'>> {
  const { data, ...state } = usePolled<LagsJson>('/api/lags', refreshMs)
  const groups = useMemo(() => data?.groups.toSorted(mostUrgentFirst), [data])
  return groups === undefined ? state : { ...state, data: groups, incomplete: data?.incomplete }
}
