/** Deletes files and index records in the background, once a checkpoint has saved that they are no longer needed. */
import type { Logger } from '../../lib/common/deps.ts'
import { markGone } from './log-checkpoint.ts'
import type { Database, Operation } from '../leveldb/database.ts'
import type { IndexWriter } from '../index/index-writer.ts'
import { type LogNumber, table, tableKey } from '../leveldb/keys.ts'
import type { SegmentFile } from '../segment-files/segment-file.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'

/** The store components that the deleter uses. */
export interface DeleterParts {
  readonly segments: SegmentFolder
  readonly index: Database
  readonly writer: IndexWriter
  readonly logger: Logger
  isStopped(): boolean
}

const tablesOfLogs = [
  ...[table.page, table.directory, table.group, table.file],
  ...[table.producers, table.producerChunk, table.aborted],
]
/** The approximate number of records that one commit deletes. */
const deletionsPerCommit = 512
/** The maximum number of logs that share their scans. */
const logsPerScan = 64

/** Groups logs with consecutive numbers, such as a topic's logs, whose records are adjacent in every table. */
function consecutiveRuns(logs: Iterable<LogNumber>): readonly (readonly [LogNumber, ...LogNumber[]])[] {
  const runs: [LogNumber, ...LogNumber[]][] = []
  for (const log of [...logs].sort((a, b) => a - b)) {
    const run = runs.at(-1)
    if (run?.at(-1) === log - 1 && run.length < logsPerScan) run.push(log)
    else runs.push([log])
  }
  return runs
}

/** The background task that frees the space of deleted files and logs. */
export class Deleter {
  readonly #parts: DeleterParts
  /** The files to truncate to their length in the catalogue, and the logs whose folders must be deleted. */
  readonly #files = new Set<SegmentFile | LogNumber>()
  /** The logs whose index records are left to delete. */
  readonly #logs = new Set<LogNumber>()
  #isWoken = false
  #running: Promise<void> | undefined

  constructor(parts: DeleterParts) {
    this.#parts = parts
  }

  /** Queues a segment file for truncation, or a log for deletion. A checkpoint must already have saved that change. */
  add(item: SegmentFile | LogNumber): void {
    this.#files.add(item)
  }

  /** Starts the queued deletions, including those that have failed before. */
  wake(): void {
    this.#isWoken = this.#files.size + this.#logs.size > 0
    if (this.#isWoken) this.#running ??= this.#run()
  }

  /** Resolves when the deleter is idle. */
  async settled(): Promise<void> {
    await this.#running
  }

  async #run(): Promise<void> {
    do {
      this.#isWoken = false
      // Files come first, because they take nearly all the space.
      await this.#parts.segments.lock.run(() => this.#deleteFiles())
      await this.#deleteRecords().catch((error: unknown) => this.#warn(error))
    } while (this.#isWoken && !this.#parts.isStopped())
    this.#running = undefined
  }

  async #deleteFiles(): Promise<void> {
    const { segments } = this.#parts
    for (const item of this.#files) {
      if (this.#parts.isStopped()) return
      try {
        await (typeof item === 'number' ? segments.removeLog(item) : segments.removeExcess(item))
        this.#files.delete(item)
        if (typeof item === 'number') this.#logs.add(item)
      } catch (error) {
        this.#warn(error)
      }
    }
  }

  async #deleteRecords(): Promise<void> {
    const { index, writer } = this.#parts
    const operations: Operation[] = []
    const finished: LogNumber[] = []
    const commit = async (): Promise<void> => {
      await writer.commit(operations.splice(0))
      for (const log of finished.splice(0)) this.#logs.delete(log)
    }
    for (const logs of consecutiveRuns(this.#logs)) {
      if (this.#parts.isStopped() || (this.#isWoken && finished.length > 0)) break
      for (const letter of tablesOfLogs) {
        const range = { gte: tableKey(letter, logs[0]), lt: tableKey(letter, logs[0] + logs.length) }
        for await (const pairs of index.scan(range, true)) {
          operations.push(...pairs.map(([key]): Operation => ({ type: 'del', key })))
          if (this.#parts.isStopped()) return
          if (operations.length >= deletionsPerCommit) await commit()
        }
      }
      operations.push(...logs.map((log) => markGone(log)))
      finished.push(...logs)
      if (operations.length >= deletionsPerCommit) await commit()
    }
    if (operations.length > 0 && !this.#parts.isStopped()) await commit()
  }

  #warn(error: unknown): void {
    if (this.#parts.isStopped()) return
    this.#parts.logger.warn({ error: String(error) }, 'could not free disk space; retrying after the next checkpoint')
  }
}
