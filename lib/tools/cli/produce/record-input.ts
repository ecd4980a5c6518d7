/** Parses lines into records: plain lines with or without a key, or JSON as `consume --json` prints it. */
import { isUtf8 } from 'node:buffer'
import type { ProducerRecord } from '../../../client/producer/producer.ts'
import { usageFailure } from '../../common/failure.ts'
import { utf16ToUtf8 } from '../../common/text-encoding.ts'
import { jsonRecord } from './json-record.ts'

/** The format of the input. */
export interface InputFormat {
  readonly json: boolean
  readonly keySeparator: string | undefined
  /** Values equal to this become null. */
  readonly nullValue: string | undefined
  /** Key of every record. */
  readonly key: string | undefined
  readonly headers: readonly (readonly [string, string])[]
  readonly partition: number | undefined
  /** Whether the partitions in JSON input are ignored. */
  readonly ignoresPartitions?: boolean
}

/** A batch of consecutive lines. All lines except the first are slices of the same buffer. */
export interface Lines {
  /** The number of the first line, from 1. */
  readonly first: number
  readonly texts: readonly Buffer[]
}

/**
 * Splits a stream into batches of lines, removing line endings (LF or CRLF) and byte-order marks. The last line does
 * not need a newline.
 */
export async function* lines(input: AsyncIterable<Buffer>): AsyncGenerator<Lines> {
  let first = 1
  let rest: Buffer[] = []
  for await (const chunk of utf16ToUtf8(input)) {
    const texts: Buffer[] = []
    let from = 0
    for (let index = chunk.indexOf(10); index >= 0; index = chunk.indexOf(10, from)) {
      const line = chunk.subarray(from, index)
      texts.push(unmarked(rest.length === 0 ? line : Buffer.concat([...rest, line])))
      rest = []
      from = index + 1
    }
    if (from < chunk.length) rest.push(chunk.subarray(from))
    if (texts.length > 0) yield { first, texts: texts }
    first += texts.length
  }
  if (rest.length > 0) yield { first, texts: [unmarked(Buffer.concat(rest))] }
}

/** Removes the trailing carriage return and the byte-order mark that Windows programs add. */
function unmarked(line: Buffer): Buffer {
  const start = line[0] === 0xef && line[1] === 0xbb && line[2] === 0xbf ? 3 : 0
  const end = line[line.length - 1] === 13 ? line.length - 1 : line.length
  return end - start === line.length ? line : line.subarray(start, end)
}

/** The index of the first line that is not UTF-8, or -1. */
export function findInvalidUtf8({ texts }: Lines): number {
  const [first, second, last] = [texts[0], texts[1], texts.at(-1)]
  if (first === undefined || last === undefined) return -1
  // One check for a whole buffer is much faster than one for each line.
  const rest =
    second === undefined
      ? first
      : Buffer.from(second.buffer, second.byteOffset, last.byteOffset + last.length - second.byteOffset)
  return isUtf8(first) && isUtf8(rest) ? -1 : texts.findIndex((line) => !isUtf8(line))
}

/** Creates a line parser, which returns undefined for a blank line that holds no record, and may throw Failure. */
export function recordReader(format: InputFormat): (line: Buffer, lineNumber: number) => ProducerRecord | undefined {
  const base: Omit<ProducerRecord, 'value'> = {
    ...(format.key === undefined ? {} : { key: Buffer.from(format.key) }),
    ...(format.headers.length === 0
      ? {}
      : { headers: format.headers.map(([key, value]) => ({ key, value: Buffer.from(value) })) }),
    ...(format.partition === undefined ? {} : { partition: format.partition }),
  }
  if (format.json && format.ignoresPartitions === true && format.partition === undefined)
    return (line, number) => {
      if (isBlank(line)) return undefined
      const { partition: _, ...record } = jsonRecord(line, number, base)
      return record
    }
  if (format.json) return (line, number) => (isBlank(line) ? undefined : jsonRecord(line, number, base))
  const nullValue = format.nullValue === undefined ? undefined : Buffer.from(format.nullValue)
  const valueOf = (value: Buffer): Buffer | null => (nullValue?.equals(value) === true ? null : value)
  if (format.keySeparator === undefined) {
    if (Object.keys(base).length === 0) return (line) => ({ value: valueOf(line) })
    return (line) => ({ ...base, value: valueOf(line) })
  }
  const separator = Buffer.from(format.keySeparator)
  return (line, number) => {
    const index = line.indexOf(separator)
    if (index < 0 && isBlank(line)) return undefined
    if (index < 0)
      throw usageFailure(
        `line ${number} has no key separator "${format.keySeparator}": ${shortened(line)}`,
        'Every line needs one. Without --key-separator, lines are values only; --key sets the same key for all records.',
      )
    return { ...base, key: line.subarray(0, index), value: valueOf(line.subarray(index + separator.length)) }
  }
}

function isBlank(line: Buffer): boolean {
  let index = 0
  while (line[index] === 32 || line[index] === 9) index++
  return index === line.length
}

function shortened(line: Buffer): string {
  const text = line.toString('utf8')
  return text.length > 60 ? `${text.slice(0, 60)}…` : text
}
