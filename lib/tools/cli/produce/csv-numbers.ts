/** Detects numbers that a spreadsheet has saved in their display format, which would change the type of a field. */
import { usageFailure } from '../../common/failure.ts'
import type { CsvTable } from '../shared/csv-table.ts'
import type { FormsOf } from '../shared/csv-cells.ts'

const plain = /^[-+]?\d+(\.\d+)?$/
/** A number with thousands separators, a decimal comma, a currency, a percent sign or an accountant's minus. */
const formatted = /^[-−(\p{Sc} ]*(\d+|[1-9]\d{0,2}([,. '’]\d{3})+)([.,]\d+)?[-)%\p{Sc} ]*$/u
const ipAddress = /^\d+(\.\d+){3}$/
const spreadsheetError = /^#(DIV\/0!|N\/A|NAME\?|NUM!|REF!|VALUE!)$/

/** Throws Failure for a column of numbers that would be sent as text, or might be sent with other values. */
export function checkNumbers({ names, textColumns, delimiter, rows }: CsvTable, formsOf?: FormsOf): void {
  for (const [index, name] of names.entries()) {
    if (formsOf?.(name)?.includes('number') === false) continue
    const cells = rows.map((row) => row.cells[index] ?? '')
    const cell = textColumns.includes(name)
      ? formattedCell(cells)
      : delimiter === ';'
        ? ambiguousCell(cells)
        : undefined
    if (cell !== undefined)
      throw usageFailure(
        `"${cell}" in line ${rows[cells.indexOf(cell)]?.line}, column "${name}", looks like a formatted or invalid number.`,
        'Save the column as plain numbers such as 1234.5, or add --keep-formats to send its cells as they are written.',
      )
  }
}

function formattedCell(cells: readonly string[]): string | undefined {
  const others = cells.filter((cell) => cell !== '' && !plain.test(cell))
  const isNumber = (cell: string): boolean =>
    spreadsheetError.test(cell) || (formatted.test(cell.normalize('NFKC')) && !ipAddress.test(cell))
  // A decimal comma alone is usually understood, so another cell is the better example.
  return others.every(isNumber) ? (others.find((cell) => !/^-?\d+,\d+$/.test(cell)) ?? others[0]) : undefined
}

/** Semicolons are the delimiter in the locales in which 1.234 means 1234. */
function ambiguousCell(cells: readonly string[]): string | undefined {
  const dotted = cells.filter((cell) => cell.includes('.'))
  return dotted.every((cell) => /^-?[1-9]\d{0,2}\.\d{3}$/.test(cell)) ? dotted[0] : undefined
}
