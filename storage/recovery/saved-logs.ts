/** Loads the logs from the index database, in the state of the last checkpoint. */
import type { Offset } from '../../lib/common/ids.ts'
import type { Logger } from '../../lib/common/deps.ts'
import type { Database } from '../leveldb/database.ts'
import type { BatchReader } from '../journal/reading.ts'
import { keyPart, type LogNumber, table, tableRange } from '../leveldb/keys.ts'
import type { StorageError } from '../types.ts'
import { decodeJson, decodeValue } from '../leveldb/value-codec.ts'
import { readAborted } from '../index/aborted-records.ts'
import { readHighWatermarks } from '../index/high-watermarks.ts'
import { type IndexPage, unpackPage } from '../index/index-page.ts'
import { addLostRange, type LogRecord, type LogState, restoreLog, unknownEnd } from '../log/log-state.ts'
import type { PageStore } from '../index/page-store.ts'
import { rebuildProducers } from '../log/producer-rebuild.ts'
import { CachedTail } from '../log/tail-cache.ts'
import type { AbortedTransaction } from '../log/transaction-index.ts'

/** Access to the index database and the batches that it refers to. */
export interface SavedSource {
  readonly index: Database
  readonly pages: PageStore
  readonly batches: BatchReader
  readonly where: string
  readonly logger: Logger
}

/** The state of the logs before the journal is replayed. */
export interface SavedLogs {
  /** The logs, keyed by log number. This includes deleted logs whose records are still in the index. */
  readonly logs: Map<LogNumber, LogState>
  /** The numbers of the deleted logs of which only a tombstone is left. */
  readonly gone: ReadonlySet<LogNumber>
  readonly highWatermarks: ReadonlyMap<LogNumber, Offset>
}

/**
 * Reads all logs. Calls `onPage` with each index page that does not belong to a deleted log.
 * @throws {StorageError} corrupt, if the index cannot be trusted
 */
export async function readSavedLogs(
  source: SavedSource,
  onPage: (state: LogState, page: IndexPage) => void,
): Promise<SavedLogs> {
  const gone = new Set<LogNumber>()
  const logs = await readLogs(source, gone)
  await readPages(source, logs, onPage)
  for (const state of logs.values()) restoreProducers(source, state)
  const highWatermarks = await readHighWatermarks(source.index)
  for (const [number, state] of logs) state.savedHighWatermark = highWatermarks.get(number)
  return { logs, gone, highWatermarks }
}

async function readLogs(source: SavedSource, gone: Set<LogNumber>): Promise<Map<LogNumber, LogState>> {
  const logs = new Map<LogNumber, LogState>()
  const aborted = await readAborted(source.index)
  for await (const pairs of source.index.scan(tableRange(table.log), false)) {
    for (const [key, value] of pairs) {
      const number = keyPart(key, 0)
      const record = decodeJson<LogRecord>(key, value, `${source.where}: the record of log ${number}`)
      if (record.gone) gone.add(number)
      else logs.set(number, restore(source, number, record, aborted.get(number)))
    }
  }
  return logs
}

function restore(
  source: SavedSource,
  number: LogNumber,
  record: LogRecord,
  aborted: AbortedTransaction[] = [],
): LogState {
  const state = restoreLog(number, record, aborted)
  if (aborted.length === (record.aborted ?? 0) || state.dropped) return state
  // Any record might belong to a missing aborted transaction, so the whole log must be treated as lost.
  source.logger.error(state.topicPartition, 'aborted transactions are missing: the log refuses reads and appends')
  addLostRange(state, state.startOffset, unknownEnd)
  return state
}

/** Loads the index pages. Missing or corrupt pages become lost ranges. */
async function readPages(
  source: SavedSource,
  logs: Map<LogNumber, LogState>,
  onPage: (state: LogState, page: IndexPage) => void,
): Promise<void> {
  for await (const pairs of source.index.scan(tableRange(table.page), false)) {
    for (const [key, value] of pairs) {
      const state = logs.get(keyPart(key, 0))
      // Skip pages below the first page, which are being deleted. The replay detects a missing log record by its log
      // number.
      if (state === undefined || keyPart(key, 1) < state.index.firstOffset) continue
      const page = readPage(key, value)
      if (page === undefined) continue
      if (page.firstOffset > state.index.endOffset) addLostRange(state, state.index.endOffset, page.firstOffset)
      state.index.restore(page)
      if (!state.dropped) onPage(state, page)
    }
  }
  for (const state of logs.values()) {
    const end = Math.max(state.index.endOffset, state.startOffset)
    if (end < state.recordedEnd) addLostRange(state, end, state.recordedEnd)
  }
}

function readPage(key: Buffer, value: Buffer): IndexPage | undefined {
  try {
    return unpackPage(decodeValue(key, value, 'page'))
  } catch {
    // The caller records a lost range when the next page does not continue the previous one.
    return undefined
  }
}

function restoreProducers(source: SavedSource, state: LogState): void {
  const snapshotOffset = state.producersAt.at(-1)
  if (snapshotOffset === undefined || state.dropped) return
  try {
    for (const producer of source.pages.readProducersSync(state.number, snapshotOffset))
      state.producers.restore(producer.producerId, producer)
  } catch (error) {
    const { message } = error as StorageError
    source.logger.warn({ ...state.topicPartition, error: message }, 'rebuilding producer state from the batches')
    rebuildProducers(state, source.pages, source.batches, new CachedTail())
  }
}
