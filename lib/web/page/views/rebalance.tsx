/** The dialog that previews and starts a rebalance. */
import type { Move } from '../../../client/reassign/planner.ts'
import type { RebalancePlan } from '../../http/api/rebalance.ts'
import { type Change, ChangeButton } from '../parts/change-form.tsx'
import { Table } from '../parts/table.tsx'
import { bytes, count, plural } from '../parts/text.ts'
import { store } from '../store.ts'
import { profileFlag } from '../console.ts'

const copiesOf = ({ before, replicas }: Move): number => replicas.filter((id) => !before.includes(id)).length
const change = (before: number, after: number): string =>
  before === after ? count(before) : `${count(before)} → ${count(after)}`

async function plan(): Promise<Change> {
  const { moves = [], brokers = [] } = (await store.connection?.request<RebalancePlan>('GET', '/api/rebalance')) ?? {}
  if (moves.length === 0)
    return { preview: <p>The cluster is balanced. No replica needs to move.</p>, apply: undefined }
  const copies = moves.reduce((sum, move) => sum + copiesOf(move), 0)
  const size = moves.reduce((sum, move) => sum + copiesOf(move) * (move.sizeBytes ?? 0), 0)
  const preview = (
    <>
      <p>
        This reassigns {plural(moves.length, 'partition')}, and copies {plural(copies, 'replica')} with {bytes(size)}.
      </p>
      <Table
        label="Nodes after the rebalance"
        rows={brokers}
        keyOf={({ id }) => String(id)}
        columns={[
          { title: 'Node', cell: ({ id }) => id },
          { title: 'Replicas', isNumber: true, cell: ({ before, after }) => change(before.replicas, after.replicas) },
          {
            title: 'Preferred leaders',
            isNumber: true,
            cell: ({ before, after }) => change(before.leaders, after.leaders),
          },
        ]}
      />
      <details>
        <summary>Partitions</summary>
        <pre class="code" tabIndex={0}>
          {moves
            .map(
              ({ topic, partition, before, replicas }) =>
                `${topic}/${partition}: ${before.join(', ')} → ${replicas.join(', ')}`,
            )
            .join('\n')}
        </pre>
      </details>
      <p class="quiet">
        Copying is not throttled. To limit its rate, run{' '}
        <code>samsa cluster rebalance --throttle 50MB{profileFlag}</code> instead.
      </p>
    </>
  )
  return { preview, apply: () => store.connection?.request('POST', '/api/rebalance', { moves }) }
}

/** The button that opens the rebalance dialog. */
export function Rebalance({ done }: { readonly done: () => void }) {
  return <ChangeButton title="Rebalance" verb="Start rebalance" plan={plan} done={done} />
}
