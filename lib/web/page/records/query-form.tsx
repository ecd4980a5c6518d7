/** The query form above a record list. Its fields are stored in the URL. */
import type { ComponentChildren, RefObject } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import { linkWith } from '../route.ts'
import type { RecordQuery } from './use-records.ts'

interface FieldEvent {
  readonly currentTarget: { readonly form: HTMLFormElement | null }
}

/** Navigates to the records that the form selects. */
function submit(form: HTMLFormElement): void {
  const fields = Object.fromEntries(new FormData(form)) as Record<string, string>
  const from = fields['from'] ?? ''
  // Accept 3/751 as in a record's URL, and orders-3@751 as clients log it.
  const [, partition, offset] = /^\s*(?:\S+-)?(\d+)\s*[/@]\s*(\d+)\s*$/.exec(from) ?? []
  location.hash = linkWith({
    search: fields['search'] ?? '',
    partition: partition ?? fields['partition'] ?? '',
    from: offset ?? from,
    where: fields['where'] ?? '',
    until: fields['until']?.trim() ?? '',
    // The checkbox is disabled while there is an end, and then keeps its setting.
    ...(form.querySelector('[name=follow]:disabled') === null && { follow: 'follow' in fields ? '' : 'no' }),
  })
}

/**
 * Updates a field when its value in the URL changes, for example on back navigation, which an edited field would
 * ignore. Other fields are left alone, because the user may already be typing in them.
 */
function useUrlValue(form: RefObject<HTMLFormElement | null>, name: string, text: string): void {
  useEffect(() => {
    const field = form.current?.elements.namedItem(name)
    if (field instanceof HTMLInputElement) field.value = text
  }, [text])
}

/** The query form. `action` is shown at its right, and `children` are shown in its collapsible section. */
export function QueryForm({
  criteria,
  query,
  partitions,
  action,
  children,
}: {
  readonly criteria: RecordQuery
  readonly query: URLSearchParams
  readonly partitions: number
  readonly action: ComponentChildren
  readonly children: ComponentChildren
}) {
  const form = useRef<HTMLFormElement>(null)
  useUrlValue(form, 'search', criteria.search)
  useUrlValue(form, 'where', criteria.where)
  for (const name of ['from', 'until']) useUrlValue(form, name, query.get(name) ?? '')
  const submitNow = ({ currentTarget }: FieldEvent): void =>
    void (currentTarget.form !== null && submit(currentTarget.form))
  return (
    <form
      class="questions"
      ref={form}
      onSubmit={(event) => {
        event.preventDefault()
        submit(event.currentTarget)
      }}
    >
      <div class="toolbar">
        <input
          type="search"
          name="search"
          placeholder="Search keys, values and headers"
          aria-label="Search records"
          defaultValue={criteria.search}
          onInput={(event) => void (event.currentTarget.value === '' && criteria.search !== '' && submitNow(event))}
        />
        <select name="partition" aria-label="Partition" value={criteria.partition} onChange={submitNow}>
          <option value="">All partitions</option>
          {Array.from({ length: partitions }, (_, index) => (
            <option value={index} key={index}>
              Partition {index}
            </option>
          ))}
        </select>
        <RangeFields query={query} onChange={submitNow} />
        <button>Show</button>
        <label>
          <input
            type="checkbox"
            name="follow"
            checked={criteria.follows}
            disabled={criteria.until !== ''}
            onChange={submitNow}
          />{' '}
          Follow
        </label>
        <span class="actions">{action}</span>
      </div>
      <details open={criteria.where !== ''}>
        <summary>Filter, columns, download</summary>
        <WhereField where={criteria.where} onChange={submitNow} />
        {children}
      </details>
    </form>
  )
}

function RangeFields({
  query,
  onChange,
}: {
  readonly query: URLSearchParams
  readonly onChange: (event: FieldEvent) => void
}) {
  return (
    <>
      <input
        name="from"
        list="starts"
        size={14}
        placeholder="From: newest"
        aria-label="From: a time or an offset"
        title="10m (ten minutes ago), 14:05, 2026-01-31 12:00, an offset, 3/751 for offset 751 of partition 3, or beginning"
        defaultValue={query.get('from') ?? ''}
        onChange={onChange}
      />
      <input
        name="until"
        size={12}
        placeholder="Until: now"
        aria-label="Until"
        title="The time or the offset before which the records end"
        defaultValue={query.get('until') ?? ''}
        onChange={onChange}
      />
      <datalist id="starts">
        {['10m', '1h', '1d', 'beginning'].map((start) => (
          <option value={start} key={start} />
        ))}
      </datalist>
    </>
  )
}

function WhereField({ where, onChange }: { readonly where: string; readonly onChange: (event: FieldEvent) => void }) {
  return (
    <label class="where">
      Where{' '}
      <input
        name="where"
        placeholder="amount > 100 and customer.country = 'DE'"
        title="A condition in the syntax of samsa sql"
        defaultValue={where}
        onChange={onChange}
      />
    </label>
  )
}
