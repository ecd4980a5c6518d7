/** Loads the logs from the index database, in the state of the last checkpoint. */
import type { Logger } from '../../lib/common/deps.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { addTo } from '../../lib/common/lists.ts'
import { readAborted } from '../index/aborted-records.ts'
import { readHighWatermarks } from '../index/high-watermarks.ts'
import { IndexPage, unpackPage } from '../index/index-page.ts'
import { pageKey, type PageStore } from '../index/page-store.ts'
import { type Summary, unpackSummaries } from '../index/summary.ts'
import type { BatchReader } from '../journal/reading.ts'
import type { Database } from '../leveldb/database.ts'
import { keyPart, type LogNumber, table, tableRange } from '../leveldb/keys.ts'
import { decodeJson, decodeValue } from '../leveldb/value-codec.ts'
import { type LogRecord, restoreLog } from '../log/log-record.ts'
import { type LogState, unknownEnd } from '../log/log-state.ts'
import { rebuildProducers } from '../log/producer-rebuild.ts'
import { CachedTail } from '../log/tail-cache.ts'
import { type FileRecord, restoreFile, type SegmentFile } from '../segment-files/segment-file.ts'
import type { StorageError } from '../types.ts'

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
  /** The logs that were saved before format 4, each with its end offset. All their index pages have been read. */
  readonly ungrouped: Map<LogState, Offset>
  /** The numbers of the deleted logs of which only a tombstone is left. */
  readonly gone: Set<LogNumber>
  readonly highWatermarks: ReadonlyMap<LogNumber, Offset>
}

/** Callbacks for the parts of the saved logs. */
export interface SavedVisitor {
  /** Called with each index page of a log that was saved before format 4, and so has no page groups. */
  onPage(state: LogState, page: IndexPage): void
  onFile?(file: SegmentFile): void
}

/** Reads all logs. @throws {StorageError} corrupt, if the index cannot be trusted */
export async function readSavedLogs(source: SavedSource, visitor: SavedVisitor): Promise<SavedLogs> {
  const saved = await readLogs(source)
  if (saved.ungrouped.size > 0) await readUngroupedPages(source.index, saved, visitor)
  for (const [number, state] of saved.logs) {
    for (const file of state.files.list) visitor.onFile?.(file)
    restoreProducers(source, state)
    state.savedHighWatermark = saved.highWatermarks.get(number)
  }
  return saved
}

async function readLogs({ index, pages, where, logger }: SavedSource): Promise<SavedLogs> {
  const highWatermarks = await readHighWatermarks(index)
  const saved: SavedLogs = { logs: new Map(), ungrouped: new Map(), gone: new Set(), highWatermarks }
  const aborted = await readAborted(index)
  const groups = await readByLog(index, table.group, (bytes) => unpackSummaries(bytes)[0] as Summary)
  const files = await readByLog(index, table.file, (bytes, key) =>
    restoreFile(keyPart(key, 0), keyPart(key, 1), JSON.parse(bytes.toString()) as FileRecord),
  )
  for await (const pairs of index.scan(tableRange(table.log), false)) {
    for (const [key, value] of pairs) {
      const number = keyPart(key, 0)
      const record = decodeJson<LogRecord>(key, value, `${where}: the record of log ${number}`)
      if (record.gone) {
        saved.gone.add(number)
        continue
      }
      const state = restoreLog(number, record, aborted.get(number) ?? [], pages)
      saved.logs.set(number, state)
      if (state.dropped) continue
      if (record.tail === undefined) saved.ungrouped.set(state, record.end)
      else restoreIndex(index, state, record.tail, groups.get(number))
      state.files.list = files.get(number)?.toSorted((a, b) => a.from - b.from) ?? state.files.list
      // Any record might belong to a missing aborted transaction or file, so the whole log must be treated as lost.
      const hasAborted = state.transactions.aborted.length === (record.aborted ?? 0)
      if (hasAborted && state.files.list.length === (record.files ?? 0)) continue
      const missing = hasAborted ? 'entries of the segment catalogue' : 'aborted transactions'
      logger.error(state.topicPartition, `${missing} are missing: the log refuses reads and appends`)
      state.lose(state.startOffset, unknownEnd)
    }
  }
  return saved
}

/** Reads a table, grouped by log. Corrupt records are skipped, so the caller must check that none is missing. */
async function readByLog<T>(
  index: Database,
  letter: string,
  decode: (payload: Buffer, key: Buffer) => T,
): Promise<ReadonlyMap<LogNumber, readonly T[]>> {
  const records = new Map<LogNumber, T[]>()
  for await (const pairs of index.scan(tableRange(letter), false)) {
    for (const [key, value] of pairs) {
      const payload = intactPayload(key, value)
      if (payload !== undefined) addTo(records, keyPart(key, 0), decode(payload, key))
    }
  }
  return records
}

function intactPayload(key: Buffer, value: Buffer | undefined): Buffer | undefined {
  try {
    return value && decodeValue(key, value, 'a record')
  } catch {
    return undefined
  }
}

/** Restores the groups and the last page of an index. Missing or corrupt parts become lost ranges. */
function restoreIndex(
  database: Database,
  state: LogState,
  [firstOffset, endOffset]: readonly [Offset, Offset],
  groups: readonly Summary[] | undefined,
): void {
  const { index } = state
  let end = index.firstOffset
  for (const group of groups ?? []) {
    state.lose(end, group.firstOffset)
    end = group.endOffset
  }
  state.lose(end, firstOffset)
  if (groups !== undefined) index.closed.groups = groups.slice()
  const key = pageKey(state.number, firstOffset)
  const payload = endOffset > firstOffset ? intactPayload(key, database.getSync(key)) : undefined
  const page = payload && unpackPage(payload)
  index.tail = page?.endOffset === endOffset ? page : Object.assign(new IndexPage(firstOffset), { endOffset })
  if (index.tail !== page) state.lose(firstOffset, endOffset)
}

/** Builds the groups of logs from all their index pages. Missing or corrupt pages become lost ranges. */
async function readUngroupedPages(
  index: Database,
  { logs, ungrouped }: SavedLogs,
  visitor: SavedVisitor,
): Promise<void> {
  for await (const pairs of index.scan(tableRange(table.page), false)) {
    for (const [key, value] of pairs) {
      const state = logs.get(keyPart(key, 0))
      // Skip pages below the first page, which are being deleted. The replay detects a missing log record by its log
      // number.
      if (state === undefined || !ungrouped.has(state) || keyPart(key, 1) < state.index.firstOffset) continue
      const payload = intactPayload(key, value)
      if (payload === undefined) continue
      const page = unpackPage(payload)
      state.lose(state.index.endOffset, page.firstOffset)
      state.index.restore(page)
      visitor.onPage(state, page)
    }
  }
  for (const [state, end] of ungrouped) state.lose(state.index.endOffset, end)
}

function restoreProducers({ index, batches, logger }: SavedSource, state: LogState): void {
  const { snapshots } = state
  const snapshotOffset = snapshots?.offsets.at(-1)
  if (snapshots === undefined || snapshotOffset === undefined || state.dropped) return
  snapshots.readChunkLists(index)
  try {
    snapshots.restore(index, snapshotOffset, state.producers)
  } catch (error) {
    const { message } = error as StorageError
    logger.warn({ ...state.topicPartition, error: message }, 'rebuilding producer state from the batches')
    rebuildProducers(state, index, batches, new CachedTail())
  }
}
