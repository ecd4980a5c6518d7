/** Converts records to JSON for lists, truncating long keys, values and headers. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { decodedJson, recordJson, type RecordJson } from '../../../client/consumer/record-json.ts'
import type { DecodedRecord } from '../../../client/schemas/schema-decoder.ts'

/** A record as JSON. `cut` holds the original byte length of a key or value that was truncated. */
export interface CutRecordJson extends RecordJson {
  readonly cut?: { readonly key?: number; readonly value?: number }
}

/** Converts a record, truncating its key, value and each header value to `maxBytes`. */
export function cutRecordJson(
  topic: string,
  partition: number,
  record: ConsumedRecord | DecodedRecord,
  maxBytes = Infinity,
): CutRecordJson {
  if ('raw' in record) return cutDecodedJson(topic, partition, record, maxBytes)
  const { key, value, headers } = record
  const isLong = (bytes: Buffer | null): bytes is Buffer => bytes !== null && bytes.length > maxBytes
  if (!isLong(key) && !isLong(value) && !headers.some((header) => isLong(header.value)))
    return recordJson(topic, partition, record)
  const part = (bytes: Buffer | null): Buffer | null => (isLong(bytes) ? truncate(bytes, maxBytes) : bytes)
  const short = headers.map((header) => ({ key: header.key, value: part(header.value) }))
  return {
    ...recordJson(topic, partition, { ...record, key: part(key), value: part(value), headers: short }),
    cut: { ...(isLong(key) ? { key: key.length } : {}), ...(isLong(value) ? { value: value.length } : {}) },
  }
}

/** Truncates both the stored bytes and the decoded text. If only the text is truncated, `cut` has its length. */
function cutDecodedJson(topic: string, partition: number, record: DecodedRecord, maxBytes: number): CutRecordJson {
  const stored = cutRecordJson(topic, partition, record.raw, maxBytes)
  let { cut } = stored
  const [decodedKey, decodedValue] = (['key', 'value'] as const).map((name) => {
    const part = name === 'key' ? record.decodedKey : record.decodedValue
    if (part?.json === undefined || part.json.length <= maxBytes) return part && decodedJson(part)
    cut = { [name]: part.json.length, ...cut }
    return decodedJson({ ...part, json: truncate(part.json, maxBytes) })
  })
  return { ...stored, decodedKey, decodedValue, ...(cut === undefined ? {} : { cut }) }
}

/** Truncates bytes without splitting a UTF-8 character. */
function truncate(bytes: Buffer, length: number): Buffer {
  let end = length
  while (end > length - 4 && ((bytes[end] ?? 0) & 0xc0) === 0x80) end--
  return bytes.subarray(0, end)
}
