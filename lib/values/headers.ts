/** The record headers that describe a key or a value. A copy of the bytes keeps them, and re-encoding replaces them. */

/** The headers in which Confluent's serializers name a schema. They take precedence over an id in the bytes. */
export const schemaHeaders = { key: '__key_schema_id', value: '__value_schema_id' } as const

/** The header with the types that JSON cannot express. */
export const typeHeader = '__samsa.types'

/**
 * The header that names the columns of a key whose bytes have no names. Its JSON is either the list of the value's
 * fields that form the key, or an object with the key's columns.
 */
export const keyHeader = '__samsa.key'

/**
 * The header of a tombstone whose row still exists, with another encoding of its key or in another partition. A reader
 * that identifies rows by their key's bytes and partition must apply it, and a reader that decodes keys must ignore it.
 */
export const movedHeader = '__samsa.moved'

type Header = { readonly key: string } | readonly [string, unknown]

/** Removes the headers that described the earlier bytes of the parts that have been encoded again. */
export function afterEncoding<Entry extends Header>(
  headers: readonly Entry[],
  encoded: { readonly key?: boolean; readonly value?: boolean },
): readonly Entry[] {
  if (headers.length === 0 || (encoded.key !== true && encoded.value !== true)) return headers
  const isCurrent = (header: Header): boolean => {
    const name = 'key' in header ? header.key : header[0]
    if (name === schemaHeaders.value) return encoded.value !== true
    return encoded.key !== true || (name !== schemaHeaders.key && name !== keyHeader)
  }
  return headers.every(isCurrent) ? headers : headers.filter(isCurrent)
}
