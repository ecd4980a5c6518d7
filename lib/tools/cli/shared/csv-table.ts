/** Converts a CSV or TSV file to JSON objects. Cells keep their spelling, and each column has one JSON type. */
import { repeatedIn } from '../../../common/lists.ts'
import { usageFailure } from '../../common/failure.ts'
import { csvRecords } from '../../connect/connectors/files/csv.ts'
import { type FormsOf, typedCells } from './csv-cells.ts'

interface Row {
  readonly line: number
  readonly cells: readonly string[]
  readonly isUnclosed: boolean
}

const delimiters = ['\t', ';', ',', '|'] as const

/** The header and the rows of a file. */
export interface CsvTable {
  readonly names: readonly string[]
  readonly delimiter: string
  readonly headerLine: number
  /** The lines of the titles and comments above the header. */
  readonly skippedLines: readonly number[]
  /** The names of the columns whose values are strings. */
  readonly textColumns: readonly string[]
  readonly rows: readonly (Row & { readonly json: string })[]
}

/** Reads a table, with one JSON object for each row below the header. Throws Failure. */
export function readTable(content: string, warn: (note: string) => void, formsOf?: FormsOf): CsvTable {
  const text = content.includes('\n') ? content : content.replaceAll('\r', '\n')
  // Excel names the delimiter in an optional first line.
  const declared = /^"?sep=(.)/i.exec(text)?.[1]
  const tables = (declared === undefined ? delimiters : [declared]).map((delimiter) => {
    const rows = rowsOf(text, delimiter).slice(declared === undefined ? 0 : 1)
    return { delimiter, rows, width: usualWidth(rows) }
  })
  // Score each delimiter by the number of rows of equal width. A decimal comma splits the rows but not the header, so
  // it scores lower than the real delimiter.
  const score = ({ rows, width }: (typeof tables)[number]): number =>
    width < 2 ? 0 : rows.filter(({ cells }) => cells.length === width).length + width / 1000
  const { delimiter, rows, width } = tables.reduce((best, table) => (score(table) > score(best) ? table : best))
  // Titles and comments above the header have fewer cells than the table.
  const filled = rows.slice(0, 20).map(({ cells }) => cells.filter((cell) => cell !== '').length)
  const start = filled.findIndex(
    (count, index) => count > Math.max(...filled) / 2 && !isComment(rows[index], rows[index + 1], width),
  )
  const [header, ...body] = rows.slice(Math.max(0, start))
  if (body.length > 1 && /^(grand )?(totals?|sum):?$/i.test(body.at(-1)?.cells[0] ?? ''))
    warn(`line ${body.pop()?.line} is a row of totals, and is not sent.`)
  const names = header?.cells ?? []
  const [repeated] = repeatedIn(names.filter((name) => name !== ''))
  if (repeated !== undefined) throw usageFailure(`the header has more than one column "${repeated}".`)
  for (const { line, cells, isUnclosed } of body) {
    if (isUnclosed) throw usageFailure(`line ${line} has a quote that is not closed.`)
    if (cells.slice(names.length).some((cell) => cell !== ''))
      throw usageFailure(
        `line ${line} has ${cells.length} cells, but the header in line ${header?.line} has ${names.length}.`,
        'Put quotes around cells that contain the delimiter.',
      )
  }
  const columns = names.flatMap((name, index) => {
    const cells = body.map((row) => row.cells[index] ?? '')
    if (name === '') return []
    const values = jsonValues(cells, delimiter)
    const forms = formsOf?.(name)
    if (forms !== undefined)
      return [{ name, key: JSON.stringify(name), values: typedCells(name, cells, values, forms, warn) }]
    const odd = cells.findIndex((cell) => !/^-?\d*([.,]\d\d?)?$/.test(cell))
    if (values[odd]?.startsWith('"') === true && cells.some((cell) => /^-?\d+([.,]\d+)?$/.test(cell)))
      warn(`column "${name}" is sent as text, because ${values[odd]} in line ${body[odd]?.line} is not a plain number.`)
    return [{ name, key: JSON.stringify(name), values }]
  })
  const jsonAt = (index: number): string =>
    `{${columns.flatMap(({ key, values }) => (values[index] === undefined ? [] : `${key}:${values[index]}`)).join(',')}}`
  return {
    names,
    delimiter,
    headerLine: header?.line ?? 1,
    skippedLines: rows.slice(0, Math.max(0, start)).map(({ line }) => line),
    textColumns: columns.filter(({ values }) => values[0]?.startsWith('"')).map(({ name }) => name),
    rows: body.map((row, index) => ({ ...row, json: jsonAt(index) })),
  }
}

function isComment(row: Row | undefined, next: Row | undefined, width: number): boolean {
  const [first = ''] = row?.cells ?? []
  return next !== undefined && (/^(# |\/\/)/.test(first) || (first.startsWith('#') && row?.cells.length !== width))
}

/** Returns the rows that are not empty, with trimmed cells. */
function rowsOf(text: string, delimiter: string): readonly Row[] {
  // A space before an opening quote would hide the quote from the parser.
  const tidy = text.replaceAll(/"(?:[^"]|"")*"|(?<=[,;|\t]) +(?=")/g, (part) => (part.startsWith('"') ? part : ''))
  const rows: Row[] = []
  let [line, start] = [1, 0]
  for (const { fields, end, isUnclosed = false } of csvRecords(tidy, delimiter)) {
    const cells = fields.map((field) => field.trim())
    if (cells.some((cell) => cell !== '')) rows.push({ line, cells, isUnclosed })
    line += tidy.slice(start, end).split('\n').length - 1
    start = end
  }
  return rows
}

/** Returns the most frequent number of cells. */
function usualWidth(rows: readonly Row[]): number {
  const counts = new Map<number, number>()
  for (const { cells } of rows) counts.set(cells.length, (counts.get(cells.length) ?? 0) + 1)
  return [...counts].sort(([a, inA], [b, inB]) => inB - inA || b - a)[0]?.[0] ?? 0
}

/** Returns the JSON text of each cell. A column is numeric or boolean only if all of its cells are. */
function jsonValues(cells: readonly string[], delimiter: string): readonly string[] {
  const filled = cells.filter((cell) => cell !== '')
  const all = (pattern: RegExp): boolean => filled.length > 0 && filled.every((cell) => pattern.test(cell))
  const typed = (convert: (cell: string) => string) => cells.map((cell) => (cell === '' ? 'null' : convert(cell)))
  if (all(/^-?(0|[1-9]\d*)(\.\d+)?(e[-+]\d+)?$/i)) return typed((cell) => cell)
  if (all(/^(true|false)$/i)) return typed((cell) => cell.toLowerCase())
  // A comma before exactly three digits may be a thousands separator. Treat commas as decimal points only if some cell
  // has a different number of digits after its comma.
  const hasDecimalComma = delimiter !== ',' && filled.some((cell) => /,(\d\d?|\d{4,})$/.test(cell))
  if (hasDecimalComma && all(/^-?(0|[1-9]\d*)(,\d+)?$/)) return typed((cell) => cell.replace(',', '.'))
  return cells.map((cell) => JSON.stringify(cell))
}
