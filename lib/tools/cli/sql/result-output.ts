/** Prints rows: as a table on a terminal, as lines of JSON elsewhere. */
import { ByteOutput } from '../../common/byte-output.ts'
import type { ResultRow } from '../../sql/compiled-query.ts'
import { isNumeric, jsonText } from '../../../values/value.ts'
import { textOf } from '../../../sql/values.ts'
import { cutOff, say, styled, terminalWidth } from '../shared/output.ts'
import { visible } from '../../common/visible-text.ts'
import type { TopicReader } from './topic-reader.ts'

/** A checked query, which reads its topics and prints its result. */
export type Execution = (reader: TopicReader, output: ResultOutput) => Promise<void>

/** Prints a warning, which may quote a record. */
export function sayWarning(text: string): void {
  say(`samsa: ${visible(text)}`)
}

/** The number of rows from which the table's columns and widths are determined. */
const firstRows = 1000
/** The longest time for which rows are buffered before the table is printed. */
const maxWaitMs = 300

/** Prints rows as they arrive. A column that first appears after the table's heading has been printed is omitted. */
export class ResultOutput {
  readonly #isJson: boolean
  readonly #out = new ByteOutput()
  #waiting: ResultRow[] = []
  #waitingSince = 0
  #columns: readonly { readonly name: string; readonly width: number; readonly isNumber: boolean }[] | undefined

  constructor(isJson: boolean) {
    this.#isJson = isJson || !process.stdout.isTTY
  }

  async write(rows: readonly ResultRow[]): Promise<void> {
    if (this.#isJson) {
      for (const row of rows) if (!this.#out.text(`${jsonText(row)}\n`)) await this.#out.flush()
      return this.#out.flush()
    }
    if (this.#waiting.length === 0) this.#waitingSince = performance.now()
    for (const row of rows) this.#waiting.push(row)
    const isLong = performance.now() - this.#waitingSince > maxWaitMs
    if (this.#columns !== undefined || this.#waiting.length >= firstRows || isLong) await this.end()
  }

  /** Prints the buffered rows. */
  async end(): Promise<void> {
    if (this.#waiting.length === 0) return
    const cells = (row: ResultRow, name: string): string => visible(textOf(row[name] ?? null))
    if (this.#columns === undefined) {
      const names = [...new Set(this.#waiting.flatMap((row) => Object.keys(row)))]
      this.#columns = names.map((name) => ({
        name,
        width: this.#waiting.reduce((width, row) => Math.max(width, cells(row, name).length), name.length),
        isNumber: this.#waiting.every((row) => isNumeric(row[name] ?? 0)),
      }))
      const heading = this.#columns.map(({ name, width, isNumber }) => padded(name, width, isNumber)).join('  ')
      this.#out.text(`${styled(cutOff(heading.trimEnd(), terminalWidth()), 'bold')}\n`)
    }
    for (const row of this.#waiting) {
      const line = this.#columns
        .map(({ name, width, isNumber }) => padded(cells(row, name), width, isNumber))
        .join('  ')
      if (!this.#out.text(`${cutOff(line.trimEnd(), terminalWidth())}\n`)) await this.#out.flush()
    }
    this.#waiting = []
    await this.#out.flush()
  }
}

function padded(text: string, width: number, isNumber: boolean): string {
  return isNumber ? text.padStart(width) : text.padEnd(width)
}
