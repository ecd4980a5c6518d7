/**
 * Replaces the corrupt and lost batches of a log with copies from other replicas. It uses the atomic replacement of
 * compaction, so the old bytes stay on the disk until the verified copy is durable.
 */
import { idOfEpoch } from '../../lib/common/epoch-ids.ts'
import type { Offset } from '../../lib/common/ids.ts'
import { markReached } from '../../lib/common/mark.ts'
import type { CopiesOf, OffsetRange, WantedRange } from '../corruption.ts'
import type { LogHost } from '../log/log-host.ts'
import type { LogState } from '../log/log-state.ts'
import { inside } from '../log/ranges.ts'
import type { StoredLog } from '../log/stored-log.ts'
import { verifyFrom } from '../log/verification.ts'
import { fittingPrefix } from './fitting-prefix.ts'

/** Dependencies of a replacement. */
interface ReplacementDeps {
  readonly host: LogHost<StoredLog>
  /** Saves all changed logs to the index. */
  readonly checkpoint: () => Promise<void>
  readonly copiesOf: CopiesOf
  readonly mayPurge: () => boolean
}

/** See `LogRepair.replaceBatches`. */
export async function replaceBatches(log: StoredLog, deps: ReplacementDeps): Promise<void> {
  const nextFrom = (from: Offset): OffsetRange | undefined =>
    log.isDeleted ? undefined : inside(log.corruptRanges, { from, to: log.storedEndOffset })[0]
  for (let range = nextFrom(0); range !== undefined;) {
    const { from } = range
    // A read error may be temporary, and does not tell which of the batches that were read together is affected.
    await verifyFrom(log, deps.host, from, 'one read')
    range = nextFrom(from)
    if (range?.from === from) range = nextFrom((await replaceStart(log, range, deps)) ?? range.to)
  }
}

/** Replaces the first batches of a range. Returns their end, or undefined if no replica has a usable copy. */
async function replaceStart(log: StoredLog, range: OffsetRange, deps: ReplacementDeps): Promise<Offset | undefined> {
  const { state, generation } = log
  const wanted = describe(state, range)
  if (wanted === undefined) return undefined
  const { from } = wanted
  for await (const copies of deps.copiesOf(wanted)) {
    if (log.generation !== generation) return undefined
    const { to, batches, cleanedTo, purgedTo } = await fittingPrefix(log, deps, wanted, copies)
    if (to === from) continue
    markReached('a repair has verified the copy of a batch')
    // A compaction that was already being stored may have replaced a part of the range, and then the copy is outdated.
    const isCurrent = (): boolean =>
      log.generation === generation && log.corruptRanges.some((corrupt) => corrupt.from <= from && to <= corrupt.to)
    if (!isCurrent()) return undefined
    log.repairCount++
    log.setPurgedTo(purgedTo)
    if (cleanedTo < state.cleanedTo) await lowerCleanedTo(log, cleanedTo, deps)
    if (await log.replaceIf(isCurrent, from, to, batches)) return to
  }
  return undefined
}

/** Only a checkpoint saves `cleanedTo`, and no crash may leave the old value next to the copies. */
async function lowerCleanedTo(log: StoredLog, offset: Offset, { host, checkpoint }: ReplacementDeps): Promise<void> {
  const { state } = log
  const { cleanedTo } = state
  state.cleanedTo = offset
  host.markDirty(log)
  try {
    await checkpoint()
  } catch (error) {
    // The next attempt must not assume that the lower value is saved.
    state.cleanedTo = Math.min(cleanedTo, state.endOffset)
    throw error
  }
}

function describe(state: LogState, { from, to }: OffsetRange): WantedRange | undefined {
  const { epochs, lostRanges, endOffset } = state
  const anchor = epochs.firstEndingAbove(from, endOffset)
  if (anchor === undefined) return undefined
  const isLost = (offset: Offset): boolean => lostRanges.some((lost) => lost.from <= offset && offset < lost.to)
  const previous = from > state.startOffset && isLost(from) && !isLost(from - 1)
  return {
    from,
    to: Math.min(to, anchor.endOffset),
    epoch: anchor.epoch,
    epochId: idOfEpoch(epochs.ids, anchor.epoch),
    previousEpoch: (previous ? epochs.firstEndingAbove(from - 1, endOffset)?.epoch : undefined) ?? -1,
    purgedTo: state.purgedTo,
  }
}
