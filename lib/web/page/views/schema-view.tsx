/** One subject of the schema registry: a version of its schema, and its differences from another version. */
import type { VersionJson } from '../../../client/schemas/registry-client.ts'
import type { SubjectJson } from '../../http/api/schemas.ts'
import { useData, useReload } from '../parts/action.tsx'
import { Card, Loading, Stat, View } from '../parts/layout.tsx'
import { count, formatNames } from '../parts/text.ts'
import { JsonTree } from '../records/json-tree.tsx'
import { indented } from '../records/values.ts'
import { linkTo, linkWith, useRoute } from '../route.ts'
import { useWatch } from '../store.ts'
import { NewSchema } from './new-schema.tsx'
import { Difference, versionPath } from './schema-difference.tsx'

/** The view of one subject. The query parameters `version` and `base` select the versions to compare. */
export function SchemaView({ subject }: { readonly subject: string }) {
  useWatch({})
  const { query } = useRoute()
  const [reloads, reload] = useReload()
  const state = useData<SubjectJson>(`/api/schemas/${encodeURIComponent(subject)}`, reloads)
  const latest = state.data?.versions[0]
  const numbers = state.data?.versionNumbers ?? []
  const version = Number(query.get('version')) || numbers.at(-1)
  const base = query.has('base')
    ? Number(query.get('base'))
    : (numbers.findLast((number) => number < (version ?? 0)) ?? 0)
  return (
    <View title={subject} parent="schemas" actions={latest && <NewSchema latest={latest} done={reload} />}>
      <Loading state={state} />
      {state.data !== undefined && version !== undefined && (
        <>
          <dl class="stats">
            <Stat label="Format">{formatNames[state.data.versions[0]?.schemaType ?? 'AVRO']}</Stat>
            <Stat label="Versions">{count(numbers.length)}</Stat>
            <Stat label="Compatibility">{state.data.compatibility}</Stat>
            <Stat label="Mode">{state.data.mode}</Stat>
          </dl>
          <div class="toolbar">
            <Choice
              label="Version"
              numbers={numbers}
              value={version}
              link={(value) => linkWith({ version: value, base: '' })}
            />
            <Choice
              label="Compare with"
              numbers={[0, ...numbers.filter((number) => number !== version)]}
              value={base}
              link={(value) => linkWith({ base: value })}
            />
          </div>
          <Version subject={subject} version={version} base={base} />
        </>
      )}
    </View>
  )
}

function Choice({
  label,
  numbers,
  value,
  link,
}: {
  readonly label: string
  readonly numbers: readonly number[]
  readonly value: number
  readonly link: (value: string) => string
}) {
  return (
    <label>
      {label}
      <select value={value} onChange={({ currentTarget }) => location.replace(link(currentTarget.value))}>
        {numbers.toReversed().map((number) => (
          <option value={number} key={number}>
            {number === 0 ? 'nothing' : `v${number}`}
          </option>
        ))}
      </select>
    </label>
  )
}

/** Shows a version, compared with the version `base` unless that is 0. */
function Version({
  subject,
  version,
  base,
}: {
  readonly subject: string
  readonly version: number
  readonly base: number
}) {
  const state = useData<VersionJson>(versionPath(subject, version))
  if (state.data === undefined) return <Loading state={state} />
  const { id, schema, references = [] } = state.data
  const json = indented(schema)
  return (
    <Card
      title={base > 0 ? `Changes from v${base} to v${version}` : `Schema of v${version}`}
      aside={<small>Schema id {id}</small>}
    >
      {base > 0 ? (
        <Difference path={versionPath(subject, base)} text={json ?? schema} />
      ) : json === undefined ? (
        <pre class="code" tabIndex={0}>
          {schema}
        </pre>
      ) : (
        <JsonTree json={json} key={id} />
      )}
      {references.length > 0 && (
        <ul class="rows" aria-label="References">
          {references.map((reference) => (
            <li key={reference.name}>
              <code>{reference.name}</code>
              <a href={`${linkTo('schemas', reference.subject)}?version=${reference.version}`}>
                {reference.subject} v{reference.version}
              </a>
            </li>
          ))}
        </ul>
      )}
    </Card>
  )
}
