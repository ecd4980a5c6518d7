/** The list of consumer groups, with those that need help first. */
import { useMemo } from 'preact/hooks'
import type { ListedGroup } from '../../../client/admin/groups.ts'
import { urgencyOf } from '../../../client/explain/status-names.ts'
import { usePolled } from '../parts/action.tsx'
import { Empty, Loading, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { count, duration, plural } from '../parts/text.ts'
import { linkTo, useRoute } from '../route.ts'
import { useWatch } from '../store.ts'
import { type RatedGroup, StatusBadge, useRatedGroups } from './group-status.tsx'
import { profileFlag } from '../console.ts'

const refreshMs = 3000

/** A group, and its status once its lag has been read. */
interface Row extends ListedGroup {
  readonly rated: RatedGroup | undefined
}

/** The group list. */
export function GroupsView() {
  const topic = useRoute().query.get('topic')
  useWatch({})
  const listed = usePolled<{ readonly groups: readonly ListedGroup[] }>('/api/groups', refreshMs)
  const { data: rated } = useRatedGroups()
  const all = useMemo(() => rowsOf(listed.data?.groups ?? [], rated ?? []), [listed.data, rated])
  const { field, matchesSearch } = useSearch('groups', (name) =>
    all.some(({ groupId }) => groupId === name) ? linkTo('groups', name) : undefined,
  )
  const rows = all.filter((row) => matchesSearch(row.groupId) && (topic === null || row.rated?.topics.includes(topic)))
  return (
    <View title="Groups" summary={listed.data && plural(rows.length, 'group')}>
      <div class="toolbar">
        {field}
        {topic !== null && (
          <span>
            Only groups that consume <b>{topic}</b> are listed. <a href={linkTo('groups')}>Show all</a>
          </span>
        )}
      </div>
      <Loading state={listed} />
      {rows.length > 0 && <Table label="Groups" rows={rows} keyOf={({ groupId }) => groupId} columns={columns} />}
      {listed.data !== undefined && rows.length === 0 && (
        <Empty icon="groups" title={all.length === 0 ? 'No groups yet' : 'No group matches'}>
          A group appears when a consumer joins it, as with{' '}
          <code>samsa consume orders --group billing{profileFlag}</code>.
        </Empty>
      )}
      {rated !== undefined && rated.length < all.length && (
        <p class="footnote">
          The lag has been read for {count(rated.length)} of {count(all.length)} groups. Open a group to see its
          details.
        </p>
      )}
    </View>
  )
}

/** Puts the groups in the order of `rated`, followed by the groups whose lag has not been read. */
function rowsOf(groups: readonly ListedGroup[], rated: readonly RatedGroup[]): readonly Row[] {
  const ranks = new Map(rated.map(({ group }, index) => [group, index]))
  const rankOf = ({ groupId }: ListedGroup): number => ranks.get(groupId) ?? rated.length
  return groups.toSorted((a, b) => rankOf(a) - rankOf(b)).map((group) => ({ ...group, rated: rated[rankOf(group)] }))
}

function typeOf({ type, rated }: Row): string {
  return rated?.isProgram === true ? 'stream or SQL' : type
}

const columns: readonly Column<Row>[] = [
  {
    title: 'Group',
    sortBy: ({ groupId }) => groupId,
    cell: ({ groupId }) => <a href={linkTo('groups', groupId)}>{groupId}</a>,
  },
  {
    title: 'Status',
    sortBy: ({ rated }) => rated && urgencyOf(rated),
    cell: ({ rated }) => rated && <StatusBadge group={rated} />,
  },
  {
    title: 'Cause',
    isWide: true,
    isMinor: true,
    cell: ({ rated }) => (
      <span class="cause" title={rated?.cause}>
        {rated?.cause}
      </span>
    ),
  },
  { title: 'Lag', isNumber: true, sortBy: ({ rated }) => rated?.lag, cell: ({ rated }) => count(rated?.lag) },
  {
    title: 'Oldest unread',
    isNumber: true,
    isMinor: true,
    sortBy: ({ rated }) => rated?.lagMs,
    cell: ({ rated }) =>
      rated?.lag === 0 ? '' : typeof rated?.lagMs === 'number' ? `${duration(rated.lagMs)} old` : '–',
  },
  {
    title: 'Members',
    isNumber: true,
    isMinor: true,
    sortBy: ({ rated }) => rated?.members,
    cell: ({ rated }) => count(rated?.members),
  },
  {
    title: 'Topics',
    isMinor: true,
    cell: ({ rated: { topics = [] } = {} }) => (
      <span class="line short" title={topics.join(', ')}>
        {topics[0]}
        {topics.length > 1 && ` +${topics.length - 1}`}
      </span>
    ),
  },
  { title: 'State', isMinor: true, sortBy: ({ state }) => state, cell: ({ state }) => state },
  { title: 'Type', isMinor: true, sortBy: typeOf, cell: typeOf },
]
