/** The forms of Debezium's placeholder for an omitted value. */
import { unavailableText } from '../../../../values/unavailable.ts'
import type { Data, Schema } from '../../types.ts'

const bytes = Buffer.from(unavailableText)
const codes = [...bytes]

/** Returns the placeholder in the form that a schema requires, or undefined if its type cannot represent one. */
export function unavailableValue({ type, name, items }: Schema): Data | undefined {
  if (type === 'string') return unavailableText
  if (type === 'bytes') return name === undefined ? bytes : undefined
  if (items === undefined) return undefined
  return /^int(32|64)$/.test(items.type)
    ? codes
    : items.type === 'string' || items.type === 'bytes'
      ? nonEmpty(unavailableValue(items))
      : undefined
}

const nonEmpty = (value: Data | undefined): Data | undefined => (value === undefined ? undefined : [value])
