/** Keeps the newest log lines in memory, because a node cannot read back what it has written to stdout. */

/** The maximum number of characters in each of the two queues. */
const maxLength = 512 * 1024
/** A longer line is not kept, because it would displace too many others. */
const maxLineLength = 16 * 1024

interface Line {
  readonly number: number
  readonly text: string
}

class LineQueue {
  /** A set keeps its insertion order, and removes its oldest item in constant time. */
  readonly lines = new Set<Line>()
  #length = 0

  add(line: Line): void {
    this.lines.add(line)
    this.#length += line.text.length
    for (const oldest of this.lines) {
      if (this.#length <= maxLength) break
      this.lines.delete(oldest)
      this.#length -= oldest.text.length
    }
  }
}

/** The newest lines. Debug lines have their own queue, so that they do not displace the more important ones. */
export class RecentLog {
  readonly #debug = new LineQueue()
  readonly #others = new LineQueue()
  #count = 0

  /** Adds a JSON line from pino, which starts with its level. */
  add(line: string): void {
    const text =
      line.length <= maxLineLength
        ? line
        : `${JSON.stringify({ msg: 'log line was cut off', start: line.slice(0, maxLineLength / 4) })}\n`
    const queue = line.startsWith('{"level":20,') ? this.#debug : this.#others
    queue.add({ number: this.#count++, text })
  }

  /** Returns the lines, oldest first. */
  text(): string {
    const lines = [...this.#debug.lines, ...this.#others.lines].sort((a, b) => a.number - b.number)
    return lines.map(({ text }) => text).join('')
  }
}
