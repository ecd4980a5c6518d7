/** The form for resetting the offsets of a group. The user confirms a preview of the new offsets. */
import { useState } from 'preact/hooks'
import { useAction } from '../parts/action.tsx'
import { Table } from '../parts/table.tsx'
import { count, fieldOf, plural } from '../parts/text.ts'
import { store } from '../store.ts'

interface Plan {
  readonly members: number
  readonly offsets: readonly {
    readonly topic: string
    readonly partition: number
    readonly before: number | null
    readonly after: number
  }[]
}

/** The form. `topics` are the topics that the group has offsets for. */
export function ResetOffsets({ group, topics }: { readonly group: string; readonly topics: readonly string[] }) {
  const { run, isBusy, problem } = useAction()
  const [kind, setKind] = useState('earliest')
  // The previewed request is kept, so that the reset does what the preview showed even if the form changes meanwhile.
  const [preview, setPreview] = useState<{ readonly request: object; readonly plan: Plan }>()
  const [isDone, setDone] = useState(false)
  const send = (request: object, execute: boolean): void =>
    run(async () => {
      const path = `/api/groups/${encodeURIComponent(group)}/reset`
      const plan = await store.connection?.request<Plan>('POST', path, { ...request, execute })
      setPreview(execute || plan === undefined ? undefined : { request, plan })
      setDone(execute)
    })
  const submit = (event: SubmitEvent): void => {
    event.preventDefault()
    send(requestOf(new FormData(event.currentTarget as HTMLFormElement)), false)
  }
  return (
    <>
      <form class="fields" onSubmit={submit} onInput={() => setPreview(undefined)}>
        <label>
          Topic
          <select name="topic">
            <option value="">all topics</option>
            {topics.map((topic) => (
              <option key={topic}>{topic}</option>
            ))}
          </select>
        </label>
        <label>
          Position
          <select name="kind" onChange={({ currentTarget }) => setKind(currentTarget.value)}>
            <option value="earliest">the beginning</option>
            <option value="latest">the end</option>
            <option value="time">a time</option>
            <option value="offset">an offset</option>
            <option value="shift">shift by N records</option>
          </select>
        </label>
        {kind === 'time' && (
          <label>
            Time <input name="value" type="datetime-local" step="1" required />
          </label>
        )}
        {(kind === 'offset' || kind === 'shift') && (
          <label>
            Number <input name="value" type="number" required />
          </label>
        )}
        {problem}
        <footer>
          {isDone && <output>The offsets have been reset.</output>}
          <button class={preview === undefined ? 'primary' : ''} disabled={isBusy}>
            Preview
          </button>
        </footer>
      </form>
      {preview !== undefined && (
        <Preview plan={preview.plan} isBusy={isBusy} execute={() => send(preview.request, true)} />
      )}
    </>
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
        <footer>
          <button type="button" class="danger" disabled={isBusy} onClick={execute}>
            Reset
          </button>
        </footer>
      )}
    </>
  )
}

function requestOf(fields: FormData): object {
  const [topic, kind, value] = [fieldOf(fields, 'topic'), fieldOf(fields, 'kind'), fieldOf(fields, 'value')]
  const argument =
    kind === 'time' ? { timestamp: new Date(value).getTime() } : value === '' ? {} : { value: Number(value) }
  return { to: { kind, ...argument }, ...(topic !== '' && { topic }) }
}
