/** Parses the bytes of a file into values: plain lines, NDJSON or CSV. */
import { isUtf8 } from 'node:buffer'
import type { ConfigValues } from '../../../../config/define.ts'
import { parseJson } from '../../../../values/json.ts'
import { ConfigError, type Data } from '../../types.ts'
import { csvRecords } from './csv.ts'
import type { FollowedFile } from './followed-file.ts'
import type { fileSettings } from './settings.ts'

/** The settings that affect parsing. */
export type LineSettings = ConfigValues<typeof fileSettings> & { readonly encoding: string }

/**
 * The state of a file, which determines how an incomplete last line is treated: the file is still `growing`, has been
 * `quiet` for a while, or has `ended`.
 */
export type FileState = 'growing' | 'quiet' | 'ended'

/** The result of parsing a buffer. */
export interface Lines {
  /** The number of bytes consumed, or 0 if there is no complete line. */
  readonly length: number
  /** The parsed values, with an Error in place of each malformed line. */
  readonly values: readonly (Data | Error)[]
  /** If no line is complete because of an open quote, the start of the row that contains the quote. */
  readonly openRow?: string
}

/** Reads values from the start of these bytes. */
export type LineReader = (bytes: Buffer, fileState: FileState) => Lines

const firstBytes = 256 * 1024
/** The character that decoders substitute for invalid bytes. */
const replacement = '\uFFFD'
const notUtf8 = 'that is not UTF-8: set encoding=windows-1252, or convert the file'
const closeQuote = 'close it, and write a quote inside a quoted field as ""'
/** The windows-1252 characters 0x80 to 0x9F. Node.js 20 wrongly decodes these bytes as Latin-1. */
const windowsCharacters = '€\x81‚ƒ„…†‡ˆ‰Š‹Œ\x8DŽ\x8F\x90‘’“”•–—˜™š›œ\x9DžŸ'

/** Creates a reader for a file. Returns undefined while the CSV header line is incomplete. Throws ConfigError. */
export async function lineReader(file: FollowedFile, settings: LineSettings): Promise<LineReader | undefined> {
  const start = await file.start(firstBytes)
  if (start[0] === 0xff && start[1] === 0xfe) throw new ConfigError('is UTF-16: convert it to UTF-8.')
  if (settings.format !== 'csv') return (bytes, fileState) => readLines(bytes, fileState, settings)
  const header = parseHeader(start, settings)
  if (header === undefined) return undefined
  if (file.position < header.end) file.advance(start.subarray(file.position, header.end))
  return (bytes, fileState) => readRows(bytes, fileState, header, settings)
}

/** Decodes bytes and drops a byte-order mark. */
function decode(bytes: Buffer, encoding: string): string {
  if (encoding === 'utf-8') return new TextDecoder().decode(bytes)
  return bytes
    .toString('latin1')
    .replace(/[\x80-\x9F]/g, (char) => windowsCharacters[char.charCodeAt(0) - 0x80] ?? char)
}

function readLines(bytes: Buffer, fileState: FileState, { format, encoding }: LineSettings): Lines {
  const isJson = format === 'ndjson'
  let length = bytes.lastIndexOf(0x0a) + 1
  if (fileState === 'ended' || (length === 0 && isJson && isJsonObject(bytes))) length = bytes.length
  if (length === 0) return { length, values: [] }
  const part = bytes.subarray(0, length)
  const isUnreadable = encoding === 'utf-8' && !isUtf8(part)
  const lines = decode(part, encoding)
    .replace(/\r?\n$/, '')
    .split(/\r?\n/)
  const valueOf = (line: string): Data | Error => {
    if (isUnreadable && line.includes(replacement)) return new Error(`has a line ${notUtf8}: ${line}`)
    if (!isJson) return line
    try {
      return parseJson(line) as Data
    } catch (cause) {
      return new Error(`has a line that is not JSON: ${line}`, { cause })
    }
  }
  return { length, values: (isJson ? lines.filter((line) => line.trim() !== '') : lines).map(valueOf) }
}

/** The parsed header line of a CSV file. */
interface CsvHeader {
  readonly names: readonly string[]
  readonly delimiter: string
  /** The byte offset of the first data row. */
  readonly end: number
}

/** Parses CSV rows. The bytes are split as Latin-1, so that string indexes equal byte offsets. */
function readRows(bytes: Buffer, fileState: FileState, { names, delimiter }: CsvHeader, settings: LineSettings): Lines {
  const values: (Data | Error)[] = []
  let length = 0
  const ends = { isLast: fileState === 'ended', mayStayOpen: fileState !== 'growing' }
  for (const { fields, end, isUnclosed } of csvRecords(bytes.toString('latin1'), delimiter, ends)) {
    length = end
    const row = fields.map((field) => fieldText(field, settings))
    if (row.every((field) => field.trim() === '')) continue
    if (isUnclosed === true) values.push(new Error(`has an unclosed quote: ${closeQuote}: ${row.join()}`))
    else if (settings.encoding === 'utf-8' && row.some((field) => field.includes(replacement)))
      values.push(new Error(`has a line ${notUtf8}: ${row.join()}`))
    else if (row.length > names.length)
      values.push(new Error(`has a line with ${row.length} fields, but the header has ${names.length}: ${row.join()}`))
    else values.push(Object.fromEntries(names.map((name, index) => [name, row[index] ?? null])))
  }
  if (length > 0) return { length, values }
  const first = csvRecords(bytes.toString('latin1'), delimiter).next().value
  if (first?.isUnclosed !== true) return { length, values }
  return { length, values, openRow: fieldText(first.fields.join(), settings).slice(0, 80) }
}

function fieldText(field: string, { encoding }: LineSettings): string {
  return /[\x80-\xFF]/.test(field) ? decode(Buffer.from(field, 'latin1'), encoding) : field
}

/**
 * Parses the CSV header, including Excel's optional `sep=;` line. Throws ConfigError for a wrong encoding or delimiter.
 */
function parseHeader(start: Buffer, settings: LineSettings): CsvHeader | undefined {
  const mark = start.subarray(0, 3).equals(Buffer.from('\uFEFF')) ? 3 : 0
  const text = start.toString('latin1', mark)
  const [separatorLine = '', separator] = /^"?sep=(.)"?\r?\n/i.exec(text) ?? []
  const delimiter = separator ?? Buffer.from(settings['csv.delimiter']).toString('latin1')
  const ends = { isLast: start.length === firstBytes, mayStayOpen: false }
  const records = csvRecords(text.slice(separatorLine.length), delimiter, ends)
  let first = records.next().value
  while (first?.isUnclosed !== true && first?.fields.every((field) => field.trim() === '')) first = records.next().value
  if (first === undefined) return undefined
  if (first.isUnclosed === true) throw new ConfigError(`has an unclosed quote in its header line: ${closeQuote}.`)
  const names = first.fields.map((name) => fieldText(name, settings).trim())
  if (names.some((name) => name.includes(replacement))) throw new ConfigError(`has a header line ${notUtf8}.`)
  const [detected] = names.length === 1 ? (/[;,\t|]/.exec(names[0] ?? '') ?? []) : []
  if (detected === undefined) return { names: distinct(names), delimiter, end: mark + separatorLine.length + first.end }
  const [configured, suggested] = [settings['csv.delimiter'], detected].map((char) => (char === '\t' ? '\\t' : char))
  throw new ConfigError(`has a header line without the delimiter "${configured}": set csv.delimiter=${suggested}.`)
}

/** Makes duplicate column names unique by numbering them: name, name_2. */
function distinct(names: readonly string[]): readonly string[] {
  const used = new Set<string>()
  return names.map((name) => {
    let own = name
    for (let number = 2; used.has(own) || (own !== name && names.includes(own)); number++) own = `${name}_${number}`
    used.add(own)
    return own
  })
}

/** Returns whether the bytes are a complete JSON object. */
function isJsonObject(bytes: Buffer): boolean {
  if (bytes.at(-1) !== 0x7d) return false
  try {
    JSON.parse(bytes.toString())
    return true
  } catch {
    return false
  }
}
