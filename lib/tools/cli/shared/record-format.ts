/** Formats records as values, as JSON, or with `--format`. */
import type { ConsumedRecord } from '../../../client/consumer/fetched-batches.ts'
import { recordJson, storedRecord } from '../../../client/consumer/record-json.ts'
import type { ByteOutput } from '../../common/byte-output.ts'
import { usageFailure } from '../../common/failure.ts'
import { isoTime } from './time.ts'

/** Writes one record. Returns false when it is time to flush the output. */
export type RecordWriter = (out: ByteOutput, topic: string, partition: number, record: ConsumedRecord) => boolean

const newline = Buffer.from('\n')

/** Writes each record's value on its own line. */
export const valueLines: RecordWriter = (out, _topic, _partition, { value }) => {
  if (value !== null) out.write(value)
  return out.write(newline)
}

/** Writes each record as one line of JSON. */
export const jsonLines: RecordWriter = (out, topic, partition, record) =>
  out.text(`${JSON.stringify(recordJson(topic, partition, record))}\n`)

type Piece = (out: ByteOutput, topic: string, partition: number, record: ConsumedRecord) => void

const verbs: Readonly<Record<string, Piece>> = {
  t: (out, topic) => void out.text(topic),
  p: (out, _topic, partition) => void out.text(String(partition)),
  o: (out, _topic, _partition, { offset }) => void out.text(String(offset)),
  k: (out, _topic, _partition, { key }) => void (key === null || out.write(key)),
  v: (out, _topic, _partition, { value }) => void (value === null || out.write(value)),
  T: (out, _topic, _partition, { timestamp }) => void out.text(String(timestamp)),
  D: (out, _topic, _partition, { timestamp }) => void out.text(isoTime(timestamp)),
  K: (out, _topic, _partition, record) => void out.text(String(storedRecord(record).key?.length ?? -1)),
  V: (out, _topic, _partition, record) => void out.text(String(storedRecord(record).value?.length ?? -1)),
  h: (out, _topic, _partition, { headers }) =>
    void out.text(headers.map(({ key, value }) => `${key}=${value?.toString('utf8') ?? ''}`).join(',')),
  '%': (out) => void out.text('%'),
}

const escapes: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', '0': '\0', '\\': '\\' }

/** Compiles a `--format` string to a writer. Throws Failure for an unknown placeholder. */
export function formatWriter(format: string): RecordWriter {
  const pieces: Piece[] = []
  const text = (literal: string): void => {
    const encoded = Buffer.from(literal)
    pieces.push((out) => void out.write(encoded))
  }
  for (const [, hex, escape, verb, literal] of format.matchAll(/\\x([0-9A-Fa-f]{2})|\\(.)|%(.?)|([^%\\]+|\\)/gsu)) {
    if (hex !== undefined) {
      const byte = Buffer.from([Number.parseInt(hex, 16)])
      pieces.push((out) => void out.write(byte))
    } else if (escape !== undefined) text(escapes[escape] ?? `\\${escape}`)
    else if (literal !== undefined) text(literal)
    else {
      const piece = verb !== undefined && Object.hasOwn(verbs, verb) ? verbs[verb] : undefined
      if (piece === undefined)
        throw usageFailure(
          `--format has an unknown placeholder "%${verb ?? ''}".`,
          `Use ${Object.keys(verbs)
            .map((name) => `%${name}`)
            .join(' ')}.`,
        )
      pieces.push(piece)
    }
  }
  return (out, topic, partition, record) => {
    for (const piece of pieces) piece(out, topic, partition, record)
    return out.write(nothing)
  }
}

const nothing = Buffer.alloc(0)
