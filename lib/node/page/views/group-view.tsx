/** The view of one consumer group: its lag in records and in time, and a form for resetting its offsets. */
import { useState } from 'preact/hooks'
import type { Finding } from '../../../client/explain/finding.ts'
import type { GroupView as Group } from '../live/picture.ts'
import { useAction, useData } from '../parts/action.tsx'
import { DeleteButton } from '../parts/delete-button.tsx'
import { Fold } from '../parts/fold.tsx'
import { Table } from '../parts/table.tsx'
import { count, duration, plural } from '../parts/text.ts'
import { Title } from '../parts/title.tsx'
import { Waiting } from '../parts/waiting.tsx'
import { linkTo } from '../route.ts'
import { store, useStore, useWatch } from '../store.ts'

/** The diagnosis is refreshed at this interval, when the members change, and when records start or stop waiting. */
const explainedAgainMs = 60_000
const waitingMs = 15_000

/** The live view of one group. */
export function GroupView({ name }: { readonly name: string }) {
  const { picture } = useStore()
  useWatch({ group: name })
  const group = picture.group?.group === name ? picture.group : undefined
  const failure = picture.failures['group']
  return (
    <main>
      <header class="bar">
        <Title>{name}</Title>
        {group !== undefined && <span class="quiet">{group.state}</span>}
        <DeleteButton kind="groups" name={name} what="offsets" />
      </header>
      {group === undefined && failure !== undefined && <p class="problem">{failure.message}</p>}
      {group === undefined && failure === undefined && <Waiting />}
      {group !== undefined && (
        <>
          <p class="lead">{progress(group)}</p>
          <Diagnosis group={group} at={picture.at} />
          <Members group={group} />
          <Table
            label="Partitions"
            rows={group.partitions}
            keyOf={({ topic, partition }) => `${topic}/${partition}`}
            columns={[
              {
                title: 'Partition',
                cell: ({ topic, partition }) => <a href={linkTo('live', topic)}>{`${topic}/${partition}`}</a>,
              },
              {
                title: group.type === 'share' ? 'Start' : 'Committed',
                isNumber: true,
                cell: ({ topic, partition, committed, lag }) =>
                  committed === null || lag === 0 ? (
                    count(committed)
                  ) : (
                    <a
                      href={`${linkTo('topics', topic)}?partition=${partition}&from=${committed}`}
                      title="Show the unread records"
                    >
                      {count(committed)}
                    </a>
                  ),
              },
              { title: 'End', isNumber: true, cell: ({ end }) => count(end) },
              {
                title: 'Lag',
                isNumber: true,
                cell: ({ lag, reason }) => <span title={reason ?? undefined}>{count(lag)}</span>,
              },
              { title: 'Oldest unread', cell: ({ lag, lagMs }) => (lag === 0 ? '' : `${duration(lagMs)} old`) },
              ...(group.type === 'share' ? shareColumns : [consumerColumn(group)]),
            ]}
          />
          <Reset name={name} />
        </>
      )}
    </main>
  )
}

type Partition = Group['partitions'][number]

/**
 * The partitions of a share group have no single consumer. These columns count the records that it has not accepted.
 */
const shareColumns = [
  { title: 'Dead letters', isNumber: true, cell: ({ deadLettered }: Partition) => count(deadLettered ?? null) },
  { title: 'Discarded', isNumber: true, cell: ({ discarded }: Partition) => count(discarded ?? null) },
  { title: 'Expired', isNumber: true, cell: ({ expired }: Partition) => count(expired ?? null) },
] as const

function consumerColumn({ members }: Group) {
  const cell = ({ memberId }: Partition) => members.find((member) => member.memberId === memberId)?.clientId ?? 'none'
  return { title: 'Consumer', cell }
}

/** States the group's lag. Only the diagnosis interprets it, so that the web UI agrees with `samsa explain group`. */
function progress({ lag, lagMs, partitions }: Group): string {
  const reason = partitions.find((partition) => partition.reason !== null)?.reason ?? null
  if (lag === null)
    return reason === null ? 'The group has not committed any offsets yet.' : `The lag is unknown: ${reason}.`
  if (lag === 0) return 'The group has consumed all records.'
  return `The group is up to ${plural(lag, 'record')} behind${lagMs === null ? '' : `, and the oldest unread record is ${duration(lagMs)} old`}.`
}

const healthClasses = { unhealthy: 'bad', uncertain: 'warn', healthy: undefined } as const

/** Shows the findings of `samsa explain group`. */
function Diagnosis({ group: { group, members, lagMs }, at }: { readonly group: Group; readonly at: number }) {
  const path = `/api/groups/${encodeURIComponent(group)}/explanation`
  const version = `${Math.floor(at / explainedAgainMs)} ${members.length} ${(lagMs ?? 0) > waitingMs}`
  const { data, problem } = useData<{ readonly findings: readonly Finding[] }>(path, version)
  if (problem !== undefined) return <p class="problem">{problem}</p>
  if (data === undefined) return <p class="quiet">Watching the group to diagnose it, which can take up to a minute …</p>
  return (
    <section aria-label="Diagnosis">
      {data.findings.map(({ health, sentences: [first, ...others], observations, possibleCauses, remedies }) => (
        <div key={first}>
          <p>
            <b class={healthClasses[health]}>{first}</b> {others.join(' ')}
          </p>
          {health !== 'healthy' && <List title="Observed" items={observations} />}
          <List title="Possible causes" items={possibleCauses} />
          {remedies.map(({ purpose, command }) => (
            <p key={command}>
              {purpose}: <code>{command}</code>
            </p>
          ))}
        </div>
      ))}
    </section>
  )
}

function List({ title, items = [] }: { readonly title: string; readonly items: readonly string[] | undefined }) {
  if (items.length === 0) return null
  return (
    <>
      <p>{title}:</p>
      <ul aria-label={title}>
        {items.map((item) => (
          <li key={item}>{item}</li>
        ))}
      </ul>
    </>
  )
}

function Members({ group: { members } }: { readonly group: Group }) {
  if (members.length === 0) return null
  return (
    <ul class="members">
      {members.map(({ memberId, clientId, clientHost, partitions, lag }) => (
        <li key={memberId} title={memberId}>
          <b>{clientId}</b> <span class="quiet">{clientHost.replace('/', '')}</span> {plural(partitions, 'partition')},{' '}
          lag {count(lag)}
        </li>
      ))}
    </ul>
  )
}

interface Plan {
  readonly members: number
  readonly offsets: readonly {
    readonly topic: string
    readonly partition: number
    readonly before: number | null
    readonly after: number
  }[]
}

function Reset({ name }: { readonly name: string }) {
  const { run, isBusy, problem } = useAction()
  const [kind, setKind] = useState('earliest')
  const [value, setValue] = useState('')
  const [plan, setPlan] = useState<Plan>()
  const [isDone, setDone] = useState(false)
  const request = (execute: boolean): void =>
    run(async () => {
      const path = `/api/groups/${encodeURIComponent(name)}/reset`
      const result = await store.connection?.request<Plan>('POST', path, { to: target(kind, value), execute })
      setPlan(execute ? undefined : result)
      setDone(execute)
    })
  return (
    <Fold title="Reset offsets">
      <form
        onSubmit={(event) => {
          event.preventDefault()
          request(false)
        }}
      >
        <label>
          To{' '}
          <select value={kind} onChange={({ currentTarget }) => setKind(currentTarget.value)}>
            <option value="earliest">the beginning</option>
            <option value="latest">the end</option>
            <option value="time">a time</option>
            <option value="offset">an offset</option>
            <option value="shift">shift by N records</option>
          </select>
        </label>
        {kind === 'time' && (
          <input
            type="datetime-local"
            step="1"
            aria-label="Time"
            required
            onInput={({ currentTarget }) => setValue(currentTarget.value)}
          />
        )}
        {(kind === 'offset' || kind === 'shift') && (
          <input
            type="number"
            aria-label="Number"
            required
            onInput={({ currentTarget }) => setValue(currentTarget.value)}
          />
        )}
        <button disabled={isBusy}>Preview</button>
        {problem}
        {isDone && <output>The offsets have been reset.</output>}
      </form>
      {plan !== undefined && <Preview plan={plan} isBusy={isBusy} execute={() => request(true)} />}
    </Fold>
  )
}

function Preview({
  plan: { offsets, members },
  isBusy,
  execute,
}: {
  readonly plan: Plan
  readonly isBusy: boolean
  readonly execute: () => void
}) {
  return (
    <>
      <Table
        label="New offsets"
        rows={offsets}
        keyOf={({ topic, partition }) => `${topic}/${partition}`}
        columns={[
          { title: 'Partition', cell: ({ topic, partition }) => `${topic}/${partition}` },
          { title: 'Current', isNumber: true, cell: ({ before }) => count(before) },
          { title: 'New', isNumber: true, cell: ({ after }) => count(after) },
        ]}
      />
      {members > 0 ? (
        <p class="problem">The group has {plural(members, 'member')}: stop them first.</p>
      ) : (
        <button type="button" class="danger" disabled={isBusy} onClick={execute}>
          Reset
        </button>
      )}
    </>
  )
}

function target(kind: string, value: string): object {
  if (kind === 'time') return { kind, timestamp: new Date(value).getTime() }
  return kind === 'offset' || kind === 'shift' ? { kind, value: Number(value) } : { kind }
}
