/**
 * The log of a node whose stdout is a file. The file of a background node is also its stderr, so that it shows why
 * Node.js crashed. Rotation therefore copies and truncates the file, because the streams would follow a renamed file.
 */
import { constants, fstatSync, write, writeSync } from 'node:fs'
import { copyFile, rename, rm } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { promisify } from 'node:util'
import { emptyAppendedFile } from '../../../platform/files.ts'

/** A destination for log lines. */
export interface LogDestination {
  write(line: string): void
}

/** The paths and the size limit of a rotating log. */
export interface Rotation {
  readonly path: string
  /** The path to which the previous part of the log is rotated. */
  readonly olderPath: string
  readonly maxBytes: number
}

/** The total length of the lines that may wait for a stalled disk. */
const maxQueuedLength = 4 << 20

/**
 * A log file that is written in the thread pool, because neither a stalled nor a full disk must stop the node. Lines
 * that cannot be written are counted, and the count is logged once the disk works again.
 */
export class LogFile implements LogDestination {
  readonly #fd: number
  readonly #rotation: Rotation | undefined
  /** The number of bytes until the next rotation. */
  #room: number
  readonly #queue: string[] = []
  #queuedLength = 0
  #writing: Promise<void> | undefined
  #lost = 0
  /** True if only part of the last line was written. */
  #isTorn = false

  /** With a rotation, the descriptor must have been opened for appending. */
  constructor(fd: number, rotation?: Rotation) {
    this.#fd = fd
    this.#rotation = rotation
    this.#room = (rotation?.maxBytes ?? Infinity) - fstatSync(fd).size
  }

  write(line: string): void {
    if (this.#queuedLength >= maxQueuedLength) return void this.#lost++
    this.#queue.push(line)
    this.#queuedLength += line.length
    this.#writing ??= this.#writeQueue()
  }

  /** Resolves once no line is waiting. */
  async flush(): Promise<void> {
    await this.#writing
  }

  /** Writes the waiting lines on the event loop, because the process is about to exit. */
  flushBeforeExit(): void {
    try {
      if (this.#queue.length > 0) writeSync(this.#fd, this.#prefix() + this.#take(Infinity).join(''))
    } catch {
      // There is no other place to which the error could be reported.
    }
  }

  async #writeQueue(): Promise<void> {
    // If the process exits in this turn, its lines are still in the queue, and can precede its last message.
    await nextTurn()
    while (this.#queue.length > 0) {
      if (this.#room <= 0 && this.#rotation !== undefined) await this.#rotate(this.#rotation)
      await this.#append(this.#take(this.#room))
    }
    this.#writing = undefined
  }

  /** Removes the oldest lines from the queue, up to the first one that reaches `length`. */
  #take(length: number): readonly string[] {
    let [count, taken] = [0, 0]
    while (count < this.#queue.length && taken < length) taken += (this.#queue[count++] as string).length
    this.#queuedLength -= taken
    return this.#queue.splice(0, count)
  }

  /** Returns the text that ends a torn line, and reports the lost lines. */
  #prefix(): string {
    if (this.#lost === 0) return ''
    const report = {
      level: 40,
      time: new Date().toISOString(),
      lines: this.#lost,
      msg: 'log lines could not be written',
    }
    return `${this.#isTorn ? '\n' : ''}${JSON.stringify(report)}\n`
  }

  async #append(lines: readonly string[]): Promise<void> {
    const [prefix, reported] = [this.#prefix(), this.#lost]
    const bytes = Buffer.from(prefix + lines.join(''))
    let written = 0
    try {
      while (written < bytes.length) written += (await promisify(write)(this.#fd, bytes.subarray(written))).bytesWritten
    } catch {
      this.#lost += bytes.toString('utf8', Math.max(written, prefix.length)).split('\n').length - 1
    }
    if (written >= prefix.length) this.#lost -= reported
    if (written > 0) this.#isTorn = bytes.toString('latin1', written - 1, written) !== '\n'
    this.#room -= written
  }

  async #rotate({ path, olderPath, maxBytes }: Rotation): Promise<void> {
    const copy = `${olderPath}.new`
    this.#room = maxBytes
    try {
      await copyFile(path, copy, constants.COPYFILE_FICLONE)
      await rename(copy, olderPath)
      await emptyAppendedFile(this.#fd, path)
    } catch {
      // If there is no space for the copy, exceed the limit rather than lose the log. The next rotation retries.
      await rm(copy, { force: true }).catch(() => undefined)
    }
  }
}
