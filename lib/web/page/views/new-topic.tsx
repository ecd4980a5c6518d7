/** The form for creating a topic, either from scratch or as a clone of another topic's settings. */
import type { ConfigEntry } from '../../../client/admin/configs.ts'
import type { TopicSummary } from '../../http/api/topics.ts'
import { useAction, useData } from '../parts/action.tsx'
import { Dialog, DialogButton, takeFocus } from '../parts/dialog.tsx'
import { fieldOf } from '../parts/text.ts'
import { linkTo, linkWith } from '../route.ts'
import { store } from '../store.ts'

/** The form. `like` is a topic whose partition count, replication factor and configs are filled in. */
export function NewTopic({ like }: { readonly like: TopicSummary | undefined }) {
  return (
    <>
      <DialogButton title="New topic" kind="primary">
        <Form configs="" />
      </DialogButton>
      {like !== undefined && (
        <Dialog title={`Clone ${like.name}`} close={() => location.replace(linkWith({ like: '' }))}>
          <FormLike like={like} key={like.name} />
        </Dialog>
      )}
    </>
  )
}

function FormLike({ like }: { readonly like: TopicSummary }) {
  const path = `/api/configs/topic/${encodeURIComponent(like.name)}`
  const { data, problem } = useData<{ readonly configs: readonly ConfigEntry[] }>(path)
  if (data === undefined) return <p class="quiet">{problem}</p>
  const own = data.configs.filter(({ source }) => source === 'topic')
  return <Form like={like} configs={own.map(({ name, value }) => `${name}=${value}`).join('\n')} />
}

function Form({ like, configs }: { readonly like?: TopicSummary; readonly configs: string }) {
  const { run, isBusy, problem } = useAction()
  const create = (event: SubmitEvent): void => {
    event.preventDefault()
    const fields = new FormData(event.currentTarget as HTMLFormElement)
    const number = (name: string): number | undefined => Number(fieldOf(fields, name)) || undefined
    const name = fieldOf(fields, 'name').trim()
    run(async () => {
      await store.connection?.request('POST', '/api/topics', {
        name,
        partitions: number('partitions'),
        replicationFactor: number('replicas'),
        configs: parseConfigs(fieldOf(fields, 'configs')),
      })
      location.hash = linkTo('topics', name)
    })
  }
  return (
    <form class="fields" onSubmit={create}>
      <label class="full">
        Name <input name="name" required defaultValue={like?.name} ref={takeFocus} />
      </label>
      <label>
        Partitions{' '}
        <input name="partitions" type="number" min="1" placeholder="default" defaultValue={like?.partitions} />
      </label>
      <label>
        Replicas <input name="replicas" type="number" min="1" placeholder="default" defaultValue={like?.replicas} />
      </label>
      <label class="full">
        Configs{' '}
        <textarea
          name="configs"
          rows={Math.max(2, configs.split('\n').length)}
          cols={36}
          placeholder={'retention.ms=7d\ncleanup.policy=compact'}
          defaultValue={configs}
        />
      </label>
      {problem}
      <footer>
        <button class="primary" disabled={isBusy}>
          Create
        </button>
      </footer>
    </form>
  )
}

/** Parses lines such as `retention.ms=7d`. Throws an error to show to the user. */
function parseConfigs(text: string): Readonly<Record<string, string>> {
  const lines = text.split('\n').filter((line) => line.trim() !== '')
  return Object.fromEntries(
    lines.map((line) => {
      const [, name, value] = /^\s*([^=:\s]+)\s*[=:]\s*(.*?)\s*$/.exec(line) ?? []
      if (name === undefined || value === undefined)
        throw new Error(`"${line}" has no value. Use the format NAME=VALUE.`)
      return [name, value]
    }),
  )
}
