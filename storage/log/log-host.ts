/** The interface between a log and its store. */
import type { IndexPage } from '../index/index-page.ts'
import { entryKind } from '../journal/entry.ts'
import type { WriteQueue } from '../journal/write-queue.ts'
import type { Database } from '../leveldb/database.ts'
import type { LogNumber } from '../leveldb/keys.ts'
import type { StorageError } from '../types.ts'
import type { DirectPolicy } from './direct-policy.ts'
import type { DrainThrottle } from './drain-throttle.ts'
import type { LogFiles } from './log-reader.ts'
import type { LogState } from './log-state.ts'
import type { TailCache } from './tail-cache.ts'

/** The services that the log store provides to each log. */
export interface LogHost<Log> extends LogFiles {
  readonly queue: WriteQueue
  readonly cache: TailCache
  readonly index: Database
  /** Whether the store still writes format 3, which has neither segment files nor page groups. */
  readonly writesFormat3: boolean
  /** Chooses the batches that bypass the journal, or undefined if none may. */
  readonly direct: DirectPolicy | undefined
  readonly throttle: DrainThrottle
  /** The compacted batches that are in the journal, but not part of a log yet. */
  readonly staged: Set<IndexPage>
  /** The error with which appends are rejected while the disk is full. Markers are still accepted. */
  readonly full: StorageError | undefined
  /** Frees the space of deleted batches soon. */
  scheduleReclaim(): void
  /** See `LogStore.flush`. */
  sync(): Promise<void>
  /** Includes the log in the next checkpoint. */
  markDirty(log: Log): void
  /** Saves the corrupt ranges of a log. `error` describes a new one. */
  findingsChanged(log: Log, error: StorageError | undefined): void
  /** Counts the journal space of compacted batches that have become part of a log. */
  adopt(log: LogNumber, page: IndexPage): void
  /** Frees the space of batches that were removed from a log, in the background. */
  release(log: LogNumber, pages: readonly IndexPage[]): void
  newLogNumber(): LogNumber
  /** Deletes the batches and index of a deleted log in the background. */
  addDropped(state: LogState): void
}

/** Value of a create marker. */
export interface CreateMarker {
  readonly topicId: string
  readonly partition: number
}

/** Queues the marker that creates a log. */
export function writeCreateMarker(queue: WriteQueue, state: LogState): void {
  const { topicId, partition } = state.topicPartition
  const marker: CreateMarker = { topicId, partition }
  const value = Buffer.from(JSON.stringify(marker))
  state.applied = queue.addMarker(state.number, entryKind.create, state.startOffset, value)
}
