/** The form for creating a topic, either from scratch or as a clone of another topic's settings. */
import type { ConfigEntry } from '../../../client/admin/configs.ts'
import type { TopicSummary } from '../../http/api/topics.ts'
import { useAction, useData } from '../parts/action.tsx'
import { Fold, takeFocus } from '../parts/fold.tsx'
import { fieldOf } from '../parts/text.ts'
import { linkTo } from '../route.ts'
import { store } from '../store.ts'

/** The form. `like` is a topic whose partition count, replication factor and configs are filled in. */
export function NewTopic({ like }: { readonly like: TopicSummary | undefined }) {
  return (
    <Fold title="New topic" isOpen={like !== undefined}>
      {like === undefined ? <Form configs="" /> : <FormLike like={like} key={like.name} />}
    </Fold>
  )
}

function FormLike({ like }: { readonly like: TopicSummary }) {
  const path = `/api/configs/topic/${encodeURIComponent(like.name)}`
  const { data, problem } = useData<{ readonly configs: readonly ConfigEntry[] }>(path)
  if (data === undefined) return <p class="problem">{problem}</p>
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
    <form onSubmit={create}>
      <label>
        Name <input name="name" required defaultValue={like?.name} ref={takeFocus} />
      </label>
      <label>
        Partitions{' '}
        <input name="partitions" type="number" min="1" placeholder="default" defaultValue={like?.partitions} />
      </label>
      <label>
        Replicas <input name="replicas" type="number" min="1" placeholder="default" defaultValue={like?.replicas} />
      </label>
      <label>
        Configs{' '}
        <textarea
          name="configs"
          rows={Math.max(2, configs.split('\n').length)}
          cols={36}
          placeholder={'retention.ms=7d\ncleanup.policy=compact'}
          defaultValue={configs}
        />
      </label>
      <button disabled={isBusy}>Create</button>
      {problem}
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
