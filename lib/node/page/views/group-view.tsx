/** The view of one consumer group: its lag in records and in time, and a form for resetting its offsets. */
import { useState } from 'preact/hooks'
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

/** A group is keeping up if its oldest unread record is younger than this. */
const keepsUpMs = 3000
/** The cause of lag is looked up once records have waited this long, and refreshed every `explainedAgainMs`. */
const explainedMs = 15_000
const explainedAgainMs = 60_000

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
          {isStuck(group) && <Why name={name} at={picture.at} />}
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
                title: 'Committed',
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
              {
                title: 'Consumer',
                cell: ({ memberId }) =>
                  group.members.find((member) => member.memberId === memberId)?.clientId ?? 'none',
              },
            ]}
          />
          <Reset name={name} />
        </>
      )}
    </main>
  )
}

/** Summarizes the group's lag in a sentence or two. */
function progress({ lag, lagMs, catchUpMs, members, partitions, consumedPerSecond }: Group): string {
  const reason = partitions.find((partition) => partition.reason !== null)?.reason ?? null
  if (lag === null)
    return reason === null ? 'The group has not committed any offsets yet.' : `The lag is unknown: ${reason}.`
  if (lag === 0) return 'The group has consumed all records.'
  const behind = `The group is ${plural(lag, 'record')} behind${lagMs === null ? '' : `, and the oldest unread record is ${duration(lagMs)} old`}.`
  const last = partitions.toSorted((a, b) => (b.lag ?? 0) - (a.lag ?? 0))[0]
  if (members.length === 0) return `${behind} It has no members, so nothing is being consumed.`
  if (catchUpMs !== null) return `${behind} At this rate it will catch up in ${duration(catchUpMs)}.`
  if (lagMs !== null && lagMs < keepsUpMs) return `${behind} It is keeping up.`
  if (consumedPerSecond === null) return `${behind} Measuring its consumption rate takes 30 seconds.`
  if (consumedPerSecond === 0 && last !== undefined)
    return `${behind} It is making no progress; ${last.topic}/${last.partition} has the highest lag.`
  return `${behind} Records are arriving faster than it consumes them.`
}

/** Returns whether the metrics suggest that the group will not catch up on its own. */
function isStuck({ lag, lagMs, catchUpMs }: Group): boolean {
  return lag !== 0 && catchUpMs === null && (lagMs === null || lagMs > explainedMs)
}

interface Finding {
  readonly cause: string
  readonly sentences: readonly string[]
  readonly remedies: readonly { readonly purpose: string; readonly command: string }[]
}

/** Shows the causes of the lag, as `samsa explain group` reports them. */
function Why({ name, at }: { readonly name: string; readonly at: number }) {
  const path = `/api/groups/${encodeURIComponent(name)}/explanation`
  const { data, problem } = useData<{ readonly findings: readonly Finding[] }>(path, Math.floor(at / explainedAgainMs))
  if (problem !== undefined) return <p class="problem">{problem}</p>
  if (data === undefined) return <p class="quiet">Looking for the cause, which takes a few seconds …</p>
  return (
    <section aria-label="Why">
      {data.findings.map(({ cause, sentences, remedies }) => (
        <div key={cause}>
          <p>{sentences.join(' ')}</p>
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

function Members({ group: { members } }: { readonly group: Group }) {
  if (members.length === 0) return null
  return (
    <ul class="members">
      {members.map(({ memberId, clientId, clientHost, partitions, lag }) => (
        <li key={memberId} title={memberId}>
          <b>{clientId}</b> <span class="quiet">{clientHost.replace('/', '')}</span> {plural(partitions, 'partition')},{' '}
          {count(lag)} behind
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
