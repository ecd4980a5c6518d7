/** Reads the files of `--sample` and `--lookup`. Values keep their exact text. */
import { extname } from 'node:path'
import { fieldText, parseDocument } from '../../chaos/core/application/json-fields.ts'
import type { Match } from '../../chaos/core/application/match.ts'
import { findMissingField, keyedBy, type SampleRecord } from '../../chaos/core/application/sample.ts'
import { partsOf } from '../../../common/json-text.ts'
import { Failure, usageFailure } from '../../common/failure.ts'
import { readText } from '../../common/input.ts'
import { objectsIn } from '../produce/json-document.ts'
import { isRecordField, jsonRecord } from '../produce/json-record.ts'
import { tableObjects } from './application-table.ts'

/** Reads a sample. Throws Failure if the file cannot be read, or lacks the field of `--match` or `--key-field`. */
export async function readSampleFile(
  path: string,
  { input }: Match,
  keyField?: string,
): Promise<readonly SampleRecord[]> {
  const needsFields = input.in === 'field' || keyField !== undefined
  const sample = await readRecords(path, needsFields)
  if (sample.length === 0) throw usageFailure(`${path} contains no records.`)
  const missing =
    (input.in === 'field' ? findMissingField(sample, input.path, '--match') : undefined) ??
    (keyField === undefined ? undefined : findMissingField(sample, keyField.split('.'), '--key-field'))
  if (missing !== undefined) throw usageFailure(`${path}: ${missing.problem}.`, missing.advice)
  return keyField === undefined ? sample : keyedBy(sample, keyField.split('.'))
}

/** Reads the records of a lookup topic. A record without a key gets its field "id", or else its first field, as key. */
export async function readLookupFile(path: string): Promise<readonly SampleRecord[]> {
  return (await readRecords(path, false)).map((record) => {
    const json = Buffer.from(record.value ?? []).toString()
    if (record.key !== undefined || !json.startsWith('{') || parseDocument(json) === undefined) return record
    const [first = '""'] = partsOf(json)
    const key = fieldText(json, ['id']) ?? fieldText(json, [JSON.parse(first) as string])
    return key === undefined ? record : { ...record, key: Buffer.from(key) }
  })
}

async function readRecords(path: string, needsFields: boolean): Promise<readonly SampleRecord[]> {
  const text = await readText(path)
  try {
    return parseRecords(text, path, needsFields)
  } catch (error) {
    throw error instanceof Failure ? error.with({ message: `${path}: ${error.message}` }) : error
  }
}

function parseRecords(text: string, path: string, needsFields: boolean): readonly SampleRecord[] {
  const lines = text.split(/\r\n?|\n/)
  const isComment = (line: string): boolean => /^\s*(#|\/\/)/.test(line)
  const first = lines.find((line) => line.trim() !== '' && !isComment(line)) ?? ''
  // A line of a log file may also start with a bracket.
  if (/^\s*(\{|\[\s*(\{|\]?\s*$))/.test(first))
    return jsonRecords(lines.map((line) => (isComment(line) ? '' : line)).join('\n'))
  const isTable = /^\.(csv|tsv|tab)$/i.test(extname(path)) || (needsFields && /[,;\t|]/.test(text))
  const values = isTable ? tableObjects(text) : lines.filter((line) => line.trim() !== '')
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
