/** Compares the `segments` folder with the catalogues at startup. */
import type { Logger } from '../../lib/common/deps.ts'
import type { FolderEntry } from '../disk/folder.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { LogState } from '../log/log-state.ts'
import type { FileIdentity } from '../segment-files/segment-file.ts'
import { type ParsedPath, parsePath } from '../segment-files/names.ts'
import type { SegmentFolder } from '../segment-files/segment-folder.ts'

/** The files and folders that existed at startup. Entries with other names are never touched. */
export class SegmentInventory {
  readonly #segments: SegmentFolder
  readonly #entries: readonly (FolderEntry & ParsedPath)[]
  readonly #files = new Map<string, FolderEntry & ParsedPath>()

  constructor(segments: SegmentFolder, listed: readonly FolderEntry[]) {
    this.#segments = segments
    this.#entries = listed.flatMap((entry) => {
      const parsed = parsePath(entry.name)
      return parsed === undefined ? [] : { ...entry, ...parsed }
    })
    for (const entry of this.#entries) {
      if (entry.id === undefined) continue
      this.#files.set(`${entry.log}/${entry.id}`, entry)
      segments.nextId = Math.max(segments.nextId, entry.id + 1)
    }
  }

  /** Looks up a file that a log uses, which reveals the log's folder. Returns its length, or 0 if it is missing. */
  locate({ log, id }: FileIdentity): number {
    const entry = this.#files.get(`${log}/${id}`)
    if (entry !== undefined) this.#segments.folders.set(log, entry.folder)
    this.#segments.nextId = Math.max(this.#segments.nextId, id + 1)
    return entry?.bytes ?? 0
  }

  /** Finds the folders of the logs that use no file, such as deleted logs. */
  locateFolders(logs: ReadonlyMap<LogNumber, LogState>): void {
    const { folders } = this.#segments
    for (const { log, folder } of this.#entries) if (logs.has(log) && !folders.has(log)) folders.set(log, folder)
  }

  /**
   * Deletes the bytes that no catalogue refers to, which an interrupted drain or deletion leaves. The recovered logs
   * must have been saved. Nothing of a damaged log is deleted, because its catalogue may be incomplete.
   */
  async removeUnused(logs: ReadonlyMap<LogNumber, LogState>, logger: Logger): Promise<void> {
    const segments = this.#segments
    const used = new Map([...logs.values()].flatMap(({ files }) => files.list.map((file) => [file.id, file] as const)))
    const unusedFolders = new Set<string>()
    let bytes = 0
    for (const entry of this.#entries) {
      const state = logs.get(entry.log)
      if (state !== undefined && (state.dropped || state.lostRanges.length > 0)) continue
      const file = used.get(entry.id ?? 0)
      const isUsed = file !== undefined && segments.pathOf(file) === entry.name
      bytes += entry.bytes - (isUsed ? file.bytes : 0)
      if (state === undefined) unusedFolders.add(entry.folder)
      else if (isUsed && entry.bytes > file.bytes)
        // Shortening may need a copy. The excess is never read, so a full disk must not prevent the start.
        await segments.removeExcess(file).catch((error: unknown) => {
          bytes -= entry.bytes - file.bytes
          logger.warn({ err: error, file: entry.name }, 'could not shorten a segment file; the next start will retry')
        })
      else if (!isUsed && entry.id !== undefined) await segments.disk.remove(entry.name)
    }
    for (const folder of unusedFolders) await segments.disk.remove(folder)
    if (bytes > 0) logger.info({ bytes }, 'removed segment data that the last run had copied, deleted or not completed')
  }
}
