/** Ranks consumer groups by how urgently they need help, and diagnoses the worst of them. */
import { useEffect, useMemo, useState } from 'preact/hooks'
import type { Finding } from '../../../client/explain/finding.ts'
import type { LagsJson, LagSummary } from '../../http/live/lags.ts'
import { type DataState, usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { store } from '../store.ts'

const refreshMs = 5000
/** A diagnosis watches its group for up to a minute, so only the worst groups are diagnosed, one at a time. */
const maxDiagnosed = 5
const diagnosedAgainMs = 120_000

/** The statuses, most urgent first. Only a diagnosis can find a group `unhealthy`. */
const statuses = {
  stuck: { tone: 'bad', label: 'Stuck' },
  unhealthy: { tone: 'bad', label: 'Unhealthy' },
  unknown: { tone: 'warn', label: 'Lag unknown' },
  behind: { tone: 'warn', label: 'Behind' },
  rebalancing: { tone: 'warn', label: 'Rebalancing' },
  inactive: { tone: 'plain', label: 'No members' },
  uncommitted: { tone: 'plain', label: 'No offsets' },
  healthy: { tone: 'good', label: 'Healthy' },
} as const
const order = Object.keys(statuses)

/** A group with its status, which takes its diagnosis into account. */
export interface RatedGroup extends Omit<LagSummary, 'status'> {
  readonly status: keyof typeof statuses
}

/** Returns 0 for the most urgent status, and higher numbers for the others. */
export function urgencyOf({ status }: Pick<RatedGroup, 'status'>): number {
  return order.indexOf(status)
}

/** Whether a running group has a problem. A group without members may have been stopped on purpose. */
export function needsAttention(group: RatedGroup): boolean {
  return urgencyOf(group) < order.indexOf('inactive')
}

/** The status of a group. */
export function StatusBadge({ group: { status } }: { readonly group: RatedGroup }) {
  // A node of the previous release reports no status.
  const { tone, label } = statuses[status] ?? { tone: 'plain', label: 'Unknown' }
  return <Badge tone={tone}>{label}</Badge>
}

/** The main finding for each diagnosed group. It is undefined if the diagnosis failed. */
const diagnoses = new Map<string, { readonly at: number; readonly finding: Finding | undefined }>()
let isDiagnosing = false

async function diagnoseNext(groups: readonly RatedGroup[]): Promise<void> {
  const suspects = groups
    .filter(needsAttention)
    .slice(0, maxDiagnosed)
    .map(({ group }) => group)
  for (const name of diagnoses.keys()) if (!suspects.includes(name)) diagnoses.delete(name)
  const name = suspects.find((suspect) => Date.now() - (diagnoses.get(suspect)?.at ?? 0) > diagnosedAgainMs)
  if (name === undefined || isDiagnosing) return
  isDiagnosing = true
  const response = await store.connection
    ?.request<{ readonly findings: readonly Finding[] }>('GET', `/api/groups/${encodeURIComponent(name)}/explanation`)
    // If the diagnosis fails, the cause that was derived from the lag readings is still shown.
    .catch(() => undefined)
  const finding = response?.findings.find(({ health }) => health === 'unhealthy') ?? response?.findings[0]
  diagnoses.set(name, { at: Date.now(), finding })
  isDiagnosing = false
}

function withDiagnosis(group: RatedGroup): RatedGroup {
  const finding = needsAttention(group) ? diagnoses.get(group.group)?.finding : undefined
  if (finding === undefined) return group
  const cause = finding.sentences[0] ?? group.cause
  if (finding.health === 'healthy') return { ...group, status: 'healthy', cause }
  return {
    ...group,
    cause,
    status: finding.health === 'unhealthy' && group.status !== 'stuck' ? 'unhealthy' : group.status,
  }
}

function ranked(groups: readonly RatedGroup[]): readonly RatedGroup[] {
  return groups.toSorted((a, b) => urgencyOf(a) - urgencyOf(b) || (b.lag ?? -1) - (a.lag ?? -1))
}

/** Polls the lag of all groups, and returns them with the most urgent first. */
export function useRatedGroups(): DataState<readonly RatedGroup[]> {
  const { data, ...state } = usePolled<LagsJson>('/api/lags', refreshMs)
  const [version, setVersion] = useState(0)
  useEffect(() => {
    if (data !== undefined) void diagnoseNext(ranked(data.groups)).then(() => setVersion((before) => before + 1))
  }, [data])
  const groups = useMemo(() => data && ranked(data.groups.map(withDiagnosis)), [data, version])
  return groups === undefined ? state : { ...state, data: groups }
}
