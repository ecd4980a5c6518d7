/** Filters records by a search string. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'

/** A part of a record to search. */
export type SearchField = 'key' | 'value' | 'headers'

/** Returns whether a record matches. */
export type RecordFilter = (record: ConsumedRecord) => boolean

/** Creates a case-insensitive filter for records that contain the text in one of the given parts. */
export function recordFilter(text: string | undefined, places: readonly SearchField[]): RecordFilter {
  if (text === undefined || text === '') return () => true
  const needle = normalize(text)
  // Also match hex strings, which is how the web UI displays binary data.
  const binary = /^0x(?:[\da-f]{2})+$/.test(needle) ? Buffer.from(needle.slice(2), 'hex') : undefined
  const has = (bytes: Buffer | null): boolean => {
    if (bytes === null) return false
    if (binary !== undefined && bytes.includes(binary)) return true
    const content = bytes.toString()
    // Users search for the characters that they see, which JSON may escape as \u6771 or \/.
    return (
      normalize(content).includes(needle) || (content.includes('\\') && normalize(unescaped(content)).includes(needle))
    )
  }
  return ({ key, value, headers }) =>
    (places.includes('key') && has(key)) ||
    (places.includes('value') && has(value)) ||
    (places.includes('headers') &&
      headers.some((header) => normalize(header.key).includes(needle) || has(header.value)))
}

/** Normalizes case and Unicode form: "ü" can be one code point, or two as on macOS. */
function normalize(text: string): string {
  return text.normalize().toLowerCase()
}

function unescaped(json: string): string {
  return json.replace(/\\(?:u([\da-f]{4})|(["\\/]))/gi, (_, code: string | undefined, sign: string) =>
    code === undefined ? sign : String.fromCharCode(Number.parseInt(code, 16)),
  )
}
