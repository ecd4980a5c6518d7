/** Finds and replaces the schema ids in records. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import {
  framedPart,
  partSchemaId,
  payloadStart,
  type RecordPart,
  type SchemaId,
  withPrefix,
} from '../../../client/schemas/wire-format.ts'

export const recordParts: readonly RecordPart[] = ['key', 'value']

/** One in 256 random keys starts with a zero byte, and so seems to have a higher id. */
const highestPlausibleId = 2 ** 24

function idOf(record: ConsumedRecord, part: RecordPart): SchemaId | undefined {
  const id = partSchemaId(record, part, framedPart(record, part))
  return part === 'key' && typeof id === 'number' && id > highestPlausibleId ? undefined : id
}

/** Returns the distinct ids that the keys or values seem to have. */
export function idsIn(records: readonly ConsumedRecord[], part: RecordPart): readonly SchemaId[] {
  return [...new Set(records.map((record) => idOf(record, part)))].filter((id) => id !== undefined)
}

/** Replaces the id of a key or value, in its prefix or in its header, if `newIds` has another one for it. */
export function withNewId(
  record: ConsumedRecord,
  part: RecordPart,
  newIds: ReadonlyMap<SchemaId, number | undefined>,
): ConsumedRecord {
  const id = idOf(record, part)
  const newId = id === undefined ? undefined : newIds.get(id)
  const bytes = record[part]
  if (id === undefined || newId === undefined || bytes === null) return record
  const replaced = (prefixed: Buffer): Buffer => withPrefix(newId, prefixed.subarray(payloadStart(id)))
  if (framedPart(record, part) === bytes) return { ...record, [part]: replaced(bytes) }
  const named = record.headers.findLast(({ key }) => key === `__${part}_schema_id`)
  const headers = record.headers.map((header) =>
    header === named ? { ...header, value: header.value && replaced(header.value) } : header,
  )
  return { ...record, headers }
}
