/** Reads the CSV input of `samsa produce`. A file is checked as a whole before its first record is sent. */
import { Failure, usageFailure } from '../../common/failure.ts'
import { inputName, readText } from '../../common/input.ts'
import { type CsvTable, readTable } from '../shared/csv-table.ts'
import { say } from '../shared/output.ts'
import { checkNumbers } from './csv-numbers.ts'
import type { ProduceFlags } from './flags.ts'
import type { FormsOf } from '../shared/csv-cells.ts'

type CsvFlags = Pick<ProduceFlags, 'keyField' | 'keepFormats'> & { readonly formsOf?: FormsOf | undefined }

/** A row as a JSON object. `key` is undefined without a key column, and null for an empty cell. */
export interface CsvRecord {
  readonly line: number
  readonly key: Buffer | null | undefined
  readonly value: Buffer
}

/** Reads a file, or standard input for `-`. Throws Failure. */
export async function readCsv(file: string, flags: CsvFlags): Promise<readonly CsvRecord[]> {
  const text = await readText(file)
  try {
    return csvInput(text, flags, (note) => say(`samsa: ${inputName(file)}: ${note}`))
  } catch (error) {
    throw error instanceof Failure ? error.with({ message: `${inputName(file)}: ${error.message}` }) : error
  }
}

/** Converts the text of a file, and reports everything that it leaves out. Throws Failure. */
export function csvInput(
  text: string,
  { keyField, keepFormats, formsOf }: CsvFlags,
  warn: (note: string) => void,
): readonly CsvRecord[] {
  const notes: string[] = []
  const table = readTable(text, (note) => notes.push(note), formsOf)
  checkShape(table)
  if (keepFormats !== true) checkNumbers(table, formsOf)
  for (const note of notes) warn(note)
  if (table.skippedLines.length > 0)
    warn(`the header is in line ${table.headerLine}, and the lines above it are not sent.`)
  const column = keyField === undefined || table.names.length === 0 ? undefined : columnOf(keyField, table.names)
  const keyOf = (cell: string | undefined): Buffer | null => (cell ? Buffer.from(cell) : null)
  return table.rows.map(({ line, cells, json }) => ({
    line,
    key: column === undefined ? undefined : keyOf(cells[column]),
    value: Buffer.from(json),
  }))
}

function checkShape({ names, headerLine, rows }: CsvTable): void {
  // Years are common names of columns, but not of the first one.
  const number = names.find((name, index) => /^-?\d[\d.,]*$/.test(name) && (index === 0 || !/^(19|20)\d\d$/.test(name)))
  if (number !== undefined)
    throw usageFailure(
      `line ${headerLine} is not a header, because it contains the number ${number}.`,
      'Add a line with the names of the columns.',
    )
  const width = names.findLastIndex((name) => name !== '') + 1
  for (const { line, cells } of rows) {
    const unnamed = cells.findIndex((cell, index) => cell !== '' && names[index] === '')
    if (unnamed >= 0)
      throw usageFailure(`line ${line} has a value in column ${unnamed + 1}, which has no name in line ${headerLine}.`)
    if (cells.length < width)
      throw usageFailure(
        `line ${line} has only ${cells.length} of the ${width} cells of the header.`,
        'Complete or remove the line.',
      )
    if (width > 1 && names.every((name, index) => name === cells[index]))
      throw usageFailure(`line ${line} repeats the header.`)
  }
}

function columnOf(field: string, names: readonly string[]): number {
  const index = names.includes(field)
    ? names.indexOf(field)
    : names.findIndex((name) => name.toLowerCase() === field.toLowerCase())
  if (index < 0) throw usageFailure(`there is no column "${field}".`, `The columns are ${names.join(', ')}.`)
  return index
}
