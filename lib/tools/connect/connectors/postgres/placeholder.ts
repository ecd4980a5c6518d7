/** Debezium's placeholder for a large value that the server omitted because an update did not change it. */
import type { Data, Schema } from '../../types.ts'

const text = '__debezium_unavailable_value'
const bytes = Buffer.from(text)
const codes = [...bytes]
/** The placeholder bytes as they appear in schemaless JSON. */
const encoded = bytes.toString('base64')

/** Returns the placeholder in the form that a schema requires, or undefined if its type cannot represent one. */
export function unavailableValue({ type, name, items }: Schema): Data | undefined {
  if (type === 'string') return text
  if (type === 'bytes') return name === undefined ? bytes : undefined
  if (items === undefined) return undefined
  return /^int(32|64)$/.test(items.type)
    ? codes
    : items.type === 'string' || items.type === 'bytes'
      ? nonEmpty(unavailableValue(items))
      : undefined
}

const nonEmpty = (value: Data | undefined): Data | undefined => (value === undefined ? undefined : [value])

/** Returns whether a value is the placeholder. */
export function isUnavailable(data: Data | undefined): boolean {
  if (typeof data === 'string') return data === text || data === encoded
  if (Buffer.isBuffer(data)) return data.equals(bytes)
  if (!Array.isArray(data)) return false
  return data.length === 1
    ? isUnavailable(data[0] as Data)
    : data.length === codes.length && codes.every((code, index) => data[index] === code)
}
