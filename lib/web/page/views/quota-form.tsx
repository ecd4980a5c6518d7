/** The dialog that sets, changes or removes the quotas of a user, a client id or an IP address. */
import type { EntityQuotas, QuotaEntity } from '../../../client/admin/quotas.ts'
import { byteNumber } from '../../../common/config-value.ts'
import { type Change, ChangeButton, Select } from '../parts/change-form.tsx'
import { bytes } from '../parts/text.ts'
import { store } from '../store.ts'

/** The column title and the format of each of Kafka's quotas. */
export const limits: ReadonlyMap<string, readonly [title: string, format: (value: number) => string]> = new Map([
  ['producer_byte_rate', ['Write', (value: number) => `${bytes(value)}/s`]],
  ['consumer_byte_rate', ['Read', (value: number) => `${bytes(value)}/s`]],
  ['request_percentage', ['Request time', (value: number) => `${value}%`]],
  ['controller_mutation_rate', ['Partition changes', (value: number) => `${value}/s`]],
  ['connection_creation_rate', ['Connections', (value: number) => `${value}/s`]],
])

/** Names the clients that quotas apply to. */
export function entityText({ entity }: Pick<EntityQuotas, 'entity'>): string {
  const parts = entity.map(({ entityType, entityName }) => {
    const type = entityType === 'client-id' ? 'client' : entityType
    return entityName === null ? `each ${type}` : `${type} ${entityName}`
  })
  return parts.join(' ')
}

/** Returns one of an entity's quotas. */
export function quotaOf(quotas: EntityQuotas | undefined, key: string): number | undefined {
  return quotas?.values.find((quota) => quota.key === key)?.value
}

const isByteRate = (key: string): boolean => key.endsWith('_byte_rate')

function parseLimit(key: string, title: string, text: string): number | undefined {
  if (text === '') return undefined
  const value = (isByteRate(key) ? byteNumber(text.replace(/\/s$/, '')) : undefined) ?? Number(text)
  if (value > 0) return value
  throw new Error(`${title}: "${text}" is not a positive ${isByteRate(key) ? 'size, such as 10MB' : 'number'}.`)
}

async function plan(
  field: (name: string) => string,
  all: readonly EntityQuotas[],
  edited: EntityQuotas | undefined,
): Promise<Change> {
  const entity: QuotaEntity = edited?.entity ?? [
    { entityType: field('type'), entityName: field('name').trim() || null },
  ]
  const existing = all.find((quotas) => JSON.stringify(quotas.entity) === JSON.stringify(entity))
  const changes = Array.from(limits).flatMap(([key, [title, format]]) => {
    const before = quotaOf(existing, key)
    // An empty field removes a quota only when an entry is being edited. The form for a new entry does not show the
    // existing quotas, so it keeps them.
    const after = parseLimit(key, title, field(key).trim()) ?? (edited === undefined ? before : undefined)
    const [from, to] = [before, after].map((value) => (value === undefined ? 'no limit' : format(value)))
    return before === after ? [] : { key, after, text: `${title}: from ${from} to ${to}` }
  })
  if (changes.length === 0) return { preview: <p>Nothing changes.</p>, apply: undefined }
  const values = Object.fromEntries(changes.map(({ key, after }) => [key, after ?? null]))
  await store.connection?.request('PATCH', '/api/quotas', { entity, values, validateOnly: true })
  const preview = (
    <>
      <p>
        This changes the quotas of <b>{entityText({ entity })}</b>:
      </p>
      <ul>
        {changes.map(({ key, text }) => (
          <li key={key}>{text}</li>
        ))}
      </ul>
    </>
  )
  return { preview, apply: () => store.connection?.request('PATCH', '/api/quotas', { entity, values }) }
}

/** The button that opens the dialog, for a new entry or for `edited`. */
export function QuotaForm({
  all,
  edited,
  done,
}: {
  readonly all: readonly EntityQuotas[]
  readonly edited?: EntityQuotas
  readonly done: () => void
}) {
  const labels =
    edited === undefined ? { title: 'New quota' } : { title: `Change quotas of ${entityText(edited)}`, text: 'Change' }
  return (
    <ChangeButton {...labels} verb="Save" plan={(field) => plan(field, all, edited)} done={done}>
      {edited === undefined ? (
        <>
          <Select label="Applies to" name="type" options={['user', ['client-id', 'client id'], ['ip', 'IP address']]} />
          <label>
            Name <input name="name" placeholder="each one" autocomplete="off" />
          </label>
        </>
      ) : (
        <p class="quiet">Clear a field to remove its limit.</p>
      )}
      {Array.from(limits, ([key, [title]]) => (
        <label key={key} title={key}>
          {title} ({isByteRate(key) ? 'bytes per second' : key === 'request_percentage' ? 'percent' : 'per second'})
          <input
            name={key}
            defaultValue={quotaOf(edited, key)}
            placeholder={isByteRate(key) ? 'no limit, or 10MB' : 'no limit'}
          />
        </label>
      ))}
    </ChangeButton>
  )
}
