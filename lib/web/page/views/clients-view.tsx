/** The clients that the brokers have seen, and the requests that they have rejected. */
import { acksText, remedyOf, userOf } from '../../../client/admin/client-text.ts'
import type { Client, Coverage } from '../../../client/admin/clients.ts'
import { rejectionText } from '../../../common/client-rejections.ts'
import { printable } from '../../../common/printable.ts'
import { usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Card, Empty, Loading, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { duration, plural } from '../parts/text.ts'
import { linkTo } from '../route.ts'
import { useWatch } from '../store.ts'

const refreshMs = 5000
const maxRejections = 20

const keyOf = ({ clientId, host, principal }: Client): string => JSON.stringify([clientId, host, principal])

/** The list of clients, with those that were rejected first. */
export function ClientsView() {
  useWatch({})
  const state = usePolled<Coverage & { readonly clients: readonly Client[] }>('/api/clients', refreshMs)
  const { field, matchesSearch } = useSearch('clients', () => undefined)
  const { data } = state
  const rows = (data?.clients ?? []).filter(({ clientId, host, principal, written, read }) =>
    [clientId, host, principal, ...written, ...read].some((text) => matchesSearch(text)),
  )
  const rejections = rows
    .flatMap((client) => client.rejections.map((rejection) => ({ client, rejection })))
    .sort((a, b) => a.rejection.agoMs - b.rejection.agoMs)
  return (
    <View
      title="Clients"
      summary={data && `${plural(rows.length, 'client')}, observed for at least ${duration(data.observedMs)}`}
    >
      <div class="toolbar">{field}</div>
      <Loading state={state} />
      {rejections.length > 0 && (
        <Card title="Rejected requests">
          <ul class="rows">
            {rejections.slice(0, maxRejections).map(({ client, rejection }, index) => (
              <li key={index}>
                <span>
                  <b>{printable(client.clientId) || client.host}</b>: {rejectionText(rejection)}.
                </span>
                <Badge tone="warn">{duration(rejection.agoMs)} ago</Badge>
                <small>{remedyOf(rejection, client.principal)}</small>
              </li>
            ))}
            {rejections.length > maxRejections && <li class="quiet">and {rejections.length - maxRejections} more</li>}
          </ul>
        </Card>
      )}
      {rows.length > 0 && <Table label="Clients" rows={rows} keyOf={keyOf} columns={columns} />}
      {data !== undefined && rows.length === 0 && <Empty icon="clients" title="No client matches" />}
    </View>
  )
}

function Topics({ names: [first, ...others] }: { readonly names: readonly string[] }) {
  if (first === undefined) return null
  return (
    <span class="line short" title={[first, ...others].join(', ')}>
      <a href={linkTo('topics', first)}>{first}</a>
      {others.length > 0 && ` +${others.length}`}
    </span>
  )
}

const columns: readonly Column<Client>[] = [
  {
    title: 'Client',
    isWide: true,
    sortBy: ({ clientId }) => clientId,
    cell: ({ clientId }) => <b class="line">{printable(clientId) || '–'}</b>,
  },
  { title: 'Address', sortBy: ({ host }) => host, cell: ({ host }) => host },
  { title: 'User', isMinor: true, sortBy: ({ principal }) => principal, cell: ({ principal }) => userOf(principal) },
  {
    title: 'Library',
    isMinor: true,
    sortBy: ({ software }) => software,
    cell: ({ software }) => <span class="line short">{printable(software ?? '')}</span>,
  },
  { title: 'Writes', isMinor: true, cell: ({ written }) => <Topics names={written} /> },
  { title: 'Reads', isMinor: true, cell: ({ read }) => <Topics names={read} /> },
  {
    title: 'acks',
    isMinor: true,
    sortBy: ({ acks }) => acks,
    cell: ({ acks }) => (acks === null ? '' : acksText(acks)),
  },
  {
    title: 'Connections',
    isNumber: true,
    isMinor: true,
    sortBy: ({ connections }) => connections,
    cell: ({ connections }) => connections,
  },
  {
    title: 'Last request',
    isNumber: true,
    sortBy: ({ agoMs }) => agoMs,
    cell: ({ agoMs }) => `${duration(agoMs)} ago`,
  },
]
