/** Converts the cells of a CSV column by the type that a schema gives its field. */
import type { FieldForm } from '../../../schema/types.ts'
import { booleanOf } from '../../../sql/values.ts'
import { isContainer, jsonOrText } from '../../../values/value.ts'

/** Returns the forms that a field accepts, or undefined if they are not known. */
export type FormsOf = (field: string) => readonly FieldForm[] | undefined

/**
 * Returns the JSON text of each cell, or undefined to omit the field. `inferred` is the JSON without a schema, which
 * decides if the field accepts several types.
 */
export function typedCells(
  name: string,
  cells: readonly string[],
  inferred: readonly string[],
  forms: readonly FieldForm[],
  warn: (note: string) => void,
): readonly (string | undefined)[] {
  const serial = forms.includes('date') ? cells.find((cell) => /^\d+$/.test(cell)) : undefined
  if (serial !== undefined)
    warn(
      `column "${name}" is a date, so ${serial} is read as days since 1970. A spreadsheet counts from 1900: write its dates as 2026-01-31.`,
    )
  const accepted = new Set(forms.map((form) => (form === 'date' ? 'number' : form)))
  return cells.map((cell, index) => typedCell(cell, inferred[index] ?? '', accepted))
}

function typedCell(cell: string, inferred: string, accepted: ReadonlySet<FieldForm>): string | undefined {
  const forms: Readonly<Record<string, FieldForm>> = { '"': 'string', n: 'null', t: 'boolean', f: 'boolean' }
  if (accepted.has(forms[inferred.charAt(0)] ?? 'number')) return inferred
  if (cell === '') return accepted.has('null') ? 'null' : accepted.has('string') ? '""' : undefined
  if (accepted.has('string')) return JSON.stringify(cell)
  const [, sign, digits] = /^(?:\+|(-))?0*(\d+(?:\.\d+)?(?:e[-+]?\d+)?)$/i.exec(cell) ?? []
  if (accepted.has('number') && digits !== undefined) return (sign ?? '') + digits
  const truth = accepted.has('boolean') && !accepted.has('formatted') ? booleanOf(cell) : null
  if (truth !== null) return String(truth)
  return (accepted.has('array') || accepted.has('object')) && isContainer(jsonOrText(cell))
    ? cell
    : JSON.stringify(cell)
}
