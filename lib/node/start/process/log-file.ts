/**
 * The log file of a background node. It is also the node's stdout and stderr, so that it shows why Node.js crashed.
 * Rotation therefore copies and truncates the file, because the open streams would follow a renamed file.
 */
import { constants, copyFileSync, fstatSync, renameSync, rmSync, writeSync } from 'node:fs'
import { emptyAppendedFile } from '../../../platform/files.ts'

/** A destination for log lines. */
export interface LogDestination {
  write(line: string): void
}

/** The file and its size limit. */
export interface LogFileOptions {
  /** The file descriptor, opened for appending. */
  readonly fd: number
  readonly path: string
  /** The path to which the previous part of the log is rotated. */
  readonly olderPath: string
  readonly maxBytes: number
}

/**
 * A rotating log file. Writing never throws, because a full disk must not stop the node. Lines that cannot be written
 * are counted, and the count is logged once there is space again.
 */
export class LogFile implements LogDestination {
  readonly #options: LogFileOptions
  /** The next rotation happens at this size. */
  #limit: number
  #size: number
  #lost = 0
  /** True if only part of the last line was written. */
  #isTorn = false

  constructor(options: LogFileOptions) {
    this.#options = options
    this.#limit = options.maxBytes
    this.#size = fstatSync(options.fd).size
  }

  write(line: string): void {
    if (this.#size >= this.#limit) this.#rotate()
    const lossReport =
      this.#lost === 0
        ? ''
        : `${JSON.stringify({ level: 40, time: new Date().toISOString(), lines: this.#lost, msg: 'log lines could not be written' })}\n`
    if (this.#append(`${this.#isTorn ? '\n' : ''}${lossReport}${line}`)) this.#lost = 0
    else this.#lost++
  }

  #append(text: string): boolean {
    const bytes = Buffer.from(text)
    let written = 0
    try {
      while (written < bytes.length) written += writeSync(this.#options.fd, bytes, written)
      this.#isTorn = false
      return true
    } catch {
      this.#isTorn ||= written > 0
      return false
    } finally {
      this.#size += written
    }
  }

  #rotate(): void {
    const { fd, path, olderPath, maxBytes } = this.#options
    const copy = `${olderPath}.new`
    try {
      copyFileSync(path, copy, constants.COPYFILE_FICLONE)
      renameSync(copy, olderPath)
      emptyAppendedFile(fd, path)
      this.#size = 0
      this.#limit = maxBytes
    } catch {
      // If there is no space for the copy, exceed the limit rather than lose the log. Retry after another `maxBytes`.
      this.#limit = this.#size + maxBytes
      discard(copy)
    }
  }
}

function discard(path: string): void {
  try {
    rmSync(path, { force: true })
  } catch {
    // Ignore the error, because the next rotation overwrites the file.
  }
}
