/** Buttons that delete a topic, its records or a group, after asking for confirmation. */
import { linkTo } from '../route.ts'
import { store } from '../store.ts'
import { useAction } from './action.tsx'

/** Deletes a topic or group. `what` names the data that is deleted with it. */
export function DeleteButton({
  kind,
  name,
  what,
}: {
  readonly kind: 'topics' | 'groups'
  readonly name: string
  readonly what: string
}) {
  return (
    <DangerButton
      text="Delete"
      question={`Delete ${name} and all its ${what}?`}
      path={`/api/${kind}/${encodeURIComponent(name)}`}
      done={() => void (location.hash = linkTo(kind))}
    />
  )
}

/** Deletes all records of a topic. */
export function DeleteRecordsButton({ topic, emptied }: { readonly topic: string; readonly emptied: () => void }) {
  return (
    <DangerButton
      text="Delete records"
      question={`Delete all records of ${topic}? The topic and its configs are kept.`}
      path={`/api/topics/${encodeURIComponent(topic)}/records`}
      done={emptied}
    />
  )
}

function DangerButton({
  text,
  question,
  path,
  done,
}: {
  readonly text: string
  readonly question: string
  readonly path: string
  readonly done: () => void
}) {
  const { run, isBusy, problem } = useAction()
  const remove = (): void => {
    if (!confirm(question)) return
    run(async () => {
      await store.connection?.request('DELETE', path)
      done()
    })
  }
  return (
    <>
      <button type="button" class="danger" disabled={isBusy} onClick={remove}>
        {text}
      </button>
      {problem}
    </>
  )
}
