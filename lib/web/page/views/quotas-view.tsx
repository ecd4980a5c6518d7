/** The client quotas, and the clients that are being throttled. */
import type { EntityQuotas } from '../../../client/admin/quotas.ts'
import type { ThrottledClient } from '../../../client/admin/throttled-clients.ts'
import { usePolled, useReload } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Loading, View } from '../parts/layout.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { duration } from '../parts/text.ts'
import { useWatch } from '../store.ts'
import { entityText, limits, QuotaForm, quotaOf } from './quota-form.tsx'
import { profileFlag } from '../console.ts'

const refreshMs = 5000

interface QuotasJson {
  readonly quotas: readonly EntityQuotas[]
  readonly throttled: readonly ThrottledClient[]
  readonly incomplete?: string
}

/** The list of quotas. */
export function QuotasView() {
  useWatch({})
  const [version, done] = useReload()
  const state = usePolled<QuotasJson>('/api/quotas', refreshMs, version)
  const { quotas = [], throttled = [] } = state.data ?? {}
  const actions: Column<EntityQuotas> = {
    title: 'Actions',
    cell: (row) => <QuotaForm all={quotas} edited={row} done={done} />,
  }
  return (
    <View
      title="Quotas"
      summary="Write, read and request time limits apply to each node separately"
      actions={state.data && <QuotaForm all={quotas} done={done} />}
    >
      <Loading state={state} />
      {state.data?.quotas.length === 0 && (
        <Empty icon="quotas" title="No quotas are set">
          Limit a client with "New quota", or run <code>samsa quota set user app write 10MB{profileFlag}</code>.
        </Empty>
      )}
      {quotas.length > 0 && (
        <>
          <Table label="Quotas" rows={quotas} keyOf={entityText} columns={[...quotaColumns, actions]} />
          <Card title="Throttled clients">
            {throttled.length === 0 ? (
              <Empty icon="good" title="No client is being throttled" />
            ) : (
              <Table
                label="Throttled clients"
                rows={throttled}
                keyOf={({ forMs: _, ...client }) => JSON.stringify(client)}
                columns={throttledColumns}
              />
            )}
          </Card>
        </>
      )}
    </View>
  )
}

const quotaColumns: readonly Column<EntityQuotas>[] = [
  { title: 'Applies to', sortBy: entityText, cell: (quotas) => <b>{entityText(quotas)}</b> },
  ...Array.from(limits, ([key, [title, format]]): Column<EntityQuotas> => ({
    title,
    isNumber: true,
    hint: key,
    cell: (quotas) => {
      const value = quotaOf(quotas, key)
      return value === undefined ? '–' : format(value)
    },
  })),
]

const throttledColumns: readonly Column<ThrottledClient>[] = [
  { title: 'Client', isWide: true, cell: ({ clientId }) => <b>{clientId}</b> },
  { title: 'User', cell: ({ user }) => user },
  { title: 'Quota', cell: ({ quota }) => <Badge tone="warn">{limits.get(quota)?.[0] ?? quota}</Badge> },
  { title: 'Node', isNumber: true, cell: ({ broker }) => broker },
  { title: 'Throttled for', isNumber: true, cell: ({ forMs }) => duration(forMs) },
]
