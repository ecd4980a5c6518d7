/** Reads the files of `--sample` and `--lookup`. Values keep their exact text. */
import { extname } from 'node:path'
import { fieldText, parseDocument } from '../../chaos/core/application/json-fields.ts'
import type { Match } from '../../chaos/core/application/match.ts'
import { findMissingField, idPlaceholder, keyedBy, type SampleRecord } from '../../chaos/core/application/sample.ts'
import { partsOf } from '../../../common/json-text.ts'
import { Failure, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { objectsIn } from '../produce/json-document.ts'
import { isRecordField, jsonRecord } from '../produce/json-record.ts'
import { unescaped } from '../produce/produce.ts'
import { say } from '../shared/output.ts'
import { readTable } from '../shared/csv-table.ts'

/** The flags that say where the sample has its keys. */
interface SampleKeys {
  readonly keyField?: string
  readonly keySeparator?: string
}

/** Reads a sample. Throws Failure if the file cannot be read, or lacks the field of `--match` or `--key-field`. */
export async function readSampleFile(
  path: string,
  match: Match,
  { keyField, keySeparator }: SampleKeys,
): Promise<readonly SampleRecord[]> {
  const needsFields = match.input.in === 'field' || keyField !== undefined
  const sample = await readRecords(path, (text) =>
    keySeparator === undefined ? parseRecords(text, path, needsFields) : keyedLines(text, unescaped(keySeparator)),
  )
  if (sample.length === 0) throw usageFailure(`${path} contains no records.`)
  const missing = findMissingField(sample, match, keyField)
  if (missing !== undefined) throw usageFailure(`${path}: ${missing.problem}.`, missing.advice)
  return keyField === undefined ? sample : keyedBy(sample, keyField.split('.'))
}

/** Reads the records of a lookup topic. A record without a key gets its field "id", or else its first field, as key. */
export async function readLookupFile(path: string): Promise<readonly SampleRecord[]> {
  return (await readRecords(path, (text) => parseRecords(text, path, false))).map((record) => {
    const json = Buffer.from(record.value ?? []).toString()
    if (record.key !== undefined || !json.startsWith('{') || parseDocument(json) === undefined) return record
    const [first = '""'] = partsOf(json)
    const key = fieldText(json, ['id']) ?? fieldText(json, [JSON.parse(first) as string])
    return key === undefined ? record : { ...record, key: Buffer.from(key) }
  })
}

async function readRecords(
  path: string,
  parse: (text: string) => readonly SampleRecord[],
): Promise<readonly SampleRecord[]> {
  const text = await readText(path)
  try {
    // Text that was copied from a document may still have its code fence.
    return parse(text.replaceAll(/^```\w*(?=\r?$)/gm, ''))
  } catch (error) {
    throw error instanceof Failure ? error.with({ message: `${path}: ${error.message}` }) : error
  }
}

function keyedLines(text: string, separator: string): readonly SampleRecord[] {
  return text.split(/\r\n?|\n/).flatMap((line, index) => {
    if (line.trim() === '') return []
    const end = line.indexOf(separator)
    if (end < 0) throw usageFailure(`line ${index + 1} does not contain the key separator.`)
    return [{ key: Buffer.from(line.slice(0, end)), value: Buffer.from(line.slice(end + separator.length)) }]
  })
}

function parseRecords(text: string, path: string, needsFields: boolean): readonly SampleRecord[] {
  const lines = text.split(/\r\n?|\n/)
  const isComment = (line: string): boolean => /^\s*(#|\/\/)/.test(line)
  const first = lines.find((line) => line.trim() !== '' && !isComment(line)) ?? ''
  // A first line with the id placeholder is not a table header. Treat it as plain text unless it is valid JSON, which
  // requires the placeholder to be quoted.
  const isText = first.includes(idPlaceholder) && parseDocument(first) === undefined
  // A leading bracket alone does not mean JSON, because a log line may also start with one.
  if (!isText && /^\s*(\{|\[\s*(\{|\]?\s*$))/.test(first))
    return jsonRecords(lines.map((line) => (isComment(line) ? '' : line)).join('\n'))
  const isTable = /^\.(csv|tsv|tab)$/i.test(extname(path)) || (needsFields && /[,;\t|]/.test(text))
  const warn = (note: string): void => say(`${path}: ${note}`)
  const values =
    isTable && !isText ? readTable(text, warn).rows.map(({ json }) => json) : lines.filter((line) => line.trim() !== '')
  return values.map((value) => ({ value: Buffer.from(value) }))
}

/** Parses JSON lines, an array or indented objects. */
function jsonRecords(text: string): readonly SampleRecord[] {
  const objects = [...objectsIn(text)].map(([source, line]) => {
    const document = source.startsWith('{') ? parseDocument(source) : undefined
    if (document === undefined)
      throw usageFailure(
        `the record in line ${line} is not a valid JSON object.`,
        'Use JSON lines, or a JSON array of objects.',
      )
    // This is safe because a JSON string cannot contain a raw line break.
    return { json: source.replaceAll(/\n\s*/g, ''), line, names: Object.keys(document) }
  })
  // `samsa consume --json` and `kcat -J` print whole records, with their keys and headers.
  const hasWholeRecords = objects.every(
    ({ names }) =>
      names.every(isRecordField) &&
      names.some((name) => name === 'value' || name === 'payload') &&
      names.some((name) => name === 'key' || name === 'headers'),
  )
  return objects.map(({ json, line }) => {
    if (!hasWholeRecords) return { value: Buffer.from(json) }
    const { key, value, headers = [] } = jsonRecord(Buffer.from(json), line, {})
    return { value, headers, ...(key === undefined ? {} : { key }) }
  })
}
