/** Reads a file from the start and follows it as it grows and is rotated. A line is read only once it is terminated. */
import { ConfigError, type Data, defineSource, setting, type SourceContext } from '../../types.ts'
import { delay } from '../../../../io/delay.ts'
import type { FollowedFile } from './followed-file.ts'
import { type LineReader, lineReader, type FileState } from './lines.ts'
import { RotatedFiles } from './rotated-files.ts'
import { fileSettings } from './settings.ts'

const settings = {
  file: setting('string', undefined, 'The file to read. It does not have to exist yet.'),
  topic: setting('string', undefined, 'The topic to write to.'),
  encoding: setting('string', 'utf-8', 'The encoding of the file. Use windows-1252 for Latin-1.', {
    oneOf: ['utf-8', 'windows-1252'],
  }),
  ...fileSettings,
} as const

/** The interval at which files are polled for new lines. */
const pollMs = 250
/** After this time, the task's status reports that the last line is unterminated. */
const unterminatedLineMs = 2000
/** A quote that is still open after this time, or after `quoteBytes`, is treated as malformed. */
const quoteMs = 60_000
const quoteBytes = 1024 * 1024
const firstBytes = 256 * 1024
/** The maximum line length. No topic would accept a larger record. */
const maxBytes = 64 * 1024 * 1024

const noKey = { data: null }

/** The file source connector. See docs/develop/connectors.md. */
export const fileSource = defineSource({
  name: 'file-source',
  classes: ['org.apache.kafka.connect.file.FileStreamSourceConnector'],
  settings,
  ignoredKeys: ['batch.size'],
  open: (context) => Promise.resolve(new FileSource(context)),
})

class FileSource {
  readonly #context: SourceContext<typeof settings>
  readonly #partition: { readonly filename: string }
  readonly #files: RotatedFiles
  readonly #readers = new WeakMap<FollowedFile, LineReader>()
  #buffer = Buffer.allocUnsafe(firstBytes)
  #reported = ''

  constructor(context: SourceContext<typeof settings>) {
    const { config, clock, logger } = context
    this.#context = context
    this.#partition = { filename: config.file }
    this.#files = new RotatedFiles(config.file, context.offset(this.#partition), clock, logger)
  }

  async *read(signal: AbortSignal) {
    const { config, clock } = this.#context
    while (!signal.aborted) {
      await this.#files.refresh()
      if (this.#files.files.length === 0) this.#report(`waiting for ${config.file}`)
      const values = await this.#next()
      if (values === undefined) await delay(clock, pollMs, signal)
      else {
        const position = { partition: this.#partition, offset: this.#files.offset() }
        yield values.map((data) => ({ topic: config.topic, key: noKey, value: { data }, position }))
      }
    }
  }

  close(): Promise<void> {
    return this.#files.close()
  }

  /** Returns the next values from the oldest file that has any. */
  async #next(): Promise<readonly Data[] | undefined> {
    for (const file of this.#files.files) {
      const isDone = this.#files.isDone(file)
      const values = await this.#readValues(file, isDone)
      if (values !== undefined) return values
      if (isDone) await this.#files.leave(file)
    }
    return undefined
  }

  async #readValues(file: FollowedFile, isDone: boolean): Promise<readonly Data[] | undefined> {
    const { config, clock, reject } = this.#context
    const { file: path } = config
    try {
      const reader = this.#readers.get(file) ?? (await lineReader(file, config))
      if (reader !== undefined) this.#readers.set(file, reader)
      const bytes = await file.read(this.#buffer)
      if (bytes === undefined) {
        this.#readers.delete(file)
        await this.#files.restart(file)
        return [] // The unread lines in the copy of the file must be read first.
      }
      if (bytes.length === 0) return undefined
      const quietMs = clock.monotonic() - file.activeAt
      if (reader === undefined) {
        const problem = bytes.includes('\n') ? 'has a quote that is not closed' : 'does not end with a newline'
        if (quietMs > unterminatedLineMs) this.#report(`the header line of ${path} ${problem} yet`)
        return undefined
      }
      const isQuiet = quietMs > quoteMs || bytes.length >= quoteBytes
      const fileState: FileState = isDone ? 'ended' : isQuiet ? 'quiet' : 'growing'
      const { length, values, openRow } = reader(bytes, fileState)
      if (length === 0) {
        if (bytes.length === this.#buffer.length) this.#enlarge()
        else if (quietMs > unterminatedLineMs)
          this.#report(
            openRow === undefined
              ? `the last line of ${path} does not end with a newline yet`
              : `a row of ${path} has a quote that is not closed yet: ${openRow}`,
          )
        return undefined
      }
      file.advance(bytes.subarray(0, length))
      file.activeAt = clock.monotonic()
      this.#report(`reading ${path}`)
      const good: Data[] = []
      for (const value of values)
        if (value instanceof Error) await reject(new Error(`${path} ${value.message}`, { cause: value }))
        else good.push(value)
      return good
    } catch (error) {
      throw error instanceof ConfigError ? new ConfigError(`${path} ${error.message}`) : error
    }
  }

  #enlarge(): void {
    if (this.#buffer.length >= maxBytes)
      throw new Error(`${this.#context.config.file} has a line of more than ${maxBytes} bytes.`)
    this.#buffer = Buffer.allocUnsafe(2 * this.#buffer.length)
  }

  #report(detail: string): void {
    if (detail !== this.#reported) this.#context.report((this.#reported = detail))
  }
}
