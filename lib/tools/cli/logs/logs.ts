/** `samsa logs`: the log messages of one node, or of all nodes sorted by time. */
import type { LogsFlags } from './flags.ts'
import { open } from 'node:fs/promises'
import { setTimeout as delay } from 'node:timers/promises'
import { logPath, olderLogPath } from '../../local-cluster/cluster-files.ts'
import { requireNode, requireState, readState } from '../../local-cluster/cluster-state.ts'
import { jsonLine, type LogLine, prettyLine, parseLine } from './log-lines.ts'
import type { DirFlags } from '../shared/base-command.ts'
import { forStream } from '../shared/output.ts'

/** Prints the last lines, and with `--follow` any new ones. `--json` prints the lines as JSON. */
export async function logs(nodeId: number | undefined, flags: LogsFlags): Promise<void> {
  const state = await requireState(flags.dir)
  const nodes = nodeId === undefined ? state.nodes : [requireNode(state, nodeId)]
  const tails = nodes.map(({ id }) => new Tail(id, flags.dir))
  const last = (await Promise.all(tails.map((tail) => tail.last(flags.lines)))).flat()
  show(flags.lines === 0 ? [] : last.sort(byTime).slice(-flags.lines), flags)
  while (flags.follow === true) {
    await delay(100)
    show((await Promise.all(tails.map((tail) => tail.more()))).flat().sort(byTime), flags)
  }
}

/** Returns a function that prints the lines that the nodes have logged since its last call, or since this call. */
export async function followLogs(
  flags: DirFlags,
  isShown: (line: LogLine) => boolean,
): Promise<(ids: readonly number[]) => Promise<void>> {
  const tails = new Map<number, Tail>()
  const tailOf = (id: number): Tail => {
    const tail = tails.get(id) ?? new Tail(id, flags.dir)
    tails.set(id, tail)
    return tail
  }
  // "samsa up" repairs or reports a state that cannot be read.
  for (const { id } of (await readState(flags.dir).catch(() => undefined))?.nodes ?? []) await tailOf(id).last(0)
  return async (ids) =>
    show((await Promise.all(ids.map((id) => tailOf(id).more()))).flat().filter(isShown).sort(byTime), flags)
}

type TailLine = LogLine & { readonly nodeId: number }

function byTime(a: TailLine, b: TailLine): number {
  return a.time - b.time
}

function show(lines: readonly TailLine[], flags: DirFlags): void {
  if (lines.length === 0) return
  process.stdout.write(
    `${lines.map((line) => (flags.json === true ? jsonLine(line, line.nodeId) : forStream(prettyLine(line, line.nodeId), process.stdout))).join('\n')}\n`,
  )
}

/** Follows the log file of a node across rotations. */
class Tail {
  readonly #nodeId: number
  readonly #path: string
  readonly #olderPath: string
  /** Offset of the next byte to read. */
  #position = 0
  /** The last line, while it is incomplete. */
  #partialLine = ''
  #lastTime = 0

  constructor(nodeId: number, dir: string) {
    this.#nodeId = nodeId
    this.#path = logPath(dir, nodeId)
    this.#olderPath = olderLogPath(dir, nodeId)
  }

  /** Returns up to `count` of the most recent lines. */
  async last(count: number): Promise<readonly TailLine[]> {
    const newer = await lastLines(this.#path, count)
    // The older file ends with a newline, so drop the empty last element.
    const older = newer.lines.length > count ? [] : (await lastLines(this.#olderPath, count)).lines.slice(0, -1)
    this.#position = newer.end
    return this.#parse([...older, ...newer.lines]).slice(count === 0 ? Infinity : -count)
  }

  /** Returns the lines that were written since the last call. */
  async more(): Promise<readonly TailLine[]> {
    const { bytes: more, size } = await readPart(this.#path, this.#position)
    let bytes = more
    if (size < this.#position) {
      const before = await readPart(this.#olderPath, this.#position)
      const now = await readPart(this.#path, 0)
      bytes = Buffer.concat([before.bytes, now.bytes])
      this.#position = now.bytes.length
    } else {
      this.#position += bytes.length
    }
    return bytes.length === 0 ? [] : this.#parse((this.#partialLine + bytes.toString('utf8')).split('\n'))
  }

  #parse(lines: string[]): readonly TailLine[] {
    this.#partialLine = lines.pop() ?? ''
    return lines.map((text) => {
      const line = parseLine(text, this.#lastTime)
      this.#lastTime = line.time
      return { ...line, nodeId: this.#nodeId }
    })
  }
}

/**
 * Reads at least the last `count` lines of a file, of which the final one may be incomplete. `end` is the file size.
 */
async function lastLines(
  path: string,
  count: number,
): Promise<{ readonly lines: readonly string[]; readonly end: number }> {
  for (let span = 64 * 1024; ; span *= 8) {
    const { bytes, size } = await readPart(path, -span)
    const lines = bytes.toString('utf8').split('\n')
    if (bytes.length === size) return { lines, end: size }
    if (lines.length > count + 1) return { lines: lines.slice(1), end: size } // The first line is partial.
  }
}

/** Reads up to 4 MB starting at `from`, or the last `-from` bytes if it is negative. A missing file reads as empty. */
async function readPart(path: string, from: number): Promise<{ readonly bytes: Buffer; readonly size: number }> {
  const file = await open(path, 'r').catch(() => undefined)
  if (file === undefined) return { bytes: Buffer.alloc(0), size: 0 }
  try {
    const { size } = await file.stat()
    const start = from < 0 ? Math.max(0, size + from) : Math.min(from, size)
    const length = from < 0 ? size - start : Math.min(size - start, 4 * 1024 * 1024)
    const { bytesRead, buffer } = await file.read(Buffer.alloc(length), 0, length, start)
    return { bytes: buffer.subarray(0, bytesRead), size }
  } finally {
    await file.close()
  }
}
