/** The view of one topic: its records, partitions and configs. */
import { useRef, useState } from 'preact/hooks'
import type { TopicSummary } from '../../http/api/topics.ts'
import { useAction, useData } from '../parts/action.tsx'
import { Configs } from '../parts/configs.tsx'
import { DeleteButton, DeleteRecordsButton } from '../parts/delete-button.tsx'
import { Table } from '../parts/table.tsx'
import { bytes, count, fieldOf, plural } from '../parts/text.ts'
import { Records } from '../records/records-view.tsx'
import { Title } from '../parts/title.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'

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

/** The view of one topic. `tab` selects records, partitions or configs. */
export function TopicView({ name, tab }: { readonly name: string; readonly tab: string }) {
  const [version, setVersion] = useState(0)
  const { picture } = useStore()
  const intervalMs = useRef(refreshMs)
  const { data, problem } = useData<TopicDetails>(
    `/api/topics/${encodeURIComponent(name)}`,
    `${version} ${Math.floor(picture.at / intervalMs.current)}`,
  )
  if ((data?.partitions.length ?? 0) > wide) intervalMs.current = wideRefreshMs
  useWatch({})
  const size = sum(data?.partitions.flatMap(({ sizes }) => Object.values(sizes)))
  const kept = sum(data?.partitions.map(({ start, end }) => (start === null || end === null ? null : end - start)))
  return (
    <main>
      <header class="bar">
        <Title>{name}</Title>
        {data !== undefined && (
          <span class="quiet">
            {plural(data.partitions.length, 'partition')}, {kept !== null && kept > 0 && 'up to '}
            {plural(kept, 'record')} retained, {bytes(size)} on disk
          </span>
        )}
        <a href={linkTo('live', name)}>Watch it live</a>
        <a href={`${linkTo('groups')}?topic=${encodeURIComponent(name)}`}>Consumer groups</a>
        <a href={`${linkTo('topics')}?like=${encodeURIComponent(name)}`}>Clone</a>
        <DeleteRecordsButton topic={name} emptied={() => setVersion(version + 1)} />
        <DeleteButton kind="topics" name={name} what="records" />
      </header>
      <nav class="tabs" aria-label="Topic sections">
        {['records', 'partitions', 'configs'].map((section) => (
          <a href={linkTo('topics', name, section)} key={section} aria-current={section === tab ? 'page' : undefined}>
            {section[0]?.toUpperCase() + section.slice(1)}
          </a>
        ))}
      </nav>
      {problem !== undefined && tab !== 'records' && <p class="problem">{problem}</p>}
      {tab === 'configs' ? (
        <Configs type="topic" name={name} />
      ) : tab === 'partitions' ? (
        <Partitions topic={name} partitions={data?.partitions ?? []} refresh={() => setVersion(version + 1)} />
      ) : (
        <Records topic={name} partitions={data?.partitions.length ?? 1} key={version} />
      )}
    </main>
  )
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
      <form class="bar" onSubmit={grow}>
        <button type="button" onClick={refresh}>
          Refresh
        </button>
        <label title="Adding partitions changes which partition a key is written to">
          New partition count: <input name="partitions" type="number" min={partitions.length + 1} required />
        </label>
        <button disabled={isBusy}>Add</button>
        {problem}
      </form>
      <Table
        label="Partitions"
        rows={partitions}
        keyOf={({ partition }) => String(partition)}
        columns={[
          { title: 'Partition', isNumber: true, cell: ({ partition }) => partition },
          { title: 'Leader', cell: ({ leader }) => (leader < 0 ? <b class="bad">none</b> : `node ${leader}`) },
          { title: 'Replicas', cell: ({ replicas }) => replicas.join(', ') },
          {
            title: 'In sync',
            cell: ({ isr, replicas }) =>
              isr.length < replicas.length ? <b class="warn">{isr.join(', ')}</b> : isr.join(', '),
          },
          { title: 'Start', isNumber: true, cell: ({ start }) => count(start) },
          { title: 'End', isNumber: true, cell: ({ end }) => count(end) },
          { title: 'Size', isNumber: true, cell: ({ sizes, leader }) => bytes(sizes[leader]) },
        ]}
      />
    </>
  )
}

/** Returns the sum, or null if any value is unknown. */
function sum(values: readonly (number | null)[] = []): number | null {
  return values.reduce<number | null>((total, value) => (total === null || value === null ? null : total + value), 0)
}
