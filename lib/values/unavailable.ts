/** Debezium's placeholder for a large value that the server omitted because an update did not change it. */

/** The placeholder of a text column. */
export const unavailableText = '__debezium_unavailable_value'
const bytes = Buffer.from(unavailableText)
/** The placeholder bytes as they appear in schemaless JSON. */
const encoded = bytes.toString('base64')

/** Returns whether a value is the placeholder, as text, as bytes or as an array. */
export function isUnavailable(data: unknown): boolean {
  if (typeof data === 'string') return data === unavailableText || data === encoded
  if (typeof data !== 'object') return false
  if (!Array.isArray(data)) return Buffer.isBuffer(data) && data.equals(bytes)
  return data.length === 1
    ? isUnavailable(data[0])
    : data.length === bytes.length && bytes.every((code, index) => data[index] === code)
}
