/** Histories of chaos runs: one file of JSON lines per run, in a folder of the cluster's directory. */
import { createReadStream, createWriteStream, type WriteStream } from 'node:fs'
import { readdir, rm } from 'node:fs/promises'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { createDirectory, flushPath } from '../../platform/durable-files.ts'
import { writeFailure } from '../common/failure.ts'
import { newClusterDir } from '../local-cluster/cluster-files.ts'
import { writeGitignore } from '../local-cluster/gitignore.ts'

/** Returns the folder that contains the histories. */
export function historiesPath(dir: string): string {
  return join(dir, 'chaos')
}

/** Creates the folder for the files of a run that has no local cluster, and returns the directory that holds it. */
export async function createHistoriesFolder(): Promise<string> {
  const dir = newClusterDir()
  await createDirectory(dir).catch((error: unknown) => {
    throw writeFailure(dir, error)
  })
  await writeGitignore(dir)
  await createDirectory(historiesPath(dir))
  return dir
}

/** Returns the path of the script that repeats the faults of a history. */
export function scriptPathOf(history: string): string {
  return history.replace(/\.jsonl$/, '.sh')
}

/** Returns the path of the report on a history. */
export function reportPathOf(history: string): string {
  return history.replace(/\.jsonl$/, '.html')
}

/** The number of histories that are kept. Older ones are deleted. */
const maxHistories = 20

/** The history of one run. */
export class HistoryFile {
  readonly path: string
  readonly #stream: WriteStream
  #pending: string[] = []
  #failure: Error | undefined

  private constructor(path: string) {
    this.path = path
    this.#stream = createWriteStream(path, { flags: 'wx' })
    this.#stream.on('error', (error) => (this.#failure = error))
  }

  /** Creates the history file for a run that starts at `now`, and deletes the oldest files if there are too many. */
  static async create(dir: string, seed: number, now: Date): Promise<HistoryFile> {
    const folder = historiesPath(dir)
    await createDirectory(folder)
    const existing = (await readdir(folder)).filter((name) => /^\d{8}T\d{6}-seed-\d+\.jsonl$/.test(name)).sort()
    for (const name of existing.slice(0, Math.max(0, existing.length - maxHistories + 1)))
      for (const file of [name, scriptPathOf(name), reportPathOf(name)]) await rm(join(folder, file), { force: true })
    return new HistoryFile(join(folder, `${now.toISOString().slice(0, 19).replaceAll(/[-:]/g, '')}-seed-${seed}.jsonl`))
  }

  /** Appends a line. */
  append(line: string): void {
    this.#pending.push(line)
    if (this.#pending.length >= 256) this.#write()
  }

  /** Writes the remaining lines. Throws the first error of any write. */
  async close(): Promise<void> {
    this.#write()
    this.#stream.end()
    if (this.#failure === undefined && !this.#stream.writableFinished)
      await Promise.race([once(this.#stream, 'finish'), once(this.#stream, 'close')])
    if (this.#failure !== undefined) throw this.#failure
    await flushPath(this.path)
  }

  #write(): void {
    if (this.#pending.length === 0) return
    this.#stream.write(`${this.#pending.join('\n')}\n`)
    this.#pending = []
  }
}

/** Calls `onLine` for every line of a file. Line numbers start at 1. Throws file system errors. */
export async function eachLine(path: string, onLine: (line: string, number: number) => void): Promise<void> {
  let number = 0
  const lines = createInterface({ input: createReadStream(path), crlfDelay: Infinity })
  for await (const line of lines) onLine(line, ++number)
}

/** Returns these lines of a file and their neighbours, keyed by line number. */
export async function linesAround(path: string, numbers: readonly number[]): Promise<ReadonlyMap<number, string>> {
  const shown = new Set(numbers.flatMap((number) => [number - 1, number, number + 1]))
  const lines = new Map<number, string>()
  await eachLine(path, (line, number) => {
    if (shown.has(number)) lines.set(number, line)
  })
  return lines
}
