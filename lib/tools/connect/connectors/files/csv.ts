/**
 * Parses and formats CSV (RFC 4180). Fields that contain delimiters, quotes or line breaks are quoted. The csv-parse
 * package is not used, because it drops all records after an unclosed quote, instead of only the malformed line.
 */

/** A parsed record and the index at which it ends. */
export interface CsvRecord {
  readonly fields: readonly string[]
  readonly end: number
  /** Set if a quoted field is never closed. `fields` then holds only the record's first line. */
  readonly isUnclosed?: true
}

/**
 * Options for incomplete input. With `isLast`, the end of the text ends a record. With `mayStayOpen`, an unclosed quote
 * is reported as a malformed record instead of being left for later input to close.
 */
export interface CsvEnds {
  readonly isLast: boolean
  readonly mayStayOpen: boolean
}

/** The options for complete input. */
const whole: CsvEnds = { isLast: true, mayStayOpen: true }

/**
 * Yields the complete records in a string. A quoted field that spans lines counts as unclosed if its closing quote is
 * followed by more text.
 */
export function* csvRecords(text: string, delimiter: string, ends = whole): Generator<CsvRecord, undefined> {
  // Cache the next line break and the next delimiter, and search again only after passing them.
  let lineEnd = -1
  let separator = -1
  const find = (mark: string, cached: number, from: number): number => {
    if (cached >= from) return cached
    const index = text.indexOf(mark, from)
    return index < 0 ? Infinity : index
  }
  for (let start = 0; start < text.length;) {
    const fields: string[] = []
    for (let index = start; ;) {
      let quoted = ''
      if (text[index] === '"') {
        const close = closingQuote(text, index)
        if (close < 0 && !ends.mayStayOpen) return
        quoted = text.slice(index + 1, close < 0 ? undefined : close).replaceAll('""', '"')
        if (close < 0 || (quoted.includes('\n') && !endsField(text, close + 1, delimiter))) {
          const end = Math.min(find('\n', lineEnd, start) + 1, text.length)
          yield { fields: [text.slice(start, end).trimEnd()], end, isUnclosed: true }
          start = end
          break
        }
        index = close + 1
      }
      lineEnd = find('\n', lineEnd, index)
      separator = find(delimiter, separator, index)
      if (lineEnd === Infinity && !ends.isLast) return
      const end = Math.min(lineEnd, separator, text.length)
      const rest = text.slice(index, end)
      fields.push(quoted + (end === separator ? rest : rest.replace(/\r$/, '')))
      index = end + (end === separator ? delimiter.length : 1)
      if (end === separator) continue
      yield { fields, end: Math.min(index, text.length) }
      start = index
      break
    }
  }
}

/** Formats one record, including its line break. */
export function formatCsv(fields: readonly string[], delimiter: string): string {
  const quoted = fields.map((field) =>
    /["\r\n]/.test(field) || field.includes(delimiter) ? `"${field.replaceAll('"', '""')}"` : field,
  )
  return `${quoted.join(delimiter)}\n`
}

function closingQuote(text: string, start: number): number {
  for (let index = text.indexOf('"', start + 1); index >= 0; index = text.indexOf('"', index + 2))
    if (text[index + 1] !== '"') return index
  return -1
}

function endsField(text: string, index: number, delimiter: string): boolean {
  return index >= text.length || text[index] === '\n' || text[index] === '\r' || text.startsWith(delimiter, index)
}
