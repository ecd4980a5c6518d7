/** Parses a table of offsets, as kafka-consumer-groups.sh exports it or a spreadsheet saves it. */
import type { NewOffset } from '../../../client/admin/group-offsets.ts'
import type { Failure } from '../../common/failure.ts'
import { isIndex, readEntries } from '../shared/partition-list.ts'

const separators = [',', ';', '\t', '|']
const columnNames = [/^topic$/i, /^partition$/i, /^(new[-_ ]?)?offset$/i]

/** The position of the header, its separator, and the indexes of the topic, the partition and the offset. */
interface Header {
  readonly line: number
  readonly separator: string
  readonly columns: readonly number[]
  readonly width: number
}

/** Returns the offsets. A header may reorder and add columns, and may follow a title. */
export function tableOffsets(text: string, fail: (problem: string) => Failure): readonly NewOffset[] {
  const lines = text.split(/\r\n?|\n/).map((line) => (/^\s*"?#|^"?sep=.|^[\s,;|"]*$/i.test(line) ? '' : line))
  const header = findHeader(lines)
  return readEntries(lines, fail, (line, index) => {
    if (line === '' || index === header?.line) return []
    const isBelowHeader = header !== undefined && index > header.line
    const cells = isBelowHeader ? namedCells(line, header) : plainCells(line)
    const [topic = '', partitionText = '', offsetText = ''] = cells ?? []
    const [partition, offset] = [wholeNumber(partitionText), wholeNumber(offsetText)]
    if (topic !== '' && isIndex(partition) && isIndex(offset, Number.MAX_SAFE_INTEGER))
      return [{ topic, partition, offset }]
    if (header !== undefined && !isBelowHeader && partition === undefined) return []
    if (/^\d[\d.,]*(e\+?\d+|[.,]000)$/i.test(offsetText))
      throw fail(
        `line ${index + 1} has the offset ${offsetText}, which is rounded or ambiguous. Save it as plain digits.`,
      )
    throw fail(`line ${index + 1} is not TOPIC,PARTITION,OFFSET: ${line.trim().slice(0, 80)}`)
  })
}

function findHeader(lines: readonly string[]): Header | undefined {
  for (const [line, text] of lines.entries())
    for (const separator of /partition/i.test(text) ? separators : []) {
      const cells = cellsOf(text, separator)
      const matches = columnNames.map((name) => cells.flatMap((cell, index) => (name.test(cell) ? index : [])))
      if (matches.every(({ length }) => length === 1))
        return { line, separator, columns: matches.flat(), width: cells.length }
    }
  return undefined
}

/** Rejects a row with more cells than the header, which an unquoted `1,200` would cause. */
function namedCells(line: string, { separator, columns, width }: Header): readonly string[] | undefined {
  const cells = cellsOf(line, separator)
  return cells.length > width ? undefined : columns.map((column) => cells[column] ?? '')
}

/** The first separator in a row ends the topic, because a topic name cannot contain one. */
function plainCells(line: string): readonly string[] | undefined {
  const cells = cellsOf(line, /[,;\t|]/.exec(line.trim())?.[0] ?? ',')
  const filled = cells.slice(cells.findIndex((cell) => cell !== ''))
  return filled.length === 3 ? filled : undefined
}

/** Splits a row outside of quotes, and drops its trailing empty cells. */
function cellsOf(line: string, separator: string): readonly string[] {
  const marked = line.split('"').map((part, index) => (index % 2 === 0 ? part.replaceAll(separator, '\n') : part))
  return marked
    .join('')
    .trimEnd()
    .split('\n')
    .map((cell) => cell.trim())
}

/** Parses `1200`, `1200.00` or `1,200` in any locale. It rejects `1.000`, which is either one or a thousand. */
function wholeNumber(text: string): number | undefined {
  if (/^\d{1,3}[.,]000$/.test(text)) return undefined
  const whole = text.replace(/[.,]00?$/, '')
  return /^(\d+|[1-9]\d{0,2}([.,'’\s])\d{3}(\2\d{3})*)$/.test(whole) ? Number(whole.replaceAll(/\D/g, '')) : undefined
}
