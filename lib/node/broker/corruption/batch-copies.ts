/** The request with which a replica asks any other replica, leader or follower, for batches that it cannot read. */
import type { Copies, WantedRange } from '../../../../storage/corruption.ts'
import { isCorruption, type PartitionLog } from '../../../../storage/types.ts'
import { unpooled } from '../../../common/buffer-pool.ts'
import { isOtherHistory } from '../../../common/epoch-ids.ts'
import type { Offset } from '../../../common/ids.ts'
import { bool, message, optional, sint32, sint64, text } from '../../../common/message.ts'
import { baseOffset, nextOffset } from '../../../common/record-batch.ts'
import { messageCodec } from '../../rpc/message-codec.ts'

/** A partition and a `WantedRange`. */
export const requestCodec = messageCodec(
  message({
    topicId: [1, text],
    partition: [2, sint32],
    from: [3, sint64],
    to: [4, sint64],
    epoch: [5, sint32],
    epochId: [6, sint64],
    previousEpoch: [7, sint32],
    purgedTo: [8, sint64],
  }),
)

/** See `SourceCompaction`. */
const compaction = message({
  cleanedTo: [1, sint64],
  purgedTo: [2, sint64],
  coveredTo: [3, sint64],
  committedTo: [4, sint64],
  committedEpoch: [5, sint32],
})

/** The batches are the attachments. `isSound` means that the sender's log is open, and has no known defect. */
export const responseCodec = messageCodec(message({ isSound: [1, bool], compaction: [2, optional(compaction)] }))

/** Responses share a connection with heartbeats, so they are smaller than replication responses. */
const readBytes = 256 << 10
const readBatches = 1024

/** Returns the first intact batches of a range, provided that the log has the same history there as the requester's. */
export async function copiesIn(log: PartitionLog, wanted: WantedRange): Promise<readonly Buffer[]> {
  const end = commonEnd(log, wanted)
  if (wanted.from >= end) return []
  const batches = await readIntact(log, wanted.from, end)
  // The log may have been truncated during the read.
  return batches !== undefined && commonEnd(log, wanted) >= end ? batches : []
}

/** Like `copiesIn`, for the log of a replica that compacts. The result also states what the log lacks, and why. */
export async function compactedCopiesIn(
  replica: { readonly log: PartitionLog; readonly highWatermark: Offset },
  wanted: WantedRange,
): Promise<Copies> {
  const { log } = replica
  const { cleanedTo: cleanedBefore, repairCount } = log
  const batches = await copiesIn(log, wanted)
  const last = batches.at(-1)
  const coveredTo = last === undefined ? await endOfGap(log, wanted) : nextOffset(last)
  // A compaction may have run during the read, so each limit is taken at the time when it promises the least.
  const { purgedTo, epochs, storedEndOffset } = log
  const cleanedTo = Math.min(cleanedBefore, log.cleanedTo)
  const committedTo = Math.max(log.cleanedTo, purgedTo, replica.highWatermark)
  const committedEpoch = epochs.firstEndingAbove(committedTo - 1, storedEndOffset)?.epoch ?? epochs.latest
  if (coveredTo <= wanted.from || committedEpoch === undefined || log.repairCount !== repairCount) return { batches }
  return { batches, compaction: { cleanedTo, purgedTo, coveredTo, committedTo, committedEpoch } }
}

/** Returns the end of the gap at the start of a range, or at most that start if there is no gap. */
async function endOfGap(log: PartitionLog, wanted: WantedRange): Promise<Offset> {
  const { from } = wanted
  const end = commonEnd(log, wanted)
  if (from >= end) return from
  // The next batch may end above the range, so the read must not stop there.
  const batches = await readIntact(log, from, log.storedEndOffset)
  const nextCorrupt = log.corruptRanges.find(({ to }) => to > from)?.from
  const [next] = batches ?? []
  const nextFrom = next === undefined ? (nextCorrupt ?? (batches === undefined ? from : end)) : baseOffset(next)
  return Math.min(nextFrom, end, commonEnd(log, wanted))
}

/** Returns the end of the part of a range in which the log has the requester's history, or -1. */
function commonEnd(log: PartitionLog, { from, to, epoch, epochId, previousEpoch }: WantedRange): Offset {
  const { epochs, logStartOffset, storedEndOffset } = log
  const own = epochs.recordsEndFor(epoch, storedEndOffset)
  if (from < logStartOffset || own?.epoch !== epoch || isOtherHistory(epochs.ids, epoch, epochId)) return -1
  const previousEnd = epochs.endOffsetFor(previousEpoch, storedEndOffset)?.endOffset ?? Infinity
  return previousEnd < from ? -1 : Math.min(to, own.endOffset, storedEndOffset)
}

/** Reads some batches into unpooled buffers. Returns undefined if the first one is corrupt. Throws StorageError. */
export async function readIntact(
  log: PartitionLog,
  from: Offset,
  endOffset: Offset,
): Promise<readonly Buffer[] | undefined> {
  // An unreadable sector fails a whole read, so the second attempt reads only one batch.
  for (const maxBytes of [readBytes, 0]) {
    try {
      const { batches } = await log.read(from, { maxBytes, maxStoredBatches: readBatches, endOffset, atLeastOne: true })
      return batches.map(unpooled)
    } catch (error) {
      if (!isCorruption(error)) throw error
    }
  }
  return undefined
}
