/** Reads the events and records of a stopped node's metadata log. */
import type { MetadataStore } from '../../../../storage/types.ts'
import type { Offset, Timestamp } from '../../../common/ids.ts'
import { systemClock } from '../../../common/system-deps.ts'
import { Turns } from '../../../io/turns.ts'
import { EventHistory, type EventRange } from '../../events/event-history.ts'
import { readRecords } from '../../events/log-records.ts'
import { snapshotImage, storedEntries, storedImage } from '../../quorum/stored-image.ts'
import { silentLogger } from '../process/logger.ts'

/** Yields the events up to the end of the stored log, whose last entries may not be committed. */
export async function* storedEvents(
  store: MetadataStore,
  query: { readonly from: Offset; readonly since: Timestamp; readonly wantsRecords: boolean },
  warn: (message: string) => void,
): AsyncGenerator<EventRange> {
  const { from, since, wantsRecords } = query
  const turns = new Turns(systemClock)
  if (wantsRecords) return yield* readRecords(storedEntries(store, from), { from, endOffset: store.endOffset }, turns)
  const log = { image: await storedImage(store), history: (offset: Offset) => storedEntries(store, offset) }
  const report = (_: object, message: string): void => warn(message)
  const logger = { ...silentLogger, warn: report, error: report }
  const deps = { pages: store.events, clock: systemClock, turns, logger, log }
  yield* new EventHistory({ ms: Infinity, bytes: Infinity }, deps, await snapshotImage(store)).read(from, since)
}
