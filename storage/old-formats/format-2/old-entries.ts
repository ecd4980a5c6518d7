/** Reads the format 2 entries since the last checkpoint and presents them as journal entries. */
import type { Logger } from '../../../lib/common/deps.ts'
import { entryKind, hasIntactValue } from '../../journal/entry.ts'
import type { Scanned } from '../../journal/scan.ts'
import type { LogNumber } from '../../leveldb/keys.ts'
import { decodeValue } from '../../leveldb/value-codec.ts'
import { entriesFrom, type OldEntry, parseEntryKey, type Sequence, stageKind } from './entry-keys.ts'
import type { OldBatches } from './old-batches.ts'
import type { OldManifest } from './old-manifest.ts'
import type { SavedProgress } from './progress-file.ts'
import type { RecentEntries } from './recent-entries.ts'

/** The components of a format 2 store. */
export interface OldSource {
  readonly older: OldBatches
  readonly manifest: OldManifest
  readonly savedProgress: SavedProgress
  readonly logger: Logger
}

/** An entry kind that the journal does not define. Replaying it marks the whole log as lost. */
const damagedKind = 255

/** Yields the entries after the checkpoint, with their sequence numbers as positions. */
export async function* oldEntries(
  { older, manifest, savedProgress, logger }: OldSource,
  recent: RecentEntries,
): AsyncGenerator<Scanned> {
  /** For each log, the sequence number up to which its batches are staged instead of appended. */
  const stagedUntil = new Map<LogNumber, Sequence>()
  let next: Sequence = manifest.applied + 1
  for await (const pairs of older.database.scan(entriesFrom(next), false)) {
    for (const [key, value] of pairs) {
      const entry = parseEntryKey(key)
      // An entry with a corrupt key is treated as lost.
      const sequence = entry?.sequence ?? next + 1
      if (sequence !== next) yield { kind: 'gap', position: next, to: sequence }
      next = entry === undefined ? sequence : sequence + 1
      if (entry?.kind === stageKind)
        stagedUntil.set(entry.log, sequence + (value.length === 4 ? value.readUInt32BE(0) : 0))
      else if (entry !== undefined) yield asScanned(entry, value, sequence <= (stagedUntil.get(entry.log) ?? 0))
    }
  }
  const { sequence: last } = savedProgress
  if (next <= last) yield { kind: 'gap', position: next, to: last + 1 }
  for (const [state, offset] of recent.tornAt) {
    if (state.dropped) continue
    logger.warn(
      { ...state.topicPartition, from: offset, to: state.endOffset },
      'the machine stopped before the last records were flushed: truncated the log',
    )
    const truncation = { sequence: next, log: state.number, kind: entryKind.truncate, offset, epoch: 0 }
    yield asScanned(truncation, Buffer.alloc(0), false)
  }
}

function asScanned({ sequence, ...known }: OldEntry, value: Buffer, isStaged: boolean): Scanned {
  const entry = { ...known, value, position: sequence, synced: 0, valueCrc: 0 }
  switch (entry.kind) {
    case entryKind.batch:
      return {
        kind: hasIntactValue(entry) ? 'entry' : 'damaged',
        entry: isStaged ? { ...entry, kind: entryKind.staged } : entry,
      }
    case entryKind.closed:
      return { kind: 'entry', entry: { ...entry, offset: (JSON.parse(value.toString()) as { commit: number }).commit } }
    case entryKind.replace:
      try {
        return { kind: 'entry', entry: { ...entry, value: decodeValue(Buffer.alloc(0), value, 'a replacement') } }
      } catch {
        return { kind: 'entry', entry: { ...entry, kind: damagedKind } }
      }
    default:
      return { kind: 'entry', entry }
  }
}
