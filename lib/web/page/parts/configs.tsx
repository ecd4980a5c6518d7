/** The configs of a topic or broker. Configs that differ from their defaults are listed first. */
import { useState } from 'preact/hooks'
import type { ConfigJson } from '../../http/api/configs.ts'
import { store } from '../store.ts'
import { useAction, useData } from './action.tsx'
import { Badge } from './badge.tsx'
import { takeFocus } from './dialog.tsx'
import { useSearch } from './search.tsx'
import { bytes, duration, fieldOf } from './text.ts'
import { isReadOnly } from '../console.ts'

interface ConfigsResponse {
  readonly configs: readonly ConfigJson[]
}

/** A searchable, editable list of configs. */
export function Configs({ type, name }: { readonly type: 'topic' | 'broker'; readonly name: string }) {
  const path = `/api/configs/${type}/${encodeURIComponent(name)}`
  const [version, setVersion] = useState(0)
  const { field, matchesSearch } = useSearch('configs')
  const { data, problem } = useData<ConfigsResponse>(path, version)
  const isSet = ({ source }: ConfigJson): boolean => source !== 'default'
  const configs = (data?.configs ?? [])
    .filter((config) => matchesSearch(config.name))
    .toSorted((a, b) => Number(isSet(b)) - Number(isSet(a)) || a.name.localeCompare(b.name))
  return (
    <>
      <div class="toolbar">{field}</div>
      {problem !== undefined && <p class="problem">{problem}</p>}
      <dl class="card configs">
        {configs.map((config) => (
          <Config config={config} path={path} changed={() => setVersion(version + 1)} key={config.name} />
        ))}
      </dl>
    </>
  )
}

function Config({
  config: { name, value, source, readOnly, sensitive, documentation, noEffect },
  path,
  changed,
}: {
  readonly config: ConfigJson
  readonly path: string
  readonly changed: () => void
}) {
  const [isOpen, setOpen] = useState<boolean>()
  const { run, isBusy, problem } = useAction()
  const change = (next: string | null): void =>
    run(async () => {
      await store.connection?.request('PATCH', path, { [name]: next })
      setOpen(false)
      changed()
    })
  return (
    <div data-source={source}>
      <dt title={documentation ?? ''}>
        <code>{name}</code>
      </dt>
      <dd>
        {isOpen ? (
          <form
            onSubmit={(event) => {
              event.preventDefault()
              change(fieldOf(new FormData(event.currentTarget), 'value'))
            }}
          >
            <input name="value" aria-label={name} defaultValue={value ?? ''} ref={takeFocus} />
            <button class="primary" disabled={isBusy}>
              Save
            </button>
            {source !== 'default' && (
              <button type="button" disabled={isBusy} onClick={() => change(null)}>
                Use the default
              </button>
            )}
            <button type="button" onClick={() => setOpen(false)}>
              Cancel
            </button>
          </form>
        ) : (
          <>
            <code>{sensitive ? 'hidden' : (value ?? 'not set')}</code>{' '}
            <small>{humanReadable(name, Number(value))}</small>{' '}
            {source !== 'default' && <Badge tone="accent">set for {source}</Badge>}{' '}
            {noEffect && <Badge>no effect in Samsa</Badge>}{' '}
            {!readOnly && !isReadOnly && (
              <button
                type="button"
                class="link"
                aria-label={`change ${name}`}
                ref={isOpen === undefined ? null : takeFocus}
                onClick={() => setOpen(true)}
              >
                Change
              </button>
            )}
          </>
        )}
        {problem}
      </dd>
    </div>
  )
}

const minExplained = 10_000
/** Larger values mean "unlimited". */
const maxExplained = 1e15

/** Formats a large number of milliseconds or bytes in readable units. */
function humanReadable(name: string, value: number): string {
  if (!(value >= minExplained && value < maxExplained)) return ''
  return name.endsWith('.ms') ? duration(value) : name.endsWith('.bytes') ? bytes(value) : ''
}
