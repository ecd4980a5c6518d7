/** Appends records to a file: lines, NDJSON or CSV. */
import { type FileHandle, open } from 'node:fs/promises'
import { formatJson } from '../../../../values/json.ts'
import { toJson } from '../../schema-json.ts'
import { defineSink, RetryError, setting, type SinkRecord } from '../../types.ts'
import { csvRecords, formatCsv } from './csv.ts'
import { fileSettings } from './settings.ts'
import { flushPath } from '../../../../platform/durable-files.ts'

const firstBytes = 256 * 1024

/** The file sink connector. See docs/develop/connectors.md. */
export const fileSink = defineSink({
  name: 'file-sink',
  classes: ['org.apache.kafka.connect.file.FileStreamSinkConnector'],
  settings: {
    file: setting('string', undefined, 'The file to append to.'),
    ...fileSettings,
  },
  async open({ config, reject, warn }) {
    const { file: path, format, 'csv.delimiter': delimiter } = config
    const file = await open(path, 'a+')
    // Pipes and devices, such as /dev/stdout, do not support fsync.
    const isRegular = (await file.stat()).isFile()
    // A directory cannot be synced without the read permission, which the sink does not otherwise need.
    if (isRegular) await flushPath(path).catch(() => undefined)
    let names = format === 'csv' ? await readColumnNames(file, delimiter) : undefined
    if (await endsWithinLine(file)) await file.appendFile('\n')
    const csvRow = ({ value: { data } }: SinkRecord): string => {
      if (typeof data !== 'object' || data === null)
        throw new TypeError('The CSV format needs record values that are objects.')
      const fields = toJson(data, undefined) as Readonly<Record<string, unknown>>
      const heading = names === undefined ? formatCsv((names = Object.keys(fields)), delimiter) : ''
      for (const name of Object.keys(fields))
        if (!names.includes(name))
          warn(`field ${name} is not written, because the first line of ${path} has no such column`)
      const cells = names.map((name) => formatCell(fields[name]))
      return heading + formatCsv(cells, delimiter)
    }
    const line = ({ value: { data, schema } }: SinkRecord): string =>
      `${format === 'lines' && typeof data === 'string' ? data : formatJson(toJson(data, schema))}\n`
    return {
      async write(records) {
        const namesBefore = names
        const lines: string[] = []
        for (const record of records) {
          try {
            lines.push(format === 'csv' ? csvRow(record) : line(record))
          } catch (error) {
            await reject(record, error as Error)
          }
        }
        const { size } = await file.stat()
        try {
          await file.appendFile(lines.join(''))
          if (isRegular) await file.datasync()
        } catch (error) {
          // A full disk may accept only some of the lines. Remove them, because the whole write is retried.
          await file.truncate(size).catch(() => undefined)
          names = namesBefore
          throw new RetryError(`Cannot write to ${path}: ${(error as Error).message}`, { cause: error })
        }
      },
      close: () => file.close(),
    }
  },
})

/** Reads the column names from the header of an existing CSV file. */
async function readColumnNames(file: FileHandle, delimiter: string): Promise<readonly string[] | undefined> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(firstBytes), 0, firstBytes, 0)
  return csvRecords(buffer.toString('utf8', 0, bytesRead), delimiter).next().value?.fields
}

/** Returns whether the last line is unterminated, as it can be after a worker crash or in a hand-written file. */
async function endsWithinLine(file: FileHandle): Promise<boolean> {
  const { size } = await file.stat()
  return size > 0 && (await file.read(Buffer.alloc(1), 0, 1, size - 1)).buffer[0] !== 0x0a
}

function formatCell(value: unknown): string {
  if (value === null || value === undefined) return ''
  return typeof value === 'string' ? value : formatJson(value)
}
