/** Output of commands: data on stdout, messages and progress on stderr, colours only on a terminal. */
import { stripVTControlCharacters, styleText } from 'node:util'
import { bytes, count, plural } from '../../../common/quantities.ts'
import { type Failure, failureText } from '../../common/failure.ts'
import { withAdvisedCluster } from './advised-commands.ts'
import { wrapProse } from './prose.ts'
import { recordFailure, writeJson } from './json-result.ts'
import { visible } from '../../common/visible-text.ts'

/** Styles that the output uses. */
export type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red'

/** Parameters that terminals ignore. They tell the sequences of `styled` from sequences that a name contains. */
const ownMark = Array.from({ length: 3 }, () => `;${1000 + Math.floor(Math.random() * 9000)}`).join('')

/** Styles `text` if `stream` is a terminal and NO_COLOR is not set. */
export function styled(text: string, style: Style, stream: NodeJS.WriteStream = process.stdout): string {
  const hasColours = stream.isTTY && (process.env['NO_COLOR'] ?? '') === '' && process.env['TERM'] !== 'dumb'
  return hasColours ? styleText(style, ' ').replaceAll('m', `${ownMark}m`).split(' ').join(text) : text
}

/**
 * Escapes the control characters with which a name from a client could operate a terminal. Tabs, line ends and the
 * sequences of `styled` remain. A pipe gets the exact text, so that scripts can pass names on.
 */
export function forStream(text: string, { isTTY }: Pick<NodeJS.WriteStream, 'isTTY'>): string {
  if (!isTTY) return text
  return text.replace(/\x1b\[\d+((?:;\d{4}){3})m|(?![\t\n]|\r\n)\p{Cc}/gu, (whole, mark?: string) =>
    mark === ownMark ? whole.replace(mark, '') : visible(whole),
  )
}

/** Prints a line of data. Sentences are wrapped on a terminal. */
export function print(text: string): void {
  process.stdout.write(`${wrapProse(forStream(text, process.stdout), terminalWidth())}\n`)
}

/** Like `print`, for a diagnosis that may suggest commands. */
export function printAdvice(text: string): void {
  print(withAdvisedCluster(text))
}

/** Prints a JSON document as one line. */
export function printJson(value: unknown): void {
  writeJson(value)
}

/** Prints a message on stderr. */
export function say(text: string): void {
  process.stderr.write(
    `${wrapProse(forStream(withAdvisedCluster(text), process.stderr), terminalWidth(process.stderr))}\n`,
  )
}

/** Prints a failure on stderr. */
export function sayFailure(failure: Failure, { verbose = false }: { readonly verbose?: boolean } = {}): void {
  say(failureText(failure, verbose).slice(0, -1))
}

/** Prints a failure that is part of the command's result, and adds it to the output of `--json`. */
export function reportFailure(failure: Failure, flags: { readonly verbose?: boolean }): void {
  sayFailure(failure, flags)
  recordFailure(failure)
}

/** Formats rows as columns under a heading. Columns of numbers are aligned to the right. */
export function table(heading: readonly string[], given: readonly (readonly (string | number)[])[]): string {
  // A line break in a name would forge a row.
  const inOneLine = (cell: string | number): string | number =>
    typeof cell === 'string' ? cell.replaceAll(/[\t\r\n]/g, (blank) => JSON.stringify(blank).slice(1, -1)) : cell
  const rows = process.stdout.isTTY ? given.map((row) => row.map(inOneLine)) : given
  const width = (cell: string | number): number => stripVTControlCharacters(String(cell)).length
  const columns = heading.map((name, index) => ({
    width: rows.reduce((widest, row) => Math.max(widest, width(row[index] ?? '')), name.length),
    right: rows.length > 0 && rows.every((row) => typeof row[index] === 'number'),
  }))
  const line = (cells: readonly (string | number)[]): string =>
    columns
      .map((column, index) => {
        const cell = String(cells[index] ?? '')
        const blanks = ' '.repeat(column.width - width(cell))
        return column.right ? blanks + cell : cell + blanks
      })
      .join('  ')
      .trimEnd()
  return [styled(line(heading), 'bold'), ...rows.map(line)].join('\n')
}

/** Like `table`, but drops the columns listed in `spare`, in order, until the table fits the terminal. */
export function fittingTable(
  spare: readonly string[],
  heading: readonly string[],
  rows: readonly (readonly (string | number)[])[],
  width = terminalWidth(),
): string {
  const text = table(heading, rows)
  const dropped = heading.indexOf(spare[0] ?? '')
  if (dropped < 0 || text.split('\n').every((line) => stripVTControlCharacters(line).length <= width)) return text
  const without = <T>(cells: readonly T[]): readonly T[] => cells.filter((_, index) => index !== dropped)
  return fittingTable(spare.slice(1), without(heading), rows.map(without), width)
}

/** Returns the width of the terminal, or Infinity if the stream is not a terminal. */
export function terminalWidth(stream: NodeJS.WriteStream = process.stdout): number {
  return stream.isTTY ? stream.columns || 80 : Infinity
}

/** Truncates a line that is wider than `width`. */
export function cutOff(line: string, width: number): string {
  const plain = stripVTControlCharacters(line)
  return plain.length <= width ? line : `${plain.slice(0, width - 1)}…`
}

/** Redraws the screen with as many of the lines as fit. */
export function redraw(lines: readonly string[]): void {
  const shown = lines.slice(0, Math.max(3, (process.stdout.rows || 24) - 1))
  process.stdout.write(
    `\x1b[H${shown.map((line) => `\x1b[2K${cutOff(forStream(line, process.stdout), terminalWidth())}\n`).join('')}\x1b[J`,
  )
}

/** Formats progress and throughput, such as `1,234 records, 5.6 MB, 617 records/s, 2.8 MB/s`. */
export function progressText(done: { readonly records: number; readonly bytes: number }, ms: number): string {
  const perSecond = (value: number): number => (value / Math.max(ms, 1)) * 1000
  return `${plural(done.records, 'record')}, ${bytes(done.bytes)}, ${count(perSecond(done.records))} records/s, ${bytes(perSecond(done.bytes))}/s`
}

/** A progress line that is updated in place. It is shown only if stderr is a terminal. */
export class Progress {
  readonly #visible = process.stderr.isTTY
  #shownAt = 0

  /** Updates the line, at most once every 100 ms. */
  show(text: () => string): void {
    if (!this.#visible) return
    const now = performance.now()
    if (now - this.#shownAt < 100) return
    this.#shownAt = now
    process.stderr.write(`\r\x1b[K${forStream(text(), process.stderr)}`)
  }

  /** Removes the line. */
  clear(): void {
    if (this.#visible && this.#shownAt > 0) process.stderr.write('\r\x1b[K')
    this.#shownAt = 0
  }
}
