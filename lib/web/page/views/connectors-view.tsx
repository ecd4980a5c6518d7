/** The connectors of the configured Connect worker, with actions to pause, resume and restart them. */
import { useState } from 'preact/hooks'
import type { ConnectorSummary } from '../../http/api/connectors.ts'
import { usePolled } from '../parts/action.tsx'
import { Badge, type Tone } from '../parts/badge.tsx'
import { Empty, Loading, View } from '../parts/layout.tsx'
import { Menu, type MenuItem } from '../parts/menu.tsx'
import { type Column, Table } from '../parts/table.tsx'
import { capitalized, plural } from '../parts/text.ts'
import { store, useWatch } from '../store.ts'

const refreshMs = 3000
const tones: Readonly<Record<string, Tone>> = { RUNNING: 'good', FAILED: 'bad', RESTARTING: 'warn', UNASSIGNED: 'warn' }

/** A connector with a failed task counts as failed, although the worker reports the connector itself as running. */
const stateOf = ({ state, tasks }: ConnectorSummary): string =>
  tasks.some((task) => task.state === 'FAILED') ? 'FAILED' : state

/** The list of connectors. */
export function ConnectorsView() {
  useWatch({})
  const [version, setVersion] = useState(0)
  const state = usePolled<{ readonly enabled: boolean; readonly connectors: readonly ConnectorSummary[] }>(
    '/api/connectors',
    refreshMs,
    version,
  )
  const { enabled, connectors = [] } = state.data ?? {}
  const actionsOf = ({ name, state: current }: ConnectorSummary): readonly MenuItem[] =>
    [current === 'PAUSED' || current === 'STOPPED' ? 'resume' : 'pause', 'restart'].map((action) => ({
      text: capitalized(action),
      run: async () => {
        await store.connection?.request('POST', `/api/connectors/${encodeURIComponent(name)}/${action}`)
        setVersion(version + 1)
      },
    }))
  return (
    <View title="Connectors" summary={enabled === true && plural(connectors.length, 'connector')}>
      <Loading state={state} />
      {enabled === false && (
        <Empty icon="connectors" title="No Connect worker is configured">
          Set <code>samsa.http.connect.url</code> to the URL that <code>samsa connect run</code> prints.
        </Empty>
      )}
      {enabled === true && connectors.length === 0 && (
        <Empty icon="connectors" title="No connectors yet">
          Add one with <code>samsa connect add FILE</code>.
        </Empty>
      )}
      {connectors.length > 0 && (
        <Table
          label="Connectors"
          rows={connectors}
          keyOf={({ name }) => name}
          columns={[
            ...columns,
            {
              title: 'Actions',
              isNumber: true,
              cell: (row) => <Menu label={`Actions for ${row.name}`} items={actionsOf(row)} />,
            },
          ]}
        />
      )}
    </View>
  )
}

const columns: readonly Column<ConnectorSummary>[] = [
  { title: 'Connector', sortBy: ({ name }) => name, cell: ({ name }) => <b class="line">{name}</b> },
  {
    title: 'State',
    sortBy: stateOf,
    cell: (row) => <Badge tone={tones[stateOf(row)] ?? 'plain'}>{capitalized(stateOf(row).toLowerCase())}</Badge>,
  },
  { title: 'Type', isMinor: true, cell: ({ type }) => type },
  { title: 'Class', isMinor: true, cell: (row) => row.class.split('.').at(-1) },
  {
    title: 'Tasks running',
    isNumber: true,
    isMinor: true,
    cell: ({ tasks }) => `${tasks.filter((task) => task.state === 'RUNNING').length} of ${tasks.length}`,
  },
  {
    title: 'Error',
    isWide: true,
    isMinor: true,
    cell: ({ error }) => (
      <span class="bad" title={error ?? undefined}>
        {error}
      </span>
    ),
  },
]
