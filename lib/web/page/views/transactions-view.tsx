/** The open transactions, which block read-committed consumers, with an action to abort one. */
import { useState } from 'preact/hooks'
import type { TransactionInfo } from '../../../client/admin/transactions.ts'
import { usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Empty, Loading, View } from '../parts/layout.tsx'
import { Menu } from '../parts/menu.tsx'
import { Table } from '../parts/table.tsx'
import { duration, plural } from '../parts/text.ts'
import { store, useWatch } from '../store.ts'

const refreshMs = 5000

const nameOf = ({ transactionalId, producerId }: TransactionInfo): string => transactionalId ?? `producer ${producerId}`

/** The list of open and hanging transactions. */
export function TransactionsView() {
  useWatch({})
  const [version, setVersion] = useState(0)
  const state = usePolled<{ readonly at: number; readonly transactions: readonly TransactionInfo[] }>(
    '/api/transactions',
    refreshMs,
    version,
  )
  const { at = 0, transactions = [] } = state.data ?? {}
  const abort = (transaction: TransactionInfo) => ({
    text: 'Abort transaction',
    question: `Abort the transaction of ${nameOf(transaction)}? Its records are discarded, and its producer must be restarted.`,
    run: async () => {
      const { producerId, since } = transaction
      await store.connection?.request('POST', '/api/transactions/abort', { producerId, since })
      setVersion(version + 1)
    },
  })
  return (
    <View title="Transactions" summary={state.data && plural(transactions.length, 'open transaction')}>
      <Loading state={state} />
      {state.data?.transactions.length === 0 && (
        <Empty icon="transactions" title="No transaction is open">
          An open transaction keeps read-committed consumers from reading past its first record.
        </Empty>
      )}
      {transactions.length > 0 && (
        <Table
          label="Open transactions"
          rows={transactions}
          keyOf={nameOf}
          columns={[
            { title: 'Transaction', cell: (transaction) => <b class="line">{nameOf(transaction)}</b> },
            {
              title: 'State',
              isMinor: true,
              cell: ({ state: name }) => <Badge tone={name === 'Hanging' ? 'bad' : 'accent'}>{name}</Badge>,
            },
            { title: 'Producer', isNumber: true, isMinor: true, cell: ({ producerId }) => producerId },
            {
              title: 'Open for',
              isNumber: true,
              cell: ({ since }) => duration(since === null ? null : Math.max(0, at - since)),
            },
            { title: 'Timeout', isNumber: true, isMinor: true, cell: ({ timeoutMs }) => duration(timeoutMs) },
            {
              title: 'Blocks consumers at',
              isWide: true,
              isMinor: true,
              cell: ({ partitions }) =>
                partitions
                  .map(({ topic, partition, firstOffset }) => `${topic}/${partition} at ${firstOffset}`)
                  .join(', '),
            },
            {
              title: 'Actions',
              isNumber: true,
              cell: (transaction) => <Menu label={`Actions for ${nameOf(transaction)}`} items={[abort(transaction)]} />,
            },
          ]}
        />
      )}
    </View>
  )
}
