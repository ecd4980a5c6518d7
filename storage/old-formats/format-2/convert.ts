/**
 * Converts a store from format 2 to format 3. The conversion replays the old entries into the index, as the old version
 * does at startup, and the new journal continues from there. Existing batches stay in their LevelDB database.
 */
import type { Operation } from '../../leveldb/database.ts'
import { corruptIndex, IndexWriter, type Manifest } from '../../leveldb/index-writer.ts'
import { firstPosition } from '../../journal/entry.ts'
import { checkpointLog, logsPerWrite } from '../../index/checkpoint.ts'
import type { IndexPage } from '../../index/index-page.ts'
import { defaultLimits } from '../../limits.ts'
import type { LogState } from '../../log/log-state.ts'
import { PageStore } from '../../index/page-store.ts'
import { replay } from '../../recovery/replay.ts'
import { readSavedLogs } from '../../recovery/saved-logs.ts'
import type { ReopenableDatabase } from '../../leveldb/reopenable-database.ts'
import { oldEntries, type OldSource } from './old-entries.ts'
import type { OldManifest } from './old-manifest.ts'
import { RecentEntries } from './recent-entries.ts'

interface ConversionSource extends OldSource {
  readonly index: ReopenableDatabase
  readonly where: string
}

/** Whether the index still needs to be converted. */
export function isFormat2(manifest: Manifest): manifest is OldManifest {
  return manifest.applied < firstPosition
}

/**
 * Converts the store. It is safe to repeat the conversion after a crash at any point.
 * @throws {StorageError} corrupt, if the index cannot be trusted
 */
export async function convert(source: ConversionSource): Promise<void> {
  const { index, older, manifest, savedProgress, where, logger } = source
  if (manifest.commit < savedProgress.commit)
    throw corruptIndex(where, `it ends at commit ${manifest.commit}, but commit ${savedProgress.commit} was stored`)
  const pages = new PageStore(index, defaultLimits, logger)
  const recent = await RecentEntries.read(older.database, manifest, savedProgress)
  const findMissing = (state: LogState, page: IndexPage): void => recent.findMissingBatches(state, page)
  const savedSource = { index, pages, batches: older, where, logger }
  const saved = await readSavedLogs(savedSource, { onPage: findMissing })
  const recovered = await replay({ ...savedSource, manifest, findMissing }, saved, oldEntries(source, recent))
  const writer: IndexWriter = new IndexWriter(index, manifest, 1 << 20, (error) => writer.stop(error))
  const states = [...recovered.logs.values()]
  const save = (state: LogState): readonly Operation[] => {
    // Trim the batches below the log start, which would otherwise prevent the old database from being deleted.
    state.index.trimBelow(state.startOffset, state.source)
    return [...checkpointLog(state, 3, Infinity).operations]
  }
  for (let start = 0; start < states.length; start += logsPerWrite)
    await writer.commit(states.slice(start, start + logsPerWrite).flatMap(save))
  const { nextLog, lostEntries: lostSteps, hasLoss, closedCleanly } = recovered
  const pageCacheSurvived = (closedCleanly || savedProgress.isSameBoot) && recent.tornAt.size === 0
  const untoldLoss =
    manifest.untoldLoss === true || hasLoss || (manifest.flushesBeforeAck !== true && !pageCacheSurvived)
  await writer.commit([], ({ durable, verifyFrom, ...kept }: Manifest & Partial<OldManifest>) => ({
    ...kept,
    applied: firstPosition,
    nextLog,
    lostSteps,
    untoldLoss,
  }))
  logger.info({ logs: states.length }, 'converted the store to format 3')
}
