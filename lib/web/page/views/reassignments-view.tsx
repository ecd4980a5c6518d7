/** The partition reassignments in progress. */
import type { ReassignmentView } from '../../../client/admin/reassignment-progress.ts'
import { usePolled, useReload } from '../parts/action.tsx'
import { Empty, Loading, View } from '../parts/layout.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { bytes, plural } from '../parts/text.ts'
import { linkTo } from '../route.ts'
import { useWatch } from '../store.ts'
import { Rebalance } from './rebalance.tsx'

const refreshMs = 2000

/** The list of reassignments. */
export function ReassignmentsView() {
  useWatch({})
  const [version, done] = useReload()
  const state = usePolled<{ readonly reassignments: readonly ReassignmentView[] }>(
    '/api/reassignments',
    refreshMs,
    version,
  )
  const rows = state.data?.reassignments
  return (
    <View
      title="Reassignments"
      summary={rows && `${plural(rows.length, 'partition')} in progress`}
      actions={<Rebalance done={done} />}
    >
      <Loading state={state} />
      {rows?.length === 0 && (
        <Empty icon="reassignments" title="No reassignment is in progress">
          "Rebalance" spreads the replicas evenly, and <code>samsa reassign</code> moves selected ones.
        </Empty>
      )}
      {rows !== undefined && rows.length > 0 && (
        <Table
          label="Reassignments"
          rows={rows}
          keyOf={({ topic, partition }) => `${topic}/${partition}`}
          columns={columns}
        />
      )}
    </View>
  )
}

const without = (ids: readonly number[], others: readonly number[]): string =>
  ids.filter((id) => !others.includes(id)).join(', ')

const columns: readonly Column<ReassignmentView>[] = [
  { title: 'Partition', cell: ({ topic, partition }) => <a href={linkTo('live', topic)}>{`${topic}/${partition}`}</a> },
  { title: 'From nodes', isMinor: true, cell: ({ replicas, adding }) => without(replicas, adding) },
  { title: 'To nodes', cell: ({ replicas, removing }) => without(replicas, removing) },
  { title: 'Leader', isMinor: true, cell: ({ leader }) => (leader === null ? 'none' : `node ${leader}`) },
  {
    title: 'Size',
    isNumber: true,
    isMinor: true,
    hint: "The size of the leader's replica",
    cell: ({ leaderBytes }) => bytes(leaderBytes),
  },
  {
    title: 'Copied',
    isWide: true,
    cell: ({ leaderBytes, newReplicas }) =>
      newReplicas.map(({ broker, inSync, bytes: size }) => (
        <label class="copied" key={broker}>
          <progress max={leaderBytes || 1} value={inSync ? leaderBytes || 1 : (size ?? 0)} />
          node {broker}: {inSync ? 'in sync' : size === null ? 'not responding' : bytes(size)}
        </label>
      )),
  },
]
