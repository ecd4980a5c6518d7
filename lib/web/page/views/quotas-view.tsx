/** The client quotas, and the clients that are being throttled. */
import type { EntityQuotas } from '../../../client/admin/quotas.ts'
import type { ThrottledClient } from '../../../client/admin/throttled-clients.ts'
import { usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Loading, View } from '../parts/layout.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { bytes, duration } from '../parts/text.ts'
import { useWatch } from '../store.ts'

const refreshMs = 5000

/** The column title and the format of each of Kafka's quotas. */
const limits: ReadonlyMap<string, readonly [title: string, format: (value: number) => string]> = new Map([
  ['producer_byte_rate', ['Write', (value: number) => `${bytes(value)}/s`]],
  ['consumer_byte_rate', ['Read', (value: number) => `${bytes(value)}/s`]],
  ['request_percentage', ['Request time', (value: number) => `${value}%`]],
  ['controller_mutation_rate', ['Partition changes', (value: number) => `${value}/s`]],
  ['connection_creation_rate', ['Connections', (value: number) => `${value}/s`]],
])

function entityText({ entity }: EntityQuotas): string {
  const parts = entity.map(({ entityType, entityName }) => {
    const type = entityType === 'client-id' ? 'client' : entityType
    return entityName === null ? `each ${type}` : `${type} ${entityName}`
  })
  return parts.join(' ')
}

/** The list of quotas. */
export function QuotasView() {
  useWatch({})
  const state = usePolled<{ readonly quotas: readonly EntityQuotas[]; readonly throttled: readonly ThrottledClient[] }>(
    '/api/quotas',
    refreshMs,
  )
  const { quotas = [], throttled = [] } = state.data ?? {}
  return (
    <View title="Quotas" summary="Write, read and request time limits apply to each node separately">
      <Loading state={state} />
      {state.data?.quotas.length === 0 && (
        <Empty icon="quotas" title="No quotas are set">
          Limit a client with <code>samsa quota set user app write 10MB</code>.
        </Empty>
      )}
      {quotas.length > 0 && (
        <>
          <Table label="Quotas" rows={quotas} keyOf={entityText} columns={quotaColumns} />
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
    cell: ({ values }) => values.filter((quota) => quota.key === key).map(({ value }) => format(value))[0] ?? '–',
  })),
]

const throttledColumns: readonly Column<ThrottledClient>[] = [
  { title: 'Client', isWide: true, cell: ({ clientId }) => <b>{clientId}</b> },
  { title: 'User', cell: ({ user }) => user },
  { title: 'Quota', cell: ({ quota }) => <Badge tone="warn">{limits.get(quota)?.[0] ?? quota}</Badge> },
  { title: 'Node', isNumber: true, cell: ({ broker }) => broker },
  { title: 'Throttled for', isNumber: true, cell: ({ forMs }) => duration(forMs) },
]
