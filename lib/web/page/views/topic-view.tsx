/** The view of one topic: its records, metrics, partitions and configs. */
import { useRef, useState } from 'preact/hooks'
import type { TopicSummary } from '../../http/api/topics.ts'
import { Charts } from '../charts/charts.tsx'
import { useTraffic } from '../charts/use-traffic.ts'
import { useAction, useData, useReload } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Configs } from '../parts/configs.tsx'
import { DialogButton } from '../parts/dialog.tsx'
import { Stat, Tabs, View } from '../parts/layout.tsx'
import { Menu, type MenuItem } from '../parts/menu.tsx'
import { Table } from '../parts/table.tsx'
import { bytes, capitalized, count, fieldOf, plural } from '../parts/text.ts'
import { TopicState } from '../parts/topic-state.tsx'
import { Records } from '../records/records-view.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'
import { schemaLossWarning, schemasTopic } from '../../../common/topic-names.ts'

interface TopicDetails extends Omit<TopicSummary, 'partitions'> {
  readonly cleanup: string | null
  readonly partitions: readonly {
    readonly partition: number
    readonly leader: number
    readonly replicas: readonly number[]
    readonly isr: readonly number[]
    readonly start: number | null
    readonly end: number | null
    readonly sizes: Readonly<Record<string, number | null>>
  }[]
}

const refreshMs = 10_000
/** Topics with many partitions are refreshed less often, because their description is large. */
const wideRefreshMs = 60_000
const wide = 200

/** The view of one topic. `tab` selects records, metrics, partitions or configs. */
export function TopicView({ name, tab }: { readonly name: string; readonly tab: string }) {
  const [version, setVersion] = useState(0)
  const [sends, onSent] = useReload()
  const { picture } = useStore()
  const intervalMs = useRef(refreshMs)
  const { data, problem } = useData<TopicDetails>(
    `/api/topics/${encodeURIComponent(name)}`,
    `${version} ${sends} ${Math.floor(picture.at / intervalMs.current)}`,
  )
  if ((data?.partitions.length ?? 0) > wide) intervalMs.current = wideRefreshMs
  useWatch({})
  const refresh = (): void => setVersion(version + 1)
  const tabs = ['records', 'metrics', 'partitions', 'configs'].map((id) => ({
    id,
    text: capitalized(id),
    href: linkTo('topics', name, id),
  }))
  const actions = (
    <>
      <a class="button minor" href={linkTo('live', name)}>
        Watch it live
      </a>
      <a class="button minor" href={`${linkTo('groups')}?topic=${encodeURIComponent(name)}`}>
        Consumer groups
      </a>
      <Menu label="Topic actions" items={actionsOf(name, refresh)} />
    </>
  )
  return (
    <View title={name} parent="topics" summary={data && <TopicState topic={data} />} actions={actions}>
      <Stats partitions={data?.partitions} />
      <Tabs label="Topic sections" current={tab} tabs={tabs} />
      {problem !== undefined && tab !== 'records' && <p class="problem">{problem}</p>}
      {tab === 'configs' ? (
        <Configs type="topic" name={name} />
      ) : tab === 'metrics' ? (
        <Metrics topic={name} />
      ) : tab === 'partitions' ? (
        <Partitions topic={name} partitions={data?.partitions ?? []} refresh={refresh} />
      ) : (
        <Records topic={name} partitions={data?.partitions.length ?? 1} onSent={onSent} key={version} />
      )}
    </View>
  )
}

function actionsOf(name: string, refresh: () => void): readonly MenuItem[] {
  const path = `/api/topics/${encodeURIComponent(name)}`
  const [warning, confirmed] = name === schemasTopic ? [` ${schemaLossWarning}`, '?loseSchemas=true'] : ['', '']
  return [
    { text: 'Clone', run: () => void (location.hash = `${linkTo('topics')}?like=${encodeURIComponent(name)}`) },
    {
      text: 'Delete records',
      question: `Delete all records of ${name}? The topic and its configs are kept.${warning}`,
      run: () => store.connection?.request('DELETE', `${path}/records${confirmed}`).then(refresh),
    },
    {
      text: 'Delete topic',
      question: `Delete ${name} and all its records?${warning}`,
      run: () => store.connection?.request('DELETE', path + confirmed).then(() => (location.hash = linkTo('topics'))),
    },
  ]
}

/** Adds up the values of the available partitions. During an outage, the note says how many are left out. */
function partitionTotal(values: readonly (number | null)[] | undefined, usualNote: string) {
  const known = values?.filter((value) => value !== null) ?? []
  const missing = (values?.length ?? 0) - known.length
  if (missing === 0) return { total: sum(values), note: usualNote }
  if (known.length === 0) return { total: null, note: 'No partition is available' }
  return { total: sum(known), note: `Without ${plural(missing, 'unavailable partition')}` }
}

function Stats({ partitions }: { readonly partitions: TopicDetails['partitions'] | undefined }) {
  const records = partitionTotal(
    partitions?.map(({ start, end }) => (start === null || end === null ? null : end - start)),
    'Retained offsets, an upper bound',
  )
  const size = partitionTotal(
    partitions?.map((partition) => partition.sizes[partition.leader] ?? null),
    'One copy, on the leaders',
  )
  const sizes = partitions?.flatMap((partition) => Object.values(partition.sizes))
  const known = sizes?.filter((size) => size !== null)
  const unknown = (sizes?.length ?? 0) - (known?.length ?? 0)
  return (
    <dl class="stats compact">
      <Stat label="Records" note={records.note}>
        {(records.total ?? 0) > 0 && '≤ '}
        {count(records.total)}
      </Stat>
      <Stat label="Size" note={size.note}>
        {bytes(size.total)}
      </Stat>
      <Stat
        label="On disk"
        note={sizes && `In ${plural(sizes.length, 'replica')}${unknown > 0 ? `, ${unknown} of them unknown` : ''}`}
      >
        {bytes(sum(known))}
      </Stat>
      <Stat label="Partitions" note={partitions && `Replication factor ${partitions[0]?.replicas.length ?? 0}`}>
        {count(partitions?.length)}
      </Stat>
    </dl>
  )
}

function Metrics({ topic }: { readonly topic: string }) {
  return <Charts traffic={useTraffic(topic)} topic={topic} />
}

function Partitions({
  topic,
  partitions,
  refresh,
}: {
  readonly topic: string
  readonly partitions: TopicDetails['partitions']
  readonly refresh: () => void
}) {
  const { run, isBusy, problem } = useAction()
  const grow = (event: SubmitEvent): void => {
    event.preventDefault()
    const total = Number(fieldOf(new FormData(event.currentTarget as HTMLFormElement), 'partitions'))
    run(async () => {
      await store.connection?.request('PATCH', `/api/topics/${encodeURIComponent(topic)}`, { partitions: total })
      refresh()
    })
  }
  return (
    <>
      <div class="toolbar">
        <button type="button" onClick={refresh}>
          Refresh
        </button>
        <DialogButton title="Add partitions" key={partitions.length}>
          <p>Adding partitions changes which partition a key is written to, and cannot be undone.</p>
          <form class="fields" onSubmit={grow}>
            <label>
              New partition count <input name="partitions" type="number" min={partitions.length + 1} required />
            </label>
            {problem}
            <footer>
              <button class="primary" disabled={isBusy}>
                Add
              </button>
            </footer>
          </form>
        </DialogButton>
      </div>
      <Table
        label="Partitions"
        rows={partitions}
        keyOf={({ partition }) => String(partition)}
        columns={[
          { title: 'Partition', cell: ({ partition }) => partition },
          { title: 'Leader', cell: ({ leader }) => (leader < 0 ? <Badge tone="bad">none</Badge> : `node ${leader}`) },
          { title: 'Replicas', cell: ({ replicas }) => replicas.join(', ') },
          {
            title: 'In sync',
            cell: ({ isr, replicas }) => (
              <Badge tone={isr.length < replicas.length ? 'warn' : 'good'}>{isr.join(', ') || 'none'}</Badge>
            ),
          },
          { title: 'Start', isNumber: true, cell: ({ start }) => count(start) },
          { title: 'End', isNumber: true, cell: ({ end }) => count(end) },
          {
            title: 'Size',
            isNumber: true,
            hint: "The size of the leader's replica",
            cell: ({ sizes, leader }) => bytes(sizes[leader]),
          },
        ]}
      />
    </>
  )
}

/** Returns the sum, or null if any value is unknown. */
function sum(values: readonly (number | null)[] | undefined): number | null {
  if (values === undefined) return null
  return values.reduce<number | null>((total, value) => (total === null || value === null ? null : total + value), 0)
}
