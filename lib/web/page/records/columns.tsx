/** Shows fields of JSON values as table columns. The browser stores the selection for each topic. */
import { useState } from 'preact/hooks'
import type { BytesJson } from '../../../client/consumer/record-json.ts'
import type { ListedRecord } from './use-records.ts'
import { fieldsOf } from './values.ts'

/** The number of records that are sampled for field names. */
const sampled = 20
const maxFields = 60

/** Returns the selected fields, such as `customer.city`, and a function that changes the selection. */
export function useColumns(topic: string): readonly [readonly string[], (fields: readonly string[]) => void] {
  const key = `samsa-columns-${topic}`
  const [fields, setFields] = useState(() => stored(key))
  const choose = (next: readonly string[]): void => {
    setFields(next)
    try {
      localStorage.setItem(key, JSON.stringify(next))
    } catch {
      // If storage is unavailable, the selection lasts until the web UI is reloaded.
    }
  }
  return [fields, choose]
}

function stored(key: string): readonly string[] {
  try {
    const parsed: unknown = JSON.parse(localStorage.getItem(key) ?? '[]')
    return Array.isArray(parsed) ? parsed.filter((field) => typeof field === 'string') : []
  } catch {
    return []
  }
}

/** Returns the field names in a sample of the records, including one level of nested fields. */
function fieldNames(records: readonly ListedRecord[]): readonly string[] {
  const names = new Set<string>()
  const text = (value: BytesJson): string => (typeof value === 'string' ? value : '')
  for (const { value, decodedValue } of records.slice(0, sampled))
    for (const [name, inner] of fieldsOf(text(decodedValue?.text ?? value))) {
      names.add(name)
      for (const [part] of fieldsOf(inner)) names.add(`${name}.${part}`)
    }
  return [...names].slice(0, maxFields)
}

/** Checkboxes for selecting the fields to show. */
export function ColumnChoice({
  records,
  fields,
  choose,
}: {
  readonly records: readonly ListedRecord[]
  readonly fields: readonly string[]
  readonly choose: (fields: readonly string[]) => void
}) {
  const names = [...new Set([...fields, ...fieldNames(records)])]
  if (names.length === 0) return null
  return (
    <fieldset class="columns">
      <legend>Columns</legend>
      {names.map((name) => (
        <label key={name}>
          <input
            type="checkbox"
            checked={fields.includes(name)}
            onChange={({ currentTarget }) =>
              choose(currentTarget.checked ? [...fields, name] : fields.filter((field) => field !== name))
            }
          />{' '}
          {name}
        </label>
      ))}
    </fieldset>
  )
}
