/** Checks the recent entries that LevelDB may have lost with its write-ahead log, to find missing batches. */
import type { Offset } from '../../../lib/common/ids.ts'
import type { Database } from '../../leveldb/database.ts'
import type { IndexPage } from '../../index/index-page.ts'
import type { LogState } from '../../log/log-state.ts'
import { entriesFrom, parseEntryKey, type Sequence } from './entry-keys.ts'
import type { OldManifest } from './old-manifest.ts'
import type { SavedProgress } from './progress-file.ts'

/** The sequence numbers of the recent entries that exist. */
export class RecentEntries {
  readonly #manifest: OldManifest
  readonly #savedProgress: SavedProgress
  readonly #found = new Set<Sequence>()
  #last: Sequence = 0
  /** For each log with a torn tail, the offset of the first batch that was lost before it was flushed. */
  readonly tornAt = new Map<LogState, Offset>()

  private constructor(manifest: OldManifest, savedProgress: SavedProgress) {
    this.#manifest = manifest
    this.#savedProgress = savedProgress
  }

  static async read(batches: Database, manifest: OldManifest, savedProgress: SavedProgress): Promise<RecentEntries> {
    const entries = new RecentEntries(manifest, savedProgress)
    for await (const pairs of batches.scan(entriesFrom(manifest.verifyFrom), true)) {
      for (const [key] of pairs) {
        const entry = parseEntryKey(key)
        if (entry === undefined) continue
        entries.#found.add(entry.sequence)
        entries.#last = entry.sequence
      }
    }
    return entries
  }

  /** Records each missing batch of an index page, either as a lost range or as a torn tail. */
  findMissingBatches(state: LogState, page: IndexPage): void {
    for (let i = 0; i < page.count; i++) {
      const [sequence, base, end] = [page.positions[i] as Sequence, page.bases[i] as Offset, page.ends[i] as Offset]
      if (sequence < this.#manifest.verifyFrom || this.#found.has(sequence) || end <= state.startOffset) continue
      if (this.#isTorn(sequence)) this.tornAt.set(state, Math.min(this.tornAt.get(state) ?? Infinity, base))
      else state.lose(base, end)
    }
  }

  /** Whether a power loss explains a missing entry: no later entry exists, and the entry was never flushed. */
  #isTorn(sequence: Sequence): boolean {
    return sequence > this.#last && sequence > Math.max(this.#manifest.durable, this.#savedProgress.sequence)
  }
}
