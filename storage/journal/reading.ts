/** Reads batches by their location in the journal, and combines adjacent batches into one read. */
import { forfeit, release, retain, takeBuffer, viewOf } from '../../lib/common/buffer-pool.ts'
import type { LeaderEpoch, Offset } from '../../lib/common/ids.ts'
import { storageError } from '../leveldb/database.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import { isCorruption } from '../types.ts'
import { headerBytes, type Position } from './entry.ts'
import { fileHeaderBytes, type JournalFile } from './journal-file.ts'
import { forEachLimited } from '../../lib/io/concurrency.ts'
import type { FileIdentity } from '../segment-files/segment-file.ts'

/** The location of a batch. `log`, `base` and `epoch` are needed to find a batch only in format 2. */
export interface BatchLocation {
  /** The segment file, or undefined if the batch is not in one. */
  readonly file?: FileIdentity | undefined
  /** A journal position, or a negative number that stands for a byte offset in `file`. */
  readonly position: number
  readonly size: number
  readonly log: LogNumber
  readonly base: Offset
  readonly epoch: LeaderEpoch
}

/** A synchronous reader of batches, which returns undefined for a missing batch. */
export interface BatchReader {
  readSync(location: BatchLocation): Buffer | undefined
}

/** The batches that the store wrote in format 2, before its conversion. Their positions are below `firstPosition`. */
export interface OlderBatches extends BatchReader {
  read(locations: readonly BatchLocation[]): Promise<readonly (Buffer | undefined)[]>
  /** Deletes all format 2 batches. */
  remove(): Promise<void>
  close(): Promise<void>
}

/**
 * The limits for one read: its total length, the size of each gap, and the number of batches. Reading through a gap of
 * this size is faster than starting another read.
 */
const readBytes = 16 << 20
const gapBytes = 128 << 10
const readBatches = 500
/**
 * The maximum number of concurrent reads for the requests of one event loop turn. More reads would delay other users of
 * the thread pool.
 */
const concurrentReads = 2

/** A scratch buffer that receives the gaps between batches. Its contents are never used, so all reads can share it. */
const unused = Buffer.allocUnsafeSlow(gapBytes)

/** One call of `read`. */
interface PendingRead {
  /** The buffer that holds all batches of this read. */
  readonly memory: Buffer
  readonly batches: (Buffer | undefined)[]
  /** The number of batches whose reads have not ended. */
  unfinished: number
  readonly resolve: (batches: readonly (Buffer | undefined)[]) => void
  readonly reject: (error: unknown) => void
}

interface ReadRequest {
  readonly location: BatchLocation
  /** The buffer that receives the batch. */
  readonly target: Buffer
  readonly read: PendingRead
  /** The position of the batch in `read.batches`. */
  readonly index: number
}

interface Run {
  readonly info: JournalFile
  readonly from: Position
  to: Position
  readonly parts: Buffer[]
  readonly requests: ReadRequest[]
}

const startOf = ({ position }: BatchLocation): Position => position + headerBytes

/**
 * Reads batches from the journal files. Requests made in the same turn of the event loop share reads, because the
 * batches of logs that are written concurrently are interleaved in the journal.
 */
export class BatchReads {
  readonly #fileOf: (position: Position) => JournalFile | undefined
  #requests: ReadRequest[] = []

  constructor(fileOf: (position: Position) => JournalFile | undefined) {
    this.#fileOf = fileOf
  }

  /**
   * See `Journal.read`. The returned batches are contiguous in memory, so they can be sent as one buffer. The caller
   * must `release` each batch to the buffer pool.
   */
  read(locations: readonly BatchLocation[]): Promise<readonly (Buffer | undefined)[]> {
    return new Promise((resolve, reject) => {
      if (locations.length === 0) return resolve([])
      let bytes = 0
      for (const { size } of locations) bytes += size
      const read: PendingRead = {
        memory: takeBuffer(bytes),
        batches: [],
        unfinished: locations.length,
        resolve,
        reject,
      }
      if (this.#requests.length === 0) setImmediate(this.#begin)
      let offset = 0
      for (const location of locations) {
        const target = viewOf(read.memory, offset, (offset += location.size))
        this.#requests.push({ location, target, read, index: read.batches.length })
        read.batches.push(undefined)
      }
    })
  }

  readonly #begin = (): void => {
    let left = this.#requests.sort((a, b) => a.location.position - b.location.position)
    this.#requests = []
    while (left.length > 0) {
      const { runs, repeated } = this.#plan(left)
      void forEachLimited(runs, concurrentReads, readRun)
      left = repeated
    }
  }

  /**
   * Groups requests, which must be sorted by position, into reads. Duplicate requests for a batch are returned in
   * `repeated` and need another pass.
   */
  #plan(requests: readonly ReadRequest[]): { runs: readonly Run[]; repeated: ReadRequest[] } {
    const runs: Run[] = []
    const repeated: ReadRequest[] = []
    let run: Run | undefined
    for (const request of requests) {
      const [start, end] = [startOf(request.location), startOf(request.location) + request.location.size]
      if (run !== undefined && start < run.to) {
        repeated.push(request)
        continue
      }
      const continues =
        run !== undefined &&
        start - run.to <= gapBytes &&
        end <= run.info.end &&
        end - run.from <= readBytes &&
        run.requests.length < readBatches
      if (run === undefined || !continues) {
        const info = this.#fileOf(request.location.position)
        if (info === undefined) {
          finish(request.read)
          continue
        }
        run = { info, from: start, to: start, parts: [], requests: [] }
        runs.push(run)
      }
      if (start > run.to) run.parts.push(viewOf(unused, 0, start - run.to))
      run.parts.push(request.target)
      run.requests.push(request)
      run.to = end
    }
    return { runs, repeated }
  }
}

async function readRun({ info, from, parts, requests }: Run): Promise<void> {
  let count: number
  try {
    count = await info.file.read(parts, fileHeaderBytes + from - info.first)
  } catch (error) {
    if (isCorruption(error) && requests.length > 1) return readSeparately(info, requests)
    for (const { read } of requests) {
      // Other runs may still be reading into the buffer.
      forfeit(read.memory)
      read.reject(storageError(error, `reading ${info.name}`))
    }
    return
  }
  const end = Math.min(from + count, info.end)
  for (const { location, target, read, index } of requests) {
    if (startOf(location) + location.size <= end) {
      retain(target)
      read.batches[index] = target
    }
    finish(read)
  }
}

/** Reads one batch at a time, so that a bad sector affects only the logs that have data in it. */
async function readSeparately(info: JournalFile, requests: readonly ReadRequest[]): Promise<void> {
  for (const request of requests) {
    const from = startOf(request.location)
    await readRun({ info, from, to: from + request.location.size, parts: [request.target], requests: [request] })
  }
}

/** Counts a batch as read or missing, and returns the result after the last one. */
function finish(read: PendingRead): void {
  if (--read.unfinished > 0) return
  release(read.memory)
  read.resolve(read.batches)
}
