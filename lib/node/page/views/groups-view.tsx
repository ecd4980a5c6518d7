/** The list of consumer groups, sorted by lag in descending order. */
import type { LagSummary } from '../../http/live/lags.ts'
import { useData } from '../parts/action.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, duration, plural } from '../parts/text.ts'
import { Title } from '../parts/title.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo, useRoute } from '../route.ts'
import { useStore, useWatch } from '../store.ts'

interface Group {
  readonly groupId: string
  readonly type: string
  readonly state: string
}

const refreshMs = 2000
const lagRefreshMs = 5000

/** The group list. */
export function GroupsView() {
  const { picture } = useStore()
  const topic = useRoute().query.get('topic')
  useWatch({})
  const { data, problem } = useData<{ readonly groups: readonly Group[] }>(
    '/api/groups',
    Math.floor(picture.at / refreshMs),
  )
  const { data: lags } = useData<{ readonly groups: readonly LagSummary[] }>(
    '/api/lags',
    Math.floor(picture.at / lagRefreshMs),
  )
  const summaries = new Map(lags?.groups.map((summary) => [summary.group, summary]))
  const lagOf = ({ groupId }: Group): number => summaries.get(groupId)?.lag ?? -1
  const all = (data?.groups ?? []).filter(
    ({ groupId }) => topic === null || summaries.get(groupId)?.topics.includes(topic) === true,
  )
  const { field, matchesSearch } = useSearch('groups', (name) =>
    all.some(({ groupId }) => groupId === name) ? linkTo('groups', name) : undefined,
  )
  const groups = all
    .filter(({ groupId }) => matchesSearch(groupId))
    .toSorted((a, b) => lagOf(b) - lagOf(a) || a.groupId.localeCompare(b.groupId))
  return (
    <main>
      <header class="bar">
        <Title>{data === undefined ? 'Groups' : plural(groups.length, 'group')}</Title>
        {field}
        {topic !== null && (
          <span>
            that consume {topic} <a href={linkTo('groups')}>Show all</a>
          </span>
        )}
      </header>
      {problem !== undefined && <p class="problem">{problem}</p>}
      {data === undefined && problem === undefined && <Waiting />}
      {data?.groups.length === 0 && <p class="quiet">No groups yet.</p>}
      {data !== undefined && lags !== undefined && lags.groups.length < data.groups.length && (
        <p class="quiet">
          Lag and topics are shown for only {count(lags.groups.length)} of {count(data.groups.length)} groups. Open a
          group to see its details.
        </p>
      )}
      <Table label="Groups" rows={groups} keyOf={({ groupId }) => groupId} columns={columnsOf(summaries)} />
    </main>
  )
}

function columnsOf(summaries: ReadonlyMap<string, LagSummary>): readonly Column<Group>[] {
  const summaryOf = ({ groupId }: Group): LagSummary | undefined => summaries.get(groupId)
  return [
    {
      title: 'Group',
      sortBy: ({ groupId }) => groupId,
      cell: ({ groupId }) => <a href={linkTo('groups', groupId)}>{groupId}</a>,
    },
    {
      title: 'Lag',
      isNumber: true,
      sortBy: (group) => summaryOf(group)?.lag,
      cell: (group) => count(summaryOf(group)?.lag),
    },
    {
      title: 'Oldest unread',
      sortBy: (group) => summaryOf(group)?.lagMs,
      cell: (group) => (summaryOf(group)?.lag === 0 ? '' : ageText(summaryOf(group)?.lagMs)),
    },
    {
      title: 'Members',
      isNumber: true,
      sortBy: (group) => summaryOf(group)?.members,
      cell: (group) => count(summaryOf(group)?.members),
    },
    {
      title: 'Topics',
      isWide: true,
      cell: (group) => (
        <span title={summaryOf(group)?.topics.join(', ')}>{topicsText(summaryOf(group)?.topics ?? [])}</span>
      ),
    },
    { title: 'State', sortBy: ({ state }) => state, cell: ({ state }) => state },
    { title: 'Protocol', sortBy: ({ type }) => type, cell: ({ type }) => type },
  ]
}

function ageText(ms: number | null | undefined): string {
  return ms === null || ms === undefined ? '–' : `${duration(ms)} old`
}

function topicsText(topics: readonly string[]): string {
  return topics.length <= 3 ? topics.join(', ') : `${topics.slice(0, 2).join(', ')} and ${topics.length - 2} more`
}
