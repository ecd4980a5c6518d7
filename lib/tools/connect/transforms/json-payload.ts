/** Expands the JSON payload of an outbox event into a struct, with a schema that is inferred as in Debezium. */
import { isArray, isObject, type Json, parseExactJson } from '../../../values/json-tree.ts'
import { JsonNumber, parseJson } from '../../../values/json.ts'
import type { Data, Part, Schema } from '../types.ts'

/**
 * Parses a payload. It gets no schema if its values have no common types. If `nulls` is "ignore", the schema omits
 * fields that are null. Throws if the text is not JSON.
 */
export function expandPayload(text: string, name: string, nulls: string): Part {
  const data = parseJson(text) as Data
  const schema = schemaOf([parseExactJson(text)], name, nulls)
  return { data, schema: schema === 'mixed' ? undefined : schema }
}

/** Returns the schema of all values at one path. It is undefined if they have no type, like the items of `[]`. */
function schemaOf(all: readonly Json[], name: string, nulls: string): Schema | 'mixed' | undefined {
  const values = all.filter((value) => value !== null)
  const optional = true
  if (values.length === 0) return all.length === 0 || nulls === 'ignore' ? undefined : { type: 'bytes', optional }
  if (values.every((value) => typeof value === 'string')) return { type: 'string', optional }
  if (values.every((value) => typeof value === 'boolean')) return { type: 'boolean', optional }
  if (values.every((value) => value instanceof JsonNumber)) {
    const fits = (bits: number): boolean =>
      values.every(({ text }) => /^-?\d+$/.test(text) && BigInt.asIntN(bits, BigInt(text)) === BigInt(text))
    return { type: fits(32) ? 'int32' : fits(64) ? 'int64' : 'double', optional }
  }
  if (values.every(isArray)) {
    const elements = values.flatMap((list) => list)
    const items = schemaOf(elements, name, nulls)
    if (typeof items !== 'object') return items
    return {
      type: 'array',
      items: { ...items, optional: items.type !== 'struct' || elements.includes(null) },
      optional,
    }
  }
  if (!values.every(isObject)) return 'mixed'
  const fields = []
  for (const field of new Set(values.flatMap((object) => [...object.keys()]))) {
    const schema = schemaOf(
      values.map((object) => object.get(field) ?? null),
      `${name}.${field}`,
      nulls,
    )
    if (schema === 'mixed') return schema
    if (schema !== undefined) fields.push({ ...schema, field })
  }
  return { type: 'struct', name, fields, optional }
}
