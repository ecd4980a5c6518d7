/** The subjects of the schema registry. */
import { useEffect } from 'preact/hooks'
import type { SubjectsJson } from '../../http/api/schemas.ts'
import { useData, usePolled } from '../parts/action.tsx'
import { Badge } from '../parts/badge.tsx'
import { Empty, Loading, View } from '../parts/layout.tsx'
import { useSearch } from '../parts/search.tsx'
import { Table } from '../parts/table.tsx'
import { formatNames, plural } from '../parts/text.ts'
import { linkTo, useRoute } from '../route.ts'
import { useWatch } from '../store.ts'
import { NewSchema } from './new-schema.tsx'

const refreshMs = 10_000

/** The subject list. With the query parameter `id`, it forwards to the version that has this schema id. */
export function SchemasView() {
  useWatch({})
  const { query } = useRoute()
  const id = query.get('id')
  const state = usePolled<SubjectsJson>('/api/schemas', refreshMs)
  const all = state.data?.subjects ?? []
  const { field, matchesSearch } = useSearch('subjects', (name) =>
    all.some(({ subject }) => subject === name) ? linkTo('schemas', name) : undefined,
  )
  return (
    <View
      title="Schemas"
      summary={state.data && plural(all.length, 'subject')}
      actions={<NewSchema done={() => undefined} />}
    >
      {id !== null && <Forward id={id} preferred={query.get('subject')} />}
      <div class="toolbar">{field}</div>
      <Loading state={state} />
      {state.data?.subjects.length === 0 && (
        <Empty icon="schemas" title="No schemas yet">
          Serializers register their schemas when they first produce. You can also use "New schema" or{' '}
          <code>samsa schema</code>.
        </Empty>
      )}
      {all.length > 0 && (
        <Table
          label="Subjects"
          rows={all.filter(({ subject }) => matchesSearch(subject))}
          keyOf={({ subject }) => subject}
          columns={[
            {
              title: 'Subject',
              isWide: true,
              sortBy: ({ subject }) => subject,
              cell: ({ subject }) => <a href={linkTo('schemas', subject)}>{subject}</a>,
            },
            {
              title: 'Format',
              sortBy: ({ schemaType }) => schemaType,
              cell: ({ schemaType }) => <Badge>{formatNames[schemaType]}</Badge>,
            },
            {
              title: 'Latest version',
              isNumber: true,
              sortBy: ({ version }) => version,
              cell: ({ version }) => version,
            },
            { title: 'Schema id', isNumber: true, isMinor: true, sortBy: (row) => row.id, cell: (row) => row.id },
          ]}
        />
      )}
    </View>
  )
}

/** Opens a version with the schema id. Several subjects can share a schema, so `preferred` is tried first. */
function Forward({ id, preferred }: { readonly id: string; readonly preferred: string | null }) {
  const state = useData<readonly { readonly subject: string; readonly version: number }[]>(
    `/schemas/ids/${encodeURIComponent(id)}/versions`,
  )
  const target = state.data?.find(({ subject }) => subject === preferred) ?? state.data?.[0]
  useEffect(() => {
    if (target !== undefined) location.replace(`${linkTo('schemas', target.subject)}?version=${target.version}`)
  }, [target])
  return state.data?.length === 0 ? (
    <p class="problem">No subject has the schema with id {id}.</p>
  ) : (
    <Loading state={state} />
  )
}
